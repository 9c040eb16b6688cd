//! The load forecast: the load at the same time on similar days, corrected by that estimate's error
//! in the last hour and the last day.

use wattle_market::interval::DeliveryInterval;

use super::sample::Sample;
use super::{Model, Quantiles, SCENARIO_COUNT};
use crate::days::{DayClass, Days};
use crate::limits::HORIZON;
use crate::series::Series;

const DAY: usize = DeliveryInterval::PER_DAY as usize;

/// How many earlier days are looked at.
const DAYS_BACK: usize = 42;
/// The age at which a day's weight is halved.
const HALF_LIFE_DAYS: f64 = 12.0;
/// The weight of another weekday of the same day type, relative to the same weekday.
const OTHER_WEEKDAY: f64 = 0.3;
/// The weight of a day of another type, which is negligible unless there is no better day.
const OTHER_HABIT: f64 = 1e-6;
/// The share of the last hour's error that is expected to persist, and its decay time.
const HOUR_GOES_ON: f64 = 0.7;
const HOUR_FADES_QUARTERS: f64 = 12.0;
/// The same for the last day's error, which applies to days of the same type.
const DAY_GOES_ON: f64 = 0.6;
const DAY_FADES_QUARTERS: f64 = 192.0;
/// Widens the quantiles, because the spread of past days understates the forecast error.
const SPREAD_FACTOR: f64 = 1.2;

/// The history before `now`. A *place* counts intervals from one day before `now`.
struct LoadHistory<'a> {
    series: &'a Series,
    now: DeliveryInterval,
    /// Quarter of the local day at `now`.
    quarter: usize,
    /// Habit and weekday of each local day, from [`DAYS_BACK`] before yesterday on.
    days: Vec<(DayClass, u8)>,
    /// A day's weight, by its age in days.
    recency: Vec<f64>,
}

/// The recent errors of the similar-day estimate.
#[derive(Default)]
struct Errors {
    last_hour: f64,
    /// Mean error of the last day, by habit.
    last_day: [f64; 3],
}

/// The load at one interval's time on similar days.
#[derive(Clone, Copy, Debug)]
struct Similar {
    mean: f64,
    quantiles: [f64; 3],
}

/// Remembers the similar days of recent intervals of one series. Consecutive forecasts share most
/// of their intervals, and sorting those days is most of a forecast's work.
#[derive(Clone, Debug, Default)]
pub(crate) struct SimilarDays {
    /// A ring by interval, with one slot for each number of days that are not measured yet.
    slots: Vec<Option<(DeliveryInterval, Option<Similar>)>>,
    sample: Sample,
}

pub(super) fn forecast(
    series: &Series,
    now: DeliveryInterval,
    days: &Days,
    known: &mut SimilarDays,
) -> Option<Model> {
    let past = LoadHistory::new(series, now, days);
    let errors = past.errors(known);
    let quarter = |later: usize| past.quarter(later, &errors, known);
    let quarters: Vec<Option<Quarter>> = (0..HORIZON).map(quarter).collect();
    // A time of day without any readings repeats the preceding interval.
    let mut last = *quarters.iter().flatten().next()?;
    let known = quarters.into_iter().map(|quarter| {
        last = quarter.unwrap_or(last);
        last
    });
    let known: Vec<Quarter> = known.collect();
    let courses = (0..SCENARIO_COUNT)
        .map(|course| past.build_scenario(course, &known))
        .collect();
    Some((
        known.iter().map(|quarter| quarter.quantiles).collect(),
        courses,
    ))
}

/// An interval's quantiles, and its similar-day estimate before correction.
#[derive(Clone, Copy)]
struct Quarter {
    quantiles: Quantiles,
    usual: f64,
}

