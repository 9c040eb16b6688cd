//! Assembles each interval's settlement from its leaves.

mod adjusted;
mod settled;

pub use settled::{SettledInterval, SettledPoint};
pub(crate) use settled::{SettledIntervals, sums};
