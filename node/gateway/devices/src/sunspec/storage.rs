//! The DC side of a SunSpec hybrid, which supplies the battery power that model 124 omits.

use wattle_market::units::WattHours;

use super::SunSpec;
use crate::battery::Battery;
use crate::error::DeviceError;
use crate::modbus::Bus;
use crate::number::text;
use crate::profile::RegisterTable;
use crate::snapshot::{Basis, Direction, Register, Snapshot};

/// The model with one module for each DC input.
pub(super) const MPPT: u16 = 160;
/// The battery base model.
pub(super) const BATTERY: u16 = 802;
/// The header and five modules of model 160, so that no value spans two requests.
const REQUEST_WORDS: u16 = 110;
const MODEL_WORDS_MAX: u16 = 8 * REQUEST_WORDS;

impl SunSpec {
    pub(super) async fn read_storage(
        &self,
        bus: &mut Bus,
        snapshot: &mut Snapshot,
    ) -> Result<(), DeviceError> {
        if self.reads_pv_input {
            snapshot
                .registers
                .retain(|register| register.direction != Direction::Generation);
        }
        for &(id, at, length) in &self.storage {
            let size = (length + 2).min(MODEL_WORDS_MAX);
            let mut words = Vec::new();
            for offset in (0..size).step_by(REQUEST_WORDS.into()) {
                let count = REQUEST_WORDS.min(size - offset);
                match bus
                    .words(self.unit, RegisterTable::Holding, at + offset, count)
                    .await
                {
                    Err(DeviceError::Refused { .. }) => break,
                    part => words.extend(part?),
                }
            }
            let is_whole = words.len() == usize::from(length) + 2 && words[0] == id;
            match id {
                MPPT if is_whole && size >= 10 => modules(&words, self.reads_pv_input, snapshot),
                BATTERY if is_whole && size >= 64 => battery(&words, snapshot),
                _ => {}
            }
        }
        Ok(())
    }
}

fn scaled(raw: i64, factor: u16) -> Option<i64> {
    let power = factor as i16;
    let ten = 10_i64.checked_pow(power.unsigned_abs().into())?;
    if power < 0 {
        Some(raw / ten)
    } else {
        raw.checked_mul(ten)
    }
}

fn unsigned(raw: u16, factor: u16) -> Option<i64> {
    scaled(raw.into(), factor).filter(|_| raw != u16::MAX)
}

/// Fronius lists the battery as two modules named `StCha` and `StDisCha`. Without these names, a
/// battery cannot be distinguished from a solar string.
fn modules(words: &[u16], reads_pv_input: bool, snapshot: &mut Snapshot) {
    let role = |module: &[u16]| match text(&module[1..9]).to_lowercase() {
        name if name.starts_with("stcha") => Direction::Charge,
        name if name.starts_with("stdischa") => Direction::Discharge,
        _ => Direction::Generation,
    };
    let sum = |direction, value: &dyn Fn(&[u16]) -> Option<i64>| {
        let (modules, _) = words[10..].as_chunks::<20>();
        modules
            .iter()
            .map(<[u16; 20]>::as_slice)
            .filter(|module| role(module) == direction)
            .map(value)
            .reduce(|one, other| one?.checked_add(other?))
            .flatten()
    };
    if sum(Direction::Discharge, &|_| Some(0)).is_none() {
        return;
    }
    let power = |direction| sum(direction, &|module| unsigned(module[11], words[4]));
    if let Some(battery) = &mut snapshot.battery {
        let flows = power(Direction::Charge).zip(power(Direction::Discharge));
        battery.power_w = flows
            .map(|(charge, discharge)| charge - discharge)
            .or(battery.power_w);
    }
    let energy = |module: &[u16]| {
        let raw = u32::from(module[12]) << 16 | u32::from(module[13]);
        scaled(raw.into(), words[5]).filter(|_| raw != u32::MAX)
    };
    let solar = reads_pv_input.then_some(Direction::Generation);
    for direction in solar
        .into_iter()
        .chain([Direction::Charge, Direction::Discharge])
    {
        if let Some(total) = sum(direction, &energy).filter(|total| *total > 0) {
            let mut register = Register::new(direction, WattHours(total));
            register.resolution_wh = scaled(1, words[5]).unwrap_or(1).max(1);
            if direction == Direction::Generation {
                register.basis = Basis::PvInput;
            }
            snapshot.registers.push(register);
        }
    }
}

/// The model does not define the sign of `W`, so the direction comes from `ChaSt`.
fn battery(words: &[u16], snapshot: &mut Snapshot) {
    let level = unsigned(words[11], words[56]).map(|level| Battery::new(level.min(100) as u8));
    snapshot.battery = snapshot.battery.or(level);
    let Some(battery) = &mut snapshot.battery else {
        return;
    };
    battery.capacity = unsigned(words[3], words[53])
        .filter(|wh| *wh > 0)
        .map(WattHours);
    let size = scaled(i64::from(words[47] as i16).abs(), words[63]);
    let size = size.filter(|_| words[47] != 0x8000);
    battery.power_w = battery.power_w.or(match words[16] {
        3 => size.map(|watts| -watts),
        4 => size,
        // Off, empty, full or holding.
        1 | 2 | 5 | 6 => Some(0),
        _ => size.filter(|watts| *watts == 0),
    });
}
