//! Deprecated waiting, kept for programs written against earlier releases.

use super::Tally;
use crate::harness::park::Park;
use std::sync::atomic::Ordering;
use std::time::Duration;
use wattle_market::interval::Timestamp;

/// Sleeps until the park's clock shows a time, or the run is over.
#[deprecated(since = "0.2.0", note = "use `Park::advance_to`")]
pub fn wait_until(park: &Park, time_ms: u64, tally: &Tally) {
    while !tally.stop.load(Ordering::Relaxed) && park.now() < Timestamp(time_ms) {
        std::thread::sleep(Duration::from_millis(5));
    }
}
