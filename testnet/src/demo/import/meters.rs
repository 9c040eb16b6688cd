//! From the series of a file to the four kinds of meters that a park here has.

use wattle_files::{MeterFile, Series};
use wattle_formats::registration::MeterKind as Register;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Map;

use super::ImportError;
use crate::harness::profile::MeterKind;

/// Names one meter: participant, building, kind. Sorted by point, then kind.
pub(super) type MeterKey = (String, String, MeterKind);

/// The energies of one meter by interval, rising.
pub(super) type Energies = Vec<(DeliveryInterval, i64)>;

/// The meters of a park. Several of one kind at one point are one.
pub(super) fn meters(
    file: MeterFile,
    spread: bool,
    notes: &mut Vec<String>,
) -> Result<Map<MeterKey, Energies>, ImportError> {
    if file
        .series
        .iter()
        .any(|series| series.participant.is_none())
    {
        let stands_for = "some meters have no participant in the file, so their building or \
             name is used instead";
        notes.push(stands_for.to_owned());
    }
    let points: Vec<(String, String)> = file.series.iter().map(point).collect();
    let kinds: Vec<Option<Register>> = file.series.iter().map(|series| series.kind).collect();
    let has = |point: &(String, String), kind: Register| {
        let mut all = points.iter().zip(&kinds);
        all.any(|(other, other_kind)| other == point && *other_kind == Some(kind))
    };
    let mut meters: Map<MeterKey, Energies> = Map::new();
    for (place, series) in file.series.into_iter().enumerate() {
        let point = &points[place];
        // What crosses the connection is what load and generation leave of each other.
        let (kind, other) = match series.kind {
            Some(Register::Load) | None => (MeterKind::Load, None),
            Some(Register::Import) => (MeterKind::Load, Some(Register::Load)),
            Some(Register::Generation) => (MeterKind::Pv, None),
            Some(Register::Export) => (MeterKind::Pv, Some(Register::Generation)),
            Some(Register::Charge) => (MeterKind::Charge, None),
            Some(Register::Discharge) => (MeterKind::Discharge, None),
        };
        if other.is_some_and(|other| has(point, other)) {
            notes.push(format!(
                "{}: skipped, because the point also has a {kind} meter",
                series.title()
            ));
            continue;
        }
        let energies = energies(&series, spread)?;
        let (participant, building) = point.clone();
        let key = (participant, building, kind);
        match meters.get_mut(&key) {
            Some(known) => *known = sum(known, &energies),
            None => {
                meters.insert(key, energies);
            }
        }
    }
    Ok(meters)
}

fn point(series: &Series) -> (String, String) {
    let (participant, building) = series.point();
    (participant.to_owned(), building.to_owned())
}

/// Energies of two meters together, where both were read.
fn sum(first: &Energies, second: &Energies) -> Energies {
    let second: Map<DeliveryInterval, i64> = second.iter().copied().collect();
    let both = first.iter().filter_map(|(interval, energy)| {
        let other = second.get(interval)?;
        Some((*interval, energy + other))
    });
    both.collect()
}

/// The energy of each interval, also where the file has registers.
fn energies(series: &Series, spread: bool) -> Result<Energies, ImportError> {
    let step = series.values.usual_step();
    if step > 1 && !spread {
        return Err(ImportError::Sparse {
            meter: series.title(),
            minutes: step * DeliveryInterval::LENGTH_MINUTES,
        });
    }
    let energies = series.energies()?;
    Ok(energies.iter().map(|(at, wh)| (at, wh.0)).collect())
}
