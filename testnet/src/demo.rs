//! What users run to try Wattle. Builds on the harness and never imports the lab.

pub(crate) mod commands;
pub(crate) mod green;
pub mod import;
pub(crate) mod repeating_meters;
pub mod scenario;
pub(crate) mod storm;
