//! Avoided energy use by IPMVP Option C: the adjusted baseline minus measured consumption.
//!
//! Textbook intervals assume that a site does not drift, and are far too narrow. This one starts
//! from the errors that the model would have made in forecasting the site's own baseline period.

use serde::{Deserialize, Serialize};

use crate::baseline::{Baseline, Drivers};
use crate::day::Day;
use crate::statistics::{dot, mean, rms};
use wattle_words::date::Date;

const BASELINE_DAYS_MIN: usize = 56;
const REPORTING_DAYS_MIN: usize = 21;
/// The length from which a baseline period covers all seasons, even if it has gaps.
const YEAR_DAYS_MIN: i32 = 330;
/// The highest acceptable daily CV(RMSE).
const ERROR_MAX: f64 = 0.25;
/// Turns the standard error into a 90% interval. Calibrated on the development buildings, as are
/// the three relative errors below.
const COVERAGE: f64 = 1.7;
/// Drift that the baseline period does not reveal.
const DRIFT: f64 = 0.03;
/// The error per °C outside the baseline's temperature range.
const PER_DEGREE: f64 = 0.02;
/// The uncertain share of the adjustment from the baseline's most similar season.
const ADJUSTMENT: f64 = 0.3;

/// The result of verification. With any but the first two, savings cannot be determined.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SavingsStatus {
    /// The whole interval is above zero.
    Verified,
    /// The whole interval is below zero.
    Increased,
    /// The interval includes zero.
    NotSignificant,
    /// Fewer than 56 usable days precede the measure.
    ShortBaseline,
    /// Fewer than 21 usable days follow it.
    ShortReporting,
    /// Temperatures are missing, and production does not explain consumption.
    NoTemperature,
    /// The daily CV(RMSE) exceeds 25%.
    PoorFit,
    /// Temperature or production is too far outside the baseline's range.
    OutOfRange,
}

/// Savings over the usable days of a reporting period. Negative if consumption rose.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SavingsEstimate {
    /// The avoided energy.
    pub kwh: f64,
    /// Half the width of its 90% interval.
    pub margin_kwh: f64,
    /// Its value at the retail prices of the same hours.
    pub cny: f64,
    /// The adjusted baseline consumption.
    pub baseline_kwh: f64,
    /// The first baseline day.
    pub baseline_from: Date,
    /// The number of baseline days.
    pub baseline_days: usize,
    /// The number of reporting days.
    pub days: usize,
}

impl SavingsEstimate {
    /// Whether the change is significant, and in which direction.
    pub fn status(&self) -> SavingsStatus {
        match self.kwh {
            kwh if kwh > self.margin_kwh => SavingsStatus::Verified,
            kwh if kwh < -self.margin_kwh => SavingsStatus::Increased,
            _ => SavingsStatus::NotSignificant,
        }
    }
}

/// Compares a reporting period with an earlier baseline period, both chronological.
///
/// # Errors
/// The reason why no estimate is possible.
pub fn estimate(before: &[Day], after: &[Day]) -> Result<SavingsEstimate, SavingsStatus> {
    let drivers = Drivers::of(before);
    let usable = |days: &[Day]| {
        days.iter()
            .filter(|day| drivers.cover(day))
            .cloned()
            .collect()
    };
    let before: Vec<Day> = usable(before);
    let after: Vec<Day> = usable(after);
    let model = Baseline::with(&before, drivers).filter(|_| before.len() >= BASELINE_DAYS_MIN);
    let model = model.ok_or(SavingsStatus::ShortBaseline)?;
    let error = rms(model.residuals(&before));
    if !drivers.temperature {
        let calendar = Baseline::with(
            &before,
            Drivers {
                production: None,
                ..drivers
            },
        );
        if calendar.is_none_or(|calendar| error >= 0.5 * rms(calendar.residuals(&before))) {
            return Err(SavingsStatus::NoTemperature);
        }
    }
    if after.len() < REPORTING_DAYS_MIN {
        return Err(SavingsStatus::ShortReporting);
    }
    let expected = mean(after.iter().filter_map(|day| model.total(day)));
    if error > ERROR_MAX * mean(before.iter().map(Day::total)) || expected <= 0.0 {
        return Err(SavingsStatus::PoorFit);
    }
    let degrees = mean_extrapolation(&before, &after, &|day| {
        Some(day.temperature.filter(|_| drivers.temperature)?[0])
    });
    let volume = mean_extrapolation(&before, &after, &|day| {
        Some(day.production? / drivers.production?)
    });
    if degrees > 2.0 || volume > 0.1 {
        return Err(SavingsStatus::OutOfRange);
    }
    let count = after.len() as f64;
    let elapsed =
        f64::from(after[after.len() - 1].date.number() - before[before.len() - 1].date.number());
    // Errors partly cancel once the baseline covers all seasons. Until then, they grow with time.
    let span = before[before.len() - 1].date.number() - before[0].date.number() + 1;
    let horizon = if span >= YEAR_DAYS_MIN {
        28.0 / count
    } else {
        (elapsed / 28.0).max(1.0)
    };
    let errors = [
        forecast_error(&before, drivers) * horizon.powf(0.25),
        DRIFT * expected,
        PER_DEGREE * degrees * expected,
        ADJUSTMENT * (expected - same_season(&before, &after)),
    ];
    let value =
        |day: &Day| Some(dot(&model.predict(day)?, &day.prices) - dot(&day.kwh, &day.prices));
    Ok(SavingsEstimate {
        kwh: -model.residuals(&after).iter().sum::<f64>(),
        margin_kwh: COVERAGE * dot(&errors, &errors).sqrt() * count,
        cny: after.iter().filter_map(value).sum(),
        baseline_kwh: expected * count,
        baseline_from: before[0].date,
        baseline_days: before.len(),
        days: after.len(),
    })
}

/// The mean consumption of the four baseline weeks that are closest in the year to each reporting
/// day. A seasonal swing that the baseline has measured is not an uncertain adjustment.
fn same_season(before: &[Day], after: &[Day]) -> f64 {
    let mut days: Vec<(i32, f64)> = before
        .iter()
        .map(|day| (day.date.number(), day.total()))
        .collect();
    mean(after.iter().map(|day| {
        let distance = |date: i32| ((day.date.number() - date + 182).rem_euclid(365) - 182).abs();
        days.select_nth_unstable_by_key(28, |(date, _)| (distance(*date), *date));
        mean(days[..28].iter().map(|(_, kwh)| *kwh))
    }))
}

/// The RMS bias, in kWh a day, of forecasting each fortnight from the days before it.
fn forecast_error(days: &[Day], drivers: Drivers) -> f64 {
    rms((28..=days.len() - 14)
        .rev()
        .step_by(14)
        .filter_map(|start| {
            let model = Baseline::with(&days[..start], drivers)?;
            Some(mean(model.residuals(&days[start..start + 14])))
        }))
}

/// The mean distance of a condition from its range in the baseline period.
fn mean_extrapolation(before: &[Day], after: &[Day], value: &dyn Fn(&Day) -> Option<f64>) -> f64 {
    let low = before
        .iter()
        .filter_map(value)
        .fold(f64::INFINITY, f64::min);
    let high = before
        .iter()
        .filter_map(value)
        .fold(f64::NEG_INFINITY, f64::max);
    mean(
        after
            .iter()
            .filter_map(value)
            .map(|own| (own - high).max(low - own).max(0.0)),
    )
}
