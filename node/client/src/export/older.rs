//! Selects the older checkpoints to export: those before membership changes, for verifiers with the
//! policy of the earlier voters, and those at month ends, which allow extracting one month.

use super::{ExportError, Origin, ReadTile, Sink};
use std::collections::BTreeSet;
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tiles::{TILE_WIDTH, TileKind, TilePath, parse_bundle};
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// The prefix of a voter-set entry: its variant number.
const VOTERS: [u8; 4] = [5, 0, 0, 0];
/// The prefix of a recovery entry.
const RECOVERY: [u8; 4] = [6, 0, 0, 0];
/// The prefix of a batch header entry.
const BATCH: [u8; 4] = [1, 0, 0, 0];
/// The prefix of a seal entry.
const SEAL: [u8; 4] = [4, 0, 0, 0];
/// The prefix of a park-wide derived entry. Its blinding value and its fact's variant number
/// follow.
const PARK_WIDE_FACT: [u8; 5] = [3, 0, 0, 0, 0];
const MONTH_CLOSED: [u8; 4] = [13, 0, 0, 0];
const FACT_OFFSET: usize = PARK_WIDE_FACT.len() + 32;
/// How many seals to try before a membership change, since the last may not have reached a quorum.
const SEALS_BEFORE_CHANGE_MAX: usize = 3;
/// How many seals to try after a month's end. The node retains the first that it published.
const SEALS_OF_MONTH_MAX: usize = 8;
/// The most membership changes and month ends to fetch checkpoints for. The months of 25 years
/// account for 600.
const CHECKPOINT_GROUPS_MAX: usize = 700;
/// How many bundles of an earlier export are searched for its last batch.
const LOOK_BACK_BUNDLES_MAX: usize = 16;

fn closes_a_month(leaf: &[u8]) -> bool {
    let fact = leaf.get(FACT_OFFSET..).unwrap_or_default();
    leaf.starts_with(&PARK_WIDE_FACT) && fact.starts_with(&MONTH_CLOSED)
}

/// Collects the tree sizes whose checkpoints to fetch, with the best candidate first in each group:
/// seals before the voters changed, and seals after a month was complete. Unreadable entries are
/// left to the verifier.
#[derive(Default)]
pub(super) struct Scan {
    /// The number of entries that an earlier export covered.
    after: u64,
    /// The last seals.
    seals: Vec<u64>,
    changes: Vec<Vec<u64>>,
    months: Vec<Vec<u64>>,
    utc_offset_minutes: i16,
    /// When the most recent month was completed.
    completed: Option<Timestamp>,
}

impl Scan {
    /// Prepares to scan what follows `after` entries. The genesis tells when months end.
    pub(super) fn new(after: u64, size: u64, read: &ReadTile<'_>) -> Scan {
        let mut scan = Scan {
            after,
            ..Scan::default()
        };
        if (1..size).contains(&after) {
            scan.seals.push(after);
            let width = u16::try_from(size).map_or(TILE_WIDTH, |size| size.min(TILE_WIDTH));
            let path = TilePath::new(TileKind::Entries, 0, width).ok();
            let bundle = path.and_then(|path| read(&path).ok()).unwrap_or_default();
            if let Some(genesis) = parse_bundle(&bundle, width).unwrap_or_default().first() {
                scan.leaf(0, genesis);
            }
        }
        scan
    }

    /// Finds the month of the last batch in the earlier export's full bundles. Without it, any
    /// first new batch would have to be taken for the start of a month.
    pub(super) fn look_back(&mut self, read: &ReadTile<'_>) {
        if self.seals.is_empty() {
            return;
        }
        let bundles = (0..self.after / u64::from(TILE_WIDTH)).rev();
        self.completed = bundles.take(LOOK_BACK_BUNDLES_MAX).find_map(|index| {
            let bytes = read(&TilePath::new(TileKind::Entries, index, TILE_WIDTH).ok()?).ok()?;
            let leaves = parse_bundle(&bytes, TILE_WIDTH).ok()?;
            leaves.iter().rev().find_map(|it| self.completed_at(it))
        });
    }

