//! The agent's model of a site: a battery behind a grid connection.

mod options;

use serde::{Deserialize, Serialize};
use thiserror::Error;
use tr::tr;
use wattle_market::units::{Money, Price, WattHours};

use crate::series::watt_hours;
use crate::setpoint::Setpoint;

pub use options::{ServedMeter, SiteOptions, Supply, UsableRange, UsableRangeError};

/// A battery. One of no capacity is allowed, and does nothing.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Battery {
    /// The usable capacity.
    pub capacity: WattHours,
    /// The maximum charge and discharge power, in watts at the connection.
    pub power_watts: u32,
    /// The share of charged energy that is stored, from 0.01 to 1.
    pub charge_efficiency: f64,
    /// The share of stored energy that is delivered, from 0.01 to 1.
    pub discharge_efficiency: f64,
    /// The degradation cost per kWh discharged.
    pub wear: Price,
}

/// A part of the load that must go on when the grid fails.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Critical {
    /// The share of the load, 0 to 1.
    pub share: f64,
    /// For how many hours, 1 to 24.
    pub hours: u8,
}

impl Critical {
    /// A share of the load, for 8 hours.
    #[must_use]
    pub fn new(share: f64) -> Critical {
        Critical { share, hours: 8 }
    }
}

/// A site's fixed configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Site {
    /// Its battery.
    pub battery: Battery,
    /// The charge that always stays in the battery. Its capacity, its reserve and every charge in a
    /// plan are counted above this floor.
    #[serde(default)]
    pub floor: WattHours,
    /// The meter that the battery serves.
    #[serde(default)]
    pub serves: ServedMeter,
    /// The connection limit in watts, in either direction. The battery holds it as far as it can.
    pub connection_watts: Option<u32>,
    /// Whether that limit is only the highest import so far. The battery then charges within it,
    /// but keeps no energy back in case the load exceeds it.
    #[serde(default)]
    pub is_connection_assumed: bool,
    /// The demand charge per kW of the month's peak interval, if any.
    pub demand_charge: Option<Money>,
    /// Whether energy of the battery may be sold to the grid. Most grid companies forbid it.
    pub sells_stored: bool,
    /// The load for which the battery keeps a reserve.
    pub reserve: Option<Critical>,
}

/// Why a site is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Error)]
pub enum SiteError {
    /// A capacity below zero.
    #[error("{}", tr!("invalid battery capacity {0}; enter a positive number", _0))]
    Capacity(WattHours),
    /// An efficiency outside 0.01 to 1.
    #[error("{}", tr!("invalid efficiency {0}; enter a fraction such as 0.95", _0))]
    Efficiency(f64),
    /// A negative degradation cost.
    #[error("{}", tr!("invalid degradation cost {0}; enter zero or a positive number", _0))]
    Wear(Price),
    /// A negative demand charge.
    #[error("{}", tr!("invalid demand charge {0}; enter a positive number, or omit it", _0))]
    DemandCharge(Money),
    /// A critical load whose share or duration is out of range.
    #[error("{}", tr!("invalid critical load of {0} for {1} hours: expected a share of 0 to 1 for 1 to 24 hours", share, hours))]
    Critical {
        /// The share.
        share: f64,
        /// The hours.
        hours: u8,
    },
}

impl Critical {
    /// # Errors
    /// [`SiteError::Critical`].
    pub(crate) fn check(self) -> Result<(), SiteError> {
        let Critical { share, hours } = self;
        if (0.0..=1.0).contains(&share) && (1..=24).contains(&hours) {
            Ok(())
        } else {
            Err(SiteError::Critical { share, hours })
        }
    }
}

/// An interval's energy flows, in watt-hours.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Flow {
    pub(crate) charged: f64,
    pub(crate) given: f64,
    pub(crate) bought: f64,
    pub(crate) sold: f64,
    /// The stored energy at the end.
    pub(crate) held: f64,
}

impl Site {
    /// A site with a battery and no limits, demand charge or reserve.
    #[must_use]
    pub fn new(battery: Battery) -> Site {
        Site {
            battery,
            floor: WattHours::ZERO,
            serves: ServedMeter::Point,
            connection_watts: None,
            is_connection_assumed: false,
            demand_charge: None,
            sells_stored: false,
            reserve: None,
        }
    }

    /// Validates the site.
    ///
    /// # Errors
    /// [`SiteError`].
    pub fn check(&self) -> Result<(), SiteError> {
        let battery = &self.battery;
        if battery.capacity < WattHours::ZERO {
            return Err(SiteError::Capacity(battery.capacity));
        }
        for efficiency in [battery.charge_efficiency, battery.discharge_efficiency] {
            // An efficiency below 1% is unrealistic, and makes plans numerically unstable.
            if !(0.01..=1.0).contains(&efficiency) {
                return Err(SiteError::Efficiency(efficiency));
            }
        }
        if battery.wear < Price::ZERO {
            return Err(SiteError::Wear(battery.wear));
        }
        if let Some(charge) = self.demand_charge.filter(|charge| *charge < Money::ZERO) {
            return Err(SiteError::DemandCharge(charge));
        }
        self.reserve.map_or(Ok(()), Critical::check)
    }

