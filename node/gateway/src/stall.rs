//! Checks each energy counter against its own power.

use std::collections::BTreeMap;

use wattle_devices::{Direction, Register, Snapshot};
use wattle_market::interval::Timestamp;

const HOUR_MS: u128 = 3_600_000;
/// A counter has stopped if it misses this much energy, over at least [`STALL_MS`].
const STALL_WH: i64 = 2_000;
const STALL_MS: u64 = 600_000;

/// What a counter's power says about it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Plausible,
    /// It stands still while power flows in its direction.
    Stalled,
    /// It counts what the stalled counter of the opposite direction misses, since this time.
    Swapped(Timestamp),
}

/// A period in which power has flowed in a counter's direction without moving it.
#[derive(Debug, Clone, Copy)]
struct Standstill {
    since: Timestamp,
    total_wh: i64,
    least_w: u64,
    /// The opposite counter at the start.
    opposite_wh: Option<i64>,
    has_stopped: bool,
}

#[derive(Debug, Default)]
pub(crate) struct StallCheck(BTreeMap<Direction, Standstill>);

impl StallCheck {
    /// Takes a snapshot. `sign` is -1 if the configuration reverses the device's grid power.
    pub(crate) fn observe(&mut self, now: Timestamp, shown: &Snapshot, sign: i64) {
        for register in &shown.registers {
            let (direction, total_wh) = (register.direction, register.energy.0);
            let watts = own_power(shown, direction, sign);
            let standstill = self
                .0
                .remove(&direction)
                .filter(|it| it.total_wh == total_wh);
            let standstill = match watts {
                // A read of the totals alone has no power.
                None => standstill,
                Some(..=0) => None,
                Some(watts) => {
                    let opposite = opposite(direction).and_then(|other| shown.register(other));
                    let fresh = Standstill {
                        since: now,
                        total_wh,
                        least_w: u64::MAX,
                        opposite_wh: opposite.map(|other| other.energy.0),
                        has_stopped: false,
                    };
                    Some(standstill.unwrap_or(fresh).extend(now, watts, register))
                }
            };
            self.0.extend(standstill.map(|it| (direction, it)));
        }
    }

    pub(crate) fn verdict(&self, register: &Register) -> Verdict {
        let stopped = |direction| self.0.get(&direction).filter(|it| it.has_stopped);
        let has_advanced = |other: &&Standstill| {
            other
                .opposite_wh
                .is_some_and(|start| register.energy.0.saturating_sub(start) > STALL_WH)
        };
        match opposite(register.direction)
            .and_then(stopped)
            .filter(has_advanced)
        {
            Some(other) => Verdict::Swapped(other.since),
            None if stopped(register.direction).is_some() => Verdict::Stalled,
            None => Verdict::Plausible,
        }
    }
}

impl Standstill {
    fn extend(self, now: Timestamp, watts: i64, register: &Register) -> Standstill {
        let least_w = self.least_w.min(watts.unsigned_abs());
        let elapsed = now.0.saturating_sub(self.since.0);
        let limit = STALL_WH
            .max(register.resolution_wh.saturating_mul(3))
            .unsigned_abs();
        let missed = u128::from(least_w) * u128::from(elapsed) / HOUR_MS;
        Standstill {
            least_w,
            has_stopped: elapsed >= STALL_MS && missed > limit.into(),
            ..self
        }
    }
}

fn opposite(direction: Direction) -> Option<Direction> {
    match direction {
        Direction::Import => Some(Direction::Export),
        Direction::Export => Some(Direction::Import),
        _ => None,
    }
}

/// The power in a counter's direction, if the device measures it at the same place.
pub(crate) fn own_power(shown: &Snapshot, direction: Direction, sign: i64) -> Option<i64> {
    let has = |direction| shown.register(direction).is_some();
    let has_battery = shown.battery.is_some() || has(Direction::Discharge);
    // An inverter's own power says nothing about the grid connection.
    let grid = shown
        .grid_w
        .or(shown.power_w.filter(|_| !has(Direction::Generation)));
    let battery = shown.battery.and_then(|battery| battery.power_w);
    match direction {
        Direction::Import => grid?.checked_mul(sign),
        Direction::Export => grid?.checked_mul(-sign),
        Direction::Generation if !has_battery => shown.power_w?.checked_neg(),
        Direction::Charge => battery,
        Direction::Discharge => battery?.checked_neg(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use wattle_market::units::WattHours;

    use super::*;

    /// The verdicts on import and export after ten minutes of grid power, while solar energy flows.
    fn verdicts(grid_w: i64, advance_wh: [i64; 2]) -> [Verdict; 2] {
        let (mut check, mut shown) = (StallCheck::default(), Snapshot::default());
        shown.grid_w = Some(grid_w);
        for step in 0..2 {
            let directions = [Direction::Import, Direction::Export, Direction::Generation];
            let totals = directions
                .into_iter()
                .zip(advance_wh.into_iter().chain([500]));
            shown.registers = totals
                .map(|(it, wh)| Register::new(it, WattHours(wh * step)))
                .collect();
            check.observe(Timestamp(step.cast_unsigned() * STALL_MS), &shown, 1);
        }
        [0, 1].map(|at| check.verdict(&shown.registers[at]))
    }

    #[test]
    fn each_counter_must_follow_its_own_power() {
        use Verdict::{Plausible, Stalled, Swapped};
        assert_eq!(verdicts(40_000, [6_667, 0]), [Plausible, Plausible]);
        assert_eq!(verdicts(0, [0, 0]), [Plausible, Plausible]);
        assert_eq!(verdicts(40_000, [0, 0]), [Stalled, Plausible]);
        assert_eq!(verdicts(-40_000, [0, 0]), [Plausible, Stalled]);
        assert_eq!(
            verdicts(40_000, [0, 6_667]),
            [Stalled, Swapped(Timestamp(0))]
        );
    }
}
