//! Invariants of the month close, on seeded random input.

use crate::it::billed::{
    APPROVE, DAY, JULY, START, amendment, charges, fen, handover, tariff, utility_bill,
};
use crate::it::park::{Park, REGISTRAR, TREASURER};
use wattle_formats::bill::LineKind;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::sha256;
use wattle_formats::metering::{Amendment, BillingRead, IntervalEnergy, MeterSetup, Revision};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Price, WattHours};

struct Random(u64);

impl Random {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = u64::from_le_bytes(*sha256(&[&self.0.to_le_bytes()]).0.first_chunk().unwrap());
        self.0 % bound
    }
}

/// `WATTLE_BILLING_SEEDS` sets the number of seeds.
fn seeds() -> impl Iterator<Item = Random> {
    let count = std::env::var("WATTLE_BILLING_SEEDS").map_or(12, |count| count.parse().unwrap());
    (0..count)
        .inspect(|seed| println!("seed {seed}"))
        .map(Random)
}

/// Submits a reading or correction of the past, which may be rejected.
fn disturb(park: &mut Park, random: &mut Random) {
    let now = DeliveryInterval::containing(park.now).0 - START.0;
    let elapsed = [
        random.below(now),
        random.below(now),
        DAY - 3 + random.below(6),
    ][random.below(3) as usize];
    let interval = START.plus(elapsed);
    let id = 1 + random.below(4) as u32;
    let register = WattHours((elapsed * 9_000 + random.below(9_000)) as i64 / i64::from(id));
    let meter = MeterId(id);
    let key = 19 + id as u8;
    let reason = "survey".to_owned();
    let (signer, action) = match random.below(14) {
        0..3 => (
            key,
            Action::SubmitReadings(vec![Reading { interval, register }]),
        ),
        3 | 4 => (
            key,
            Action::SubmitBillingReads(vec![BillingRead {
                interval,
                register,
                bands: Some([register; 5]),
            }]),
        ),
        5 => (
            key,
            Action::SubmitEnergy(vec![IntervalEnergy {
                interval,
                energy: WattHours(random.below(20_000) as i64),
            }]),
        ),
        6 => (
            REGISTRAR,
            Action::ReviseReadings(Revision {
                meter,
                first: interval,
                last: interval.plus(random.below(30)),
                registers: vec![Reading { interval, register }],
                reads: Vec::new(),
                energies: Vec::new(),
                reason,
            }),
        ),
        7 | 8 => {
            let setup = MeterSetup {
                parent: (id == 3).then_some(MeterId(1)),
                periodic: random.below(2) == 0,
                ..MeterSetup::default()
            };
            let amended = Amendment {
                from: interval,
                rated_w: 20_000 + random.below(150_000) as u32,
                setup,
                ..amendment(id, 1 + random.below(2) as u32)
            };
            (REGISTRAR, Action::AmendMeter(Box::new(amended)))
        }
        9 => (
            REGISTRAR,
            tariff(interval, random.below(1_000_000) as i64).backdate(&reason),
        ),
        10 => (
            REGISTRAR,
            handover(interval)[random.below(3) as usize].backdate(&reason),
        ),
        11 => (
            REGISTRAR,
            Action::SetRatio {
                meter,
                from: interval,
                register,
                ratio: amendment(id, 2).ratio,
            },
        ),
        12 => (
            REGISTRAR,
            Action::SetDemand {
                point: PointId(id),
                month: JULY,
                watts: random.below(99_000) as u32,
                reason,
            },
        ),
        _ => (
            TREASURER,
            utility_bill(1_000, fen(random.below(90_000) as i64)),
        ),
    };
    park.submit(signer, action);
}

