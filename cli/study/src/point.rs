//! A metering point's energy in every interval. Only measured curves are stored, so that a meter
//! with monthly totals takes almost no memory.

pub(super) mod bands;
mod directions;

use std::ops::Range;
use std::rc::Rc;

use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;

pub(super) const DAY: usize = DeliveryInterval::PER_DAY as usize;

#[derive(Debug, Clone, Default)]
pub(super) struct Point {
    /// An index into the park's parties.
    pub(super) party: usize,
    pub(super) building: String,
    pub(super) meters: Vec<(MeterKind, Curve)>,
    /// Whether its load follows from what it imports and exports.
    pub(super) is_connection: bool,
    /// The flows of new equipment, if it has any.
    pub(super) added: Vec<Reading>,
    /// By how many watt-hours the stated peak exceeds that of its curves, on each measured day.
    pub(super) peak_margins: Rc<[i64]>,
    /// In a modeled year, the measured day behind each day. Empty for the measured period.
    pub(super) sources: Rc<[Source]>,
}

/// The measured day that stands for a day of the year.
#[derive(Debug, Clone, Copy)]
pub(super) struct Source {
    /// The index of its first interval.
    pub(super) first: usize,
    /// If it is another date, the ratio of the two dates' sunlight.
    pub(super) sunlight: Option<f64>,
}

/// One meter's watt-hours.
#[derive(Debug, Clone)]
pub(super) enum Curve {
    /// Each interval's energy, and whether that was measured rather than estimated.
    Intervals(Rc<[i32]>, Rc<[bool]>),
    /// The totals of longer spans, in order, and the shape by which they are divided.
    Totals(Rc<[(Range<usize>, i64)]>, Shape),
}

/// A weight for each interval.
#[derive(Debug, Clone)]
pub(super) struct Shape {
    /// Their running sum, starting with zero.
    sums: Rc<[i64]>,
    bands: Option<Rc<bands::StatedBands>>,
}

/// A point's energy in one interval, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reading {
    pub(super) load: i64,
    pub(super) generation: i64,
    pub(super) charge: i64,
    pub(super) discharge: i64,
}

impl Reading {
    pub(super) fn load_and_charge(&self) -> i64 {
        self.load + self.charge
    }

    pub(super) fn generation_and_discharge(&self) -> i64 {
        self.generation + self.discharge
    }

    /// The import, which is negative for an export.
    pub(super) fn net(&self) -> i64 {
        self.load_and_charge() - self.generation_and_discharge()
    }
}

impl Shape {
    /// No weight is zero, so that every span can hold its total.
    pub(super) fn new(weights: impl Iterator<Item = i64>) -> Shape {
        let sums = weights.scan(0, |sum, weight| {
            *sum += weight.max(1);
            Some(*sum)
        });
        Shape {
            sums: [0].into_iter().chain(sums).collect(),
            bands: None,
        }
    }

    /// The number of intervals.
    fn len(&self) -> usize {
        self.sums.len() - 1
    }

    fn weight(&self, index: usize) -> i64 {
        self.sums[index + 1] - self.sums[index]
    }
}

impl Curve {
    /// A curve that was calculated, and not measured.
    pub(super) fn derived(energies: impl Iterator<Item = i64>) -> Curve {
        Curve::Intervals(energies.map(narrow).collect(), Rc::default())
    }

    fn energy(&self, index: usize) -> i64 {
        match self {
            Curve::Intervals(energies, _) => energies[index].into(),
            Curve::Totals(spans, Shape { sums, .. }) => {
                let found = spans.get(spans.partition_point(|(span, _)| span.end <= index));
                found
                    .filter(|(span, _)| span.start <= index)
                    .map_or(0, |(span, total)| {
                        let weight = |end: usize| (sums[end] - sums[span.start]) as f64;
                        let until = |end| (*total as f64 * (weight(end) / weight(span.end))) as i64;
                        until(index + 1) - until(index)
                    })
            }
        }
    }

    pub(super) fn sum(&self, span: Range<usize>) -> i64 {
        span.map(|index| self.energy(index)).sum()
    }

    /// A curve with the same resolution, whose energy in each span is calculated.
    pub(super) fn derive_alike(
        &self,
        shape: &Shape,
        energy: impl Fn(Range<usize>) -> i64,
    ) -> Curve {
        match self {
            Curve::Intervals(all, _) => {
                Curve::derived((0..all.len()).map(|it| energy(it..it + 1).max(0)))
            }
            Curve::Totals(spans, _) => {
                let totals = spans
                    .iter()
                    .map(|(it, _)| (it.clone(), energy(it.clone()).max(0)));
                Curve::Totals(totals.collect(), shape.clone())
            }
        }
    }

    fn is_measured(&self, index: usize) -> bool {
        matches!(self, Curve::Intervals(_, is_measured) if is_measured.get(index) == Some(&true))
    }
}

