//! Input limits, and the behavior when they are exceeded.

use wattle_market::interval::DeliveryInterval;

/// The maximum length of a series or price list: 40 years of intervals. Longer ones are rejected,
/// because one reading with a wrong date could otherwise exhaust memory.
pub(crate) const QUARTERS_MAX: u64 = 40 * 366 * DeliveryInterval::PER_DAY;

/// How far a forecast and a plan reach: 48 hours.
pub const HORIZON: usize = 2 * DeliveryInterval::PER_DAY as usize;

/// The most flexible loads in a plan. More are rejected, because planning would take seconds.
pub(crate) const MOVABLE_MAX: usize = 16;
