//! Park time as recorded in the log.

use crate::rows::table::Table;
use bincode::{Decode, Encode};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::Signature;
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// Prefix of a blind's preimage.
pub(crate) const BLIND_DOMAIN: &[u8] = b"wattle/blind/v0\n";
/// A batch time at or beyond this is refused: no interval's arithmetic can overflow below it.
pub(crate) const TIME_MAX: Timestamp = Timestamp(1 << 50);

/// The one row of the clock table.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Clock {
    /// The time of the last batch. It never decreases.
    pub time: Timestamp,
    /// The Raft term of the last batch. It never decreases.
    pub term: u64,
    /// The next interval whose gate closes.
    pub next_gate: DeliveryInterval,
    /// The next interval to be settled.
    pub next_settlement: DeliveryInterval,
    /// Time of the last batch that sealed.
    pub sealed_at: Timestamp,
    /// Whether anything was recorded since the last seal.
    pub unsealed: bool,
    /// Leaves in the log.
    pub leaves: u64,
    /// Running hash of all recorded signatures, from which blinds are drawn.
    pub signatures: Hash,
}

/// A scheduled task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    /// The gate of an interval closes.
    Gate(DeliveryInterval),
    /// An interval is settled.
    Settlement(DeliveryInterval),
    /// The day-ahead auction for the local day that begins with this interval.
    Joint(DeliveryInterval),
    /// An interval's final settlement.
    Final(DeliveryInterval),
    /// The certificates generated in an interval expire.
    Expiry(DeliveryInterval),
}

impl Clock {
    pub(crate) fn found(genesis: &Genesis) -> Clock {
        let first = genesis.body().first_interval;
        let mut clock = Clock {
            time: Timestamp(0),
            term: 0,
            next_gate: first,
            next_settlement: first,
            sealed_at: Timestamp(0),
            unsealed: true,
            leaves: 1,
            signatures: Hash::ZERO,
        };
        let signature = genesis
            .signed()
            .last_chunk::<64>()
            .expect("a genesis ends in a signature");
        clock.record_signature(&Signature(*signature));
        clock
    }

    /// Adds a recorded signature to the running hash.
    pub(crate) fn record_signature(&mut self, signature: &Signature) {
        self.signatures = sha256(&[&self.signatures.0, &signature.0]);
    }

    /// The blind of the derived leaf with this index.
    pub fn blind(&self, leaf: u64) -> Hash {
        sha256(&[BLIND_DOMAIN, &self.signatures.0, &leaf.to_le_bytes()])
    }

    /// The next gate and the next settlement, which every park has.
    pub(crate) fn upcoming(&self) -> [(Timestamp, Due); 2] {
        let gate = self.next_gate;
        let settlement = self.next_settlement;
        [
            (gate.gate_closure(), Due::Gate(gate)),
            (settlement.settlement_due(), Due::Settlement(settlement)),
        ]
    }

    /// When the next seal is due, if there is anything to seal.
    pub(crate) fn seal_due(&self) -> Option<Timestamp> {
        let due = self.sealed_at.plus_millis(SEAL_INTERVAL_MS);
        self.unsealed.then_some(due)
    }

    /// Whether a gate of this interval is still open at the time of the last batch.
    pub fn is_gate_open(&self, interval: DeliveryInterval) -> bool {
        interval >= self.next_gate && self.time < interval.gate_closure()
    }

    /// Rejects an interval whose gate has closed.
    pub(crate) fn check_gate(&self, interval: DeliveryInterval) -> Result<(), Rejection> {
        if self.is_gate_open(interval) {
            Ok(())
        } else {
            Err(Rejection::GateClosed)
        }
    }

    /// Checks that a rule set can start at `from`. Its gate must be open, and so must that of
    /// `given`, the start already scheduled, if any.
    pub(crate) fn check_activation(
        &self,
        from: DeliveryInterval,
        given: Option<DeliveryInterval>,
    ) -> Result<(), Rejection> {
        self.check_gate(from)?;
        if given.is_none_or(|given| self.is_gate_open(given)) {
            Ok(())
        } else {
            Err(Rejection::RulesActive)
        }
    }
}

/// The clock's one row.
pub(crate) fn row(clock: &Table<(), Clock>) -> &Clock {
    clock
        .get(&())
        .expect("the clock has had its row since the genesis")
}

/// The earliest task due at or before `time`. The first one listed wins a tie.
pub(crate) fn earliest(
    upcoming: impl Iterator<Item = (Timestamp, Due)>,
    time: Timestamp,
) -> Option<(Timestamp, Due)> {
    let due = upcoming.filter(|(at, _)| *at <= time);
    due.min_by_key(|(at, _)| *at)
}
