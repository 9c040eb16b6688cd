//! Paths of invitations.

use axum::routing::{get, post};
use wattle_client::api::{Invitation, Invitations};
use wattle_formats::registration::ParticipantId;

use super::{Route, route};
use crate::api::invitations;
use crate::api::operation::Operation;

pub(super) fn routes() -> Vec<Route> {
    const FORBIDDEN: &str = "The key cannot confirm such an invitation.";
    let issue = Operation::post(
        "Invite a browser",
        "The registrar invites anyone, the treasurer office browsers, an office browser tenants, \
         and a tenant's full key that tenant's browsers.",
    )
    .signed(FORBIDDEN)
    .optional_query::<ParticipantId>("participant", "The tenant to invite.")
    .optional_query::<bool>("office", "Invite an office browser instead.")
    .optional_query::<u16>(
        "hours",
        "The validity, 1 to 720. Default: 168, or 24 for the office.",
    )
    .json::<Invitation>()
    .refuses(404, "The participant does not exist.")
    .refuses(409, "The holder has 8 open invitations, or the node 4,096.");
    let list = Operation::get(
        "List invitations",
        "Each node lists only those that it issued.",
    )
    .signed(FORBIDDEN)
    .json::<Invitations>();
    let cancel = Operation::post(
        "Cancel an invitation",
        "A key that is already confirmed stays active.",
    )
    .signed(FORBIDDEN)
    .path::<String>("id", "The invitation.")
    .done("The link no longer works.")
    .refuses(404, "This node has no such invitation.");
    let at = "/v1/invitations";
    vec![
        Route {
            at,
            handler: get(invitations::list).post(invitations::issue),
            operations: vec![(at, list), (at, issue)],
        },
        route(
            "/v1/invitations/{id}/cancel",
            post(invitations::cancel),
            cancel,
        ),
    ]
}