impl LoadHistory<'_> {
    fn new<'a>(series: &'a Series, now: DeliveryInterval, days: &Days) -> LoadHistory<'a> {
        let quarter = days.quarter(now);
        let first_noon = now.minus((quarter + (DAYS_BACK + 1) * DAY) as u64);
        let first_noon = first_noon.plus(DAY as u64 / 2);
        let habit = |day: usize| days.day_class(first_noon.plus((day * DAY) as u64));
        let recency = |back: usize| 0.5_f64.powf(back as f64 / HALF_LIFE_DAYS);
        LoadHistory {
            series,
            now,
            quarter,
            days: (0..DAYS_BACK + 5).map(habit).collect(),
            recency: (0..=DAYS_BACK).map(recency).collect(),
        }
    }

    /// Position in `days` of a place's day.
    fn day(&self, place: usize) -> usize {
        (self.quarter + place) / DAY + DAYS_BACK
    }

    fn day_class_index(&self, place: usize) -> usize {
        self.days[self.day(place)].0 as usize
    }

    /// Fills `sample` with the weighted loads at the same time on earlier days.
    fn gather(&self, place: usize, sample: &mut Sample) {
        sample.clear();
        let day = self.day(place);
        let (habit, weekday) = self.days[day];
        for back in 1..=DAYS_BACK {
            let earlier = self.now.minus(((back + 1) * DAY) as u64).plus(place as u64);
            if earlier >= self.now {
                continue;
            }
            let likeness = match self.days[day - back] {
                (other, same) if other == habit && same == weekday => 1.0,
                (other, _) if other == habit => OTHER_WEEKDAY,
                _ => OTHER_HABIT,
            };
            sample.add(self.series.value(earlier), likeness * self.recency[back]);
        }
    }

    fn similar(&self, place: usize, known: &mut SimilarDays) -> Option<Similar> {
        const RING: usize = DAY + HORIZON;
        let at = self.now.plus(place as u64).minus(DAY as u64);
        let unmeasured = (place / DAY).saturating_sub(1);
        known.slots.resize(RING * HORIZON.div_ceil(DAY), None);
        let slot = &mut known.slots[unmeasured * RING + (at.0 % RING as u64) as usize];
        if let Some((_, similar)) = slot.filter(|(own, _)| *own == at) {
            return similar;
        }

        let sample = &mut known.sample;
        self.gather(place, sample);
        let found = sample.mean().zip(sample.quantiles([0.1, 0.5, 0.9]));
        let similar = found.map(|(mean, quantiles)| Similar { mean, quantiles });
        *slot = Some((at, similar));
        similar
    }

    fn errors(&self, known: &mut SimilarDays) -> Errors {
        let mut last_hour = [0.0; 2];
        let mut last_day = [[0.0; 2]; 3];
        for place in 0..DAY {
            let truth = self.series.value(self.now.minus((DAY - place) as u64));
            let Some(Similar { mean, .. }) =
                self.similar(place, known).filter(|_| truth.is_finite())
            else {
                continue;
            };
            let of_day = &mut last_day[self.day_class_index(place)];
            let of_hour = (place >= DAY - 4).then_some(&mut last_hour);
            for [error, count] in of_hour.into_iter().chain([of_day]) {
                *error += truth - mean;
                *count += 1.0;
            }
        }
        let mean = |[error, count]: [f64; 2]| if count > 0.0 { error / count } else { 0.0 };
        Errors {
            last_hour: mean(last_hour),
            last_day: last_day.map(mean),
        }
    }

    fn quarter(&self, later: usize, errors: &Errors, known: &mut SimilarDays) -> Option<Quarter> {
        let place = DAY + later;
        let Similar { mean, quantiles } = self.similar(place, known)?;
        let [low, median, high] = quantiles;
        let usual = (mean + median) / 2.0;
        let fades = |quarters: f64| (-(later as f64 + 1.0) / quarters).exp();
        let by_day = |place: usize| DAY_GOES_ON * errors.last_day[self.day_class_index(place)];
        let by_hour = HOUR_GOES_ON * (errors.last_hour - by_day(DAY));
        let middle = usual
            + by_day(place) * fades(DAY_FADES_QUARTERS)
            + by_hour * fades(HOUR_FADES_QUARTERS);
        let middle = middle.max(0.0);
        let quantiles = Quantiles {
            low: (middle - SPREAD_FACTOR * (usual - low).max(0.0)).max(0.0),
            middle,
            high: middle + SPREAD_FACTOR * (high - usual).max(0.0),
        };
        Some(Quarter { quantiles, usual })
    }

    /// One scenario: the forecast plus the deviations of an earlier day of the same type. Lower
    /// scenario numbers use more recent days.
    fn build_scenario(&self, course: usize, quarters: &[Quarter]) -> Vec<f64> {
        let alike = |day: usize| {
            // For a later day, the day before it is not fully measured yet.
            let latest = if day == self.day(DAY) { 1 } else { 2 };
            let same = |back: &usize| self.days[day - back].0 == self.days[day].0;
            let backs: Vec<usize> = (latest..=DAYS_BACK)
                .filter(same)
                .take(SCENARIO_COUNT)
                .collect();
            backs.get(course % backs.len().max(1)).copied()
        };
        let first = self.day(DAY);
        let backs: Vec<Option<usize>> = (first..first + 3).map(alike).collect();
        let value = |(later, quarter): (usize, &Quarter)| {
            let back = backs[self.day(DAY + later) - first].unwrap_or(DAYS_BACK);
            let earlier = self.now.plus(later as u64).minus((back * DAY) as u64);
            let found = self.series.value(earlier);
            let found = if found.is_finite() {
                found
            } else {
                quarter.usual
            };
            (quarter.quantiles.middle + found - quarter.usual).max(0.0)
        };
        quarters.iter().enumerate().map(value).collect()
    }
}
