//! Drives the `raft` crate's `Ready` cycle.
//!
//! All calls into `RawNode` are here. [`Consensus::take_ready`] returns Raft's pending work, split
//! at the point where it must be durable. [`Consensus::advance`] consumes that [`Work`] and returns
//! the follow-up work. Between the two, callers must not tick, step messages or propose.

use crate::election::timeout_ticks;
use crate::limits::{
    APPEND_BYTES_MAX, APPENDS_IN_FLIGHT_MAX, COMMITTED_BYTES_PER_STEP_MAX, TERM_LEAD_MAX,
    UNCOMMITTED_BYTES_MAX,
};
use crate::message::{PeerMessage, RaftKind, RaftMessage, conf_change, stored_entry};
use crate::output::{StoredEntry, StoredHardState};
use crate::position::EntryId;
use crate::snapshot::{Manifest, Roster};
use crate::window::{Offer, Window, raft_snapshot};
use raft::eraftpb::{Entry, HardState, MessageType};
use raft::{ProgressState, RawNode, ReadOnlyOption, Ready, SnapshotStatus, StateRole, Storage};
use wattle_formats::nodes::MemberChange;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

/// The most entries by which a learner may lag when it is promoted. Under load it always lags a
/// little, and commits that need its vote wait only briefly.
const PROMOTION_LAG_MAX: u64 = 16;

/// How elections are timed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ElectionTiming {
    pub(crate) election_ticks: usize,
    pub(crate) heartbeat_ticks: usize,
    pub(crate) seed: u64,
}

/// A Raft node with deterministic election timeouts.
pub(crate) struct Consensus {
    raw: RawNode<Window>,
    node: NodeId,
    timing: ElectionTiming,
    working: bool,
    /// The remaining ticks during which this node does not campaign.
    resting_ticks: usize,
    /// Peers that were sent a manifest whose delivery has not yet been reported to Raft.
    offered: Vec<NodeId>,
    /// The term and the index of the last probe that each peer was sent.
    probes: Map<NodeId, (u64, u64)>,
}

/// Raft's pending work, to be done in this order: send, persist, send, apply, and then
/// [`Consensus::advance`].
#[must_use]
pub(crate) struct Work {
    /// A leader's messages, which need not wait for its own disk (Raft thesis, 10.2.1).
    pub(crate) send_first: Vec<(NodeId, PeerMessage)>,
    /// If set, discard the whole log and continue after this entry, which a durable snapshot
    /// covers.
    pub(crate) restarted: Option<EntryId>,
    /// Entries to append, replacing any conflicting suffix.
    pub(crate) entries: Vec<StoredEntry>,
    /// The hard state, if it changed.
    pub(crate) hard_state: Option<StoredHardState>,
    /// Whether the entries and hard state must be durable before the work below.
    pub(crate) must_sync: bool,
    /// Votes and acknowledgements, to be sent only once the state they confirm is durable.
    pub(crate) send_after: Vec<(NodeId, PeerMessage)>,
    /// Committed entries, in order, to be applied.
    pub(crate) committed: Vec<StoredEntry>,
    ready: Ready,
}

/// The follow-up work once a [`Work`] is durable.
#[must_use]
pub(crate) struct LightWork {
    /// The hard state, if the commit index advanced. It need not be persisted immediately.
    pub(crate) hard_state: Option<StoredHardState>,
    /// A leader's messages.
    pub(crate) send: Vec<(NodeId, PeerMessage)>,
    /// Committed entries, in order, to be applied.
    pub(crate) committed: Vec<StoredEntry>,
}

