//! Spot prices, which are known only after delivery (rules.md, section 25). Final settlement waits
//! for the registrar to sign them, and uses them instead of the estimates.

use super::FinalSettlementProgress;
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::rejection::Rejection;
use wattle_formats::spot::{SPOT_PRICES_MAX, SpotTerms};
use wattle_market::interval::{DeliveryInterval, IntervalRange, Timestamp};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{ParkTerms, PointInput};
use wattle_market::units::Price;

impl FinalSettlementProgress {
    /// Whether final settlement of the current month has begun.
    fn has_begun(&self) -> bool {
        self.next > self.month
    }
}

impl State {
    /// Sets the spot pricing terms from an interval on. `None` ends spot pricing.
    pub(crate) fn set_spot_terms(
        &mut self,
        from: DeliveryInterval,
        terms: Option<&SpotTerms>,
    ) -> Result<(), Rejection> {
        self.clock().check_gate(from)?;
        if let Some(terms) = terms {
            if !self.is_fair(from) {
                return Err(Rejection::FairnessMissing);
            }
            let checked =
                if self.shares_solar(from) && self.registry.boundary().has_one_connection(from) {
                    terms.check_with_deduction()
                } else {
                    terms.check()
                };
            if !terms.is_sorted() || checked.is_err() {
                return Err(Rejection::SpotTermsInvalid);
            }
            self.check_no_average(from)?;
        }
        self.registry.set_spot_terms(from, terms.cloned());
        Ok(())
    }

    /// Rejects postponing a rule set past the start of spot pricing, which depends on it.
    pub(crate) fn check_spot(&self, from: DeliveryInterval) -> Result<(), Rejection> {
        if self.registry.spot().begins_before(from) {
            Err(Rejection::RulesActive)
        } else {
            Ok(())
        }
    }

    /// Records estimated or actual spot prices for consecutive intervals.
    pub(crate) fn set_spot_prices(
        &mut self,
        first: DeliveryInterval,
        prices: &[Price],
        is_estimate: bool,
        source: &str,
    ) -> Result<(), Rejection> {
        self.fairness.check_text(source)?;
        let is_list = (1..=SPOT_PRICES_MAX).contains(&prices.len());
        let last = first.0.checked_add(prices.len() as u64);
        if !is_list {
            return Err(Rejection::SpotPricesInvalid);
        }
        let Some(end) = last.map(DeliveryInterval) else {
            return Err(Rejection::SpotPricesInvalid);
        };
        if is_estimate {
            self.clock().check_gate(first)?;
        } else if end.start() > self.clock().time {
            return Err(Rejection::SpotPricesEarly);
        } else if self.rules_at(first).is_billing() {
            self.billing.check_unlocked(first)?;
        } else if self.has_final_prices(first) {
            return Err(Rejection::AfterFinal);
        }
        let spot = self.registry.spot();
        let is_within = |(at, price): (u64, &Price)| {
            let terms = spot.at(DeliveryInterval(at));
            terms.is_some_and(|terms| (terms.floor..=terms.cap).contains(price))
        };
        if !(first.0..).zip(prices).all(is_within) {
            return Err(Rejection::SpotPricesInvalid);
        }
        let spot = self.registry.spot_mut();
        spot.set_prices(first, prices, is_estimate);
        Ok(())
    }

    /// Whether final settlement of the interval's month has begun, which fixes its spot prices.
    fn has_final_prices(&self, interval: DeliveryInterval) -> bool {
        let offset = self.registry.utc_offset_minutes();
        self.runs.course().is_some_and(|course| {
            let month = course.month.last_of_month(offset);
            interval < course.next || (course.has_begun() && interval <= month)
        })
    }

    /// When the next final settlement is due: once its month's readings are closed, and the spot
    /// prices are complete or their deadline has passed.
    pub(crate) fn final_run_at(&self, progress: &FinalSettlementProgress) -> Timestamp {
        let offset = self.registry.utc_offset_minutes();
        let closed = progress.next.final_run_due(offset);
        if progress.has_begun() || self.clock().time < closed {
            return closed;
        }
        let month = (progress.next, progress.next.last_of_month(offset));
        match self.registry.spot().unpriced(month).next() {
            Some(_) => progress.next.spot_price_due(offset),
            None => closed,
        }
    }

    /// The earliest past interval that awaits final settlement and lacks its actual spot price.
    pub fn first_unpriced(&self) -> Option<DeliveryInterval> {
        let now = DeliveryInterval::containing(self.clock().time);
        let range = (self.runs.course()?.next, now.minus(1));
        self.registry.spot().unpriced(range).last()
    }

    /// Emits `Fact::EstimatesStand` if a month's final settlement begins with spot prices missing.
    pub(super) fn settle_prices(&self, interval: DeliveryInterval, facts: &mut Facts) {
        let locked = self.billing.locked_range();
        let is_first = match locked {
            Some(month) => interval == month.first,
            None => self.runs.course().is_some_and(|course| !course.has_begun()),
        };
        if !is_first {
            return;
        }
        let offset = self.registry.utc_offset_minutes();
        let last = interval.last_of_month(offset);
        let last = self
            .billing
            .from()
            .map_or(last, |from| last.min(from.minus(1)));
        let month = locked.unwrap_or(IntervalRange::new(interval, last));
        let missing = self.registry.spot().unpriced(month.into());
        let (first, intervals) = missing.fold((interval, 0), |(_, count), at| (at, count + 1));
        if intervals > 0 {
            facts.push((None, Fact::EstimatesStand { first, intervals }));
        }
    }

    /// An interval's spot terms and actual spot price, once the price is signed.
    pub(crate) fn signed_price(&self, interval: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
        let spot = self.registry.spot();
        // Backdated terms can be narrower than those under which the price was accepted.
        let terms = spot.at(interval)?;
        Some((terms, spot.price(interval)?.clamp(terms.floor, terms.cap)))
    }

    /// The park's prices and a point's retail price for final settlement: derived from the signed
    /// spot price if there is one, or else the pinned values passed in.
    pub(crate) fn final_prices(
        &self,
        interval: DeliveryInterval,
        point: PointId,
        park: ParkTerms,
        retail: Price,
    ) -> (ParkTerms, Price) {
        let signed = self.signed_price(interval);
        signed.map_or((park, retail), |(terms, market)| {
            let tariff = self.tariff_of(point, interval);
            let retail = terms.retail_of(tariff).price(market);
            (terms.park(market, park.wheeling), retail)
        })
    }

    /// The park terms and inputs at the signed spot price, or `None` if the pinned prices stand.
    pub(super) fn repriced(
        &self,
        interval: DeliveryInterval,
        park: &ParkTerms,
        inputs: &Points<PointInput>,
    ) -> Option<(ParkTerms, Points<PointInput>)> {
        let (terms, market) = self.signed_price(interval)?;
        let last = terms.park(market, park.wheeling);
        let mut differs = last != *park;
        let mut repriced = inputs.clone();
        for (point, input) in repriced.iter_mut() {
            let tariff = self.point(*point).tariff;
            let retail = terms.retail_of(tariff).price(market);
            differs |= retail != input.terms.retail;
            input.terms.retail = retail;
        }
        differs.then_some((last, repriced))
    }
}
