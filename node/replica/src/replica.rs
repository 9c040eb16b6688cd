//! The replica's state and input handling.
//!
//! After each [`Replica::handle`], the caller must drain [`Replica::poll_output`], complete the
//! outputs in order, and stop the node if one cannot be performed.

use crate::byproducts::Byproducts;
use crate::catch_up::CatchUp;
use crate::compaction::Snapshots;
use crate::config::{Config, StartError};
use crate::consensus::{Consensus, ElectionTiming};
use crate::guard::{GuardError, View, clock_ahead_ms};
use crate::input::{ClientId, Input};
use crate::message::{PeerMessage, RaftKind, RaftMessage, SignedCheckpoint};
use crate::outbox::{LeafSink, Outbox};
use crate::output::{Alarm, Durable, Output, StoredEntry, WriteBatch};
use crate::pending::PendingEvents;
use crate::position::EntryId;
use crate::programs::EditionTracker;
use crate::quarantine::{PeerRoots, Quarantine};
use crate::queue::Queue;
use crate::sealing::{Sealed, Sealing};
use crate::snapshot::SnapshotHead;
use crate::start::{self, InitialState};
use crate::time::TimeGuard;
use crate::window::Window;
use raft::StateRole;
use wattle_formats::hash::Hash;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::receipt::Promise;
use wattle_formats::recovery::Request;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;
use wattle_state::ledger::Ledger;

/// A replica of the park's log.
pub struct Replica {
    pub(crate) node: NodeId,
    pub(crate) batch_key: SigningKey,
    pub(crate) receipt_key: SigningKey,
    pub(crate) promise_ms: u64,
    pub(crate) consensus: Consensus,
    pub(crate) ledger: Ledger,
    pub(crate) sealing: Sealing,
    pub(crate) pending: PendingEvents,
    pub(crate) queue: Queue,
    pub(crate) outbox: Outbox,
    /// The editions that the nodes support.
    pub(crate) programs: EditionTracker,
    /// Index of the last entry applied.
    pub(crate) applied: u64,
    /// Snapshots of this node, and when the next one is due.
    pub(crate) snapshots: Snapshots,
    /// The catch-up in progress, if this node needs entries that the leader has compacted.
    pub(crate) catch_up: Option<CatchUp>,
    pub(crate) byproducts: Byproducts,
    /// False during the startup replay, which signs nothing and does not repeat alarms.
    pub(crate) is_resumed: bool,
    /// The number of batches without events that may still be proposed in this tick.
    pub(crate) empty_batches_left: u8,
    /// Whether a membership change may be proposed in this tick.
    pub(crate) may_propose_step: bool,
    /// Ticks since a leader was heard.
    pub(crate) silent_ticks: u64,
    /// The commit index in the leader's latest append or root report. Heartbeats cap it at this
    /// node's log, so it is unknown after a silence until one of those arrives.
    pub(crate) leader_commit: Option<u64>,
    /// The key that signed this node's registration, if it is not in the genesis.
    pub(crate) registrar: Option<PublicKey>,
    /// Nodes that have presented their registration but are not yet in the ledger.
    pub(crate) strangers: Map<NodeId, NodeRecord>,
    pub(crate) strangers_max: usize,
    /// Whether the operator was told that this node has been removed.
    pub(crate) is_dismissed: bool,
    /// The signed plan from which this node was restored.
    pub(crate) restore: Option<Request>,
    /// The peer list last sent to the network.
    pub(crate) peers: Vec<NodeRecord>,
    pub(crate) election_ticks: usize,
    pub(crate) clock_ahead_max_ms: u64,
    /// None on a test clock.
    pub(crate) time: Option<TimeGuard>,
    pub(crate) quarantine: Option<Quarantine>,
    pub(crate) peer_roots: Option<PeerRoots>,
    window_bytes_max: u64,
    ticks: u64,
    /// The last term in which a leader was known, and who it was.
    led: Option<(u64, NodeId)>,
    /// The term and leader for which pending events were last forwarded.
    carried: (u64, Option<NodeId>),
    /// Leaders ignored because their clock was ahead, with the ticks remaining.
    ignored: Map<NodeId, usize>,
}

