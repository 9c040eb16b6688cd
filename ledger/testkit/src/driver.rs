//! A ledger with its log, its clock and the sequence numbers of its authors.

use std::collections::BTreeMap;

use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::{Action, EVENT_VERSION, EventBody, SignedEvent};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::limits::LOCK_MS;
use wattle_formats::registration::{Participant, ParticipantId, RuleSet};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::invoice::MonthPrices;
use wattle_market::units::Money;
use wattle_state::ledger::{Applied, Ledger};
use wattle_state::outcomes::RecordedOutcome;

use crate::Node;

/// The rule sets of a new park, in activation order.
pub const DEFAULT_RULES: [RuleSet; 5] = [
    RuleSet::FinalRuns,
    RuleSet::Fairness,
    RuleSet::MonthClose,
    RuleSet::Billing,
    RuleSet::Leases,
];
/// The landlord's account in a park with the default rules.
pub const OPERATOR: ParticipantId = ParticipantId(0);

const DAY_MS: u64 = 86_400_000;

/// A point up to which the log is sealed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Seal {
    /// The number of leaves.
    pub size: u64,
    /// The time of its batch.
    pub time: Timestamp,
}

/// A park with one node.
#[derive(Debug, Clone)]
pub struct Driver {
    /// The ledger.
    pub ledger: Ledger,
    /// Its leaves. A long run may take them away as it goes.
    pub leaves: Vec<Vec<u8>>,
    /// Its seals.
    pub seals: Vec<Seal>,
    /// If this is set, it receives a copy of the ledger at each seal.
    pub sealed_ledgers: Option<Vec<Ledger>>,
    /// The time of the next event and batch.
    pub now: Timestamp,
    /// The node that signs the batches.
    pub node: Node,
    /// The last sequence number that each author has signed here.
    sequences: BTreeMap<PublicKey, u64>,
}

impl Driver {
    /// Founds a park as `wattle park init` and `registrar start` do: with the default rules from
    /// its first interval, 13% VAT, and no demand charge or fee.
    /// `optional` adds founding rule sets.
    ///
    /// # Panics
    /// If the genesis is invalid.
    pub fn found(
        body: &GenesisBody,
        optional: &[RuleSet],
        registrar: &SigningKey,
        node: Node,
    ) -> Driver {
        let (founding, later) = DEFAULT_RULES.split_at(2);
        let mut rules = [founding, optional].concat();
        rules.sort();
        let genesis = Genesis::sign(body, &rules, None, registrar).expect("the genesis is valid");
        let mut driver = Driver::from_genesis(&genesis, node);

        let from = body.first_interval;
        let prices = MonthPrices {
            demand: 0,
            fee: Money::ZERO,
            vat_basis_points: 1_300,
        };
        let setup = [
            Action::RegisterParticipant(Participant {
                id: OPERATOR,
                name: "park-operator".to_owned(),
            }),
            Action::SetMonthClose {
                from,
                terms: MonthCloseTerms {
                    prices,
                    residue_owner: OPERATOR,
                },
            },
        ];

        let activations = later
            .iter()
            .map(|&rules| Action::ActivateRules { rules, from });
        let events = setup
            .into_iter()
            .chain(activations)
            .map(|action| driver.sign(registrar, action))
            .collect();
        for outcome in driver.batch(events).outcomes {
            assert_eq!(
                outcome.result.map(|it| it.outcome),
                Ok(vec![0]),
                "the setup is accepted"
            );
        }
        driver
    }

    /// A park with only the rules that its genesis names, ten minutes before its first gate.
    pub fn from_genesis(genesis: &Genesis, node: Node) -> Driver {
        let now = genesis
            .body()
            .first_interval
            .gate_closure()
            .minus_millis(600_000);
        Driver {
            leaves: vec![genesis.leaf()],
            ..Driver::resume(Ledger::found(genesis), node, now)
        }
    }

    /// Continues a ledger, without its earlier leaves.
    pub fn resume(ledger: Ledger, node: Node, now: Timestamp) -> Driver {
        Driver {
            ledger,
            leaves: Vec::new(),
            seals: Vec::new(),
            sealed_ledgers: None,
            now,
            node,
            sequences: BTreeMap::new(),
        }
    }

