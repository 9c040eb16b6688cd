//! Spot pricing (rules.md, section 25): the signed price formulas and wholesale prices.

use super::Registry;
use crate::rows::in_force::InForce;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::table_number;
use bincode::{Decode, Encode};
use wattle_formats::spot::SpotTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::Price;

/// Without a signed estimate, the spot price is estimated from the same interval in this many
/// previous weeks, where known.
const WEEKS: u64 = 4;

/// The signed spot prices of one interval.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub(crate) struct SpotPrice {
    /// The price forecast that was signed before gate closure.
    pub estimate: Option<Price>,
    /// The actual price.
    pub price: Option<Price>,
}

/// Spot pricing terms and spot prices.
#[derive(Debug, Clone)]
pub struct Spot {
    terms: InForce<Option<SpotTerms>>,
    prices: Table<DeliveryInterval, SpotPrice>,
}

parts!(Spot { terms, prices });

impl Default for Spot {
    fn default() -> Spot {
        Spot {
            terms: InForce::new(table_number::SPOT_TERMS),
            prices: Table::new(table_number::SPOT_PRICES),
        }
    }
}

impl Spot {
    /// All versions of the spot terms, earliest first. `None` reverts to tariffs.
    pub fn terms(
        &self,
    ) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &Option<SpotTerms>)> {
        self.terms.iter()
    }

    /// An interval's spot terms, or `None` if it is not spot-priced.
    pub fn at(&self, interval: DeliveryInterval) -> Option<&SpotTerms> {
        self.terms.at(interval)?.as_ref()
    }

    /// An interval's actual spot price, if it has been signed.
    pub fn price(&self, interval: DeliveryInterval) -> Option<Price> {
        self.prices.get(&interval)?.price
    }

    /// An interval's spot terms and the price estimate used at gate closure, or `None` if it is not
    /// spot-priced.
    pub fn expected(&self, interval: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
        let terms = self.at(interval)?;
        let signed = self.prices.get(&interval).and_then(|row| row.estimate);
        let expected = signed.or_else(|| self.historical_mean_price(interval));
        let expected = expected.unwrap_or_else(|| terms.middle());
        Some((terms, expected.clamp(terms.floor, terms.cap)))
    }

    /// The mean spot price at the same time in the previous `WEEKS` weeks, rounded down.
    fn historical_mean_price(&self, interval: DeliveryInterval) -> Option<Price> {
        let week = 7 * DeliveryInterval::PER_DAY;
        let earlier = (1..=WEEKS).filter_map(|weeks| interval.0.checked_sub(weeks * week));
        let known = earlier.filter_map(|earlier| self.price(DeliveryInterval(earlier)));
        let (sum, count) = known.fold((0, 0), |(sum, count), price| (sum + price.0, count + 1));
        (count > 0).then(|| Price(sum.div_euclid(count)))
    }

    /// The spot-priced intervals in `first..=last` that lack a signed actual price, latest first.
    pub(crate) fn unpriced(
        &self,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> impl Iterator<Item = DeliveryInterval> {
        let is_used = self
            .terms
            .iter()
            .next()
            .is_some_and(|(from, _)| *from <= last);
        let range = (first.0..=last.0).rev().filter(move |_| is_used);
        let range = range.map(DeliveryInterval);
        range.filter(|interval| self.at(*interval).is_some() && self.price(*interval).is_none())
    }

    /// Whether spot pricing starts before `interval`.
    pub(crate) fn begins_before(&self, interval: DeliveryInterval) -> bool {
        let mut rows = self.terms.iter();
        rows.any(|(from, terms)| terms.is_some() && *from < interval)
    }

    pub(crate) fn set_prices(
        &mut self,
        first: DeliveryInterval,
        prices: &[Price],
        is_estimate: bool,
    ) {
        for (interval, price) in (first.0..).map(DeliveryInterval).zip(prices) {
            let row = self.prices.entry(interval);
            if is_estimate {
                row.estimate = Some(*price);
            } else {
                row.price = Some(*price);
            }
        }
    }

    /// Drops the prices before `next`, which settlement and estimates must not need again.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval) {
        let past = self.prices.range(..next).map(|(interval, _)| *interval);
        for interval in past.collect::<Vec<_>>() {
            self.prices.remove(&interval);
        }
    }

    pub(super) fn check(&self) -> Result<(), RowError> {
        for (_, terms) in self.terms.iter() {
            let holds =
                |terms: &SpotTerms| terms.is_sorted() && terms.check_with_deduction().is_ok();
            let holds = terms.as_ref().is_none_or(holds);
            require(
                table_number::SPOT_TERMS,
                holds,
                "has spot formulas that allow arbitrage",
            )?;
        }
        let is_price = |price: &Price| (-PRICE_MAX..=PRICE_MAX).contains(&price.0);
        for (_, row) in self.prices.iter() {
            let mut both = [row.estimate, row.price].into_iter().flatten();
            let holds = both.all(|price| is_price(&price));
            require(table_number::SPOT_PRICES, holds, "is not a valid price")?;
        }
        Ok(())
    }
}

impl Registry {
    /// Spot pricing terms and spot prices.
    pub fn spot(&self) -> &Spot {
        &self.spot
    }

    /// Mutable access to the spot pricing terms and spot prices.
    pub(crate) fn spot_mut(&mut self) -> &mut Spot {
        &mut self.spot
    }

    /// Sets the spot pricing terms from an interval on. `None` reverts to tariffs.
    pub(crate) fn set_spot_terms(&mut self, from: DeliveryInterval, terms: Option<SpotTerms>) {
        self.prices.clear();
        self.spot.terms.set(from, terms);
    }
}
