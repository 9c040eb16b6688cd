//! Assembles each interval's settlement from its leaves.

mod adjusted;
mod settled;

pub(crate) use adjusted::AdjustedInterval;
pub use adjusted::AdjustedPoint;
pub(crate) use settled::IntervalLeaves;
pub(crate) use settled::SettledIntervals;
pub use settled::{SettledInterval, SettledPoint};
