//! Deprecated pages, kept for programs written against earlier releases.

pub mod browser;
pub mod chart;
pub mod day;
pub(crate) mod home;
pub mod month;
pub(crate) mod trade;

pub(crate) mod root {
    pub use crate::enable_translation as speak;
}

pub(crate) mod market {
    pub use crate::market::NextDayPrices as Ahead;
}
