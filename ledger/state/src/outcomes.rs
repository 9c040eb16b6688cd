//! The outcomes of each key's latest events, kept to make retries idempotent.

use crate::rows::groups::{Groups, OUTCOMES_TOGETHER};
use crate::rows::parts;
use crate::table_number;
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::OUTCOMES_PER_KEY_MAX;

/// The outcome of a recorded event.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct RecordedOutcome {
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// Index of its leaf.
    pub leaf: u64,
    /// One code per item: 0 for success, or else a rejection code.
    pub outcome: Vec<u16>,
}

/// Outcomes by key and sequence: at least the latest [`OUTCOMES_PER_KEY_MAX`] of each key, and
/// at most `OUTCOMES_TOGETHER` more.
#[derive(Debug, Clone)]
pub struct Outcomes {
    rows: Groups<(PublicKey, u64), RecordedOutcome>,
}

parts!(Outcomes { rows });

impl Default for Outcomes {
    fn default() -> Outcomes {
        Outcomes {
            rows: Groups::new(table_number::OUTCOMES),
        }
    }
}

impl Outcomes {
    /// The outcome of a key's event, unless it has been pruned.
    pub fn get(&self, key: &PublicKey, sequence: u64) -> Option<&RecordedOutcome> {
        self.rows.get(&(*key, sequence))
    }

    /// Records an outcome and drops the key's groups that fall outside the retention limit.
    pub(crate) fn record(&mut self, key: PublicKey, sequence: u64, outcome: RecordedOutcome) {
        let kept = sequence.saturating_sub(OUTCOMES_PER_KEY_MAX);
        let before = kept / OUTCOMES_TOGETHER;
        self.rows
            .insert_and_forget((key, sequence), outcome, before);
    }
}
