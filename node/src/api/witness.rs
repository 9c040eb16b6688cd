//! Endpoints for this log's witnesses and for followed logs.

use super::Api;
use super::extent::extent;
use super::failure::Failure;
use super::log::TEXT;
use crate::event_loop::View;
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use wattle_client::api::{
    AskedWitness, FollowedLog, FollowedLogs, RecordedCheckpoint, RecordedContradiction,
};

/// `GET /v1/witnesses`: the configured witnesses and their latest results.
pub(super) async fn witnesses(State(api): State<Api>) -> Json<Vec<AskedWitness>> {
    Json(api.witnesses.status())
}

/// `GET /checkpoint/witnessed`: the latest sealed checkpoint that a witness has cosigned, with the
/// witnesses' lines at its end. `GET /checkpoint` omits them, because an export's checkpoint
/// carries only keys that its reader's policy knows, and not all policies name witnesses.
pub(super) async fn checkpoint(State(api): State<Api>) -> Result<Response, Failure> {
    match api.witnesses.note() {
        Some(note) => Ok((TEXT, note).into_response()),
        None => Err(Failure::not_found(
            "no witness has cosigned a checkpoint for this node; check /v1/witnesses",
        )),
    }
}

/// `GET /v1/logs`: logs that the park follows.
pub(super) async fn logs(State(api): State<Api>) -> Result<Json<FollowedLogs>, Failure> {
    Ok(Json(api.ask(followed).await?))
}

fn followed(view: &View) -> FollowedLogs {
    let foreign = &view.ledger().state().foreign;
    let log = |(origin, policy): (&String, &String)| FollowedLog {
        origin: origin.clone(),
        policy: policy.clone(),
        latest: foreign.latest().get(origin).map(|row| RecordedCheckpoint {
            size: row.size,
            root: row.root,
            cosigned_at: row.cosigned_at,
            recorded_at_ms: row.recorded_at,
            leaf: row.leaf,
            node: row.node,
        }),
        contradiction: foreign
            .contradictions()
            .get(origin)
            .map(|row| RecordedContradiction {
                size: row.size,
                root: row.root,
                leaf: row.leaf,
                other_root: row.other_root,
                other_leaf: row.other_leaf,
            }),
    };
    FollowedLogs {
        logs: foreign.policies().iter().map(log).collect(),
        log: extent(view),
    }
}