impl Consensus {
    /// Starts Raft from durable state. Committed entries after `applied` are delivered again.
    pub(crate) fn new(
        node: NodeId,
        timing: ElectionTiming,
        window: Window,
        applied: u64,
    ) -> Result<Consensus, raft::Error> {
        let config = raft::Config {
            id: node.0,
            election_tick: timing.election_ticks,
            heartbeat_tick: timing.heartbeat_ticks,
            applied,
            max_size_per_msg: APPEND_BYTES_MAX,
            max_inflight_msgs: APPENDS_IN_FLIGHT_MAX,
            check_quorum: true,
            pre_vote: true,
            read_only_option: ReadOnlyOption::Safe,
            max_uncommitted_size: UNCOMMITTED_BYTES_MAX,
            max_committed_size_per_ready: COMMITTED_BYTES_PER_STEP_MAX,
            ..raft::Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raw = RawNode::new(&config, window, &logger)?;
        let mut consensus = Consensus {
            raw,
            node,
            timing,
            working: false,
            resting_ticks: 0,
            offered: Vec::new(),
            probes: Map::new(),
        };
        consensus.set_timeout();
        Ok(consensus)
    }

    pub(crate) fn tick(&mut self) {
        if self.resting_ticks > 0 && self.leader().is_none() {
            self.resting_ticks -= 1;
            return;
        }
        self.resting_ticks = 0;
        self.raw.tick();
        self.set_timeout();
    }

    /// Stops leading or campaigning for long enough that another node can be elected.
    pub(crate) fn resign(&mut self) {
        let term = self.raw.raft.term;
        self.raw.raft.become_follower(term, 0);
        self.resting_ticks = 2 * self.timing.election_ticks;
        self.set_timeout();
    }

    /// Approaches the term of a member that is too far ahead. The new term is part of the next
    /// [`Work`], so it is durable before any reply.
    pub(crate) fn skip_terms(&mut self) {
        let term = self.raw.raft.term + TERM_LEAD_MAX;
        self.raw.raft.become_follower(term, 0);
        self.set_timeout();
    }

    /// Passes a message that the guard has validated to Raft.
    pub(crate) fn step(&mut self, message: RaftMessage) {
        // Raft returns errors only for messages that the guard already rejects, and for stale
        // responses.
        let _ = self.raw.step(message.into_raft());
        self.set_timeout();
    }

    /// Reports a broken connection, so that a leader probes the peer before it resumes replication.
    pub(crate) fn unreachable(&mut self, peer: NodeId) {
        self.raw.report_unreachable(peer.0);
        self.set_timeout();
    }

    /// Proposes an entry; `false` if Raft drops it.
    pub(crate) fn propose(&mut self, data: Vec<u8>) -> bool {
        assert!(
            self.is_leader(),
            "only a leader proposes; others forward events, not entries"
        );
        let taken = self.raw.propose(Vec::new(), data).is_ok();
        self.set_timeout();
        taken
    }

    /// Proposes a membership change; `false` if Raft drops it.
    pub(crate) fn propose_member_change(&mut self, step: &MemberChange, data: Vec<u8>) -> bool {
        assert!(
            self.is_leader(),
            "only a leader proposes; others forward events, not entries"
        );
        let taken = self
            .raw
            .propose_conf_change(data, conf_change(step))
            .is_ok();
        self.set_timeout();
        taken
    }

    /// Applies a membership change to Raft. A leader that loses its vote keeps leading until the
    /// current work is finished.
    ///
    /// # Panics
    /// If Raft rejects the change, or its resulting membership differs from the ledger's.
    pub(crate) fn apply_member_change(&mut self, step: &MemberChange, roster: Roster) {
        let state = self
            .raw
            .apply_conf_change(&conf_change(step))
            .expect("a step that the registry wants is one of Raft's");
        let mut voters = state.voters;
        let mut learners = state.learners;
        voters.sort_unstable();
        learners.sort_unstable();
        let ids = |nodes: &[NodeId]| nodes.iter().map(|node| node.0).collect::<Vec<u64>>();
        assert_eq!(
            (voters, learners),
            (ids(&roster.voters), ids(&roster.learners)),
            "Raft's members are the ledger's"
        );
        self.raw.mut_store().set_roster(roster);
        self.set_timeout();
    }

    /// If the leader has lost its vote, broadcasts the commit index, which covers that change, and
    /// steps down.
    fn step_down(&mut self) {
        if self.is_leader() && !self.roster().voters.contains(&self.node) {
            self.raw.raft.bcast_append();
            let term = self.raw.raft.term;
            self.raw.raft.become_follower(term, 0);
            self.set_timeout();
        }
    }

    /// Whether the leader has recently heard from a peer.
    pub(crate) fn is_heard(&self, peer: NodeId) -> bool {
        let progress = self.raw.raft.prs().get(peer.0);
        progress.is_some_and(|progress| progress.recent_active)
    }

    /// Whether a peer is active and at most `PROMOTION_LAG_MAX` entries behind.
    pub(crate) fn is_nearly_caught_up(&self, peer: NodeId) -> bool {
        let progress = self.raw.raft.prs().get(peer.0);
        progress.is_some_and(|progress| {
            progress.recent_active && progress.matched + PROMOTION_LAG_MAX >= self.last_index()
        })
    }

    /// Takes Raft's pending work, if any.
    pub(crate) fn take_ready(&mut self) -> Option<Work> {
        assert!(!self.working, "work is finished before more is taken");
        self.step_down();
        if !self.raw.has_ready() {
            return None;
        }

        self.working = true;
        let mut ready = self.raw.ready();
        let metadata = ready.snapshot().get_metadata();
        let restarted = (metadata.index > 0).then_some(EntryId {
            index: metadata.index,
            term: metadata.term,
        });
        if let Some(start) = restarted {
            self.raw.mut_store().restart(start);
        }

        let entries = ready.take_entries();
        let stored = entries.iter().map(stored_entry).collect();
        self.raw.mut_store().append(entries);

        let messages = ready.take_messages();
        let send_first = self.convert_messages(messages);
        let messages = ready.take_persisted_messages();
        let send_after = self.convert_messages(messages);

        let committed = stored_entries(ready.take_committed_entries());
        let hard_state = ready.hs().map(stored_hard_state);
        let must_sync = ready.must_sync();
        self.set_timeout();
        Some(Work {
            send_first,
            restarted,
            entries: stored,
            hard_state,
            must_sync,
            send_after,
            committed,
            ready,
        })
    }

    /// Confirms that the work is done, or is queued ahead of all later outputs.
    pub(crate) fn advance(&mut self, work: Work) -> LightWork {
        assert!(self.working, "only work that was taken is confirmed");
        self.working = false;
        let mut light = self.raw.advance(work.ready);
        let hard_state = light
            .commit_index()
            .map(|_| stored_hard_state(&self.raw.raft.hard_state()));
        let messages = light.take_messages();
        let send = self.convert_messages(messages);
        let committed = stored_entries(light.take_committed_entries());
        self.raw.advance_apply();
        self.report_offers();
        self.set_timeout();
        LightWork {
            hard_state,
            send,
            committed,
        }
    }

    /// The role in the present term.
    pub(crate) fn role(&self) -> StateRole {
        self.raw.raft.state
    }

    /// Whether this node leads.
    pub(crate) fn is_leader(&self) -> bool {
        self.role() == StateRole::Leader
    }

    /// The known leader, which may be this node.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        (self.raw.raft.leader_id != 0).then_some(NodeId(self.raw.raft.leader_id))
    }

