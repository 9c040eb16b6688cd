//! The ledger: an event log and the state derived from it.
//!
//! All changes go through [`Ledger::apply`], both on the nodes and in the regulator's replay.

mod activated;
mod change;
mod checked;
mod leaves;
mod own;
mod perform;
mod readings;
mod recover;
mod signer;

pub use leaves::{LeavesError, begins_batch};
pub use own::{OwnError, OwnHead};

use crate::agenda::DueOutcome;
use crate::clock::{Clock, TIME_MAX};
use crate::outcomes::RecordedOutcome;
use crate::registry::KeyRecord;
use crate::registry::members::Members;
use crate::runs::FinalRun;
use crate::settlement::RunObserver;
use crate::{Facts, State};
use checked::SignatureCache;
use wattle_formats::batch::{Batch, BatchError, SignedHeader, events_hash};
use wattle_formats::change::ChangeBatch;
use wattle_formats::entry::{Dropped, Entry};
use wattle_formats::event::{Action, EventBody, SignedEvent, event_hash};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::limits::{DUE_PER_BATCH_MAX, EVENTS_PER_KEY_AND_HOUR_MAX, WORK_PER_BATCH_MAX};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::tree::{HashedLeaf, Tree, leaf_hash};
use wattle_formats::nodes::{MemberChange, NodeRecord};
use wattle_formats::registration::{NodeId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;

/// How far an admitted event's sequence number may be ahead of its key's next one.
pub(crate) const SEQUENCES_AHEAD_MAX: u64 = 64;

/// A park's state and the log from which it is derived.
#[derive(Debug, Clone)]
pub struct Ledger {
    genesis: Genesis,
    state: State,
    tree: Tree,
    signatures: SignatureCheck,
    checked: SignatureCache,
    observer: RunObserver,
}

/// Whether [`Ledger::apply`] checks signatures itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignatureCheck {
    /// The ledger verifies signatures. Every node uses this.
    Verify,
    /// The caller has checked every signature of the bytes it applies.
    AlreadyVerified,
}

/// Why a committed batch was rejected. A rejected batch appends no leaves.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum BatchRefusal {
    /// Its bytes are not a batch.
    #[error("{0}")]
    Malformed(#[from] BatchError),
    /// Its version is not known.
    #[error("unsupported batch version {0}: expected 0")]
    UnknownVersion(u8),
    /// It is for another park.
    #[error("the batch is for park {0}")]
    OtherPark(Hash),
    /// Its term is not that of the Raft entry.
    #[error("the batch was signed for term {signed}, but its Raft entry has term {entry}")]
    OtherTerm {
        /// The header's term.
        signed: u64,
        /// The entry's term.
        entry: u64,
    },
    /// Its term is below the last batch's.
    #[error("batch term {term} is lower than the previous term {least}")]
    TermFalls {
        /// The header's term.
        term: u64,
        /// The last batch's term.
        least: u64,
    },
    /// Its leader is not a node of the park.
    #[error("node {0} is not registered")]
    UnknownNode(NodeId),
    /// Its leader is not a voter at this position in the log.
    #[error("node {0} is not a voter and cannot be the leader")]
    NotAVoter(NodeId),
    /// The registry does not currently allow the membership change.
    #[error(
        "the registry does not currently allow node {} to become {:?}", .0.node, .0.standing
    )]
    StepNotWanted(MemberChange),
    /// A recovery entry is not a valid restore.
    #[error("invalid recovery entry ({})", .0.name())]
    Recovery(Rejection),
    /// The leader's signature does not verify.
    #[error("invalid batch signature from node {0}")]
    BadSignature(NodeId),
    /// Its time is before the last batch's, or out of range.
    #[error("batch time {time} is before {least} or out of range")]
    BadTime {
        /// The header's time, in milliseconds.
        time: u64,
        /// The last batch's time.
        least: u64,
    },
}

/// The outcome of one event in a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventOutcome {
    /// SHA-256 of its bytes.
    pub event: Hash,
    /// The recorded outcome (the original one for a retry), or why the event was dropped.
    pub result: Result<RecordedOutcome, Rejection>,
}

