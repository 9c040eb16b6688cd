//! Deprecated pages, kept for programs written against earlier releases.

pub mod browser;
pub mod chart;
pub mod day;
pub mod month;
