//! Deposits and withdrawals, by the bank's reference.

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::history::{Log, indexed};
use super::query::{PathParameter, parsed};
use crate::event_loop::View;
use axum::Json;
use axum::extract::State;
use wattle_client::api::{Referenced, References, reference_hash};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hash::Hash;
use wattle_market::units::Money;
use wattle_reports::payment;

/// `GET /v1/references/{hash}`.
pub(super) async fn references(
    State(api): State<Api>,
    reader: Reader,
    PathParameter(hash): PathParameter,
) -> Result<Json<References>, Failure> {
    reader.check_office()?;
    let hash: Hash = parsed("reference hash", &hash)?;
    let find = move |view: &View| (view.index.reference(&hash), extent(view));
    api.read(find, move |(found, extent), log| {
        // The index keeps only the hash's beginning.
        let fits = |text: &str| {
            [text, payment::split(text).0]
                .map(reference_hash)
                .contains(&hash)
        };
        let mut moved = Vec::new();
        for leaf in indexed(found.leaves())? {
            let own = movement(log, leaf)?.filter(|(reference, _)| fits(reference));
            moved.extend(own.map(|(_, moved)| moved));
        }
        Ok(Json(References { moved, log: extent }))
    })
    .await
}

/// The reference and details of a deposit or withdrawal, from the event that precedes its leaf
/// (formats.md).
pub(super) fn movement(log: &Log, leaf: u64) -> Result<Option<(String, Referenced)>, Failure> {
    let entry = log.entries(&[leaf.saturating_sub(1)])?.pop();
    let Some(Entry::Event { signed, .. }) = entry else {
        return Ok(None);
    };
    let Ok(event) = SignedEvent::parse(&signed) else {
        return Ok(None);
    };
    let (participant, amount, reference) = match &event.body().action {
        Action::Deposit {
            participant,
            amount,
            reference,
        } => (*participant, *amount, reference),
        Action::Withdraw {
            participant,
            amount,
            reference,
        }
        | Action::ReversePayment {
            participant,
            amount,
            reference,
        } => (*participant, Money(amount.0.saturating_neg()), reference),
        _ => return Ok(None),
    };
    let moved = Referenced {
        leaf,
        participant,
        amount,
        issued_at_ms: event.body().issued_at,
    };
    Ok(Some((reference.clone(), moved)))
}
