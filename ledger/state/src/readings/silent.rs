//! Meters that do not report.

use crate::State;
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;

/// A periodically read meter is overdue after this many intervals.
const PERIODIC_GRACE: u64 = 45 * DeliveryInterval::PER_DAY;

/// A meter whose register is overdue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OverdueMeter {
    /// The meter.
    pub meter: MeterId,
    /// The first interval after its last register.
    pub since: DeliveryInterval,
}

impl State {
    /// The meters whose reading is overdue by at least a whole interval, or by the grace period for
    /// periodically read meters. Meters of ended points are excluded.
    pub fn silent(&self, now: Timestamp) -> impl Iterator<Item = OverdueMeter> {
        let due = DeliveryInterval::containing(now).minus(2);
        let registry = &self.registry;
        let tenancy = self.registry.tenancy();
        let at_points = registry.meters().iter().filter_map(move |(_, meter)| {
            let has_ended = tenancy.has_ended(tenancy.point_of(meter, due), due);
            (!has_ended).then_some((meter.id, meter.from))
        });
        let at_boundary = registry.boundary().iter();
        at_points
            .chain(at_boundary.map(|meter| (meter.id, meter.from)))
            .filter(move |(_, from)| *from <= due)
            .filter_map(move |(meter, _)| {
                let (latest, _) = self.readings.latest(meter)?;
                let latest = latest.max(self.billing.latest_energy(meter).unwrap_or(latest));
                let since = latest.next();
                let grace = PERIODIC_GRACE * u64::from(self.billing.is_periodic(meter, due));
                (latest.plus(grace) < due).then_some(OverdueMeter { meter, since })
            })
    }

    /// Rejects orders for a point whose meter still has no reading after its first seven days.
    /// Nothing is billed before the first reading, so the point's trades would not be metered.
    /// Intervals before the fairness rules are exempt.
    pub(crate) fn check_read(
        &self,
        point: PointId,
        interval: DeliveryInterval,
    ) -> Result<(), Rejection> {
        let now = DeliveryInterval::containing(self.clock().time);
        let registry = &self.registry;
        let is_overdue = |meter: &Meter| {
            let measures = registry.tenancy().point_of(meter, interval) == point;
            let is_exempt = self.billing.is_periodic(meter.id, interval)
                || self.billing.latest_energy(meter.id).is_some();
            measures && !is_exempt && meter.from.plus(DeliveryInterval::PER_WEEK) <= now
        };
        let mut unread = self.readings.unread.iter();
        let is_unread = unread.any(|id| registry.meters().get(id).is_some_and(is_overdue));
        if is_unread && self.is_fair(interval) {
            return Err(Rejection::MeterNeverRead);
        }
        Ok(())
    }
}
