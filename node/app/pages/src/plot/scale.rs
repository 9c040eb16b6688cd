//! Axes with round ticks.

use wattle_words::shown;

/// A range that includes zero and ends on ticks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Scale {
    pub(crate) low: i128,
    pub(crate) high: i128,
    pub(crate) step: i128,
}

impl Scale {
    /// Covers the values in at most six steps of 1, 2 or 5 times a power of ten. `unit` is the
    /// value that is displayed as 1.
    pub(crate) fn covering(values: impl Iterator<Item = i128>, unit: i128) -> Scale {
        let (low, high) = values.fold((0, 0), |(low, high), it| (it.min(low), it.max(high)));
        let high = if low == high { unit } else { high };
        let mut power = (unit / 100).max(1);
        loop {
            for step in [power, 2 * power, 5 * power] {
                let low = low.div_euclid(step) * step;
                let high = (high + step - 1) / step * step;
                if high - low <= 6 * step {
                    return Scale { low, high, step };
                }
            }
            power *= 10;
        }
    }

    pub(crate) fn ticks(self) -> impl Iterator<Item = i128> {
        (self.low / self.step..=self.high / self.step).map(move |index| index * self.step)
    }

    /// A tick with as many decimals as the step needs.
    pub(crate) fn label(self, tick: i128, unit: i128) -> String {
        let decimals = u32::from(self.step < unit) + u32::from(self.step * 10 < unit);
        shown::decimal(tick, unit, if tick == 0 { 0 } else { decimals })
    }

    /// The distance of a value from the top, in thousandths of the height.
    pub(crate) fn y(self, value: i128) -> i128 {
        (self.high - value) * 1_000 / (self.high - self.low)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn axis_ticks_are_round_numbers_and_cover_all_values() {
        for (values, expected) in [
            (&[731][..], "0 0.2 0.4 0.6 0.8"),
            (&[-12_000, 31_000], "-20 -10 0 10 20 30 40"),
            (&[-2_600_000], "-3,000 -2,500 -2,000 -1,500 -1,000 -500 0"),
            (&[1], "0 0.01"),
            (&[], "0 0.2 0.4 0.6 0.8 1.0"),
        ] {
            let scale = Scale::covering(values.iter().copied(), 1_000);
            let labels: Vec<_> = scale.ticks().map(|tick| scale.label(tick, 1_000)).collect();
            assert_eq!(labels.join(" "), expected);
        }
    }
}
