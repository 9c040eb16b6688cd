//! The invariants that every run must satisfy, one per file.
//!
//! Checkers treat replicas as black boxes, and see only their outputs and reported state.

pub(crate) mod acknowledgements;
pub(crate) mod checkpoints;
pub(crate) mod editions;
pub(crate) mod invoices;
pub(crate) mod leaders;
pub(crate) mod log;
pub(crate) mod members;
pub(crate) mod money;
pub(crate) mod promises;
pub(crate) mod roots;
pub(crate) mod sequences;
