//! The estimated part of the park's load curve. Without it, the curve shows whether interval meters
//! alone took up all that the plants delivered.

use super::Books;
use crate::books::PointRun;
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

const DAY: u64 = DeliveryInterval::PER_DAY;

/// A park that closes no months keeps its estimates for this many days.
const OPEN_DAYS_MAX: u64 = 120;

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct EstimatedLoad {
    /// The first interval whose estimates are known. Books of earlier versions kept none.
    since: DeliveryInterval,
    /// The days of the open months that have estimates, by UTC day.
    days: BTreeMap<u64, Day>,
    /// The closed months in which interval meters rule out any export.
    without_export: BTreeSet<LocalMonth>,
}

#[derive(Debug, Clone, Encode, Decode)]
struct Day {
    /// The net import of the estimated points in each interval.
    net_import: Vec<i64>,
    points: BTreeMap<PointId, Intervals>,
}

/// A point's intervals of one day, with one bit for each.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
struct Intervals {
    estimated: u128,
    /// Those in which it may also have delivered energy.
    supplying: u128,
}

impl EstimatedLoad {
    pub(super) fn since(since: DeliveryInterval) -> EstimatedLoad {
        EstimatedLoad {
            since,
            ..EstimatedLoad::default()
        }
    }

    pub(super) fn read(&mut self, run: &PointRun<'_>) {
        let is_estimated = !run.substituted.is_empty();
        let number = run.interval.0 / DAY;
        if !is_estimated && (!run.is_adjustment || !self.days.contains_key(&number)) {
            return;
        }

        let day = self.days.entry(number).or_insert_with(|| Day {
            net_import: vec![0; DAY as usize],
            points: BTreeMap::new(),
        });
        let quarter = run.interval.0 % DAY;
        let bit = 1 << quarter;
        let own = day.points.entry(run.point).or_default();
        let sum = &mut day.net_import[quarter as usize];

        if let Some(before) = run.before.filter(|_| own.estimated & bit != 0) {
            *sum = sum.saturating_add(before.net.0);
        }
        own.estimated &= !bit;
        own.supplying &= !bit;

        if is_estimated {
            *sum = sum.saturating_sub(run.line.net.0);
            own.estimated |= bit;
            let may_supply = run.substituted.iter().any(|kind| kind.is_credit());
            if may_supply || run.line.net.0 > 0 || run.line.green.total() > 0 {
                own.supplying |= bit;
            }
        }
    }

    /// Forgets the days that are long past.
    pub(super) fn settle(&mut self, at: DeliveryInterval) {
        let oldest = (at.0 / DAY).saturating_sub(OPEN_DAYS_MAX);
        while let Some(day) = self
            .days
            .first_entry()
            .filter(|entry| *entry.key() < oldest)
        {
            self.since = DeliveryInterval((day.remove_entry().0 + 1) * DAY);
        }
    }

    /// The estimated net import in an interval. `None` if an estimate may hide a surplus.
    fn at(&self, at: DeliveryInterval) -> Option<i64> {
        let Some(day) = self.days.get(&(at.0 / DAY)) else {
            return Some(0);
        };
        let quarter = at.0 % DAY;
        let mut points = day.points.values();
        let is_bounded = points.all(|point| point.supplying & (1 << quarter) == 0);
        is_bounded.then_some(day.net_import[quarter as usize])
    }
}

impl Books {
    /// Judges a month at its close, after which its estimates are not needed.
    pub(super) fn close_estimated_load(&mut self, month: LocalMonth, period: IntervalRange) {
        let load = &self.estimated_load;
        let curve = Vec::from_iter(self.history.curve(period).zip(period.intervals()));
        let is_known =
            load.since <= period.first && curve.iter().any(|quarter| quarter.0.is_some());
        // An interval without any point has no settlement.
        let is_covered = |(net, at): &(Option<WattHours>, DeliveryInterval)| {
            load.at(*at)
                .is_some_and(|energy| net.unwrap_or_default().0 >= energy)
        };
        let is_ruled_out = is_known && curve.iter().all(is_covered);

        self.set_export_ruled_out(month, is_ruled_out);
        let days = &mut self.estimated_load.days;
        *days = days.split_off(&(period.last.0.saturating_add(1) / DAY));
    }

    /// Supplies that result, for a caller who does not pass a closed month's settlements.
    pub fn set_export_ruled_out(&mut self, month: LocalMonth, is_ruled_out: bool) {
        let months = &mut self.estimated_load.without_export;
        if is_ruled_out {
            months.insert(month);
        } else {
            months.remove(&month);
        }
    }

    pub(super) fn is_export_ruled_out(&self, month: LocalMonth) -> bool {
        self.estimated_load.without_export.contains(&month)
    }
}
