//! Combines the meters of one point into its load, generation and battery flows.

use tr::tr;
use wattle_files::{Readings, Series};
use wattle_formats::registration::MeterKind::{
    self, Charge, Discharge, Export, Generation, Import, Load,
};
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::{LANDLORD, Park, Point};
use crate::client::failure::Failure;
use crate::client::meter_file;
use crate::operator::study::notes::{MeterName, Note, NoteKind};

/// Adds the point's notes to the park's, and marks the intervals in which any meter was read.
pub(super) fn point(
    meters: &[&Series],
    park: &mut Park,
    may_spread: bool,
    is_read: &mut [bool],
) -> Result<Point, Failure> {
    let has = |kind| meters.iter().any(|series| kind_of(series) == kind);
    // A load meter beside an export meter alone counts what the point imports.
    let is_connection = match has(Load) {
        true => has(Export) && !has(Generation),
        false => has(Import) || has(Export),
    };
    let mut point = Point::empty(LANDLORD, meters[0].point().1, park.len());
    let hides_solar = is_connection && has(Export) && !has(Generation);
    point
        .has_load
        .fill((has(Load) || has(Import)) && !hides_solar);
    point.has_generation.fill(has(Generation));

    for series in meters {
        let kind = kind_of(series);
        let is_skipped = match kind {
            Import => has(Load),
            Export => !is_connection,
            _ => false,
        };
        if is_skipped {
            park.notes.push(note(series, NoteKind::Skipped));
            continue;
        }
        if kind == Export && hides_solar {
            park.notes.push(note(series, NoteKind::ExportIsSolar));
        } else if kind == Import && has(Generation) && !has(Export) {
            park.notes.push(note(series, NoteKind::NoExportMeter));
        }
        let (energies, is_measured) = energies(series, park, may_spread, is_read)?;
        for (index, reading) in point.readings.iter_mut().enumerate() {
            let energy = energies[index];
            match kind {
                Load | Import => reading.load += energy,
                Export => reading.load -= energy,
                Generation => reading.generation += energy,
                Charge => reading.charge += energy,
                Discharge => reading.discharge += energy,
            }
            point.has_load[index] &= is_measured[index] || !(is_connection || kind == Load);
            point.has_generation[index] &= is_measured[index] || kind != Generation;
        }
    }
    // Until here, a connection's load is its net import. The net energy stays as it was metered.
    for reading in point.readings.iter_mut().filter(|_| is_connection) {
        let load = reading.load + reading.given() - reading.charge;
        reading.load = load.max(0);
        reading.generation -= load.min(0);
    }
    Ok(point)
}

fn kind_of(series: &Series) -> MeterKind {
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

/// A meter's energy in each interval, and whether that was measured at least hourly.
fn energies(
    series: &Series,
    park: &mut Park,
    may_spread: bool,
    is_read: &mut [bool],
) -> Result<(Vec<i64>, Vec<bool>), Failure> {
    let energies = series.energies().map_err(meter_file::failure)?;
    let step = match series.values.usual_step() {
        1 if may_spread => spread_step(&energies),
        step => step,
    };
    let is_hourly = step <= DeliveryInterval::PER_HOUR;
    let is_credit = matches!(kind_of(series), Generation | Discharge | Export);
    if step > 1 {
        let minutes = step * DeliveryInterval::LENGTH_MINUTES;
        let what = tr!(
            "{0} has a reading every {1} minutes",
            series.title(),
            minutes
        );
        // Spread evenly, its energy would be traded at night.
        if is_credit && !is_hourly {
            let skip = shown::argument(format!("skip={}", series.title()));
            let next = tr!(
                "provide hourly readings, or leave it out with --as {}",
                skip
            );
            return Err(Failure::usage(what, next));
        }
        if !may_spread {
            let next = tr!("use --as spread to divide the energy evenly among intervals");
            return Err(Failure::usage(what, next));
        }
        park.notes.push(note(series, NoteKind::Spread { minutes }));
    }

    let readings = energies.iter().filter(|(at, _)| park.period.contains(at));
    let readings: Vec<_> = readings.map(|(at, energy)| (at, energy.0)).collect();
    let mut is_measured = vec![false; park.len()];
    for (at, _) in &readings {
        let index = (at.0 - park.period.start.0) as usize;
        (is_measured[index], is_read[index]) = (is_hourly, true);
    }
    match (park.len() - readings.len(), is_credit) {
        (0, _) => {}
        (intervals, true) => park
            .notes
            .push(note(series, NoteKind::Missing { intervals })),
        (intervals, false) => park
            .notes
            .push(note(series, NoteKind::Estimated { intervals })),
    }
    let filled = wattle_files::with_estimates(kind_of(series), &readings, park.period.clone());
    Ok((filled.into_iter().map(|it| it.0).collect(), is_measured))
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
