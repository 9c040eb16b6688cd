//! Keeps the estimated timing of hand-read energy from deciding money, unless someone asks for it.

use super::{narrow, wide};
use crate::State;
use bincode::{Decode, Encode};
use wattle_formats::record::HandReadPool;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::PointInput;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::units::WattHours;
use wattle_ordered::Set;

/// A point with a periodic billing meter, as it was when its month was locked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub(super) struct PeriodicPoint {
    /// Whether such a meter lacks interval data.
    pub(super) is_hand_read: bool,
    /// Whether its tenant has given neither a standing instruction nor a schedule.
    pub(super) follows_default: bool,
    /// The length of its gathered reading period, or zero.
    pub(super) intervals: u32,
}

/// The totals that say how much of a month's surplus can have stayed in the park.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub(crate) struct PoolBound {
    /// What the main meters exported.
    pub(super) exported: WattHours,
    /// The surplus of the points that are fixed so far.
    pub(super) surplus: WattHours,
}

impl PoolBound {
    /// The most that one interval may pool.
    pub(crate) fn pool_max(
        self,
        inputs: &Points<PointInput>,
        deliveries: &[SupplyDelivery],
    ) -> WattHours {
        let surplus = narrow(
            inputs
                .values()
                .map(|input| wide(input.energy.net()).max(0))
                .sum(),
        );
        let delivered: i128 = deliveries
            .iter()
            .map(|delivery| wide(delivery.energy))
            .sum();
        let stayed = (wide(self.surplus) - wide(self.exported)).max(0);
        narrow((wide(surplus) * stayed / wide(self.surplus).max(1) - delivered).max(0))
    }
}

impl State {
    fn hand_read_pool(&self, at: DeliveryInterval) -> HandReadPool {
        self.billing
            .reading_rule(at)
            .map_or(HandReadPool::Unbounded, |rule| rule.pool)
    }

    /// The point whose bill a meter decides in an interval, if it is periodic.
    fn periodic_payer(&self, meter: &Meter, at: DeliveryInterval) -> Option<PointId> {
        self.billing.is_periodic(meter.id, at).then_some(())?;
        self.occupant(meter, at)
            .filter(|point| self.import_sign(meter, *point) != 0)
    }

    /// Whether the reading rule keeps a point out of an interval's pool by default, because of this
    /// meter.
    pub(crate) fn is_excluded_by(
        &self,
        meter: &Meter,
        point: PointId,
        at: DeliveryInterval,
    ) -> bool {
        self.registry.tenancy().point_of(meter, at) == point
            && self.periodic_payer(meter, at).is_some()
            && self.hand_read_pool(at) == HandReadPool::Excluded
    }

    /// The points that the reading rule keeps out of an interval's pool by default.
    pub(crate) fn excluded_points(&self, at: DeliveryInterval) -> impl Iterator<Item = PointId> {
        let is_excluded = self.hand_read_pool(at) == HandReadPool::Excluded;
        let meters = self
            .registry
            .meters()
            .iter()
            .take_while(move |_| is_excluded);
        meters.filter_map(move |(_, meter)| self.periodic_payer(meter, at))
    }

    /// Stores the periodic points and the main meters' export, as a month is locked.
    pub(super) fn lock_pool(&mut self, month: IntervalRange) {
        if !self.closes_by_periods() {
            return;
        }

        let points = self.registry.points().iter();
        let rows = points.filter_map(|(id, _)| Some((*id, self.periodic_point(*id, month)?)));
        for (point, row) in Vec::from_iter(rows) {
            self.billing.periodic_points.insert(point, row);
        }

        let has_register = self
            .registry
            .boundary()
            .iter()
            .any(|main| main.kind == MeterKind::Export);
        if has_register
            && !self.exempt_points(month.first).is_empty()
            && let Some(exported) = self.main_total(MeterKind::Export, month.into())
        {
            let bound = PoolBound {
                exported,
                surplus: WattHours::ZERO,
            };
            self.billing.pool_bound.insert((), bound);
        }
    }

    fn periodic_point(&self, id: PointId, month: IntervalRange) -> Option<PeriodicPoint> {
        let last = self.occupancy(self.point(id), month)?.last;
        let mut meters = self.meters_from(id, last);
        meters.retain(|meter| self.periodic_payer(meter, last) == Some(id));

        (!meters.is_empty()).then(|| PeriodicPoint {
            is_hand_read: meters
                .iter()
                .any(|meter| self.billing.meter_periods.contains(&meter.id)),
            follows_default: !self.registry.instructions().contains(&id)
                && !self.trading.schedules.has_any(id),
            intervals: 0,
        })
    }

    /// Whether the locked month's hand-read points are enrolled by default. `None` if they are
    /// treated like all others.
    pub(super) fn admits_estimates(&self, at: DeliveryInterval) -> Option<bool> {
        match self.hand_read_pool(at) {
            HandReadPool::Excluded => Some(false),
            HandReadPool::Bounded => Some(self.billing.pool_bound.contains(&())),
            _ => None,
        }
    }

    /// The hand-read points that final settlement keeps out of the locked month's pool by default.
    pub(super) fn finally_excluded_points(
        &self,
        at: DeliveryInterval,
    ) -> impl Iterator<Item = PointId> {
        let are_excluded = self.admits_estimates(at) == Some(false);
        let rows = self.billing.periodic_points.iter();
        rows.filter(move |(_, row)| are_excluded && row.is_hand_read)
            .map(|(point, _)| *point)
    }

    /// The points that bear no valley deduction in the locked month.
    pub(crate) fn exempt_points(&self, at: DeliveryInterval) -> Set<PointId> {
        let is_exempt = self.hand_read_pool(at) != HandReadPool::Unbounded;
        let rows = self.billing.periodic_points.iter();
        rows.filter(|(_, row)| is_exempt && row.is_hand_read)
            .map(|(point, _)| *point)
            .collect()
    }

    /// The bound on an interval's pool, if estimates take part in it. A buyer who enrolls itself
    /// does not limit its neighbors.
    pub(crate) fn pool_bound(
        &self,
        at: DeliveryInterval,
        inputs: &Points<PointInput>,
    ) -> Option<PoolBound> {
        let bound = *self.billing.pool_bound.get(&())?;
        let is_by_office = self.hand_read_pool(at) == HandReadPool::Bounded;
        let takes_part =
            |input: &PointInput| input.terms.enrolled && (is_by_office || input.energy.net().0 > 0);

        let mut rows = self.billing.periodic_points.iter();
        rows.any(|(point, row)| row.is_hand_read && inputs.get(point).is_some_and(takes_part))
            .then_some(bound)
    }
}
