//! A small park to which arbitrary actions are applied.
//!
//! The input is a sequence of steps. A first byte of 128 or more advances time by that value minus
//! 127 minutes. A smaller one is an index into [`AUTHORS`], followed by a length (`u16`,
//! little-endian) and an encoded action. Undecodable and truncated actions are skipped. Event
//! signatures are not checked, because a fuzzer cannot forge them, but proofs within actions are.

use std::sync::OnceLock;
use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, EventBody, SignedEvent};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{
    CarbonFactor, Meter, MeterId, MeterKind, Metering, NodeId, Participant, ParticipantId, Point,
    Role, TariffId,
};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_testkit::{Driver, Node};

/// 2026-07-31 12:00 in Shanghai: a month ends soon.
pub const FIRST: DeliveryInterval = DeliveryInterval(1_980_928 + 30 * 96 + 48);

/// The authors' key seeds: the registrar, the treasurer, two tenants, each tenant's load and
/// generation meters, and an unregistered key.
pub const AUTHORS: [u8; 9] = [1, 2, 10, 11, 20, 21, 22, 23, 30];

/// Further steps are ignored, so that every run ends.
const STEPS_MAX: usize = 64;
/// The limit on batches of overdue work each time the clock advances in a forged state.
const BATCHES_MAX: u32 = 24;

/// The key of a seed.
pub fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

/// The park's one node.
pub(crate) fn node() -> Node {
    Node::new(NodeId(1), [42, 43, 44].map(key))
}

/// The genesis of the park.
pub fn genesis() -> Genesis {
    let public = |seed| key(seed).public();
    let body = GenesisBody {
        version: 0,
        name: "fuzzed".to_owned(),
        utc_offset_minutes: 480,
        first_interval: FIRST,
        registrar: public(1),
        treasurer: public(2),
        regulator: public(3),
        nodes: vec![NodeRecord {
            id: NodeId(1),
            building: BuildingId(1),
            transport: public(41),
            log: public(42),
            cosigner: public(43),
            batch: public(44),
            receipt: public(45),
        }],
        terms: ParkTerms {
            feed_in: Price(400_000),
            export: Price(300_000),
            wheeling: Price(50_000),
        },
        tariffs: vec![(TariffId(1), Tariff::uniform(Price(800_000)))],
        factor: CarbonFactor {
            name: "a factor".to_owned(),
            year: 2022,
            milligrams_per_kwh: 420_000,
            source: "a source".to_owned(),
        },
    };
    Genesis::sign(&body, &[], None, &key(1)).expect("the park is sound")
}

/// The actions that set up the park's tenants, with their authors' key seeds.
pub fn founding() -> Vec<(u8, Action)> {
    let mut actions = Vec::new();
    for tenant in [1u8, 2] {
        let id = u32::from(tenant);
        let participant = Participant {
            id: ParticipantId(id),
            name: format!("tenant {tenant}"),
        };
        let point = Point {
            id: PointId(id),
            participant: ParticipantId(id),
            building: BuildingId(u16::from(tenant)),
            tariff: TariffId(1),
            generation_w: 100_000,
            connection_w: 200_000,
            metering: Metering::LoadMeter,
            from: FIRST,
        };
        actions.push((1, Action::RegisterParticipant(participant)));
        actions.push((
            1,
            Action::AddKey {
                key: key(9 + tenant).public(),
                role: Role::Tenant(ParticipantId(id)),
            },
        ));
        actions.push((1, Action::RegisterPoint(point)));
        for (place, kind) in [MeterKind::Load, MeterKind::Generation]
            .into_iter()
            .enumerate()
        {
            let number = (tenant - 1) * 2 + place as u8;
            let meter = Meter {
                id: MeterId(u32::from(number) + 1),
                point: PointId(id),
                kind,
                key: key(20 + number).public(),
                from: FIRST,
                register: WattHours(0),
                rated_w: 200_000,
            };
            actions.push((1, Action::RegisterMeter(meter)));
        }
        let deposit = Action::Deposit {
            participant: ParticipantId(id),
            amount: Money(1_000_000_000_000),
            reference: "opening".to_owned(),
        };
        actions.push((2, deposit));
    }
    actions
}

/// A park as it runs.
#[derive(Debug, Clone)]
struct Running {
    driver: Driver,
    /// Whether its state was reached by a log, rather than forged.
    honest: bool,
}

