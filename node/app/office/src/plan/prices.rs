//! New retail prices, park prices and monthly terms.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::RegisteredTariff;
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::Action;
use wattle_formats::genesis::GenesisBody;
use wattle_formats::metering::BandWindow;
use wattle_formats::record::BandNames;
use wattle_formats::registration::TariffId;
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::{Money, Price};
use wattle_reports::bands::{self, Bands};
use wattle_reports::checks::price_change::PriceChange;
use wattle_words::shown;

use super::derive::tariff_at;
use super::{Doubt, DoubtCode, Plan};
use crate::Park;

/// A new version of some prices.
#[derive(Debug, Clone)]
pub enum Prices {
    /// A tariff that is the same on every day.
    Tariff(TariffId, Tariff),
    /// A tariff by kind of day.
    CalendarTariff(TariffId, CalendarTariff),
    /// The feed-in, export and wheeling prices.
    Terms(ParkTerms),
    /// The demand price, fee and VAT rate.
    Monthly(MonthCloseTerms),
}

impl Prices {
    /// The registrar's action that sets them from an interval.
    pub fn action(self, from: DeliveryInterval) -> Action {
        match self {
            Prices::Tariff(tariff, prices) => Action::SetTariff {
                tariff,
                from,
                prices,
            },
            Prices::CalendarTariff(tariff, prices) => Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            },
            Prices::Terms(terms) => Action::SetTerms { from, terms },
            Prices::Monthly(terms) => Action::SetMonthClose { from, terms },
        }
    }
}

/// The hours of a tariff's bands: as `named` for each of its days, or else by its prices' ranks.
pub fn band_windows(
    prices: &CalendarTariff,
    named: &[Option<Vec<u8>>],
    earlier: Option<Bands<'_>>,
) -> Option<Vec<BandWindow>> {
    let new = unregistered(prices);
    bands::program(|month, kind| {
        let table = prices.months[kind as usize][month.0 as usize % 12];
        named
            .get(usize::from(table))
            .cloned()
            .flatten()
            .or_else(|| {
                let ranks = bands::succeeding(&new, month, earlier)?;
                let day = bands::day(&new, month, kind)?;
                day.iter().map(|price| ranks.get(price).copied()).collect()
            })
    })
}

fn unregistered(prices: &CalendarTariff) -> RegisteredTariff {
    RegisteredTariff {
        id: TariffId(0),
        from: DeliveryInterval(0),
        price: Price::ZERO,
        lowest: None,
        prices: None,
        by_calendar: Some(prices.clone()),
    }
}

/// The version of a tariff that an action sets, without its current price.
pub(crate) fn registered(action: &Action) -> Option<RegisteredTariff> {
    match action {
        Action::SetTariff {
            tariff,
            from,
            prices,
        } => Some(RegisteredTariff {
            id: *tariff,
            from: *from,
            price: Price::ZERO,
            lowest: None,
            prices: Some(prices.clone()),
            by_calendar: None,
        }),
        Action::SetCalendarTariff {
            tariff,
            from,
            prices,
        } => Some(RegisteredTariff {
            id: *tariff,
            from: *from,
            ..unregistered(prices)
        }),
        _ => None,
    }
}

/// Plans the record that names a new version's bands, unless the ranks of its prices do that.
/// `named` has the bands that the user gave for each of its days.
pub fn name_bands(
    id: TariffId,
    prices: &CalendarTariff,
    named: &[Option<Vec<u8>>],
    from: DeliveryInterval,
    park: Park<'_>,
) -> Plan {
    let registry = park.registry;
    let mut plan = Plan::default();
    let new = RegisteredTariff {
        id,
        from,
        ..unregistered(prices)
    };
    let earlier = tariff_at(id, from, registry).map(|it| Bands::of(it, registry));
    let windows = band_windows(prices, named, earlier);
    let current = Bands::of(&new, registry).windows();

    let is_named = named.iter().any(Option::is_some);
    let meters = registry.billing.iter().flat_map(|it| &it.meters);
    let has_registers = meters
        .map(|it| it.setup(from))
        .any(|it| !it.windows.is_empty());

    match windows {
        _ if current.is_some() && (!is_named || windows == current) => {}
        Some(windows) if registry.leases().is_some() => {
            let month = LocalMonth::of(from, park.offset());
            let ranks = bands::succeeding(&new, month, earlier).filter(|_| !is_named);
            for (price, band) in ranks.into_iter().flatten() {
                plan.show(
                    tr!("Band of {}", shown::unit_price(price)),
                    bands::name(band),
                );
            }
            plan.actions
                .push(BandNames::new(id, prices, windows).action());
        }
        _ if has_registers || is_named => {
            let text = tr!(
                "The time-of-use bands of these prices are unknown, so hand-read meters keep their \
                 old hours. Name the bands in each table of the file \
                 (docs/guides/operator/tariffs.md)."
            );
            plan.doubts
                .push(Doubt::mistake(DoubtCode::BandWithoutHours, text));
        }
        _ => {}
    }
    plan
}

