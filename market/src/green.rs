//! Groups settled intervals into periods and totals their traced green energy (rules.md,
//! section 26).

use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::AddAssign;

use wattle_ordered::Map;

use crate::interval::{DeliveryInterval, LocalQuarter};
use crate::point::PointId;
use crate::points::Points;
use crate::settlement::PointSettlement;
use crate::trace::{Stock, Traced, trace};
use crate::units::WattHours;

/// A point's total and green consumption, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct PointUse {
    /// Total consumption, excluding battery charging.
    pub used: i128,
    /// Green energy of the park's own plants.
    pub green: i128,
    /// The part of `green` based on estimates. It is allocated, but does not prove green use.
    pub green_not_measured: i128,
    /// The number of estimated intervals.
    pub not_measured: u64,
}

impl AddAssign for PointUse {
    fn add_assign(&mut self, other: PointUse) {
        self.used += other.used;
        self.green += other.green;
        self.green_not_measured += other.green_not_measured;
        self.not_measured += other.not_measured;
    }
}

impl PointUse {
    /// Changes its green energy in the same proportion as the park's. What it gains is an estimate.
    pub fn follow_park(&mut self, park_before: i128, park_after: i128) {
        let measured = self.green - self.green_not_measured;
        let scaled = self
            .green
            .saturating_mul(park_after)
            .checked_div(park_before);
        self.green = scaled.unwrap_or(self.green).min(self.used.max(self.green));
        self.green_not_measured = (self.green - measured).max(0);
    }
}

/// The park's sums, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct ParkUse {
    /// Total generation.
    pub generated: i128,
    /// Total consumption, excluding battery charging.
    pub used: i128,
    /// Green energy that the points used.
    pub green: i128,
    /// Green energy charged into batteries.
    pub stored: i128,
    /// Green energy discharged from batteries.
    pub returned: i128,
    /// Green energy that left the park.
    pub exported: i128,
    /// The peak 15-minute mean power at the grid connection, in either direction, in watts.
    pub exchange_w: i128,
}

impl ParkUse {
    /// Limits the green energy to the generation less the export that the grid connection measured.
    /// Returns whether that changed anything.
    pub fn limit_to_export(&mut self, metered: i128) -> bool {
        let exported = metered.min(self.generated);
        let is_higher = exported > self.exported;
        if is_higher {
            (self.green, self.exported) = (self.green.min(self.generated - exported), exported);
        }
        is_higher
    }
}

impl AddAssign for ParkUse {
    fn add_assign(&mut self, other: ParkUse) {
        self.generated += other.generated;
        self.used += other.used;
        self.green += other.green;
        self.stored += other.stored;
        self.returned += other.returned;
        self.exported += other.exported;
        self.exchange_w = self.exchange_w.max(other.exchange_w);
    }
}

/// A point's energy in one interval, in watt-hours.
#[derive(Debug, Clone, Copy, bincode::Encode, bincode::Decode)]
pub struct Cell {
    /// Generation.
    pub generation: i64,
    /// Consumption, excluding battery charging.
    pub load: i64,
    /// Export less import.
    pub net: i64,
    /// Whether no reading was estimated.
    pub actual: bool,
}

impl Cell {
    /// The energy of a settlement line.
    pub fn of(line: &PointSettlement) -> Cell {
        Cell {
            generation: line.green.total().try_into().unwrap_or(i64::MAX),
            load: line.load.0,
            net: line.net.0,
            actual: line.actual,
        }
    }

    /// Net battery charge, negative for discharge. Settlement lines do not record the two
    /// separately.
    fn charge(&self) -> i64 {
        self.generation - self.load - self.net
    }
}

/// Settled energy by interval and point.
#[derive(Debug, Clone, Default)]
pub struct Settled(Map<DeliveryInterval, Map<PointId, Cell>>);

impl Settled {
    /// Its intervals, in order.
    pub fn intervals(&self) -> impl Iterator<Item = DeliveryInterval> + '_ {
        self.0.keys().copied()
    }

    /// Records a settlement line, replacing any earlier one for the same interval and point.
    pub fn take(&mut self, interval: DeliveryInterval, point: PointId, line: &PointSettlement) {
        self.insert(interval, point, Cell::of(line));
    }

    /// Sets a point's energy in an interval.
    pub fn insert(&mut self, interval: DeliveryInterval, point: PointId, cell: Cell) {
        self.0.entry(interval).or_default().insert(point, cell);
    }

    /// Removes the intervals before `end` from both sets and merges them, preferring `later`.
    pub fn before(&mut self, end: DeliveryInterval, later: &mut Settled) -> Settled {
        let rest = self.0.split_off(&end);
        let mut before = Settled(std::mem::replace(&mut self.0, rest));
        let rest = later.0.split_off(&end);
        for (interval, cells) in std::mem::replace(&mut later.0, rest) {
            before.0.entry(interval).or_default().extend(cells);
        }
        before
    }
}

