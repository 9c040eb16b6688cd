//! An in-process park: the real ledger with signed events and batches, one node without a network,
//! and a manually advanced clock.

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, OrderId};
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::settlement::{Account, PostingKind};
use wattle_market::units::Money;
use wattle_state::ledger::Ledger;
use wattle_testkit::Driver;
use wattle_verify::claim::Report;
use wattle_verify::verify;

use crate::harness::export::Files;
use crate::harness::keyring::Keyring;
use crate::harness::record::{NODE, Recording};

/// A batch after this delay seals whatever was recorded.
const SEAL_AFTER_MS: u64 = 60_000;

/// A fact with its place in the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LoggedFact {
    /// Index of its leaf.
    pub leaf: u64,
    /// The participant it concerns, or `None` for the whole park.
    pub participant: Option<ParticipantId>,
    /// What it says.
    pub fact: Fact,
}

/// A ledger with its authors' sequence numbers and all facts that it has derived.
#[derive(Clone)]
pub struct SoloPark {
    keyring: Keyring,
    driver: Driver,
    facts: Vec<LoggedFact>,
    /// The number of leaves whose facts are collected.
    collected: usize,
}

impl SoloPark {
    /// A founded park whose only node has the keyring's keys.
    #[must_use]
    pub fn found(keyring: Keyring, genesis: &Genesis, now: Timestamp) -> Self {
        let mut driver = Driver::from_genesis(genesis, keyring.leader(NODE));
        driver.now = now;
        Self {
            keyring,
            driver,
            facts: Vec::new(),
            collected: 0,
        }
    }

    /// The ledger.
    #[must_use]
    pub fn ledger(&self) -> &Ledger {
        &self.driver.ledger
    }

    /// Park time.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.driver.now
    }

    /// All facts so far, in the order of the log.
    #[must_use]
    pub fn facts(&self) -> &[LoggedFact] {
        &self.facts
    }

    /// All leaves so far.
    #[must_use]
    pub fn leaves(&self) -> &[Vec<u8>] {
        &self.driver.leaves
    }

    /// Signs one action and commits it in its own batch. Returns the ID that its first order would
    /// have, and an outcome code for each item.
    ///
    /// # Errors
    /// The rejection of an event that produced no leaf.
    pub fn submit(
        &mut self,
        key: &SigningKey,
        action: Action,
    ) -> Result<(OrderId, Vec<u16>), Rejection> {
        let author = key.public();
        let sequence = self.ledger().next_sequence(&author).unwrap_or(1);
        let result = self.driver.submit(key, action);
        self.collect_facts();
        Ok((
            OrderId {
                key: author,
                sequence,
                item: 0,
            },
            result?.outcome,
        ))
    }

    /// Lets park time pass, with a batch whenever something is due. Time does not go back.
    pub fn advance_to(&mut self, time: Timestamp) {
        self.driver.advance_to(time);
        self.collect_facts();
    }

    /// Lets time pass until an interval is final. Under the billing rules, the treasurer approves
    /// each month up to that interval's.
    pub(crate) fn finalize(&mut self, interval: DeliveryInterval, treasurer: &SigningKey) {
        self.driver.finalize(interval, treasurer);
        self.collect_facts();
    }

    fn collect_facts(&mut self) {
        for (leaf, bytes) in (0..).zip(&self.driver.leaves).skip(self.collected) {
            let entry = Entry::decode(bytes).expect("the ledger's own leaves decode");
            if let Entry::Derived {
                participant, fact, ..
            } = entry
            {
                self.facts.push(LoggedFact {
                    leaf,
                    participant,
                    fact,
                });
            }
        }
        self.collected = self.driver.leaves.len();
    }

    /// Seals the log a minute later, and returns the recording.
    pub fn recording(&mut self) -> Recording {
        self.driver.now = self.now().plus_millis(SEAL_AFTER_MS);
        self.driver.batch(Vec::new());
        self.collect_facts();
        let seal = self.driver.seals.last();
        let (sealed, at) = seal.map_or((0, self.now()), |seal| (seal.size as usize, seal.time));
        Recording {
            keyring: self.keyring.clone(),
            genesis: self.ledger().genesis().clone(),
            leaves: self.leaves()[..sealed].to_vec(),
            sealed_at: at,
        }
    }

    /// Verifies the park's log so far.
    pub(crate) fn verified(&mut self) -> Report {
        let recording = self.recording();
        let policy = recording.genesis().policy();
        verify(&Files(recording.files()), &policy, &mut |_| {})
    }
}

/// The postings of a fact about an interval, and whether they are a final run's.
pub(crate) fn postings(fact: &Fact) -> Vec<(bool, Account, PostingKind, Money)> {
    match fact {
        Fact::PointSettled {
            point, postings, ..
        }
        | Fact::PointAdjusted {
            point, postings, ..
        } => {
            let is_adjusted = matches!(fact, Fact::PointAdjusted { .. });
            let posting = |(kind, amount): &(PostingKind, Money)| {
                (is_adjusted, Account::Point(*point), *kind, *amount)
            };
            postings.iter().map(posting).collect()
        }
        Fact::IntervalSettled { postings, .. } | Fact::IntervalAdjusted { postings, .. } => {
            let is_adjusted = matches!(fact, Fact::IntervalAdjusted { .. });
            let posting = |(account, kind, amount): &(Account, PostingKind, Money)| {
                (is_adjusted, *account, *kind, *amount)
            };
            postings.iter().map(posting).collect()
        }
        _ => Vec::new(),
    }
}
