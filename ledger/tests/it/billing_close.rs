//! Approval, bills, backdating and notes, with amounts computed by hand.

use crate::it::billed::{
    APPROVE, DAY, JULY, START, amendment, charges, fen, handover, tariff, utility_bill,
};
use crate::it::park::{ALICE, BOB, Park, REGISTRAR, TREASURER, order, point};
use wattle_formats::bill::LineKind::*;
use wattle_formats::bill::{Note, NoteLine};
use wattle_formats::derived::BillingFact;
use wattle_formats::edition::LONG_WAIT;
use wattle_formats::event::Action;
use wattle_formats::event::OrderItem;
use wattle_formats::hash::Hash;
use wattle_formats::registration::Registration;
use wattle_formats::registration::{MeterId, ParticipantId, Point, Role, RuleSet};
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::LocalMonth;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::resale::{AveragePricing, BillingTerms};
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::billing::{MonthStatus, Rehearsal};

const WITHDRAW: Action = Action::WithdrawApproval { month: JULY };

fn set_terms(terms: BillingTerms) -> Action {
    Action::SetBillingTerms { from: START, terms }
}

/// Bob uses 10 kWh in each interval of July's last day.
fn bob_uses_960_kwh(park: &mut Park) {
    park.elapse(DAY + 4);
    park.registers(3, &[(DAY, 960_000)]);
}

#[test]
fn approval_freezes_a_month_until_it_is_withdrawn_or_closed() {
    let mut park = Park::billing_park();
    assert_eq!(park.submit(TREASURER, utility_bill(1, fen(1))), [419]);
    park.elapse(DAY + 3);
    assert_eq!(
        [APPROVE, WITHDRAW].map(|action| park.submit(TREASURER, action)[0]),
        [413, 414]
    );
    bob_uses_960_kwh(&mut park);
    park.accept(TREASURER, APPROVE);
    let correction = tariff(START.plus(48), 500_000).backdate("typo");
    assert_eq!(park.submit(REGISTRAR, correction.clone()), [319]);
    assert_eq!(park.submit(REGISTRAR, correction.backdate("nested")), [320]);
    assert_eq!(park.submit(TREASURER, utility_bill(1, fen(1))), [319]);
    park.accept(TREASURER, WITHDRAW);
    park.accept(REGISTRAR, correction.clone());
    park.close_july();
    assert_eq!(
        park.lines(2),
        [(GridEnergy, 480_000, 24_000), (GridEnergy, 480_000, 38_400)]
    );
    assert_eq!(park.submit(TREASURER, WITHDRAW), [415]);
    assert_eq!(park.submit(REGISTRAR, correction), [306]);
    let coverage = park.audit(&[(2, 0), (2, 50)]);
    assert_eq!(coverage.correction_count(), 1);
    assert_eq!(coverage.billing.unwrap().raised, fen(24_000).0.into());
}

#[test]
fn outage_does_not_count_toward_the_deadline_for_closing_unapproved_months() {
    let mut park = Park::billing_park();
    park.accept(
        REGISTRAR,
        Action::EndPoint {
            point: PointId(1),
            from: START,
        },
    );
    park.accept(
        REGISTRAR,
        Action::EndPoint {
            point: PointId(2),
            from: START.plus(2 * DAY),
        },
    );
    park.elapse(80 * DAY);
    park.registers(3, &[(DAY, 100_000), (2 * DAY, 300_000)]);
    let draft = park.ledger.state().clone().into_draft();
    let unposted = draft
        .months
        .iter()
        .map(|month| (month.unposted[&ParticipantId(2)], month.is_complete));
    assert!(unposted.eq([
        (fen(-8_000), true),
        (fen(-16_000), true),
        (fen(0), true),
        (fen(0), false)
    ]));
    for hour in 1..28 * 24 {
        assert!(matches!(
            park.ledger.state().month_status(JULY),
            Some(MonthStatus::Open { .. })
        ));
        park.elapse(80 * DAY + 4 * hour);
    }
    assert_eq!(park.submit(TREASURER, WITHDRAW), [415]);
    park.elapse(111 * DAY);
    park.elapse(114 * DAY);
    assert_eq!(park.balances()[1], fen(76_000));
    assert_eq!(draft.positions[&ParticipantId(2)], fen(76_000));
    assert_eq!(
        park.billing_facts()
            .filter(|fact| matches!(fact, BillingFact::Closed(closed) if !closed.is_approved))
            .count(),
        2
    );
}

