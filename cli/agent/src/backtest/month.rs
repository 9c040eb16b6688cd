//! A backtest's monthly results.

use serde::Serialize;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};

use super::outage::Outages;
use crate::prices::{Rate, money, yuan, yuan_of};
use crate::series::watt_hours;
use crate::site::{Flow, Site};

/// A month of a backtest.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Month {
    /// The local month.
    pub month: LocalMonth,
    /// Purchases minus sales, plus the demand charge.
    pub bill: Money,
    /// The degradation cost.
    pub wear: Money,
    /// The value of the change in stored energy, at the month's last purchase price.
    pub left: Money,
    /// Energy from the grid.
    pub bought: WattHours,
    /// Energy to the grid.
    pub sold: WattHours,
    /// The highest import in one interval.
    pub greatest: WattHours,
    /// The number of equivalent full cycles.
    pub cycles: f64,
    /// Quarter hours that were not measured, and are left out.
    pub gaps: u32,
    /// How many plans were made.
    pub plans: u32,
    /// The results of simulated outages, if a critical load was given.
    pub outages: Option<Outages>,
    #[serde(skip)]
    sums: Sums,
    /// The running totals at the start of each local day.
    #[serde(skip)]
    begun: Vec<Sums>,
}

/// Energies in watt-hours, and yuan.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Sums {
    bill: f64,
    wear: f64,
    bought: f64,
    sold: f64,
    greatest: f64,
    given: f64,
    held_first: f64,
    held: f64,
    capacity: f64,
    /// The value of stored energy, in CNY/kWh.
    price: f64,
}

impl Month {
    pub(super) fn new(month: LocalMonth, held: f64) -> Month {
        Month {
            month,
            bill: Money::ZERO,
            wear: Money::ZERO,
            left: Money::ZERO,
            bought: WattHours::ZERO,
            sold: WattHours::ZERO,
            greatest: WattHours::ZERO,
            cycles: 0.0,
            gaps: 0,
            plans: 0,
            outages: None,
            sums: Sums {
                held_first: held,
                held,
                ..Sums::default()
            },
            begun: Vec::new(),
        }
    }

    /// Each local day's cost in yuan, excluding the demand charge, and its import in watt-hours.
    pub(crate) fn days(&self) -> impl Iterator<Item = (f64, f64)> + '_ {
        let ends = self.begun.iter().skip(1).chain([&self.sums]);
        self.begun.iter().zip(ends).map(|(begin, end)| {
            let left = end.price * (end.held - begin.held);
            let cost = end.bill - begin.bill + end.wear - begin.wear;
            (cost - left / 1e3, end.bought - begin.bought)
        })
    }

    pub(super) fn begin_day(&mut self) {
        self.begun.push(self.sums);
    }

    /// The month's total cost: the bill and degradation, minus the value of the added charge.
    #[must_use]
    pub fn cost(&self) -> Money {
        let all = self.bill.0.saturating_add(self.wear.0);
        Money(all.saturating_sub(self.left.0))
    }

    /// Adds an interval at its `settled` energy cost, or else at its prices.
    pub(super) fn add(&mut self, site: &Site, rate: Rate, flow: &Flow, settled: Option<Money>) {
        let sums = &mut self.sums;
        let priced = (yuan(rate.buy) * flow.bought - yuan(rate.sell) * flow.sold) / 1e3;
        sums.bill += settled.map_or(priced, yuan_of);
        sums.wear += yuan(site.battery.wear) * flow.given / 1e3;
        sums.bought += flow.bought;
        sums.sold += flow.sold;
        sums.greatest = sums.greatest.max(flow.bought);
        sums.given += flow.given / site.battery.discharge_efficiency;
        sums.held = flow.held;
        sums.capacity = site.battery.capacity.0 as f64;
        sums.price = yuan(rate.buy) / site.battery.charge_efficiency;
        // Kept current, because plans read it during the month.
        self.greatest = watt_hours(sums.greatest);
    }

    /// Sets the public fields from the running totals. The demand charge is per kW of the peak
    /// interval.
    pub(super) fn close(&mut self, demand_charge: Option<Money>) {
        let sums = &self.sums;
        let charge = demand_charge.map_or(0.0, yuan_of);
        self.bill = money(sums.bill + charge * 4.0 * sums.greatest / 1e3);
        self.wear = money(sums.wear);
        self.left = money(sums.price * (sums.held - sums.held_first) / 1e3);
        self.bought = watt_hours(sums.bought);
        self.sold = watt_hours(sums.sold);
        self.cycles = if sums.capacity > 0.0 {
            sums.given / sums.capacity
        } else {
            0.0
        };
    }
}
