//! The simulated inverter's battery. It follows commands, and otherwise charges from the surplus.
//! An outage has no sun, so the battery then supplies the building alone.

use std::path::PathBuf;
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use wattle_devices::simulated::Writes;
use wattle_devices::{Battery, Direction, GridState, Snapshot};
use wattle_market::units::WattHours;

const CAPACITY_WH: f64 = 200_000.0;
const POWER_W: i64 = 60_000;
/// The power exported while the battery is idle.
const LEFT_W: i64 = 15_230;
/// The load that stays on in an outage.
const BACKUP_LOAD_W: i64 = 20_000;
/// The inverter's own backup level, in percent.
const BACKUP_LEVEL: u8 = 10;

/// The registers to which the profile `huawei-sun2000` writes battery commands.
const MINUTES: u16 = 47_083;
const DIRECTION_REGISTER: u16 = 47_100;
const CHARGE_W: u16 = 47_247;
const DISCHARGE_W: u16 = 47_249;

pub(super) struct Storage {
    writes: OnceLock<Writes>,
    /// The grid is down while this file exists.
    outage_file: Option<PathBuf>,
    totals: Mutex<Totals>,
}

/// What supplies the building, or why nothing does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Supply {
    Grid,
    Battery,
    Blocked,
    Empty,
}

/// The stored energy, and the sums since the start.
#[derive(Clone, Copy)]
struct Totals {
    at: Instant,
    held_wh: f64,
    imported_wh: f64,
    exported_wh: f64,
    outage_hours: f64,
}

impl Storage {
    /// A battery that is half full.
    pub(super) fn new(outage_file: Option<PathBuf>) -> Storage {
        Storage {
            writes: OnceLock::new(),
            outage_file,
            totals: Mutex::new(Totals {
                at: Instant::now(),
                held_wh: CAPACITY_WH / 2.0,
                imported_wh: 0.0,
                exported_wh: 0.0,
                outage_hours: 0.0,
            }),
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

    fn has_grid(&self) -> bool {
        !self.outage_file.as_ref().is_some_and(|file| file.exists())
    }

    /// What supplies the building now.
    pub(super) fn supply(&self) -> Supply {
        self.advance().0
    }

    /// Brings the totals up to date, and returns them with the supply and the battery's power.
    fn advance(&self) -> (Supply, i64, Totals) {
        let mut totals = self.totals.lock().unwrap_or_else(PoisonError::into_inner);
        let has_grid = self.has_grid();
        let (supply, power) = dispatch(has_grid, self.commanded_power(), totals.held_wh);

        let hours = totals.at.elapsed().as_secs_f64() / 3_600.0;
        totals.at = Instant::now();
        totals.held_wh = (totals.held_wh + power as f64 * hours).clamp(0.0, CAPACITY_WH);
        if has_grid {
            totals.imported_wh += (power - LEFT_W).max(0) as f64 * hours;
            totals.exported_wh += (LEFT_W - power).max(0) as f64 * hours;
        } else {
            totals.outage_hours += hours;
        }
        (supply, power, *totals)
    }

    /// Adds the battery and the grid to what the inverter shows.
    pub(super) fn show(&self, shown: &mut Snapshot) {
        let (supply, power, totals) = self.advance();
        let mut battery = Battery::new((100.0 * totals.held_wh / CAPACITY_WH) as u8);
        battery.capacity = Some(WattHours(CAPACITY_WH as i64));
        battery.power_w = Some(power);
        battery.backup_level = Some(BACKUP_LEVEL);
        shown.battery = Some(battery);

        let lost_wh = shown.power_w.unwrap_or(0).abs() as f64 * totals.outage_hours;
        for register in &mut shown.registers {
            match register.direction {
                Direction::Import => register.energy.0 += totals.imported_wh as i64,
                Direction::Export => register.energy.0 += totals.exported_wh as i64,
                Direction::Generation => register.energy.0 -= lost_wh as i64,
                _ => {}
            }
        }

        if supply == Supply::Grid {
            shown.grid_state = Some(GridState::Connected);
            shown.grid_w = Some(power - LEFT_W);
        } else {
            shown.grid_state = Some(GridState::OffGrid);
            shown.grid_w = Some(0);
            shown.power_w = Some(power);
        }
    }
}

impl Supply {
    /// Announces a change to this supply.
    pub(super) fn text(self) -> &'static str {
        match self {
            Supply::Grid => "The grid is back.",
            Supply::Battery => "The grid is down, and the battery supplies the building.",
            Supply::Blocked => "The building is dark, because the battery still obeys a command.",
            Supply::Empty => "The building is dark, because the battery is empty.",
        }
    }
}

/// The supply and the battery's power. Without the grid, any command but a sufficient discharge
/// leaves the building dark, as on some real inverters.
fn dispatch(has_grid: bool, commanded_w: Option<i64>, held_wh: f64) -> (Supply, i64) {
    if has_grid {
        let wanted = commanded_w.unwrap_or(LEFT_W).clamp(-POWER_W, POWER_W);
        let is_at_end = wanted > 0 && held_wh >= CAPACITY_WH || wanted < 0 && held_wh <= 0.0;
        (Supply::Grid, if is_at_end { 0 } else { wanted })
    } else if held_wh <= 0.0 {
        (Supply::Empty, 0)
    } else if commanded_w.is_some_and(|watts| watts > -BACKUP_LOAD_W) {
        (Supply::Blocked, 0)
    } else {
        (Supply::Battery, -BACKUP_LOAD_W)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn standing_command_leaves_the_building_dark_in_an_outage() {
        for watts in [60_000, 0, -5_000] {
            assert_eq!(dispatch(true, Some(watts), 1e5), (Supply::Grid, watts));
            assert_eq!(dispatch(false, Some(watts), 1e5), (Supply::Blocked, 0));
        }
        assert_eq!(dispatch(false, None, 1e5), (Supply::Battery, -20_000));
        assert_eq!(dispatch(false, None, 0.0), (Supply::Empty, 0));
    }
}
