//! Connects backtests and load series to the savings report.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, WattHours};
use wattle_reports::savings::{Consumption, Operation};
pub use wattle_reports::savings::{ConsumptionChange, Saving};

use crate::backtest::Month;
use crate::days::Days;
use crate::series::{Series, watt_hours};

#[doc(hidden)]
pub use crate::compat::savings::Unused;

impl Operation for Month {
    fn totals(&self) -> (Money, WattHours) {
        (self.cost(), self.bought)
    }

    fn daily(&self) -> impl Iterator<Item = (f64, f64)> {
        self.days()
    }
}

impl Consumption for Series {
    /// A day with more than an hour of gaps is left out.
    fn whole_days(&self, days: &Days) -> Vec<(DeliveryInterval, WattHours)> {
        let midnight = match days.quarter(self.first()) {
            0 => self.first(),
            quarter => self
                .first()
                .plus(DeliveryInterval::PER_DAY - quarter as u64),
        };
        let starts = (midnight.0..self.end().0).step_by(DeliveryInterval::PER_DAY as usize);
        let day = |start: u64| {
            let energies = start..start + DeliveryInterval::PER_DAY;
            let energies = energies.map(|at| self.value(DeliveryInterval(at)));
            let (sum, count) = energies
                .filter(|energy| energy.is_finite())
                .fold((0.0, 0_u64), |(sum, count), energy| {
                    (sum + energy, count + 1)
                });
            let is_whole = count + DeliveryInterval::PER_HOUR >= DeliveryInterval::PER_DAY;
            let energy = sum * DeliveryInterval::PER_DAY as f64 / count as f64;
            is_whole.then(|| (DeliveryInterval(start), watt_hours(energy)))
        };
        starts.filter_map(day).collect()
    }
}
