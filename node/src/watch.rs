//! Logs events for the operator, once each, and collects the market figures for `/metrics`.
//! Conditions that need the operator are faults, which the API lists and logs.
//!
//! The ledger and the replica do no logging. The event loop passes in each appended leaf and each
//! alarm, and the replica once a second. Leaves replayed at startup are not passed in.

mod alarm;
mod clock;
mod leadership;
mod market;
mod pace;

pub use market::Figures;

use alarm::Alarms;
use clock::Offset;
use leadership::Leadership;
use market::Market;
use std::time::Instant;
use wattle_client::api::ClearedInterval;
use wattle_formats::entry::Entry;
use wattle_formats::keys::PublicKey;
use wattle_market::interval::Timestamp;
use wattle_replica::output::Alarm;
use wattle_replica::replica::Replica;
use wattle_state::registry::members::Members;

/// Older events are not logged, so that a node catching up after a long absence does not write
/// months of messages. In milliseconds of park time.
const EVENT_AGE_MAX_MS: i64 = 24 * 3_600_000;

/// The advice for a node whose `wal/` was restored from an old copy.
const STALE_WAL_ADVICE: &str = "this node's wal/ is an old copy that is missing data it signed or \
     stored; remove the node from the park and add it under a new id (docs/guides/operator/cluster.md, Replace a \
     dead node)";
/// Part of the guard's rejection reason when the leader knows of entries that this node has lost.
const SHORT_LOG: &str = "restored from a copy";

/// The monitoring state, including what has already been logged.
#[derive(Debug)]
pub struct Watch {
    market: Market,
    leadership: Leadership,
    offset: Offset,
    alarms: Alarms,
    has_forgotten: bool,
}

impl Watch {
    /// Creates the state for a park with this UTC offset and clock speed.
    pub(crate) fn new(utc_offset_minutes: i16, speed: u32) -> Watch {
        Watch {
            market: Market::new(utc_offset_minutes),
            leadership: Leadership::default(),
            offset: Offset::new(speed),
            alarms: Alarms::default(),
            has_forgotten: false,
        }
    }

    /// Loads the intervals that cleared before startup, in order.
    pub(crate) fn remember(&mut self, earlier: &[ClearedInterval]) {
        self.market.remember(earlier);
    }

    /// Observes an appended leaf.
    pub(crate) fn observe_entry(&mut self, entry: &Entry, now: Timestamp) {
        match entry {
            Entry::Batch { header, .. } => {
                self.market.end_batch();
                let age = market::age_ms(header, now);
                self.offset.observe_batch(age);
                self.market.begin_batch(age <= EVENT_AGE_MAX_MS);
            }
            Entry::Derived { fact, .. } => self.market.observe_fact(fact),
            _ => {}
        }
    }

    /// Marks the end of a batch.
    pub(crate) fn end_batch(&mut self) {
        self.market.end_batch();
    }

    /// An alarm of the replica.
    pub(crate) fn alarm(&mut self, alarm: &Alarm) {
        if let Alarm::PeerMessageRefused { reason, .. } = alarm {
            self.has_forgotten |= reason.contains(SHORT_LOG);
        }
        self.alarms.log_alarm(alarm, Instant::now());
    }

    /// The advice for a node that has lost durable data. Once set, it stays until the node stops.
    pub(crate) fn advice_on_memory(&self) -> Option<&'static str> {
        self.has_forgotten.then_some(STALE_WAL_ADVICE)
    }

    /// Observes a connection from an unknown peer with this key.
    pub(crate) fn on_unknown_peer(&mut self, key: &PublicKey, members: &Members) {
        self.alarms.warn_if_removed(key, members, Instant::now());
    }

    /// Checks the replica. Call it about once a second.
    pub(crate) fn check_replica(&mut self, replica: &Replica) {
        let at = Instant::now();
        self.leadership
            .observe_leader(replica.term(), replica.leader(), at);
        self.offset.update_estimate(at);
        if replica.is_ready() {
            self.market.recount_held(replica.ledger().state());
        }
    }

    /// The latest market figures.
    pub fn market(&self) -> &Figures {
        &self.market.figures
    }

    /// How far the node's clock is ahead of the log's, in milliseconds of real time; negative if it
    /// is behind. `None` until enough batches have arrived.
    pub(crate) fn clock_ahead_ms(&self) -> Option<i64> {
        self.offset.ahead_ms()
    }

    /// The same offset, while it exceeds the limit.
    pub(crate) fn clock_off_ms(&self) -> Option<i64> {
        self.offset.off_ms()
    }
}
