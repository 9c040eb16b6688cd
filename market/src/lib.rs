//! The pure rules of a park's electricity market: what an order costs, how a price is found, and
//! what one interval's readings mean in money and certificates.
//!
//! All calculations use integers and ordered maps, and take time as an argument, so the same inputs
//! produce the same bytes on every machine.
//!
//! # Layout
//! - [`units`]: watt-hours, prices and money, whose product needs no rounding
//! - [`interval`]: the delivery interval, its deadlines, and local calendar arithmetic
//! - [`point`], [`order`]: metering points and order sides; [`points`]: a map keyed by point
//! - [`share`](mod@share): whole watt-hours in proportion, by the largest remainder
//! - [`auction`]: the call auction at one price; [`minimum`]: with minimum quantities;
//!   [`joint`]: over a day's intervals, with bundles
//! - [`book`]: continuous matching by price and time
//! - [`tariff`]: time-of-use retail prices as data; [`spot`]: prices indexed to the spot price
//! - [`schedule`]: the prices that apply in an interval, for the ledger and all of its clients
//! - [`collateral`](mod@collateral), [`exposure`]: collateral and position limits
//! - [`settlement`]: one interval of a park, with its invariants
//! - [`storage`]: where discharged energy came from; [`trace`](mod@trace): who used green energy,
//!   and [`green`] its sums
//! - [`invoice`]: monthly charges and VAT; [`capacity`]: allocation of the capacity charge;
//!   [`grid_bill`]: other utility bill items; [`waterfall`]: allocation of default losses
//! - [`substitute`]: estimates for missing readings
//! - [`samples`]: the register at a boundary, from totals read at any time
//! - [`view`]: a month as billed or restated
//! - [`limits`]: the bounds, and why nothing within them overflows
//!
//! # Example
//! ```
//! use wattle_market::auction::{Quote, clear};
//! use wattle_market::units::{Price, WattHours};
//!
//! let ask = Quote { key: "roof", quantity: WattHours(9_000), limit: Price(400_000) };
//! let bid = Quote { key: "shop", quantity: WattHours(5_000), limit: Price(650_000) };
//! let clearing = clear(&[ask], &[bid]);
//!
//! let price = clearing.price.expect("the two meet");
//! assert_eq!(price.to_string(), "0.525000 CNY/kWh");
//! assert_eq!(clearing.volume.cost(price).expect("it fits").to_string(), "2.625000000 CNY");
//! ```
//!
//! # What this crate does not do
//! It holds no state, reads no clock, checks no signature, and knows neither accounts' balances nor
//! the log: that is the ledger's.
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod auction;
pub mod book;
pub mod calendar;
pub mod capacity;
pub mod collateral;
pub mod daylight;
pub mod days;
pub mod exposure;
pub mod green;
pub mod grid_bill;
pub mod interval;
pub mod invoice;
pub mod joint;
pub mod limits;
pub mod minimum;
pub mod order;
pub mod point;
pub mod points;
pub mod resale;
pub mod samples;
pub mod schedule;
pub mod settlement;
pub mod share;
pub mod spot;
pub mod storage;
pub mod substitute;
pub mod tariff;
pub mod trace;
pub mod units;
pub mod view;
pub mod waterfall;

pub use auction::{Clearing, Quote, clear};
pub use collateral::collateral;
pub use interval::{DeliveryInterval, LocalMonth, LocalQuarter, Timestamp};
pub use order::Side;
pub use point::{BuildingId, PointId};
pub use points::Points;
pub use settlement::{PoolRule, Settlement, SettlementError, settle};
pub use share::share;
pub use tariff::{Tariff, TariffError};
pub use units::{Money, Price, WattHours};
