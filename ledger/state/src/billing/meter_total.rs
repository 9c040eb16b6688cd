//! A meter's total over a period, prorated where it was read on other days.

use crate::State;
use wattle_formats::registration::{Meter, MeterId, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;

/// A meter's energy over a period, after applying the transformer ratio.
#[derive(Debug, Clone, Copy, Default)]
pub struct MeterTotal {
    /// The energy.
    pub energy: WattHours,
    /// Whether a register is missing at either end, so that the energy is prorated by time.
    pub is_prorated: bool,
}

impl MeterTotal {
    /// One meter's total, if its readings allow an estimate.
    pub fn of(
        state: &State,
        meter: &Meter,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Option<MeterTotal> {
        let id = meter.id;
        let first = first.max(meter.from);
        let measured = (first.0..=last.0)
            .map(|at| Some(i128::from(state.measured(id, DeliveryInterval(at))?.0)));
        let exact = state
            .readings
            .total(id, (first, last))
            .or_else(|| measured.sum());
        let total = exact.or_else(|| {
            Some(cumulative(state, id, last)? - cumulative(state, id, first.minus(1))?)
        });
        Some(MeterTotal {
            energy: WattHours(total?.try_into().ok()?),
            is_prorated: exact.is_none(),
        })
    }

    /// The sum of the main meters of one kind. `None` unless the park had one throughout.
    pub fn of_main(
        state: &State,
        kind: MeterKind,
        period: (DeliveryInterval, DeliveryInterval),
    ) -> Option<MeterTotal> {
        let all = || state.registry.boundary().iter();
        // An import meter shows that a park without an export meter exports nothing, but not
        // the reverse.
        all()
            .find(|main| main.from <= period.0 && [kind, MeterKind::Import].contains(&main.kind))?;
        let mut sum = MeterTotal::default();
        for main in all().filter(|main| main.kind == kind && main.from <= period.1) {
            let total = MeterTotal::of(state, &state.registry.device(main.id)?, period)?;
            sum.energy.0 = sum.energy.0.checked_add(total.energy.0)?;
            sum.is_prorated |= total.is_prorated;
        }
        Some(sum)
    }
}

/// Whether a main meter's total is extrapolated for more than a quarter of the period. A quarter
/// corresponds to the one week of extrapolation that is allowed in a whole month.
pub(super) fn is_main_outdated(state: &State, range: IntervalRange) -> bool {
    let allowed = range.last.next().0.saturating_sub(range.first.0) / 4;
    let is_outdated = |id| {
        let (read, _) = state.readings.latest(id)?;
        let total = MeterTotal::of(state, &state.registry.device(id)?, range.into())?;
        Some(total.is_prorated && read.plus(allowed) < range.last)
    };
    let mut meters = state.registry.boundary().iter();
    meters.any(|main| is_outdated(main.id) == Some(true))
}

/// Cumulative energy, interpolated over occupied time, for up to a week after the last register.
fn cumulative(state: &State, meter: MeterId, at: DeliveryInterval) -> Option<i128> {
    let readings = &state.readings;
    let latest = readings.latest(meter)?;
    let tenancy = state.registry.tenancy();
    // A vacant unit stays at its final read.
    if let Some(row) = state.registry.meters().get(&meter)
        && latest.0 <= at
        && tenancy.has_ended(tenancy.point_of(row, at), latest.0.next())
    {
        return Some(readings.breaks().of(meter).cumulative(latest));
    }
    let recent = Some(latest).filter(|(read, _)| at <= read.plus(DeliveryInterval::PER_WEEK));
    let high = readings.since(meter, at.next()).next().or(recent)?;
    let low = readings.earlier(meter, high.0).next()?;
    let low = Some(low).filter(|low| low.0 <= at)?;
    let row = state.registry.meters().get(&meter);
    let is_occupied = |at: &DeliveryInterval| {
        row.is_none_or(|row| !tenancy.has_ended(tenancy.point_of(row, *at), *at))
    };
    let occupied = |last: DeliveryInterval| {
        (low.0.next().0..=last.0)
            .map(DeliveryInterval)
            .filter(is_occupied)
            .count() as i128
    };
    let breaks = readings.breaks().of(meter);
    Some(breaks.cumulative(low) + breaks.rise(low, high) * occupied(at) / occupied(high.0).max(1))
}
