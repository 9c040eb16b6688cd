//! A small park to test with: two tenants, two points, four meters, one node.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use wattle_formats::change::ChangeBatch;
use wattle_formats::event::{Action, OrderItem, Reading};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::{MemberChange, NodeRecord};
use wattle_formats::registration::{
    CarbonFactor, Meter, MeterId, MeterKind, Metering, NodeId, Participant, ParticipantId, Point,
    Role, RuleSet, TariffId,
};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::order::Side;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::ledger::{Applied, Ledger, SignatureCheck};
use wattle_testkit::{Driver, Node};

/// 2026-07-01 00:00 in Shanghai.
pub(crate) const FIRST: DeliveryInterval = DeliveryInterval(1_980_928);

pub(crate) const REGISTRAR: u8 = 1;
pub(crate) const TREASURER: u8 = 2;
pub(crate) const REGULATOR: u8 = 3;
pub(crate) const ALICE: u8 = 10;
pub(crate) const BOB: u8 = 11;
/// Alice's load and roof, Bob's load and roof.
pub(crate) const METERS: [u8; 4] = [20, 21, 22, 23];

pub(crate) fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

pub(crate) fn node_key(node: u64, role: u8) -> SigningKey {
    let mut seed = [role; 32];
    seed[0] = 0xee;
    seed[1] = u8::try_from(node).unwrap();
    SigningKey::from_seed(&seed)
}

pub(crate) fn node_record(id: u64) -> NodeRecord {
    let public = |role| node_key(id, role).public();
    NodeRecord {
        id: NodeId(id),
        building: BuildingId(u16::try_from(id).unwrap()),
        transport: public(1),
        log: public(2),
        cosigner: public(3),
        batch: public(4),
        receipt: public(5),
    }
}

pub(crate) fn genesis_body(nodes: u64) -> GenesisBody {
    GenesisBody {
        version: 0,
        name: "test-park".to_owned(),
        utc_offset_minutes: 480,
        first_interval: FIRST,
        registrar: key(REGISTRAR).public(),
        treasurer: key(TREASURER).public(),
        regulator: key(REGULATOR).public(),
        nodes: (1..=nodes).map(node_record).collect(),
        terms: ParkTerms {
            feed_in: Price(400_000),
            export: Price(300_000),
            wheeling: Price(50_000),
        },
        tariffs: vec![(TariffId(1), Tariff::uniform(Price(800_000)))],
        factor: CarbonFactor {
            name: "test factor".to_owned(),
            year: 2022,
            milligrams_per_kwh: 420_000,
            source: "a test".to_owned(),
        },
    }
}

pub(crate) fn node(id: u64) -> Node {
    Node::new(NodeId(id), [2, 3, 4].map(|role| node_key(id, role)))
}

/// A driver whose signers are named by their seeds.
pub(crate) struct Park {
    driver: Driver,
    /// A second ledger, restored from a snapshot of the first, which applies the same batches.
    restored: Option<Ledger>,
    batches: u64,
}

impl Deref for Park {
    type Target = Driver;

    fn deref(&self) -> &Driver {
        &self.driver
    }
}

impl DerefMut for Park {
    fn deref_mut(&mut self) -> &mut Driver {
        &mut self.driver
    }
}

impl Park {
    /// A park with the default rules and no tenants, ten minutes before the first gate.
    pub(crate) fn founded() -> Park {
        Park::founded_at(FIRST, &[])
    }

    /// The same with another first interval, and with optional rule sets.
    pub(crate) fn founded_at(first_interval: DeliveryInterval, optional: &[RuleSet]) -> Park {
        let body = GenesisBody {
            first_interval,
            ..genesis_body(1)
        };
        Park::of(Driver::found(&body, optional, &key(REGISTRAR), node(1)))
    }

