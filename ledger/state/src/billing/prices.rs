//! Monthly terms, the utility bill of an open month, and the prices of final settlement.

use super::{LATEST, MonthStatus, ensure};
use crate::State;
use crate::registry::leases::applies_within;
use wattle_formats::billing::UtilityBill;
use wattle_formats::registration::{MeterKind, Point, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::{ParkTerms, PointTerms};
use wattle_market::units::Price;
use wattle_ordered::{Map, Set};

/// Each tariff with the first and last interval of a period in which some point uses it.
pub(super) type TariffPeriods = Set<(TariffId, DeliveryInterval, DeliveryInterval)>;

impl State {
    pub(crate) fn set_billing_terms(
        &mut self,
        from: DeliveryInterval,
        terms: BillingTerms,
    ) -> Result<(), Rejection> {
        self.billing.require(from)?;
        self.clock().check_gate(from)?;
        ensure(
            self.starts_billing_month(from) && terms.is_valid(),
            Rejection::BillingTermsInvalid,
        )?;
        ensure(
            terms.average.is_none() || !overlaps(from, self.average_periods(), self.spot_periods()),
            Rejection::PricingConflict,
        )?;
        let changes = self.registry.billing_terms().map(|(at, _)| *at);
        self.check_no_lease(from, changes, |_, _| terms.average.is_some())?;
        self.registry.set_billing_terms(from, terms);
        Ok(())
    }

    /// Rejects spot terms that would overlap average-price resale.
    pub(crate) fn check_no_average(&self, from: DeliveryInterval) -> Result<(), Rejection> {
        ensure(
            !overlaps(from, self.spot_periods(), self.average_periods()),
            Rejection::PricingConflict,
        )
    }

    fn average_periods(&self) -> Vec<(DeliveryInterval, bool)> {
        self.registry
            .billing_terms()
            .map(|(from, terms)| (*from, terms.average.is_some()))
            .collect()
    }

    fn spot_periods(&self) -> Vec<(DeliveryInterval, bool)> {
        self.registry
            .spot()
            .terms()
            .map(|(from, terms)| (*from, terms.is_some()))
            .collect()
    }

    /// Whether a month is open under the billing rules. A locked month is rejected.
    pub(crate) fn check_month_open(&self, month: LocalMonth) -> Result<bool, Rejection> {
        match self.month_status(month) {
            Some(MonthStatus::Locked { .. }) => Err(Rejection::MonthLocked),
            status => Ok(matches!(status, Some(MonthStatus::Open { .. }))),
        }
    }

    /// Keeps an open month's utility bill, which the close will post.
    pub(crate) fn keep_utility_bill(
        &mut self,
        month: LocalMonth,
        bill: &UtilityBill,
    ) -> Result<(), Rejection> {
        ensure(
            month < self.month_of(self.current_interval()),
            Rejection::MonthNotEnded,
        )?;
        ensure(
            self.billing.utility_bill(month).is_none(),
            Rejection::MonthBilled,
        )?;
        bill.check()?;
        self.billing.utility_bills.insert(month, bill.clone());
        Ok(())
    }

    pub(crate) fn discard_utility_bill(&mut self, month: LocalMonth) -> Result<(), Rejection> {
        ensure(
            self.billing.utility_bills.remove(&month).is_some(),
            Rejection::MonthNotBilled,
        )
    }

    /// The retail price of an unclosed interval under average-price resale.
    pub fn average_price(&self, at: DeliveryInterval) -> Option<Price> {
        let average = self.registry.billing_terms_at(at).average?;
        let month = self.month_of(at);
        Some(
            self.billing
                .utility_bill(month)
                .map_or(average.provisional, |bill| {
                    average.price(self.months.grid().charges(month, bill), bill.imported)
                }),
        )
    }

    /// A tariff's price in the final settlement of an unclosed interval, on current inputs.
    pub(crate) fn final_retail(&self, tariff: TariffId, at: DeliveryInterval) -> Option<Price> {
        let spot = self
            .signed_price(at)
            .map(|(terms, market)| terms.retail_of(tariff).price(market));
        spot.or_else(|| self.average_price(at))
            .or_else(|| self.registry.retail_at(tariff, at))
    }

    /// The park's prices in an interval's final settlement, before the fairness limits.
    pub fn final_park_terms(&self, at: DeliveryInterval) -> ParkTerms {
        let terms = self.registry.terms_at(at);
        self.signed_price(at)
            .map_or(terms, |(spot, market)| spot.park(market, terms.wheeling))
    }

    pub(super) fn tariff_periods(&self, range: IntervalRange) -> TariffPeriods {
        let registry = &self.registry;
        let mut periods = TariffPeriods::new();
        for (id, point) in registry.points().iter() {
            let Some(IntervalRange {
                mut first, last, ..
            }) = self.occupancy(point, range)
            else {
                continue;
            };
            let changes = registry.leases().changes_after(*id, first);
            for next in changes.take_while(|at| *at <= last).chain([last.next()]) {
                periods.insert((registry.lease_of(point, first).tariff, first, next.minus(1)));
                first = next;
            }
        }
        periods
    }

    /// A point's tariff in an interval.
    pub(crate) fn tariff_of(&self, point: PointId, at: DeliveryInterval) -> TariffId {
        self.registry.lease_of(self.point(point), at).tariff
    }

    /// The park's final prices, and the retail price of each tariff in use.
    pub(super) fn final_price_list(
        &self,
        at: DeliveryInterval,
        tariffs: impl Iterator<Item = TariffId>,
    ) -> (ParkTerms, Map<TariffId, Price>) {
        let mut prices = Map::new();
        for tariff in tariffs {
            prices
                .entry(tariff)
                .or_insert_with(|| self.final_retail(tariff, at).unwrap_or_default());
        }
        (
            self.pinned_prices(at, self.final_park_terms(at), prices.values().copied()),
            prices,
        )
    }

    pub(super) fn final_grid_price(
        &self,
        kind: MeterKind,
        point: PointId,
        at: DeliveryInterval,
        tariffs: &TariffPeriods,
    ) -> Price {
        let in_use = tariffs
            .iter()
            .filter(|(_, first, last)| (*first..=*last).contains(&at));
        let tariffs = in_use.map(|(tariff, ..)| *tariff);
        match kind {
            MeterKind::Load | MeterKind::Charge | MeterKind::Import => self
                .final_retail(self.tariff_of(point, at), at)
                .unwrap_or_default(),
            MeterKind::Generation => {
                let (park, _) = self.final_price_list(at, tariffs);
                park.feed_in_of(self.billing.solar.feed_in(point, at))
            }
            MeterKind::Discharge | MeterKind::Export => self.final_price_list(at, tariffs).0.export,
        }
    }

    /// An interval's final terms for the park, and for each point that was pinned at gate closure
    /// or became active retroactively.
    pub fn final_terms(&self, at: DeliveryInterval) -> (ParkTerms, Vec<(PointId, PointTerms)>) {
        self.terms_of(&self.roster(at), at)
    }

    /// The terms of a point without pool instructions.
    pub fn default_terms(&self, point: &Point, at: DeliveryInterval) -> PointTerms {
        PointTerms {
            building: point.building,
            retail: self
                .registry
                .retail_at(self.registry.lease_of(point, at).tariff, at)
                .unwrap_or_default(),
            enrolled: self.is_enrolled_by_default(point.id, at),
            ask_limit: Price::ZERO,
            bid_limit: None,
        }
    }

    /// The grid price of a kind of energy: as settled, or from the schedule in a closed month.
    pub(crate) fn grid_price(
        &self,
        kind: MeterKind,
        point: PointId,
        at: DeliveryInterval,
    ) -> Price {
        let (park, retail) = match self.pins.park(at).zip(self.pins.point(at, point)) {
            Some((park, terms)) => self.final_prices(at, point, park, terms.retail),
            None => {
                let retail = self.registry.retail_at(self.tariff_of(point, at), at);
                (self.registry.terms_at(at), retail.unwrap_or_default())
            }
        };
        match kind {
            MeterKind::Load | MeterKind::Charge | MeterKind::Import => retail,
            MeterKind::Generation => park.feed_in_of(self.billing.solar.feed_in(point, at)),
            MeterKind::Discharge | MeterKind::Export => park.export,
        }
    }
}

/// Whether the other pricing mode applies between `from` and this mode's next change.
fn overlaps(
    from: DeliveryInterval,
    own: Vec<(DeliveryInterval, bool)>,
    other: Vec<(DeliveryInterval, bool)>,
) -> bool {
    let until = own
        .into_iter()
        .map(|(at, _)| at)
        .find(|at| *at > from)
        .unwrap_or(LATEST);
    applies_within(other.into_iter(), (from, until))
}
