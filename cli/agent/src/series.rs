//! Metered energy by interval, with gaps.

use thiserror::Error;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::limits::QUARTERS_MAX;

/// The energies of consecutive intervals. An interval without a reading is a gap.
#[derive(Clone, Debug, Default)]
pub struct Series {
    first: DeliveryInterval,
    /// Watt-hours. Missing values are NaN.
    values: Vec<f64>,
}

/// Why readings cannot form a series.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum SeriesError {
    /// The first and last readings are implausibly far apart.
    #[error("{}", tr!("readings {0} and {1} are more than 40 years apart; correct or remove the wrong date", first, last))]
    TooLong {
        /// The first quarter hour.
        first: DeliveryInterval,
        /// The last quarter hour.
        last: DeliveryInterval,
    },
}

impl Series {
    /// A series from its first quarter hour on.
    ///
    /// # Errors
    /// [`SeriesError::TooLong`].
    pub fn new(
        first: DeliveryInterval,
        energies: Vec<Option<WattHours>>,
    ) -> Result<Series, SeriesError> {
        check_length(first, first.plus(energies.len() as u64))?;
        let number = |energy: Option<WattHours>| energy.map_or(f64::NAN, |energy| energy.0 as f64);
        Ok(Series {
            first,
            values: energies.into_iter().map(number).collect(),
        })
    }

    /// Builds a series from readings in any order. If an interval has several, the last one counts,
    /// because it may be a correction.
    ///
    /// # Errors
    /// [`SeriesError::TooLong`].
    pub fn of_readings(readings: &[(DeliveryInterval, WattHours)]) -> Result<Series, SeriesError> {
        let values = readings.iter().map(|(at, energy)| (*at, energy.0 as f64));
        Series::of_values(&values.collect::<Vec<_>>())
    }

    /// Like `of_readings`, for values in any unit.
    pub(crate) fn of_values(readings: &[(DeliveryInterval, f64)]) -> Result<Series, SeriesError> {
        let intervals = || readings.iter().map(|(interval, _)| *interval);
        let (Some(first), Some(last)) = (intervals().min(), intervals().max()) else {
            return Ok(Series::default());
        };
        check_length(first, last)?;
        let mut values = vec![f64::NAN; (last.0 - first.0) as usize + 1];
        for (interval, value) in readings {
            values[(interval.0 - first.0) as usize] = *value;
        }
        Ok(Series { first, values })
    }

    /// Its first quarter hour.
    #[must_use]
    pub fn first(&self) -> DeliveryInterval {
        self.first
    }

    /// The first quarter hour after it.
    #[must_use]
    pub fn end(&self) -> DeliveryInterval {
        self.first.plus(self.values.len() as u64)
    }

    /// The energy of a quarter hour, if there is a reading.
    #[must_use]
    pub fn get(&self, interval: DeliveryInterval) -> Option<WattHours> {
        let value = self.value(interval);
        value.is_finite().then(|| watt_hours(value))
    }

    /// An interval's energy in watt-hours, or NaN if it is missing.
    pub(crate) fn value(&self, interval: DeliveryInterval) -> f64 {
        let place = interval.0.checked_sub(self.first.0);
        let place = place.and_then(|place| usize::try_from(place).ok());
        let value = place.and_then(|place| self.values.get(place));
        value.copied().unwrap_or(f64::NAN)
    }
}

fn check_length(first: DeliveryInterval, last: DeliveryInterval) -> Result<(), SeriesError> {
    if last.0 - first.0 > QUARTERS_MAX {
        Err(SeriesError::TooLong { first, last })
    } else {
        Ok(())
    }
}

/// Whole watt-hours, rounded.
pub(crate) fn watt_hours(value: f64) -> WattHours {
    WattHours(value.round() as i64)
}
