//! Benchmarks and fault campaigns. Builds on the harness and never imports the demo.

pub mod bench;
pub(crate) mod chaos;
pub(crate) mod commands;
pub(crate) mod district;
pub mod doctor;
pub mod load;
mod measure;
pub mod nightly;
mod random;
pub(crate) mod verify_speed;