/// Runs from one hour after July's end to another.
fn run_hours(park: &mut Park, hours: std::ops::RangeInclusive<u64>) {
    hours.for_each(|hour| park.elapse(DAY + 4 * hour));
}

#[test]
fn edition_11_extends_the_wait_of_an_open_month_to_180_days() {
    let mut park = Park::billing_park();
    run_hours(&mut park, 1..=27 * 24);
    park.accept(REGISTRAR, Action::SetEdition(LONG_WAIT));
    run_hours(&mut park, 27 * 24 + 1..=180 * 24 - 1);
    park.accept(TREASURER, APPROVE);
    park.accept(TREASURER, WITHDRAW);

    run_hours(&mut park, 180 * 24..=180 * 24);
    let status = park.ledger.state().month_status(JULY);
    assert!(matches!(
        status,
        Some(MonthStatus::Locked {
            is_approved: false,
            ..
        })
    ));
}

#[test]
fn edition_11_leaves_a_month_that_locked_without_approval_on_its_course() {
    let mut park = Park::billing_park();
    run_hours(&mut park, 1..=29 * 24);
    park.accept(REGISTRAR, Action::SetEdition(LONG_WAIT));
    assert_eq!(park.submit(TREASURER, WITHDRAW), [415]);
    park.elapse(33 * DAY);
    assert_eq!(
        park.ledger.state().month_status(JULY),
        Some(MonthStatus::Closed)
    );
}

#[test]
fn verifier_finds_a_month_overdue_31_days_after_its_end() {
    let mut park = Park::billing_park();
    park.accept(REGISTRAR, Action::SetEdition(LONG_WAIT));
    bob_uses_960_kwh(&mut park);
    let overdue = |park: &mut Park| {
        park.advance_to(park.now.plus_millis(900_000));
        let folder = tempfile::tempdir().unwrap();
        park.export(folder.path());
        let export = wattle_verify::directory::Directory::new(folder.path());
        let report = wattle_verify::verify(&export, &park.ledger.genesis().policy(), &mut |_| {});
        report.summary.overdue().map(|(_, months)| months)
    };

    park.elapse(32 * DAY - 2);
    assert_eq!(overdue(&mut park), None);
    park.elapse(32 * DAY);
    assert_eq!(overdue(&mut park), Some(JULY..LocalMonth(JULY.0 + 1)));
}

#[test]
fn bill_lines_are_prorated_and_rounding_differences_go_to_the_residue_account() {
    let mut park = Park::billing_park();
    // One day of 31: demand of 100 kW costs 896.004 and the fee 50.004.
    park.accept(REGISTRAR, charges(277_761_240, Money(1_550_124_000_000)));
    park.accept(
        REGISTRAR,
        set_terms(BillingTerms {
            fee_vat_bp: Some(600),
            ..BillingTerms::default()
        }),
    );
    park.elapse(51);
    let half_day = park.ledger.state().clone().into_draft();
    // 47 settled intervals of 2,976.
    assert_eq!(
        half_day.months[0].bills[&ParticipantId(1)].total,
        fen(2_448)
    );
    park.elapse(DAY);
    park.registers(4, &[(1, 0)]);
    park.registers(3, &[(1, 25_000), (DAY, 1_250_005)]);
    park.close_july();
    assert_eq!(
        park.lines(2),
        [
            (GridEnergy, 1_250_005, 100_000),
            (Demand, 0, 89_600),
            (Fee, 0, 5_000)
        ]
    );
    let bill = &park.bills()[&ParticipantId(2)];
    assert_eq!(
        [bill.total, bill.purchases.vat, bill.fees.vat],
        [194_600, 21_812, 283].map(fen)
    );
    assert_eq!(
        (bill.to_residue, bill.number().as_str()),
        (Money(-12_000_000), "202607-0002")
    );
    // Two fees, less 0.004 and 0.012 of rounding.
    assert_eq!(park.balances()[2], Money(99_992_000_000));
    park.audit(&[]);
}

#[test]
fn backdated_move_out_splits_the_energy_and_leaves_trades_with_the_old_tenant() {
    let mut park = Park::billing_park();
    park.trade(START.plus(30));
    park.trade(START.plus(80));
    park.elapse(60);
    for action in handover(START.plus(24)) {
        assert_eq!(park.submit(REGISTRAR, action.clone()), [117]);
        park.accept(REGISTRAR, action.backdate("reported late"));
    }
    park.accept(
        ALICE,
        Action::SetStandingInstruction {
            point: PointId(1),
            enrolled: false,
            ask_limit: Price(0),
            bid_limit: None,
        },
    );
    bob_uses_960_kwh(&mut park);
    park.close_july();
    assert_eq!(park.lines(3), [(GridEnergy, 720_000, 57_600)]);
    let bob = park.lines(2);
    assert_eq!(
        bob[..2],
        [
            (GridEnergy, 240_000, 19_200),
            (ForwardBought, 20_000, 1_200)
        ]
    );
    assert_eq!(bob.last(), Some(&(Excess, 10_000, -300)));
    // The successor's registration is a first entry, and only the other two actions correct.
    assert_eq!(
        park.audit(&[(2, 30), (3, 30), (2, 80), (3, 58)])
            .correction_count(),
        2
    );
}

