//! A battery agent: forecasts, dispatch plans and backtests.
//!
//! # Layout
//! - [`series`]: energy by interval, with gaps; [`days`]: the local clock and calendar;
//!   [`prices`]: purchase and sale prices
//! - [`forecast`]: quantile forecasts of 48 hours of load and generation, and their accuracy
//! - [`site`](mod@site): the battery, the meter it serves, its connection and its reserve
//! - [`plan`]: the dispatch for the next 48 hours, with reasons; [`setpoint`]: the command for one
//!   interval; [`peak`]: the lowest peak demand that a battery can hold
//! - [`controller`]: the forecasts and settings of each plan, in backtests and live operation
//! - [`sales`]: the stored energy that neighbors would buy; [`order`]: what is certain to be traded
//! - [`delivery`]: the energy that the site's owner has sold ahead
//! - [`steering`]: the power commands within an interval; [`clock`]: the time-of-use timer
//! - [`backtest`]: what each strategy would have cost; [`savings`]: the uncertainty of savings
//! - [`limits`]: input limits
//!
//! # Example
//! ```
//! use wattle_agent::prelude::*;
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! // A week of 10 kWh in each quarter hour, up to midnight in Shanghai.
//! let now = DeliveryInterval(1_980_928);
//! let load = Series::new(now.minus(672), vec![Some(WattHours(10_000)); 672])?;
//! let days = Days::new(480, Vec::new())?;
//! // Until 06:00 energy is cheap.
//! let prices = Prices::by(now, now.plus(96), |interval| {
//!     let buy = if interval < now.plus(24) { Price(300_000) } else { Price(900_000) };
//!     Some(Rate { buy, sell: Price(0) })
//! })?;
//! let site = Site::new(Battery {
//!     capacity: WattHours(100_000),
//!     power_watts: 40_000,
//!     charge_efficiency: 0.95,
//!     discharge_efficiency: 0.95,
//!     wear: Price(0),
//! });
//!
//! let load = Forecast::load(&load, now, &days)?;
//! let plan = Plan::make(&site, &Situation::new(&load, &prices, WattHours(0)))?;
//! assert_eq!(plan.steps[0].reason, Reason::FillsInCheapHours);
//! // 95 kWh come out; 105.263 kWh went in.
//! let saved = (plan.bill_without.0 - plan.bill.0) as f64 / 1e9;
//! assert!((saved - (95.0 * 0.9 - 105.263 * 0.3)).abs() < 0.01);
//! # Ok(())
//! # }
//! ```
//!
//! # What this package does not do
//! It reads no clock or file, contacts no node and controls no battery: time and data are
//! arguments, and its results are advice. It fetches no weather forecasts.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod backtest;
pub mod clock;
pub mod controller;
pub mod delivery;
pub mod forecast;
pub mod limits;
mod optimum;
pub mod order;
pub mod peak;
pub mod plan;
pub mod prices;
mod reserve;
pub mod sales;
pub mod savings;
pub mod series;
pub mod setpoint;
pub mod site;
pub mod steering;
mod worth;

pub use wattle_market::days;

/// What most programs need.
pub mod prelude {
    pub use crate::backtest::{Backtest, Month, Strategy};
    pub use crate::days::Days;
    pub use crate::forecast::{Forecast, Score, Subject, Weather};
    pub use crate::plan::{FlexibleLoad, Plan, Reason, Situation, Step};
    pub use crate::prices::{Prices, Rate, expected_price};
    pub use crate::series::Series;
    pub use crate::site::{Battery, Critical, Site};
    pub use wattle_market::interval::DeliveryInterval;
    pub use wattle_market::units::{Money, Price, WattHours};
}

/// Translates the messages of this package's errors, which are English by default.
pub fn set_translator(translator: impl tr::Translator + 'static) {
    tr::set_translator!(translator);
}
