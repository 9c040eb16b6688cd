//! Readings of intervals before the billing rules: how they are recorded, corrected and estimated.

mod correction;
pub(super) mod estimator;
pub(super) mod gap;
mod record;
