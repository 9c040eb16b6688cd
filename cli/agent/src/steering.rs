//! Turns an interval's setpoint into power commands while the interval passes.
//!
//! A setpoint names the charge at the interval's end, and the import of the whole interval. Each
//! command therefore makes up, in the time that is left, for what the earlier ones have missed.

use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::WattHours;

use crate::setpoint::Setpoint;
use crate::site::Site;

const MINUTE_MS: u64 = 60_000;
const HOUR_MS: f64 = 3_600_000.0;
/// Measurements that are further apart say nothing about the time between them.
const GAP_MS_MAX: u64 = 10 * MINUTE_MS;
/// The time in which a command's error is half forgotten.
const ERROR_HALF_LIFE_HOURS: f64 = 2.0;

/// What the meters have shown in the current interval.
#[derive(Clone, Copy, Debug, Default)]
pub struct Steering {
    /// The time of the last measurement, and the import without the battery in watts.
    last: Option<(Timestamp, i64)>,
    /// The part of the interval that the measurements cover, and its import.
    measured_ms: u64,
    imported_wh: f64,
    /// The most energy by which a recent command has misjudged the load.
    error_wh: f64,
}

impl Steering {
    /// Records the grid import and the battery's power in watts, which is positive for charging.
    pub fn measure(&mut self, now: Timestamp, grid_w: i64, battery_w: i64) {
        let net_w = grid_w.saturating_sub(battery_w);
        let earlier = self.last.replace((now, net_w));
        let earlier = earlier.filter(|(at, _)| (*at..=at.plus_millis(GAP_MS_MAX)).contains(&now));
        let Some((at, earlier_w)) = earlier else {
            *self = Steering {
                last: self.last,
                ..Steering::default()
            };
            return;
        };

        let hours = (now.0 - at.0) as f64 / HOUR_MS;
        let remembered = self.error_wh * 0.5_f64.powf(hours / ERROR_HALF_LIFE_HOURS);
        self.error_wh = remembered.max(net_w.abs_diff(earlier_w) as f64 * hours);

        let start = DeliveryInterval::containing(now).start();
        if at < start {
            self.measured_ms = 0;
            self.imported_wh = 0.0;
        }

        // The load changed at an unknown moment, and an underestimate would set a new peak.
        let import_w = net_w.max(earlier_w).saturating_add(battery_w).max(0);
        let millis = now.0 - at.max(start).0;
        self.measured_ms += millis;
        self.imported_wh += import_w as f64 * millis as f64 / HOUR_MS;
    }

    /// The battery power in watts that reaches a setpoint by the interval's end, if the measured
    /// load lasts. It is zero before the first measurement.
    #[must_use]
    pub fn power(&self, site: &Site, setpoint: &Setpoint, held: WattHours) -> i64 {
        let Some((now, net_w)) = self.last else {
            return 0;
        };

        // A command lasts for a minute, so less time than that would overshoot.
        let end = DeliveryInterval::containing(now).next().start();
        let hours_left = (end.0 - now.0).next_multiple_of(MINUTE_MS) as f64 / HOUR_MS;

        // Time that was not measured is assumed to have used its share of the limit.
        let hours = hours_left + self.measured_ms as f64 / HOUR_MS;
        let connection_wh = site.connection_watts.map_or(f64::INFINITY, f64::from) * hours_left;
        let power = |margin_wh: f64| {
            let allowance = |limit: WattHours| {
                let unused_wh = 4.0 * limit.0 as f64 * hours - self.imported_wh - margin_wh;
                WattHours(unused_wh.clamp(0.0, connection_wh) as i64)
            };
            let rest = Setpoint {
                import_most: setpoint.import_most.map(allowance),
                ..*setpoint
            };
            site.power_over(hours_left, &rest, held, net_w)
        };

        // Nothing corrects the last command, and each excess would raise the month's limit.
        // Charging can wait, so it leaves room for that error. Discharging for it gains nothing.
        let watts = power(0.0);
        if watts > 0 {
            power(self.error_wh).max(0)
        } else {
            watts
        }
    }
}
