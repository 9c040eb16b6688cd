//! What planners look up, read from a ledger. The node serves these same values over HTTP.

mod registers;
mod registry;
mod status;

pub use registers::registers_of;
pub use registry::{capacity, point_of, registry_of};
pub use status::status_of;
