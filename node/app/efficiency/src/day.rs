//! Measured days. Estimated intervals must not be passed in.

use std::collections::BTreeMap;

use crate::statistics::mean;
use wattle_words::date::Date;

/// One value per date.
pub type Daily = BTreeMap<Date, f64>;

/// A day's consumption and the conditions that explain it.
#[derive(Debug, Clone, PartialEq)]
pub struct Day {
    /// The local date.
    pub date: Date,
    /// Consumption in kWh: 24 hourly values, or one total. All days of a site must be alike.
    pub kwh: Vec<f64>,
    /// The price of each of those values, in CNY/kWh.
    pub prices: Vec<f64>,
    /// False on weekends and holidays.
    pub is_workday: bool,
    /// The mean outdoor temperature of this day and the previous one, in °C.
    pub temperature: Option<[f64; 2]>,
    /// Production volume, in any unit.
    pub production: Option<f64>,
}

/// A measured 15-minute interval.
#[derive(Debug, Clone, Copy)]
pub struct Sample {
    /// The local date.
    pub date: Date,
    /// The local hour, 0 to 23.
    pub hour: usize,
    /// The energy.
    pub kwh: f64,
    /// Its price, in CNY/kWh.
    pub price: f64,
}

impl Day {
    /// A day of a Monday-to-Friday week, without prices or conditions.
    pub fn new(date: Date, kwh: Vec<f64>) -> Day {
        let prices = vec![0.0; kwh.len()];
        let is_workday = date.weekday() < 5;
        Day {
            date,
            kwh,
            prices,
            is_workday,
            temperature: None,
            production: None,
        }
    }

    /// Groups chronological samples into days, and drops days with an hour or more missing.
    pub fn complete(samples: &[Sample]) -> Vec<Day> {
        let days = samples
            .chunk_by(|a, b| a.date == b.date)
            .filter(|day| day.len() > 92);
        let days = days.map(|day| {
            let hourly = |value: fn(&Sample) -> f64| {
                let hours = day.chunk_by(|a, b| a.hour == b.hour);
                hours.map(|hour| mean(hour.iter().map(value))).collect()
            };
            Day {
                prices: hourly(|sample| sample.price),
                ..Day::new(day[0].date, hourly(|sample| 4.0 * sample.kwh))
            }
        });
        days.filter(|day| day.kwh.len() == 24).collect()
    }

    /// Whether it is a day off from Monday to Friday.
    pub(crate) fn is_holiday(&self) -> bool {
        !self.is_workday && self.date.weekday() < 5
    }

    /// The day's consumption, in kWh.
    pub fn total(&self) -> f64 {
        self.kwh.iter().sum()
    }
}

/// The totals of the complete days among chronological samples, in kWh.
pub fn totals(samples: &[Sample]) -> Daily {
    Day::complete(samples)
        .iter()
        .map(|day| (day.date, day.total()))
        .collect()
}

/// The highest power of each day among chronological samples, in kW.
pub fn peaks(samples: &[Sample]) -> Daily {
    let peak = |day: &[Sample]| {
        day.iter()
            .map(|sample| 4.0 * sample.kwh)
            .fold(0.0, f64::max)
    };
    samples
        .chunk_by(|a, b| a.date == b.date)
        .map(|day| (day[0].date, peak(day)))
        .collect()
}

/// The part of chronological days from one date up to, but excluding, another.
pub fn between(days: &[Day], from: Date, until: Date) -> &[Day] {
    let days = &days[days.partition_point(|day| day.date < from)..];
    &days[..days.partition_point(|day| day.date < until)]
}

/// The last 365 dates of chronological days.
pub(crate) fn latest_year(days: &[Day]) -> &[Day] {
    let end = days
        .last()
        .map_or(Date::from_number(0), |day| day.date.plus(1));
    between(days, end.plus(-365), end)
}
