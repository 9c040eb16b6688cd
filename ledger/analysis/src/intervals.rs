//! Assembles each interval's settlement from its leaves.

mod adjusted;
mod settled;

pub use adjusted::{AdjustedInterval, AdjustedPoint};
pub(crate) use settled::SettledIntervals;
pub use settled::{IntervalLeaves, SettledInterval, SettledPoint};
