//! Endpoints for evidence of double-signing.
//!
//! Conflicting heads concern everyone who relies on the log. Conflicting events are visible only to
//! administrative roles and to the tenant whose key signed them.

use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::query::{PathParameter, parsed};
use super::{Api, body};
use crate::event_loop::View;
use crate::evidence::StoreOutcome;
use crate::folder;
use axum::Json;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use wattle_client::api::{
    EvidenceCounts, EvidenceGiven, EvidenceItem, EvidenceList, EvidencePlace, GivenOutcome,
};
use wattle_formats::evidence::{Evidence, Subject};
use wattle_formats::hash::Hash;
use wattle_formats::limits::EVIDENCE_BYTES_MAX;
use wattle_formats::registration::Role;

/// `GET /v1/evidence`.
pub(super) async fn list(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<EvidenceList>, Failure> {
    let list = api.ask(move |view: &View| {
        let kept = view.evidence.list();
        let shown = kept.filter(|(subject, _)| may_see(view, reader, subject));
        let shown = shown.map(|(subject, kept)| EvidenceItem {
            id: kept.id,
            bytes: kept.bytes,
            about: (*subject).into(),
            recorded: recorded(view, subject),
        });
        EvidenceList {
            evidence: shown.collect(),
            log: extent(view),
        }
    });
    Ok(Json(list.await?))
}

/// `POST /v1/evidence`: stores a file from any authorized reader. It is first checked against the
/// current ledger, so that invalid evidence cannot fill the store.
pub(super) async fn submit_evidence(
    State(api): State<Api>,
    _: Reader,
    request: Request,
) -> Result<Json<EvidenceGiven>, Failure> {
    let too_large = || {
        let detail = format!("the evidence exceeds the limit of {EVIDENCE_BYTES_MAX} bytes");
        Failure::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", detail)
    };
    let bytes = body::read(request, EVIDENCE_BYTES_MAX).await?;
    let bytes = bytes.ok_or_else(too_large)?;
    let evidence =
        Evidence::parse(&bytes).map_err(|error| Failure::malformed(error.to_string()))?;
    let id = evidence.id();
    let given = api.handle.give(evidence).await;
    let outcome = match given.map_err(|_| Failure::stopping())?? {
        StoreOutcome::New | StoreOutcome::Extended => GivenOutcome::Kept,
        StoreOutcome::Known => GivenOutcome::Known,
        StoreOutcome::Full => GivenOutcome::Full,
    };
    Ok(Json(EvidenceGiven { id, outcome }))
}

/// `GET /v1/evidence/{id}`: the file.
pub(super) async fn file(
    State(api): State<Api>,
    reader: Reader,
    PathParameter(id): PathParameter,
) -> Result<Vec<u8>, Failure> {
    let id: Hash = parsed("evidence ID", &id)?;
    let path = api.ask(move |view: &View| {
        let subject = view.evidence.subject_of(&id);
        let seen = subject.filter(|subject| may_see(view, reader, subject));
        seen.map(|_| view.evidence.path(&id))
    });
    // Do not reveal that a file exists to a reader who may not see it.
    let none = || {
        Failure::not_found(format!(
            "evidence {id} was not found on this node, or your key cannot access it"
        ))
    };
    let path = path.await?.ok_or_else(none)?;
    let bytes = folder::read_if_there(&path);
    let bytes = bytes.map_err(|error| Failure::internal("read the evidence", &error))?;
    bytes.ok_or_else(none)
}

/// Where the log records evidence on this subject.
fn recorded(view: &View, subject: &Subject) -> Option<EvidencePlace> {
    let row = view.ledger().state().convictions.recorded(subject)?;
    Some(EvidencePlace {
        leaf: row.leaf,
        at_ms: row.recorded_at,
        node: row.node,
        evidence: row.evidence,
    })
}

/// Public counts. They identify convicted nodes, but no other keys.
pub(super) fn counts(view: &View) -> EvidenceCounts {
    let convictions = &view.ledger().state().convictions;
    let kept = view.evidence.list();
    let recorded = kept.filter(|(subject, _)| convictions.recorded(subject).is_some());
    EvidenceCounts {
        kept: view.evidence.len() as u64,
        kept_and_recorded: recorded.count() as u64,
        convicted_sequences: convictions.keys().len() as u64,
        convicted_nodes: convictions.nodes().iter().map(|(node, _)| *node).collect(),
        frozen_keys: convictions.frozen().len() as u64,
    }
}

fn may_see(view: &View, reader: Reader, subject: &Subject) -> bool {
    match (reader, subject) {
        (Reader::Office, _) | (Reader::Tenant(_), Subject::Heads { .. }) => true,
        (Reader::Tenant(own), Subject::Events { key, .. }) => {
            let record = view.ledger().state().registry.keys().get(key);
            let role = record.map(|record| record.role);
            matches!(role, Some(Role::Tenant(id) | Role::Delegate(id)) if id == own)
        }
        (Reader::Meter(_) | Reader::Round, _) => false,
    }
}
