//! The one thread that owns the replica, the store and the history.
//!
//! All input arrives through one bounded queue with separate capacity for each kind of message, so
//! that clients and peers cannot starve each other. Each round passes queued messages to the
//! replica and performs its outputs in order. A round's writes are synced together before any of
//! its other outputs (group commit). To the replica, this is the same as its inputs arriving
//! slightly later.

mod gate;
mod round;
mod view;

pub(crate) use gate::{Handle, LoopClosed, Receiver, SubmitError};
pub(crate) use round::Pause;
pub(crate) use view::{Counters, View};

use crate::api::extent;
use crate::clock::Clock;
use crate::evidence::{EvidenceFolderError, EvidenceStore, StoreOutcome};
use crate::history::{History, HistoryError, HistoryReader};
use crate::index::{Index, IndexError};
use crate::lock_states::LockStates;
use crate::network::Outbound;
use crate::panics::lock;
use crate::safeguards::Safeguards;
use crate::snapshots::progress::CatchUpSaver;
use crate::snapshots::{SnapshotError, SnapshotFile, Snapshots};
use crate::storage::{Storage, StorageError};
use crate::watch::Watch;
use crate::watchdog;
use gate::{Message, SubmittedEvidence, Waiter};
use round::Round;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use wattle_formats::entry::Entry;
use wattle_formats::evidence::Evidence;
use wattle_formats::hash::Hash;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_ordered::{Map, Set};
use wattle_replica::input::{ClientId, Input};
use wattle_replica::message::PeerMessage;
use wattle_replica::output::{Finding, Output};
use wattle_replica::replica::Replica;

/// How often to check for disconnected clients.
const SWEEP: Duration = Duration::from_secs(1);
/// The most missed ticks to catch up on after a stall. The rest are dropped.
const TICKS_BEHIND_MAX: u32 = 3;

/// The clock, shared with the API.
/// The clock only does arithmetic; a panic cannot leave it half changed.
pub(crate) type SharedClock = Arc<Mutex<Clock>>;

/// Park time by a shared clock.
pub(crate) fn now(clock: &SharedClock) -> Timestamp {
    lock(clock).now()
}

/// The clock's current speed, in milliseconds of park time per real millisecond.
pub(crate) fn speed(clock: &SharedClock) -> u32 {
    lock(clock).speed()
}

