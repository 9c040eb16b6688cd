//! Divides a meter's time into stretches in which nothing about it changes, so that its setup,
//! payers and calendar are looked up once for each of them, and not for each interval.

use super::DAY;
use super::periods::Payers;
use crate::State;
use crate::rows::groups::{GroupedKey, Groups};
use wattle_formats::metering::{FLAT_BAND, MeterSetup};
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalQuarter};

/// What a meter's profile and time-of-use bands say about one local day.
pub(super) struct MeterDay<'a> {
    kind: MeterKind,
    setup: Option<&'a MeterSetup>,
    day: DayKind,
    /// The interval that was resolved, and its local time.
    start: (DeliveryInterval, LocalQuarter),
}

impl MeterDay<'_> {
    /// The profile weight and time-of-use band of an interval from the resolved one until midnight.
    pub(super) fn weight_and_band(&self, at: DeliveryInterval) -> (u8, usize) {
        let (first, mut local) = self.start;
        local.quarter_of_day += (at.0 - first.0) as u8;

        let hour = usize::from(local.quarter_of_day / 4);
        let weight = match self.setup.and_then(|setup| setup.profile.as_ref()) {
            Some(profile) if super::forecast::is_worked(self.day) => profile.workday[hour],
            Some(profile) => profile.rest_day[hour],
            None if self.kind == MeterKind::Generation => 48 * u8::from((7..17).contains(&hour)),
            None => 20,
        };
        let band = self
            .setup
            .map_or(FLAT_BAND, |setup| setup.band(local, self.day));
        (weight, band.into())
    }
}

/// A meter's payers over a range.
pub(super) struct PayerHistory(Vec<(DeliveryInterval, Payers)>);

impl PayerHistory {
    /// The payers of an interval of that range.
    pub(super) fn at(&self, at: DeliveryInterval) -> Payers {
        self.0[self.0.partition_point(|(last, _)| *last < at)].1
    }
}

impl State {
    /// The first setup under the billing rules also describes the time before them.
    pub(super) fn meter_day(&self, meter: &Meter, at: DeliveryInterval) -> MeterDay<'_> {
        let version = at.max(self.billing.from().unwrap_or(at));
        MeterDay {
            kind: meter.kind,
            setup: self.billing.setup(meter.id, version),
            day: self.day_kind(at),
            start: (at, LocalQuarter::of(at, self.registry.utc_offset_minutes())),
        }
    }

    /// Splits a range wherever the rules, a meter's setup or its payers can change.
    pub(super) fn stretches(&self, meter: &Meter, range: IntervalRange) -> Vec<IntervalRange> {
        let mut changes = Vec::from_iter(self.billing.from());
        self.add_occupant_changes(meter, &mut changes);
        for (from, setup) in self.billing.setups(meter.id) {
            changes.push(from);
            if let Some(parent) = setup.parent.and_then(|id| self.registry.meters().get(&id)) {
                self.add_occupant_changes(parent, &mut changes);
            }
        }
        split(range, changes)
    }

    /// Like `stretches`, but also splits at each local midnight.
    pub(super) fn daily_stretches(
        &self,
        meter: &Meter,
        range: IntervalRange,
    ) -> Vec<IntervalRange> {
        let days = |stretch: IntervalRange| {
            let local = LocalQuarter::of(stretch.first, self.registry.utc_offset_minutes());
            let midnight = stretch.first.plus(DAY - u64::from(local.quarter_of_day));
            let rest = IntervalRange::new(midnight, stretch.last);
            split(stretch, rest.intervals().step_by(DAY as usize).collect())
        };
        let stretches = self.stretches(meter, range);
        stretches.into_iter().flat_map(days).collect()
    }

    /// Adds the intervals from which a meter can have another occupant.
    pub(super) fn add_occupant_changes(&self, meter: &Meter, changes: &mut Vec<DeliveryInterval>) {
        let tenancy = self.registry.tenancy();
        for (from, point) in tenancy.points_of(meter) {
            changes.push(from);
            changes.extend(self.registry.points().get(&point).map(|row| row.from));
            changes.extend(tenancy.end(point));
        }
    }

    /// The profile weight and time-of-use band of each interval of a range.
    pub(super) fn weights_and_bands(
        &self,
        meter: &Meter,
        range: IntervalRange,
    ) -> Vec<(u8, usize)> {
        let mut all = Vec::new();
        for stretch in self.daily_stretches(meter, range) {
            let day = self.meter_day(meter, stretch.first);
            all.extend(stretch.intervals().map(|at| day.weight_and_band(at)));
        }
        all
    }

    pub(super) fn payer_history(&self, meter: &Meter, range: IntervalRange) -> PayerHistory {
        let stretches = self.stretches(meter, range).into_iter();
        let rows = stretches.map(|stretch| (stretch.last, self.payers(meter, stretch.first)));
        PayerHistory(rows.collect())
    }
}

/// Splits a range before each of these intervals. An empty range has no parts.
fn split(range: IntervalRange, mut changes: Vec<DeliveryInterval>) -> Vec<IntervalRange> {
    let IntervalRange {
        mut first, last, ..
    } = range;
    changes.retain(|at| first < *at && *at <= last);
    changes.sort_unstable();
    changes.dedup();

    let mut parts = Vec::with_capacity(changes.len() + 1);
    for next in changes {
        parts.push(IntervalRange::new(first, next.minus(1)));
        first = next;
    }
    parts.extend((first <= last).then_some(IntervalRange::new(first, last)));
    parts
}

/// An owner's row for each interval of a range, found with a single search.
pub(super) fn aligned<O: Copy, V>(
    rows: &Groups<(O, DeliveryInterval), V>,
    owner: O,
    range: IntervalRange,
) -> Vec<Option<&V>>
where
    (O, DeliveryInterval): GroupedKey,
{
    let IntervalRange { first, last, .. } = range;
    let mut all = vec![None; range.length() as usize];
    if first <= last {
        rows.range((owner, first)..=(owner, last))
            .for_each(|((_, at), row)| all[(at.0 - first.0) as usize] = Some(row));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_is_split_only_at_changes_inside_it() {
        let parts = |first, last, changes: &[u64]| {
            let range = IntervalRange::new(DeliveryInterval(first), DeliveryInterval(last));
            let changes = changes.iter().copied().map(DeliveryInterval).collect();
            Vec::from_iter(
                split(range, changes)
                    .iter()
                    .map(|part| (part.first.0, part.last.0)),
            )
        };
        assert_eq!(parts(5, 9, &[10, 9, 5, 7, 7, 1]), [(5, 6), (7, 8), (9, 9)]);
        assert_eq!(parts(5, 5, &[5, 6]), [(5, 5)]);
        assert_eq!(parts(6, 5, &[]), []);
    }
}
