//! The reconciliation of closed and drafted months.

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_checks::reconciliation::closed;
use wattle_client::api::ReconciliationResponse;
use wattle_formats::books::{MonthTotals, Reconciliation};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::Park;
use wattle_office::records::reconcile_drafts;

use super::access::Reader;
use super::books::with_park_books;
use super::failure::Failure;
use super::query::Parameters;
use super::registry::registry_of;
use super::{Api, draft};

/// `GET /v1/reconciliation`.
pub(super) async fn month(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<ReconciliationResponse>, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["month", "min_entries"])?;
    let (month, entries) = (
        parameters.required("month")?,
        parameters.optional("min_entries")?,
    );
    Ok(Json(response(&api, month, entries).await?))
}

/// A closed month, or else its draft from at least `entries` entries.
pub(super) async fn response(
    api: &Api,
    month: LocalMonth,
    entries: Option<u64>,
) -> Result<ReconciliationResponse, Failure> {
    let mut response = ReconciliationResponse::default();
    let is_open = api.ask(move |view| {
        view.ledger()
            .state()
            .oldest_open_month()
            .is_some_and(|it| it <= month)
    });
    let drafts = match is_open.await? {
        true => draft::months(api, entries).await?,
        false => Some(Vec::new().into()),
    };
    let Some(drafts) = drafts else {
        response.pending = true;
        return Ok(response);
    };
    let shared = api.clone();
    let registry = api.ask(move |view| registry_of(&shared, view)).await?;
    let genesis = api.genesis.clone();
    let reconcile = with_park_books(api, move |books, state| {
        let through = &drafts[..drafts.partition_point(|it| it.month <= month)];
        let own = closed(books, state, |it| it == month).pop();
        own.or_else(|| {
            let now = DeliveryInterval::containing(state.clock().time);
            let park = Park {
                genesis: &genesis,
                registry: &registry,
                now,
            };
            reconcile_drafts(books, (state, park), through)
                .pop()
                .filter(|it| it.month == month)
        })
    });
    response.reconciliation = reconcile.await?;
    Ok(response)
}

/// The restated totals of every closed month.
pub(super) async fn totals(api: &Api) -> Result<Vec<MonthTotals>, Failure> {
    with_park_books(api, |books, state| {
        closed(books, state, |_| true)
            .iter()
            .map(Reconciliation::totals)
            .collect()
    })
    .await
}