/// How green energy is traced in an interval.
#[derive(Debug, Clone, Copy)]
pub struct Rule<'a> {
    /// Whether green energy is allocated per hour instead of per interval.
    pub is_hourly: bool,
    /// Battery round-trip efficiency, in basis points.
    pub yield_bp: u32,
    /// Points that have first claim on their own generation, sorted.
    pub own: &'a [PointId],
}

/// Running totals of traced green energy.
#[derive(Debug, Clone, Default)]
pub struct GreenSums {
    /// The park's sums.
    pub park: ParkUse,
    /// The totals of each point.
    pub points: BTreeMap<PointId, PointUse>,
    /// How many intervals were counted.
    pub intervals: u64,
    /// The first and last counted interval.
    pub range: Option<(DeliveryInterval, DeliveryInterval)>,
}

impl GreenSums {
    /// Traces settled intervals, which must arrive in order and in whole local days, and adds those
    /// from `from` onward to the totals. `stocks` carries the batteries' contents between calls.
    pub fn add_intervals<'a>(
        &mut self,
        settled: &Settled,
        stocks: &mut Points<Stock>,
        rule: &dyn Fn(DeliveryInterval) -> Rule<'a>,
        utc_offset_minutes: i16,
        from: DeliveryInterval,
    ) {
        let cells = &settled.0;
        let mut next = cells.keys().next().copied();
        while let Some(first) = next {
            let terms = rule(first);
            let quarter = LocalQuarter::of(first, utc_offset_minutes).quarter_of_day % 4;
            let end = first.plus(if terms.is_hourly {
                4 - u64::from(quarter)
            } else {
                1
            });
            let period: Vec<_> = cells
                .range(first..end)
                .map(|(at, cells)| (*at, cells))
                .collect();
            self.period(&period, terms, stocks, from);
            for (interval, _) in period.iter().filter(|(at, _)| *at >= from) {
                self.intervals += 1;
                let begin = self.range.map_or(*interval, |(begin, _)| begin);
                self.range = Some((begin, *interval));
            }
            next = cells.range(end..).next().map(|(at, _)| *at);
        }
    }

    fn period(
        &mut self,
        period: &[(DeliveryInterval, &Map<PointId, Cell>)],
        terms: Rule<'_>,
        stocks: &mut Points<Stock>,
        from: DeliveryInterval,
    ) {
        let mut points: Points<Traced> = Points::new();
        let mut estimated: Map<PointId, u64> = Map::new();
        let mut export: i64 = 0;
        for (interval, cells) in period {
            let net: i64 = cells.values().map(|cell| cell.net).sum();
            export += net.max(0);
            if *interval >= from {
                let watts = 4 * i128::from(net).abs();
                self.park.exchange_w = self.park.exchange_w.max(watts);
            }
            for (point, cell) in *cells {
                let mut sum = points.get(point).copied().unwrap_or_default();
                sum.generation.0 += cell.generation;
                sum.load.0 += cell.load;
                sum.charge.0 += cell.charge().max(0);
                sum.discharge.0 += (-cell.charge()).max(0);
                sum.is_own = terms.own.binary_search(point).is_ok();
                points.insert(*point, sum);
                *estimated.entry(*point).or_default() += u64::from(!cell.actual);
            }
        }

        let found = trace(&points, stocks, terms.yield_bp, WattHours(export));
        if period.iter().all(|(interval, _)| *interval < from) {
            return;
        }

        let park = &mut self.park;
        park.stored += i128::from(found.stored.0);
        park.returned += i128::from(found.returned.0);
        park.exported += i128::from(found.exported.0);

        for (point, of) in &points {
            let green = found.used.get(point).map_or(0, |green| i128::from(green.0));
            park.generated += i128::from(of.generation.0);
            park.used += i128::from(of.load.0);
            park.green += green;
            let row = self.points.entry(*point).or_default();
            row.used += i128::from(of.load.0);
            row.green += green;
            let estimated = estimated.get(point).copied().unwrap_or_default();
            row.not_measured += estimated;
            row.green_not_measured += if estimated > 0 { green } else { 0 };
        }
    }
}
