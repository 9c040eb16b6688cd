//! Estimates how much stored energy the neighbors would buy in the surplus pool.
//!
//! Their demand is private, so a battery learns it from its own settlements. It starts with a small
//! offer, doubles that while everything sells, and stays at what was sold once something is left.

use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::{Price, WattHours};

use crate::days::Days;
use crate::limits::HORIZON;
use crate::prices::Rate;

/// How many past days are searched for days of the same kind.
pub const DAYS_BACK: u64 = 28;
/// How many of those days count, the latest first.
const DAYS_MAX: usize = 5;
/// The first offer is the neighbors' connection ratings divided by this.
const FIRST_OFFER_DIVISOR: u32 = 20;
/// Private ratings count as the point's own times this, so that it first offers a fifth of its own.
const ASSUMED_IMPORT_FACTOR: u32 = 4;

/// The past that a peak target judges by: the week before today.
const PAST: u64 = 8 * DeliveryInterval::PER_DAY;

/// What a settled interval shows about the neighbors' demand, with the stored energy that it sold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// They would have bought no more.
    Met(WattHours),
    /// They may have bought more.
    Open(WattHours),
}

/// The ratings that limit sales, in watts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ratings {
    own_export: u32,
    neighbors_import: u32,
}

/// The sales that a plan may count on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sales {
    first: DeliveryInterval,
    /// Each interval's price and greatest quantity.
    quarters: Vec<Option<(Price, WattHours)>>,
}

impl Demand {
    /// Reads the line of a point in the pool. `has_traded` is whether the pool traded then.
    /// Returns `None` if the line shows nothing about the neighbors.
    #[must_use]
    pub fn of(line: &PointSettlement, has_traded: bool) -> Option<Demand> {
        let has_offered = line.tranches.green.0 + line.tranches.other.0 > 0;
        let is_supplied = line.tranches.need.0 > 0 && line.unmatched.need.0 == 0;

        // While solar power is spare, stored energy would only displace it.
        if line.unmatched.green.0 > 0 || is_supplied {
            Some(Demand::Met(WattHours::ZERO))
        } else if line.unmatched.other.0 > 0 {
            Some(Demand::Met(line.pool.other))
        } else if has_offered || line.unmatched.need.0 > 0 || !has_traded {
            Some(Demand::Open(line.pool.other))
        } else {
            None
        }
    }
}

impl Ratings {
    /// The point's own export rating, and the sum of the connections that may buy from it, unless
    /// that is private.
    #[must_use]
    pub fn new(own_export_watts: u32, neighbors_import_watts: Option<u32>) -> Ratings {
        let assumed = own_export_watts.saturating_mul(ASSUMED_IMPORT_FACTOR);
        Ratings {
            own_export: own_export_watts,
            neighbors_import: neighbors_import_watts.unwrap_or(assumed),
        }
    }

    /// The most to offer, given the same interval of earlier days. Unknown demand buys nothing.
    fn quantity(self, earlier: impl Iterator<Item = Demand>) -> Option<WattHours> {
        let first_offer = energy_per_interval(self.neighbors_import / FIRST_OFFER_DIVISOR);
        let mut met = None;
        let mut open = None;
        for demand in earlier.take(DAYS_MAX) {
            match demand {
                Demand::Met(sold) => met = Some(sold.min(met.unwrap_or(sold))),
                Demand::Open(sold) => open = open.max(Some(first_offer.max(WattHours(2 * sold.0)))),
            }
        }

        let rated = energy_per_interval(self.own_export.min(self.neighbors_import));
        Some(met.or(open)?.min(rated)).filter(|it| it.0 > 0)
    }
}

impl Sales {
    /// The first and the last interval whose prices [`Sales::expect`] asks for.
    #[must_use]
    pub fn period(now: DeliveryInterval) -> (DeliveryInterval, DeliveryInterval) {
        (now.minus(PAST), now.plus(HORIZON as u64 - 1))
    }

    /// The sales of the next 48 hours, and what the same offers would have sold in the last week.
    /// `price` is the pool's expected price for stored energy, and
    /// `demand` is asked about intervals before `now`.
    #[must_use]
    pub fn expect(
        now: DeliveryInterval,
        days: &Days,
        ratings: Ratings,
        price: impl Fn(DeliveryInterval) -> Option<Price>,
        demand: impl Fn(DeliveryInterval) -> Option<Demand>,
    ) -> Sales {
        let sale = |at: DeliveryInterval| {
            let kind = days.day_class(at).0;
            let days_ago = now
                .0
                .saturating_sub(at.0)
                .div_ceil(DeliveryInterval::PER_DAY);
            let coming = at.plus(days_ago * DeliveryInterval::PER_DAY);
            let earlier =
                (1..=DAYS_BACK).map(|back| coming.minus(back * DeliveryInterval::PER_DAY));
            let alike = earlier.filter(|it| *it < now && days.day_class(*it).0 == kind);
            let quantity = ratings.quantity(alike.filter_map(&demand))?;
            Some((price(at)?, quantity))
        };

        let (first, last) = Sales::period(now);
        let intervals = (first.0..=last.0).map(DeliveryInterval);
        Sales {
            first,
            quarters: intervals.map(sale).collect(),
        }
    }

    /// Whether no coming interval has a buyer.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.quarters
            .iter()
            .rev()
            .take(HORIZON)
            .all(Option::is_none)
    }

    /// Raises an interval's selling price to the pool's, and returns the watt-hours that may be
    /// sold at it.
    pub(crate) fn apply(&self, at: DeliveryInterval, rate: &mut Rate) -> f64 {
        let place = at.0.checked_sub(self.first.0);
        let sale = place.and_then(|it| *self.quarters.get(usize::try_from(it).ok()?)?);
        let Some((price, quantity)) = sale.filter(|it| rate.sell < it.0) else {
            return 0.0;
        };

        // The plan cannot value a sale above the point's own purchases.
        rate.sell = price.min(rate.buy).max(rate.sell);
        quantity.0 as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offer_doubles_while_everything_sells_and_stops_at_what_was_bought() {
        let ratings = Ratings::new(400_000, Some(2_000_000));
        let kwh = |earlier: &[Demand]| {
            let quantity = ratings.quantity(earlier.iter().copied());
            quantity.map(|it| it.0 / 1_000)
        };
        let open = |kwh: i64| Demand::Open(WattHours(kwh * 1_000));
        let met = |kwh: i64| Demand::Met(WattHours(kwh * 1_000));

        assert_eq!(kwh(&[]), None);
        assert_eq!(kwh(&[open(0)]), Some(25));
        assert_eq!(kwh(&[open(25), open(0)]), Some(50));
        assert_eq!(kwh(&[open(90)]), Some(100));
        assert_eq!(kwh(&[open(30), met(30), met(40)]), Some(30));
        assert_eq!(kwh(&[open(30), met(0)]), None);
    }
}