    /// Whether a membership change or a restore was seen.
    pub(super) fn has_new_voters(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Takes the next file. Bundles must come in order.
    pub(super) fn file(&mut self, path: &TilePath, bytes: &[u8]) {
        if path.kind() == TileKind::Entries {
            let leaves = parse_bundle(bytes, path.width()).unwrap_or_default();
            for (index, leaf) in path.leaves().zip(leaves) {
                self.leaf(index, leaf);
            }
        }
    }

    /// Copies the checkpoints that the origin still has, and returns their number.
    pub(super) fn copy(self, origin: Origin<'_>, sink: &mut Sink<'_>) -> Result<u64, ExportError> {
        let reasons = self
            .changes
            .into_iter()
            .chain(self.months)
            .take(CHECKPOINT_GROUPS_MAX);
        let listed = origin
            .selected_sizes()
            .into_iter()
            .filter(|size| *size >= self.after);
        let mut copied = BTreeSet::new();
        for sizes in reasons.chain(listed.map(|size| vec![size])) {
            for size in sizes {
                if let Some(note) = origin.checkpoint_of(size)? {
                    if copied.insert(size) {
                        sink(&format!("checkpoints/{size}"), &note)?;
                    }
                    break;
                }
            }
        }
        Ok(copied.len() as u64)
    }

    fn leaf(&mut self, index: u64, leaf: &[u8]) {
        if leaf.starts_with(&SEAL) {
            self.seals.push(index + 1);
            if self.seals.len() > SEALS_BEFORE_CHANGE_MAX {
                self.seals.remove(0);
            }
            if let Some(month) = self.months.last_mut()
                && month.len() < SEALS_OF_MONTH_MAX
            {
                month.push(index + 1);
            }
        } else if leaf.starts_with(&VOTERS) {
            self.changes
                .push(self.seals.iter().rev().copied().collect());
        } else if leaf.starts_with(&RECOVERY)
            && let Ok(Entry::Recovery(request)) = Entry::decode(leaf)
        {
            self.changes.extend(
                request
                    .operation
                    .restore()
                    .map(|restore| vec![restore.sealed]),
            );
        } else if closes_a_month(leaf) {
            // Final settlement closes a month well after its end, so this needs its own checkpoint.
            self.months.push(Vec::new());
        } else if leaf.starts_with(&BATCH) {
            self.batch(index, leaf);
        } else if index == 0
            && let Ok(Entry::Genesis(signed)) = Entry::decode(leaf)
            && let Ok(genesis) = Genesis::parse(&signed)
        {
            self.utc_offset_minutes = genesis.body().utc_offset_minutes;
        }
    }

    /// When the latest month was completed, as of a batch. `None` for any other entry.
    fn completed_at(&self, leaf: &[u8]) -> Option<Timestamp> {
        let Ok(Entry::Batch { header, .. }) = Entry::decode(leaf) else {
            return None;
        };
        let now = SignedHeader::parse(&header).ok()?.body().time;
        Some(DeliveryInterval::month_completed_by(
            now,
            self.utc_offset_minutes,
        ))
    }

    /// Starts a new list of seals if a month was completed since the previous batch.
    fn batch(&mut self, index: u64, leaf: &[u8]) {
        let Some(completed) = self.completed_at(leaf) else {
            return;
        };
        // The month may have ended just before the first new batch.
        let follows_unseen = (1..=index).contains(&self.after);
        if self
            .completed
            .map_or(follows_unseen, |before| before != completed)
        {
            self.months.push(Vec::new());
        }
        self.completed = Some(completed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::derived::Fact;
    use wattle_formats::hash::Hash;

    #[test]
    fn month_close_entry_is_recognized_by_its_encoded_prefix() {
        let leaf = |fact| {
            let participant = None;
            let blind = Hash([7; 32]);
            Entry::Derived {
                participant,
                blind,
                fact,
            }
            .encode()
        };
        let first = DeliveryInterval(1);
        let last = DeliveryInterval(2);
        assert!(closes_a_month(&leaf(Fact::MonthClosed {
            year: 2026,
            month: 7,
            first,
            last,
            intervals: 2,
            adjusted: 0,
        })));
        assert!(!closes_a_month(&leaf(Fact::SettlementHeld {
            interval: first,
            reason: "no prices".to_owned(),
        })));
        assert!(!closes_a_month(&PARK_WIDE_FACT));
    }
}
