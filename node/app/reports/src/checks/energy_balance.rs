//! Meter totals over a period, and how far they may differ from each other.

use std::ops::RangeInclusive;

use wattle_formats::books::LIMITS;
use wattle_market::interval::DeliveryInterval;
pub use wattle_state::billing::MeterTotal as Total;

/// The limits of the reconciliation's `energy.losses` check.
pub const USUAL_LOSSES_BP: RangeInclusive<i128> = LIMITS.losses_bp;

/// A first and a last interval.
pub type Period = (DeliveryInterval, DeliveryInterval);
