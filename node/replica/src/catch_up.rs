//! Catch-up for a node that needs compacted Raft entries: it fetches leaves and replays them.
//!
//! The leader's manifest gives the ledger's size and root at a Raft entry, and is trusted like any
//! other message from a Raft leader. Leaves come from any peer, in pieces. Each piece must pass a
//! consistency proof against the manifest before it is applied, under the normal rules and with
//! every signature checked. A lying peer can therefore only waste a message, and the node never
//! adopts state that it did not compute. After the last piece the node takes a snapshot, and once
//! that is durable, Raft resumes after the manifest's entry. Until then Raft appends and commits
//! nothing, because the ledger is ahead of the Raft log.
//!
//! A long catch-up hands out its progress, from which it resumes after a restart. That recreates
//! the state that the node had in memory, and changes nothing that Raft has stored.
//!
//! The log has only the hashes of dropped events. For these a node that catches up relies on the
//! signature of the leader who dropped them, as every auditor does.

use crate::limits::{
    CATCH_UP_BATCH_BYTES_MAX, PIECE_BYTES_MAX, PIECE_LEAVES_MAX, PROOF_HASHES_MAX,
};
use crate::message::{PeerMessage, Piece, RaftKind, RaftMessage};
use crate::output::{Alarm, Output};
use crate::position::EntryId;
use crate::replica::Replica;
use crate::snapshot::{FrozenLedger, Manifest, Roster};
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::proof::verify_consistency;
use wattle_formats::log::tree::{HashedLeaf, Tree};
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::begins_batch;

/// How often to try every peer without success before accepting a newer manifest.
const ROUNDS_BEFORE_ANOTHER: usize = 2;
/// The longest wait for a piece, in election timeouts, before another peer is asked.
const PATIENCE_MAX: usize = 8;
/// A piece may take this many times as long as the one before it.
const PATIENCE_FACTOR: usize = 3;

/// The state of a catch-up in progress.
#[derive(Debug)]
pub(crate) struct CatchUp {
    manifest: Manifest,
    /// The Merkle tree of all verified leaves, including those of an incomplete batch.
    tree: Tree,
    /// The leaves of the incomplete batch.
    batch: Vec<HashedLeaf>,
    batch_bytes: usize,
    /// The peer being asked. The next one is tried after `ticks`.
    asked: NodeId,
    ticks: usize,
    /// How many ticks a peer gets to answer. It follows the speed of the link, because a second
    /// request for a piece that is on its way only takes bandwidth from the first.
    patience_ticks: usize,
    /// The ticks since the next piece was first requested.
    waited_ticks: usize,
    /// The number of consecutive requests that failed or timed out.
    failures: usize,
    /// All leaves have arrived and the snapshot is being written.
    is_storing: bool,
}

impl CatchUp {
    /// The ledger's size when catch-up completes.
    pub(crate) fn target(&self) -> u64 {
        self.manifest.size
    }

    /// Whether all peers have repeatedly failed to supply the next leaves.
    fn is_stalled(&self) -> bool {
        !self.is_storing && self.failures > ROUNDS_BEFORE_ANOTHER * self.peers().len()
    }

    fn peers(&self) -> Vec<NodeId> {
        let roster = &self.manifest.roster;
        let all = roster.voters.iter().chain(&roster.learners).copied();
        all.filter(|peer| *peer != self.manifest.to).collect()
    }

    /// The peer after the one that was asked.
    fn next_peer(&self) -> NodeId {
        let peers = self.peers();
        let after = peers.iter().find(|peer| **peer > self.asked);
        *after.or(peers.first()).unwrap_or(&self.manifest.from)
    }
}

impl Piece {
    /// Returns `tree` extended by this piece's leaves, after verifying that the result is a prefix
    /// of the tree with `size` and `root`.
    ///
    /// # Errors
    /// If the piece is empty or too large, or its consistency proof is invalid.
    pub fn prove(&self, tree: &Tree, size: u64, root: &Hash) -> Result<Tree, String> {
        self.prove_hashed(tree, size, root).map(|(tree, _)| tree)
    }

