//! A meter's time-of-use values: their sum where the total is missing, and their place beside it.

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_market::units::WattHours;

use crate::answer::Answer;
use crate::flag::{Flag, FlagKind};
use crate::multiplier;
use crate::options::{DuplicatePolicy, ReadOptions, Side};
use crate::raw::{Part, Point, Quantity, RawSeries};

/// A display without decimals drops up to 1 kWh from each register.
const ROUNDING_WH: i64 = 5_000;

/// Adds the totals that a file leaves to be summed from at least two bands.
pub(super) fn add_totals(all: &mut Vec<RawSeries>, options: &ReadOptions, flags: &mut Vec<Flag>) {
    let mut meters = BTreeMap::<_, Vec<usize>>::new();
    for (place, own) in all.iter().enumerate() {
        let series = &own.series;
        let names = [
            &series.participant,
            &series.building,
            &series.meter,
            &series.label,
        ];
        meters
            .entry((names, super::is_export(series)))
            .or_default()
            .push(place);
    }

    for places in Vec::from_iter(meters.into_values()) {
        let find = |part| places.iter().copied().find(|it| all[*it].part == part);
        let total_of = |part: fn(usize) -> Part| {
            sum(&Vec::from_iter(
                (0..5).filter_map(|band| Some(&all[find(part(band))?])),
            ))
        };
        let Some(mut total) = total_of(Part::Band).or_else(|| total_of(Part::BandEnergy)) else {
            continue;
        };
        let previous = total_of(Part::PreviousBand).filter(|_| find(Part::Previous).is_none());
        if previous.is_some() {
            total.quantity = Quantity::Register;
        }

        // Beside band registers, a period's energy only checks their sum.
        let mut wholes = places
            .iter()
            .copied()
            .filter(|it| all[*it].part == Part::Whole);
        match wholes.find(|it| may_be_total(&all[*it], &total)) {
            Some(place)
                if total.quantity == Quantity::Register
                    && all[place].quantity == Quantity::Energy =>
            {
                all[place].part = Part::Stated
            }
            Some(_) => continue,
            None => {}
        }
        if total.quantity != Quantity::Register {
            flags.extend(apply_multiplier(&mut total, options));
        }
        all.push(total);
        all.extend(previous.map(|series| RawSeries {
            part: Part::Previous,
            ..series
        }));
    }
}

/// Bands that name no kind are consumption, and a plant's only if they make up its output.
fn may_be_total(whole: &RawSeries, bands: &RawSeries) -> bool {
    let sum = |series: &RawSeries| series.points.iter().map(|it| it.value as f64).sum::<f64>();
    whole.series.kind != Some(MeterKind::Generation)
        || whole.series.kind == bands.series.kind
        || whole.quantity == Quantity::Register
        || whole.series.multiplier.is_some()
        || (sum(whole) - sum(bands)).abs() <= 0.01 * sum(whole)
}

/// A repeated time stays repeated, so that it is reported as any other.
fn sum(bands: &[&RawSeries]) -> Option<RawSeries> {
    let [first, _, ..] = bands else {
        return None;
    };
    let mut sums = BTreeMap::<(u32, usize), Point>::new();
    for band in bands {
        let mut seen = BTreeMap::<u32, usize>::new();
        for point in &band.points {
            let turn = seen.entry(point.minute).or_default();
            let sum = sums
                .entry((point.minute, *turn))
                .or_insert(Point { value: 0, ..*point });
            sum.value = sum.value.saturating_add(point.value);
            sum.line = sum.line.min(point.line);
            *turn += 1;
        }
    }

    Some(RawSeries {
        series: first.series.clone(),
        quantity: first.quantity,
        part: Part::Whole,
        points: sums.into_values().collect(),
        bands: BTreeMap::new(),
        demands: BTreeMap::new(),
        is_decided: first.is_decided,
    })
}

/// Makes summed energy primary, or asks whether it is.
fn apply_multiplier(total: &mut RawSeries, options: &ReadOptions) -> Option<Flag> {
    let ratio = total.series.multiplier.filter(|it| *it != Ratio::ONE)?;
    if options.side == Some(Side::Secondary) {
        for point in &mut total.points {
            point.value = multiplier::apply(point.value, Some(ratio));
        }
    }

    let text = tr!(
        "{0}: the bands may or may not include the multiplier; use --as primary or --as secondary",
        total.series.shown_title()
    );
    options.side.is_none().then(|| {
        Flag::blocking(FlagKind::Unexplained, text).offering([Answer::Primary, Answer::Secondary])
    })
}

/// Gives daily or monthly totals the energy of one band.
pub(super) fn attach(total: &mut RawSeries, band: usize, part: &RawSeries, options: &ReadOptions) {
    let ratio = total
        .series
        .multiplier
        .filter(|_| options.side == Some(Side::Secondary));
    for point in &part.points {
        let known = &mut total.bands.entry(point.minute).or_default()[band];
        if known.is_none() || options.repeated == DuplicatePolicy::Last {
            *known = Some(multiplier::apply(point.value, ratio));
        }
    }
}

/// Whether bands make up a total, apart from rounding.
pub(crate) fn add_up_to(bands: &[WattHours; 5], total: WattHours) -> bool {
    let sum = bands.iter().fold(0_i64, |sum, it| sum.saturating_add(it.0));
    bands.iter().all(|it| it.0 >= 0)
        && sum.abs_diff(total.0) <= ROUNDING_WH.max(total.0 / 100).unsigned_abs()
}