/// No park reaches the bounds, which are 8 GW.
pub(super) fn narrow(watt_hours: i64) -> i32 {
    watt_hours.clamp(i32::MIN.into(), i32::MAX.into()) as i32
}

impl Point {
    pub(super) fn reading(&self, index: usize) -> Reading {
        let (source, sunlight) = self.source(index);
        let mut sum = Reading::default();
        for (kind, curve) in &self.meters {
            let energy = curve.energy(source);
            match kind {
                MeterKind::Load | MeterKind::Import => sum.load += energy,
                MeterKind::Export => sum.load -= energy,
                MeterKind::Generation => sum.generation += energy,
                MeterKind::Charge => sum.charge += energy,
                MeterKind::Discharge => sum.discharge += energy,
            }
        }
        // Until here, a connection's load is its net import. The net energy stays as metered.
        if self.is_connection {
            let load = sum.load + sum.generation_and_discharge() - sum.charge;
            (sum.load, sum.generation) = (load.max(0), sum.generation - load.min(0));
        }
        if let Some(ratio) = sunlight {
            sum.generation = (sum.generation as f64 * ratio) as i64;
        }
        if let Some(added) = self.added.get(index) {
            sum.generation += added.generation;
            sum.charge += added.charge;
            sum.discharge += added.discharge;
        }
        sum
    }

    pub(super) fn readings(&self, count: usize) -> impl Iterator<Item = Reading> {
        (0..count).map(|index| self.reading(index))
    }

    /// What a demand charge adds to an interval's import.
    pub(super) fn peak_margin(&self, index: usize) -> i64 {
        let day = self.source(index).0 / DAY;
        self.peak_margins.get(day).copied().unwrap_or(0)
    }

    pub(super) fn consumption(&self, count: usize) -> i64 {
        self.readings(count).map(|it| it.load).sum()
    }

    pub(super) fn has(&self, kind: MeterKind) -> bool {
        self.curve(kind).is_some()
    }

    pub(super) fn curve(&self, kind: MeterKind) -> Option<&Curve> {
        let mut meters = self.meters.iter();
        meters.find(|(own, _)| *own == kind).map(|it| &it.1)
    }

    /// Whether it has a meter of consumption.
    pub(super) fn consumes(&self) -> bool {
        self.meters.iter().any(|(kind, _)| is_load(*kind))
    }

    /// Whether its consumption was read at least hourly.
    pub(super) fn has_curve(&self) -> bool {
        self.meters
            .iter()
            .all(|(kind, curve)| !is_load(*kind) || matches!(curve, Curve::Intervals(..)))
    }

    /// Whether an interval's load was measured. Exports hide it, unless generation is metered.
    pub(super) fn has_load(&self, index: usize) -> bool {
        self.consumes()
            && (self.has(MeterKind::Generation) || !self.has(MeterKind::Export))
            && self.is_measured(index, |kind| self.is_connection || is_load(kind))
    }

    /// Whether an interval's generation was measured by a meter of its own.
    pub(super) fn has_generation(&self, index: usize) -> bool {
        self.has(MeterKind::Generation) && self.is_measured(index, |it| it == MeterKind::Generation)
    }

    /// Divides its totals of consumption by another shape. `plants` is the generation behind a main
    /// meter.
    pub(super) fn reshape(&mut self, new: &Shape, plants: Option<&Curve>) {
        for (kind, curve) in &mut self.meters {
            if let (true, Curve::Totals(_, shape)) = (is_load(*kind), curve) {
                shape.follow(new);
            }
        }
        self.separate_directions(plants);
    }

    /// The part of an interval's net import that comes from totals of consumption.
    pub(super) fn shaped_load(&self, index: usize) -> i64 {
        let totals = self
            .meters
            .iter()
            .filter(|(kind, curve)| is_load(*kind) && matches!(curve, Curve::Totals(..)));
        totals.map(|(_, curve)| curve.energy(index)).sum()
    }

    fn is_measured(&self, index: usize, is_wanted: impl Fn(MeterKind) -> bool) -> bool {
        let (source, sunlight) = self.source(index);
        sunlight.is_none()
            && self
                .meters
                .iter()
                .all(|(kind, curve)| !is_wanted(*kind) || curve.is_measured(source))
    }

    fn source(&self, index: usize) -> (usize, Option<f64>) {
        match self.sources.get(index / DAY) {
            Some(day) => (day.first + index % DAY, day.sunlight),
            None => (index, None),
        }
    }
}

fn is_load(kind: MeterKind) -> bool {
    matches!(kind, MeterKind::Load | MeterKind::Import)
}

/// The net import of some points together, in each of `count` intervals.
pub(super) fn net_sum<'a>(points: impl IntoIterator<Item = &'a Point>, count: usize) -> Vec<i64> {
    let mut sums = vec![0; count];
    for point in points {
        sums.iter_mut()
            .zip(point.readings(count))
            .for_each(|(sum, it)| *sum += it.net());
    }
    sums
}
