//! Checks that the history observed by clients is linearizable.
//!
//! Each response gives the write's log position, which orders all writes. The history is
//! linearizable if that order respects real time: a write that began after another was acknowledged
//! must have a later position.

use wattle_formats::hash::Hash;

/// A write that was answered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Write {
    /// The event's hash.
    pub event: Hash,
    /// When the client began, in microseconds of one clock.
    pub begun: u64,
    /// When it had the outcome.
    pub answered: u64,
    /// The event's leaf, by that outcome.
    pub leaf: u64,
}

/// Checks a history.
///
/// # Errors
/// If two writes are out of order, or have the same position.
pub(crate) fn check(writes: &[Write]) -> Result<(), String> {
    let mut by_leaf: Vec<&Write> = writes.iter().collect();
    by_leaf.sort_by_key(|write| write.leaf);
    if let Some(pair) = by_leaf.windows(2).find(|pair| pair[0].leaf == pair[1].leaf) {
        return Err(format!("two writes have the same position: {pair:?}"));
    }
    let mut by_begin = by_leaf.clone();
    by_begin.sort_by_key(|write| write.begun);
    let mut by_answer = by_leaf;
    by_answer.sort_by_key(|write| write.answered);
    let mut answered = by_answer.into_iter().peekable();
    let mut last: Option<&Write> = None;
    for write in by_begin {
        while let Some(before) = answered.next_if(|before| before.answered < write.begun) {
            last = last.filter(|last| last.leaf > before.leaf).or(Some(before));
        }
        if let Some(before) = last.filter(|last| last.leaf > write.leaf) {
            return Err(format!(
                "a write is ordered before one that was acknowledged earlier: {write:?}, \
                 {before:?}"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(begun: u64, answered: u64, leaf: u64) -> Write {
        Write {
            event: Hash::ZERO,
            begun,
            answered,
            leaf,
        }
    }

    #[test]
    fn only_concurrent_writes_may_be_reordered() {
        let history = [
            write(0, 10, 5),
            write(2, 20, 4),
            write(11, 30, 6),
            write(12, 13, 7),
        ];
        assert_eq!(check(&history), Ok(()));
        let late = [write(0, 10, 5), write(11, 12, 4)];
        assert!(check(&late).unwrap_err().contains("acknowledged earlier"));
        // A slow, overlapping write must not hide the violation.
        let hidden = [
            write(0, 5, 9),
            write(0, 100, 1),
            write(6, 7, 2),
            write(50, 60, 8),
        ];
        assert!(check(&hidden).is_err());
        let twice = [write(0, 1, 5), write(2, 3, 5)];
        assert!(check(&twice).unwrap_err().contains("same position"));
        assert_eq!(check(&[]), Ok(()));
    }
}
