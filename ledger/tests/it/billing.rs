//! Single cases of the billing rules. Energy costs 0.80 CNY/kWh, and the park starts on 30 July.

use crate::it::park::{FIRST, Park, REGISTRAR, TREASURER, key, point};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{Amendment, BillingRead, IntervalEnergy, MeterSetup, Revision};
use wattle_formats::registration::{
    Meter, MeterId, MeterKind, Participant, ParticipantId, Point, Ratio, RuleSet,
};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

const START: DeliveryInterval = FIRST.plus(29 * DAY);
const DAY: u64 = 96;
const AUGUST: u64 = 2 * DAY;
const JULY_CLOSED: u64 = AUGUST + 7 * DAY;
const AUGUST_CLOSED: u64 = JULY_CLOSED + 31 * DAY;

fn meter(id: u8, point: u32) -> Meter {
    Meter {
        id: MeterId(id.into()),
        point: PointId(point),
        kind: MeterKind::Load,
        key: key(20 + id).public(),
        from: START,
        register: WattHours(0),
        rated_w: 200_000,
    }
}

fn accept(park: &mut Park, action: Action) {
    assert_eq!(park.submit(REGISTRAR, action), [0]);
}

/// Tenants 1 and 2, each with a point and a load meter of the same number.
fn park(billing_from: u64) -> Park {
    let mut park = Park::founded_with(START, &[RuleSet::FinalRuns, RuleSet::Fairness]);
    for id in [1, 2] {
        accept(
            &mut park,
            Action::RegisterParticipant(Participant {
                id: ParticipantId(id),
                name: id.to_string(),
            }),
        );
        accept(
            &mut park,
            Action::RegisterPoint(Point {
                from: START,
                ..point(id)
            }),
        );
        accept(&mut park, Action::RegisterMeter(meter(id as u8, id)));
    }
    let activate = |rules, from| Action::ActivateRules { rules, from };
    assert_eq!(
        park.submit(REGISTRAR, activate(RuleSet::Billing, START)),
        [311]
    );
    let prices = MonthPrices {
        demand: 0,
        fee: Money::ZERO,
        vat_basis_points: 0,
    };
    accept(
        &mut park,
        Action::SetMonthClose {
            from: START,
            terms: MonthCloseTerms {
                prices,
                residue_owner: ParticipantId(1),
            },
        },
    );
    accept(&mut park, activate(RuleSet::MonthClose, START));
    accept(
        &mut park,
        activate(RuleSet::Billing, START.plus(billing_from)),
    );
    park
}

fn wait(park: &mut Park, elapsed: u64) {
    park.advance_to(START.plus(elapsed).start());
    while park.ledger.next_due() <= park.now {
        park.batch(Vec::new());
    }
}

/// Approves all months that have ended, and waits until they are closed.
fn close(park: &mut Park, elapsed: u64) {
    for days in [6, 3] {
        wait(park, elapsed - days * DAY);
        let month = park.ledger.state().oldest_open_month().unwrap();
        if month < LocalMonth::of(START.plus(elapsed), 480) {
            assert_eq!(park.submit(TREASURER, Action::ApproveMonth { month }), [0]);
        }
    }
    wait(park, elapsed);
}

/// Registers as pairs of elapsed intervals and kWh.
fn registers(values: &[(u64, i64)]) -> Vec<Reading> {
    values
        .iter()
        .map(|(elapsed, kwh)| Reading {
            interval: START.plus(*elapsed).minus(1),
            register: WattHours(kwh * 1000),
        })
        .collect()
}

fn send(park: &mut Park, id: u8, values: &[(u64, i64)]) -> Vec<u16> {
    park.submit(20 + id, Action::SubmitReadings(registers(values)))
}

fn read(park: &mut Park, id: u8, elapsed: u64, kwh: i64) -> u16 {
    let Reading { interval, register } = registers(&[(elapsed, kwh)])[0];
    park.submit(
        20 + id,
        Action::SubmitBillingReads(vec![BillingRead {
            interval,
            register,
            bands: None,
        }]),
    )[0]
}

fn revise(park: &mut Park, values: &[(u64, i64)]) -> u16 {
    let registers = registers(values);
    let first = registers[0].interval;
    let last = registers.last().unwrap().interval;
    let revision = Revision {
        meter: MeterId(1),
        first,
        last,
        registers,
        reads: Vec::new(),
        energies: Vec::new(),
        reason: "typo".into(),
    };
    park.submit(REGISTRAR, Action::ReviseReadings(revision))[0]
}