    /// An empty park with only these rule sets.
    pub(crate) fn founded_with(first_interval: DeliveryInterval, rules: &[RuleSet]) -> Park {
        let body = GenesisBody {
            first_interval,
            ..genesis_body(1)
        };
        let genesis = Genesis::sign(&body, rules, None, &key(REGISTRAR)).unwrap();
        Park::of(Driver::from_genesis(&genesis, node(1)))
    }

    fn of(driver: Driver) -> Park {
        Park {
            driver,
            restored: None,
            batches: 0,
        }
    }

    /// A park with the default rules, Alice and Bob, their points and meters, and 1,000 yuan each.
    pub(crate) fn with_default_tenants() -> Park {
        Park::founded().with_people()
    }

    /// The same without any rule set, as the first parks were founded.
    pub(crate) fn legacy() -> Park {
        Park::legacy_at(FIRST)
    }

    /// The same with another first interval.
    pub(crate) fn legacy_at(first: DeliveryInterval) -> Park {
        Park::founded_with(first, &[]).with_people()
    }

    /// Adds Alice and Bob to a founded park.
    pub(crate) fn with_people(self) -> Park {
        let mut park = self;
        let first = park.ledger.genesis().body().first_interval;
        let mut events = Vec::new();
        for (id, name, seed) in [(1, "alice", ALICE), (2, "bob", BOB)] {
            let participant = Participant {
                id: ParticipantId(id),
                name: name.to_owned(),
            };
            events.push(park.event(REGISTRAR, Action::RegisterParticipant(participant)));
            let role = Role::Tenant(ParticipantId(id));
            events.push(park.event(
                REGISTRAR,
                Action::AddKey {
                    key: key(seed).public(),
                    role,
                },
            ));
            let point = Point {
                from: first,
                ..point(id)
            };
            events.push(park.event(REGISTRAR, Action::RegisterPoint(point)));
            let kinds = [MeterKind::Load, MeterKind::Generation];
            for (place, kind) in kinds.into_iter().enumerate() {
                let meter = Meter {
                    from: first,
                    ..meter(id, u32::try_from(place).unwrap(), kind)
                };
                events.push(park.event(REGISTRAR, Action::RegisterMeter(meter)));
            }
            let amount = Money(1_000_000_000_000);
            let deposit = Action::Deposit {
                participant: ParticipantId(id),
                amount,
                reference: "opening".to_owned(),
            };
            events.push(park.event(TREASURER, deposit));
            let enrol = Action::SetStandingInstruction {
                point: PointId(id),
                enrolled: true,
                ask_limit: Price(0),
                bid_limit: None,
            };
            events.push(park.event(seed, enrol));
        }
        let applied = park.batch(events);
        for outcome in &applied.outcomes {
            assert_eq!(outcome.result.as_ref().unwrap().outcome, [0], "{outcome:?}");
        }
        park
    }

    /// Signs an action with the author's next sequence.
    pub(crate) fn event(&mut self, seed: u8, action: Action) -> Vec<u8> {
        self.driver.sign(&key(seed), action)
    }

    pub(crate) fn event_with_sequence(&self, seed: u8, sequence: u64, action: Action) -> Vec<u8> {
        self.driver.sign_with_sequence(&key(seed), sequence, action)
    }

    /// Applies a batch at the park's time.
    pub(crate) fn batch(&mut self, events: Vec<Vec<u8>>) -> Applied {
        let batch = self.driver.propose(events);
        let applied = self.driver.apply(&batch);
        assert_eq!(applied.refused, None);
        self.check_restored(&batch, &applied);
        applied
    }

    /// Periodically restores a second ledger from a snapshot, and checks that it applies the next
    /// three batches exactly as the first does.
    fn check_restored(&mut self, batch: &[u8], applied: &Applied) {
        if let Some(restored) = &mut self.restored {
            let again = restored.apply(1, batch);
            assert_eq!(again, *applied, "a restored ledger goes on as the first");
        }
        self.batches += 1;
        let period = if self.batches < 64 { 7 } else { 101 };
        match self.batches % period {
            3 => {
                let bytes = self.ledger.snapshot().to_bytes();
                let mut restored = Ledger::restore(&bytes, SignatureCheck::Verify).unwrap();
                assert_eq!(restored.checkpoint(), self.ledger.checkpoint());
                assert_eq!(restored.snapshot().to_bytes(), bytes);
                self.restored = Some(restored);
            }
            6 => self.restored = None,
            _ => {}
        }
    }