/// A replica's Raft role in the current term.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It follows a leader or waits for one.
    Follower,
    /// It asks whether it would be elected.
    PreCandidate,
    /// It stands for election.
    Candidate,
    /// It leads.
    Leader,
}

impl Replica {
    /// Starts a replica from durable state. Its first outputs repeat all committed leaves after the
    /// snapshot.
    /// Replicas in one process can share a `verifier`, and with it its results.
    ///
    /// # Errors
    /// Any [`StartError`].
    pub fn new(
        config: Config,
        durable: Durable,
        verifier: SignatureVerifier,
    ) -> Result<Replica, StartError> {
        Replica::start(config, durable, verifier, None, None)
    }

    /// A replica that never holds a whole snapshot or replay in memory. `loaded` replaces the bytes
    /// of the durable snapshot, `replayed` receives leaves batch by batch with the index of the
    /// first, and new snapshots are handed out as [`Output::Frozen`].
    ///
    /// # Errors
    /// Any [`StartError`].
    pub fn streaming(
        config: Config,
        durable: Durable,
        loaded: Option<Ledger>,
        mut replayed: impl FnMut(u64, &[Vec<u8>]),
    ) -> Result<Replica, StartError> {
        Replica::start(
            config,
            durable,
            SignatureVerifier::default(),
            loaded,
            Some(&mut replayed),
        )
    }

    fn start(
        config: Config,
        mut durable: Durable,
        verifier: SignatureVerifier,
        loaded: Option<Ledger>,
        sink: Option<&mut LeafSink>,
    ) -> Result<Replica, StartError> {
        let Config {
            genesis,
            node,
            keys,
            ..
        } = config;
        let registration = config.registration.as_deref();
        start::check_keys(&genesis, node, &keys, registration)?;
        let (registrar, mut members) = start::introductions(&genesis, registration);
        members.retain(|member| member.id != node);
        if config.heartbeat_ticks == 0 || config.election_ticks <= config.heartbeat_ticks {
            return Err(StartError::Ticks);
        }

        let mut beginning = InitialState::read(&genesis, &mut durable, loaded)?;
        beginning.ledger.set_judge(verifier.clone());

        let pending = start::pending(node, &durable)?;
        let signed = durable.signed;
        let mut sealing = Sealing::new(&genesis, node, keys.log, keys.cosigner, signed);
        sealing.set_judge(verifier);

        let mut outbox = Outbox::default();
        beginning.emit_outputs(&genesis, &durable, &mut sealing, &mut outbox)?;
        let InitialState {
            ledger,
            applied,
            roster,
            ..
        } = beginning;

        let window = Window::new(durable.start, durable.entries, durable.hard_state, roster);
        let pace = ElectionTiming {
            election_ticks: config.election_ticks,
            heartbeat_ticks: config.heartbeat_ticks,
            seed: config.seed,
        };
        let snapshot = durable.snapshot.map(|snapshot| snapshot.head);
        let consensus = Consensus::new(node, pace, window, applied).map_err(StartError::Raft)?;

        let mut replica = Replica {
            node,
            batch_key: keys.batch,
            receipt_key: keys.receipt,
            promise_ms: config.promise_ms,
            consensus,
            ledger,
            sealing,
            pending,
            queue: Queue::default(),
            outbox,
            programs: EditionTracker::new(config.editions),
            applied,
            snapshots: Snapshots::new(config.snapshots, snapshot),
            catch_up: None,
            byproducts: Byproducts::default(),
            is_resumed: false,
            empty_batches_left: 0,
            may_propose_step: false,
            silent_ticks: 0,
            leader_commit: Some(0),
            registrar,
            strangers_max: crate::limits::STRANGERS_MAX + members.len(),
            strangers: members
                .into_iter()
                .map(|member| (member.id, member))
                .collect(),
            is_dismissed: false,
            restore: registration.and_then(Request::from_file),
            peers: Vec::new(),
            election_ticks: config.election_ticks,
            clock_ahead_max_ms: config.clock_ahead_max_ms,
            time: None,
            quarantine: None,
            peer_roots: None,
            window_bytes_max: config.window_bytes_max,
            ticks: 0,
            led: None,
            carried: (0, None),
            ignored: Map::new(),
        };

        replica.check_edition();
        replica.snapshots.is_streaming = sink.is_some();
        replica.work(Timestamp::default(), sink);
        replica.follow_registry();
        Ok(replica)
    }

