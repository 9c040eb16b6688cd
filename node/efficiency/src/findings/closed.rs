//! The avoidable part of the load in closed hours.
//!
//! It has two parts. Irregular load is the distance between a site's average and best days, beyond
//! what chance produces. Regular load is a level that stands above other closed hours by more than
//! its sampling error. Chance is measured in other hours than those being judged, so that waste
//! does not stretch its own yardstick.

use std::collections::BTreeMap;
use std::f64::consts::SQRT_2;
use std::ops::Range;

use crate::alerts::NIGHT_HOURS;
use crate::day::Day;
use crate::hours::{HoursSource, Schedule};
use crate::statistics::{mean, quantile, rms, without_spikes};

/// Days are compared within periods of about this length, so that seasons are not waste.
const PERIOD_DAYS: usize = 28;
/// Days are ranked separately for each of these parts.
const PARTS: [Range<usize>; 4] = [0..6, 6..12, 12..18, 18..24];
/// The spread of normal noise in standard deviations, after [`without_spikes`].
const NOISE_SPREAD: f64 = 1.55;
/// How much more a night may vary than the daytime of days off.
const NIGHT_SPREAD: f64 = 1.25;
/// The multiple of the ordinary spread that chance can reach, as a [`margin`].
const SPREAD_MARGIN: [f64; 2] = [1.05, 4.0];
/// The standard errors by which a level is uncertain, as a [`margin`].
const LEVEL_MARGIN: [f64; 2] = [0.9, 8.0];

/// An hour of working days or of days off, over the days on which it is closed.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ClosedHour {
    pub(super) days: f64,
    /// The mean load, and its avoidable part.
    pub(super) kw: f64,
    pub(super) avoidable_kw: f64,
    /// The mean price, in CNY/kWh.
    pub(super) price: f64,
}

/// A day's deviation from the mean of its weekday, in each hour.
struct Deviation<'a> {
    day: &'a Day,
    kw: [f64; 24],
    is_closed: [bool; 24],
}

/// The lower and upper confidence limits of each closed hour's level.
type Levels = [Option<[f64; 2]>; 24];

/// The hours of days off and of working days.
pub(super) fn analyze(days: &[Day], schedule: &Schedule) -> [[ClosedHour; 24]; 2] {
    let mut deviations = deviations(days, schedule);
    let overall = roughness(&deviations, 0..24);
    let roughness = PARTS.map(|part| roughness(&deviations, part).max(overall));
    let noise = roughness
        .into_iter()
        .fold(open_noise(&deviations), f64::max);
    for own in &mut deviations {
        own.kw = without_spikes(own.kw);
    }
    let count = (days.len() / PERIOD_DAYS).max(1);
    let periods: Vec<&[Deviation]> = (0..count)
        .map(|at| &deviations[at * days.len() / count..(at + 1) * days.len() / count])
        .collect();
    let mut hours = [false, true].map(|is_workday| {
        let irregular = irregular(&periods, is_workday, roughness);
        std::array::from_fn(|hour| {
            let closed = || {
                let days = deviations.iter().filter(move |own| own.is_closed[hour]);
                days.map(|own| own.day)
                    .filter(move |day| day.is_workday == is_workday)
            };
            let days = closed().count() as f64;
            let kw = mean(closed().map(|day| day.kwh[hour]));
            let least = closed().map(|day| day.kwh[hour]).fold(kw, f64::min);
            ClosedHour {
                days,
                kw,
                avoidable_kw: (irregular[hour] / days.max(1.0)).min(kw - least),
                price: mean(closed().map(|day| day.prices[hour])),
            }
        })
    });
    let error = margin(LEVEL_MARGIN, days.len() as f64) * noise;
    let levels = hours.map(|hours: [ClosedHour; 24]| {
        hours.map(|hour| {
            let (level, error) = (hour.kw - hour.avoidable_kw, error / hour.days.sqrt());
            (hour.days > 0.0).then_some([level - error, level + error])
        })
    });
    let open_kw = mean(deviations.iter().flat_map(|own| {
        let hours = (0..24).filter(|hour| !own.is_closed[*hour]);
        hours.map(|hour| own.day.kwh[hour])
    }));
    let floors = (schedule.source == HoursSource::Stated).then(|| floors(&levels, open_kw));
    let regular = regular(&levels, floors);
    for (hour, kw) in hours.as_flattened_mut().iter_mut().zip(regular.concat()) {
        hour.avoidable_kw += kw;
    }
    hours
}