/// A fatal error in the event loop.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LoopError {
    /// The store failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The history failed.
    #[error(transparent)]
    History(#[from] HistoryError),
    /// Evidence could not be stored.
    #[error(transparent)]
    Evidence(#[from] EvidenceFolderError),
    /// The index failed.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// A snapshot could not be written.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The replica requested a stop.
    #[error("the node stopped to protect ledger consistency: {reason}")]
    Stopped {
        /// The cause and its remedy.
        reason: String,
    },
}

/// The loop and all that it owns.
pub(crate) struct EventLoop {
    replica: Replica,
    storage: Storage,
    history: History,
    evidence: EvidenceStore,
    snapshots: Snapshots,
    index: Index,
    clock: SharedClock,
    /// The clock's speed at the last tick.
    speed: u32,
    network: Option<Outbound>,
    /// The nodes that the network accepts as peers.
    peers: Vec<NodeRecord>,
    tick: Duration,
    waiters: Map<ClientId, Waiter>,
    last_client: u64,
    counters: Counters,
    unreachable: Set<NodeId>,
    watch: Watch,
    safeguards: Option<Safeguards>,
    lock_states: Option<LockStates>,
    catch_up_saver: Option<CatchUpSaver>,
}

impl EventLoop {
    /// Performs the replica's startup outputs, which append the leaves after the snapshot to the
    /// history again and compare them with the stored ones. Earlier leaves are read only if the
    /// index lacks them.
    ///
    /// # Errors
    /// Any [`LoopError`].
    pub(crate) fn new(
        replica: Replica,
        storage: Storage,
        (history, index): (History, Index),
        (snapshots, evidence): (Snapshots, EvidenceStore),
        clock: SharedClock,
        tick: Duration,
    ) -> Result<EventLoop, LoopError> {
        let utc_offset_minutes = replica.ledger().genesis().body().utc_offset_minutes;
        let speed = clock.lock().map_or(1, |clock| clock.speed());
        let mut event_loop = EventLoop {
            replica,
            storage,
            history,
            evidence,
            snapshots,
            index,
            clock,
            speed,
            network: None,
            peers: Vec::new(),
            tick,
            waiters: Map::new(),
            last_client: 0,
            counters: Counters::default(),
            unreachable: Set::new(),
            watch: Watch::new(utc_offset_minutes, speed),
            safeguards: None,
            lock_states: None,
            catch_up_saver: None,
        };
        let mut outputs = Vec::new();
        event_loop.drain(&mut outputs);
        event_loop.perform(outputs)?;
        event_loop.history.restore_partials()?;
        event_loop.remember();
        Ok(event_loop)
    }

    /// Loads the past week's clearing results for monitoring. An index error is ignored, because it
    /// affects only statistics.
    fn remember(&mut self) {
        let next = self.replica.ledger().state().clock().next_gate;
        let week = next.minus(DeliveryInterval::PER_WEEK);
        if let Ok(earlier) = self.index.cleared(week, next).intervals() {
            self.watch.remember(&earlier);
        }
    }

    /// Enables the safeguards against lost data and, on a real clock, against wrong time.
    pub(crate) fn safeguard(&mut self, data_dir: &std::path::Path, is_real_clock: bool) {
        let now = is_real_clock.then(|| now(&self.clock));
        self.safeguards = Some(Safeguards::open(data_dir, &mut self.replica, now));
        self.lock_states = Some(LockStates::new(data_dir));
    }

    /// Lets a catch-up survive a restart.
    pub(crate) fn save_catch_ups(&mut self, saver: CatchUpSaver) {
        self.catch_up_saver = Some(saver);
    }

    /// A reader for the history's files that bypasses the event loop.
    pub(crate) fn history_reader(&self) -> HistoryReader {
        self.history.reader()
    }

    /// Runs until a stop request or a fatal error. The network is attached only here, so that
    /// nothing is sent before the durable state has been recovered.
    ///
    /// # Errors
    /// Any [`LoopError`].
    pub(crate) fn run(mut self, receiver: &Receiver, network: Outbound) -> Result<(), LoopError> {
        network.set_dismissals(self.replica.dismissals());
        network.set_peers(self.peers.clone());
        self.network = Some(network);
        let mut next_tick = Instant::now() + self.tick;
        let mut next_sweep = Instant::now() + SWEEP;
        let mut inbox = VecDeque::new();
        loop {
            let recovery = self.replica.ledger().state().registry.recovery();
            receiver.restored.send_replace(recovery.sequence());
            let arrived = inbox.is_empty().then(|| round::gather(receiver, next_tick));
            let mut round = Round::begin();
            let _watched = watchdog::watch();
            if let Some(messages) = arrived {
                self.replica
                    .look_ahead(messages.iter().filter_map(Message::upcoming_input));
                inbox.extend(messages);
            }
            while let Some(message) = inbox.pop_front() {
                self.take(message, &mut round);
                if round.is_over() {
                    break;
                }
            }
            for peer in std::mem::take(&mut self.unreachable) {
                self.handle(Input::PeerUnreachable { peer }, &mut round);
            }
            while let Some(written) = self.snapshots.next_written()? {
                let index = written.index;
                let bytes = written.bytes;
                tracing::info!(index, bytes, "snapshot written");
                self.replica.set_snapshot_size(bytes);
                self.handle(Input::SnapshotStored { index }, &mut round);
            }
            if Instant::now() >= next_tick {
                next_tick = self.next_tick(next_tick);
                let before = std::mem::replace(&mut self.speed, speed(&self.clock));
                if before != self.speed {
                    self.replica.change_speed(before, self.speed);
                }
                if let Some(safeguards) = &mut self.safeguards {
                    safeguards.check_clock(&mut self.replica, &mut lock(&self.clock));
                }
                self.handle(Input::Tick, &mut round);
            }
            if Instant::now() >= next_sweep {
                next_sweep = Instant::now() + SWEEP;
                self.sweep(&mut round);
            }
            if let Some(safeguards) = &mut self.safeguards {
                safeguards.store(&self.replica, !round.stop)?;
            }
            #[cfg(test)]
            crate::panics::tests::trip("round");
            self.perform(std::mem::take(&mut round.outputs))?;
            if let Some(saver) = &mut self.catch_up_saver {
                saver.observe(&mut self.replica, &self.history);
            }
            self.store_submitted_evidence(&mut round)?;
            let log_time = self.replica.ledger().state().clock().time;
            receiver.set_stale_since((!self.replica.is_current()).then_some(log_time));
            self.answer(&mut round);
            self.counters.pause = round.longest(self.counters.pause);
            if round.stop {
                return Ok(());
            }
        }
    }

    fn next_tick(&self, last: Instant) -> Instant {
        let earliest = Instant::now()
            .checked_sub(self.tick * TICKS_BEHIND_MAX)
            .unwrap_or(last);
        last.max(earliest) + self.tick
    }

    fn take(&mut self, message: Message, round: &mut Round) {
        match message {
            Message::Peer { from, bytes } => {
                self.handle(Input::PeerMessage { from, bytes }, round);
            }
            Message::Stranger { key, bytes } => {
                self.watch
                    .on_unknown_peer(&key, self.replica.ledger().members());
                if let Ok(PeerMessage::Introduction { registration }) = PeerMessage::decode(&bytes)
                {
                    self.handle(Input::Introduced { registration }, round);
                }
            }
            Message::Unreachable(peer) => self.handle(Input::PeerUnreachable { peer }, round),
            Message::Submit { event, waiter } => {
                self.last_client += 1;
                let client = ClientId(self.last_client);
                let input = Input::Submit {
                    client,
                    event,
                    wants_receipt: waiter.wants_receipt,
                };
                self.waiters.insert(client, waiter);
                self.counters.submissions += 1;
                self.handle(input, round);
            }
            Message::Query(query) => round.queries.push(query),
            Message::Evidence(gift) => round.gifts.push(*gift),
            Message::TimeConfirmed { hold_month_close } => {
                self.handle(Input::TimeConfirmed { hold_month_close }, round);
            }
            Message::Stop => round.stop = true,
        }
    }

    fn handle(&mut self, input: Input, round: &mut Round) {
        self.replica.handle(now(&self.clock), input);
        self.drain(&mut round.outputs);
        if let Some(states) = &self.lock_states {
            states.save_in_background(self.replica.take_locked());
        }
    }

    fn drain(&mut self, outputs: &mut Vec<Output>) {
        while let Some(output) = self.replica.poll_output() {
            outputs.push(output);
        }
    }

    /// Syncs a round's writes, then performs its other outputs in order.
    fn perform(&mut self, mut outputs: Vec<Output>) -> Result<(), LoopError> {
        for output in &mut outputs {
            if let Output::Persist(batch) = output {
                let is_hash_of = |hash: &Hash, event: &[u8]| self.replica.has_promised(hash, event);
                self.storage.write_hashed(std::mem::take(batch), is_hash_of);
            }
        }
        self.storage.sync()?;
        let log = extent(&self.view());
        for output in outputs {
            // Messages wait for each other, but not for the disk.
            if !matches!(
                output,
                Output::Persist(_)
                    | Output::Send { .. }
                    | Output::Promise { .. }
                    | Output::Reply { .. }
            ) {
                self.flush_network();
            }
            match output {
                Output::Persist(_) => {}
                Output::Send { to, bytes } => self.send(to, bytes),
                Output::Append { first, leaves } => {
                    match self.replica.take_hashed(first) {
                        Some(hashed) => self.history.append_hashed(first, &hashed)?,
                        None => self.history.append(first, &leaves)?,
                    }
                    self.append(first, &leaves)?;
                }
                Output::Snapshot(snapshot) => {
                    let partials = self.history.open_files();
                    let file = SnapshotFile {
                        snapshot: *snapshot,
                        partials,
                    };
                    self.snapshots.write(file)?;
                }
                Output::Frozen(frozen) => {
                    self.snapshots.stream(*frozen, self.history.open_files())?
                }
                Output::SendLeaves { to, first, size } => self.send_leaves(to, first, size),
                Output::Publish { size, note } => {
                    self.history.publish(size, &note)?;
                    let state = self.replica.ledger().state();
                    let offset = state.registry.utc_offset_minutes();
                    let course = state.runs.course();
                    let final_due = course.map(|course| state.final_due(course.next));
                    let closed =
                        course.filter(|course| state.rules_at(course.month.minus(1)).is_billing());
                    if !closed
                        .is_some_and(|course| self.history.keep_for_close(course.month.start()))
                    {
                        self.history
                            .keep_for_month((state.clock().time, offset), final_due);
                    }
                }
                Output::Promise { client, receipt } => {
                    if let Some(waiter) = self.waiters.get_mut(&client) {
                        waiter.promise(receipt);
                    }
                }
                Output::Reply { client, response } => {
                    self.counters.replies += 1;
                    if let Some(waiter) = self.waiters.remove(&client) {
                        waiter.answer(response, log);
                    }
                }
                Output::Peers(peers) => {
                    if let Some(network) = &self.network {
                        network.set_dismissals(self.replica.dismissals());
                        network.set_peers(peers.clone());
                    }
                    self.peers = peers;
                }
                Output::Alarm(alarm) => {
                    self.counters.alarms += 1;
                    self.watch.alarm(&alarm);
                }
                Output::Found(finding) => self.keep(finding)?,
                Output::Stop { reason } => return Err(LoopError::Stopped { reason }),
            }
        }
        self.flush_network();
        Ok(())
    }

    fn flush_network(&self) {
        if let Some(network) = &self.network {
            network.flush();
        }
    }

    /// Indexes leaves and, except during the startup replay, passes them to monitoring.
    fn append(&mut self, first: u64, leaves: &[Vec<u8>]) -> Result<(), IndexError> {
        if self.network.is_none() {
            return self.index.append(first, leaves);
        }
        let watch = &mut self.watch;
        let now = now(&self.clock);
        let show = |entry: &Entry| watch.observe_entry(entry, now);
        let known = |leaf| self.replica.recent_event_hash(leaf);
        self.index.append_hashed(first, leaves, known, show)?;
        self.watch.end_batch();
        Ok(())
    }

    /// A file that cannot be read here is no reason to stop: the peer asks another node.
    fn send_leaves(&mut self, to: NodeId, first: u64, size: u64) {
        match self.history.piece(first, size) {
            Ok(piece) => self.send(to, PeerMessage::Leaves(piece).encode()),
            Err(error) => {
                self.counters.alarms += 1;
                let error = format!("{:#}", anyhow::Error::from(error));
                tracing::error!(node = %to, first, error, "cannot send ledger entries");
            }
        }
    }

    fn send(&mut self, to: NodeId, bytes: Vec<u8>) {
        self.counters.sent += 1;
        let complete = self
            .network
            .as_ref()
            .is_some_and(|network| network.queue(to, bytes));
        if !complete {
            self.unreachable.insert(to);
        }
    }

    /// Stores evidence of double-signing, and alerts the operator unless it is a duplicate.
    fn keep(&mut self, finding: Finding) -> Result<(), LoopError> {
        let found = self
            .evidence
            .of_finding(finding, self.replica.ledger(), &self.history);
        let evidence = match found {
            Ok(Some(evidence)) => evidence,
            Ok(None) => return Ok(()),
            Err(error) => {
                // No receipt depends on this evidence, so the node keeps running.
                self.counters.alarms += 1;
                tracing::error!(
                    %error,
                    "a sequence number was reused, but the recorded event is unreadable"
                );
                return Ok(());
            }
        };
        self.record(&evidence)?;
        Ok(())
    }

    /// Stores evidence submitted by clients only if the ledger would accept it, so that invalid
    /// evidence cannot fill the folder. Evidence already in the ledger is reported as known.
    fn store_submitted_evidence(&mut self, round: &mut Round) -> Result<(), LoopError> {
        for SubmittedEvidence { evidence, reply } in std::mem::take(&mut round.gifts) {
            let ledger = self.replica.ledger();
            let judged = ledger
                .state()
                .judge_evidence(ledger.genesis(), evidence.bytes());
            let answer = match judged {
                Ok(_) => Ok(self.record(&evidence)?),
                Err(Rejection::EvidenceKnown) => Ok(StoreOutcome::Known),
                Err(refusal) => Err(refusal),
            };
            // The client may have disconnected.
            let _ = reply.send(answer);
        }
        Ok(())
    }

    fn record(&mut self, evidence: &Evidence) -> Result<StoreOutcome, LoopError> {
        let recorded = self.evidence.record(evidence)?;
        let about = evidence.subject();
        let id = evidence.id();
        match recorded {
            StoreOutcome::New | StoreOutcome::Extended => {
                self.counters.evidence += 1;
                self.counters.alarms += 1;
                tracing::error!(
                    %id, ?about,
                    "evidence of double-signing saved; check it with wattle evidence verify and \
                     notify the registrar or regulator"
                );
            }
            StoreOutcome::Full => {
                tracing::error!(
                    ?about,
                    "evidence of double-signing found, but the evidence store is full"
                );
            }
            StoreOutcome::Known => {}
        }
        Ok(recorded)
    }

    fn answer(&mut self, round: &mut Round) {
        let queries = std::mem::take(&mut round.queries);
        if queries.is_empty() {
            return;
        }
        let view = self.view();
        for query in queries {
            query(&view);
        }
    }

    fn view(&self) -> View<'_> {
        View {
            replica: &self.replica,
            index: &self.index,
            history: &self.history,
            evidence: &self.evidence,
            storage: &self.storage,
            watch: &self.watch,
            snapshots: &self.snapshots,
            now: now(&self.clock),
            counters: Counters {
                syncs: self.storage.syncs(),
                waiting: self.waiters.len() as u64,
                ..self.counters
            },
        }
    }

    /// Updates monitoring and drops disconnected clients. Their events stay pending.
    fn sweep(&mut self, round: &mut Round) {
        self.watch.check_replica(&self.replica);
        let gone: Vec<ClientId> = self
            .waiters
            .iter()
            .filter(|(_, w)| w.is_gone())
            .map(|(client, _)| *client)
            .collect();
        for client in gone {
            self.waiters.remove(&client);
            self.handle(Input::ClientGone { client }, round);
        }
    }
}
