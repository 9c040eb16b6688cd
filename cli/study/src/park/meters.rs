//! Turns the series of one point into its curves.

use std::ops::Range;
use std::rc::Rc;

use tr::tr;
use wattle_files::{Answer, FileError, Readings, Reason, Series, Values};
use wattle_formats::registration::MeterKind::{self, Discharge, Export, Generation, Import, Load};
use wattle_formats::registration::Ratio;
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::balance::sign;
use super::input::question;
use crate::notes::{MeterName, Note, NoteKind};
use crate::point::bands::StatedBands;
use crate::point::{Curve, DAY, Point, Shape, narrow};

/// Builds points, and collects what is known about their gaps.
pub(super) struct Builder {
    pub(super) period: Range<DeliveryInterval>,
    pub(super) may_spread: bool,
    /// How totals of consumption and of generation are divided.
    pub(super) load_shape: Shape,
    pub(super) solar_shape: Shape,
    /// The tariff's band in each interval, if those are known.
    pub(super) band_hours: Option<Rc<[u8]>>,
    pub(super) notes: Vec<Note>,
    /// Whether any meter was read in each interval.
    pub(super) is_read: Vec<bool>,
    /// The periods for which no meter has a total of consumption, as when a month's row is missing.
    pub(super) unlisted: Vec<Range<usize>>,
}

/// Whether a series has a value at least hourly.
pub(super) fn is_curve(series: &Series) -> bool {
    series.values.usual_step() <= DeliveryInterval::PER_HOUR
}

/// Whether a series has any time-of-use values.
pub(super) fn has_bands(series: &Series) -> bool {
    let mut totals = series.totals.iter().flat_map(|it| &it.periods);
    totals.any(|it| it.bands.is_some())
        || series
            .reads
            .iter()
            .any(|it| it.bands != [None; 5] || it.band_energy.is_some())
}

impl Builder {
    pub(super) fn point(&mut self, meters: &[&Series]) -> Result<Point, FileError> {
        let has = |kind| meters.iter().any(|series| kind_of(series) == kind);
        // Totals do not show how much load and generation coincide, but the grid meters do.
        let is_balance = has(Load)
            && if has(Generation) {
                (has(Import) || has(Export))
                    && meters
                        .iter()
                        .all(|it| !is_curve(it) || kind_of(it) == Generation)
            } else {
                has(Import) && has(Export)
            };
        // A load meter beside an export meter alone counts what the point imports.
        let is_connection = if has(Load) {
            is_balance || has(Export) && !has(Generation)
        } else {
            has(Import) || has(Export)
        };
        let mut point = Point {
            building: meters[0].point().1.to_owned(),
            is_connection,
            ..Point::default()
        };
        for series in meters {
            let kind = kind_of(series);
            if kind == Import && has(Load) && !is_balance || kind == Export && !is_connection {
                self.notes.push(note(series, NoteKind::Skipped));
                continue;
            }
            if kind == Export && !has(Generation) && !is_balance {
                self.notes.push(note(series, NoteKind::ExportIsSolar));
            } else if kind == Import && has(Generation) && !has(Export) && !has(Load) {
                self.notes.push(note(series, NoteKind::NoExportMeter));
            }
            let curve = if is_curve(series) {
                self.intervals(series)?
            } else {
                self.totals(series)
            };
            let is_import = kind == Load && is_connection && !is_balance;
            point
                .meters
                .push((if is_import { Import } else { kind }, curve));
        }
        if is_balance {
            self.replace_load(&mut point);
        }
        point.separate_directions(None);
        Ok(point)
    }

    /// Removes a balance's load, and derives from it the flow that has no meter.
    fn replace_load(&self, point: &mut Point) {
        let missing = [Import, Export, Generation]
            .into_iter()
            .find(|it| !point.has(*it));
        if let Some((missing, load)) = missing.zip(point.curve(Load)) {
            let curve = load.derive_alike(&self.shape(missing), |span| {
                let terms = point.meters.iter();
                let rest: i64 = terms.map(|it| sign(it.0) * it.1.sum(span.clone())).sum();
                -sign(missing) * rest
            });
            point.meters.push((missing, curve));
        }
        point.meters.retain(|(kind, _)| *kind != Load);
    }

