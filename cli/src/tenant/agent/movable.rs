//! Flexible loads as users type them, such as `chargers=300kWh/50kW/22:00-06:00`.

use std::str::FromStr;

use serde::Serialize;
use tr::tr;
use wattle_agent::prelude::FlexibleLoad;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::WattHours;
use wattle_words::amount;

use crate::shared::arguments::time_argument;

/// A load that needs a fixed amount of energy each day, at any time within a window.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct MovableLoad {
    pub(crate) name: String,
    pub(crate) energy: WattHours,
    pub(crate) power_watts: u32,
    /// Whether past readings do not include it.
    pub(crate) is_new: bool,
    /// The window's bounds, in quarter hours since local midnight. It may cross midnight.
    from_quarter: u8,
    until_quarter: u8,
}

impl FromStr for MovableLoad {
    type Err = String;

    fn from_str(text: &str) -> Result<MovableLoad, String> {
        let wrong = || {
            tr!(
                "invalid flexible load {text}; use a form such as chargers=300kWh/50kW/22:00-06:00",
                text = format!("{text:?}")
            )
        };
        let (name, rest) = text.split_once('=').ok_or_else(wrong)?;
        let new = rest.strip_suffix("/new");
        let parts: Vec<&str> = new.unwrap_or(rest).split('/').collect();
        let [energy, power, hours] = parts[..] else {
            return Err(wrong());
        };
        let (from, until) = hours.split_once('-').ok_or_else(wrong)?;
        let load = MovableLoad {
            name: name.trim().to_owned(),
            is_new: new.is_some(),
            energy: amount::energy(energy)?,
            power_watts: amount::power(power)?,
            from_quarter: time_argument::quarter(from)?,
            until_quarter: time_argument::quarter(until)?,
        };
        let possible = i64::from(load.power_watts) * i64::from(load.quarters()) / 4;
        if load.energy.0 > possible {
            return Err(tr!(
                "{name} cannot draw that much energy in its time window; increase its power or \
                 extend the window",
                name
            ));
        }
        Ok(load)
    }
}

impl MovableLoad {
    /// The window's length in quarter hours. Equal start and end times mean a whole day.
    fn quarters(&self) -> u8 {
        if self.until_quarter > self.from_quarter {
            self.until_quarter - self.from_quarter
        } else {
            96 - self.from_quarter + self.until_quarter
        }
    }

    /// Its windows within the next two days. One that has already started is left to the earlier
    /// plan.
    pub(crate) fn windows(
        &self,
        now: DeliveryInterval,
        utc_offset_minutes: i16,
    ) -> Vec<FlexibleLoad> {
        let today = LocalQuarter::of(now, utc_offset_minutes).quarter_of_day;
        let midnight = now.minus(u64::from(today));
        let window = |day: u64| {
            let earliest = midnight
                .plus(day * DeliveryInterval::PER_DAY)
                .plus(u64::from(self.from_quarter));
            FlexibleLoad {
                energy: self.energy,
                power_watts: self.power_watts,
                earliest,
                latest: earliest.plus(u64::from(self.quarters()) - 1),
            }
        };
        let end = now.plus(2 * DeliveryInterval::PER_DAY);
        let windows = (0..3).map(window);
        windows
            .filter(|window| window.earliest >= now && window.latest < end)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-07-01 00:00 in Shanghai.
    const JULY: DeliveryInterval = DeliveryInterval(1_980_928);

    #[test]
    fn flexible_load_window_may_span_midnight() {
        let load: MovableLoad = "chargers=300kWh/50kW/22:00-06:00".parse().unwrap();
        let windows = load.windows(JULY.plus(40), 480);
        let times: Vec<(u64, u64)> = windows
            .iter()
            .map(|window| (window.earliest.0 - JULY.0, window.latest.0 - JULY.0))
            .collect();
        assert_eq!(times, [(88, 119), (184, 215)]);
        // A window that has already started is skipped.
        let night = load.windows(JULY.plus(90), 480);
        assert_eq!(night[0].earliest, JULY.plus(96 + 88));
    }

    #[test]
    fn invalid_flexible_load_is_rejected_with_the_reason() {
        for (text, reason) in [
            ("chargers", "invalid flexible load"),
            ("a=300kWh/50kW", "invalid flexible load"),
            ("a=300/50kW/22:00-06:00", "no unit"),
            ("a=300kWh/50kW/22:10-06:00", "15-minute steps"),
            ("a=500kWh/50kW/22:00-06:00", "increase its power"),
        ] {
            let error = text.parse::<MovableLoad>().unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
    }
}
