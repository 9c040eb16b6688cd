//! The market's rules against references that are slow and obviously right, and against examples
//! computed by hand.

// In tests, a panic is the intended way to fail.
#![allow(clippy::unwrap_used, clippy::disallowed_methods)]

mod auction;
mod book;
mod examples;
mod exposure;
mod fair_pool;
mod invariants;
mod joint;
mod metered;
mod minimum;
mod parks;
mod settlement;
mod solar_sharing;
mod spot;
mod storage;
mod supply;
mod tariff;
mod waterfall;