/// The old and new values of an action that sets any price, and the doubts about them.
pub fn review(action: &Action, park: Park<'_>) -> Option<(PriceChange, Vec<Doubt>)> {
    let change = PriceChange::of(action, park.registry, park.genesis)?;
    let doubts = reordered(action, park)
        .into_iter()
        .chain(implausible(&change))
        .collect();
    Some((change, doubts))
}

/// Compares a new park's prices with the default ones.
pub fn review_new_park(park: &GenesisBody, terms: &ParkTerms, tariff: &Tariff) -> Vec<Doubt> {
    Vec::from_iter(implausible(&PriceChange::of_new_park(park, terms, tariff)))
}

/// Doubts a cost below 100 CNY per kW or kWh of equipment, whose size is in W or Wh. Quotations
/// in China are often in units of 10,000 CNY, or per watt. Equipment may also be free.
pub fn review_cost(cost: Money, size: i64) -> Option<Doubt> {
    let text = tr!(
        "{} CNY looks too low for this equipment; enter its whole cost in CNY",
        shown::yuan(cost.0.into())
    );
    let least = size.saturating_mul(10 * Money::FEN.0);
    (1..least)
        .contains(&cost.0)
        .then(|| Doubt::mistake(DoubtCode::ImplausiblePrice, text))
}

/// Compares an uplift on the utility's price with the legal limit, both in basis points.
pub(crate) fn review_uplift(uplift: u32, limit: u32) -> Option<Doubt> {
    let [shown, allowed] = [uplift, limit].map(|it| shown::percent(i128::from(it)));
    let text = tr!(
        "an uplift of {0} exceeds the limit of {1} (--limit)",
        shown,
        allowed
    );
    (uplift > limit).then(|| Doubt::mistake(DoubtCode::UpliftAboveLimit, text))
}

/// The doubt about the first price that looks mistyped.
pub fn implausible(change: &PriceChange) -> Option<Doubt> {
    Some(Doubt::mistake(DoubtCode::ImplausiblePrice, change.doubt()?))
}

/// Finds swapped prices: the hours of the periods stay, but their order by price does not.
fn reordered(action: &Action, park: Park<'_>) -> Option<Doubt> {
    let new = registered(action)?;
    let RegisteredTariff { id, from, .. } = new;

    let old = tariff_at(id, from, park.registry)?;

    let price = |version: &RegisteredTariff, at| -> Option<Price> {
        let kind = park.registry.kind_of_day(at, park.offset());
        let by_day = version.by_calendar.as_ref();
        let by_day = by_day.map(|it| it.price(at, park.offset(), kind));
        by_day.or_else(|| Some(version.prices.as_ref()?.price(at, park.offset())))
    };
    let mut pairs = BTreeMap::new();
    for at in (0..DeliveryInterval::PER_WEEK).map(|later| from.plus(later)) {
        let old = price(old, at)?;
        let new = price(&new, at)?;
        if pairs.insert(old, new).is_some_and(|other| other != new) {
            return None;
        }
    }

    let text = tr!("A cheaper period now costs as much as a more expensive one, or more.");
    let is_uniform = pairs.values().min() == pairs.values().max();
    (!is_uniform && !pairs.values().is_sorted_by(|a, b| a < b))
        .then(|| Doubt::mistake(DoubtCode::PriceOrder, text))
}

/// The first tariff's mean over a week.
pub fn mean_retail(from: DeliveryInterval, park: Park<'_>) -> Price {
    let schedule = park.registry.price_schedule(park.genesis);
    let tariff = park.registry.tariffs.iter().map(|row| row.id).min();
    let week = (0..DeliveryInterval::PER_WEEK)
        .filter_map(|step| schedule.retail(tariff?, from.plus(step)));
    Price(week.map(|price| price.0).sum::<i64>() / DeliveryInterval::PER_WEEK as i64)
}

/// The highest export price up to `wanted` that stays a fen below the lowest retail price.
pub fn export_below(wanted: Price, lowest: Price) -> Price {
    wanted.min(Price((lowest.0 - 10_000).max(0)))
}

/// The smallest difference between the retail and feed-in prices under spot terms.
pub(crate) fn least_spread(terms: &SpotTerms) -> Price {
    let spread = |market| Price(terms.retail.price(market).0 - terms.feed_in.price(market).0);
    spread(terms.floor).min(spread(terms.cap))
}
