//! The position of a map's last lookup.
//!
//! Settlement visits points, meters and accounts in order, so the next key is usually the same row
//! or a following one. The position is only a hint. Every lookup checks it against the rows, so a
//! stale value, or one that another thread wrote, cannot change a result.

use std::sync::atomic::{AtomicUsize, Ordering};

/// The bits for the row index, enough for a piece's maximum of 128 rows.
const ROW_BITS: u32 = 8;

/// A piece and a row. It is atomic so that a shared map remains `Sync`, and boxed because constants
/// cannot borrow a value that contains an atomic.
#[derive(Default)]
pub(crate) struct Finger(Box<AtomicUsize>);

impl Finger {
    #[inline]
    pub(crate) fn get(&self) -> (usize, usize) {
        let both = self.0.load(Ordering::Relaxed);
        (both >> ROW_BITS, both % (1 << ROW_BITS))
    }

    #[inline]
    pub(crate) fn set(&self, piece: usize, row: usize) {
        self.0.store(piece << ROW_BITS | row, Ordering::Relaxed);
    }
}

impl Clone for Finger {
    fn clone(&self) -> Finger {
        Finger::default()
    }
}