    fn prove_hashed(
        &self,
        tree: &Tree,
        size: u64,
        root: &Hash,
    ) -> Result<(Tree, Vec<HashedLeaf>), String> {
        let bytes: usize = self.leaves.iter().map(Vec::len).sum();
        if self.leaves.is_empty()
            || self.leaves.len() > PIECE_LEAVES_MAX
            || self.leaves.len() as u64 > size.saturating_sub(tree.size())
            || bytes > PIECE_BYTES_MAX
            || self.proof.len() > PROOF_HASHES_MAX
        {
            return Err("a piece of history is empty or too large".to_owned());
        }
        let mut tree = tree.clone();
        let leaves = Vec::from_iter(self.leaves.iter().cloned().map(HashedLeaf::new));
        for leaf in &leaves {
            tree.push(leaf.hash());
        }
        verify_consistency(tree.size(), &tree.root(), size, root, &self.proof)
            .map_err(|error| format!("invalid piece of history: {error}"))?;
        Ok((tree, leaves))
    }
}

impl Replica {
    /// Handles a leader's manifest, which the guard has validated.
    pub(crate) fn on_manifest(&mut self, manifest: Manifest) -> Result<(), String> {
        let is_old = manifest.term < self.consensus.term()
            || manifest.entry.index <= self.consensus.commit_index();
        let is_busy = self.catch_up.as_ref().is_some_and(|open| {
            !open.is_stalled() || manifest.entry.index <= open.manifest.entry.index
        });
        if is_old || is_busy {
            return Ok(());
        }
        // A synthetic heartbeat makes Raft adopt and persist the leader's term.
        self.consensus.step(synthetic_heartbeat(&manifest));
        if self.consensus.entry_term(manifest.entry.index) == Some(manifest.entry.term) {
            // This node already has the entry, as the leader will learn from its next append.
            return Ok(());
        }
        let (tree, batch) = match self.catch_up.take() {
            Some(open) => (open.tree, open.batch),
            None => (self.ledger.tree().clone(), Vec::new()),
        };
        if manifest.size < tree.size() {
            return Err(format!(
                "the leader reports {} committed ledger entries at Raft index {}, but this node \
                 has {}",
                manifest.size,
                manifest.entry.index,
                tree.size()
            ));
        }
        self.begin_catch_up(manifest, tree, batch);
        Ok(())
    }

    /// `tree` includes the leaves of the incomplete `batch`.
    fn begin_catch_up(&mut self, manifest: Manifest, tree: Tree, batch: Vec<HashedLeaf>) {
        self.outbox.alarm(Alarm::CatchingUp {
            from: tree.size(),
            to: manifest.size,
        });
        self.catch_up = Some(CatchUp {
            asked: manifest.from,
            manifest,
            tree,
            batch_bytes: batch.iter().map(|event| event.bytes().len()).sum(),
            batch,
            ticks: 0,
            patience_ticks: self.election_ticks,
            waited_ticks: 0,
            failures: 0,
            is_storing: false,
        });
        self.continue_catch_up();
    }

    /// The manifest and the ledger of an unfinished catch-up, for [`Self::resume_catch_up`]. The
    /// head names the manifest's entry, which the ledger has not reached, so this is no snapshot to
    /// start from.
    pub fn catch_up_progress(&mut self) -> Option<(Manifest, FrozenLedger)> {
        let open = self.catch_up.as_ref().filter(|open| !open.is_storing)?;
        let manifest = open.manifest.clone();
        let frozen = self.freeze(manifest.entry);
        Some((manifest, frozen))
    }

