//! What the office needs in order to recalculate a month: its state, and earlier corrections.

use axum::extract::{RawQuery, State};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use tokio::sync::Semaphore;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::hash::Hash;
use wattle_formats::record::Record;
use wattle_market::interval::LocalMonth;

use super::Api;
use super::access::Reader;
use super::failure::Failure;
use super::history::indexed;
use super::query::{Parameters, PathParameter};
use crate::event_loop::View;
use crate::index::record_in;
use crate::{folder, lock_states};

/// A state is as large as a snapshot, so only one is prepared at a time.
static STATE_PERMIT: Semaphore = Semaphore::const_new(1);

/// `GET /v1/state`.
pub(super) async fn state(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["month"])?;
    let month: Option<LocalMonth> = parameters.optional("month")?;
    snapshot(&api, month).await.map(bytes)
}

/// The current state, or the one in which a month was locked.
pub(super) async fn snapshot(api: &Api, month: Option<LocalMonth>) -> Result<Vec<u8>, Failure> {
    let turn = STATE_PERMIT
        .acquire()
        .await
        .map_err(|_| Failure::stopping())?;
    let find = |view: &View| (view.ledger().clone(), view.index.months());
    let data_dir = api.data_dir.clone();
    api.read(find, move |(mut ledger, months), log| {
        let _turn = turn;
        let Some(month) = month else {
            return Ok(ledger.snapshot().to_bytes());
        };
        let all = log.facts(&indexed(months.leaves())?)?;
        let lock = all.into_iter().rev().find_map(|(_, fact)| match fact {
            Fact::Billing(BillingFact::Locked {
                month: locked,
                closes_at,
                ..
            }) => (locked == month).then_some(lock_states::path(&data_dir, (month, closes_at))),
            _ => None,
        });
        // An unreadable file is as good as none, because the log has the same data.
        lock.and_then(|path| folder::read_if_there(&path).ok()?)
            .ok_or_else(|| {
                Failure::not_found(format!(
                    "this node has no state of {month}; replay the log instead"
                ))
            })
    })
    .await
}

/// `GET /v1/corrections/{hash}`.
pub(super) async fn inputs(
    State(api): State<Api>,
    reader: Reader,
    PathParameter(hash): PathParameter,
) -> Result<Response, Failure> {
    reader.check_office()?;
    let evidence: Hash = hash
        .parse()
        .map_err(|error| Failure::malformed(format!("invalid hash {hash:?}: {error}")))?;
    inputs_of(&api, evidence).await.map(bytes)
}

/// The inputs of the correction that notes cite with this hash.
pub(super) async fn inputs_of(api: &Api, evidence: Hash) -> Result<Vec<u8>, Failure> {
    let find = move |view: &View| view.index.correction_records(&evidence);
    api.read(find, move |found, log| {
        let all = log.leaves(&indexed(found.leaves())?)?;
        let records: Vec<Record> = all.iter().filter_map(|leaf| record_in(leaf)).collect();
        Record::correction(&records, evidence).ok_or_else(|| {
            Failure::not_found(format!(
                "no correction has the hash {evidence}; check the note"
            ))
        })
    })
    .await
}

fn bytes(body: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/octet-stream")], body).into_response()
}
