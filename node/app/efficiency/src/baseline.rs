//! Expected consumption: a time-of-week and temperature regression with seasonal terms.
//!
//! Each hour of the day has its own coefficients. The ridge penalty is the same for all features,
//! so a feature's scale sets how freely it is fitted.

use crate::day::Day;
use crate::statistics::{dot, mean, ridge, rms};

/// The fewest days that a fit needs.
const DAYS_MIN: usize = 14;

/// A fitted model.
#[derive(Debug, Clone)]
pub struct Baseline {
    pub(crate) drivers: Drivers,
    coefficients: Vec<Vec<f64>>,
}

/// The conditions that a model uses besides the calendar.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Drivers {
    pub(crate) temperature: bool,
    /// The mean production volume.
    pub(crate) production: Option<f64>,
}

impl Drivers {
    /// The conditions that are known on most days, or for at least twelve weeks.
    pub(crate) fn of(days: &[Day]) -> Drivers {
        let is_enough = |known: usize| 3 * known > 2 * days.len() || known >= 84;
        let volumes = || days.iter().filter_map(|day| day.production);
        Drivers {
            temperature: is_enough(days.iter().filter_map(|day| day.temperature).count()),
            production: Some(mean(volumes()))
                .filter(|mean| *mean > 0.0 && is_enough(volumes().count())),
        }
    }

    /// Whether a day can be used. A day without any consumption is more likely a meter fault.
    pub(crate) fn cover(self, day: &Day) -> bool {
        day.total() > 0.0
            && (!self.temperature || day.temperature.is_some())
            && (self.production.is_none() || day.production.is_some())
    }

    fn features(self, day: &Day) -> Option<Vec<f64>> {
        if !self.cover(day) {
            return None;
        }
        let weekday = day.date.weekday();
        let off = f64::from(!day.is_workday);
        let is_regular = day.is_workday == (weekday < 5);
        let mut features = vec![100.0, 5.0 * off, 2.0 * off * f64::from(!is_regular)];
        features.extend((0..7).map(|other| f64::from(is_regular && other == weekday)));
        if let Some([today, yesterday]) = day.temperature.filter(|_| self.temperature) {
            let contrast = off - 0.3;
            for knot in (-10..40).step_by(5) {
                let segment = ((today - f64::from(knot)) / 5.0).clamp(0.0, 1.0);
                features.extend([segment, 0.7 * segment * contrast]);
            }
            // Cooling and heating degrees continue beyond the observed segments.
            for (sign, base) in [(0.1, 16.0), (-0.1, 12.0)] {
                let degrees = |celsius: f64| (sign * (celsius - base)).max(0.0);
                features.extend([
                    degrees(today),
                    degrees(yesterday),
                    degrees(today) * contrast,
                ]);
            }
        }
        if let Some((volume, usual)) = day.production.zip(self.production) {
            features.extend([30.0 * (volume / usual - 1.0), 2.0 * f64::from(volume > 0.0)]);
        }
        for month in 0..12 {
            let distance = f64::from(day.date.number()) / 365.25 * 12.0 - f64::from(month);
            let weight = 0.5 * (1.0 - ((distance + 6.0).rem_euclid(12.0) - 6.0).abs()).max(0.0);
            features.extend([weight, weight * (1.0 - off)]);
        }
        Some(features)
    }
}

impl Baseline {
    /// Fits a model. `None` with fewer than two weeks of usable days.
    pub fn fit(days: &[Day]) -> Option<Baseline> {
        Baseline::with(days, Drivers::of(days))
    }

    pub(crate) fn with(days: &[Day], drivers: Drivers) -> Option<Baseline> {
        let rows = days
            .iter()
            .filter_map(|day| Some((drivers.features(day)?, &day.kwh[..])));
        let rows: Vec<_> = rows.collect();
        (rows.len() >= DAYS_MIN).then(|| Baseline {
            drivers,
            coefficients: ridge(&rows),
        })
    }

    /// The expected values of [`Day::kwh`]. `None` if the day lacks consumption or a condition.
    pub(crate) fn predict(&self, day: &Day) -> Option<Vec<f64>> {
        let features = self.drivers.features(day)?;
        Some(
            self.coefficients
                .iter()
                .map(|hour| dot(hour, &features))
                .collect(),
        )
    }

    /// The expected daily consumption, in kWh.
    pub fn total(&self, day: &Day) -> Option<f64> {
        Some(self.predict(day)?.iter().sum())
    }

    /// Measured minus expected consumption of each usable day.
    pub(crate) fn residuals(&self, days: &[Day]) -> Vec<f64> {
        days.iter()
            .filter_map(|day| Some(day.total() - self.total(day)?))
            .collect()
    }
}

/// The hourly and daily CV(RMSE) on every fourth week, of a model fitted on the other weeks.
pub fn validate(days: &[Day]) -> Option<[f64; 2]> {
    let first = days.first()?.date.number();
    let (test, training): (Vec<Day>, Vec<Day>) = days
        .iter()
        .cloned()
        .partition(|day| (day.date.number() - first) / 7 % 4 == 3);
    let model = Baseline::fit(&training)?;
    let pairs = test
        .iter()
        .filter_map(|day| Some(model.predict(day)?.into_iter().zip(&day.kwh)));
    let pairs: Vec<(f64, &f64)> = pairs.flatten().collect();
    let load = mean(pairs.iter().map(|(_, measured)| **measured));
    let hourly = rms(pairs
        .iter()
        .map(|(expected, measured)| expected - *measured));
    let daily = rms(model.residuals(&test)) / model.coefficients.len() as f64;
    (load > 0.0).then(|| [hourly / load, daily / load])
}