/// The result of applying a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Applied {
    /// Index of the first of the leaves.
    pub first: u64,
    /// The leaves in order; none if the batch was refused.
    pub leaves: Vec<Vec<u8>>,
    /// Why the batch was rejected, if it was.
    pub refused: Option<BatchRefusal>,
    /// One for each event, in order.
    pub outcomes: Vec<EventOutcome>,
    /// The checkpoint that ends with this batch's seal, if the batch has one.
    pub sealed: Option<Checkpoint>,
    /// The membership change that the batch applied, if any.
    pub changed: Option<MemberChange>,
}

/// One event of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slot<'a> {
    /// Its bytes.
    Event(&'a [u8]),
    /// The hash of an event that the log lists as dropped.
    Dropped(Hash),
}

/// A [`Slot`] whose bytes are parsed.
enum ParsedSlot {
    Event(SignedEvent),
    Malformed(Hash, Rejection),
    Dropped(Hash),
}

impl ParsedSlot {
    fn hash(&self) -> Hash {
        match self {
            ParsedSlot::Event(event) => event.hash(),
            ParsedSlot::Malformed(hash, _) | ParsedSlot::Dropped(hash) => *hash,
        }
    }
}

/// The leaves of the batch that is being applied.
struct Leaves {
    /// Index of the first.
    first: u64,
    bytes: Vec<Vec<u8>>,
    /// Entries are encoded here, so that each leaf is allocated once, at its final size.
    buffer: Vec<u8>,
}

impl Leaves {
    fn new(first: u64) -> Leaves {
        Leaves {
            first,
            bytes: Vec::new(),
            buffer: Vec::new(),
        }
    }

    fn next_index(&self) -> u64 {
        self.first + self.bytes.len() as u64
    }

    fn push(&mut self, entry: &Entry) {
        let leaf = self.encode(entry);
        self.bytes.push(leaf);
    }

    fn push_bytes(&mut self, leaf: Vec<u8>) {
        Leaves::assert_fits(&leaf);
        self.bytes.push(leaf);
    }

    fn assert_fits(leaf: &[u8]) {
        assert!(
            leaf.len() <= wattle_formats::limits::LEAF_BYTES_MAX,
            "a leaf fits the tile format"
        );
    }

    fn encode(&mut self, entry: &Entry) -> Vec<u8> {
        self.buffer.clear();
        entry.encode_onto(&mut self.buffer);
        Leaves::assert_fits(&self.buffer);
        self.buffer.clone()
    }

    fn push_facts(&mut self, facts: Facts, clock: &Clock) {
        for (participant, fact) in facts {
            let blind = clock.blind(self.next_index());
            self.push(&Entry::Derived {
                participant,
                blind,
                fact,
            });
        }
    }
}

impl Ledger {
    /// Creates a ledger that contains only the genesis leaf.
    pub fn found(genesis: &Genesis) -> Ledger {
        Ledger::with_signatures(genesis, SignatureCheck::Verify)
    }

    /// Like [`Ledger::found`], with a choice of who verifies signatures.
    pub fn with_signatures(genesis: &Genesis, signatures: SignatureCheck) -> Ledger {
        let mut tree = Tree::default();
        tree.push(leaf_hash(&genesis.leaf()));
        Ledger {
            genesis: genesis.clone(),
            state: State::found(genesis),
            tree,
            signatures,
            checked: SignatureCache::default(),
            observer: RunObserver::default(),
        }
    }

    /// A ledger whose parts were read back from a snapshot.
    pub(crate) fn from_parts(
        genesis: Genesis,
        state: State,
        tree: Tree,
        signatures: SignatureCheck,
    ) -> Ledger {
        Ledger {
            genesis,
            state,
            tree,
            signatures,
            checked: SignatureCache::default(),
            observer: RunObserver::default(),
        }
    }

    /// The park's genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The state.
    pub fn state(&self) -> &State {
        &self.state
    }

    pub(crate) fn state_mut(&mut self) -> &mut State {
        &mut self.state
    }

    /// Performs an action without recording it, so that the state no longer matches the log.
    pub(crate) fn perform_unsigned(&mut self, role: Role, action: Action) -> Result<(), Rejection> {
        let body = EventBody {
            version: 0,
            author: PublicKey([0; 32]),
            sequence: 0,
            issued_at: self.state.clock().time,
            action,
        };
        let codes = self.perform(role, &body, self.size(), &mut Facts::new())?;
        codes
            .into_iter()
            .find_map(Rejection::from_code)
            .map_or(Ok(()), Err)
    }

