//! Deprecated gap estimates, kept for programs written against earlier releases.

use crate::harness::profile::{MeterKind, ParkProfile, PointProfile};
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::MeteredEnergy;
use wattle_market::substitute::{Register, lookback, open_gap};
use wattle_market::units::WattHours;

/// A point's metered energy, with gaps estimated as in a park without the fairness rules. A meter
/// that the point does not have counts as zero.
#[deprecated(since = "0.2.0", note = "`replay` uses the ledger's estimates")]
#[must_use]
pub fn metered_energy(
    profile: &ParkProfile,
    point: &PointProfile,
    interval: DeliveryInterval,
) -> MeteredEnergy {
    let mut energy = MeteredEnergy {
        actual: true,
        ..MeteredEnergy::default()
    };
    for meter in profile.meters_of(point.point) {
        let (register, value) = match meter.meter {
            MeterKind::Load => (Register::Load, &mut energy.load),
            MeterKind::Pv => (Register::Generation, &mut energy.generation),
            MeterKind::Charge => (Register::Charge, &mut energy.charge),
            MeterKind::Discharge => (Register::Discharge, &mut energy.discharge),
        };
        if let Some(read) = meter.energy.get(&interval) {
            *value = *read;
        } else {
            let history: Vec<WattHours> = lookback(interval)
                .iter()
                .filter_map(|earlier| meter.energy.get(earlier).copied())
                .collect();
            *value = open_gap(register, &history, point.rated.of(meter.meter));
            energy.actual = false;
        }
    }
    energy
}
