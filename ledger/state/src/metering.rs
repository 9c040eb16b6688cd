//! Meter checks shared by the registry and the readings.

use wattle_formats::limits::REGISTER_MAX;
use wattle_formats::registration::{MeterKind, Metering};
use wattle_formats::rejection::Rejection;
use wattle_market::units::WattHours;

pub(crate) fn check_register(register: WattHours) -> Result<(), Rejection> {
    if !(0..REGISTER_MAX).contains(&register.0) {
        return Err(Rejection::RegisterInvalid);
    }
    Ok(())
}

/// Checks that a meter's kind is allowed by a point's metering arrangement.
pub(crate) fn check_metering(metering: Metering, kind: MeterKind) -> Result<(), Rejection> {
    let mismatch = match metering {
        Metering::LoadMeter => matches!(kind, MeterKind::Import | MeterKind::Export),
        Metering::ConnectionMeter => kind == MeterKind::Load,
    };
    if mismatch {
        return Err(Rejection::MeteringMismatch);
    }
    Ok(())
}
