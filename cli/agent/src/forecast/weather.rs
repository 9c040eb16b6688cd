//! Irradiance forecasts, and their relation to a site's generation.
//!
//! For each time of day, generation is regressed linearly on forecast irradiance over recent weeks.
//! The less accurate the forecasts were, the flatter the line, down to those weeks' mean.

use wattle_market::interval::DeliveryInterval;

use super::Quantiles;
use super::sample::Sample;
use crate::series::{Series, SeriesError};

const DAY: i64 = DeliveryInterval::PER_DAY as i64;

/// How many earlier days are looked at. The oldest counts half.
const DAYS_BACK: i64 = 28;
/// The number of neighboring intervals on each side that are pooled in a regression.
const NEIGHBOR_INTERVALS: i64 = 2;
/// The days of history needed before the weather forecast is used.
const DAYS_LEAST: usize = 7;

/// Forecast irradiance by interval. Past values are the forecasts as issued, not measurements.
#[derive(Clone, Debug, Default)]
pub struct Weather(Series);

impl Weather {
    /// Takes irradiance by interval in any order and any unit, because the scale is learned from
    /// the site's generation.
    ///
    /// # Errors
    /// [`SeriesError::TooLong`].
    pub fn new(radiation: &[(DeliveryInterval, f64)]) -> Result<Weather, SeriesError> {
        Series::of_values(radiation).map(Weather)
    }

    /// Whether the forecasts go back a week, which the agent needs to calibrate them.
    #[must_use]
    pub fn can_calibrate(&self, now: DeliveryInterval) -> bool {
        self.0
            .first()
            .plus(DAYS_LEAST as u64 * DeliveryInterval::PER_DAY)
            <= now
    }

    /// The first quarter hour after the last that is known.
    #[must_use]
    pub fn end(&self) -> DeliveryInterval {
        self.0.end()
    }
}

/// The regression line of generation on irradiance for one time of day.
#[derive(Clone, Copy)]
struct Line {
    radiation: f64,
    energy: f64,
    slope: f64,
}

impl Line {
    fn at(&self, radiation: f64) -> f64 {
        (self.energy + self.slope * (radiation - self.radiation)).max(0.0)
    }
}

/// Sums over pairs of radiation and energy.
#[derive(Clone, Copy, Default)]
struct Sums {
    pairs: usize,
    weight: f64,
    radiation: f64,
    energy: f64,
    square: f64,
    product: f64,
}

impl Sums {
    fn add(&mut self, (radiation, energy, weight): (f64, f64, f64)) {
        self.pairs += 1;
        self.weight += weight;
        self.radiation += weight * radiation;
        self.energy += weight * energy;
        self.square += weight * radiation * radiation;
        self.product += weight * radiation * energy;
    }

    fn join(mut self, other: &Sums) -> Sums {
        self.pairs += other.pairs;
        self.weight += other.weight;
        self.radiation += other.radiation;
        self.energy += other.energy;
        self.square += other.square;
        self.product += other.product;
        self
    }

    /// The line with the least squares, if there are enough pairs.
    fn line(&self) -> Option<Line> {
        if self.pairs < DAYS_LEAST * (2 * NEIGHBOR_INTERVALS as usize + 1) {
            return None;
        }
        let radiation = self.radiation / self.weight;
        let energy = self.energy / self.weight;
        let square = self.square / self.weight - radiation * radiation;
        let product = self.product / self.weight - radiation * energy;
        // Nearly constant irradiance gives no usable slope.
        let says_something = square > 1e-9 * radiation * radiation;
        let slope = if says_something {
            product / square
        } else {
            0.0
        };
        Some(Line {
            radiation,
            energy,
            // More irradiance never lowers generation.
            slope: slope.max(0.0),
        })
    }
}

/// The relation of forecast irradiance to generation in recent weeks.
pub(super) struct IrradianceModel<'a> {
    weather: &'a Weather,
    now: DeliveryInterval,
    /// For each time of day from `now` on, the regression line and the 10% and 90% quantiles of its
    /// residuals.
    lines: Vec<Option<(Line, [f64; 2])>>,
}

impl IrradianceModel<'_> {
    pub(super) fn learn<'a>(
        series: &Series,
        weather: &'a Weather,
        now: DeliveryInterval,
    ) -> IrradianceModel<'a> {
        // Radiation and energy of a quarter hour before `now`, with its weight.
        let pair = |place: i64, back: i64| {
            let before = u64::try_from(back * DAY - place)
                .ok()
                .filter(|it| *it > 0)?;
            let at = now.minus(before);
            let radiation = weather.0.value(at);
            let energy = series.value(at).max(0.0);
            let weight = 1.0 - 0.5 * back as f64 / DAYS_BACK as f64;
            (radiation + series.value(at))
                .is_finite()
                .then_some((radiation, energy, weight))
        };
        let at_quarter = |place: i64| {
            let mut sums = Sums::default();
            let pairs = (1..=DAYS_BACK).filter_map(|back| pair(place, back));
            pairs.for_each(|pair| sums.add(pair));
            sums
        };
        let quarters: Vec<Sums> = (-NEIGHBOR_INTERVALS..DAY + NEIGHBOR_INTERVALS)
            .map(at_quarter)
            .collect();
        let mut sample = Sample::default();
        let mut line = |(place, beside): (usize, &[Sums])| {
            let line = beside.iter().fold(Sums::default(), Sums::join).line()?;
            sample.clear();
            let pairs = (1..=DAYS_BACK).filter_map(|back| pair(place as i64, back));
            pairs.for_each(|(radiation, energy, weight)| {
                sample.add(energy - line.at(radiation), weight);
            });
            let [low, high] = sample.quantiles([0.1, 0.9])?;
            Some((line, [low.min(0.0), high.max(0.0)]))
        };
        let beside = quarters
            .windows(2 * NEIGHBOR_INTERVALS as usize + 1)
            .enumerate();
        let lines = beside.map(&mut line).collect();
        IrradianceModel {
            weather,
            now,
            lines,
        }
    }

    /// The energy that the forecast radiation should bring, `place` quarter hours after `now`. None
    /// where there is no forecast, or too little history to learn from.
    pub(super) fn at(&self, place: i64) -> Option<Quantiles> {
        let (line, [low, high]) = self.lines[place.rem_euclid(DAY) as usize]?;
        let at = self.now.0.checked_add_signed(place)?;
        let radiation = self.weather.0.value(DeliveryInterval(at));
        let middle = line.at(radiation);
        radiation.is_finite().then_some(Quantiles {
            low: middle + low,
            middle,
            high: middle + high,
        })
    }
}
