//! Collects the park's year from the green energy totals and the closed months.

use std::time::Duration;

use wattle_checks::reconciliation::closed;
use wattle_client::api::Registry;
use wattle_market::interval::LocalMonth;
use wattle_reports::year::{Year, YearMonth};

use super::books::{with_park_books, with_park_history};
use super::failure::Failure;
use super::{Api, green};

/// The park page waits this long for the year, and then omits it.
const PARK_PAGE_WAIT: Duration = Duration::from_millis(750);
/// The year's own page waits this long, and then asks to be reloaded.
const OWN_PAGE_WAIT: Duration = Duration::from_secs(8);

/// The energy and CO₂ of a year, or of the year before while it has no readings.
pub(super) async fn latest_energy(api: &Api, year: u32, registry: &Registry) -> Option<Year> {
    let own = energy(api, year, registry, PARK_PAGE_WAIT).await.ok()??;
    if own.read_period().is_some() {
        return Some(own);
    }
    energy(api, year - 1, registry, PARK_PAGE_WAIT).await.ok()?
}

/// A year with its money. `None` while its green energy is being calculated.
pub(super) async fn with_money(
    api: &Api,
    year: u32,
    registry: &Registry,
) -> Result<Option<Year>, Failure> {
    let Some(mut whole) = energy(api, year, registry, OWN_PAGE_WAIT).await? else {
        return Ok(None);
    };

    with_park_books(api, move |books, state| {
        for month in closed(books, state, |it| it.0 / 12 == year) {
            whole.add_money(&month);
        }
        Some(whole)
    })
    .await
}

async fn energy(
    api: &Api,
    year: u32,
    registry: &Registry,
    wait: Duration,
) -> Result<Option<Year>, Failure> {
    let Some(traced) = green::months_of_year(api, year, wait).await? else {
        return Ok(None);
    };
    let offset = api.genesis.body().utc_offset_minutes;
    let factors = Vec::from_iter(traced.iter().map(|it| registry.factor_over(it.range)));

    with_park_history(api, move |history, _| {
        let books = &history.books;
        let months = traced.into_iter().zip(factors);
        let months = months.map(|(traced, recorded)| {
            let name = LocalMonth::of(traced.range.0, offset);
            let restated = books.restated_factor(name);
            let factor = restated.map_or(recorded, |it| it.milligrams_per_kwh.into());
            let import = books.grid_import(traced.range, offset);
            let mut month = YearMonth::new(name, traced.green, import, factor);
            month.solar = traced.solar;
            month
        });
        let mut whole = Year::new(year, months.collect());
        whole.purchases = history.declarations.purchases(year);
        Some(whole)
    })
    .await
}