fn amend(park: &mut Park, id: u32, numerator: u32, parent: Option<u32>) -> u16 {
    let setup = MeterSetup {
        parent: parent.map(MeterId),
        ..MeterSetup::default()
    };
    let amendment = Amendment {
        meter: MeterId(id),
        from: START,
        ratio: Ratio {
            numerator,
            denominator: 1,
        },
        rated_w: 200_000,
        setup,
        reason: "survey".into(),
    };
    park.submit(REGISTRAR, Action::AmendMeter(Box::new(amendment)))[0]
}

/// A tenant's bills in fen, and demands in watts.
fn charges(park: &Park, tenant: u32) -> (Vec<i64>, Vec<i64>) {
    let mut bills = Vec::new();
    let mut demands = Vec::new();
    for leaf in &park.leaves {
        if let Entry::Derived {
            participant, fact, ..
        } = Entry::decode(leaf).unwrap()
            && participant == Some(ParticipantId(tenant))
        {
            match fact {
                Fact::MonthInvoiced { gross, .. } => bills.push(gross.0 / Money::FEN.0),
                Fact::PointCharged { need, .. } => demands.push(4 * need.0),
                _ => {}
            }
        }
    }
    (bills, demands)
}

#[test]
fn late_move_out_reading_bills_the_sub_meter_and_credits_its_parent_meter() {
    let mut park = park(0);
    assert_eq!(amend(&mut park, 2, 1, Some(1)), 0);
    accept(
        &mut park,
        Action::EndPoint {
            point: PointId(2),
            from: START.plus(DAY),
        },
    );
    wait(&mut park, AUGUST);
    assert_eq!(read(&mut park, 1, AUGUST, 3_000), 0);
    close(&mut park, JULY_CLOSED + 40);
    assert_eq!(read(&mut park, 2, JULY_CLOSED + 36, 1_000), 0);
    assert_eq!(read(&mut park, 1, DAY, 2_000), 306);
    assert_eq!(read(&mut park, 1, JULY_CLOSED, 3_000), 0);
    close(&mut park, AUGUST_CLOSED);
    assert_eq!(charges(&park, 2).0, [0, 80_000]);
    assert_eq!(charges(&park, 1).0, [240_000, -80_000]);
}

#[test]
fn reading_period_that_spans_the_start_of_the_billing_rules_is_billed_once() {
    let mut park = park(AUGUST);
    wait(&mut park, 4 * DAY);
    assert_eq!(read(&mut park, 1, 4 * DAY, 4_000), 0);
    wait(&mut park, 33 * DAY);
    for id in [1, 2] {
        assert_eq!(read(&mut park, id, 33 * DAY, 33_000), 0);
    }
    close(&mut park, AUGUST_CLOSED);
    for id in [1, 2] {
        let total: i64 = charges(&park, id).0.iter().sum();
        assert!((total - 2_640_000).abs() <= 1, "{total}");
    }
}

#[test]
fn reading_revision_is_atomic_and_survives_resubmission_of_the_original() {
    let mut park = park(0);
    assert_eq!(amend(&mut park, 1, 2, None), 0);
    wait(&mut park, AUGUST);
    assert_eq!(
        send(&mut park, 1, &[(1, 20), (2, 40), (AUGUST, 50)]),
        [0; 3]
    );
    assert_eq!(revise(&mut park, &[(1, 10), (9, 51)]), 303);
    assert_eq!(
        park.ledger.state().readings.register(MeterId(1), START),
        Some(WattHours(20_000))
    );
    assert_eq!(revise(&mut park, &[(0, 5), (1, 10), (2, 12)]), 0);
    assert_eq!(send(&mut park, 1, &[(1, 20), (2, 12)]), [316, 0]);
    assert_eq!(amend(&mut park, 1, 80, None), 304);
    close(&mut park, JULY_CLOSED);
    assert_eq!(charges(&park, 1), (vec![45 * 2 * 80], vec![40_000]));
    assert_eq!(revise(&mut park, &[(1, 11)]), 306);
    assert_eq!(revise(&mut park, &[(AUGUST, 6)]), 0);
}

#[test]
fn meter_readings_override_a_manual_reading_without_freezing_the_meter_key() {
    let mut park = park(0);
    wait(&mut park, 9);
    assert_eq!([10, 11].map(|kwh| read(&mut park, 1, 3, kwh)), [0, 305]);
    assert_eq!(
        send(&mut park, 1, &[(2, 12), (3, 13), (3, 14), (4, 15)]),
        [0, 0, 305, 307]
    );
}

