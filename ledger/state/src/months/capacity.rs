//! The monthly capacity charge and the points' contracted capacity (rules.md, section 18).

use super::{Demand, POINTS, of_month};
use crate::registry::Registry;
use crate::rows::in_force::InForce;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::{Facts, State, table_number};
use wattle_formats::derived::Fact;
use wattle_formats::registration::Point;
use wattle_formats::rejection::Rejection;
use wattle_market::capacity::{CapacityPrices, Contracted, share_bill};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::units::Money;
use wattle_ordered::Map;

/// Capacity prices and each point's contracted capacity.
#[derive(Debug, Clone)]
pub struct Capacity {
    prices: InForce<Option<CapacityPrices>>,
    /// Watts, by point and first interval.
    contracts: Table<(PointId, DeliveryInterval), u32>,
}

parts!(Capacity { prices, contracts });

impl Default for Capacity {
    fn default() -> Capacity {
        Capacity {
            prices: InForce::new(table_number::CAPACITY_PRICES),
            contracts: Table::new(table_number::CONTRACTS),
        }
    }
}

impl Capacity {
    /// The capacity prices of the month starting at `interval`, or `None` if each point pays its
    /// own demand charge.
    pub fn prices_at(&self, interval: DeliveryInterval) -> Option<CapacityPrices> {
        *self.prices.at(interval)?
    }

    /// All versions of the capacity prices, by first interval. `None` ends capacity pricing.
    pub fn prices(
        &self,
    ) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &Option<CapacityPrices>)> {
        self.prices.iter()
    }

    /// Watts by point and first interval.
    pub fn contracts(&self) -> impl Iterator<Item = (&(PointId, DeliveryInterval), &u32)> {
        self.contracts.iter()
    }

    /// The start and watts of a point's capacity contract in force at an interval, if any.
    pub fn contract(
        &self,
        point: PointId,
        interval: DeliveryInterval,
    ) -> Option<(DeliveryInterval, u32)> {
        let mut rows = self
            .contracts
            .range((point, DeliveryInterval(0))..=(point, interval));
        rows.next_back().map(|((_, from), watts)| (*from, *watts))
    }

    pub(super) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        for (_, prices) in self.prices.iter() {
            let holds = prices.is_none_or(|prices| prices.is_valid());
            require(
                table_number::CAPACITY_PRICES,
                holds,
                "is not a valid capacity price",
            )?;
        }
        for ((point, _), watts) in self.contracts.iter() {
            let holds = *watts > 0 && registry.points().contains(point);
            let what = "refers to an unregistered point or has zero capacity";
            require(table_number::CONTRACTS, holds, what)?;
        }
        Ok(())
    }
}

impl State {
    /// Sets the capacity prices of months whose first invoiced interval is at or after `from`.
    pub(crate) fn set_capacity(
        &mut self,
        from: DeliveryInterval,
        prices: Option<CapacityPrices>,
    ) -> Result<(), Rejection> {
        self.clock().check_gate(from)?;
        if prices.is_some_and(|prices| !prices.is_valid()) {
            return Err(Rejection::CapacityInvalid);
        }
        let changes = self.months.capacity.prices().map(|(at, _)| *at);
        self.check_no_lease(from, changes, |lease, start| {
            prices.is_some() && self.registry.leases().excludes_capacity(lease, start)
        })?;
        self.months.capacity.prices.set(from, prices);
        Ok(())
    }

    /// Sets a point's contracted power. `from` must be the first interval of a month or of the
    /// point.
    pub(crate) fn set_contract(
        &mut self,
        id: PointId,
        from: DeliveryInterval,
        watts: u32,
    ) -> Result<(), Rejection> {
        let point = self.registry.points().get(&id);
        let begins = point.ok_or(Rejection::UnknownPoint)?.from;
        self.clock().check_gate(from)?;
        if watts == 0 {
            return Err(Rejection::RatingInvalid);
        }
        let offset = self.registry.utc_offset_minutes();
        let local = LocalQuarter::of(from, offset);
        let begins_month = local.day == 1 && local.quarter_of_day == 0;
        if from != begins && !(begins_month && from > begins) {
            return Err(Rejection::ContractInvalid);
        }
        let contracts = &self.months.capacity;
        let later = (id, from.next())..=(id, DeliveryInterval(u64::MAX));
        let before = from.0.checked_sub(1).map(DeliveryInterval);
        let before = before.and_then(|before| contracts.contract(id, before));
        let year = LocalMonth::of(from, offset).year_before();
        let is_early = |(since, before): (DeliveryInterval, u32)| {
            watts < before && LocalMonth::of(since, offset) > year
        };
        if before.is_some_and(is_early) || contracts.contracts.range(later).next().is_some() {
            return Err(Rejection::ContractInvalid);
        }
        self.months.capacity.contracts.insert((id, from), watts);
        Ok(())
    }

    /// Each point's share of a month's capacity charge, or `None` if no capacity prices apply.
    pub(super) fn share_capacity(
        &self,
        month: LocalMonth,
        (first, last): (DeliveryInterval, DeliveryInterval),
        facts: &mut Facts,
    ) -> Option<Map<PointId, Money>> {
        let prices = self.months.capacity.prices_at(first)?;
        let bill = prices.bill();
        let bill = bill.expect("prices whose bill does not fit are not signed");

        let demands = of_month(&self.months.demands, month, POINTS);
        let contracted = |(point, demand): (PointId, &Demand)| {
            let of = Contracted {
                intervals: self.intervals_of(self.point(point), first, last),
                contracted_w: self.contracted_w(point, last),
                need: demand.need,
            };
            (point, of)
        };
        let points: Vec<(PointId, Contracted)> = demands.map(contracted).collect();

        let intervals = if self.rules_at(first).is_billing() {
            self.calendar_intervals(first).into()
        } else {
            last.0 - first.0 + 1
        };
        let whole = (prices.connected_w, intervals);
        let (mut parts, mut unlet) = share_bill(bill, whole, &points);
        for ((point, _), part) in points.iter().zip(&mut parts) {
            if self.is_inclusive(*point, last) {
                unlet.0 += std::mem::take(part).0;
            }
        }

        let fact = Fact::CapacityShared {
            month,
            prices,
            bill,
            unlet,
        };
        facts.push((None, fact));
        let parts = points.iter().map(|(point, _)| *point).zip(parts);
        Some(parts.collect())
    }

    /// A point's contracted power in an interval, which defaults to its connection's rating.
    pub(super) fn contracted_w(&self, point: PointId, interval: DeliveryInterval) -> u32 {
        let contract = self.months.capacity.contract(point, interval);
        let rating = self
            .registry
            .lease_of(self.point(point), interval)
            .connection_w;
        contract.map_or(rating, |(_, watts)| watts)
    }

    /// The number of intervals in `first..=last` in which a point was active.
    fn intervals_of(&self, point: &Point, first: DeliveryInterval, last: DeliveryInterval) -> u64 {
        let end = self.registry.tenancy().end(point.id);
        let end = end.unwrap_or(last.next()).min(last.next());
        end.0.saturating_sub(first.max(point.from).0)
    }
}
