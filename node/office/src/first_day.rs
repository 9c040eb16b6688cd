//! What a new park has entered before its first bills.

use wattle_client::api::RegisteredTariff;
use wattle_defaults::province::{self, Province};
use wattle_defaults::published;
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;

use crate::Park;
use crate::checklist::Month;
use crate::entry::tariff;
use crate::plan::derive::tariff_at;

/// The state of each step that comes before the first readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct FirstDay {
    /// Whether the bills have their supplier's legal name and bank account.
    pub has_payee: bool,
    /// Whether the month's prices are the utility's, and not those that Wattle starts with.
    pub has_prices: bool,
    /// Whether a tenant has a meter.
    pub has_tenants: bool,
    /// Whether the park has a main meter.
    pub has_main_meter: bool,
    /// Whether any account has an opening balance.
    pub has_balances: bool,
}

impl FirstDay {
    /// The steps, while `month` is the park's first and is not approved. A park that did not start
    /// in the past gets them only until it has tenants and a payee.
    pub fn of(month: Month<'_>, customers: &[Customer], park: Park<'_>) -> Option<FirstDay> {
        let registry = park.registry;
        let first = registry.billing.as_ref()?.from;
        if month.month != LocalMonth::of(first, park.offset()) || month.is_frozen() {
            return None;
        }

        let tariffs = tariff::of_park(first.last_of_month(park.offset()), park);
        let mut payments = customers.iter().flat_map(Customer::payments);
        let steps = FirstDay {
            has_payee: customers.iter().all(|it| it.payee_warning().is_none()),
            has_prices: !tariffs.values().any(|it| is_default(it, month.month, park)),
            has_tenants: !registry.meters.is_empty(),
            has_main_meter: !registry.boundary.is_empty(),
            has_balances: payments.any(|it| it.is_opening()),
        };
        (park.genesis.is_move_in() || !steps.has_tenants || !steps.has_payee).then_some(steps)
    }
}

/// Whether the park's tariff still has the prices that Wattle starts with, in a month.
pub(crate) fn has_assumed_prices(month: LocalMonth, park: Park<'_>) -> bool {
    let (_, last) = wattle_words::moment::of_month(month, park.offset()).unwrap_or_default();
    let tariff = tariff_at(wattle_defaults::park::TARIFF, last, park.registry);
    let is_first = tariff.is_some_and(|it| it.from <= park.genesis.body().first_interval);
    is_first && tariff.is_some_and(|it| is_default(it, month, park))
}

/// Whether a tariff has assumed prices, or a built-in table of another month or province.
fn is_default(tariff: &RegisteredTariff, month: LocalMonth, park: Park<'_>) -> bool {
    let plain = tariff.prices.as_ref();
    let by_calendar = tariff.by_calendar.as_ref();
    if plain.and_then(Province::of_founding_tariff).is_some()
        || by_calendar.is_some_and(province::has_assumed_prices)
    {
        return true;
    }

    let table = match by_calendar {
        Some(prices) => published::resembling(prices).filter(|it| it.has_prices_of(prices)),
        None => plain.and_then(published::by_workdays),
    };
    let own = Province::of_factor(&park.registry.factor);
    table.is_some_and(|table| {
        table.month() != Some(month) || own.is_some_and(|it| it.name != table.province())
    })
}
