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
use super::log::leaves;
use super::market::read;
use super::private::facts;
use super::query::{Named, Parameters};
use crate::index::record_in;
use crate::{folder, lock_states};

/// A state is as large as a snapshot, so only one is prepared at a time.
static TURN: Semaphore = Semaphore::const_new(1);

/// `GET /v1/state`.
pub(super) async fn state(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Response, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["month"])?;
    let month: Option<LocalMonth> = parameters.optional("month")?;
    let turn = TURN.acquire().await.map_err(|_| Failure::stopping())?;
    let asked = api.ask(|view| {
        (
            view.ledger().clone(),
            view.index.months(),
            view.history.open_bundle(),
        )
    });
    let (mut ledger, months, open) = asked.await?;
    let task = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        let Some(month) = month else {
            return Ok(ledger.snapshot().to_bytes());
        };
        let all = facts(&api, &read(months.leaves())?, &open)?;
        let lock = all.into_iter().rev().find_map(|(_, fact)| match fact {
            Fact::Billing(BillingFact::Locked {
                month: locked,
                closes_at,
                ..
            }) => (locked == month).then_some(lock_states::path(&api.data_dir, (month, closes_at))),
            _ => None,
        });
        // An unreadable file is as good as none, because the log has the same data.
        lock.and_then(|path| folder::read_if_there(&path).ok()?)
            .ok_or_else(|| {
                Failure::not_found(format!(
                    "this node has no state of {month}; replay the log instead"
                ))
            })
    });
    task.await.map_err(|_| Failure::stopping())?.map(bytes)
}

/// `GET /v1/corrections/{hash}`.
pub(super) async fn inputs(
    State(api): State<Api>,
    reader: Reader,
    Named(hash): Named,
) -> Result<Response, Failure> {
    reader.check_office()?;
    let evidence: Hash = hash
        .parse()
        .map_err(|error| Failure::malformed(format!("invalid hash {hash:?}: {error}")))?;
    let asked = api.ask(move |view| {
        (
            view.index.correction_records(&evidence),
            view.history.open_bundle(),
        )
    });
    let (found, open) = asked.await?;
    let task = tokio::task::spawn_blocking(move || {
        let all = leaves(&api, &read(found.leaves())?, &open)?;
        let records: Vec<Record> = all.iter().filter_map(|leaf| record_in(leaf)).collect();
        Record::correction(&records, evidence).ok_or_else(|| {
            Failure::not_found(format!(
                "no correction has the hash {evidence}; check the note"
            ))
        })
    });
    task.await.map_err(|_| Failure::stopping())?.map(bytes)
}

fn bytes(body: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/octet-stream")], body).into_response()
}