    /// Handles an input at park time `now`. The caller must then drain [`Self::poll_output`].
    ///
    /// # Panics
    /// If the previous call's outputs were not drained, or if one of Raft's invariants is violated.
    /// The process must then exit.
    pub fn handle(&mut self, now: Timestamp, input: Input) {
        assert!(
            self.outbox.is_drained(),
            "all outputs are taken before the next input"
        );
        if self.outbox.is_stopped() {
            return;
        }

        if !self.is_resumed {
            self.is_resumed = true;
            self.sealing.sign_last(now, &mut self.outbox);
        }

        match input {
            Input::Tick => self.on_tick(now),
            Input::TimeConfirmed { hold_month_close } => {
                self.on_time_confirmed(now, hold_month_close);
            }
            Input::PeerMessage { from, bytes } => self.on_peer_message(now, from, &bytes),
            Input::PeerUnreachable { peer } => {
                self.programs.forget(peer);
                if self.with_view(|view| view.check_sender(peer)).is_ok() {
                    self.consensus.unreachable(peer);
                }
            }
            Input::Submit {
                client,
                event,
                wants_receipt,
            } => self.on_submit(now, client, &event, wants_receipt),
            Input::SnapshotStored { index } => self.on_snapshot_stored(now, index),
            Input::ClientGone { client } => self.on_client_gone(client),
            Input::Introduced { registration } => self.on_introduced(&registration),
        }

        self.work(now, None);
        self.on_leader_change();
        let may_propose = !self.outbox.is_stopped();
        if may_propose && (self.propose_member_change_if_due(now) || self.propose_if_due(now)) {
            self.work(now, None);
            self.on_leader_change();
        }
        // A lone node gets no acknowledgement that would prompt its next batch.
        while self.has_no_points() && !self.outbox.is_stopped() && self.propose_if_due(now) {
            self.work(now, None);
        }

        self.forget_sealed();
        self.snapshot_if_due();
        self.follow_registry();
    }

