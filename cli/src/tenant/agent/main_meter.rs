//! The park's load as the landlord's battery sees it: the main meter without the battery's flows.

use tr::tr;
use wattle_client::api::{MeasuredInterval, Registry};
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::plan::interval_energies;
use wattle_ordered::Map;

use crate::shared::client::park::Park;
use crate::shared::client::records::{if_available, registers};
use crate::shared::terminal::failure::{Exit, Failure};

/// The whole park's measured intervals.
pub(super) struct ParkLoad {
    /// Their stored energy is only that of the planned battery.
    pub(super) intervals: Vec<MeasuredInterval>,
    /// Without the battery's own readings, its flows look like load.
    pub(super) is_battery_metered: bool,
}

/// One meter's primary watt-hours, in the intervals that it measured.
struct Curve {
    kind: MeterKind,
    /// From here on, an interval without a value is unknown. Earlier ones count as zero.
    required_from: Option<DeliveryInterval>,
    energies: Map<DeliveryInterval, i64>,
}

/// Reads the intervals from `from` until `now`, for the battery at `point`.
pub(super) fn read(
    park: &Park<'_>,
    registry: &Registry,
    point: PointId,
    from: DeliveryInterval,
    now: DeliveryInterval,
) -> Result<ParkLoad, Failure> {
    if registry.boundary.is_empty() && registry.has_main_meter(now) {
        return Err(forbidden());
    }

    let imports = registry.boundary.iter();
    let imports = imports.filter(|meter| meter.kind == MeterKind::Import);
    let first = imports.map(|meter| meter.from).min().ok_or_else(|| {
        Failure::usage(
            tr!("the agent cannot see the park's load, because the park has no main meter"),
            tr!("register the main meter, or plan for this point alone with --serves point"),
        )
    })?;
    let from = from.max(first).min(now);
    let client = park.private_client(park.reader_key()?);
    let curve = |meter: MeterId, kind: MeterKind| -> Result<Curve, Failure> {
        let reported = if_available(registers(&client, meter, (from.minus(1), now)))?;
        let energies = interval_energies(&reported.ok_or_else(forbidden)?);
        let first = energies.keys().next().copied();
        Ok(Curve {
            kind,
            // Generation only divides the net load, so its gaps lose nothing.
            required_from: first.filter(|_| kind != MeterKind::Generation),
            energies,
        })
    };
    let mut curves = Vec::new();
    for meter in &registry.boundary {
        let mut main = curve(meter.id, meter.kind)?;
        if meter.kind == MeterKind::Import {
            main.required_from = Some(meter.from);
        }
        curves.push(main);
    }
    let is_battery = |kind| matches!(kind, MeterKind::Charge | MeterKind::Discharge);
    for meter in &registry.meters {
        if meter.kind == MeterKind::Generation || meter.point == point && is_battery(meter.kind) {
            curves.push(curve(meter.id, meter.kind)?);
        }
    }
    let all = (from.0..now.0).map(DeliveryInterval);
    let intervals = Vec::from_iter(all.filter_map(|at| measured(&curves, at)));
    if intervals.is_empty() {
        return Err(Failure::new(
            Exit::Failure,
            tr!(
                "the agent cannot see the park's load, because the main meter has no recent \
                 15-minute readings"
            ),
            tr!(
                "import its curve or connect it to a gateway, or plan for this point alone with \
                 --serves point"
            ),
        ));
    }
    // A meter that was installed within the last day need not have reported yet.
    let mut own = registry
        .meters
        .iter()
        .filter(|it| it.point == point && is_battery(it.kind));
    let is_new = own.any(|it| now < it.from.plus(DeliveryInterval::PER_DAY));
    let is_read = |kind| {
        curves
            .iter()
            .any(|it| it.kind == kind && (is_new || !it.energies.is_empty()))
    };
    Ok(ParkLoad {
        intervals,
        is_battery_metered: is_read(MeterKind::Charge) && is_read(MeterKind::Discharge),
    })
}

fn forbidden() -> Failure {
    Failure::usage(
        tr!("the agent cannot see the park's load, because this key may not read the main meter"),
        tr!(
            "use an office key with --key and --participant, or plan for this point alone with \
             --serves point"
        ),
    )
}

fn measured(curves: &[Curve], interval: DeliveryInterval) -> Option<MeasuredInterval> {
    let mut import = 0;
    let mut generation = 0;
    let mut stored = 0;
    for curve in curves {
        let is_required = curve.required_from.is_some_and(|from| from <= interval);
        let energy = curve.energies.get(&interval).copied();
        let energy = energy.or((!is_required).then_some(0))?;
        match curve.kind {
            MeterKind::Import | MeterKind::Load => import += energy,
            MeterKind::Export => import -= energy,
            MeterKind::Generation => generation += energy,
            MeterKind::Charge => stored += energy,
            MeterKind::Discharge => stored -= energy,
        }
    }
    // Export that no generation meter explains is generation all the same.
    let load = import + generation - stored;
    Some(MeasuredInterval {
        interval,
        load: WattHours(load.max(0)),
        generation: WattHours(generation - load.min(0)),
        stored: WattHours(stored),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn register_readings_convert_to_primary_energy_across_gaps_and_meter_changes() {
        use serde_json::json;

        let registers = [(9, 100), (10, 110), (12, 150), (13, 7), (14, 9)]
            .map(|(at, value)| json!({ "interval": at, "register": value }));
        let segment = |from, start, numerator| {
            json!({
                "from": from, "last": 0, "start": start, "numerator": numerator, "denominator": 5,
            })
        };
        let reported = json!({
            "meter": 1, "registers": registers, "latest": registers[4], "adds_up": false,
            "segments": [segment(9, 0, 400), segment(13, 4, 500)], "open_from": 0,
            "log": { "committed": 0, "sealed": 0 },
            "billing": {
                "reads": [], "energies": [{ "interval": 11, "energy": 55 }], "prorated": false,
            },
        });
        let energies = interval_energies(&serde_json::from_value(reported).unwrap());
        let energies = Vec::from_iter(energies.iter().map(|(at, energy)| (at.0, *energy)));
        assert_eq!(energies, [(10, 800), (11, 55), (13, 300), (14, 200)]);
    }
}
