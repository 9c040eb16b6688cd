//! The solar forecast: the output at the same time in recent weeks, or the output implied by the
//! weather forecast, corrected by how clear the last hour and the last day were.

use wattle_market::interval::DeliveryInterval;

use super::sample::Sample;
use super::weather::{IrradianceModel, Weather};
use super::{Model, Quantiles, SCENARIO_COUNT};
use crate::limits::HORIZON;
use crate::series::Series;

const DAY: usize = DeliveryInterval::PER_DAY as usize;

/// How many earlier days are looked at. The oldest counts half.
const DAYS_BACK: usize = 28;
/// The decay time of the last hour's deviation.
const HOUR_FADES_QUARTERS: f64 = 24.0;
/// The share of the last day's deviation that persists, and its longer decay time.
const DAY_GOES_ON: f64 = 0.4;
const DAY_FADES_QUARTERS: f64 = 96.0;
/// The last hour is fully trusted if its clear-sky output is at least this share of a clear day's.
/// No hour before sunrise is.
const TELLING_SHARE: f64 = 0.05;

/// Only this share of the apparent seasonal trend is used, because weather can mimic one.
const SEASON_BELIEVED: f64 = 0.7;

/// The statistics of one time of day in recent weeks.
#[derive(Clone, Copy, Default)]
struct TypicalOutput {
    low: f64,
    middle: f64,
    high: f64,
    mean: f64,
    /// Under a clear sky.
    clear: f64,
}

/// The recent deviations from typical output, as shares of clear-sky output.
struct RecentDeviations {
    last_hour: f64,
    /// The weight of the last hour, from 0 to 1.
    trust: f64,
    last_day: f64,
}

/// Each interval's typical output, from recent weeks and any weather forecast.
struct SolarBaseline<'a> {
    series: &'a Series,
    now: DeliveryInterval,
    /// By quarter of the day, from that at `now` on.
    day: Vec<TypicalOutput>,
    outcome: Option<IrradianceModel<'a>>,
}

impl SolarBaseline<'_> {
    /// `place` counts intervals from `now`, and is negative for earlier ones.
    fn at(&self, place: i64) -> TypicalOutput {
        let usual = self.day[place.rem_euclid(DAY as i64) as usize];
        let outcome = self.outcome.as_ref();
        let Some(told) = outcome.and_then(|outcome| outcome.at(place)) else {
            return usual;
        };
        let clear = usual.clear.max(told.middle);
        let within = |energy: f64| energy.clamp(0.0, clear);
        TypicalOutput {
            low: within(told.low),
            middle: within(told.middle),
            high: within(told.high),
            mean: within(told.middle),
            clear,
        }
    }

    /// The deviation from typical output `back` days before the interval `later`.
    fn swing(&self, later: usize, back: usize) -> f64 {
        let place = later as i64 - (back * DAY) as i64;
        let found = self
            .series
            .value(self.now.plus(later as u64).minus((back * DAY) as u64));
        let swing = found - self.at(place).middle;
        if swing.is_finite() { swing } else { 0.0 }
    }
}

pub(super) fn forecast(
    series: &Series,
    weather: Option<&Weather>,
    now: DeliveryInterval,
) -> Option<Model> {
    let expected = SolarBaseline {
        series,
        now,
        day: usual_day(series, now)?,
        outcome: weather.map(|weather| IrradianceModel::learn(series, weather, now)),
    };
    let deviations = RecentDeviations::of(&expected);
    let quarter = |later: usize| deviations.quarter(later, &expected.at(later as i64));
    let quarters: Vec<Quantiles> = (0..HORIZON).map(quarter).collect();
    let spreads = Vec::from_iter((0..HORIZON).map(|later| deviations.spread(later)));
    // Each scenario adds an earlier day's deviations, damped where the last hour is informative.
    let course = |course: usize| {
        let value = |(later, quarter): (usize, &Quantiles)| {
            // The day after yesterday is not fully measured yet.
            let back = if course == 0 && later >= DAY {
                SCENARIO_COUNT + 1
            } else {
                course + 1
            };
            let most = expected.at(later as i64).clear.max(quarter.high);
            let swing = spreads[later] * expected.swing(later, back);
            (quarter.middle + swing).clamp(0.0, most)
        };
        quarters.iter().enumerate().map(value).collect()
    };
    let courses = (0..SCENARIO_COUNT).map(course).collect();
    Some((quarters, courses))
}

/// The exponential decay after `later` intervals, with the time constant `quarters`.
fn decay_factor(later: usize, quarters: f64) -> f64 {
    (-(later as f64 + 1.0) / quarters).exp()
}