    /// The next output to be performed.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outbox.poll()
    }

    fn on_tick(&mut self, now: Timestamp) {
        self.ticks += 1;
        self.silent_ticks += 1;
        if self.peer_roots.is_some() && self.silent_ticks > 2 * self.election_ticks as u64 {
            self.leader_commit = None;
        }
        self.empty_batches_left = crate::batch::EMPTY_BATCHES_PER_TICK;
        self.may_propose_step = true;
        self.ignored.retain(|_, ticks| {
            *ticks -= 1;
            *ticks > 0
        });
        self.time_tick(now);
        self.review_quarantine();
        if self.quarantine.is_none() {
            self.consensus.tick();
        }
        self.catch_up_tick();
        if self.ticks.is_multiple_of(self.election_ticks as u64) {
            self.revalidate_pending();
            self.forward_pending();
            self.pending.mark_due();
            self.announce_edition();
            self.report_clock(now);
            self.report_root();
            self.sealing.send_again(&mut self.outbox);
            self.outbox.flush();
        }
    }

    fn on_client_gone(&mut self, client: ClientId) {
        self.pending.leave(client);
    }

    fn on_peer_message(&mut self, now: Timestamp, from: NodeId, bytes: &[u8]) {
        if let Err(reason) = self.take_peer_message(now, from, bytes) {
            self.outbox
                .alarm(Alarm::PeerMessageRefused { from, reason });
        }
    }

    fn take_peer_message(
        &mut self,
        now: Timestamp,
        from: NodeId,
        bytes: &[u8],
    ) -> Result<(), String> {
        if let Err(error) = self.with_view(|view| view.check_sender(from)) {
            // Two cases need no alarm: a delayed message from a removed node, and an announcement
            // from a new node whose registration is not yet applied here.
            let was_one = from != self.node && self.ledger.node(from).is_some();
            let introduces = || {
                let message = PeerMessage::decode(bytes);
                from != self.node && matches!(message, Ok(PeerMessage::Introduction { .. }))
            };
            return if was_one || introduces() {
                Ok(())
            } else {
                Err(error.to_string())
            };
        }

        let message = PeerMessage::decode(bytes).map_err(|error| error.to_string())?;
        match message {
            PeerMessage::Raft(message) => {
                match self.with_view(|view| view.check(from, &message)) {
                    Ok(()) => self.step(now, message),
                    // The message may predate its sender's demotion.
                    Err(GuardError::NotAVoter(_)) => {}
                    Err(GuardError::TermAhead) => self.consensus.skip_terms(),
                    Err(error) => {
                        self.on_rejected(from, message.term, error);
                        return Err(error.to_string());
                    }
                }
            }
            PeerMessage::Forward { events } => self.on_forward(now, from, &events),
            PeerMessage::Receipts { receipts } => self.on_receipts(from, &receipts)?,
            PeerMessage::Cosignature(signed) => {
                let size = self.ledger.size();
                self.sealing
                    .on_signatures(from, signed, size, &mut self.outbox);
            }
            PeerMessage::Manifest(manifest) => {
                match self.with_view(|view| view.check_manifest(from, &manifest)) {
                    Ok(()) => self.on_manifest(manifest)?,
                    Err(GuardError::NotAVoter(_)) => {}
                    Err(GuardError::TermAhead) => self.consensus.skip_terms(),
                    Err(error) => return Err(error.to_string()),
                }
            }
            PeerMessage::LeavesWanted { first, size } => self.on_leaves_wanted(from, first, size),
            PeerMessage::Leaves(piece) => self.on_piece(from, piece)?,
            // The sender is already known, so only announcements matter, not registrations.
            PeerMessage::Introduction { registration } => {
                self.on_root_report(from, &registration);
                self.on_clock_report(now, from, &registration);
                if let Some(edition) = PeerMessage::announced_edition(&registration) {
                    self.programs.record_edition(from, edition);
                }
                self.on_dismissal(&registration);
            }
        }
        Ok(())
    }

    /// Steps a message that has passed the guard, unless its sender's clock is ahead.
    fn step(&mut self, now: Timestamp, mut message: RaftMessage) {
        let from = message.from;
        if !self.may_step_while_behind(&mut message) {
            return;
        }

        if matches!(
            message.kind,
            RaftKind::RequestVote | RaftKind::RequestPreVote
        ) {
            if self.quarantine.is_some() {
                return;
            }
            // The next leader must know about holds and clocks before its first batch.
            self.report_clock(now);
        }
        if message.kind.is_from_leader() && self.ignored.contains_key(&from) {
            return;
        }

        if message.kind == RaftKind::Append
            && let Some(ahead_ms) = self.excessive_clock_lead_ms(&message, now)
        {
            // This exceeds every election timeout, so another leader can be elected.
            self.ignored.insert(from, 2 * self.election_ticks);
            self.outbox.alarm(Alarm::LeaderClockAhead {
                leader: from,
                ahead_ms,
            });
            return;
        }

        let is_from_leader = message.kind.is_from_leader();
        let commit = (message.kind == RaftKind::Append).then_some(message.commit);
        self.consensus.step(message);
        if is_from_leader && self.consensus.leader() == Some(from) {
            self.silent_ticks = 0;
            self.leader_commit = commit.or(self.leader_commit);
        }
    }

    /// How far an append's new entries are ahead of this node's clock, if that is too far.
    fn excessive_clock_lead_ms(&self, message: &RaftMessage, now: Timestamp) -> Option<u64> {
        // Rejecting a time that the ledger has already reached would only stop the park.
        let is_committed = |entry: &StoredEntry| entry.index <= message.commit;
        let committed_ms = clock_ahead_ms(&message.entries, is_committed, now, 0).unwrap_or(0);
        let reached_ms = self.accepted_time(now).0.saturating_sub(now.0);
        let max_ms = self.clock_ahead_max_ms.max(reached_ms).max(committed_ms);

        let start = self.consensus.log_start().index.max(message.commit);
        let is_new = |entry: &StoredEntry| {
            entry.index > start && self.consensus.entry_term(entry.index) != Some(entry.term)
        };
        clock_ahead_ms(&message.entries, is_new, now, max_ms)
    }

    fn with_view<T>(&self, ask: impl FnOnce(&View) -> T) -> T {
        let term = self.consensus.term();
        let entry_term = |index| self.consensus.entry_term(index);
        let (voters, learners) = self.guard_roles();
        ask(&View {
            node: self.node,
            voters: &voters,
            learners: &learners,
            term,
            leader: self
                .led
                .and_then(|(led, leader)| (led == term).then_some(leader)),
            start: self.consensus.log_start().index,
            commit: self.consensus.commit_index(),
            last_index: self.consensus.last_index(),
            entry_term: &entry_term,
        })
    }

    /// Processes Raft's ready work until none remains.
    fn work(&mut self, now: Timestamp, mut sink: Option<&mut LeafSink>) {
        while !self.outbox.is_stopped() {
            let Some(mut work) = self.consensus.take_ready() else {
                break;
            };
            self.send(std::mem::take(&mut work.send_first));
            if work.must_sync {
                let entries = std::mem::take(&mut work.entries);
                let hard_state = work.hard_state;
                let write = WriteBatch {
                    restarted: work.restarted,
                    entries,
                    hard_state,
                    ..WriteBatch::default()
                };
                self.outbox.persist(write);
            } else if let Some(hard_state) = work.hard_state {
                self.outbox.persist_later(hard_state);
            }
            self.send(std::mem::take(&mut work.send_after));
            let committed = std::mem::take(&mut work.committed);
            self.apply_committed(now, committed, &mut sink);
            let light = self.consensus.advance(work);
            if let Some(hard_state) = light.hard_state {
                self.outbox.persist_later(hard_state);
            }
            self.send(light.send);
            self.apply_committed(now, light.committed, &mut sink);
        }
        self.offer_log();
    }

    fn send(&mut self, messages: Vec<(NodeId, PeerMessage)>) {
        for (to, message) in messages {
            self.outbox.send(to, &message);
        }
    }

    /// After a change of term or leader, resends pending events. Only a leader keeps its queue.
    fn on_leader_change(&mut self) {
        let term = self.consensus.term();
        let leader = self.consensus.leader();
        if let Some(leader) = leader {
            self.led = Some((term, leader));
        }
        if self.carried == (term, leader) {
            return;
        }
        self.carried = (term, leader);
        if leader != Some(self.node) {
            self.queue = Queue::default();
        }
        self.pending.mark_due();
        self.forward_pending();
    }

    pub(crate) fn is_window_full(&self) -> bool {
        self.consensus.window_bytes() >= self.window_bytes_max
    }
}