    /// The shape by which a meter's totals are divided.
    fn shape(&self, kind: MeterKind) -> Shape {
        match kind {
            Generation | Export => self.solar_shape.clone(),
            _ => self.load_shape.clone(),
        }
    }

    /// A meter that is missing for most of the period would be mostly an estimate, or a gap. An
    /// export is left out, because some files list it only when there is one.
    pub(super) fn check_each_coverage(&self, all: &[Series]) -> Result<(), Reason> {
        let short = all.iter().filter(|it| kind_of(it) != Export);
        let mut short = short
            .map(|it| (it, self.covered_intervals(it)))
            .filter(|(_, covered)| 2 * covered < self.is_read.len());
        let Some((series, covered)) = short.next() else {
            return Ok(());
        };
        let days = |intervals: usize| shown::decimal(intervals as i128, DAY as i128, 1);
        Err(Reason::Header(tr!(
            "{0} covers only {1} of the {2} days; add its other files, join files with --as \
             FILE:name=METER, leave it out with {3}, or accept the gap with --yes",
            series.shown_title(),
            days(covered),
            days(self.is_read.len()),
            shown::option("as", format!("skip={}", series.title()))
        )))
    }

    /// The number of the period's intervals for which a series has energy.
    fn covered_intervals(&self, series: &Series) -> usize {
        let length = |first, last: DeliveryInterval| self.index(last.next()) - self.index(first);
        match (&series.totals, &series.values) {
            (Some(totals), _) => totals
                .periods
                .iter()
                .map(|it| length(it.first, it.last))
                .sum(),
            (None, Values::Energy(all)) => all.iter().map(|(at, _)| length(at, at)).sum(),
            (None, Values::Register(all)) => {
                let ends = all.first().zip(all.last());
                ends.map_or(0, |(first, last)| length(first.next(), last))
            }
        }
    }

    fn intervals(&mut self, series: &Series) -> Result<Curve, FileError> {
        let energies = series.energies()?;
        let step = match series.values.usual_step() {
            1 if self.may_spread => spread_step(&energies),
            step => step,
        };
        if step > 1 {
            let minutes = step * DeliveryInterval::LENGTH_MINUTES;
            if !self.may_spread {
                let what = tr!(
                    "{0} has a reading every {1} minutes",
                    series.shown_title(),
                    minutes
                );
                return Err(question(what, &[Answer::Spread]));
            }
            self.notes.push(note(series, NoteKind::Spread { minutes }));
        }
        let readings = energies.iter().filter(|(at, _)| self.period.contains(at));
        let readings: Vec<_> = readings.map(|(at, energy)| (at, energy.0)).collect();
        let mut is_measured = vec![false; self.is_read.len()];
        for (at, _) in &readings {
            let index = self.index(*at);
            (is_measured[index], self.is_read[index]) = (step <= DeliveryInterval::PER_HOUR, true);
        }
        match (self.is_read.len() - readings.len(), kind_of(series)) {
            (0, _) => {}
            (intervals, Generation | Discharge | Export) => self
                .notes
                .push(note(series, NoteKind::Missing { intervals })),
            (intervals, _) => self
                .notes
                .push(note(series, NoteKind::Estimated { intervals })),
        }
        let filled = wattle_files::with_estimates(kind_of(series), &readings, self.period.clone());
        Ok(Curve::Intervals(
            filled.iter().map(|it| narrow(it.0)).collect(),
            is_measured.into(),
        ))
    }

    /// A span that reaches beyond the period counts pro rata.
    fn spans(&self, series: &Series) -> Vec<(Range<usize>, i64)> {
        let registers = series.values.readings();
        let ratio = series.multiplier.unwrap_or(Ratio::ONE);
        // The running sum of totals also stands still where the file lists nothing.
        let is_listed = |last: DeliveryInterval| {
            let totals = series.totals.as_ref();
            totals.is_none_or(|all| {
                all.periods
                    .binary_search_by_key(&last, |it| it.last)
                    .is_ok()
            })
        };

        let mut spans = Vec::new();
        for ((from, before), (until, after)) in registers.iter().zip(registers.iter().skip(1)) {
            let span = self.index(from.next())..self.index(until.next());
            if before <= after && is_listed(until) && !span.is_empty() {
                let energy = i128::from(after.0 - before.0)
                    * i128::from(ratio.numerator)
                    * span.len() as i128;
                let energy =
                    energy / (i128::from(ratio.denominator) * i128::from(until.0 - from.0));

                spans.push((span, energy.min(1 << 46) as i64));
            }
        }
        spans
    }

