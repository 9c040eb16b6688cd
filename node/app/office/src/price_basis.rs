//! Finds where a month's retail prices come from. The ledger records prices but not their source,
//! so the built-in ones are recognized by their values.

use std::collections::BTreeSet;

use wattle_client::api::{RegisteredPoint, RegisteredTariff, Registry};
use wattle_defaults::park::{self, TARIFF};
use wattle_defaults::province::{self, Province};
use wattle_defaults::published::PublishedTariff;
use wattle_formats::registration::{ParticipantId, TariffId};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_reports::price_basis::PriceBasis;
use wattle_reports::trading::has_sellers;

use crate::Park;
use crate::plan::derive::tariff_at;
use crate::province::recognize;

/// The basis of a park that still has the hours of the table with which parks start.
pub(crate) const FOREIGN_HOURS: PriceBasis = PriceBasis::Unstated {
    has_foreign_hours: true,
};

/// The basis of one tariff in an interval.
pub fn of_tariff(
    id: TariffId,
    at: DeliveryInterval,
    registry: &Registry,
    offset: i16,
) -> PriceBasis {
    let is_spot = registry.spot.iter().any(|spot| spot.at(at).is_some());
    let Some(version) = tariff_at(id, at, registry).filter(|_| !is_spot) else {
        return PriceBasis::Current;
    };
    let month = LocalMonth::of(at, offset);
    let since = LocalMonth::of(version.from, offset);
    let awaits_bill = id == TARIFF && registry.awaits_utility_prices(month);

    // A bill that repeats the prices in force adds no version, but states them all the same.
    let mut bills = registry.utility_lines().iter().filter(|_| id == TARIFF);
    let bill = bills.rfind(|lines| {
        (since..=month).contains(&lines.month) && lines.surcharge.is_some() && lines.has_prices()
    });
    let is_from_bill = bill.is_some();
    let since = bill.map_or(since, |lines| lines.month);
    let built_in = of_built_in(version, month, registry).filter(|_| !is_from_bill);

    match built_in {
        Some(basis) if basis != PriceBasis::Current => basis,
        None if !is_from_bill && has_foreign_hours(version, registry) => FOREIGN_HOURS,
        None if since < month && (awaits_bill || is_monthly(version, month, registry, offset)) => {
            PriceBasis::Earlier { month: Some(since) }
        }
        _ if awaits_bill => PriceBasis::Earlier { month: None },
        _ => PriceBasis::Current,
    }
}

/// The basis of the park's market in an interval. The pool's price follows every buyer's tariff.
pub fn of_market(at: DeliveryInterval, park: Park<'_>) -> PriceBasis {
    let tariffs = tariffs_paid(None, IntervalRange::new(at, at), park);
    let bases = tariffs
        .into_iter()
        .map(|(id, _)| of_tariff(id, at, park.registry, park.offset()));
    bases
        .max()
        .unwrap_or_else(|| of_tariff(TARIFF, at, park.registry, park.offset()))
}

/// The basis of one participant's bill for a month, or of all tenants' bills.
pub fn of_bills(tenant: Option<ParticipantId>, month: LocalMonth, park: Park<'_>) -> PriceBasis {
    let registry = park.registry;
    let period = IntervalRange::of_month(month, park.offset());
    // An average price replaces every tariff, and has its own warnings.
    if park.billing_terms(period.last).average.is_some() {
        return PriceBasis::Current;
    }

    let mut tariffs = tariffs_paid(tenant, period, park);
    let is_in_pool = |row: &RegisteredPoint| Some(row.point.participant) == tenant && row.enrolled;
    if registry.points.iter().any(is_in_pool) && has_sellers(registry, period.last) {
        tariffs.extend(tariffs_paid(None, period, park));
    }

    let basis = |(id, first)| {
        // Prices that start within the month leave its first days at the unstated ones.
        let opening = of_tariff(id, first, registry, park.offset());
        if opening.is_unstated() {
            opening
        } else {
            of_tariff(id, period.last, registry, park.offset())
        }
    };
    tariffs.into_iter().map(basis).max().unwrap_or_default()
}

/// Whether nobody has stated the prices of some month that a participant may not be billed for yet.
pub fn is_unstated(tenant: ParticipantId, park: Park<'_>) -> bool {
    let now = LocalMonth::of(park.now, park.offset());
    let billing = park.registry.billing.as_ref();
    let overdue = billing.and_then(|rules| rules.overdue_approval);
    let first = overdue.map_or(now.0.saturating_sub(1), |month| month.0);
    (first..=now.0).any(|month| of_bills(Some(tenant), LocalMonth(month), park).is_unstated())
}

