//! Connects backtests to the savings report.

use wattle_market::units::{Money, WattHours};
use wattle_reports::savings::Operation;
pub use wattle_reports::savings::Saving;

use crate::backtest::Month;

impl Operation for Month {
    fn totals(&self) -> (Money, WattHours) {
        (self.cost(), self.bought)
    }

    fn daily(&self) -> impl Iterator<Item = (f64, f64)> {
        self.days()
    }
}
