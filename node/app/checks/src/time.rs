//! Problems with a node's clock and with ledger time.

use wattle_client::api::Status;

use crate::fault::{describe, detect};
use crate::problem::Problem;

/// The node is ignoring a step of its system clock.
pub fn step(status: &Status) -> Option<Problem> {
    detect::clock_step(status).as_ref().map(describe)
}

/// Ledger time is on hold, or ahead of the node's clock.
pub fn ledger(status: &Status) -> Option<Problem> {
    detect::ledger_time(status).as_ref().map(describe)
}