    /// The log's Merkle tree, stored as its right edge.
    pub fn tree(&self) -> &Tree {
        &self.tree
    }

    /// Leaves in the log.
    pub fn size(&self) -> u64 {
        self.tree.size()
    }

    /// Root of the log's Merkle tree.
    pub fn root(&self) -> Hash {
        self.tree.root()
    }

    /// The checkpoint of the present size.
    pub fn checkpoint(&self) -> Checkpoint {
        Checkpoint::new(self.genesis.origin(), self.size(), self.root())
            .expect("a genesis's origin is a name and a log stays below 2^40 leaves")
    }

    /// The park's nodes.
    pub fn members(&self) -> &Members {
        self.state.registry.members()
    }

    /// The node with an id, also one that was removed.
    pub fn node(&self, id: NodeId) -> Option<&NodeRecord> {
        self.members().node(id)
    }

    /// When the next scheduled work or seal is due.
    pub fn next_due(&self) -> Timestamp {
        self.state.next_due()
    }

    /// The sequence that a key's next event must have; none for a key that is not registered.
    pub fn next_sequence(&self, key: &PublicKey) -> Option<u64> {
        self.state
            .registry
            .keys()
            .get(key)
            .map(|record| record.sequence + 1)
    }

    /// The outcome of a key's event, unless it has been pruned.
    pub fn outcome(&self, key: &PublicKey, sequence: u64) -> Option<&RecordedOutcome> {
        self.state.outcomes.get(key, sequence)
    }

    /// Admission check: whether an event could be recorded after its key's earlier events. An event
    /// that is already recorded passes, so that a retry returns the original outcome.
    pub fn judge(&self, bytes: &[u8]) -> Result<SignedEvent, Rejection> {
        self.judge_at(bytes, self.state.clock().time)
    }

    /// Like [`Ledger::judge`], but checks the hourly quota at `time` if that is after the last
    /// batch.
    pub fn judge_at(&self, bytes: &[u8], time: Timestamp) -> Result<SignedEvent, Rejection> {
        let event = self.parse_event(bytes)?;
        let body = event.body();
        match self.admit(body, time.max(self.state.clock().time)) {
            Ok(_) => {}
            Err(Rejection::WrongSequence) => {
                let next = self.next_sequence(&body.author).unwrap_or(1);
                if body.sequence > next + SEQUENCES_AHEAD_MAX {
                    return Err(Rejection::WrongSequence);
                }
            }
            Err(Rejection::SequenceUsed) => {
                self.first_outcome(body, &event.hash())?;
            }
            Err(other) => return Err(other),
        }
        if self.checked.get(bytes).is_none() {
            self.verify(&event)?;
        }
        Ok(event)
    }

    /// Like [`SignedEvent::parse`], but reuses an event that [`Ledger::check_ahead`] has verified.
    pub fn parse_event(&self, bytes: &[u8]) -> Result<SignedEvent, Rejection> {
        let known = self.checked.get(bytes).cloned();
        known.map_or_else(|| SignedEvent::parse(bytes), Ok)
    }

