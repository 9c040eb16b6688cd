//! Collects the park's year from its months' accounts.

use std::time::Duration;

use wattle_client::api::Registry;
use wattle_formats::books::{Books, Observed, restate_park};
use wattle_market::interval::LocalMonth;
use wattle_reports::checks::reconciliation::Accounts;
use wattle_reports::park::Audience;
use wattle_reports::year::{Year, YearMonth};

use super::books::with_park_history;
use super::contributors::{Total, public_months};
use super::failure::Failure;
use super::green::TracedMonth;
use super::reconciliation::accounts;
use super::{Api, green};

/// The park page waits this long for the year, and then omits it.
const PARK_PAGE_WAIT: Duration = Duration::from_millis(750);
/// The year's own page waits this long, and then asks to be reloaded.
pub(super) const OWN_PAGE_WAIT: Duration = Duration::from_secs(8);

/// A year for the park page, or the year before while it has no readings.
pub(super) async fn latest_energy(
    api: &Api,
    year: u32,
    registry: &Registry,
    audience: Audience,
) -> Option<Year> {
    let of = async |year| {
        collect(api, year, registry, audience, PARK_PAGE_WAIT)
            .await
            .ok()?
    };
    let own = of(year).await?;
    if own.read_period().is_some() {
        return Some(own);
    }
    of(year - 1).await
}

/// `None` while the year's green energy is being calculated. A tenant's year has only the months
/// whose totals reveal no neighbor.
pub(super) async fn collect(
    api: &Api,
    year: u32,
    registry: &Registry,
    audience: Audience,
    wait: Duration,
) -> Result<Option<Year>, Failure> {
    let Some(mut traced) = green::months_of_year(api, year, wait).await? else {
        return Ok(None);
    };
    let offset = api.genesis.body().utc_offset_minutes;
    if audience == Audience::Public {
        let public = public_months(api, Total::OF_GREEN).await?;
        traced.retain(|it| public.contains(&LocalMonth::of(it.range.first, offset)));
    }
    let factors = Vec::from_iter(
        traced
            .iter()
            .map(|it| registry.factor_over(it.range.into())),
    );
    let accounts = accounts(api, LocalMonth(12 * year)..=LocalMonth(12 * year + 11)).await?;

    let terms = registry.month_terms.last();
    let landlord = terms.map(|row| row.terms.residue_owner).unwrap_or_default();
    with_park_history(api, move |history, _| {
        let months = traced.iter().zip(factors);
        let months =
            months.map(|(it, factor)| month(&history.books, &accounts, it, factor, offset));
        let mut whole = Year::new(year, months.collect());
        let closed = accounts.months.iter().filter(|it| !it.is_draft);
        for closed in closed.filter(|_| audience == Audience::Office) {
            whole.add_money(closed);
            whole.add_roof(closed, landlord);
        }
        whole.purchases = history.declarations.purchases(year);
        Some(whole)
    })
    .await
}

/// A month's figures. `recorded` is the ledger's emission factor, in mg/kWh.
pub(super) fn month(
    books: &Books,
    accounts: &Accounts,
    traced: &TracedMonth,
    recorded: i128,
    offset: i16,
) -> YearMonth {
    let changes = books.restatements(traced.range.into(), offset);
    let mut park = traced.park.value();
    park.iter_mut()
        .for_each(|it| _ = restate_park(it, &changes));
    let park = Observed::new(park, traced.park.is_measured() && changes.is_empty());

    let name = LocalMonth::of(traced.range.first, offset);
    let restated = books.restated_factor(name);
    let factor = restated.map_or(recorded, |it| it.milligrams_per_kwh.into());
    let figures = accounts.figures(name, park, Some(factor));
    let mut month = YearMonth::of(name, figures, park.value().unwrap_or_default());
    month.solar = accounts
        .whole(name)
        .and_then(|it| Some(it.solar.as_ref()?.total));
    month
}
