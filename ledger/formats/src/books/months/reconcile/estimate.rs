//! Energy with its uncertainty, and the registers that give it for any period.

use crate::books::{Check, CheckCode, CheckOutcome};
use std::collections::BTreeSet;
use std::ops::{Add, Neg, RangeInclusive, Sub};
use wattle_market::interval::{DeliveryInterval, IntervalRange};

/// A figure that is partly prorated or forecast. An unknown one is `None`, and never zero.
#[derive(Debug, Clone, Copy)]
pub(super) struct Estimate {
    pub(super) value: i128,
    /// The part that no reading fixes. The true error is usually a small fraction of it.
    pub(super) uncertain: i128,
}

impl Estimate {
    pub(super) fn exact(value: i128) -> Estimate {
        Estimate {
            value,
            uncertain: 0,
        }
    }

    /// The error that a failure or an accusation must survive.
    pub(super) fn margin_to_fail(self) -> i128 {
        self.uncertain / 4
    }

    /// The error that clearing a month must survive.
    pub(super) fn margin_to_clear(self) -> i128 {
        self.uncertain / 10
    }

    /// Its share of a positive whole, in basis points.
    pub(super) fn share_of(self, whole: i128) -> Estimate {
        let [value, uncertain] =
            [self.value, self.uncertain].map(|energy| energy.saturating_mul(10_000) / whole.max(1));
        Estimate { value, uncertain }
    }

    /// Passes within the usual range, and fails beyond the margin. In between, it is not checked.
    pub(super) fn check(self, code: CheckCode, usual: RangeInclusive<i128>) -> Check {
        let widened = |by: i128| usual.start().saturating_sub(by)..=usual.end().saturating_add(by);
        let mut check = Check::compare(code, self.value, widened(self.margin_to_fail()));
        if check.outcome == CheckOutcome::Failed {
            check.is_uncertain = widened(self.uncertain).contains(&self.value);
        } else if !usual.contains(&self.value) {
            check.outcome = CheckOutcome::NotChecked;
        }
        check
    }
}

impl Add for Estimate {
    type Output = Estimate;

    fn add(self, other: Estimate) -> Estimate {
        Estimate {
            value: self.value.saturating_add(other.value),
            uncertain: self.uncertain.saturating_add(other.uncertain),
        }
    }
}

impl Neg for Estimate {
    type Output = Estimate;

    fn neg(self) -> Estimate {
        Estimate {
            value: self.value.saturating_neg(),
            ..self
        }
    }
}

impl Sub for Estimate {
    type Output = Estimate;

    fn sub(self, other: Estimate) -> Estimate {
        self + -other
    }
}

/// What a meter or the utility counted, in watt-hours.
#[derive(Debug, Default)]
pub(super) struct Register {
    pub(super) parts: Vec<(IntervalRange, i128)>,
    /// The interval after each real reading.
    pub(super) readings: BTreeSet<DeliveryInterval>,
}

impl Register {
    /// Adds a period that was read at both ends.
    pub(super) fn add_read(&mut self, period: IntervalRange, energy: i128) {
        self.parts.push((period, energy));
        self.readings.extend([period.first, period.last.next()]);
    }

    /// Its energy in a window, at the mean rate of the parts that overlap it. `None` if none does.
    /// The energy between each end of the window and the nearest reading is uncertain.
    pub(super) fn measure(&self, window: IntervalRange) -> Option<Estimate> {
        let mut energy = 0_i128;
        let mut covered = 0;
        for (period, own) in &self.parts {
            let shared = period.overlap(window);
            energy = energy.saturating_add(own.saturating_mul(shared) / period.length().max(1));
            covered += shared;
        }

        let length = window.length();
        let value = energy.saturating_mul(length).checked_div(covered)?;
        let unread = self.distance(window.first) + self.distance(window.last.next());
        Some(Estimate {
            value,
            uncertain: value.saturating_abs().saturating_mul(unread.min(length)) / length,
        })
    }

    fn distance(&self, at: DeliveryInterval) -> i128 {
        let before = self.readings.range(..at).next_back();
        let nearest = before.into_iter().chain(self.readings.range(at..).next());
        let distance = nearest.map(|interval| interval.0.abs_diff(at.0)).min();
        distance.unwrap_or(u64::MAX).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn range(first: u64, end: u64) -> IntervalRange {
        IntervalRange::new(DeliveryInterval(first), DeliveryInterval(end - 1))
    }

    #[test]
    fn only_the_energy_between_a_window_and_its_readings_is_uncertain() {
        let mut register = Register::default();
        register.add_read(range(100, 200), 1_000);
        register.add_read(range(200, 300), 1_000);
        let measure = |first, end| {
            let found = register.measure(range(first, end))?;
            Some((found.value, found.uncertain))
        };

        assert_eq!(measure(100, 300), Some((2_000, 0)));
        assert_eq!(measure(110, 205), Some((950, 150)));
        assert_eq!(measure(200, 320), Some((1_200, 200)));
        assert_eq!(measure(140, 160), Some((200, 200)));
        assert_eq!(measure(300, 400), None);
    }
}
