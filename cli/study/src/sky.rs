//! The sun's path over Shanghai, and a fixed sequence of clear and cloudy days.

use std::f64::consts::TAU;

use wattle_market::interval::DeliveryInterval;
use wattle_words::date::Date;

use super::prices::Prices;

const LATITUDE_DEGREES: f64 = 31.0;
/// The daily output relative to the mean. Its length is no multiple of a week, so that every
/// weekday gets every kind of weather.
const WEATHER: [f64; 9] = [1.5, 1.3, 0.3, 1.1, 0.2, 1.4, 0.8, 1.5, 0.9];

/// The relative output under the modeled weather.
pub(super) fn modeled(at: DeliveryInterval, prices: &Prices) -> f64 {
    let date = Date::of(at.start(), prices.offset());
    sunlight(date, prices.days.quarter(at)) * WEATHER[date.number() as usize % WEATHER.len()]
}

/// The relative output of a clear day.
pub(super) fn daily_sunlight(at: DeliveryInterval, prices: &Prices) -> f64 {
    (0..96)
        .map(|quarter| sunlight(Date::of(at.start(), prices.offset()), quarter))
        .sum()
}

/// The relative irradiance under a clear sky, with solar noon at 12:00.
pub(super) fn sunlight(date: Date, quarter: usize) -> f64 {
    // Dates count from 1 January, which is ten days after the winter solstice.
    let declination =
        -23.44_f64.to_radians() * (TAU * f64::from(date.number() + 10) / 365.25).cos();
    let hour_angle = TAU * ((quarter as f64 + 0.5) / 96.0 - 0.5);
    let latitude = LATITUDE_DEGREES.to_radians();
    let height =
        latitude.sin() * declination.sin() + latitude.cos() * declination.cos() * hour_angle.cos();
    // Light from a low sun passes through more air.
    height.max(0.0).powf(1.15)
}