#[test]
fn sub_meter_energy_is_billed_once_and_entered_demand_cannot_lower_a_measured_peak() {
    let mut park = park(0);
    assert_eq!(amend(&mut park, 2, 1, Some(1)), 0);
    wait(&mut park, AUGUST);
    assert_eq!(
        send(&mut park, 1, &[(1, 10), (2, 50), (AUGUST, 50)]),
        [0; 3]
    );
    assert_eq!(
        send(&mut park, 2, &[(1, 15), (2, 20), (AUGUST, 20)]),
        [0; 3]
    );
    accept(
        &mut park,
        Action::SetDemand {
            point: PointId(2),
            month: LocalMonth::of(START, 480),
            watts: 1_000,
            reason: "register".into(),
        },
    );
    close(&mut park, JULY_CLOSED);
    assert_eq!(charges(&park, 1).0, [30 * 80]);
    assert_eq!(charges(&park, 2), (vec![20 * 80], vec![60_000]));
}

#[test]
fn later_register_reading_trues_up_the_interval_energy_of_a_closed_month() {
    let mut park = park(0);
    accept(
        &mut park,
        Action::EndPoint {
            point: PointId(1),
            from: START.plus(AUGUST),
        },
    );
    wait(&mut park, AUGUST);
    let curve = (0..AUGUST).map(|at| IntervalEnergy {
        interval: START.plus(at),
        energy: WattHours(10_000),
    });
    assert_eq!(
        park.submit(21, Action::SubmitEnergy(curve.collect())),
        [0; 192]
    );
    close(&mut park, JULY_CLOSED);
    assert_eq!(read(&mut park, 1, AUGUST, 1_900), 0);
    close(&mut park, AUGUST_CLOSED);
    assert_eq!(charges(&park, 1).0, [1_920 * 80, -20 * 80]);
}

#[test]
fn sub_meter_nesting_and_meters_per_point_are_limited() {
    let mut park = park(0);
    for id in 3..18 {
        accept(&mut park, Action::RegisterMeter(meter(id, 1)));
    }
    assert_eq!(
        park.submit(REGISTRAR, Action::RegisterMeter(meter(18, 1))),
        [314]
    );
    let links = [
        (2, 1),
        (1, 2),
        (3, 2),
        (4, 3),
        (5, 4),
        (1, 6),
        (7, 7),
        (7, 99),
    ];
    assert_eq!(
        links.map(|(id, parent)| amend(&mut park, id, 1, Some(parent))),
        [0, 313, 0, 0, 313, 313, 313, 313]
    );
}

#[test]
fn an_overestimated_sub_meter_never_bills_its_parent_for_more_than_it_used() {
    let mut park = park(0);
    assert_eq!(amend(&mut park, 2, 1, Some(1)), 0);
    wait(&mut park, AUGUST);
    // The sub-tenant uses 1,000 kWh on the first day only, and the parent 200 kWh in all.
    assert_eq!(read(&mut park, 2, DAY, 1_000), 0);
    assert_eq!(read(&mut park, 1, AUGUST, 1_200), 0);
    close(&mut park, JULY_CLOSED);
    wait(&mut park, 33 * DAY);
    assert_eq!(read(&mut park, 2, 33 * DAY, 1_000), 0);
    assert_eq!(read(&mut park, 1, 33 * DAY, 1_200), 0);
    close(&mut park, AUGUST_CLOSED);
    assert_eq!(charges(&park, 1).0, [0, 200 * 80]);
    assert_eq!(charges(&park, 2).0.iter().sum::<i64>(), 1_000 * 80);
}

#[test]
fn gap_estimate_based_on_a_past_spike_stays_within_the_meter_rating() {
    let mut park = park(0);
    wait(&mut park, AUGUST);
    let values: Vec<_> = (1..=DAY).map(|at| (at, 1)).chain([(AUGUST, 481)]).collect();
    assert_eq!(send(&mut park, 1, &values), [0; 97]);
    let draft = park.ledger.state().clone().into_draft();
    assert_eq!(draft.months[0].net_import[DAY as usize], WattHours(50_000));
    close(&mut park, JULY_CLOSED);
    assert_eq!(charges(&park, 1), (vec![481 * 80], vec![20_000]));
}