    /// The present term.
    pub(crate) fn term(&self) -> u64 {
        self.raw.raft.term
    }

    /// The index of the last entry known to be committed.
    pub(crate) fn commit_index(&self) -> u64 {
        self.raw.raft.raft_log.committed
    }

    /// The last entry's index.
    pub(crate) fn last_index(&self) -> u64 {
        self.raw.raft.raft_log.last_index()
    }

    /// Bytes of the entries that are not compacted.
    pub(crate) fn window_bytes(&self) -> u64 {
        self.raw.store().bytes()
    }

    /// The entry before the first one that is not compacted.
    pub(crate) fn log_start(&self) -> EntryId {
        self.raw.store().start()
    }

    /// Discards entries through `index`, which a durable snapshot must cover.
    pub(crate) fn compact(&mut self, index: u64) {
        self.raw.mut_store().compact(index);
    }

    /// Sets the ledger head offered to followers that need compacted entries.
    pub(crate) fn set_offer(&mut self, offer: Offer) {
        self.raw.mut_store().set_offer(offer);
    }

    /// The index of the offered entry, or 0 if there is no offer.
    pub(crate) fn offered_index(&self) -> u64 {
        self.raw
            .store()
            .offer()
            .map_or(0, |offer| offer.entry.index)
    }

    pub(crate) fn roster(&self) -> &Roster {
        self.raw.store().roster()
    }

