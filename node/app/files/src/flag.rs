//! Warnings about a file that was read successfully.

use std::fmt;

use tr::tr;
use wattle_market::interval::DeliveryInterval;

use crate::answer::Answer;

/// A repair, an ambiguity or an implausible value. There is one flag per kind and meter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Flag {
    /// What it is about.
    pub kind: FlagKind,
    /// The place of the meter in [`crate::MeterFile::series`]; `None` if it is about all of them.
    pub series: Option<usize>,
    /// The first affected line, if there is one.
    pub line: Option<u64>,
    /// The first interval concerned.
    pub first: Option<DeliveryInterval>,
    /// How many intervals are concerned.
    pub intervals: u64,
    /// Whether the user must resolve it before the readings are signed.
    pub blocks: bool,
    /// The options that would resolve it.
    pub answers: Vec<Answer>,
    pub(crate) text: String,
}

impl Flag {
    pub(crate) fn note(kind: FlagKind, text: String) -> Self {
        Self {
            kind,
            series: None,
            line: None,
            first: None,
            intervals: 0,
            blocks: false,
            answers: Vec::new(),
            text,
        }
    }

    pub(crate) fn offering(self, answers: impl IntoIterator<Item = Answer>) -> Self {
        let answers = answers.into_iter().collect();
        Self { answers, ..self }
    }

    pub(crate) fn assumption(text: String) -> Self {
        Self::note(FlagKind::Assumed, text)
    }

    pub(crate) fn blocking(kind: FlagKind, text: String) -> Self {
        Self {
            blocks: true,
            ..Self::note(kind, text)
        }
    }
}

/// Kinds of flags, the more important first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FlagKind {
    /// Intervals without a reading.
    Gap,
    /// Columns without any reading.
    Empty,
    /// The times seem to name the ends of intervals, and are read as starts.
    Stamps,
    /// A separator that could mark thousands is read as a decimal separator.
    Decimals,
    /// A reading far above the meter's usual peak. It is omitted if it is extreme.
    Spike,
    /// The numbers are so small that they may have another unit.
    Unit,
    /// Generation that equals the discharge of the same point's battery.
    Discharge,
    /// Generation at night.
    Night,
    /// An interval is repeated with a different value.
    Corrected,
    /// An interval is repeated with the same value.
    Repeated,
    /// Generation below zero, which counts as none.
    Negative,
    /// A load of exactly 0 for an hour or more, which is often a gap.
    Zeros,
    /// A numeric column has no known role, or a series covers only part of a meter.
    Unexplained,
    /// The stated consumption differs from the register advance times the multiplier.
    Consumption,
    /// A register briefly left its sequence, and those readings were omitted.
    Dropout,
    /// Missing intervals were filled at the user's request.
    Filled,
    /// One series equals the sum of the others.
    Total,
    /// Totals were read between boundaries, so their values at the boundaries are interpolated.
    Interpolated,
    /// The file has several possible meanings, and nobody was asked which is right.
    Assumed,
    /// Readings of a month's last day count at that day's end.
    MonthEnd,
}

impl fmt::Display for Flag {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(formatter, "{}: ", tr!("line {}", line))?;
        }
        formatter.write_str(&self.text)
    }
}