/// The seasonal day-to-day growth factor of clear-sky output. It compares the brightest intervals
/// of the last two weeks with those of the two weeks before.
fn seasonal_trend(series: &Series, now: DeliveryInterval) -> f64 {
    let brightest = |backs: std::ops::RangeInclusive<usize>| -> f64 {
        let at = |place: usize, back: usize| series.value(now.minus((back * DAY - place) as u64));
        let most = |place| {
            backs
                .clone()
                .map(|back| at(place, back))
                .fold(0.0, f64::max)
        };
        (0..DAY).map(most).sum()
    };
    let last = brightest(1..=DAYS_BACK / 2);
    let before = brightest(DAYS_BACK / 2 + 1..=DAYS_BACK);
    if last <= 0.0 || before <= 0.0 {
        return 1.0;
    }
    let season = (last / before).clamp(0.7, 1.4).ln() * SEASON_BELIEVED;
    (season / (DAYS_BACK / 2) as f64).exp()
}

/// The usual day, from the quarter of the day at `now` on. `None` without any reading.
fn usual_day(series: &Series, now: DeliveryInterval) -> Option<Vec<TypicalOutput>> {
    let lengthens = seasonal_trend(series, now);
    let growth = Vec::from_iter((0..=DAYS_BACK).map(|back| lengthens.powi(back as i32)));
    let mut day = vec![TypicalOutput::default(); DAY];
    let mut brightest = vec![0.0_f64; DAY];
    let mut sample = Sample::default();
    let mut is_known = false;
    for place in 0..DAY {
        sample.clear();
        for (back, growth) in growth.iter().enumerate().skip(1) {
            let value = series.value(now.minus((back * DAY - place) as u64));
            let value = value * growth;
            // `clamp` preserves NaN, so gaps are still skipped.
            sample.add(
                value.clamp(0.0, f64::INFINITY),
                1.0 - 0.5 * back as f64 / DAYS_BACK as f64,
            );
            brightest[place] = brightest[place].max(value);
        }
        if let (Some(mean), Some(found)) = (sample.mean(), sample.quantiles([0.1, 0.5, 0.9])) {
            let [low, median, high] = found;
            let usual = &mut day[place];
            (usual.low, usual.middle, usual.high) = (low, (mean + median) / 2.0, high);
            usual.mean = mean;
            is_known = true;
        }
    }
    // Smooth the clear-sky curve.
    for (place, usual) in day.iter_mut().enumerate() {
        let [before, after] = [DAY - 1, 1].map(|step| brightest[(place + step) % DAY]);
        usual.clear = (before + 2.0 * brightest[place] + after) / 4.0;
    }
    is_known.then_some(day)
}

impl RecentDeviations {
    fn of(expected: &SolarBaseline<'_>) -> RecentDeviations {
        let whole: f64 = expected.day.iter().map(|usual| usual.clear).sum();
        // The difference to the usual, and what a clear sky would have given.
        let last = |quarters: usize| {
            let mut difference = 0.0;
            let mut clear = 0.0;
            for back in 1..=quarters {
                let value = expected.series.value(expected.now.minus(back as u64));
                if value.is_finite() {
                    let usual = expected.at(-(back as i64));
                    difference += value.max(0.0) - usual.mean;
                    clear += usual.clear;
                }
            }
            let share = if clear > 0.0 { difference / clear } else { 0.0 };
            (share, clear)
        };
        let (last_hour, clear) = last(4);
        let telling = TELLING_SHARE * whole;
        RecentDeviations {
            last_hour,
            trust: if clear < telling {
                clear / telling
            } else {
                f64::from(whole > 0.0)
            },
            last_day: last(DAY).0,
        }
    }

    /// The share of the typical spread that remains, given what the last hour predicts.
    fn spread(&self, later: usize) -> f64 {
        let near = self.trust * decay_factor(later, HOUR_FADES_QUARTERS);
        (1.0 - near * near).sqrt()
    }

    fn quarter(&self, later: usize, usual: &TypicalOutput) -> Quantiles {
        let near = self.trust * decay_factor(later, HOUR_FADES_QUARTERS);
        let by_day = DAY_GOES_ON * decay_factor(later, DAY_FADES_QUARTERS) * self.last_day;
        let moved = usual.clear * (near * self.last_hour + (1.0 - near) * by_day);
        let middle = (usual.middle + moved).clamp(0.0, usual.clear.max(usual.middle));
        let spread = self.spread(later);
        Quantiles {
            low: (middle - spread * (usual.middle - usual.low)).clamp(0.0, middle),
            middle,
            high: middle + spread * (usual.high - usual.middle).max(0.0),
        }
    }
}
