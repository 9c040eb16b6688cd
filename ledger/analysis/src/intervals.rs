//! Assembles each interval's settlement from its leaves.

mod adjusted;
mod settled;

pub use adjusted::{AdjustedInterval, AdjustedPoint};
pub use settled::{IntervalLeaves, SettledInterval, SettledIntervals, SettledPoint};
