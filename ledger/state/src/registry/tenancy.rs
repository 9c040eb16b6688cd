//! Move-outs and move-ins: ending points, and reassigning meters to other points.
//!
//! A point is one participant at one connection and never changes hands. A move-out ends the point.
//! A move-in creates a new one, to which the existing meters are assigned. Both take effect at an
//! interval whose gate is open, unless they are backdated.

use crate::metering::check_metering;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::rules::Rules;
use crate::{State, table_number};
use wattle_formats::registration::{Meter, MeterId, MeterKind, ParticipantId, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

/// Ends of points and assignments of meters.
#[derive(Debug, Clone)]
pub struct Tenancy {
    /// The first inactive interval of each point that ends.
    ends: Table<PointId, DeliveryInterval>,
    /// The point that a meter measures from an interval on.
    meters: Table<(MeterId, DeliveryInterval), PointId>,
}

parts!(Tenancy { ends, meters });

impl Default for Tenancy {
    fn default() -> Tenancy {
        Tenancy {
            ends: Table::new(table_number::POINT_ENDS),
            meters: Table::new(table_number::METER_POINTS),
        }
    }
}

impl Tenancy {
    /// Checks that meters are assigned only to registered points.
    pub(crate) fn check(&self, points: &Table<PointId, Point>) -> Result<(), RowError> {
        let table = table_number::METER_POINTS;
        let mut assigned = self.meters.iter();
        let holds = assigned.all(|(_, point)| points.contains(point));
        require(table, holds, "refers to an unregistered point")
    }

    /// A point's first inactive interval, if it has an end.
    pub fn end(&self, point: PointId) -> Option<DeliveryInterval> {
        self.ends.get(&point).copied()
    }

    /// Whether a point has ended at or before an interval.
    pub fn has_ended(&self, point: PointId, interval: DeliveryInterval) -> bool {
        self.end(point).is_some_and(|end| interval >= end)
    }

    /// The point that a meter measures in an interval.
    pub fn point_of(&self, meter: &Meter, interval: DeliveryInterval) -> PointId {
        *self
            .meters
            .in_force(meter.id, interval)
            .unwrap_or(&meter.point)
    }

    /// The points that a meter measures, each with its first interval.
    pub fn points_of(&self, meter: &Meter) -> Vec<(DeliveryInterval, PointId)> {
        let ever = (meter.id, DeliveryInterval(0))..=(meter.id, DeliveryInterval(u64::MAX));
        let mut points = vec![(meter.from, meter.point)];
        points.extend(
            self.meters
                .range(ever)
                .map(|((_, from), point)| (*from, *point)),
        );
        points
    }

    /// Every interval at which a point ends or a meter is assigned.
    pub(crate) fn changes(&self) -> impl Iterator<Item = DeliveryInterval> {
        let ends = self.ends.iter().map(|(_, end)| *end);
        ends.chain(self.meters.iter().map(|((_, from), _)| *from))
    }

    /// Whether a meter measures a point in an interval at or after `from`.
    pub(crate) fn measures_from(
        &self,
        meter: &Meter,
        point: PointId,
        from: DeliveryInterval,
    ) -> bool {
        let first = from.max(meter.from);
        self.point_of(meter, first) == point
            || self.later(meter.id, first).any(|later| later == point)
    }

    /// The points that a meter is assigned to after an interval.
    fn later(&self, meter: MeterId, interval: DeliveryInterval) -> impl Iterator<Item = PointId> {
        self.meters
            .range((meter, interval.next())..=(meter, DeliveryInterval(u64::MAX)))
            .map(|(_, point)| *point)
    }
}

/// Whether a point needs this kind of meter, because its consumption would otherwise read as zero.
fn is_indispensable(kind: MeterKind) -> bool {
    matches!(
        kind,
        MeterKind::Load | MeterKind::Import | MeterKind::Export
    )
}

impl State {
    /// The participant whose point a meter measures in an interval, or `None` for a main meter.
    pub(crate) fn participant_of(
        &self,
        meter: &Meter,
        interval: DeliveryInterval,
    ) -> Option<ParticipantId> {
        if self.registry.boundary().get(meter.id).is_some() {
            return None;
        }
        let point = self.registry.tenancy().point_of(meter, interval);
        Some(self.point(point).participant)
    }

    /// Ends a point, making `from` its first inactive interval.
    pub(crate) fn end_point(
        &mut self,
        point: PointId,
        from: DeliveryInterval,
        is_backdated: bool,
    ) -> Result<(), Rejection> {
        let row = self
            .registry
            .points()
            .get(&point)
            .ok_or(Rejection::UnknownPoint)?;
        self.clock().check_gate(from)?;
        if from < row.from {
            return Err(Rejection::PointNotActive);
        }
        if !is_backdated && self.registry.tenancy().has_ended(point, from) {
            return Err(Rejection::PointEnded);
        }
        if !is_backdated && self.is_committed(row.participant, point, from) {
            return Err(Rejection::PointCommitted);
        }
        self.registry.tenancy_mut().ends.insert(point, from);
        Ok(())
    }

    /// Whether the meter has been unread for over a day and `from` is under `Rules::Fairness`.
    fn is_silent_for_a_day(&self, meter: MeterId, from: DeliveryInterval) -> bool {
        let now = DeliveryInterval::containing(self.clock().time);
        let latest = self.readings.latest(meter);
        let is_silent = latest.is_none_or(|(at, _)| at.plus(DeliveryInterval::PER_DAY) < now);
        is_silent && self.rules_at(from) == Rules::Fairness
    }

    /// Assigns a meter to another point from an interval on.
    pub(crate) fn assign_meter(
        &mut self,
        meter: MeterId,
        point: PointId,
        from: DeliveryInterval,
        is_backdated: bool,
    ) -> Result<(), Rejection> {
        let meters = self.registry.meters();
        let meter = meters.get(&meter).ok_or(Rejection::UnknownMeter)?;
        let row = self
            .registry
            .points()
            .get(&point)
            .ok_or(Rejection::UnknownPoint)?;
        self.clock().check_gate(from)?;

        let tenancy = self.registry.tenancy();
        // Under the lease rules, a backdated assignment may precede one that was dated too late.
        let may_precede = is_backdated && self.registry.leases().covers(from);
        if tenancy.has_ended(point, from) {
            return Err(Rejection::PointEnded);
        }
        check_metering(row.metering, meter.kind)?;
        if !may_precede && tenancy.later(meter.id, from).next().is_some() {
            return Err(Rejection::LaterAssignment);
        }
        self.registry
            .check_room(meter, point, from, self.rules_at(from).is_billing())?;

        let left = tenancy.point_of(meter, from);
        let leaves_it = left != point && is_indispensable(meter.kind);
        if leaves_it && !is_backdated && !tenancy.has_ended(left, from) {
            return Err(Rejection::PointNotEnded);
        }
        if left != point && self.is_silent_for_a_day(meter.id, from) {
            return Err(Rejection::MeterSilent);
        }

        let key = (meter.id, from);
        self.registry.tenancy_mut().meters.insert(key, point);
        Ok(())
    }
}
