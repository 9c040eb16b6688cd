//! What interval meters measured of each plant's output, by time of day.

use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use wattle_market::daylight::Daylight;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

const DAY: u64 = DeliveryInterval::PER_DAY;

/// One month's measured output. It needs no rating, so that one can be corrected later.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
pub struct MeasuredOutput {
    /// By point and quarter-hour of the UTC day.
    quarters: BTreeMap<(PointId, u8), Quarter>,
}

/// One time of day, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
struct Quarter {
    sum: i64,
    peak: i64,
}

impl MeasuredOutput {
    /// Adds a point's generation in one interval.
    pub fn add(&mut self, point: PointId, at: DeliveryInterval, energy: WattHours) {
        if energy.0 > 0 {
            let quarter = self
                .quarters
                .entry((point, (at.0 % DAY) as u8))
                .or_default();
            quarter.sum = quarter.sum.saturating_add(energy.0);
            quarter.peak = quarter.peak.max(energy.0);
        }
    }

    fn of(&self, point: PointId) -> impl Iterator<Item = (DeliveryInterval, Quarter)> {
        let own = self.quarters.range((point, 0)..=(point, u8::MAX));
        own.map(|(&(_, quarter), it)| (DeliveryInterval(DAY + u64::from(quarter)), *it))
    }

    /// A plant's highest mean power in any interval, in watts.
    pub(crate) fn peak_w(&self, point: PointId) -> i128 {
        let peaks = self.of(point).map(|(_, it)| 4 * i128::from(it.peak));
        peaks.max().unwrap_or(0)
    }

    /// A plant's output outside the daylight that fits it best, in watt-hours. A time of day whose
    /// power never exceeds `noise_w` does not count.
    pub(crate) fn in_darkness(
        &self,
        point: PointId,
        daylight: Daylight,
        utc_offset_minutes: i16,
        noise_w: i128,
    ) -> i128 {
        let outside = |sunrise: u8| {
            let day = 4 * sunrise..4 * (sunrise + daylight.hours);
            let dark = self.of(point).filter(|(at, it)| {
                let local = LocalQuarter::of(*at, utc_offset_minutes).quarter_of_day;
                4 * i128::from(it.peak) > noise_w && !day.contains(&local)
            });
            dark.map(|(_, it)| i128::from(it.sum)).sum()
        };

        let sunrises = daylight.first_hour..=daylight.last_hour - daylight.hours;
        sunrises.map(outside).min().unwrap_or(0)
    }
}
