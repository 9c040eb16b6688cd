//! Maps a file's series to the four meter kinds of a park profile.

use wattle_files::{MeterFile, Series};
use wattle_formats::registration::MeterKind as Register;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Map;

use super::ImportError;
use crate::harness::profile::MeterKind;

/// Names one meter: participant, building, kind. Sorted by point, then kind.
pub(super) type MeterKey = (String, String, MeterKind);

/// One meter's energy, sorted by interval.
pub(super) type Energies = Vec<(DeliveryInterval, i64)>;

/// The park's meters. Series of the same kind at one point are summed.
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
        // Import and export stand in for load and generation, unless the point meters those too.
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

/// The sum of two meters, for the intervals in which both have a value.
fn sum(first: &Energies, second: &Energies) -> Energies {
    let second: Map<DeliveryInterval, i64> = second.iter().copied().collect();
    let both = first.iter().filter_map(|(interval, energy)| {
        let other = second.get(interval)?;
        Some((*interval, energy + other))
    });
    both.collect()
}

/// The energy of each interval, derived from registers if necessary.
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