/// A safety factor with a fixed part, and a part that shrinks with more days.
fn margin([fixed, shrinking]: [f64; 2], days: f64) -> f64 {
    fixed + shrinking / days.max(1.0).sqrt()
}

fn deviations<'a>(days: &'a [Day], schedule: &Schedule) -> Vec<Deviation<'a>> {
    let kind = |day: &Day| {
        let weekday = day.date.weekday();
        let is_regular = day.is_workday == (weekday < 5);
        (day.is_workday, is_regular.then_some(weekday))
    };
    let mut kinds: BTreeMap<_, Vec<&Day>> = BTreeMap::new();
    for day in days {
        kinds.entry(kind(day)).or_default().push(day);
    }
    let means = kinds.into_iter().map(|(kind, days)| {
        let usual = |hour: usize| mean(days.iter().map(|day| day.kwh[hour]));
        (kind, std::array::from_fn(usual))
    });
    let means: BTreeMap<_, [f64; 24]> = means.collect();
    let deviation = |day: &'a Day| {
        let usual = means[&kind(day)];
        Deviation {
            day,
            kw: std::array::from_fn(|hour| day.kwh[hour] - usual[hour]),
            is_closed: std::array::from_fn(|hour| schedule.is_closed(day, hour)),
        }
    };
    days.iter().map(deviation).collect()
}

/// The irregular energy of each hour on one type of day, in kWh over all periods.
fn irregular(periods: &[&[Deviation]], is_workday: bool, roughness: [f64; 4]) -> [f64; 24] {
    let mut kwh = [0.0; 24];
    for (part, roughness) in PARTS.into_iter().zip(roughness) {
        // The spread of noise, of open hours and of the daytime of days off, in kWh.
        let (mut ordinary, mut count) = ([0.0; 3], 0.0);
        for period in periods {
            let mut groups: BTreeMap<Vec<usize>, Vec<&Deviation>> = BTreeMap::new();
            for own in period.iter().filter(|own| own.day.is_workday == is_workday) {
                let hours = part.clone().filter(|hour| own.is_closed[*hour]);
                groups.entry(hours.collect()).or_default().push(own);
            }
            groups.retain(|hours, days| !hours.is_empty() && days.len() > 1);
            for (hours, mut days) in groups {
                let load = |own: &Deviation| mean(hours.iter().map(|hour| own.kw[*hour]));
                days.sort_by(|a, b| load(a).total_cmp(&load(b)));
                let (size, length) = (days.len() as f64, hours.len() as f64);
                for hour in &hours {
                    let loads: Vec<f64> = days.iter().map(|own| own.kw[*hour]).collect();
                    kwh[*hour] += size * spread(&loads);
                }
                let spreads = [
                    NOISE_SPREAD * roughness / length.sqrt(),
                    midday_spread(period, true, hours.len()),
                    midday_spread(period, false, hours.len()),
                ];
                for (sum, spread) in ordinary.iter_mut().zip(spreads) {
                    *sum += size * length * spread;
                }
                count += size;
            }
        }
        let [noise, open, days_off] = ordinary;
        let ordinary = match part.clone().any(is_night) {
            true => open.min(NIGHT_SPREAD * days_off),
            false => open,
        };
        let chance = ordinary.max(noise) * margin(SPREAD_MARGIN, count);
        let total: f64 = kwh[part.clone()].iter().sum();
        // Independent spreads add up by their squares.
        let share = match total > chance {
            true => (1.0 - (chance / total).powi(2)).sqrt(),
            false => 0.0,
        };
        for kwh in &mut kwh[part] {
            *kwh *= share;
        }
    }
    kwh
}

/// How far the mean of ranked values lies above the mean of their first quarter.
fn spread(ranked: &[f64]) -> f64 {
    let best = &ranked[..ranked.len().div_ceil(4)];
    mean(ranked.iter().copied()) - mean(best.iter().copied())
}

/// The spread of the mean load in some hours around midday: open ones on working days, and any on
/// days off.
fn midday_spread(period: &[Deviation], is_workday: bool, length: usize) -> f64 {
    let mut hours: Vec<usize> = (0..24).collect();
    hours.sort_by_key(|hour| hour.abs_diff(13));
    let load = |own: &Deviation| {
        let hours = hours
            .iter()
            .filter(|hour| !(is_workday && own.is_closed[**hour]));
        let loads: Vec<f64> = hours.take(length).map(|hour| own.kw[*hour]).collect();
        (!loads.is_empty()).then(|| mean(loads))
    };
    let days = period.iter().filter(|own| own.day.is_workday == is_workday);
    let mut loads: Vec<f64> = days.filter_map(load).collect();
    loads.sort_by(f64::total_cmp);
    spread(&loads)
}

