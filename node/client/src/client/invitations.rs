//! Invitations. All requests need credentials.

use std::time::Duration;

use wattle_formats::registration::ParticipantId;

use super::{Client, ClientError, Response};
use crate::api::{Invitation, Invitations};

impl Client {
    /// Invites a tenant's browser, or without a participant an office browser.
    pub fn invite(
        &self,
        participant: Option<ParticipantId>,
        hours: Option<u16>,
    ) -> Result<Invitation, ClientError> {
        let holder = participant.map_or("office=true".to_owned(), |id| format!("participant={id}"));
        let hours = hours.map_or_else(String::new, |hours| format!("&hours={hours}"));
        let target = format!("/v1/invitations?{holder}{hours}");
        self.post(&target, true, &[], Duration::ZERO, Response::json)
    }

    /// The invitations on one node. [`Client::each_node`] reaches the others.
    pub fn invitations(&self) -> Result<Invitations, ClientError> {
        self.private("/v1/invitations")
    }

    /// Cancels an invitation on the node that issued it.
    pub fn cancel_invitation(&self, id: &str) -> Result<(), ClientError> {
        let target = format!("/v1/invitations/{id}/cancel");
        self.post(&target, true, &[], Duration::ZERO, Response::empty)
    }
}
