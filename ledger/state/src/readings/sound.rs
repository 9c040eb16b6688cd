//! Checks the invariants of restored readings and estimates.

use super::{Readings, check_register, read};
use crate::readings::registers::Break;
use crate::registry::Registry;
use crate::rows::{RowError, require};
use crate::sound::{ENERGY_BOUND, Within as _};
use crate::table_number;
use wattle_formats::limits::GAP_INTERVALS_MAX;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::units::WattHours;

impl Readings {
    /// Checks that readings and breaks belong to registered meters, and that consecutive readings
    /// neither decrease nor exceed the bounds on energy and gap length.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let is_known = |meter: MeterId| registry.device(meter).is_some();
        let table = table_number::REGISTER_BREAKS;
        for ((meter, _), row) in self.breaks.iter() {
            let row: &Break = row;
            require(table, is_known(*meter), "refers to an unregistered meter")?;
            let ends = [row.last, row.start];
            let holds = ends.into_iter().all(|end| check_register(end).is_ok());
            let holds = holds && row.ratio.is_valid();
            require(
                table,
                holds,
                "has a reading or transformer ratio out of range",
            )?;
        }

        let table = table_number::READINGS;
        let mut before: Option<(MeterId, (DeliveryInterval, WattHours))> = None;
        for ((meter, interval), register) in self.registers.scan() {
            let read = (interval, register);
            let is_sound = check_register(register).is_ok();
            require(table, is_sound, "has a reading out of range")?;
            match before.filter(|(of, _)| *of == meter) {
                Some((_, low)) => {
                    let rise = self.breaks.of(meter).rise(low, read);
                    let holds = (0..=i128::from(ENERGY_BOUND) << 8).contains(&rise)
                        && interval.0 - low.0.0 <= GAP_INTERVALS_MAX;
                    require(
                        table,
                        holds,
                        "has a decreasing reading or is too far from the last reading",
                    )?;
                }
                None => require(table, is_known(meter), "refers to an unregistered meter")?,
            }
            before = Some((meter, read));
        }

        self.check_estimates(registry)
    }

    /// Checks that advances and gap estimates are in range and consistent with later readings.
    fn check_estimates(&self, registry: &Registry) -> Result<(), RowError> {
        let table = table_number::ADVANCES;
        let settled = self.estimates.settled().unwrap_or_default();
        for (id, advance) in self.estimates.advances() {
            let known =
                registry.meters().contains(id) && registry.points().contains(&advance.point);
            require(table, known, "refers to an unregistered meter or point")?;
            let energy = i128::from(advance.energy.0);
            let holds = (0..=ENERGY_BOUND).contains(&advance.energy.0)
                && advance.value.is_within(energy * i128::from(PRICE_MAX))
                && check_register(advance.register).is_ok();
            require(table, holds, "has an estimate out of range")?;
            let low = (advance.since, advance.register);
            let later = self.registers.place((*id, advance.since)).after().map(read);
            let holds = later.is_none_or(|high| {
                let rise = self.breaks.of(*id).rise(low, high);
                (0..=i128::from(ENERGY_BOUND) << 8).contains(&rise)
                    && high.0.0.saturating_sub(settled.0) <= GAP_INTERVALS_MAX
            });
            require(table, holds, "is followed by a lower or overdue reading")?;
        }

        let table = table_number::GAP_ENERGIES;
        for ((meter, _), energy) in self.estimates.energies() {
            let known = registry.meters().contains(&meter);
            let holds = known && (0..=ENERGY_BOUND).contains(&energy.0);
            require(
                table,
                holds,
                "has an invalid meter or energy value for a reading gap",
            )?;
        }
        Ok(())
    }
}