#[test]
fn draft_of_an_approved_month_equals_the_final_bills_despite_later_events() {
    for mut random in seeds() {
        let mut park = Park::billing_park();
        park.accept(REGISTRAR, charges(40_000_000, fen(5_000)));
        park.accept(
            REGISTRAR,
            Action::SetGridTerms {
                from: START,
                terms: Some(GridTerms {
                    steps: Vec::new(),
                    resale_cap_bp: Some(0),
                }),
            },
        );
        let mut sub_meter = amendment(3, 1);
        sub_meter.setup.parent = (random.below(2) == 0).then_some(MeterId(1));
        park.accept(REGISTRAR, Action::AmendMeter(Box::new(sub_meter)));
        park.trade(START.plus(random.below(DAY)));
        park.elapse(2 * DAY);
        (0..random.below(40)).for_each(|_| disturb(&mut park, &mut random));
        park.accept(TREASURER, APPROVE);
        let draft = park.ledger.state().clone().into_draft().months.remove(0);
        (0..40).for_each(|_| disturb(&mut park, &mut random));
        park.elapse(5 * DAY - 1);
        park.now = START.plus(5 * DAY).start();
        (0..20).for_each(|_| disturb(&mut park, &mut random));
        assert_eq!(park.bills(), draft.bills);
        let meters = park
            .billing_facts()
            .filter(|fact| matches!(fact, BillingFact::MeterBilled(_)));
        assert!(
            meters
                .map(Fact::Billing)
                .all(|fact| draft.facts.iter().any(|(_, drafted)| *drafted == fact))
        );
        assert!(
            draft
                .bills
                .values()
                .flat_map(|bill| &bill.lines)
                .all(|line| line.kind != LineKind::Other)
        );
        if random.below(4) == 0 {
            park.audit(&[(1, random.below(DAY))]);
        }
    }
}

#[test]
fn wrong_input_and_its_correction_give_the_bills_of_correct_input() {
    for mut random in seeds() {
        let moved = 1 + random.below(DAY - 1);
        let feed_in = Price(random.below(900_000) as i64);
        let wheeling = Price(random.below(90_000) as i64);
        let mut changes = vec![
            tariff(
                START.plus(random.below(DAY)),
                random.below(1_200_000) as i64,
            ),
            Action::SetTerms {
                from: START.plus(random.below(DAY)),
                terms: ParkTerms {
                    feed_in,
                    export: feed_in,
                    wheeling,
                },
            },
            charges(
                random.below(50_000_000) as i64,
                fen(random.below(9_999) as i64),
            ),
        ];
        changes.extend(handover(START.plus(moved)));
        let traded = random.below(moved);
        let reported = random.below(2 * DAY);
        let totals = [0; 4].map(|_| random.below(900_000) as i64);
        let [correct, corrected] = [false, true].map(|is_late| {
            let mut park = Park::billing_park();
            park.trade(START.plus(traded));
            if is_late {
                park.elapse(reported);
            }
            for change in &changes {
                park.accept(
                    REGISTRAR,
                    if is_late {
                        change.backdate("late")
                    } else {
                        change.clone()
                    },
                );
            }
            park.elapse(DAY);
            for (meter, total) in (1..).zip(totals) {
                park.registers(meter, &[(DAY, total)]);
            }
            park.close_july();
            park.bills()
        });
        assert_eq!((corrected.len(), corrected), (3, correct));
    }
}

#[test]
fn reading_gap_preserves_total_energy_and_entered_demand_restores_the_missed_peak() {
    for mut random in seeds() {
        let curve: Vec<i64> = (0..DAY).map(|_| random.below(50_000) as i64).collect();
        let peak = *curve.iter().max().unwrap();
        let total = curve.iter().sum();
        let offline = random.below(40)..50 + random.below(46);
        let online = (1..=DAY).filter(|at| !offline.contains(at));
        let mut park = Park::billing_park();
        // 10 CNY/kW for the one day, which is 4 fen per Wh of the peak interval.
        park.accept(REGISTRAR, charges(310_000_000, fen(0)));
        park.elapse(DAY + 4);
        park.registers(
            3,
            &Vec::from_iter(online.map(|at| (at, curve[..at as usize].iter().sum()))),
        );
        let billed = |park: &Park| {
            let lines =
                &park.ledger.state().clone().into_draft().months[0].bills[&ParticipantId(2)].lines;
            assert_eq!(lines[0].energy, WattHours(total));
            lines[1].amount
        };
        assert!(billed(&park) <= fen(4 * peak));
        park.accept(
            REGISTRAR,
            Action::SetDemand {
                point: PointId(2),
                month: JULY,
                watts: 4 * peak as u32,
                reason: "register".into(),
            },
        );
        assert_eq!(billed(&park), fen(4 * peak));
    }
}
