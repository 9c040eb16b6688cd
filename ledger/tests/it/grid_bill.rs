//! Tiered prices, the utility bill's other lines, and the resale cap (rules.md, section 18).

use crate::it::months::{balance, invoices, of, ordinary_month, park, verifies};
use crate::it::park::{ALICE, Park, REGISTRAR, TREASURER};
use crate::it::runs::{LAST_HOUR, facts, failing, refused, total};
use wattle_formats::billing::UtilityBill;
use wattle_formats::derived::Fact;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_formats::yearly::YearlyInput;
use wattle_market::grid_bill::{GridLines, GridTerms, PriceStep};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::journal::AccountId;

const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);
const YUAN: i64 = Money::YUAN.0;

fn terms(above: i64, resale_cap_bp: Option<u32>) -> GridTerms {
    let step = PriceStep {
        above: WattHours(above),
        more: Price(50_000),
    };
    GridTerms {
        steps: vec![step],
        resale_cap_bp,
    }
}

fn set(park: &mut Park, from: DeliveryInterval, terms: Option<GridTerms>) -> Vec<u16> {
    park.submit(REGISTRAR, Action::SetGridTerms { from, terms })
}

fn name_lines(park: &mut Park, month: LocalMonth, lines: GridLines) -> Vec<u16> {
    let source = "bill 7".to_owned();
    let action = Action::SetGridLines {
        month,
        lines,
        source,
    };
    park.submit(TREASURER, action)
}

fn bill(park: &mut Park, amount: i64) -> Vec<u16> {
    let bill = UtilityBill {
        imported: WattHours(8_100),
        exported: WattHours(0),
        amount: Money(amount),
        reference: "7".to_owned(),
    };
    park.submit(TREASURER, Action::RecordUtilityBill { month: JULY, bill })
}

const LINES: GridLines = GridLines {
    power_factor: Money(9 * YUAN),
    overrun: Money(30 * YUAN),
    exports: Money(0),
};

/// Bob takes 8 kWh from the grid, with 24 kW where he has contracted 20. Alice takes none.
fn closed_month(resale_cap_bp: Option<u32>) -> Park {
    let mut park = park();
    let terms = terms(3_000, resale_cap_bp);
    assert_eq!(set(&mut park, LAST_HOUR, Some(terms)), [0]);
    let contract = Action::SetContract {
        point: PointId(2),
        from: LAST_HOUR,
        watts: 20_000,
    };
    assert_eq!(park.submit(REGISTRAR, contract), [0]);
    assert_eq!(name_lines(&mut park, JULY, LINES), [0]);
    ordinary_month(park)
}

#[test]
fn tier_power_factor_and_overrun_charges_are_billed_to_the_points_that_caused_them() {
    let mut park = closed_month(None);
    let charged = facts(&park).into_iter().filter_map(|fact| match fact {
        Fact::GridCharged {
            point,
            energy,
            steps,
            power_factor,
            overrun,
            ..
        } => Some((point.0, energy.0, [steps.0, power_factor.0, overrun.0])),
        _ => None,
    });
    let charged: Vec<_> = charged.collect();
    // 5 kWh lie above the step, at 0.05 yuan.
    let bob = [YUAN / 4, 9 * YUAN, 30 * YUAN];
    assert_eq!(charged, [(1, 0, [0, 0, 0]), (2, 8_000, bob)]);
    let Fact::MonthInvoiced { demand, .. } = &invoices(&park)[&ParticipantId(2)] else {
        panic!("it is an invoice");
    };
    assert_eq!(demand.0, 24 * 40 * YUAN + bob.iter().sum::<i64>());
    assert_eq!(total(&park), 0);
    verifies(&mut park);
    let more = |fact: &mut Fact| {
        if let Fact::GridCharged { steps, .. } = fact {
            steps.0 += 1;
        }
    };
    let failed = failing(&park, "grid_charged", more);
    assert!(failed.contains(&"journal"), "{failed:?}");
}