    /// Applies a step of the membership that a node signs at the park's time.
    pub(crate) fn step(&mut self, leader: u64, change: MemberChange) -> Applied {
        let park = self.ledger.genesis().park();
        let key = node_key(leader, 4);
        let step = ChangeBatch::sign(park, (NodeId(leader), &key), 1, self.now, change);
        let applied = self.driver.apply(&step.encode());
        self.check_restored(&step.encode(), &applied);
        applied
    }

    /// Applies one event and returns its outcome codes.
    pub(crate) fn submit(&mut self, seed: u8, action: Action) -> Vec<u16> {
        let event = self.event(seed, action);
        let applied = self.batch(vec![event]);
        applied.outcomes[0].result.clone().unwrap().outcome
    }

    /// Lets time pass with an empty batch.
    pub(crate) fn advance_to(&mut self, now: Timestamp) -> Applied {
        self.now = now;
        self.batch(Vec::new())
    }

    /// Reads all four meters at the end of an interval: cumulative loads and roofs.
    pub(crate) fn read_all(&mut self, interval: DeliveryInterval, registers: [i64; 4]) {
        self.now = self.now.max(interval.end());
        let events = METERS.iter().zip(registers).map(|(seed, register)| {
            let reading = Reading {
                interval,
                register: WattHours(register),
            };
            (*seed, Action::SubmitReadings(vec![reading]))
        });
        let events: Vec<(u8, Action)> = events.collect();
        let events = events
            .into_iter()
            .map(|(seed, action)| self.event(seed, action))
            .collect();
        let applied = self.batch(events);
        for outcome in &applied.outcomes {
            assert_eq!(outcome.result.as_ref().unwrap().outcome, [0], "{outcome:?}");
        }
    }

    /// Exports the log, sealed by the one node, and returns the policy's text. Also checks that a
    /// log which verifies as a whole verifies in parts.
    pub(crate) fn export(&self, directory: &std::path::Path) -> String {
        crate::it::cut::check_verifies_in_parts(&self.leaves, self.ledger.genesis());
        write_export(&self.leaves, self.ledger.genesis(), directory);
        self.ledger.genesis().policy().to_string()
    }
}

/// Writes any leaves as a well-formed export that node 1 signs and cosigns.
pub(crate) fn write_export(leaves: &[Vec<u8>], genesis: &Genesis, directory: &std::path::Path) {
    for (path, bytes) in files_of(leaves, genesis) {
        let path = directory.join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, bytes).unwrap();
    }
}

/// The files of such an export.
pub(crate) fn files_of(leaves: &[Vec<u8>], genesis: &Genesis) -> BTreeMap<String, Vec<u8>> {
    node(1).export(genesis, leaves, 1_782_000_000)
}

pub(crate) fn point(id: u32) -> Point {
    Point {
        id: PointId(id),
        participant: ParticipantId(id),
        building: BuildingId(1),
        tariff: TariffId(1),
        generation_w: 100_000,
        connection_w: 200_000,
        metering: Metering::LoadMeter,
        from: FIRST,
    }
}

fn meter(point: u32, place: u32, kind: MeterKind) -> Meter {
    let place = (point - 1) * 2 + place;
    Meter {
        id: MeterId(place + 1),
        point: PointId(point),
        kind,
        key: key(METERS[place as usize]).public(),
        from: FIRST,
        register: WattHours(0),
        rated_w: 200_000,
    }
}

pub(crate) fn order(point: u32, side: Side, quantity: i64, limit: i64) -> OrderItem {
    OrderItem {
        point: PointId(point),
        interval: FIRST,
        side,
        quantity: WattHours(quantity),
        limit: Price(limit),
    }
}
