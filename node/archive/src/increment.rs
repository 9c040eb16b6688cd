//! An increment has only the files that follow an earlier checkpoint, and no opening state.

use wattle_formats::export::Source;

/// The file that states how many entries precede an increment, in decimal.
pub const FILE: &str = "increment";

/// The number of entries that an increment claims to follow, or 0 for any other export. It only
/// serves to explain a gap; verification does not rely on it.
pub fn first_entry(source: &dyn Source) -> u64 {
    let bytes = source.read(FILE, 32).ok().flatten().unwrap_or_default();
    String::from_utf8_lossy(&bytes).trim().parse().unwrap_or(0)
}
