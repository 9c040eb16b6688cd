//! The recovery entry, with which a ledger continues on new voters.

use super::{Applied, Leaves, Ledger, SignatureCheck};
use wattle_formats::entry::Entry;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::recovery::{Operation, Request, Restore};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;

/// A planned restore skips at least this many sequence numbers.
const SKIPPED_MIN: u64 = 1_000_000;
/// A lower bound on a key's average time between events, given its hourly quota.
const EVENT_MS_MIN: u64 = 100;

impl Ledger {
    /// An unsigned request to continue this ledger on `voters`. `sealed` is the size of its last
    /// checkpoint.
    ///
    /// The new sequence grows with `now`, so it exceeds whatever was signed on a discarded branch,
    /// including an earlier restore of the same backup.
    pub fn plan_restore(
        &self,
        mut voters: Vec<NodeRecord>,
        sealed: u64,
        now: Timestamp,
    ) -> Request {
        voters.sort_by_key(|node| node.id);
        let registry = &self.state.registry;
        let used = registry
            .keys()
            .iter()
            .map(|(_, record)| record.sequence)
            .max();
        let founded = self.genesis.body().first_interval.minus(96).start();
        let possible = now.0.saturating_sub(founded.0) / EVENT_MS_MIN;
        let sequence = (SKIPPED_MIN + possible).max(used.unwrap_or(0) + 1_000);
        let restore = Restore {
            size: self.size(),
            root: self.root(),
            sealed,
            sequence,
            voters,
        };
        Request::new(
            self.genesis.park(),
            registry.recovery().previous(),
            Operation::Restore(restore),
        )
    }

    /// Appends a recovery entry and a seal.
    ///
    /// # Errors
    /// If the request is not an authorized restore of exactly this ledger, which stays unchanged.
    pub fn recover(&mut self, request: &Request) -> Result<Applied, Rejection> {
        let restore = request
            .operation
            .restore()
            .ok_or(Rejection::RecoveryInvalid)?;
        if (restore.size, restore.root) != (self.size(), self.root()) {
            return Err(Rejection::RecoveryOutdated);
        }
        let time = self.state.clock().time;
        self.state.registry.recover(request, restore.size, time)?;
        let mut leaves = Leaves::new(restore.size);
        leaves.push(&Entry::Recovery(Box::new(request.clone())));
        self.seal(&mut leaves);
        Ok(self.close(leaves, &[], Vec::new(), true))
    }

    /// Turns signature verification on, for a ledger that was replayed with it off.
    pub fn verify_signatures(&mut self) {
        self.signatures = SignatureCheck::Verify;
    }
}
