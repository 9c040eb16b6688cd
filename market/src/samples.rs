//! Derives readings at interval boundaries from timestamped totals. The gateway and the file import
//! both apply these rules, so that a meter gives the same readings by either route.

use crate::interval::{DeliveryInterval, Timestamp};
use crate::units::WattHours;

const MINUTE_MS: u64 = 60_000;
/// Samples at most this far apart are interpolated at every boundary between them. The margin
/// allows for a late 15-minute timer.
const CLOSE_MS: u64 = 20 * MINUTE_MS;
/// Samples further apart than this are not interpolated. The margin allows for a late hourly timer.
pub const GAP_MAX_MS: u64 = 65 * MINUTE_MS;
/// The intervals of a local day in which every solar inverter should be running: 09:00 to 15:00.
pub const DAYLIGHT: std::ops::Range<u64> = 36..60;

/// The total at a boundary between two samples, by linear interpolation.
///
/// If the samples are not close, only the boundary nearest to each has a value. Its error is then
/// at most half an interval's energy. `None` leaves the boundary to the ledger's estimate.
#[must_use]
pub fn interpolate(
    (from, before): (Timestamp, WattHours),
    (to, after): (Timestamp, WattHours),
    boundary: Timestamp,
) -> Option<WattHours> {
    let past = boundary.0.checked_sub(from.0)?;
    let ahead = to.0.checked_sub(boundary.0)?;
    let gap = past + ahead;
    let rise = after.0.checked_sub(before.0)?;
    let is_nearest = past.min(ahead) <= DeliveryInterval::LENGTH_MS / 2;
    if rise < 0 || gap > GAP_MAX_MS || gap > CLOSE_MS && !is_nearest {
        return None;
    }
    let share = (i128::from(rise) * i128::from(past)).checked_div(gap.into())?;
    Some(WattHours(before.0 + i64::try_from(share).ok()?))
}

/// Whether an interval is in daylight, so that a silent inverter is faulty rather than in standby.
#[must_use]
pub fn is_daylight(interval: DeliveryInterval, utc_offset_minutes: i16) -> bool {
    let ahead = i64::from(utc_offset_minutes) / DeliveryInterval::LENGTH_MINUTES.cast_signed();
    DAYLIGHT.contains(&(interval.0.saturating_add_signed(ahead) % DeliveryInterval::PER_DAY))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn boundary_reading_is_interpolated_only_near_a_meter_sample() {
        let time = |minute: u64| Timestamp(minute * MINUTE_MS);
        let at = |from: u64, to: u64, boundary| {
            let sample = |minute: u64| (time(minute), WattHours(1_000 * minute.cast_signed()));
            interpolate(sample(from), sample(to), time(boundary)).map(|total| total.0)
        };
        assert_eq!(at(12, 17, 15), Some(15_000));
        assert_eq!(at(7, 23, 15), Some(15_000));
        let hourly = [15, 30, 45, 60].map(|boundary| at(4, 64, boundary));
        assert_eq!(hourly, [None, None, None, Some(60_000)]);
        assert_eq!(at(14, 200, 15), None);
        let fallen = interpolate((time(12), WattHours(9)), (time(17), WattHours(8)), time(15));
        assert_eq!(fallen, None);
    }

    #[test]
    fn daylight_hours_follow_local_time() {
        // Interval 4 starts at 09:00 in Shanghai.
        let days = [3, 4, 27, 28].map(|at| is_daylight(DeliveryInterval(at), 480));
        assert_eq!(days, [false, true, true, false]);
    }
}
