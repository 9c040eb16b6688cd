//! Endpoints for submitting events and looking up their outcomes and receipts.

use super::extent::extent;
use super::failure::Failure;
use super::history::indexed;
use super::query::{Parameters, PathParameter, parsed};
use super::{Api, body};
use crate::event_loop::{SubmitError, View};
use axum::Json;
use axum::extract::{RawQuery, Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use std::time::Duration;
use wattle_client::api::{
    EventOutcome, EventPending, EventReceipts, EventState, Extent, NO_RECEIPT,
};
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::event::event_hash;
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::limits::EVENT_BYTES_MAX;
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_replica::output::Response as Answer;
use wattle_replica::replica::Replica;

/// A submission waits for its outcome at most this long; then it is pending.
const WAIT_MAX: Duration = Duration::from_secs(15);

/// `POST /v1/events?wait_ms=N`: a signed event's bytes.
pub(super) async fn submit(
    State(api): State<Api>,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<Response, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["wait_ms"])?;
    let wait = parameters
        .optional("wait_ms")?
        .map_or(Duration::ZERO, Duration::from_millis);
    let (name, value) = NO_RECEIPT;
    let preference = request.headers().get(name);
    let wants_receipt = preference.is_none_or(|preference| preference != value);
    let bytes = body::read(request, EVENT_BYTES_MAX).await?;
    let bytes = bytes.ok_or(Rejection::EventTooLarge)?;
    let is_order =
        || SignedEvent::parse(&bytes).is_ok_and(|it| Replica::is_order(&it.body().action));
    if super::clock::is_in_doubt(&api) && is_order() {
        let detail = "this node takes no orders while its time is in doubt; use another node, or \
            ask the operator to confirm the time";
        return Err(Failure::new(
            StatusCode::TOO_MANY_REQUESTS,
            "time_held",
            detail,
        ));
    }
    let submission =
        api.handle
            .submit(bytes.clone(), wants_receipt)
            .map_err(|error| match error {
                SubmitError::Busy => busy(),
                SubmitError::Closed(_) => Failure::stopping(),
            })?;
    let (promise, answer) = submission.outcome(wait.min(WAIT_MAX)).await;
    let receipt = promise.as_ref().and_then(|promise| promise.0.as_deref());
    let receipt = receipt.map(hex::encode);
    match answer {
        None if promise.is_none() => Err(Failure::stopping()),
        // A promised event survives a restart, so it is still pending.
        None => {
            let event = event_hash(&bytes);
            let pending = EventPending { event, receipt };
            Ok((StatusCode::ACCEPTED, Json(pending)).into_response())
        }
        Some((answer, log)) => submission_response(answer, &log, receipt),
    }
}

fn submission_response(
    answer: Answer,
    log: &Extent,
    receipt: Option<String>,
) -> Result<Response, Failure> {
    match answer {
        Answer::Committed {
            event,
            leaf,
            outcome,
        } => {
            let outcome = EventOutcome {
                receipt,
                ..EventOutcome::from_codes(event, leaf, &outcome)
            };
            Ok(Json(outcome.within(log)).into_response())
        }
        Answer::Refused(rejection) => Err(rejection.into()),
        Answer::Busy => Err(busy()),
        Answer::TimeHeld => Err(Failure::new(
            StatusCode::TOO_MANY_REQUESTS,
            "time_held",
            "trading and new readings are paused after an outage, until the operator confirms \
             the time or the hold expires",
        )),
        Answer::Full => Err(Failure::new(
            StatusCode::INSUFFICIENT_STORAGE,
            "full",
            "submissions are suspended because the Raft log is full; ask the operator to restore \
             the lagging node",
        )),
        Answer::TooOld { nodes } => Err(too_old(&nodes)),
        Answer::NoLeader => Err(Failure::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "no_leader",
            "the event was not stored because the node has no leader; try another node, or retry \
             when a majority of nodes is online",
        )),
    }
}

/// Reported as a rejection, so that the client discards the event and sends its next one.
fn too_old(nodes: &[NodeId]) -> Failure {
    let names: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
    let detail = format!(
        "Some nodes do not support this operation yet; ask the operator to upgrade wattled on \
         node {} (or start it if it is offline), then try again.",
        names.join(", ")
    );
    Failure::refused(Rejection::NodesTooOld, detail)
}

fn busy() -> Failure {
    let detail = "the submission queue is full; resend the same signed event shortly";
    Failure::new(StatusCode::TOO_MANY_REQUESTS, "busy", detail)
}

/// `GET /v1/events/{hash}`: what became of an event.
pub(super) async fn lookup(
    State(api): State<Api>,
    PathParameter(hash): PathParameter,
) -> Result<Json<EventState>, Failure> {
    Ok(Json(state_of(&api, event_named(&hash)?).await?))
}

/// What became of an event.
pub(super) async fn state_of(api: &Api, event: Hash) -> Result<EventState, Failure> {
    let find = move |view: &View| {
        let is_promised = view.storage.is_promised(&event);
        (view.index.event(&event), is_promised, extent(view))
    };
    let asked = api.read(find, move |(found, is_promised, extent), log| {
        let leaves = indexed(found.leaves())?;
        let mut entries = leaves.iter().zip(log.entries(&leaves)?);
        let outcome = entries.find_map(|(leaf, entry)| match entry {
            Entry::Event { signed, outcome } if event_hash(&signed) == event => {
                Some(EventOutcome::from_codes(event, *leaf, &outcome).within(&extent))
            }
            _ => None,
        });
        Ok((outcome, is_promised))
    });
    let (outcome, is_promised) = asked.await?;
    if let Some(outcome) = outcome {
        return Ok(EventState::Committed(outcome));
    }
    if is_promised {
        return Ok(EventState::Pending(EventPending {
            event,
            receipt: None,
        }));
    }
    Err(Failure::not_found(format!(
        "event {event} is neither recorded nor pending on this node; resend the same signed event"
    )))
}

/// `GET /v1/events/{hash}/receipts`: the receipts this node holds for an event that is pending, or
/// applied but not yet sealed.
pub(super) async fn receipts(
    State(api): State<Api>,
    PathParameter(hash): PathParameter,
) -> Result<Json<EventReceipts>, Failure> {
    let event = event_named(&hash)?;
    let promise = api.ask(move |view: &View| view.replica.promised(&event));
    let promise = promise.await?.ok_or_else(|| {
        Failure::not_found(format!(
            "no receipts for event {event}: it is already sealed or this node never accepted it"
        ))
    })?;
    let receipts = promise.receipts.iter();
    Ok(Json(EventReceipts {
        event,
        receipts: receipts
            .map(|receipt| hex::encode(receipt.bytes()))
            .collect(),
    }))
}

pub(super) fn event_named(hash: &str) -> Result<Hash, Failure> {
    parsed("event hash", hash)
}
