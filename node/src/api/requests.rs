//! The forms that office browsers have prepared for a full key's signature.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use wattle_client::api::{Requests, WaitingRequest};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};

use super::Api;
use super::access::Reader;
use super::extent::extent;
use super::failure::Failure;
use super::history::{ENTRIES_AT_ONCE, indexed};
use crate::event_loop::View;

/// `GET /v1/requests`.
pub(super) async fn requests(
    State(api): State<Api>,
    reader: Reader,
) -> Result<Json<Requests>, Failure> {
    reader.check_office()?;
    let all = Requests {
        log: api.ask(extent).await?,
        requests: waiting(&api).await?,
    };
    Ok(Json(all))
}

/// The requests without a decision, oldest first.
pub(super) async fn waiting(api: &Api) -> Result<Vec<WaitingRequest>, Failure> {
    api.read(
        |view: &View| view.index.requests(),
        |found, log| {
            let mut open = BTreeMap::new();
            for part in indexed(found.leaves())?.chunks(ENTRIES_AT_ONCE) {
                for (&index, entry) in part.iter().zip(log.entries(part)?) {
                    if let Entry::Event { signed, .. } = entry
                        && let Ok(event) = SignedEvent::parse(&signed)
                        && let Action::Record(record) = &event.body().action
                    {
                        if let Some(request) = record.request() {
                            open.insert(
                                index,
                                WaitingRequest::new(index, event.body().author, request),
                            );
                        } else if let Some(decision) = record.decision() {
                            open.remove(&decision.request);
                        }
                    }
                }
            }
            Ok(open.into_values().collect())
        },
    )
    .await
}
