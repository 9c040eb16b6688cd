//! Whether a battery may rely on a device's grid power.

use wattle_devices::{Direction, Snapshot};
use wattle_market::interval::{DeliveryInterval, Timestamp};

use super::Window;

const WINDOW_MIN_MS: u64 = 10_000;
/// Once power is verified, longer windows keep brief peaks from raising an alarm.
const VERIFIED_WINDOW_MS: u64 = 60_000;
const WINDOW_MAX_MS: u64 = DeliveryInterval::LENGTH_MS;
/// Counter steps that make a comparison meaningful.
const STEPS_MIN: f64 = 8.0;
/// Power at the grid connection, on the primary side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GridPower {
    Unknown,
    Watts(i64),
    Contradicted,
}

/// Verifies the sign and scale of grid power before it is used for control.
#[derive(Debug, Default)]
pub(crate) struct ControlGuard {
    window: Option<Window>,
    /// Whether it began when the counter changed, so that its first value was current.
    is_aligned: bool,
    previous_wh: Option<i64>,
    is_verified: bool,
    failures: u32,
}

impl ControlGuard {
    /// Takes the primary power and the ratio that applies to the snapshot's counters.
    pub(crate) fn check(
        &mut self,
        now: Timestamp,
        watts: i64,
        shown: &Snapshot,
        ratio: f64,
    ) -> GridPower {
        let [import, export] =
            [Direction::Import, Direction::Export].map(|one| shown.register(one));
        let Some(import) = import.filter(|import| import.energy.0 > 0) else {
            return self.verdict(watts, true);
        };
        let net_wh = import.energy.0 - export.map_or(0, |export| export.energy.0);
        let counted_w = if export.is_some() {
            watts
        } else {
            watts.max(0)
        } as f64
            / ratio;
        let step = import
            .resolution_wh
            .max(export.map_or(1, |one| one.resolution_wh)) as f64;
        let has_moved = self
            .previous_wh
            .replace(net_wh)
            .is_some_and(|before| before != net_wh);
        let fresh = Window::new(now, net_wh, counted_w);
        let window = self.window.get_or_insert(fresh);
        if now < window.until || has_moved && !self.is_aligned {
            (*window, self.is_aligned) = (fresh, has_moved);
        }
        window.add(now, counted_w);
        let elapsed = window.length_ms();
        let energy = window.compare(net_wh);
        let expected = energy.low.abs().max(energy.high.abs());
        let measured = energy.counted;
        let is_meaningful = expected.max(measured.abs()) >= STEPS_MIN * step;
        let length = if self.is_verified {
            VERIFIED_WINDOW_MS
        } else {
            WINDOW_MIN_MS
        };
        if has_moved && is_meaningful && elapsed >= length || elapsed >= WINDOW_MAX_MS {
            let margin = expected / 4.0 + step;
            if !is_meaningful || (energy.low - margin..=energy.high + margin).contains(&measured) {
                (self.is_verified, self.failures) = (true, 0);
            } else {
                self.failures += 1;
                self.is_verified &= self.failures < 2;
            }
            (*window, self.is_aligned) = (fresh, has_moved);
        }
        let is_too_small = watts.unsigned_abs() as f64 / ratio / 4.0 < STEPS_MIN * step;
        self.verdict(watts, is_too_small)
    }

    fn verdict(&self, watts: i64, is_uncheckable: bool) -> GridPower {
        match self.failures {
            _ if self.is_verified => GridPower::Watts(watts),
            0 if is_uncheckable => GridPower::Watts(watts),
            0 | 1 => GridPower::Unknown,
            _ => GridPower::Contradicted,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_devices::Register;
    use wattle_market::units::WattHours;

    fn shown(import_wh: i64, watts: i64) -> Snapshot {
        let mut snapshot = Snapshot::default();
        snapshot
            .registers
            .push(Register::new(Direction::Import, WattHours(import_wh)));
        snapshot.power_w = Some(watts);
        snapshot
    }

    /// A meter behind 400/5 transformers counts 1 Wh a second, which is 288 kW.
    fn verdicts(watts: i64, update_s: u64) -> Vec<GridPower> {
        let mut check = ControlGuard::default();
        let mut verdicts = Vec::new();
        for second in (0..2_000).step_by(10) {
            let total = 5_000 + (second / update_s * update_s).cast_signed();
            verdicts.push(check.check(Timestamp(second * 1_000), watts, &shown(total, 0), 80.0));
        }
        verdicts.dedup();
        verdicts
    }

    #[test]
    fn power_with_the_wrong_sign_or_scale_is_never_used() {
        for update_s in [1, 300] {
            assert_eq!(
                verdicts(288_000, update_s),
                [GridPower::Unknown, GridPower::Watts(288_000)]
            );
            for wrong in [-288_000, 3_600, 2_880_000] {
                assert_eq!(
                    verdicts(wrong, update_s),
                    [GridPower::Unknown, GridPower::Contradicted]
                );
            }
        }
    }
}
