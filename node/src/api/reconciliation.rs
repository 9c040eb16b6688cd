//! The reconciliation of closed and drafted months.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::{fs, io};

use axum::Json;
use axum::extract::{RawQuery, State};
use wattle_client::api::ReconciliationResponse;
use wattle_formats::books::{MonthTotals, Reconciliation, ResaleLimit};
use wattle_formats::saved_text::SavedText;
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_office::Park;
use wattle_reports::accounting::Settings;
use wattle_reports::checks::reconciliation::{Accounts, closed};
use wattle_state::billing::Rehearsal;

use super::access::Reader;
use super::books::{with_park_books, with_park_history};
use super::failure::Failure;
use super::query::Parameters;
use super::registry::registry_of;
use super::{Api, corrections, draft};

/// A list of months drafts the load curves of at most this many of the latest. An older month gets
/// its own once its reconciliation is opened.
const LOAD_CURVES_MAX: usize = 12;

/// `GET /v1/reconciliation`.
pub(super) async fn month(
    State(api): State<Api>,
    reader: Reader,
    RawQuery(query): RawQuery,
) -> Result<Json<ReconciliationResponse>, Failure> {
    reader.check_office()?;
    let parameters = Parameters::parse(query.as_deref(), &["month", "min_entries"])?;
    let month = parameters.required("month")?;
    let entries = parameters.optional("min_entries")?;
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
    let drafts = if is_open.await? {
        draft::months(api, entries).await?
    } else {
        add_load_curve(api, month).await?;
        Some(Arc::default())
    };
    let Some(drafts) = drafts else {
        response.pending = true;
        return Ok(response);
    };
    let shared = api.clone();
    let registry = api.ask(move |view| registry_of(&shared, view)).await?;
    let limit = limit(api);
    let reconcile = with_park_history(api, move |history, ledger| {
        let own = closed(&history.books, ledger.state(), |it| it == month).pop();
        own.or_else(|| {
            let through = drafts.drafts.partition_point(|it| it.month <= month);
            let copy = drafts.park(ledger, Park::of(ledger, &registry), &history.books, limit);
            let mut all = copy.reconcile(&drafts.drafts[..through]);
            all.pop().filter(|it| it.month == month)
        })
    });
    response.reconciliation = reconcile.await?;
    if let Some(month) = &mut response.reconciliation {
        month.apply_limit(limit);
    }
    Ok(response)
}

/// The office's limit on resale prices. A mistake in its file is reported when the documents are
/// made.
pub(super) fn limit(api: &Api) -> ResaleLimit {
    settings(api).map_or_default(|it| ResaleLimit::new(it.markup_limit_bp, true))
}

/// The node's books read no settlements, so a closed month's load curve is drafted once from the
/// state in which it was locked. Only recent months have that state.
pub(super) async fn add_load_curve(api: &Api, month: LocalMonth) -> Result<(), Failure> {
    let is_missing = with_park_books(api, move |books, _| {
        books
            .closes()
            .any(|it| it.month == month && books.net_import(it.period).is_none())
    });
    if !is_missing.await? {
        return Ok(());
    }
    let locked = corrections::locked_ledger(api, month).await?;
    with_park_books(api, move |books, _| {
        let Some(locked) = locked else {
            return;
        };

        let state = locked.state().clone();
        let drafts = Rehearsal::new(*locked).draft_through(month).months;
        for draft in drafts.iter().filter(|it| it.month == month) {
            let period = IntervalRange::new(draft.first, draft.last);
            books.set_net_import(draft.first, &draft.net_import);
            books.set_measured_output(month, state.measured_output(period));
            books.set_export_ruled_out(month, state.rules_out_export(period));
        }
    })
    .await
}

/// The office's accounting settings in the node's data directory, or the default ones.
pub(super) fn settings(api: &Api) -> Result<Settings, Failure> {
    let bytes = match fs::read(api.data_dir.join("accounting.toml")) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        other => other.map_err(|error| Failure::internal("read accounting.toml", &error))?,
    };
    wattle_office::documents::settings(&SavedText::guessed(&bytes, true).text)
        .map_err(|error| Failure::internal("read accounting.toml", &error))
}

/// The accounts of some months, if they are closed or the latest draft has all of them.
pub(super) async fn accounts(
    api: &Api,
    months: RangeInclusive<LocalMonth>,
) -> Result<Accounts, Failure> {
    let drafts = draft::latest_months(api).await?;
    with_park_books(api, move |books, state| {
        let whole = &drafts.drafts[..drafts.drafts.partition_point(|it| it.is_complete)];
        Accounts::new(books, state, whole, months)
    })
    .await
}

/// The restated totals of every closed month. Only its load curve can rule out a month's export.
pub(super) async fn totals(api: &Api) -> Result<Vec<MonthTotals>, Failure> {
    let all = totals_so_far(api).await?;
    let latest = all.iter().rev().take(LOAD_CURVES_MAX);
    let unknown = Vec::from_iter(latest.filter(|it| it.exported.is_none()).map(|it| it.month));
    if unknown.is_empty() {
        return Ok(all);
    }

    for month in unknown {
        add_load_curve(api, month).await?;
    }
    totals_so_far(api).await
}

async fn totals_so_far(api: &Api) -> Result<Vec<MonthTotals>, Failure> {
    with_park_books(api, |books, state| {
        closed(books, state, |_| true)
            .iter()
            .map(Reconciliation::totals)
            .collect()
    })
    .await
}