/// The tariffs that one participant or all tenants pay in a period, each with the first interval in
/// which a point does.
pub(crate) fn tariffs_paid(
    tenant: Option<ParticipantId>,
    period: IntervalRange,
    park: Park<'_>,
) -> BTreeSet<(TariffId, DeliveryInterval)> {
    let registry = park.registry;
    let landlord = park.landlord();
    let pays = |row: &&RegisteredPoint| {
        let holder = row.point.participant;
        tenant.map_or(Some(holder) != landlord, |own| own == holder)
            && row.point.from <= period.last
            && row.until.is_none_or(|end| end > period.first)
    };

    let points = registry.points.iter().filter(pays).map(|row| &row.point);
    let paid = points.map(|point| {
        let tariff = registry.lease(point, period.last).tariff;
        (tariff, point.from.max(period.first))
    });
    let others = registry.neighborhood.iter().filter(|_| tenant.is_none());
    let others = others.flat_map(|it| &it.park_tariffs);
    paid.chain(others.map(|id| (*id, period.first))).collect()
}

/// Whether a version has built-in prices that are not those of the park's province and a month.
pub(crate) fn is_placeholder(
    version: &RegisteredTariff,
    month: LocalMonth,
    registry: &Registry,
) -> bool {
    of_built_in(version, month, registry).is_some_and(|basis| basis != PriceBasis::Current)
}

/// `None` unless the version has assumed prices, or those of a built-in table.
fn of_built_in(
    version: &RegisteredTariff,
    month: LocalMonth,
    registry: &Registry,
) -> Option<PriceBasis> {
    let plain = version.prices.as_ref();
    let by_calendar = version.by_calendar.as_ref();
    if plain.is_some_and(|prices| prices.price_min() == prices.price_max()) {
        return None;
    }
    if plain.and_then(Province::of_founding_tariff).is_some()
        || by_calendar.is_some_and(province::has_assumed_prices)
    {
        return Some(PriceBasis::Unstated {
            has_foreign_hours: false,
        });
    }

    let table = recognize(version)?;
    if by_calendar.is_some_and(|prices| !table.has_prices_of(prices)) {
        return None;
    }
    Some(if is_foreign(table, registry) {
        FOREIGN_HOURS
    } else if table.month() == Some(month) {
        PriceBasis::Current
    } else {
        PriceBasis::Earlier {
            month: table.month(),
        }
    })
}

/// Whether the office has entered prices, but kept the hours with which parks start.
fn has_foreign_hours(version: &RegisteredTariff, registry: &Registry) -> bool {
    let table = version
        .by_calendar
        .as_ref()
        .and_then(|_| recognize(version));
    table.is_some_and(|table| {
        table.province() == park::tariff().province() && is_foreign(table, registry)
    })
}

/// A park with the default emission factor may never have named its province.
fn is_foreign(table: &PublishedTariff, registry: &Registry) -> bool {
    let province = Province::of_factor(&registry.factor);
    registry.factor != park::carbon_factor()
        && province.is_some_and(|province| province.name != table.province())
}

/// Whether a version looks like one of a series of monthly tables. A table by kind of day does, and
/// so do shared prices that changed with each of the two months before `month`.
fn is_monthly(
    version: &RegisteredTariff,
    month: LocalMonth,
    registry: &Registry,
    offset: i16,
) -> bool {
    let id = version.id;
    let changed = |back: u32| {
        let mut versions = registry.tariffs.iter().filter(|other| other.id == id);
        versions.any(|other| LocalMonth::of(other.from, offset).0 + back == month.0)
    };
    version.by_calendar.is_some() || changed(1) && changed(2) && is_shared(id, registry)
}

/// A lease's own price changes only when its terms do, and an average price has its own warning.
fn is_shared(id: TariffId, registry: &Registry) -> bool {
    let leases = registry.leases();
    let points = registry.points.iter().map(|row| &row.point);
    let registered = points.filter_map(|point| (point.tariff == id).then_some(point.id));
    let versions = leases.into_iter().flat_map(|leases| &leases.versions);
    let leased =
        versions.filter_map(|(point, _, lease)| ((*lease)?.tariff == id).then_some(*point));

    let is_average = leases.is_some_and(|leases| leases.average(id).is_some());
    id == TARIFF || !is_average && BTreeSet::from_iter(registered.chain(leased)).len() > 1
}
