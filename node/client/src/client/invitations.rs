//! Invitations. Managing them needs credentials, but accepting one does not.

use wattle_formats::registration::ParticipantId;
use wattle_formats::{codec, hex};

use super::{Client, ClientError, Response};
use crate::api::{Invitation, Invitations, JoinProgress, JoinRequest};

/// On an invitation's page, the encoded holder follows this place for the key in a proof's message.
const KEY_PLACEHOLDER: &str = "{key}";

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
        self.post(&target, true, &[], Response::json)
    }

    /// The invitations on one node. [`Client::each_node`] reaches the others.
    pub fn invitations(&self) -> Result<Invitations, ClientError> {
        self.private("/v1/invitations")
    }

    /// Cancels an invitation on the node that issued it.
    pub fn cancel_invitation(&self, id: &str) -> Result<(), ClientError> {
        let target = format!("/v1/invitations/{id}/cancel");
        self.post(&target, true, &[], Response::empty)
    }

    /// The tenant whom an invitation is for, as its page states it. `None` stands for the office.
    pub fn invited_tenant(&self, id: &str) -> Result<Option<ParticipantId>, ClientError> {
        self.get(&format!("/join/{id}"), false, |page| {
            let page = std::str::from_utf8(&page.body)?;
            let encoded = page
                .rsplit_once(KEY_PLACEHOLDER)
                .and_then(|(_, rest)| rest.split('"').next());
            Ok(codec::decode(&hex::decode(encoded.unwrap_or_default())?)?)
        })
    }

    /// Accepts an invitation. Repeating the request shows whether the office has confirmed it.
    pub fn accept_invitation(
        &self,
        id: &str,
        request: &JoinRequest,
    ) -> Result<JoinProgress, ClientError> {
        let body = serde_json::to_vec(request).expect("a request is plain JSON");
        let target = format!("/join/{id}/request");
        self.post(&target, false, &body, Response::json)
    }
}