impl Running {
    fn populated_park() -> &'static Running {
        static POPULATED_PARK: OnceLock<Running> = OnceLock::new();
        POPULATED_PARK.get_or_init(|| {
            let ledger = Ledger::with_signatures(&genesis(), SignatureCheck::AlreadyVerified);
            let now = FIRST.gate_closure().minus_millis(600_000);
            let mut running = Running {
                driver: Driver::resume(ledger, node(), now),
                honest: true,
            };
            for (seed, action) in founding() {
                let codes = running.perform(key(seed).public(), action);
                assert_eq!(codes, [0], "the park is peopled");
            }
            running
        })
    }

    /// Applies an action by `author` in its own batch, and checks the result.
    fn perform(&mut self, author: PublicKey, action: Action) -> Vec<u16> {
        let body = EventBody {
            version: 0,
            author,
            sequence: self.driver.ledger.next_sequence(&author).unwrap_or(1),
            issued_at: self.driver.now,
            action,
        };
        let mut bytes = codec::encode(&body);
        bytes.extend_from_slice(&[0; 64]);
        if SignedEvent::parse(&bytes).is_err() {
            return Vec::new();
        }
        self.batch(vec![bytes])
    }

    fn batch(&mut self, events: Vec<Vec<u8>>) -> Vec<u16> {
        let applied = self.driver.apply(&self.driver.propose(events));
        self.driver.leaves.clear();
        let is_applied = applied.refused.is_none();
        assert!(
            is_applied || !self.honest,
            "an honest leader's batch is applied: {:?}",
            applied.refused
        );
        for leaf in &applied.leaves {
            let entry = Entry::decode(leaf).expect("a leaf is an entry");
            assert_eq!(entry.encode(), *leaf, "a leaf has one encoding");
        }
        if self.honest {
            self.check_money();
        }
        let outcome = applied.outcomes.into_iter().next();
        let codes = outcome
            .and_then(|outcome| outcome.result.ok())
            .map_or(Vec::new(), |recorded| recorded.outcome);
        for code in codes.iter().filter(|code| **code != 0) {
            assert!(
                Rejection::from_code(*code).is_some(),
                "code {code} is listed"
            );
        }
        codes
    }

    /// Balances sum to zero, and nothing is released that was not reserved.
    fn check_money(&self) {
        let accounts = self.driver.ledger.state().accounts.iter();
        let mut sum = 0;
        for (id, account) in accounts {
            sum += i128::from(account.balance.0);
            assert!(
                account.reserved.0 >= 0,
                "{id:?} has reserved less than nothing"
            );
        }
        assert_eq!(sum, 0, "money is neither made nor lost");
    }

    fn pass(&mut self, minutes: u64) {
        self.driver.now = self.driver.now.plus_millis(minutes * 60_000);
        self.batch(Vec::new());
        // Each batch performs a bounded amount of scheduled work. In a forged state, the backlog
        // may never end.
        let mut left = BATCHES_MAX;
        while self.driver.ledger.next_due() <= self.driver.now && (self.honest || left > 0) {
            self.batch(Vec::new());
            left -= u32::from(!self.honest);
        }
    }

    fn steps(&mut self, bytes: &[u8]) -> Vec<Vec<u16>> {
        let mut codes = Vec::new();
        let mut rest = bytes;
        for _ in 0..STEPS_MAX {
            let Some((first, after)) = rest.split_first() else {
                break;
            };
            rest = after;
            if *first >= 128 {
                self.pass(u64::from(*first) - 127);
                continue;
            }
            let Some((length, after)) = rest.split_first_chunk::<2>() else {
                break;
            };
            let length = usize::from(u16::from_le_bytes(*length));
            let Some((action, after)) = after.split_at_checked(length) else {
                break;
            };
            rest = after;
            let seed = AUTHORS[usize::from(*first) % AUTHORS.len()];
            if let Ok(action) = codec::decode::<Action>(action) {
                codes.push(self.perform(key(seed).public(), action));
            }
        }
        codes
    }
}

/// Runs the steps encoded in `bytes`.
///
/// # Panics
/// If an invariant is violated or the ledger panics, which no committed batch may cause.
pub fn act(bytes: &[u8]) {
    steps(bytes);
}

/// Runs the steps, and returns each action's outcome codes.
///
/// # Panics
/// As [`act`].
pub fn steps(bytes: &[u8]) -> Vec<Vec<u16>> {
    let mut running = Running::populated_park().clone();
    let codes = running.steps(bytes);
    running.pass(200);
    codes
}

/// Continues from a possibly forged ledger: runs the steps, then advances time by about ten days.
///
/// # Panics
/// If the ledger panics.
pub fn follow(ledger: Ledger, bytes: &[u8]) {
    let now = ledger.state().clock().time.max(FIRST.gate_closure());
    let mut running = Running {
        driver: Driver::resume(ledger, node(), now),
        honest: false,
    };
    running.steps(bytes);
    for minutes in [20, 70, 24 * 60, 9 * 24 * 60] {
        running.pass(minutes);
    }
}

/// Applies actions to the populated park, each after its delay in minutes, and then runs for nine
/// more days. Returns the ledger before each advance of time, and at the end.
pub(crate) fn run_actions(life: &[(u64, u8, Action)]) -> Vec<Ledger> {
    let mut running = Running::populated_park().clone();
    let mut ledgers = Vec::new();
    for (minutes, seed, action) in life {
        if *minutes > 0 {
            ledgers.push(running.driver.ledger.clone());
            running.pass(*minutes);
        }
        running.perform(key(*seed).public(), action.clone());
    }
    for minutes in [60, 90, 24 * 60, 8 * 24 * 60] {
        ledgers.push(running.driver.ledger.clone());
        running.pass(minutes);
    }
    ledgers.push(running.driver.ledger);
    ledgers
}

/// The bytes of a step by an author.
pub fn step(seed: u8, action: &Action) -> Vec<u8> {
    let place = AUTHORS.iter().position(|author| *author == seed);
    let place = place.expect("the author is one of the park's") as u8;
    let action = codec::encode(action);
    let length = u16::try_from(action.len()).expect("an action of a seed is short");
    [&[place][..], &length.to_le_bytes(), &action].concat()
}
