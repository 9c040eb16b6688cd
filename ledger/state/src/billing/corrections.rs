//! Entered demand, and the entries that show each correction to the tenants it affects.

use super::{ensure, narrow, wide};
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::limits::LOOKBACK_INTERVALS_MAX;
use wattle_formats::metering::{MeteringChange, MeteringCorrection};
use wattle_formats::registration::{Meter, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_ordered::Set;

impl State {
    pub(crate) fn set_demand(
        &mut self,
        month: LocalMonth,
        id: PointId,
        watts: u32,
        leaf: u64,
        reason: &str,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let now = self.current_interval();
        let offset = self.registry.utc_offset_minutes();
        self.billing.require(now)?;
        let point = self
            .registry
            .points()
            .get(&id)
            .ok_or(Rejection::UnknownPoint)?;
        self.fairness.check_text(reason)?;
        self.check_month_open(month)?;
        let open = IntervalRange::new(self.billing.open().max(point.from), now);
        let mut occupied = recent(open).intervals().filter(|at| {
            LocalMonth::of(*at, offset) == month && !self.registry.tenancy().has_ended(id, *at)
        });
        let first = occupied.next().ok_or(Rejection::DemandInvalid)?;
        let range = IntervalRange::new(first, occupied.last().unwrap_or(first));
        ensure(
            watts <= self.registry.lease_of(point, first).connection_w
                && !self.is_past_last_run(first),
            Rejection::DemandInvalid,
        )?;
        self.billing.demands.insert((month, id), watts);
        let change = MeteringChange::Demand { watts };
        facts.extend(self.corrections(Set::from_iter([Some(id)]), range, change, leaf, reason));
        Ok(())
    }

    /// Lists a reset, replacement or ratio change in a past interval as a correction.
    pub(crate) fn report_restart(
        &self,
        meter: &Meter,
        at: DeliveryInterval,
        before: Ratio,
        after: Ratio,
        leaf: u64,
    ) -> Facts {
        let range = IntervalRange::new(at, self.current_interval());
        if !self.rules_at(at).is_billing() || at >= range.last {
            return Facts::new();
        }
        let change = MeteringChange::Restart {
            meter: meter.id,
            before,
            after,
        };
        self.corrections(self.affected_points(meter, range), range, change, leaf, "")
    }

    /// The points of a meter and of its parent. `None` stands for the park.
    pub(super) fn affected_points(
        &self,
        meter: &Meter,
        range: IntervalRange,
    ) -> Set<Option<PointId>> {
        if self.registry.boundary().get(meter.id).is_some() {
            return Set::from_iter([None]);
        }
        let points = recent(range).intervals().flat_map(|at| {
            let meters = [meter].into_iter().chain(self.parent_meter(meter, at));
            meters.map(move |meter| Some(self.registry.tenancy().point_of(meter, at)))
        });
        points.collect()
    }

    pub(super) fn corrections(
        &self,
        points: Set<Option<PointId>>,
        range: IntervalRange,
        change: MeteringChange,
        event: u64,
        reason: &str,
    ) -> Facts {
        let fact = |point: Option<PointId>| {
            let issued = recent(range)
                .intervals()
                .filter_map(|at| self.certificates.get(at, point?));
            let correction = MeteringCorrection {
                event,
                point,
                first: range.first,
                last: range.last,
                change,
                certified: narrow(issued.map(|bundle| wide(bundle.issued)).sum()),
                reason: reason.to_owned(),
            };
            (
                point.map(|point| self.point(point).participant),
                Fact::MeteringCorrected(correction),
            )
        };
        points.into_iter().map(fact).collect()
    }
}

/// Limits a range to start at most `LOOKBACK_INTERVALS_MAX` intervals before its end.
pub(super) fn recent(range: IntervalRange) -> IntervalRange {
    IntervalRange::new(
        range.first.max(range.last.minus(LOOKBACK_INTERVALS_MAX)),
        range.last,
    )
}
