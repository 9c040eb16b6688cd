//! A ledger whose tenants each have one point, with the meters that a test asks for.

use std::collections::BTreeMap;

use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::{Action, Reading};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{
    CarbonFactor, Meter, MeterId, MeterKind, Metering, NodeId, Participant, ParticipantId, Point,
    Role, RuleSet, TariffId,
};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::ledger::Ledger;
use wattle_testkit::{Driver, Node};

/// 23:00 on 31 July 2026 in Shanghai, four intervals before August.
pub(super) const START: DeliveryInterval = DeliveryInterval(1_980_928 + 31 * 96 - 4);
pub(super) const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);
/// Signers. A meter signs with its ID, and tenant N with `TENANT + N`.
pub(super) const REGISTRAR: u32 = 100;
pub(super) const TREASURER: u32 = 101;
pub(super) const TENANT: u32 = 200;
/// The generation meter of point 1. Each load meter has its point's ID.
pub(super) const PLANT: u32 = 10;
pub(super) const FINAL_RULES: [RuleSet; 2] = [RuleSet::FinalRuns, RuleSet::Certificates];

pub(super) struct Park {
    pub(super) driver: Driver,
    seed: u8,
    registers: BTreeMap<u32, i64>,
}

pub(super) fn key(seed: u8, signer: u32) -> SigningKey {
    let mut bytes = [seed; 32];
    bytes[..4].copy_from_slice(&signer.to_le_bytes());
    SigningKey::from_seed(&bytes)
}

pub(super) fn factor(milligrams_per_kwh: u32) -> CarbonFactor {
    CarbonFactor {
        name: "SECRET".into(),
        year: 2023,
        milligrams_per_kwh,
        source: "SECRET".into(),
    }
}

impl Park {
    /// `owners` has the tenant of each point. Parks with the same `seed` have the same keys.
    pub(super) fn new(seed: u8, rules: &[RuleSet], owners: &[u32]) -> Park {
        let [
            registrar,
            treasurer,
            regulator,
            transport,
            log,
            cosigner,
            batch,
            receipt,
        ] = std::array::from_fn(|at| key(seed, REGISTRAR + at as u32).public());
        let building = BuildingId(1);
        let tariff = TariffId(1);
        let body = GenesisBody {
            version: 0,
            name: format!("park-{}", owners.len()),
            utc_offset_minutes: 480,
            first_interval: START,
            registrar,
            treasurer,
            regulator,
            nodes: vec![NodeRecord {
                id: NodeId(1),
                building,
                transport,
                log,
                cosigner,
                batch,
                receipt,
            }],
            terms: ParkTerms {
                feed_in: Price(400_000),
                export: Price(0),
                wheeling: Price(0),
            },
            tariffs: vec![(tariff, Tariff::uniform(Price(800_000)))],
            factor: factor(500_000),
        };
        let genesis = Genesis::sign(&body, rules, None, &key(seed, REGISTRAR)).unwrap();
        let node = Node::new(NodeId(1), [4, 5, 6].map(|at| key(seed, REGISTRAR + at)));
        let mut driver = Driver::from_genesis(&genesis, node);
        driver.now = START.minus(2).start();
        driver.sealed_ledgers = Some(Vec::new());
        let mut park = Park {
            driver,
            seed,
            registers: BTreeMap::new(),
        };
        for (point, &owner) in (1..).zip(owners) {
            let participant = ParticipantId(owner);
            if point == owner {
                park.office(Action::RegisterParticipant(Participant {
                    id: participant,
                    name: format!("SECRET {owner}"),
                }));
                park.office(Action::AddKey {
                    key: key(seed, TENANT + owner).public(),
                    role: Role::Tenant(participant),
                });
            }
            park.office(Action::RegisterPoint(Point {
                id: PointId(point),
                participant,
                building,
                tariff,
                generation_w: 9_000_000,
                connection_w: 9_000_000,
                metering: Metering::LoadMeter,
                from: START,
            }));
            park.meter(point, point, MeterKind::Load);
        }
        park.meter(PLANT, 1, MeterKind::Generation);
        park
    }

    /// For eight intervals, each point uses `load` Wh and the plant generates 1 kWh.
    pub(super) fn steady(seed: u8, owners: &[u32], load: i64) -> Park {
        let mut park = Park::new(seed, &[], owners);
        for step in 0..8 {
            let loads = (1..=owners.len() as u32).map(|meter| (meter, load));
            park.read(step, loads.chain([(PLANT, 1_000)]));
        }
        park.settle(8);
        park
    }

    pub(super) fn activate_billing(&mut self) {
        let prices = MonthPrices {
            demand: 0,
            fee: Money::ZERO,
            vat_basis_points: 0,
        };
        self.office(Action::SetMonthClose {
            from: START,
            terms: MonthCloseTerms {
                prices,
                residue_owner: ParticipantId(3),
            },
        });
        for rules in [RuleSet::Fairness, RuleSet::MonthClose, RuleSet::Billing] {
            self.office(Action::ActivateRules { rules, from: START });
        }
    }

    pub(super) fn meter(&mut self, id: u32, point: u32, kind: MeterKind) {
        self.office(Action::RegisterMeter(Meter {
            id: MeterId(id),
            point: PointId(point),
            kind,
            key: key(self.seed, id).public(),
            from: START,
            register: WattHours(0),
            rated_w: 9_000_000,
        }));
    }

    #[track_caller]
    pub(super) fn office(&mut self, action: Action) {
        self.sign(REGISTRAR, action);
    }

    /// Submits an action that must be accepted, and returns its entry.
    #[track_caller]
    pub(super) fn sign(&mut self, signer: u32, action: Action) -> u64 {
        let recorded = self
            .driver
            .submit(&key(self.seed, signer), action.clone())
            .unwrap();
        assert_eq!(recorded.outcome, [0], "{action:?}");
        recorded.leaf
    }

    /// Reports the watt-hours of some meters in the interval `step` after the start.
    pub(super) fn read(&mut self, step: u64, energies: impl IntoIterator<Item = (u32, i64)>) {
        let interval = START.plus(step);
        self.driver.jump_to(interval.end());
        for (meter, energy) in energies {
            *self.registers.entry(meter).or_default() += energy;
            let register = WattHours(self.registers[&meter]);
            self.sign(
                meter,
                Action::SubmitReadings(vec![Reading { interval, register }]),
            );
        }
    }

    /// Advances until so many intervals are settled.
    pub(super) fn settle(&mut self, intervals: u64) {
        self.driver
            .jump_to(START.plus(intervals - 1).settlement_due());
    }

    /// The ledger at each seal.
    pub(super) fn seals(&self) -> &[Ledger] {
        self.driver.sealed_ledgers.as_deref().unwrap()
    }
}