    /// Continues from this node's own [`Self::catch_up_progress`], before the first input. The
    /// caller must already have the ledger's leaves, because they are not handed out again.
    /// Returns false, and changes nothing, if the node has got that far by other means.
    pub fn resume_catch_up(&mut self, manifest: Manifest, progress: FrozenLedger) -> bool {
        let FrozenLedger { head, ledger } = progress;
        let entry = manifest.entry;
        let is_needed = entry.index > self.consensus.commit_index()
            && self.consensus.entry_term(entry.index) != Some(entry.term)
            && (self.ledger.size() + 1..=manifest.size).contains(&ledger.size());
        let is_own = manifest.to == self.node
            && ledger.genesis() == self.ledger.genesis()
            && (ledger.size(), ledger.root()) == (head.size, head.root);
        let origin = ledger.genesis().origin();
        let seals = head.seals.iter();
        let seals = seals.map(|seal| Checkpoint::new(origin.clone(), seal.size, seal.root).ok());
        let may_resume = is_needed && is_own && !self.is_resumed && !self.outbox.is_stopped();
        if !may_resume {
            return false;
        }
        let Some(seals) = seals.collect::<Option<Vec<_>>>() else {
            return false;
        };
        self.outbox.take_leaves(&mut |_, _| {});
        self.ledger = ledger;
        // As in any catch-up, the last seal is signed only at the end.
        self.is_resumed = true;
        self.sealing.set_members(self.ledger.members());
        self.sealing.resume(seals, &mut self.outbox);
        self.check_edition();
        self.follow_registry();
        self.begin_catch_up(manifest, self.ledger.tree().clone(), Vec::new());
        true
    }

    /// Requests the next leaves or, once all have arrived, checks the result and takes a snapshot.
    fn continue_catch_up(&mut self) {
        let election_ticks = self.election_ticks;
        let Some(open) = self.catch_up.as_mut() else {
            return;
        };

        let first = open.tree.size();
        let size = open.manifest.size;
        if first < size {
            open.patience_ticks = open
                .patience_ticks
                .clamp(election_ticks, PATIENCE_MAX * election_ticks);
            open.ticks = open.patience_ticks;
            let wanted = PeerMessage::LeavesWanted { first, size };
            let asked = open.asked;
            self.outbox.send(asked, &wanted);
            return;
        }

        open.is_storing = true;
        let entry = open.manifest.entry;
        let root = open.manifest.root;
        let members = Roster::of(&self.ledger.members().membership());
        if self.ledger.root() != root || members != open.manifest.roster {
            self.outbox.push(Output::Stop {
                reason: format!(
                    "after syncing to Raft index {}, this node's root ({}) or voters differ from \
                     the leader's (root {root}); keep this node's data as evidence, and compare \
                     versions and ledgers before restarting",
                    entry.index,
                    self.ledger.root()
                ),
            });
            return;
        }
        self.take_snapshot(entry);
    }

    /// Handles a peer's request for leaves.
    pub(crate) fn on_leaves_wanted(&mut self, from: NodeId, first: u64, size: u64) {
        // A node that lacks the leaves does not reply. The peer times out and asks another.
        if first < size && size <= self.ledger.size() {
            self.outbox.push(Output::SendLeaves {
                to: from,
                first,
                size,
            });
        }
    }

    /// Verifies a piece of history and applies the batches that it completes. Its proof makes it as
    /// good from a peer that answers late as from the one that was asked last.
    pub(crate) fn on_piece(&mut self, from: NodeId, piece: Piece) -> Result<(), String> {
        let Some(open) = self.catch_up.as_mut().filter(|open| {
            let place = (piece.first, piece.size);
            !open.is_storing && place == (open.tree.size(), open.manifest.size)
        }) else {
            // Ignore duplicate or stale responses.
            return Ok(());
        };

        let (tree, leaves) =
            match piece.prove_hashed(&open.tree, open.manifest.size, &open.manifest.root) {
                Ok(proven) => proven,
                Err(reason) => {
                    if from == open.asked {
                        self.ask_another();
                    }
                    return Err(reason);
                }
            };

        open.tree = tree;
        open.failures = 0;
        open.asked = from;
        // Patience shrinks slowly, because a full piece follows the short one that ends a bundle.
        let needed_ticks = PATIENCE_FACTOR * std::mem::take(&mut open.waited_ticks);
        open.patience_ticks = needed_ticks.max(open.patience_ticks * 3 / 4);
        let is_last = open.tree.size() == open.manifest.size;
        self.byproducts.hashed.clear();

        for leaf in leaves {
            if begins_batch(leaf.bytes()) {
                self.apply_open_batch();
            }
            let Some(open) = self.catch_up.as_mut() else {
                return Ok(());
            };
            open.batch_bytes += leaf.bytes().len();
            open.batch.push(leaf);
            if open.batch_bytes > CATCH_UP_BATCH_BYTES_MAX {
                let reason = "the history contains an oversized batch; compare versions and \
                     ledgers before restarting";
                self.outbox.push(Output::Stop {
                    reason: reason.to_owned(),
                });
            }
        }
        if is_last {
            self.apply_open_batch();
        }

        if !self.outbox.is_stopped() {
            self.continue_catch_up();
        }
        Ok(())
    }

