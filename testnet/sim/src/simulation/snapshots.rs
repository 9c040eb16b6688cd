//! Snapshots: when they become durable, and what a crash leaves of them.

use super::{SimEvent, Simulation};
use crate::failure::Failure;
use crate::options::InjectedBug;
use wattle_formats::registration::NodeId;
use wattle_replica::Replica;
use wattle_replica::config::SnapshotRule;
use wattle_replica::input::Input;
use wattle_replica::message::PeerMessage;
use wattle_replica::output::Durable;
use wattle_replica::snapshot::{FrozenLedger, Snapshot};

/// The most leaves in one catch-up message: few, so that batches are split at all positions.
const PIECE_LEAVES_MOST: u64 = 40;

impl Simulation {
    pub(super) fn snapshot_rule(&self) -> SnapshotRule {
        let entries = match self.options.snapshot_entries {
            0 => u64::MAX,
            entries => entries,
        };
        SnapshotRule {
            bytes: u64::MAX,
            entries,
        }
    }

    /// How long a node that crashes is down.
    pub(super) fn down_ms(&mut self) -> u64 {
        let down_ms = self
            .crashes
            .between(100, self.options.down_most_ms.max(100));
        if self.snapshots.chance(self.options.stays_away) {
            return self
                .snapshots
                .between(down_ms, self.options.away_most_ms.max(down_ms));
        }
        down_ms
    }

    /// What a node finds after a crash. A snapshot that was being written may be there.
    pub(super) fn after_crash(&mut self, node: usize) -> Durable {
        if self.snapshots.chance(self.options.snapshot_lost) {
            self.nodes[node].disk.lose_snapshot();
        }
        self.nodes[node].disk.after_crash()
    }

    /// Saves or removes the progress of a catch-up. The shipped node does so in the background, so
    /// a crash can leave outdated progress.
    pub(super) fn save_catch_up(&mut self, node: usize) {
        let node = &mut self.nodes[node];
        let Some(replica) = node.replica.as_mut() else {
            return;
        };

        if replica.catches_up_to().is_none() {
            node.progress.take_if(|_| self.outages.chance(200));
        } else if self.outages.chance(30) {
            node.progress = replica.catch_up_progress().or(node.progress.take());
        }
    }

    /// Offers a starting replica the saved progress.
    pub(super) fn resume_catch_up(
        &mut self,
        node: usize,
        replica: &mut Replica,
    ) -> Result<(), Failure> {
        let Some((manifest, FrozenLedger { head, ledger })) = &self.nodes[node].progress else {
            return Ok(());
        };

        let progress = FrozenLedger {
            head: head.clone(),
            ledger: ledger.clone(),
        };
        if replica.resume_catch_up(manifest.clone(), progress) {
            self.emit_trace(node, || {
                format!("resumes a catch-up at {} leaves", head.size)
            });
            self.coverage.resumed_catch_ups += 1;
            self.log.on_start(replica.node(), head.size, head.root)?;
        }
        Ok(())
    }

    pub(super) fn write_snapshot(
        &mut self,
        node: usize,
        snapshot: Box<Snapshot>,
    ) -> Result<(), Failure> {
        self.emit_trace(node, || {
            let head = &snapshot.head;
            format!(
                "takes a snapshot of {} leaves at entry {}",
                head.size, head.entry.index
            )
        });
        self.digest.number(snapshot.head.entry.index);
        self.digest.bytes(&snapshot.head.root.0);
        self.nodes[node].writing.push_back(snapshot);
        let after_ms = self.snapshots.below(self.options.snapshot_most_ms + 1);
        let life = self.nodes[node].life;
        // Completion is reported only after the current outputs have been performed.
        self.after(after_ms, SimEvent::Stored { node, life });
        Ok(())
    }

    pub(super) fn snapshot_stored(&mut self, node: usize, life: u64) -> Result<(), Failure> {
        if self.nodes[node].life != life {
            return Ok(());
        }
        let Some(snapshot) = self.nodes[node].writing.pop_front() else {
            return Ok(());
        };
        let index = snapshot.head.entry.index;
        self.emit_trace(node, || format!("has stored the snapshot at entry {index}"));
        self.statistics.snapshots += 1;
        let plant = self.options.plant;
        if plant != Some(InjectedBug::SnapshotNotSynced) {
            self.nodes[node].disk.keep_snapshot(snapshot, plant);
        }
        // A crash may come before the replica hears of it.
        if !self.is_healed && self.crashes.chance(self.options.crash_in_outputs) {
            self.crash(node);
            return Ok(());
        }
        self.handle(node, Input::SnapshotStored { index })
    }

    /// Sends a piece of what a node has appended.
    pub(super) fn send_leaves(
        &mut self,
        node: usize,
        to: NodeId,
        first: u64,
        size: u64,
    ) -> Result<(), Failure> {
        let id = self.nodes[node].id;
        let most = self.snapshots.between(1, PIECE_LEAVES_MOST);
        let Some(mut piece) = self.log.piece(id, first, size, most) else {
            let what = format!("node {id} is to send leaves {first} to {size}, which it has not");
            return Err(Failure::correctness("log", what));
        };
        if self.options.plant == Some(InjectedBug::PieceChanged) && self.snapshots.chance(300) {
            let byte = piece.leaves[0].last_mut().expect("a leaf is not empty");
            *byte ^= 1;
        }
        self.send(node, to, PeerMessage::Leaves(piece).encode())
    }
}
