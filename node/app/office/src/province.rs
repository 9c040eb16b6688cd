//! Finds an emission factor or a tariff that belongs to another province. The ledger does not name
//! the park's province, so it is recognized by the tariff's hours and the feed-in price.

use tr::tr;
use wattle_client::api::{RegisteredTariff, Registry};
use wattle_defaults::park::{self, TARIFF};
use wattle_defaults::province::{self, Province};
use wattle_defaults::published::{self, PublishedTariff};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_reports::bands;
use wattle_reports::checks::node::Problem;

use crate::plan::derive::tariff_at;

/// A built-in table of the province that a signed tariff belongs to.
pub fn recognize(row: &RegisteredTariff) -> Option<&'static PublishedTariff> {
    match &row.by_calendar {
        Some(prices) => published::resembling(prices),
        None => published::by_workdays(row.prices.as_ref()?),
    }
}

/// The province whose holidays the park's published tariffs follow, if they all follow the same.
pub fn of_holidays(registry: &Registry, now: DeliveryInterval) -> Option<&'static str> {
    let mut tables = bands::current(&registry.tariffs, now).filter_map(recognize);
    let first = tables.next()?.holidays;
    first.filter(|_| tables.all(|table| table.holidays == first))
}

/// Says so if the park's tariff has the hours of another province than its emission factor. A
/// province without built-in hours can share them with any but the one that new parks start with.
pub(crate) fn foreign_hours(
    registry: &Registry,
    at: DeliveryInterval,
    offset: i16,
) -> Option<String> {
    let own = Province::of_factor(&registry.factor)?;
    let possible = with_hours_of(tariff_at(TARIFF, at, registry)?, at, offset);
    let other = possible.first().filter(|_| !possible.contains(&own))?;

    (own.hours.is_some() || other.name == park::tariff().province()).then(|| {
        tr!(
            "tariff {0} has the hours of {1}, but the park is in {2}; enter the utility's hours \
             with its bill (--hours)",
            TARIFF,
            other.title(),
            own.title()
        )
    })
}

/// The emission factor that does not fit the park's prices, if any. A park that still has the table
/// with which parks start has unstated prices instead (see [`crate::price_basis`]).
pub fn mismatch(registry: &Registry, now: DeliveryInterval, offset: i16) -> Option<Problem> {
    let of_factor = Province::of_factor(&registry.factor)?;
    let tariff = tariff_at(TARIFF, now, registry)?;
    let has_price = |it: &&Province| it.coal_price == Some(registry.terms.feed_in);

    let mut possible = with_hours_of(tariff, now, offset);
    if possible.is_empty() {
        possible.extend(province::all().iter().filter(has_price));
    }
    let other = possible
        .first()
        .filter(|_| !possible.contains(&of_factor))?;

    if other.name == park::tariff().province() && has_price(&of_factor) {
        return None;
    }

    let what = tr!(
        "the emission factor is that of {0}, but the prices are those of {1}",
        of_factor.name,
        other.name
    );
    let year = LocalQuarter::of(now, offset).year;
    let remedy = tr!(
        "wattle registrar factor set --province {0}, and for the past, wattle registrar factor \
         restate {1} --province {0}",
        other.name,
        year
    );
    Some(Problem::new(what, remedy))
}

/// The provinces whose price changes at the same times as the tariff's in this month.
fn with_hours_of(
    tariff: &RegisteredTariff,
    now: DeliveryInterval,
    offset: i16,
) -> Vec<&'static Province> {
    if let Some(table) = recognize(tariff) {
        return Vec::from_iter(Province::named(table.province()));
    }

    let prices =
        bands::day(tariff, LocalMonth::of(now, offset), DayKind::Workday).unwrap_or_default();
    let month = LocalQuarter::of(now, offset).month;
    let has_hours = |tariff: &&Province| {
        tariff
            .hours
            .as_ref()
            .is_some_and(|it| changes(it.day(month)).eq(changes(&prices)))
    };
    province::all().iter().filter(has_hours).collect()
}

fn changes<T: PartialEq>(day: &[T]) -> impl Iterator<Item = bool> {
    day.windows(2).map(|pair| pair[0] != pair[1])
}
