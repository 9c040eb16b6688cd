//! Alerts for new waste: night load above the level of the previous six weeks.

use serde::{Deserialize, Serialize};

use crate::baseline::{Baseline, Drivers};
use crate::day::{Day, between};
use crate::statistics::{mean, quantile};
use wattle_words::date::Date;

/// 21:00 to 06:00.
pub const NIGHT_HOURS: [usize; 9] = [0, 1, 2, 3, 4, 5, 21, 22, 23];
/// Consecutive measured days that raise or clear an alert.
pub(crate) const CONFIRMATION_DAYS: usize = 3;
/// The excess must pass both: robust standard deviations, and a share of the mean load.
const DEVIATIONS: f64 = 1.5;
const LOAD_SHARE: f64 = 0.09;

/// What an alert is about.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WasteKind {
    /// Higher consumption at night.
    NightLoad,
    /// Lower solar output relative to neighboring plants.
    SolarLoss,
}

/// A period of new waste.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WasteAlert {
    /// What was detected.
    pub kind: WasteKind,
    /// The first affected day.
    pub from: Date,
    /// The last affected day so far.
    pub to: Date,
    /// Whether it continues at the end of the readings.
    pub active: bool,
    /// The mean daily loss.
    pub kwh_per_day: f64,
}

/// Finds increases in night load among chronological days with hourly values.
pub fn night(days: &[Day]) -> Vec<WasteAlert> {
    let nights = days
        .iter()
        .filter(|day| day.kwh.len() == 24 && day.total() > 0.0)
        .map(|day| Day {
            // A site that draws nothing at night still has a valid measurement.
            kwh: vec![
                NIGHT_HOURS
                    .iter()
                    .map(|hour| day.kwh[*hour])
                    .sum::<f64>()
                    .max(1e-9),
            ],
            ..day.clone()
        });
    let nights: Vec<Day> = nights.collect();
    let mut alerts: Vec<WasteAlert> = Vec::new();
    let mut triggered: Option<Date> = None;
    for window in nights.windows(CONFIRMATION_DAYS) {
        let from = window[0].date;
        let before = between(&nights, from.plus(-42), from);
        let after = &nights[nights.partition_point(|day| day.date < from)..];
        // Alerts must not stop when nobody uploads the latest conditions.
        let mut drivers = Drivers::of(before);
        let current = Drivers::of(window);
        drivers.temperature &= current.temperature;
        drivers.production = drivers
            .production
            .filter(|_| window.iter().all(|day| day.production.is_some()));
        let Some(model) = Baseline::with(before, drivers).filter(|_| before.len() >= 28) else {
            continue;
        };
        let deviation = 1.48
            * quantile(
                model
                    .residuals(before)
                    .iter()
                    .map(|error| error.abs())
                    .collect(),
                0.5,
            );
        let load = mean(between(days, from.plus(-42), from).iter().map(Day::total)) / 24.0;
        let threshold = (DEVIATIONS * deviation).max(LOAD_SHARE * load * NIGHT_HOURS.len() as f64);
        if model
            .residuals(window)
            .iter()
            .any(|excess| *excess <= threshold)
            || triggered
                .replace(from)
                .is_some_and(|last| from <= last.plus(7))
        {
            continue;
        }
        let usual = mean(window.iter().filter_map(|day| model.total(day)));
        let excess = after
            .iter()
            .map(|day| day.total() - model.total(day).unwrap_or(usual));
        let excess: Vec<f64> = excess.collect();
        let is_clear = |days: &[f64]| days.iter().all(|excess| *excess < threshold / 2.0);
        let length = excess
            .windows(CONFIRMATION_DAYS)
            .position(is_clear)
            .unwrap_or(excess.len())
            .max(1);
        let to = after[length - 1].date;
        let active = nights.last().is_some_and(|last| last.date == to);
        let kwh_per_day = mean(excess[..length].iter().copied());
        alerts.push(WasteAlert {
            kind: WasteKind::NightLoad,
            from,
            to,
            active,
            kwh_per_day,
        });
    }
    alerts
}