    /// Batch-verifies the signatures of events that are about to be admitted or applied. Valid
    /// signatures are cached. Invalid ones are rejected later, when the event is processed.
    pub fn check_ahead<'a>(&mut self, events: impl IntoIterator<Item = &'a [u8]>) {
        let parsed = events.into_iter().map(SignedEvent::parse);
        self.check_together(parsed.flatten());
    }

    fn check_together(&mut self, events: impl Iterator<Item = SignedEvent>) {
        if self.signatures == SignatureCheck::AlreadyVerified {
            return;
        }
        let keys = self.state.registry.keys();
        let open: Vec<SignedEvent> = events
            .filter(|event| self.checked.get(event.bytes()).is_none())
            .filter(|event| keys.contains(&event.body().author))
            .collect();
        self.checked.check(&self.genesis.park(), &open);
    }

    /// Replaces the signature verifier, so that nodes in one process can share their results.
    pub fn set_judge(&mut self, verifier: SignatureVerifier) {
        self.checked.verifier = verifier;
    }

    /// Caches a header's signature as valid. The caller must have signed it with this node's key.
    pub fn remember_own(&mut self, header: &SignedHeader) {
        self.checked.own_header = Some(header.clone());
    }

    /// Runs every check that decides whether an event is recorded, except signature verification.
    /// Returns the role of the signing key.
    fn admit(&self, body: &EventBody, time: Timestamp) -> Result<Role, Rejection> {
        let record = self
            .state
            .registry
            .keys()
            .get(&body.author)
            .ok_or(Rejection::UnknownKey)?;
        if body.sequence <= record.sequence {
            return Err(Rejection::SequenceUsed);
        }
        if record.revoked.is_some() {
            return Err(Rejection::KeyRevoked);
        }
        // This rejection is final, so it must not depend on `time`, which may be a node's clock.
        let now = self.state.clock().time;
        if self.state.has_expired(&body.author, record.role, now) {
            return Err(Rejection::KeyExpired);
        }
        if body.sequence != record.sequence + 1 {
            return Err(Rejection::WrongSequence);
        }
        if self.exceeds_quota(record, &body.action, time) {
            return Err(Rejection::QuotaExceeded);
        }
        Ok(record.role)
    }

    /// Whether the key has used up its event quota for the hour of `time`. Urgent actions are
    /// exempt.
    pub fn exceeds_quota(&self, record: &KeyRecord, action: &Action, time: Timestamp) -> bool {
        record.hour == hour_of(time)
            && record.hour_events >= EVENTS_PER_KEY_AND_HOUR_MAX
            && !self.state.is_urgent(record.role, action)
    }

    /// Handles a reused sequence number: returns the original outcome for a retry of the same
    /// event, and a rejection otherwise.
    fn first_outcome(&self, body: &EventBody, event: &Hash) -> Result<RecordedOutcome, Rejection> {
        let mut skipped = self.state.registry.recovery().skipped(body.author);
        if skipped.any(|(after, through)| after < body.sequence && body.sequence <= through) {
            // A restore discarded the event. This code makes all client versions sign it again.
            return Err(Rejection::WrongSequence);
        }
        match self.outcome(&body.author, body.sequence) {
            Some(recorded) if recorded.event == *event => Ok(recorded.clone()),
            Some(_) => Err(Rejection::SequenceUsed),
            None => Err(Rejection::OutcomeForgotten),
        }
    }

    fn check_header(&mut self, term: u64, signed: &SignedHeader) -> Result<(), BatchRefusal> {
        let header = signed.body();
        if header.version != 0 {
            return Err(BatchRefusal::UnknownVersion(header.version));
        }
        if header.park != self.genesis.park() {
            return Err(BatchRefusal::OtherPark(header.park));
        }

        if header.term != term {
            return Err(BatchRefusal::OtherTerm {
                signed: header.term,
                entry: term,
            });
        }
        let least = self.state.clock().term;
        if header.term < least {
            return Err(BatchRefusal::TermFalls {
                term: header.term,
                least,
            });
        }

        let least = self.state.clock().time;
        if header.time < least || header.time >= TIME_MAX {
            return Err(BatchRefusal::BadTime {
                time: header.time.0,
                least: least.0,
            });
        }

        let node = self
            .node(header.node)
            .ok_or(BatchRefusal::UnknownNode(header.node))?;
        if self.members().voter(header.node).is_none() {
            return Err(BatchRefusal::NotAVoter(header.node));
        }

        let key = node.batch;
        if self.signatures == SignatureCheck::Verify && !self.checked.check_header(signed, &key) {
            return Err(BatchRefusal::BadSignature(header.node));
        }
        Ok(())
    }

    /// Applies the data of a committed Raft entry of `term`.
    pub fn apply(&mut self, term: u64, data: &[u8]) -> Applied {
        if ChangeBatch::is_marked(data) {
            return self.apply_change(term, data);
        }
        let (header, events) = match Batch::split_borrowed(data) {
            Ok(parts) => parts,
            Err(error) => return self.refused(error.into()),
        };

        let slots: Vec<Slot> = events.into_iter().map(Slot::Event).collect();
        self.apply_slots(term, &header, &slots, &[])
            .unwrap_or_else(|refusal| self.refused(refusal))
    }

    fn refused(&self, refusal: BatchRefusal) -> Applied {
        Applied {
            first: self.size(),
            leaves: Vec::new(),
            refused: Some(refusal),
            outcomes: Vec::new(),
            sealed: None,
            changed: None,
        }
    }

    fn apply_slots(
        &mut self,
        term: u64,
        header: &SignedHeader,
        slots: &[Slot],
        recorded: &[&HashedLeaf],
    ) -> Result<Applied, BatchRefusal> {
        let slots = Vec::from_iter(slots.iter().map(|slot| match *slot {
            Slot::Event(bytes) => match self.parse_event(bytes) {
                Ok(event) => ParsedSlot::Event(event),
                Err(rejection) => ParsedSlot::Malformed(event_hash(bytes), rejection),
            },
            Slot::Dropped(hash) => ParsedSlot::Dropped(hash),
        }));

        let hashes: Vec<Hash> = slots.iter().map(ParsedSlot::hash).collect();
        if events_hash(&hashes) != header.body().events {
            return Err(BatchError::EventsDiffer.into());
        }
        self.check_header(term, header)?;

        self.check_together(slots.iter().filter_map(|slot| match slot {
            ParsedSlot::Event(event) => Some(event.clone()),
            ParsedSlot::Malformed(..) | ParsedSlot::Dropped(_) => None,
        }));
        Ok(self.apply_checked(header, &slots, recorded))
    }

    /// Applies a batch whose header is valid. Only individual events can still be rejected.
    fn apply_checked(
        &mut self,
        header: &SignedHeader,
        slots: &[ParsedSlot],
        recorded: &[&HashedLeaf],
    ) -> Applied {
        let mut leaves = Leaves::new(self.size());
        let clock = self.state.clock_mut();
        clock.time = header.body().time;
        clock.term = header.body().term;
        clock.record_signature(header.signature());

        // Reserve the header's leaf. It lists the dropped events, so it is filled in last.
        leaves.bytes.push(Vec::new());
        let settled = self.perform_due(&mut leaves);

        let mut dropped = Vec::new();
        let mut outcomes = Vec::new();
        for (place, slot) in slots.iter().enumerate() {
            let left_leaf = match slot {
                ParsedSlot::Event(event) => {
                    let (outcome, left_leaf) = self.apply_event(event, &mut leaves);
                    outcomes.push(outcome);
                    left_leaf
                }
                &ParsedSlot::Malformed(event, rejection) => {
                    let result = Err(rejection);
                    outcomes.push(EventOutcome { event, result });
                    false
                }
                ParsedSlot::Dropped(_) => false,
            };
            if !left_leaf {
                let place = u16::try_from(place).expect("a batch has at most 1,024 events");
                dropped.push(Dropped {
                    place,
                    event: slot.hash(),
                });
            }
        }

        leaves.bytes[0] = leaves.encode(&Entry::Batch {
            header: header.bytes().to_vec(),
            dropped,
        });
        let sealed = self.seal_if_due(settled, &mut leaves);
        self.close(leaves, recorded, outcomes, sealed)
    }

    /// Appends a batch's leaves to the log. A leaf that equals the recorded one reuses its hash.
    fn close(
        &mut self,
        leaves: Leaves,
        recorded: &[&HashedLeaf],
        outcomes: Vec<EventOutcome>,
        sealed: bool,
    ) -> Applied {
        let Leaves {
            first,
            bytes: leaves,
            ..
        } = leaves;
        for (index, leaf) in leaves.iter().enumerate() {
            let equal = recorded.get(index).filter(|known| known.bytes() == leaf);
            self.tree
                .push(equal.map_or_else(|| leaf_hash(leaf), |known| known.hash()));
        }
        self.state.clock_mut().leaves = self.tree.size();
        Applied {
            first,
            leaves,
            refused: None,
            outcomes,
            sealed: sealed.then(|| self.checkpoint()),
            changed: None,
        }
    }

    /// Runs the scheduled work that is due, up to the limits for one batch. Returns whether an
    /// interval was settled or a month became final.
    fn perform_due(&mut self, leaves: &mut Leaves) -> bool {
        let now = self.state.clock().time;
        self.state.billing.tick(now);
        let mut settled = false;
        let mut work = 0;
        let items = WORK_PER_BATCH_MAX.div_ceil(self.state.work_per_item().max(1));
        let mut run = FinalRun::new(items as u64);
        for _ in 0..DUE_PER_BATCH_MAX {
            let Some(due) = self.state.due() else {
                break;
            };
            let mut facts = Facts::new();
            match self
                .state
                .perform_due(due, &mut run, &mut self.observer, &mut facts)
            {
                DueOutcome::Done => {}
                DueOutcome::Settled => settled = true,
                DueOutcome::Prepared => work = WORK_PER_BATCH_MAX,
            }
            self.push_facts(facts, leaves);
            work += self.state.work_per_item();
            if work >= WORK_PER_BATCH_MAX {
                break;
            }
        }
        settled
    }

    fn push_facts(&mut self, facts: Facts, leaves: &mut Leaves) {
        if facts.is_empty() {
            return;
        }
        let clock = self.state.clock_mut();
        clock.unsealed = true;
        leaves.push_facts(facts, clock);
    }

    /// Applies one event. Returns its outcome, and whether it was recorded in a leaf.
    fn apply_event(&mut self, event: &SignedEvent, leaves: &mut Leaves) -> (EventOutcome, bool) {
        let without_leaf = |event, result| (EventOutcome { event, result }, false);
        let body = event.body();
        let role = match self.admit_signed(event) {
            Ok(role) => role,
            Err(Rejection::SequenceUsed) => {
                return without_leaf(event.hash(), self.first_outcome(body, &event.hash()));
            }
            Err(refusal) => return without_leaf(event.hash(), Err(refusal)),
        };

        // From here on the event is recorded, even if its action is rejected.
        let leaf = leaves.next_index();
        let clock = self.state.clock_mut();
        clock.record_signature(event.signature());
        clock.unsealed = true;
        self.advance_sequence(body);

        let mut facts = Facts::new();
        let outcome = match self.perform(role, body, leaf, &mut facts) {
            Ok(outcome) => outcome,
            Err(refusal) => vec![refusal.code()],
        };
        leaves.push_bytes(Entry::encode_event(event, &outcome));
        self.push_facts(facts, leaves);

        let recorded = RecordedOutcome {
            event: event.hash(),
            leaf,
            outcome,
        };
        let outcomes = &mut self.state.outcomes;
        outcomes.record(body.author, body.sequence, recorded.clone());

        let outcome = EventOutcome {
            event: event.hash(),
            result: Ok(recorded),
        };
        (outcome, true)
    }

    fn admit_signed(&mut self, event: &SignedEvent) -> Result<Role, Rejection> {
        let is_verified = self.checked.take(event);
        let role = self.admit(event.body(), self.state.clock().time)?;
        if self.signatures == SignatureCheck::Verify && !is_verified {
            self.verify(event)?;
        }
        Ok(role)
    }

    fn verify(&self, event: &SignedEvent) -> Result<(), Rejection> {
        let message = event.message(&self.genesis.park());
        let verifier = &self.checked.verifier;
        let verdict = verifier.verify(&event.body().author, &message, event.signature());
        verdict.map_err(|_| Rejection::BadSignature)
    }

    fn advance_sequence(&mut self, body: &EventBody) {
        let hour = hour_of(self.state.clock().time);
        let record = self
            .state
            .registry
            .key_mut(&body.author)
            .expect("an admitted key is registered");
        record.sequence = body.sequence;
        if record.hour != hour {
            record.hour = hour;
            record.hour_events = 0;
        }
        record.hour_events += 1;
    }

    /// Seals if the batch settled an interval, or if something was recorded and a minute has passed
    /// since the last seal. The state machine decides this, so a leader cannot withhold a seal.
    fn seal_if_due(&mut self, settled: bool, leaves: &mut Leaves) -> bool {
        let clock = self.state.clock();
        let due = settled || clock.seal_due().is_some_and(|at| clock.time >= at);
        if due {
            self.seal(leaves);
        }
        due
    }

    fn seal(&mut self, leaves: &mut Leaves) {
        let clock = self.state.clock_mut();
        clock.sealed_at = clock.time;
        clock.unsealed = false;
        clock.leaves = leaves.next_index();
        let state_root = self.state.root();
        leaves.push(&Entry::Seal { state_root });
    }
}

fn hour_of(time: Timestamp) -> u64 {
    time.0 / 3_600_000
}
