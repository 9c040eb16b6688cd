//! The invariants that every run must satisfy, one per file.
//!
//! Checkers treat replicas as black boxes, and see only their outputs and reported state.

pub mod acknowledgements;
pub mod checkpoints;
pub mod editions;
pub mod invoices;
pub mod leaders;
pub mod log;
pub mod members;
pub mod money;
pub mod promises;
pub mod roots;
pub mod sequences;