#[test]
fn excess_over_the_resale_cap_is_refunded_with_the_utility_bill() {
    let mut park = closed_month(Some(1_000));
    let before = balance(&park, of(2));
    assert_eq!(bill(&mut park, 900 * YUAN), [0]);
    // 900 yuan for 8.1 kWh, of which 8 were resold: with 10% markup, the cap is 977.777 yuan. Bob
    // paid 6.40 for energy and 999.25 for the rest.
    let excess = 1_005_650_000_000 - 977_777_777_777;
    assert_eq!(balance(&park, of(2)), before + excess);
    let left = 1_005_650_000_000 - 900 * YUAN - excess;
    assert_eq!(balance(&park, AccountId::Residue), left);
    let capped = facts(&park).into_iter().find_map(|fact| match fact {
        Fact::ResaleCapped { sold, paid, .. } => Some((sold.0, paid.0)),
        _ => None,
    });
    assert_eq!(capped, Some((8_000, 1_005_650_000_000)));
    let less = |fact: &mut Fact| {
        if let Fact::ResaleRepaid { amount, .. } = fact {
            amount.0 -= 1;
        }
    };
    let failed = failing(&park, "resale_repaid", less);
    assert!(failed.contains(&"journal"), "{failed:?}");
    let reason = "wrong".to_owned();
    let reverse = Action::ReverseUtilityBill {
        month: JULY,
        reason,
    };
    assert_eq!(park.submit(TREASURER, reverse), [0]);
    assert_eq!(balance(&park, of(2)), before);
    // Export revenue does not lower the purchase price, and can still be entered after the close.
    let exports = GridLines {
        exports: Money(50 * YUAN),
        ..LINES
    };
    assert_eq!(name_lines(&mut park, JULY, exports), [0]);
    assert_eq!(bill(&mut park, 850 * YUAN), [0]);
    assert_eq!(balance(&park, of(2)), before + excess);
    assert_eq!(total(&park), 0);
    verifies(&mut park);
}

#[test]
fn pass_through_charges_are_rejected_if_invalid_too_early_or_after_month_close() {
    let mut park = closed_month(None);
    let more = GridLines {
        power_factor: Money(1),
        ..LINES
    };
    let closed = refused(Rejection::MonthIsClosed);
    assert_eq!(name_lines(&mut park, JULY, more), closed);
    let next = LocalMonth(JULY.0 + 2);
    let early = refused(Rejection::MonthNotClosed);
    assert_eq!(name_lines(&mut park, next, LINES), early);
    let wrong = GridLines {
        overrun: Money(-1),
        ..LINES
    };
    let invalid = refused(Rejection::BillInvalid);
    assert_eq!(name_lines(&mut park, JULY, wrong), invalid);
    assert_eq!(bill(&mut park, YUAN), [0]);
    let billed = refused(Rejection::MonthBilled);
    assert_eq!(name_lines(&mut park, JULY, LINES), billed);
}

#[test]
fn invalid_tiers_and_yearly_declarations_are_rejected() {
    let mut park = park();
    let closed = set(&mut park, DeliveryInterval(1), None);
    assert_eq!(closed, refused(Rejection::GateClosed));
    let invalid = refused(Rejection::GridTermsInvalid);
    assert_eq!(set(&mut park, LAST_HOUR, Some(terms(-1, None))), invalid);
    let mut declare = |key, year, quantity| {
        let action = Action::DeclareYearly {
            year,
            input: YearlyInput::Certificates,
            quantity,
            source: "bill 7".to_owned(),
        };
        park.submit(key, action)
    };
    assert_eq!(declare(ALICE, 2026, 5), [0]);
    assert_eq!(declare(REGISTRAR, 2026, 5), [0]);
    let invalid = refused(Rejection::DeclarationInvalid);
    assert_eq!(declare(ALICE, 26, 5), invalid);
    assert_eq!(declare(ALICE, 2026, -5), invalid);
}