    /// Discards the log and resumes after a committed entry covered by a durable local snapshot.
    /// Returns `false` if the log already has that entry or has committed past it. That implies a
    /// faulty peer, because nothing is appended during catch-up.
    pub(crate) fn restore(&mut self, entry: EntryId, roster: &Roster) -> bool {
        if entry.index <= self.commit_index() {
            return false;
        }
        if self.raw.raft.state != StateRole::Follower {
            // A node that lacks a committed entry cannot be leader, so this only ends a campaign.
            let term = self.raw.raft.term;
            self.raw.raft.become_follower(term, 0);
        }
        let restored = self.raw.raft.restore(raft_snapshot(entry, roster));
        if restored {
            self.raw.mut_store().set_roster(roster.clone());
        }
        self.set_timeout();
        restored
    }

    /// The term of the entry at `index`, or `None` if it is outside the log.
    pub(crate) fn entry_term(&self, index: u64) -> Option<u64> {
        self.raw.store().term(index).ok()
    }

    /// Converts Raft messages to peer messages, replacing snapshots with manifests. A manifest is
    /// reported as delivered without waiting. If it was lost, the follower rejects the next append
    /// and is sent another.
    fn convert_messages(
        &mut self,
        messages: Vec<raft::eraftpb::Message>,
    ) -> Vec<(NodeId, PeerMessage)> {
        let mut own = Vec::with_capacity(messages.len());
        for message in messages {
            let to = NodeId(message.to);
            if message.get_msg_type() == MessageType::MsgSnapshot {
                let offer = self.raw.store().offer();
                let offer = offer.expect("Raft sends what the window has offered");
                let manifest = Manifest {
                    to,
                    from: self.node,
                    term: message.term,
                    entry: offer.entry,
                    roster: self.raw.store().roster().clone(),
                    size: offer.size,
                    root: offer.root,
                };
                own.push((to, PeerMessage::Manifest(manifest)));
                self.offered.push(to);
            } else {
                let mut message = RaftMessage::from_raft(message);
                self.empty_repeated_probe(&mut message);
                own.push((to, PeerMessage::Raft(message)));
            }
        }
        own
    }

    /// Raft repeats an unanswered probe after every heartbeat, with up to a full message of
    /// entries. A peer that catches up ignores them all, and they would fill its link. An empty
    /// probe finds the peer's position just as well.
    fn empty_repeated_probe(&mut self, message: &mut RaftMessage) {
        let progress = self.raw.raft.prs().get(message.to.0);
        // Raft would ignore an answer that confirms only what it knows already.
        let is_probe = message.kind == RaftKind::Append
            && progress.is_some_and(|progress| {
                progress.state == ProgressState::Probe && progress.matched < message.index
            });

        let probe = (message.term, message.index);
        if is_probe && self.probes.insert(message.to, probe) == Some(probe) {
            message.entries.clear();
        }
    }

    fn report_offers(&mut self) {
        for peer in std::mem::take(&mut self.offered) {
            self.raw.report_snapshot(peer.0, SnapshotStatus::Finish);
        }
    }

    fn set_timeout(&mut self) {
        let campaign = (self.raw.raft.term, self.raw.raft.state);
        let ticks = timeout_ticks(
            self.timing.seed,
            self.timing.election_ticks,
            self.node,
            campaign,
        );
        self.raw.raft.set_randomized_election_timeout(ticks);
    }
}

fn stored_entries(entries: Vec<Entry>) -> Vec<StoredEntry> {
    entries.iter().map(stored_entry).collect()
}

fn stored_hard_state(hard_state: &HardState) -> StoredHardState {
    StoredHardState {
        term: hard_state.term,
        vote: hard_state.vote,
        commit: hard_state.commit,
    }
}
