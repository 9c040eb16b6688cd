//! Problems with a node's clock and with ledger time.

use tr::tr;
use wattle_client::api::Status;
use wattle_words::moment::minute_text;

use crate::problem::Problem;

/// A ledger that is less ahead than this has caught up before anyone can act.
const AHEAD_MS: u64 = 60_000;

/// The node is ignoring a step of its system clock.
pub fn step(status: &Status) -> Option<Problem> {
    let seconds = format!("{:+}", status.clock_step_ms? / 1_000);
    Some(Problem::new(
        tr!(
            "the system clock of node {0} jumped by {1} s, which the node is ignoring",
            status.node,
            seconds
        ),
        tr!("correct that clock, or if it is now correct, run: wattle node confirm-time TIME"),
    ))
}

/// Ledger time is on hold, or ahead of the node's clock.
pub fn ledger(status: &Status) -> Option<Problem> {
    let text = |time| minute_text(time, status.utc_offset_minutes);
    let (ledger, clock) = (text(status.log_time_ms), text(status.park_time_ms));
    let is_ahead = status.log_time_ms > status.park_time_ms.plus_millis(AHEAD_MS);
    match status.time_hold.as_ref().map(|hold| hold.until_ms) {
        Some(None) => Some(Problem::new(
            tr!(
                "ledger time is on hold at {0} because the clock shows {1}, more than 3 days \
                 later; trading and settlement are paused",
                ledger,
                clock
            ),
            tr!(
                "correct the clocks, or if they are correct, run: wattle node confirm-time TIME \
                 (add --hold-month-close to import missing readings first)"
            ),
        )),
        Some(Some(until)) => Some(Problem::new(
            tr!(
                "ledger time is on hold at {0} so that no month closes within a day of an outage; \
                 trading resumes at {1}",
                ledger,
                text(until)
            ),
            tr!("import any missing readings, then wait or run: wattle node confirm-time TIME"),
        )),
        None if is_ahead && status.clock_speed == 1 => Some(Problem::new(
            tr!(
                "ledger time ({0}) is ahead of the clock ({1}); payments and administrative \
                 changes still work, but intervals before ledger time cannot be traded",
                ledger,
                clock
            ),
            tr!(
                "if the clock is correct, wait for it to catch up, or restore a backup from before \
                 the jump (docs/guides/operator/clocks.md)"
            ),
        )),
        None => None,
    }
}