#[test]
fn new_tenants_estimate_uses_the_meters_past_consumption_after_a_backdated_handover() {
    let mut park = Park::billing_park();
    bob_uses_960_kwh(&mut park);
    for action in handover(START.plus(24)) {
        park.accept(REGISTRAR, action.backdate("reported late"));
    }
    let estimates = park.ledger.state().point_energies(START.plus(DAY)).unwrap();
    assert_eq!(estimates[&PointId(3)].energy.load, WattHours(10_000));
}

#[test]
fn correction_note_changes_only_its_participants_balance_and_the_residue_account() {
    let mut park = Park::billing_park();
    bob_uses_960_kwh(&mut park);
    let note = |amount| {
        Action::IssueNote(Note {
            participant: ParticipantId(2),
            month: JULY,
            lines: vec![NoteLine {
                kind: GridEnergy,
                energy: WattHours::ZERO,
                amount,
                vat_bp: 1_300,
            }],
            reason: "ratio".into(),
            evidence: Hash::ZERO,
        })
    };
    park.accept(TREASURER, APPROVE);
    let mut rerun = Rehearsal::new(park.ledger.clone());
    assert_eq!(park.submit(TREASURER, note(fen(1))), [403]);
    park.elapse(4 * DAY + 4);
    rerun
        .apply(
            Role::Registrar,
            Action::AmendMeter(Box::new(amendment(3, 2))),
        )
        .unwrap();
    assert_eq!(
        rerun.draft_through(JULY).months[0].bills[&ParticipantId(2)].total,
        fen(153_600)
    );

    let before @ [alice, bob, _] = park.balances();
    let [debit, credit, mistake] =
        [76_800, -76_800, 5].map(|amount| park.accept(TREASURER, note(fen(amount))));
    assert_eq!(
        [Money(1), fen(5)].map(|amount| park.submit(TREASURER, note(amount))[0]),
        [416, 417]
    );
    park.accept(TREASURER, Action::CancelNote { event: mistake });
    assert_eq!(park.balances(), before);
    assert_eq!(
        park.submit(
            REGISTRAR,
            Action::CountersignNotes(vec![debit, debit, mistake])
        ),
        [0, 418, 418]
    );
    park.accept(
        TREASURER,
        Action::DeclareDefault {
            participant: ParticipantId(2),
            month: JULY,
        },
    );
    assert_eq!(
        park.balances(),
        [alice, Money(bob.0 - fen(76_800).0), fen(76_800)]
    );
    let bid = OrderItem {
        interval: START.plus(5 * DAY),
        ..order(2, Side::Buy, 1, 1)
    };
    assert_eq!(park.submit(BOB, Action::PlaceOrders(vec![bid])), [410]);
    let dispute = |number| Action::Dispute {
        month: JULY,
        note: Some(number),
        reason: "wrong meter".into(),
    };
    assert_eq!(
        [1, 2].map(|number| park.submit(BOB, dispute(number))[0]),
        [0, 418]
    );
    park.accept(REGISTRAR, Action::CountersignNotes(vec![credit]));
    assert_eq!(park.balances(), before);
    let record = park.audit(&[]).billing.unwrap();
    assert_eq!(
        (record.notes.len(), record.disputes.len(), record.debited),
        (2, 1, fen(76_800).0.into())
    );
}

