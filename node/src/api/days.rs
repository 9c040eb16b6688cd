//! A participant's daily totals, as the Energy page shows them.

use super::Api;
use super::access::Reader;
use super::draft::{OwnDraft, own_draft, with_drafts};
use super::extent::extent;
use super::failure::Failure;
use super::market::RANGE_INTERVALS_MAX;
use super::months::invoices_of;
use super::private::participant;
use super::query::Parameters;
use super::registry::shared_registry;
use super::usage::Source;
use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::Days;
use wattle_formats::books::View;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_reports::trading;
use wattle_reports::usage::{Period, Span, Totals};

/// `GET /v1/days?participant=N&from=N&to=N`.
pub(super) async fn days(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<Days>, Failure> {
    let parameters = Parameters::parse(query.as_deref(), &["participant", "from", "to"])?;
    let participant = participant(&parameters, reader)?;
    let [from, to] = ["from", "to"].map(|name| parameters.required(name).map(DeliveryInterval));
    Ok(Json(
        days_of(&api, participant, IntervalRange::new(from?, to?)).await?,
    ))
}

/// The restated days of a range, with the latest draft for open months.
pub(super) async fn days_of(
    api: &Api,
    participant: ParticipantId,
    range: IntervalRange,
) -> Result<Days, Failure> {
    let (from, to) = range.into();
    let asked = api.ask(|view| {
        let state = view.ledger().state();
        (
            state.runs.course().map(|course| course.month),
            state.clock().next_settlement,
            extent(view),
        )
    });
    let (open, unsettled, log) = asked.await?;
    let mut days = Days::new(participant, Vec::new(), log);
    days.view = View::Restated;
    let from = from.max(api.genesis.body().first_interval);
    let to = to.min(unsettled.minus(1));
    if from > to {
        return Ok(days);
    }
    let offset = api.genesis.body().utc_offset_minutes;
    // A part ends at midnight, so that no day is divided between two responses.
    let midnight = Period::of(Span::Day, from.plus(RANGE_INTERVALS_MAX), offset).first;
    days.next = (to.0 - from.0 >= RANGE_INTERVALS_MAX).then_some(midnight);
    let range = (from, days.next.map_or(to, |next| next.minus(1)));
    let own = if open.is_some_and(|open| open <= range.1) {
        own_draft(api, participant).await?
    } else {
        OwnDraft::default()
    };
    days.is_drafted = own.intervals.is_some();
    let source = Source {
        api: api.clone(),
        participant,
        draft: own.intervals,
    };
    // An attempt that runs out of time leaves its days in the cache for the next.
    let mut totals = loop {
        if let Some((totals, restatements)) = source.restated(Span::Month, range.into()).await? {
            days.restatements = restatements;
            break totals;
        }
    };
    let node = api.clone();
    let registry = api.ask(move |view| shared_registry(&node, view)).await?;
    let invoices = with_drafts(
        &invoices_of(api, participant).await?.invoices,
        own.draft.as_ref(),
    );
    trading::assess(&mut totals, participant, &invoices, &registry, offset);
    let day = |Totals { mut day, .. }| {
        day.first = source.period(Span::Day, day.first).first;
        day
    };
    days.days = totals.into_iter().map(day).collect();
    Ok(days)
}