    /// Signs an action as its author's next event.
    pub fn sign(&mut self, key: &SigningKey, action: Action) -> Vec<u8> {
        let author = key.public();
        let next = self.sequences.get(&author).map(|last| last + 1);
        let sequence = next
            .or_else(|| self.ledger.next_sequence(&author))
            .unwrap_or(1);
        self.sequences.insert(author, sequence);
        self.sign_with_sequence(key, sequence, action)
    }

    /// Signs an action with any sequence number.
    pub fn sign_with_sequence(&self, key: &SigningKey, sequence: u64, action: Action) -> Vec<u8> {
        let body = EventBody {
            version: EVENT_VERSION,
            author: key.public(),
            sequence,
            issued_at: self.now,
            action,
        };
        SignedEvent::sign(&self.ledger.genesis().park(), &body, key)
            .bytes()
            .to_vec()
    }

    /// The bytes of the node's next batch, which is not applied.
    pub fn propose(&self, events: Vec<Vec<u8>>) -> Vec<u8> {
        self.node
            .batch(self.ledger.genesis().park(), self.now, events)
            .encode()
    }

    /// Applies any bytes as a committed Raft entry. The ledger may refuse them.
    pub fn apply(&mut self, entry: &[u8]) -> Applied {
        let applied = self.ledger.apply(1, entry);
        let time = self.now;
        self.leaves.extend(applied.leaves.iter().cloned());
        self.seals
            .extend(applied.sealed.iter().map(|checkpoint| Seal {
                size: checkpoint.size(),
                time,
            }));
        if let Some(ledgers) = self
            .sealed_ledgers
            .as_mut()
            .filter(|_| applied.sealed.is_some())
        {
            ledgers.push(self.ledger.clone());
        }
        applied
    }

    /// Commits a batch.
    ///
    /// # Panics
    /// If the ledger refuses the batch as a whole.
    pub fn batch(&mut self, events: Vec<Vec<u8>>) -> Applied {
        let applied = self.apply(&self.propose(events));
        assert_eq!(applied.refused, None, "the batch is valid");
        applied
    }

    /// Signs an action and commits it in a batch of its own.
    ///
    /// # Errors
    /// The rejection of an event that left no leaf. Its sequence number is used again.
    pub fn submit(
        &mut self,
        key: &SigningKey,
        action: Action,
    ) -> Result<RecordedOutcome, Rejection> {
        let event = self.sign(key, action);
        let result = self.batch(vec![event]).outcomes.remove(0).result;
        if result.is_err() {
            self.sequences.remove(&key.public());
        }
        result
    }

    /// Lets time pass, with a batch whenever something is due. Time does not go back.
    pub fn advance_to(&mut self, time: Timestamp) {
        while self.ledger.next_due() <= time {
            self.now = self.now.max(self.ledger.next_due());
            self.batch(Vec::new());
        }
        self.now = self.now.max(time);
    }

    /// Sets the clock forward at once, as after an outage, and works off what is due.
    pub fn jump_to(&mut self, time: Timestamp) {
        self.now = self.now.max(time);
        self.advance_to(self.now);
    }

    /// Lets a long time pass with few batches: one a day, and as many as the backlog needs.
    pub fn skip_to(&mut self, time: Timestamp) {
        while self.now < time || self.ledger.next_due() <= time {
            // Nothing new becomes due while there is a backlog.
            if self.ledger.next_due() > self.now {
                self.now = time.min(self.now.plus_millis(DAY_MS));
            }
            self.batch(Vec::new());
        }
    }

    /// Lets time pass until an interval is final. Under the billing rules, the treasurer approves
    /// each month up to that interval's.
    pub fn finalize(&mut self, interval: DeliveryInterval, treasurer: &SigningKey) {
        let offset = self.ledger.genesis().body().utc_offset_minutes;
        self.skip_to(interval.final_run_due(offset));
        let wanted = LocalMonth::of(interval, offset);
        let oldest = self.ledger.state().oldest_open_month();
        for month in (oldest.map_or(u32::MAX, |oldest| oldest.0)..=wanted.0).map(LocalMonth) {
            // A month that is already locked closes without this approval.
            let _ = self.submit(treasurer, Action::ApproveMonth { month });
            self.skip_to(self.now.plus_millis(LOCK_MS));
        }
    }
}