#[test]
fn resale_cap_includes_the_loss_uplift_and_refunds_before_or_after_month_close() {
    for is_in_time in [true, false] {
        let mut park = Park::billing_park();
        let terms = Some(GridTerms {
            steps: Vec::new(),
            resale_cap_bp: Some(1_000),
        });
        park.accept(REGISTRAR, Action::SetGridTerms { from: START, terms });
        park.accept(
            REGISTRAR,
            set_terms(BillingTerms {
                loss_bp: 500,
                ..BillingTerms::default()
            }),
        );
        bob_uses_960_kwh(&mut park);
        // Bob pays 768.00 + 38.40, but may be charged only 960 × 0.70 × 1.1 = 739.20.
        let bill = utility_bill(1_000, fen(70_000));
        let mut lines = vec![(GridEnergy, 960_000, 76_800), (Losses, 0, 3_840)];
        if is_in_time {
            park.accept(TREASURER, bill);
            park.close_july();
            lines.push((CapRefund, 0, -6_720));
        } else {
            park.close_july();
            park.accept(TREASURER, bill);
        }
        assert_eq!(park.lines(2), lines);
        assert_eq!(park.balances()[2], fen(3_920));
        park.accept(
            TREASURER,
            Action::ReverseUtilityBill {
                month: JULY,
                reason: "typo".into(),
            },
        );
        assert_eq!(park.balances()[2], fen(3_840));
        assert_eq!(
            park.audit(&[]).billing.unwrap().debited,
            fen(6_720).0.into()
        );
    }
}

#[test]
fn average_price_billing_replaces_tariff_prices_demand_charges_and_fees() {
    // 405,758.56 ÷ 481,460 × 1.04 = 0.876477.
    for (ceiling, has_bill, amount) in [
        (2_000_000, true, 84_142),
        (850_000, true, 81_600),
        (2_000_000, false, 67_200),
    ] {
        let mut park = Park::billing_park();
        park.accept(REGISTRAR, charges(40_000_000, fen(5_000)));
        let average = Some(AveragePricing {
            provisional: Price(700_000),
            uplift_bp: 400,
            ceiling: Price(ceiling),
        });
        let terms = BillingTerms {
            loss_bp: 500,
            fee_vat_bp: None,
            average,
        };
        assert_eq!(
            park.submit(
                REGISTRAR,
                Action::SetBillingTerms {
                    from: START.next(),
                    terms
                }
            ),
            [321]
        );
        park.accept(REGISTRAR, set_terms(terms));
        assert_eq!(
            park.ledger
                .state()
                .price_schedule()
                .collateral(START)
                .shortfall,
            Price(ceiling)
        );
        bob_uses_960_kwh(&mut park);
        if has_bill {
            park.accept(TREASURER, utility_bill(481_460, fen(40_575_856)));
        }
        park.close_july();
        assert_eq!(park.lines(2), [(GridEnergy, 960_000, amount)]);
        park.audit(&[(2, 7)]);
    }
}

#[test]
fn backdated_transformer_ratio_change_counts_as_a_correction_and_is_billed() {
    let mut park = Park::billing_park();
    bob_uses_960_kwh(&mut park);
    let ratio = amendment(3, 2).ratio;
    park.accept(
        REGISTRAR,
        Action::SetRatio {
            meter: MeterId(3),
            from: START,
            register: WattHours(0),
            ratio,
        },
    );
    park.close_july();
    let shown = park.billing_facts().find_map(|fact| match fact {
        BillingFact::MeterBilled(it) if it.meter == MeterId(3) => Some((
            it.opening?.register.0,
            it.closing?.register.0,
            it.ratio,
            it.energy.0,
        )),
        _ => None,
    });
    assert_eq!(shown, Some((0, 960_000, ratio, 1_920_000)));
    assert_eq!(park.audit(&[]).correction_count(), 1);
}

#[test]
fn park_that_already_invoices_can_start_billing_rules_only_at_a_month_boundary() {
    let mut park =
        Park::founded_with(START, &[RuleSet::FinalRuns, RuleSet::Fairness]).with_people();
    park.accept(REGISTRAR, charges(0, Money::ZERO));
    park.accept(
        REGISTRAR,
        Action::ActivateRules {
            rules: RuleSet::MonthClose,
            from: START,
        },
    );
    let activate = |elapsed| Action::ActivateRules {
        rules: RuleSet::Billing,
        from: START.plus(elapsed),
    };
    assert_eq!(
        [1, DAY].map(|elapsed| park.submit(REGISTRAR, activate(elapsed))[0]),
        [318, 0]
    );
    assert_eq!(
        park.submit(REGISTRAR, tariff(START, 1).backdate("too early")),
        [310]
    );
}

#[test]
fn a_batch_of_a_large_park_stops_at_the_work_limit() {
    let mut park = Park::billing_park();
    let points = (3..700).map(|id| {
        Registration::Point(Point {
            id: PointId(id),
            from: START,
            ..point(3)
        })
    });
    park.accept(REGISTRAR, Action::Register(points.collect()));
    park.advance_to(START.plus(DAY).start());
    // Three gates of 703 points and meters reach 2,048.
    assert_eq!(park.ledger.state().clock().next_gate, START.plus(3));
}
