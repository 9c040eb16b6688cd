//! The simulated inverter's battery. It follows commands, and otherwise charges from the surplus.

use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use wattle_devices::simulated::Writes;
use wattle_devices::{Battery, Direction, Snapshot};
use wattle_market::units::WattHours;

const CAPACITY_WH: f64 = 200_000.0;
const POWER_W: i64 = 60_000;
/// The power exported while the battery is idle.
const LEFT_W: i64 = 15_230;

/// The registers to which the profile `huawei-sun2000` writes battery commands.
const MINUTES: u16 = 47_083;
const DIRECTION_REGISTER: u16 = 47_100;
const CHARGE_W: u16 = 47_247;
const DISCHARGE_W: u16 = 47_249;

pub(super) struct Storage {
    writes: OnceLock<Writes>,
    /// The stored energy in watt-hours, and when it was last updated.
    held: Mutex<(f64, Instant)>,
    /// The energy imported and exported since the start, in watt-hours.
    exchanged: Mutex<(f64, f64)>,
}

impl Storage {
    /// A battery that is half full.
    pub(super) fn new() -> Storage {
        Storage {
            writes: OnceLock::new(),
            exchanged: Mutex::default(),
            held: Mutex::new((CAPACITY_WH / 2.0, Instant::now())),
        }
    }

    /// Makes the battery follow the commands written to these registers.
    pub(super) fn follow_commands(&self, writes: Writes) {
        // It belongs to one inverter only.
        let _first = self.writes.set(writes);
    }

    /// The commanded power, until the command expires.
    fn commanded_power(&self) -> Option<i64> {
        let writes = self.writes.get()?;
        let number = |first, count| {
            let words = writes.words(first, count)?;
            let number = words
                .iter()
                .fold(0, |number, word| number << 16 | i64::from(*word));
            Some(number)
        };
        let minutes = u64::try_from(number(MINUTES, 1)?).ok()?;
        if writes.rest() > Duration::from_secs(60 * minutes) {
            return None;
        }
        match number(DIRECTION_REGISTER, 1)? {
            1 => number(CHARGE_W, 2),
            2 => number(DISCHARGE_W, 2).map(|watts| -watts),
            _ => None,
        }
    }

    /// Adds the battery to what the inverter shows.
    pub(super) fn show(&self, shown: &mut Snapshot) {
        let mut held = self.held.lock().unwrap_or_else(PoisonError::into_inner);
        let (before, at) = *held;
        let wanted = self
            .commanded_power()
            .unwrap_or(LEFT_W)
            .clamp(-POWER_W, POWER_W);
        let is_at_end = wanted > 0 && before >= CAPACITY_WH || wanted < 0 && before <= 0.0;
        let power = if is_at_end { 0 } else { wanted };
        let hours = at.elapsed().as_secs_f64() / 3_600.0;
        let now = (before + power as f64 * hours).clamp(0.0, CAPACITY_WH);
        *held = (now, Instant::now());
        let mut battery = Battery::new((100.0 * now / CAPACITY_WH) as u8);
        battery.capacity = Some(WattHours(CAPACITY_WH as i64));
        battery.power_w = Some(power);
        shown.battery = Some(battery);
        shown.grid_w = Some(power - LEFT_W);
        let mut exchanged = self
            .exchanged
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        exchanged.0 += (power - LEFT_W).max(0) as f64 * hours;
        exchanged.1 += (LEFT_W - power).max(0) as f64 * hours;
        for register in &mut shown.registers {
            match register.direction {
                Direction::Import => register.energy.0 += exchanged.0 as i64,
                Direction::Export => register.energy.0 += exchanged.1 as i64,
                _ => {}
            }
        }
    }
}