    pub(super) fn find_unlisted(&mut self, all: &[Series]) {
        let mut is_listed = vec![false; self.is_read.len()];
        for series in all
            .iter()
            .filter(|it| !is_curve(it) && matches!(kind_of(it), Load | Import))
        {
            self.spans(series)
                .into_iter()
                .for_each(|(span, _)| is_listed[span].fill(true));
        }
        let mut start = 0;
        for run in is_listed.chunk_by(bool::eq) {
            self.unlisted
                .extend((!run[0]).then_some(start..start + run.len()));
            start += run.len();
        }
    }

    /// A period that the whole list lacks gets the meter's average. One that only this meter lacks
    /// is taken as a vacancy.
    fn totals(&mut self, series: &Series) -> Curve {
        let mut spans = self.spans(series);
        spans
            .iter()
            .for_each(|(span, _)| self.is_read[span.clone()].fill(true));
        let length =
            |spans: &[(Range<usize>, i64)]| spans.iter().map(|it| it.0.len()).sum::<usize>();
        let read = length(&spans);
        let energy = spans.iter().map(|it| it.1).sum::<i64>();
        if read > 0 && !self.unlisted.is_empty() && matches!(kind_of(series), Load | Import) {
            let average =
                |span: &Range<usize>| (energy as f64 * span.len() as f64 / read as f64) as i64;
            spans.extend(
                self.unlisted
                    .iter()
                    .map(|it| (it.clone(), average(it).min(1 << 46))),
            );
            spans.sort_by_key(|it| it.0.start);
            self.notes.push(note(
                series,
                NoteKind::Averaged {
                    intervals: length(&spans) - read,
                },
            ));
        }
        let intervals = self.is_read.len() - length(&spans);
        self.notes
            .extend((intervals > 0).then(|| note(series, NoteKind::Missing { intervals })));
        Curve::Totals(spans.into(), self.shape_with_bands(series))
    }

    fn shape_with_bands(&mut self, series: &Series) -> Shape {
        let shape = self.shape(kind_of(series));
        if !has_bands(series) {
            return shape;
        }

        let periods = series
            .periods()
            .into_iter()
            .filter_map(|it| Some((self.index(it.first)..self.index(it.last.next()), it.bands?)));
        let periods = Vec::from_iter(periods);
        let Some(hours) = self.band_hours.clone().filter(|_| !periods.is_empty()) else {
            self.notes.push(note(series, NoteKind::BandsLeftOut));
            return shape;
        };

        self.notes.push(note(series, NoteKind::ShapedByBands));
        shape.with_bands(Rc::new(StatedBands { hours, periods }))
    }

    fn index(&self, at: DeliveryInterval) -> usize {
        (at.clamp(self.period.start, self.period.end).0 - self.period.start.0) as usize
    }
}

pub(super) fn kind_of(series: &Series) -> MeterKind {
    series.kind.unwrap_or(Load)
}

fn note(series: &Series, kind: NoteKind) -> Note {
    let (participant, building) = series.point();
    let meter = Some(MeterName {
        participant: participant.to_owned(),
        building: building.to_owned(),
        measures: kind_of(series),
    });
    Note { meter, kind }
}

/// The intervals over which the reader has divided each value: a day, an hour, half an hour or one.
fn spread_step(energies: &Readings) -> u64 {
    let pairs = energies.iter().zip(energies.iter().skip(1));
    // The parts of one value differ by at most a watt-hour.
    let changes = pairs.filter(|(before, after)| before.1.0.abs_diff(after.1.0) > 1);
    let changes: Vec<u64> = changes.map(|(_, (at, _))| at.0).collect();
    let fits = |step: &u64| {
        changes.len() > 2
            && changes
                .iter()
                .all(|at| (at - changes[0]).is_multiple_of(*step))
    };
    let steps = [DeliveryInterval::PER_DAY, DeliveryInterval::PER_HOUR, 2];
    steps.into_iter().find(fits).unwrap_or(1)
}
