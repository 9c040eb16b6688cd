//! What browsers changed, for the treasurer.

use std::sync::Arc;

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::{ChangeReport, RegisteredTariff};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::Park;
use wattle_office::records::{ChangeInputs, ProposedMonths, WEIGHTED_MONTHS};

use super::access::Reader;
use super::books::with_park_history;
use super::failure::Failure;
use super::query::Parameters;
use super::reconciliation::add_load_curve;
use super::registry::registry_of;
use super::{Api, draft};

/// `GET /v1/changes`.
pub(super) async fn changes(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<ChangeReport>, Failure> {
    reader.check_office()?;
    let names = ["participant", "min_entries", "own_tariffs"];
    let parameters = Parameters::parse(query.as_deref(), &names)?;
    if parameters.optional("own_tariffs")? == Some(true) {
        let report = ChangeReport {
            own_tariffs: Some(own_tariffs(&api).await?),
            ..ChangeReport::default()
        };
        return Ok(Json(report));
    }

    let payee = parameters.optional("participant")?.map(ParticipantId);
    let entries = parameters.optional("min_entries")?;

    Ok(Json(current(&api, payee, entries).await?))
}

/// The versions of the park's tariff that no utility bill has set.
pub(super) async fn own_tariffs(api: &Api) -> Result<Vec<RegisteredTariff>, Failure> {
    with_park_history(api, |history, _| history.changes.own_tariffs()).await
}

/// The report from a draft of at least `entries` entries, or else of all.
pub(super) async fn current(
    api: &Api,
    payee: Option<ParticipantId>,
    entries: Option<u64>,
) -> Result<ChangeReport, Failure> {
    let drafts = if payee.is_some() || needs_draft(api).await? {
        draft::months(api, entries).await?
    } else {
        Some(Arc::default())
    };
    let Some(drafts) = drafts else {
        let report = ChangeReport {
            pending: true,
            ..ChangeReport::default()
        };
        return Ok(report);
    };
    report(api, payee, drafts).await
}

/// The treasurer's items by the draft that pages use.
pub(super) async fn items(api: &Api) -> Result<ChangeReport, Failure> {
    if needs_draft(api).await? {
        draft::request(api, None).await?;
    }
    report(api, None, draft::latest_months(api).await?).await
}

/// Whether browsers have changed anything, and a month has ended that is not closed yet.
async fn needs_draft(api: &Api) -> Result<bool, Failure> {
    with_park_history(api, |history, ledger| {
        let state = ledger.state();
        let now = DeliveryInterval::containing(state.clock().time);
        let month = LocalMonth::of(now, state.registry.utc_offset_minutes());
        !history.changes.is_empty() && state.oldest_open_month().is_some_and(|it| it < month)
    })
    .await
}

/// Makes the report independent of the months that somebody has looked at since the node started.
async fn add_latest_curves(api: &Api) -> Result<(), Failure> {
    let months = with_park_history(api, |history, _| {
        let closed = history.books.closes().map(|it| it.month);
        Vec::from_iter(closed.filter(|_| !history.changes.is_empty()))
    });
    for month in months.await?.into_iter().rev().take(WEIGHTED_MONTHS) {
        Box::pin(add_load_curve(api, month)).await?;
    }
    Ok(())
}

async fn report(
    api: &Api,
    payee: Option<ParticipantId>,
    drafts: Arc<ProposedMonths>,
) -> Result<ChangeReport, Failure> {
    add_latest_curves(api).await?;
    let shared = api.clone();
    let registry = api.ask(move |view| registry_of(&shared, view)).await?;
    let limit = super::reconciliation::limit(api);

    with_park_history(api, move |history, ledger| {
        let copy = drafts.park(ledger, Park::of(ledger, &registry), &history.books, limit);
        let inputs = ChangeInputs::new(copy.park(), copy.state(), copy.books(), &drafts.drafts);
        if let Some(payee) = payee {
            return history.changes.statement(payee, inputs);
        }
        if history.changes.is_empty() {
            return ChangeReport::default();
        }

        let version = Arc::downgrade(&drafts);
        history
            .items
            .take_if(|(cached, _)| !cached.ptr_eq(&version));
        let (_, items) = history
            .items
            .get_or_insert_with(|| (version, history.changes.items(inputs)));
        items.clone()
    })
    .await
}
