//! Paths of the signed log.

use super::super::operation::{Content, Operation};
use super::super::{evidence, log, witness};
use super::{Route, route};
use axum::routing::{get, post};
use schemars::json_schema;
use wattle_client::api::{AskedWitness, EvidenceGiven, EvidenceList, FollowedLogs};
use wattle_formats::hash::Hash;

/// Checkpoints, tiles and witnesses.
pub(super) fn log() -> Vec<Route> {
    vec![
        route(
            "/checkpoint",
            get(log::checkpoint),
            Operation::get(
                "Get the latest sealed checkpoint",
                "It is cosigned by a quorum of nodes.",
            )
            .answers(200, Content::Text, "A signed note.")
            .refuses(404, "No checkpoint has been sealed yet."),
        ),
        route(
            "/checkpoint/{size}",
            get(log::checkpoint_of),
            Operation::get(
                "Get an earlier checkpoint",
                "Includes any witness cosignatures.",
            )
            .path::<u64>("size", "Number of entries covered.")
            .answers(200, Content::Text, "A signed note.")
            .refuses(404, "This node published no checkpoint of this size."),
        ),
        route(
            "/checkpoint/witnessed",
            get(witness::checkpoint),
            Operation::get(
                "Get the latest witnessed checkpoint",
                "Includes the witness cosignatures.",
            )
            .answers(200, Content::Text, "A signed note.")
            .refuses(404, "No witness has cosigned a checkpoint."),
        ),
        tiles(),
        route(
            "/v1/witnesses",
            get(witness::witnesses),
            Operation::get(
                "List this node's witnesses",
                "Includes the latest result from each.",
            )
            .json::<Vec<AskedWitness>>(),
        ),
        route(
            "/v1/logs",
            get(witness::logs),
            Operation::get(
                "List followed ledgers",
                "Checkpoints of other parks that this park has recorded.",
            )
            .json::<FollowedLogs>(),
        ),
    ]
}

/// One route, documented as four paths because the two for entries need a signature.
fn tiles() -> Route {
    const INDEX: &str = "The three-digit tile index. Indexes from 1,000 use more path segments: \
         1067 is `x001/067`.";
    let tile = |summary, text| {
        Operation::get(summary, text)
            .part(
                "index",
                INDEX,
                |_| json_schema!({ "type": "string", "pattern": "^[0-9]{3}$" }),
            )
            .answers(200, Content::Bytes, "The tile.")
            .refuses(404, "The tile has not been published yet.")
    };
    let hashes = || {
        tile(
            "Get a hash tile",
            "A tile of 256 hashes, or the last one of its level.",
        )
        .part(
            "level",
            "0 for hashes of entries, 1 for hashes of tiles and so on.",
            |_| json_schema!({ "type": "integer", "minimum": 0, "maximum": 5 }),
        )
    };
    let entries = || tile("Get an entry bundle", "A bundle of 256 entries.").admin_only();
    let part = |whole: Operation| {
        whole.part(
            "width",
            "Number of items in a partial tile.",
            |_| json_schema!({ "type": "integer", "minimum": 1, "maximum": 255 }),
        )
    };
    Route {
        at: "/tile/{*path}",
        handler: get(log::tile),
        operations: vec![
            ("/tile/{level}/{index}", hashes()),
            ("/tile/{level}/{index}.p/{width}", part(hashes())),
            ("/tile/entries/{index}", entries()),
            ("/tile/entries/{index}.p/{width}", part(entries())),
        ],
    }
}

/// Routes for evidence of double-signing.
pub(super) fn evidence() -> Vec<Route> {
    let list = Operation::get(
        "List evidence of double-signing",
        "Conflicting events are visible to administrative roles and the key's tenant. \
         Conflicting checkpoints are visible to all tenants.",
    )
    .signed("The key is not authorized to read evidence.")
    .json::<EvidenceList>();
    let give = Operation::post(
        "Submit an evidence file",
        "The node verifies and stores it.",
    )
    .signed("The key is not authorized to submit evidence.")
    .body(
        Content::Bytes,
        "The file (`docs/reference/formats.md`, section 15).",
    )
    .json::<EvidenceGiven>()
    .refuses(413, "The file is too large.");
    let file = Operation::get(
        "Download an evidence file",
        "Use an ID from the evidence list.",
    )
    .signed("The key is not authorized to read evidence.")
    .path::<Hash>("id", "SHA-256 of the file.")
    .answers(200, Content::Bytes, "The file.")
    .refuses(404, "The file was not found, or the key cannot access it.");
    vec![
        route("/v1/evidence", get(evidence::list), list),
        route("/v1/evidence", post(evidence::submit_evidence), give),
        route("/v1/evidence/{id}", get(evidence::file), file),
    ]
}
