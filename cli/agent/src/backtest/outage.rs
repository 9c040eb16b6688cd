//! Simulates how a battery serves a critical load during a grid outage.

use serde::Serialize;
use wattle_market::units::WattHours;

use crate::series::watt_hours;
use crate::site::Battery;

/// The combined results of simulated outages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Outages {
    /// The number of outages.
    pub begun: u32,
    /// The number in which the critical load was fully served.
    pub whole: u32,
    /// The total critical energy.
    pub critical: WattHours,
    /// The part of it that was served.
    pub served: WattHours,
}

impl Outages {
    /// The share of the critical load that was served.
    #[must_use]
    pub fn share(&self) -> f64 {
        match self.critical.0 {
            ..=0 => 1.0,
            critical => self.served.0 as f64 / critical as f64,
        }
    }

    pub(super) fn add(&mut self, other: Outages) {
        self.begun += other.begun;
        self.whole += other.whole;
        self.critical.0 += other.critical.0;
        self.served.0 += other.served.0;
    }
}

/// Simulates one outage from each interval's critical load and generation. Surplus generation
/// charges the battery.
pub(super) fn serve(
    battery: &Battery,
    mut held: f64,
    quarters: impl Iterator<Item = (f64, f64)>,
) -> Outages {
    let mut critical = 0.0;
    let mut served = 0.0;
    for (load, sun) in quarters {
        let surplus = (sun - load).max(0.0).min(battery.power());
        held = (held + surplus * battery.charge_efficiency).min(battery.capacity.0 as f64);
        let short = (load - sun).max(0.0);
        let given = short
            .min(battery.power())
            .min(held * battery.discharge_efficiency);
        held -= given / battery.discharge_efficiency;
        critical += load;
        served += load - short + given;
    }
    Outages {
        begun: 1,
        // Allow one watt-hour for rounding.
        whole: u32::from(critical - served < 1.0),
        critical: watt_hours(critical),
        served: watt_hours(served),
    }
}
