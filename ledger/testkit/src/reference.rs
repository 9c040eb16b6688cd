//! Literal implementations of the market's rules, which tests and benchmarks compare with the
//! engine. They share none of its code.

pub mod auction;
pub mod book;
