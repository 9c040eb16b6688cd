//! Disputes with the office's answers.

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{DisputeThread, Disputes};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::ParticipantId;

use super::Api;
use super::access::Reader;
use super::billing::scope;
use super::books::fold_monthly_facts;
use super::extent::extent;
use super::failure::Failure;
use super::history::indexed;
use super::query::Parameters;
use crate::event_loop::View;
use crate::index::record_in;

/// `GET /v1/disputes`.
pub(super) async fn disputes(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Disputes>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant"])?;
    let only = scope(&parameters, reader)?;
    let all = Disputes {
        log: api.ask(extent).await?,
        disputes: threads(&api, only).await?,
    };
    Ok(Json(all))
}

/// The disputes of one participant or of all, oldest first.
pub(super) async fn threads(
    api: &Api,
    only: Option<ParticipantId>,
) -> Result<Vec<DisputeThread>, Failure> {
    with_answers_since(api, only, 0).await
}

/// The same, without the answers before the entry `first`.
pub(super) async fn with_answers_since(
    api: &Api,
    only: Option<ParticipantId>,
    first: u64,
) -> Result<Vec<DisputeThread>, Failure> {
    let filed = fold_monthly_facts(api, only, |all: &mut Vec<DisputeThread>, _, fact| {
        if let Fact::Billing(BillingFact::Disputed(dispute)) = fact {
            all.push(dispute.into());
        }
    });
    let mut all = filed.await?;
    let find = move |view: &View| view.index.answers(only);
    api.read(find, move |found, log| {
        let mut entries = indexed(found.leaves())?;
        entries.retain(|it| *it >= first);
        for leaf in log.leaves(&entries)? {
            if let Some((tenant, answer)) = record_in(&leaf).and_then(|it| it.answer())
                && let Ok(at) = all.binary_search_by_key(&answer.dispute, |it| it.dispute.event)
                && all[at].dispute.participant == tenant
            {
                all[at].answers.push(answer.text);
            }
        }
        Ok(all)
    })
    .await
}