/// Status queries and settings, which may be used at any time.
impl Replica {
    /// Rescales the receipt deadline and clock tolerance when a testnet's clock changes speed, so
    /// that both keep their length in real time.
    pub fn change_speed(&mut self, before: u32, now: u32) {
        let changed = |ms: u64| ms / u64::from(before.max(1)) * u64::from(now.max(1));
        self.promise_ms = changed(self.promise_ms);
        self.clock_ahead_max_ms = changed(self.clock_ahead_max_ms);
    }

    /// This node.
    pub fn node(&self) -> NodeId {
        self.node
    }

    /// The ledger, as far as entries are applied.
    pub fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    /// The role in the present term.
    pub fn role(&self) -> Role {
        match self.consensus.role() {
            StateRole::Follower => Role::Follower,
            StateRole::PreCandidate => Role::PreCandidate,
            StateRole::Candidate => Role::Candidate,
            StateRole::Leader => Role::Leader,
        }
    }

    /// The present term's leader, as far as known; this node if it leads.
    pub fn leader(&self) -> Option<NodeId> {
        // A removed node hears of no further elections, so its last known leader is stale.
        let is_member = self.ledger.members().standing(self.node).is_some();
        if is_member {
            self.consensus.leader()
        } else {
            None
        }
    }

    /// The present term.
    pub fn term(&self) -> u64 {
        self.consensus.term()
    }

