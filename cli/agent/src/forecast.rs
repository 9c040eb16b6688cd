//! Forecasts of load and solar generation, from their history, the calendar and any weather
//! forecast.

mod flexible;
mod load;
mod sample;
mod score;
mod sun;
mod weather;

use serde::{Deserialize, Serialize};
use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;

use crate::days::Days;
use crate::limits::HORIZON;
use crate::series::Series;

pub(crate) use load::SimilarDays;
pub use score::{Score, Subject};
pub use weather::Weather;

/// The forecast quantiles of an interval's energy, in watt-hours. They are never negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Quantiles {
    /// The 10% quantile.
    pub low: f64,
    /// The central estimate, used as the median.
    pub middle: f64,
    /// The 90% quantile.
    pub high: f64,
}

/// Energies of the next 48 hours by quarter hour.
#[derive(Clone, Debug, PartialEq)]
pub struct Forecast {
    first: DeliveryInterval,
    quarters: Vec<Quantiles>,
    /// Equally likely scenarios, in watt-hours per interval. Unlike quantiles, they preserve the
    /// correlation between intervals.
    courses: Vec<Vec<f64>>,
}

/// A model's output: quantiles and scenarios.
type Model = (Vec<Quantiles>, Vec<Vec<f64>>);

/// The number of scenarios (*courses*) in a forecast.
const SCENARIO_COUNT: usize = 20;

/// Why there is no forecast.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ForecastError {
    /// No reading of the last weeks.
    #[error("{}", tr!("there are no readings in the weeks before {0}; provide at least one day of readings, preferably four weeks", now))]
    NoHistory {
        /// The first quarter hour to forecast.
        now: DeliveryInterval,
    },
}

impl Forecast {
    /// Forecasts a site's load from `now` on, using only earlier readings.
    ///
    /// # Errors
    /// [`ForecastError`].
    pub fn load(
        series: &Series,
        now: DeliveryInterval,
        days: &Days,
    ) -> Result<Forecast, ForecastError> {
        Forecast::load_with(series, now, days, &mut SimilarDays::default())
    }

    /// The same, reusing the work of earlier forecasts from this series.
    pub(crate) fn load_with(
        series: &Series,
        now: DeliveryInterval,
        days: &Days,
        known: &mut SimilarDays,
    ) -> Result<Forecast, ForecastError> {
        Forecast::of(now, load::forecast(series, now, days, known))
    }

    /// Forecasts solar generation from `now` on, using only earlier readings. The weather forecast
    /// is weighted by its accuracy in recent weeks, so a poor one has little effect.
    ///
    /// # Errors
    /// [`ForecastError`].
    pub fn sun(
        series: &Series,
        weather: Option<&Weather>,
        now: DeliveryInterval,
    ) -> Result<Forecast, ForecastError> {
        Forecast::of(now, sun::forecast(series, weather, now))
    }

    fn of(now: DeliveryInterval, model: Option<Model>) -> Result<Forecast, ForecastError> {
        let (quarters, courses) = model.ok_or(ForecastError::NoHistory { now })?;
        Ok(Forecast {
            first: now,
            quarters,
            courses,
        })
    }

    /// A perfect forecast, taken from the series itself. Gaps count as zero.
    #[must_use]
    pub fn perfect(series: &Series, now: DeliveryInterval) -> Forecast {
        let value = |later: u64| series.value(now.plus(later));
        let known = |value: f64| {
            if value.is_finite() {
                value.max(0.0)
            } else {
                0.0
            }
        };
        let course: Vec<f64> = (0..HORIZON as u64).map(value).map(known).collect();
        let certain = |value: &f64| Quantiles {
            low: *value,
            middle: *value,
            high: *value,
        };
        Forecast {
            first: now,
            quarters: course.iter().map(certain).collect(),
            courses: vec![course],
        }
    }

    /// The first quarter hour.
    #[must_use]
    pub fn first(&self) -> DeliveryInterval {
        self.first
    }

    /// Quarter hours from the first on.
    #[must_use]
    pub fn quarters(&self) -> &[Quantiles] {
        &self.quarters
    }

    /// One scenario. The index wraps around, so any value is valid.
    pub(crate) fn scenario_at(&self, place: usize) -> &[f64] {
        &self.courses[place % self.courses.len()]
    }

    /// The number of distinct scenarios.
    pub(crate) fn scenario_count(&self) -> usize {
        self.courses.len()
    }
}