    fn apply_open_batch(&mut self) {
        let Some(open) = self.catch_up.as_mut() else {
            return;
        };
        open.batch_bytes = 0;
        let leaves = std::mem::take(&mut open.batch);
        if leaves.is_empty() || self.outbox.is_stopped() {
            return;
        }
        match self.ledger.apply_hashed(&leaves) {
            // Only the last seal is signed, when catch-up finishes.
            Ok(applied) => {
                self.byproducts.hashed.insert(applied.first, leaves);
                self.take_applied(applied);
            }
            Err(error) => self.outbox.push(Output::Stop {
                reason: format!(
                    "this node cannot reproduce the committed ledger: {error}; keep its data as \
                     evidence, and compare versions before restarting"
                ),
            }),
        }
    }

    /// Moves on to the next peer if the current request has timed out.
    pub(crate) fn catch_up_tick(&mut self) {
        let Some(open) = self.catch_up.as_mut().filter(|open| !open.is_storing) else {
            return;
        };
        open.ticks = open.ticks.saturating_sub(1);
        open.waited_ticks += 1;
        if open.ticks == 0 {
            open.patience_ticks *= 2;
            self.ask_another();
        }
    }

    fn ask_another(&mut self) {
        if let Some(open) = self.catch_up.as_mut() {
            open.failures += 1;
            open.asked = open.next_peer();
        }
        self.continue_catch_up();
    }

    /// Whether to pass a message to Raft, which must not append or commit during catch-up. If
    /// catch-up has stalled, appends beyond the log are let through, so that Raft rejects them and
    /// the leader sends a new manifest.
    pub(crate) fn may_step_while_behind(&self, message: &mut RaftMessage) -> bool {
        let Some(open) = &self.catch_up else {
            return true;
        };
        match message.kind {
            RaftKind::Append => open.is_stalled() && message.index > self.consensus.last_index(),
            RaftKind::Heartbeat => {
                message.commit = message.commit.min(self.consensus.commit_index());
                // Each answer brings another probe, and two per election timeout keep the contact.
                let is_known = message.term == self.consensus.term()
                    && self.consensus.leader() == Some(message.from);
                !is_known || 2 * self.silent_ticks >= self.election_ticks as u64
            }
            _ => true,
        }
    }

    /// Whether the snapshot at `entry` is the one that completes catch-up.
    pub(crate) fn is_caught_up_with(&self, entry: EntryId) -> bool {
        let open = self.catch_up.as_ref().filter(|open| open.is_storing);
        open.is_some_and(|open| open.manifest.entry == entry)
    }

    /// Resumes Raft after `entry`, whose snapshot is durable.
    pub(crate) fn finish_catch_up(&mut self, now: Timestamp, entry: EntryId) {
        let Some(open) = self.catch_up.take() else {
            return;
        };
        if !self.consensus.restore(entry, &open.manifest.roster) {
            self.outbox.push(Output::Stop {
                reason: "the Raft log advanced during catch-up, which indicates a faulty peer; \
                     check the other nodes, then restart this one"
                    .to_owned(),
            });
            return;
        }
        self.applied = entry.index;
        self.sealing.sign_last(now, &mut self.outbox);
        let size = self.ledger.size();
        self.outbox.alarm(Alarm::CaughtUp { size });
    }
}

fn synthetic_heartbeat(manifest: &Manifest) -> RaftMessage {
    RaftMessage {
        kind: RaftKind::Heartbeat,
        to: manifest.to,
        from: manifest.from,
        term: manifest.term,
        log_term: 0,
        index: 0,
        entries: Vec::new(),
        commit: 0,
        reject: false,
        reject_hint: 0,
    }
}
