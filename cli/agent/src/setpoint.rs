//! The command for a battery in one interval.

use serde::{Deserialize, Serialize};
use wattle_market::units::WattHours;

use crate::series::watt_hours;
use crate::site::Site;

/// A battery command. All fields but the last are charge levels rather than powers, so a repeated
/// or late command does no harm. The battery follows the actual meter values within these levels,
/// which limits the cost of a wrong forecast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setpoint {
    /// Solar surplus is stored up to this charge.
    pub store_up_to: WattHours,
    /// Below this charge it takes energy from the grid.
    pub fill_up_to: WattHours,
    /// It serves the site down to this charge.
    pub give_down_to: WattHours,
    /// It sells to the grid down to this charge, if the site allows that.
    pub sell_down_to: WattHours,
    /// The reserve, below which the battery never discharges.
    pub keep: WattHours,
    /// The import limit per interval. The battery charges only within it, and discharges to hold
    /// it.
    pub import_most: Option<WattHours>,
}

impl Setpoint {
    /// Self-consumption: store any surplus, and serve any demand.
    pub const GREEDY: Setpoint = Setpoint {
        store_up_to: WattHours(i64::MAX),
        fill_up_to: WattHours::ZERO,
        give_down_to: WattHours::ZERO,
        sell_down_to: WattHours(i64::MAX),
        keep: WattHours::ZERO,
        import_most: None,
    };

    /// Neither charges nor discharges.
    pub const IDLE: Setpoint = Setpoint {
        store_up_to: WattHours::ZERO,
        give_down_to: WattHours(i64::MAX),
        ..Setpoint::GREEDY
    };

    /// The same with a reserve.
    #[must_use]
    pub(crate) fn with_reserve(mut self, reserve: WattHours) -> Setpoint {
        self.keep = self.keep.max(reserve);
        self.give_down_to = self.give_down_to.max(self.keep);
        self.sell_down_to = self.sell_down_to.max(self.keep);
        self
    }

    /// Stops a sale after `saleable` Wh, for a battery that holds `held` and serves `need` first.
    pub(crate) fn limit_sale(&mut self, site: &Site, held: f64, need: f64, saleable: f64) {
        let drawn = (saleable + need) / site.battery.discharge_efficiency;
        self.sell_down_to = if saleable > 0.0 {
            self.sell_down_to.max(watt_hours(held - drawn))
        } else {
            Setpoint::IDLE.sell_down_to
        };
    }
}
