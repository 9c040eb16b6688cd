//! Forecast accuracy, compared with two naive forecasts: the same time last week and yesterday.

use serde::Serialize;
use wattle_market::interval::DeliveryInterval;

use super::{Forecast, ForecastError, Quantiles};
use crate::days::Days;
use crate::limits::HORIZON;
use crate::series::Series;

/// What is forecast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// A site's load.
    Load,
    /// A site's solar generation.
    Sun,
}

/// Errors of forecasts over 48 hours. Energies are shares of the energy that was measured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Score {
    /// Quarter hours that were compared.
    pub quarters: u64,
    /// The normalized mean absolute error (nMAE) of the central estimate.
    pub error: f64,
    /// The nMAE of repeating the same interval of the previous week.
    pub error_of_last_week: f64,
    /// The nMAE of repeating the same interval of the last known day.
    pub error_of_yesterday: f64,
    /// Pinball loss, the mean over the three quantiles.
    pub pinball: f64,
    /// The pinball loss of using last week's interval for all three quantiles.
    pub pinball_of_last_week: f64,
    /// The share of intervals below the low quantile, ideally 0.1.
    pub below_low: f64,
    /// The share of intervals above the high quantile, ideally 0.1.
    pub above_high: f64,
}

impl Score {
    /// Scores a forecast made every `every` intervals of `stretch`. Earlier data serves as training
    /// history. If nothing can be compared, all figures are zero.
    ///
    /// # Errors
    /// [`ForecastError`] if there is no history.
    pub fn of(
        subject: Subject,
        series: &Series,
        days: &Days,
        stretch: std::ops::Range<DeliveryInterval>,
        every: u64,
    ) -> Result<Score, ForecastError> {
        let mut sums = Score::default();
        let mut energy = 0.0;
        let mut now = stretch.start;
        while now < stretch.end {
            let forecast = match subject {
                Subject::Load => Forecast::load(series, now, days)?,
                Subject::Sun => Forecast::sun(series, None, now)?,
            };
            for (later, quantiles) in forecast.quarters().iter().enumerate() {
                let interval = now.plus(later as u64);
                if interval < stretch.end {
                    energy += sums.add(series, interval, later, quantiles);
                }
            }
            now = now.plus(every.max(1));
        }
        Ok(sums.normalized(energy))
    }

    /// Adds an interval and returns its energy, if it and both naive forecasts were measured.
    fn add(
        &mut self,
        series: &Series,
        interval: DeliveryInterval,
        later: usize,
        quantiles: &Quantiles,
    ) -> f64 {
        let known = if later < HORIZON / 2 { 1 } else { 2 };
        let truth = series.value(interval);
        let week = series.value(interval.minus(DeliveryInterval::PER_WEEK));
        let yesterday = series.value(interval.minus(known * DeliveryInterval::PER_DAY));
        if !(truth + week + yesterday).is_finite() {
            return 0.0;
        }
        let pinball = |share: f64, quantile: f64| {
            let under = truth - quantile;
            (share * under).max((share - 1.0) * under) / 3.0
        };
        let Quantiles { low, middle, high } = *quantiles;
        self.quarters += 1;
        self.error += (truth - middle).abs();
        self.error_of_last_week += (truth - week).abs();
        self.error_of_yesterday += (truth - yesterday).abs();
        self.pinball += pinball(0.1, low) + pinball(0.5, middle) + pinball(0.9, high);
        self.pinball_of_last_week += pinball(0.1, week) + pinball(0.5, week) + pinball(0.9, week);
        // Allow half a watt-hour for rounding.
        self.below_low += f64::from(truth < low - 0.5);
        self.above_high += f64::from(truth > high + 0.5);
        truth
    }

    fn normalized(mut self, energy: f64) -> Score {
        let sums = [
            &mut self.error,
            &mut self.error_of_last_week,
            &mut self.error_of_yesterday,
            &mut self.pinball,
            &mut self.pinball_of_last_week,
        ];
        for sum in sums {
            *sum = if energy > 0.0 { *sum / energy } else { 0.0 };
        }
        let quarters = self.quarters.max(1) as f64;
        self.below_low /= quarters;
        self.above_high /= quarters;
        self
    }
}