    /// The index of the last Raft entry known to be committed.
    pub fn commit_index(&self) -> u64 {
        self.consensus.commit_index()
    }

    /// The last entry of the Raft log, which may not be committed.
    pub fn last_entry(&self) -> EntryId {
        let index = self.consensus.last_index();
        let term = self.consensus.entry_term(index);
        term.map_or(self.log_start(), |term| EntryId { index, term })
    }

    /// The index of the last applied Raft entry.
    pub fn applied_index(&self) -> u64 {
        self.applied
    }

    /// Bytes of Raft entries that are not compacted.
    pub fn window_bytes(&self) -> u64 {
        self.consensus.window_bytes()
    }

    /// The last durable snapshot.
    pub fn snapshot(&self) -> Option<&SnapshotHead> {
        self.snapshots.last()
    }

    /// The entry before the first one that is not compacted.
    pub fn log_start(&self) -> EntryId {
        self.consensus.log_start()
    }

    /// The target ledger size, while catch-up is in progress.
    pub fn catches_up_to(&self) -> Option<u64> {
        self.catch_up.as_ref().map(CatchUp::target)
    }

    /// The last checkpoint with a quorum of cosignatures.
    pub fn sealed(&self) -> Option<&Sealed> {
        self.sealing.sealed()
    }

    /// The known signatures for the seal at `size`, by node. Returns `None` if there is no such
    /// seal or it has been evicted.
    pub fn cosignatures(&self, size: u64) -> Option<&Map<NodeId, SignedCheckpoint>> {
        self.sealing.signatures(size)
    }

    /// Looks up an event that is pending, or applied but not yet sealed, with its receipts. This
    /// node's receipt comes first, then the leaders'.
    pub fn promised(&self, event: &Hash) -> Option<Promise> {
        Some(Promise {
            event: self.pending.event(event)?.clone(),
            receipts: self.pending.receipts(event).to_vec(),
        })
    }

    /// Events that are promised to clients and not applied.
    pub fn pending_len(&self) -> usize {
        self.pending.len()
    }

    /// The number of events queued for a batch, if this node leads.
    pub fn queue_len(&self) -> usize {
        self.queue.len()
    }

    /// Whether a leader is known and all that is known to be committed is applied.
    pub fn is_ready(&self) -> bool {
        let is_applied = self.applied == self.consensus.commit_index();
        self.leader().is_some() && is_applied && self.catch_up.is_none() && !self.is_stopped()
    }

    /// Whether the node is in contact with a majority and has caught up with it. A learner never
    /// forgets its leader, so being ready is not enough.
    pub fn is_current(&self) -> bool {
        let follows = self.silent_ticks <= 2 * self.election_ticks as u64
            && self
                .leader_commit
                .is_some_and(|commit| self.applied >= commit);
        let is_sound = self.quarantine.is_none() && !self.is_clock_outvoted();
        self.is_ready() && is_sound && (follows || self.role() == Role::Leader)
    }

    /// Whether the replica has asked the node to stop, after which it ignores all inputs.
    pub fn is_stopped(&self) -> bool {
        self.outbox.is_stopped()
    }
}

#[cfg(test)]
mod tests;
