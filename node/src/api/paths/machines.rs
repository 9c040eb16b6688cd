//! Paths for the addresses, faults and backups of the park's machines.

use axum::routing::{get, post};
use wattle_client::api::{Addresses, BackupStatus, Faults, SignedRestores};
use wattle_formats::hash::Hash;

use super::{Route, route};
use crate::api::operation::{Content, Operation};
use crate::api::{addresses, backup, faults, private, recovery, trust};

pub(super) fn routes() -> impl Iterator<Item = Route> {
    members().into_iter().chain(backups())
}

fn members() -> Vec<Route> {
    vec![
        route(
            "/v1/addresses",
            get(addresses::list),
            Operation::get("List the nodes' addresses", "Removed nodes are omitted.")
                .json::<Addresses>(),
        ),
        route(
            "/v1/addresses/hint",
            post(addresses::hint),
            Operation::post("Tell this node where a member is", "It needs no quorum.")
                .query::<Hash>("sha256", "The hash of the body.")
                .body(Content::Bytes, "A `NodeAddress` in JSON.")
                .signed("The key is not a registrar's.")
                .done("The address was recorded."),
        ),
        route(
            "/v1/restores",
            get(recovery::restores),
            Operation::get(
                "Get the signed plans of the park's restores",
                "A sole voter stops if one of them has replaced it.",
            )
            .json::<SignedRestores>(),
        ),
        route(
            "/v1/faults",
            get(faults::codes),
            Operation::get(
                "List the park's faults",
                "Only their codes and nodes are public.",
            )
            .json::<Faults>(),
        ),
        route(
            "/v1/faults/details",
            get(faults::details),
            Operation::get(
                "List the faults in detail",
                "This adds destinations and errors.",
            )
            .admin_only()
            .json::<Faults>(),
        ),
        route(
            "/v1/trust/certificate",
            get(trust::certificate),
            Operation::get(
                "Get this node's TLS certificate",
                "A renewal keeps its key and names.",
            )
            .answers(200, Content::Bytes, "The certificate, in DER.")
            .refuses(404, "The node does not use TLS."),
        ),
        route(
            "/v1/trust/network-key",
            get(trust::network_key),
            Operation::get(
                "Get the key of the nodes' private network",
                "The office needs it to rejoin after losing its computer.",
            )
            .signed("The key is not a registrar's.")
            .answers(200, Content::Bytes, "The key's 32 bytes.")
            .refuses(503, "The node is out of sync with the park.")
            .refuses(404, "The node does not use TLS."),
        ),
    ]
}

fn backups() -> Vec<Route> {
    vec![
        route(
            "/v1/backup",
            get(backup::show),
            Operation::get(
                "Get the age of the last backup",
                "Only reports to this node count.",
            )
            .json::<BackupStatus>(),
        ),
        route(
            "/v1/backup/report",
            post(backup::report),
            Operation::post(
                "Report a backup",
                "`wattle backup` sends this after each round. An empty body means success.",
            )
            .optional_query::<Hash>(
                "sha256",
                "The hash of the body, which is a `BackupReport` in JSON.",
            )
            .signed("The key cannot read the whole ledger.")
            .done("The report was recorded."),
        ),
        route(
            "/v1/leaves",
            get(private::leaves),
            Operation::get(
                "Get stored entries",
                "Unlike tiles, they need not be sealed.",
            )
            .admin_only()
            .query::<u64>("from", "Index of the first entry.")
            .query::<u64>("count", "Number of entries, capped at 256.")
            .answers(
                200,
                Content::Bytes,
                "The entries, as in a backup's file `unsealed`.",
            ),
        ),
    ]
}
