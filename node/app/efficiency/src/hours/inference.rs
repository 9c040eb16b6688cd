//! Infers opening hours from the median week.
//!
//! Waste must not pass for a shift, or more of it would lower the potential. Operation therefore
//! starts in the daytime, and reaches into the night only while the load stays well above its base.

use std::ops::Range;

use super::{HoursSource, Week};
use crate::alerts::NIGHT_HOURS;
use crate::day::Day;
use crate::statistics::{quantile, rms, without_spikes};

const CORE_HOURS: Range<usize> = 9..17;
/// The daytime load of a site that shows its hours, relative to its base load.
const CONTRAST: f64 = 1.15;
/// The share of the way from base to daytime load that marks a working day's daytime as open.
const DAYTIME_SHARE: f64 = 0.3;
/// The share that weekends need, and nights whose load is also this multiple of the base load.
const SHIFT_SHARE: f64 = 0.5;
const SHIFT_CONTRAST: f64 = 1.4;
/// The share from which a site runs as it does in the daytime.
const FULL_SHARE: f64 = 0.85;
/// The share above the same hour on Sunday that marks a shift even where the base load is high.
const WEEKDAY_SHARE: f64 = 0.7;

type Profile = [f64; 24];

pub(super) fn infer(days: &[Day]) -> (Week, HoursSource) {
    let of = |is_workday: bool, weekdays: Range<usize>| {
        let is_alike =
            |day: &&Day| day.is_workday == is_workday && weekdays.contains(&day.date.weekday());
        median_day(&days.iter().filter(is_alike).collect::<Vec<_>>())
    };
    let assumed = mask(|hour| !NIGHT_HOURS.contains(&hour));
    let assumed = (week([assumed, 0, 0, 0]), HoursSource::Assumed);
    let Some(workday) = of(true, 0..7) else {
        return assumed;
    };
    let [saturday, sunday] = [5..6, 6..7].map(|weekday| of(false, weekday).unwrap_or(workday));
    // The second of the three working days has the same neighbors as a day in midweek.
    let profiles = [workday, workday, workday, saturday, sunday];
    let loads = profiles.concat();
    let base = quantile(loads.clone(), 0.05);
    let top = quantile(loads.clone(), 0.95);
    let daytime = quantile(workday[CORE_HOURS].to_vec(), 0.75);
    let open: Vec<bool> = if top - base > (0.5 * base).max(3.0 * (daytime - base)) {
        // The site works mainly at night or on weekends.
        let threshold = base + DAYTIME_SHARE * (top - base);
        loads.iter().map(|load| *load > threshold).collect()
    } else if daytime > CONTRAST * base {
        from_daytime(&profiles, base, daytime - base)
    } else {
        return assumed;
    };
    let hours = |day: usize| mask(|hour| open[24 * day + hour]);
    let holiday = of(false, 0..5).unwrap_or(sunday);
    let distance = |day: &usize| rms((0..24).map(|hour| holiday[hour] - profiles[*day][hour]));
    let like_holiday = [4, 3, 1]
        .into_iter()
        .min_by(|a, b| distance(a).total_cmp(&distance(b)));
    let days = [1, 3, 4, like_holiday.unwrap_or(4)];
    (week(days.map(hours)), HoursSource::Inferred)
}

/// Marks the open hours of three working days and a weekend.
fn from_daytime(profiles: &[Profile; 5], base: f64, range: f64) -> Vec<bool> {
    let mut open = Vec::new();
    let mut busy = Vec::new();
    for (day, profile) in profiles.iter().enumerate() {
        // A weekend day must rise above its own night, unlike a load that was left on.
        let threshold = match day {
            ..3 => base + DAYTIME_SHARE * range,
            _ => quantile(profile.to_vec(), 0.1).max(base) + SHIFT_SHARE * range,
        };
        for (hour, load) in profile.iter().copied().enumerate() {
            // A load that runs every night leaves the distance from Sunday unchanged.
            let above_sunday = (load - profiles[4][hour]) / range;
            let is_shift = above_sunday > WEEKDAY_SHARE
                || (load > SHIFT_CONTRAST * base
                    && (above_sunday > SHIFT_SHARE || load > base + FULL_SHARE * range));
            open.push(CORE_HOURS.contains(&hour) && load > threshold);
            busy.push(is_shift || (!NIGHT_HOURS.contains(&hour) && load > threshold));
        }
    }
    let count = open.len();
    for step in [1, count - 1] {
        for at in (0..2 * count).map(|turn| turn * step % count) {
            let next = (at + step) % count;
            open[next] |= open[at] && busy[next];
        }
    }
    open
}

/// Each hour's median, with spikes of a single hour removed. `None` without days.
fn median_day(days: &[&Day]) -> Option<Profile> {
    days.first()?;
    let median = |hour: usize| quantile(days.iter().map(|day| day.kwh[hour]).collect(), 0.5);
    Some(without_spikes(std::array::from_fn(median)))
}

fn mask(is_open: impl Fn(usize) -> bool) -> u32 {
    (0..24).map(|hour| u32::from(is_open(hour)) << hour).sum()
}

fn week([workday, saturday, sunday, holiday]: [u32; 4]) -> Week {
    let mut hours = [workday; 8];
    hours[5..].copy_from_slice(&[saturday, sunday, holiday]);
    Week(hours)
}
