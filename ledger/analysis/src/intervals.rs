//! Assembles each interval's settlement from its leaves.

mod adjusted;
mod settled;

pub use adjusted::{AdjustedInterval, AdjustedPoint};
pub use settled::{IntervalLeaves, SettledInterval, SettledIntervals, SettledPoint};

use wattle_formats::export::{Entries, EntriesError, Source};

/// Reads an interval's initial settlement, starting at its first leaf. Returns `None` if the log
/// ends before the settlement is complete.
///
/// # Errors
/// [`EntriesError`].
pub fn settled_interval(
    source: &dyn Source,
    first_entry: u64,
) -> Result<Option<SettledInterval>, EntriesError> {
    let mut intervals = SettledIntervals::default();
    for entry in Entries::open(source)?.starting_at(first_entry) {
        if let Some(IntervalLeaves::Settled(settled)) = intervals.entry(&entry?) {
            return Ok(Some(settled));
        }
    }
    Ok(None)
}