    /// What the battery holds after a quarter hour in which it followed a setpoint.
    #[must_use]
    pub fn held_after(
        &self,
        setpoint: &Setpoint,
        held: WattHours,
        (load, sun): (WattHours, WattHours),
    ) -> WattHours {
        let [held, load, sun] = [held, load, sun].map(|energy| energy.0 as f64);
        watt_hours(self.follow(setpoint, held, load, sun).held)
    }

    /// The power that reaches a setpoint in some hours, for which its import limit and `net` hold.
    pub fn power_over(&self, hours: f64, setpoint: &Setpoint, held: WattHours, net: i64) -> i64 {
        let flow = self.follow_for(hours, setpoint, held.0 as f64, net as f64 * hours);
        ((flow.charged - flow.given) / hours).round() as i64
    }

    /// The connection limit, in watt-hours per interval.
    pub(crate) fn connection(&self) -> Option<f64> {
        self.connection_watts.map(|watts| f64::from(watts) / 4.0)
    }

    /// An interval's flows if the battery follows `setpoint`, given the load and the generation.
    pub(crate) fn follow(&self, setpoint: &Setpoint, held: f64, load: f64, sun: f64) -> Flow {
        self.follow_for(0.25, setpoint, held, load - sun)
    }

    fn follow_for(&self, hours: f64, setpoint: &Setpoint, held: f64, net: f64) -> Flow {
        let battery = &self.battery;
        let power = f64::from(battery.power_watts) * hours;
        let capacity = battery.capacity.0 as f64;
        let need = net.max(0.0);
        let surplus = (-net).max(0.0);
        let room = |level: WattHours| {
            let missing = (level.0 as f64).min(capacity) - held;
            missing.max(0.0) / battery.charge_efficiency
        };
        let stock = |level: WattHours| {
            let more = held - (level.0 as f64).max(0.0);
            more.max(0.0) * battery.discharge_efficiency
        };
        let most = setpoint
            .import_most
            .map_or(f64::INFINITY, |most| most.0 as f64);

        let storing = room(setpoint.store_up_to.max(setpoint.fill_up_to));
        let from_sun = surplus.min(power).min(storing);
        let filling = room(setpoint.fill_up_to).min(power) - from_sun;
        let from_grid = filling.min(most - need).max(0.0);
        let charged = from_sun + from_grid;

        let mut given = 0.0;
        if charged == 0.0 {
            // Demand above the import limit may use everything but the reserve.
            let beyond = (need - most).max(0.0).min(stock(setpoint.keep));
            given = need.min(stock(setpoint.give_down_to)).max(beyond);
            if self.sells_stored {
                given = given.max(stock(setpoint.sell_down_to));
            }
            given = given.min(power);
        }
        self.flow(charged - given, held, net)
    }

    /// An interval's flows if the battery charges `taken` (negative to discharge) and the rest of
    /// the site has the net load `net`.
    pub(crate) fn flow(&self, taken: f64, held: f64, net: f64) -> Flow {
        let battery = &self.battery;
        let charged = taken.max(0.0);
        let given = (-taken).max(0.0);
        let gained = battery.stored_by(taken);
        let net = net + taken;
        Flow {
            charged,
            given,
            bought: net.max(0.0),
            sold: (-net).max(0.0),
            held: (held + gained).clamp(0.0, battery.capacity.0 as f64),
        }
    }
}

impl Battery {
    /// The change in the charge if the battery takes this energy, or gives it if that is negative.
    pub(crate) fn stored_by(&self, taken: f64) -> f64 {
        taken.max(0.0) * self.charge_efficiency - (-taken).max(0.0) / self.discharge_efficiency
    }

    /// The maximum energy per interval, in watt-hours at the connection.
    pub(crate) fn power(&self) -> f64 {
        f64::from(self.power_watts) / 4.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn power_is_commanded_only_if_it_differs_from_self_consumption() {
        let site = Site::new(Battery {
            capacity: WattHours(200_000),
            power_watts: 60_000,
            charge_efficiency: 1.0,
            discharge_efficiency: 1.0,
            wear: Price::ZERO,
        });
        let held = WattHours(100_000);
        let power = |setpoint: Setpoint, net| site.power_over(0.25, &setpoint, held, net);
        let now = |setpoint, net| {
            Some(power(setpoint, net)).filter(|watts| *watts != power(Setpoint::GREEDY, net))
        };
        // Self-consumption needs no command.
        assert_eq!(now(Setpoint::GREEDY, 20_000), None);
        assert_eq!(now(Setpoint::GREEDY, -20_000), None);
        assert_eq!(now(Setpoint::IDLE, 20_000), Some(0));
        let fill = |level| Setpoint {
            fill_up_to: WattHours(level),
            ..Setpoint::IDLE
        };
        assert_eq!(now(fill(200_000), 20_000), Some(60_000));
        // The missing energy is spread over one interval.
        assert_eq!(now(fill(105_000), 20_000), Some(20_000));
        let most = Setpoint {
            import_most: Some(WattHours(10_000)),
            ..fill(200_000)
        };
        assert_eq!(now(most, 30_000), Some(10_000));
        // The reserve is not discharged.
        let keeping = Setpoint::GREEDY.with_reserve(WattHours(99_000));
        assert_eq!(now(keeping, 20_000), Some(-4_000));
    }
}