/// The standard deviation of an open hour, from its changes between one week and the next.
fn open_noise(deviations: &[Deviation]) -> f64 {
    let pairs = deviations.iter().zip(&deviations[7..]);
    let changes = pairs.flat_map(|(earlier, own)| {
        let hours = (0..24).filter(|hour| !earlier.is_closed[*hour] && !own.is_closed[*hour]);
        hours.map(|hour| own.kw[hour] - earlier.kw[hour])
    });
    rms(changes) / SQRT_2
}

/// The standard deviation of hourly noise in closed hours. It comes from the median step between
/// hours, which hardly notices equipment that is switched on and off once a night.
fn roughness(deviations: &[Deviation], part: Range<usize>) -> f64 {
    let steps = deviations.iter().flat_map(|own| {
        let hours = part
            .clone()
            .skip(1)
            .filter(|hour| own.is_closed[*hour] && own.is_closed[hour - 1]);
        hours.map(|hour| (own.kw[hour] - own.kw[hour - 1]).abs())
    });
    // The median distance of normal noise from its mean is 0.6745 standard deviations.
    quantile(steps.collect(), 0.5) / (0.6745 * SQRT_2)
}

/// The regular excess in kW, on days off and on working days.
///
/// Inferred hours are uncertain at their edges and on weekends, so a regular load there may be
/// work. Only stated hours have floors, above which all load is waste.
fn regular(levels: &[Levels; 2], floors: Option<[[f64; 24]; 2]>) -> [[f64; 24]; 2] {
    let [days_off, workdays] = levels;
    let quietest: Levels = std::array::from_fn(|hour| {
        let both = [days_off[hour], workdays[hour]].into_iter().flatten();
        both.reduce(|a, b| [a[0].min(b[0]), a[1].min(b[1])])
    });
    let lowest = |levels: &Levels, limit: usize| {
        let limits = levels.iter().flatten().map(|limits| limits[limit]);
        limits.reduce(f64::min)
    };
    // What runs around the clock on days off, but not between working days.
    let left_on = lowest(days_off, 0).zip(lowest(workdays, 1));
    let left_on = [left_on.map_or(0.0, |(own, other)| own - other), 0.0];
    [0, 1].map(|kind| {
        std::array::from_fn(|hour| {
            let Some([level, _]) = levels[kind][hour] else {
                return 0.0;
            };
            let above_floor = floors.map_or(0.0, |floors| level - floors[kind][hour]);
            let rises = [&levels[kind], &quietest].map(|levels| night_rise(levels, hour));
            rises
                .into_iter()
                .fold(left_on[kind].max(above_floor), f64::max)
        })
    })
}

/// The lowest level that the site reaches in the same hour or in the daytime.
///
/// Waste that raised a floor would hide the waste of other hours. Nights therefore set no floor for
/// other hours, and days off set one for working days only halfway to the open load.
fn floors(levels: &[Levels; 2], open_kw: f64) -> [[f64; 24]; 2] {
    let [days_off, workdays] = levels.map(|levels| {
        let upper = levels.map(|limits| limits.map_or(f64::INFINITY, |[_, upper]| upper));
        let daytime = (0..24).filter(|hour| !is_night(*hour));
        let lowest = daytime.fold(f64::INFINITY, |lowest, hour| lowest.min(upper[hour]));
        upper.map(|kw| kw.min(lowest))
    });
    let midweek = days_off.map(|kw| kw.max(kw.midpoint(open_kw)));
    [days_off, midweek].map(|floors| std::array::from_fn(|hour| floors[hour].min(workdays[hour])))
}

/// How far a night hour stands above both an earlier and a later closed hour. A slow shutdown or an
/// early start does not.
fn night_rise(levels: &Levels, hour: usize) -> f64 {
    let lowest = |step: usize| {
        let hours = (0..24).map(|turn| (hour + turn * step) % 24);
        let closed = hours.take_while(|hour| *hour != 12);
        let closed = closed.map_while(|hour| Some(levels[hour]?[1]));
        closed.fold(f64::INFINITY, f64::min)
    };
    let level = levels[hour].filter(|_| is_night(hour));
    level.map_or(0.0, |[level, _]| {
        (level - lowest(1).max(lowest(23))).max(0.0)
    })
}

fn is_night(hour: usize) -> bool {
    NIGHT_HOURS.contains(&hour)
}
