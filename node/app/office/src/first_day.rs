//! What a new park has entered before its first bills.

use wattle_defaults::park::TERMS;
use wattle_defaults::province::Province;
use wattle_formats::registration::{ParticipantId, Point};
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_reports::account::Customer;

use crate::Park;
use crate::checklist::Month;
use crate::entry::tariff;
use crate::plan::derive::tariff_at;
use crate::plan::reading_rule::has_import_meter;
use crate::price_basis::is_placeholder;

/// The state of each step that comes before the first readings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
            has_prices: !tariffs
                .values()
                .any(|version| is_placeholder(version, month.month, registry)),
            has_tenants: !registry.meters.is_empty(),
            has_main_meter: has_import_meter(registry),
            has_balances: payments.any(|it| it.is_opening()),
        };
        (park.genesis.is_move_in() || !steps.has_tenants || !steps.has_payee).then_some(steps)
    }
}

/// Whether the park's tariff still has the prices that Wattle starts with, in a month.
pub(crate) fn has_assumed_prices(month: LocalMonth, park: Park<'_>) -> bool {
    let (_, last) = wattle_words::moment::of_month(month, park.offset()).unwrap_or_default();
    let tariff = tariff_at(wattle_defaults::park::TARIFF, last, park.registry);
    // A park that stops billing at the utility's prices can return to these.
    let is_first = tariff.is_some_and(|it| it.from <= park.genesis.body().first_interval);
    let had_utility_prices = park
        .registry
        .utility_lines()
        .iter()
        .any(|it| it.surcharge.is_some());
    (is_first || had_utility_prices)
        && tariff.is_some_and(|version| is_placeholder(version, month, park.registry))
}

/// Whether one of a tenant's plants earns the feed-in price with which parks of its province start.
pub(crate) fn earns_default_feed_in(
    tenant: ParticipantId,
    month: LocalMonth,
    park: Park<'_>,
) -> bool {
    let registry = park.registry;
    let last = IntervalRange::of_month(month, park.offset()).last;
    let province = Province::of_factor(&registry.factor);
    let default = province.map_or(Some(TERMS.feed_in), |it| it.coal_price);

    let founding = park.genesis.body().terms;
    let mut versions = registry.fixed_terms.iter().filter(|it| it.from <= last);
    let is_unchanged =
        versions.all(|it| it.terms == founding && it.from <= park.genesis.body().first_interval);
    let is_spot = registry.spot.iter().any(|it| it.at(last).is_some());

    let own_prices = registry.leases().map_or(&[][..], |it| &it.feed_in_prices);
    let lacks_own_price = |point: &Point| {
        let own = own_prices
            .iter()
            .rfind(|it| it.0 == point.id && it.1 <= last);
        point.generation_w > 0 && own.is_none_or(|it| it.2.is_none())
    };
    default == Some(founding.feed_in)
        && is_unchanged
        && !is_spot
        && points_of(tenant, park).any(lacks_own_price)
}

fn points_of(tenant: ParticipantId, park: Park<'_>) -> impl Iterator<Item = &Point> {
    let points = park.registry.points.iter().map(|row| &row.point);
    points.filter(move |point| point.participant == tenant)
}
