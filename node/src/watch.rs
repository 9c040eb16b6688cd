//! What the operator is told of events: lines of the log, each thing once, and what `/metrics` says
//! of the market. Conditions that need the operator are faults, which the API lists and logs.
//!
//! The ledger and the replica tell nobody anything. The node's loop shows the watch each leaf that
//! is appended and each alarm, and once a second the node as a whole. It is not shown what a start
//! replays.

mod alarm;
mod clock;
mod compat;
mod leadership;
mod market;
mod pace;

pub use compat::disk;
pub use market::{Cleared, Figures};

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

/// What has happened longer ago is not told: a node that was away for long does not write months
/// of lines when it catches up. In milliseconds of park time.
const NEWS_MS: i64 = 24 * 3_600_000;

/// What is told of a node whose `wal/` was put back.
const FORGOTTEN: &str = "this node's wal/ is an old copy that is missing data it signed or \
     stored; remove the node from the park and add it under a new id (docs/guides/operator/cluster.md, Replace a \
     dead node)";
/// So the replica's guard speaks of a leader who knows of more in this node's log than is there.
const SHORT_LOG: &str = "restored from a copy";

/// All that the operator is told of, and what was told so far.
#[derive(Debug)]
pub struct Watch {
    market: Market,
    leadership: Leadership,
    offset: Offset,
    alarms: Alarms,
    has_forgotten: bool,
}

impl Watch {
    /// Of a park whose clocks are so many minutes ahead of UTC, at a node whose park time runs so
    /// many times as fast as real time.
    pub(crate) fn new(utc_offset_minutes: i16, speed: u32) -> Watch {
        Watch {
            market: Market::new(utc_offset_minutes),
            leadership: Leadership::default(),
            offset: Offset::new(speed),
            alarms: Alarms::default(),
            has_forgotten: false,
        }
    }

    /// Intervals that cleared before this process listens, in order.
    pub(crate) fn remember(&mut self, earlier: &[ClearedInterval]) {
        self.market.remember(earlier);
    }

    /// A leaf that is appended.
    pub(crate) fn hear(&mut self, entry: &Entry, now: Timestamp) {
        match entry {
            Entry::Batch { header, .. } => {
                self.market.end_batch();
                let age = market::age_ms(header, now);
                self.offset.hear(age);
                self.market.begin_batch(age <= NEWS_MS);
            }
            Entry::Derived { fact, .. } => self.market.hear(fact),
            _ => {}
        }
    }

    /// The leaves that were shown end with a batch.
    pub(crate) fn end_batch(&mut self) {
        self.market.end_batch();
    }

    /// An alarm of the replica.
    pub(crate) fn alarm(&mut self, alarm: &Alarm) {
        if let Alarm::PeerMessageRefused { reason, .. } = alarm {
            self.has_forgotten |= reason.contains(SHORT_LOG);
        }
        self.alarms.tell(alarm, Instant::now());
    }

    /// What to do if the node has forgotten what it said; as long as it runs.
    pub fn advice_on_memory(&self) -> Option<&'static str> {
        self.has_forgotten.then_some(FORGOTTEN)
    }

    /// Somebody whom the network does not let in has called with this key.
    pub(crate) fn stranger(&mut self, key: &PublicKey, members: &Members) {
        self.alarms.stranger(key, members, Instant::now());
    }

    /// Looks at the node as a whole, about once a second.
    pub(crate) fn look(&mut self, replica: &Replica) {
        let at = Instant::now();
        self.leadership.look(replica.term(), replica.leader(), at);
        self.offset.look(at);
        if replica.is_ready() {
            self.market.look(replica.ledger().state());
        }
    }

    /// What the market came to.
    pub fn market(&self) -> &Figures {
        self.market.figures()
    }

    /// By how many milliseconds of real time the node's clock is ahead of the log's; below zero:
    /// behind it. None before enough was heard.
    pub fn clock_ahead_ms(&self) -> Option<i64> {
        self.offset.ahead_ms()
    }

    /// The same, as long as it is more than it may be.
    pub fn clock_off_ms(&self) -> Option<i64> {
        self.offset.off_ms()
    }
}
