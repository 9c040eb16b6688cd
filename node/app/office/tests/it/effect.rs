//! The previewed amounts are those of the next draft, and equal the amounts calculated by hand.

use wattle_formats::event::Action;
use wattle_formats::rejection::Rejection;
use wattle_market::point::PointId;
use wattle_office::plan::correction::{Correction, Input};
use wattle_office::review::Reviewed;
use wattle_office::values::ratio;
use wattle_words::shown;

use super::office::{MILL, MILL_METER, Office, SHOP, at, month, uniform};

fn rows(reviewed: &Reviewed) -> Vec<String> {
    let rows = reviewed.effect().rows().into_iter();
    rows.map(|(label, value)| format!("{label}: {value}"))
        .collect()
}

/// Signs a plan, and compares every bill before and afterwards with the preview.
fn sign_and_compare(office: &mut Office, reviewed: &Reviewed) {
    let before = office.clone();
    office.sign(reviewed);
    let desks = [before.desk(), office.desk()];
    for id in [MILL, SHOP] {
        for name in ["2026-10", "2026-11", "2026-12"] {
            let [old, new] = desks.each_ref().map(|it| it.billed(id, name));
            let mut all = reviewed.effect().bills.iter();
            let previewed = all.find(|it| (it.participant, it.month) == (id, month(name)));
            let previewed =
                previewed.map(|change| [change.old, change.new].map(|it| shown::yuan(it.0.into())));
            assert_eq!(
                previewed,
                (old != new).then_some([old, new]),
                "{id}, {name}"
            );
        }
    }
}

#[test]
fn ratio_correction_credits_the_closed_month_and_changes_the_open_months_bill() {
    let mut office = Office::new();
    let bills = |office: &Office, name| [MILL, SHOP].map(|id| office.desk().billed(id, name));
    assert_eq!(bills(&office, "2026-10"), ["24,800.00", "2,480.00"]);
    assert_eq!(bills(&office, "2026-11"), ["24,000.00", "2,400.00"]);

    let input = Input::Ratio {
        meter: MILL_METER,
        ratio: ratio("8").unwrap(),
    };
    let reviewed = office.correct(&Correction::new(at("2026-10-01"), None, input));
    for row in [
        "mill, 2026-10: 24,800.00 → 19,840.00 (credit note of 4,960.00)",
        "mill, 2026-11: 24,000.00 → 19,200.00",
        "Landlord's result, 2026-10: falls by 4,960.00",
    ] {
        assert!(
            rows(&reviewed).contains(&row.to_owned()),
            "{row} in {:#?}",
            rows(&reviewed)
        );
    }
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    office.close("2026-11");
    assert_eq!(bills(&office, "2026-10"), ["19,840.00", "2,480.00"]);
    assert_eq!(bills(&office, "2026-11"), ["19,200.00", "2,400.00"]);
}

#[test]
fn bill_preview_of_every_form_matches_the_draft_after_signing() {
    for (form, expected) in [
        (
            "lease&point=2&month=2026-11&fixed-price=1.10",
            "shop, 2026-11: 2,400.00 → 3,300.00",
        ),
        (
            "lease&point=2&month=2026-11&fee=50",
            "shop, 2026-11: 2,400.00 → 2,450.00",
        ),
        (
            "lease&point=1&month=2026-11&loss-uplift=5",
            "mill, 2026-11: 24,000.00 → 25,200.00",
        ),
        (
            "ratio&meter=2&ratio=12&from=2026-11-01",
            "mill, 2026-11: 24,000.00 → 28,800.00",
        ),
        (
            "move-out&point=2&from=2026-11-16&successor=1",
            "mill, 2026-11: 24,000.00 → 25,200.00",
        ),
        // October has 100 kWh less, which November then has more.
        (
            "reading&meter=3&at=2026-11-01T00:00&register=3000",
            "shop, 2026-11: 2,400.00 → 2,480.00",
        ),
        (
            "lease&point=2&month=2026-10&fixed-price=1.00",
            "shop, 2026-10: 2,480.00 → 3,100.00 (debit note of 620.00)",
        ),
        (
            "note&participant=1&month=2026-10&kind=credit&amount=800",
            "mill, 2026-10: 24,800.00 → 24,000.00 (credit note of 800.00)",
        ),
    ] {
        let mut office = Office::new();
        let reviewed = office.desk().task(&format!("form={form}&reason=typo"));
        assert!(
            rows(&reviewed).contains(&expected.to_owned()),
            "{form}: {:#?}",
            rows(&reviewed)
        );
        sign_and_compare(&mut office, &reviewed);
    }
}

#[test]
fn tariff_change_preview_shows_every_bill_and_the_landlords_result() {
    let mut office = Office::new();
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    let reviewed = office
        .desk()
        .action(uniform("0.90").action(at("2026-11-01")).backdate("typo"));
    for row in [
        "mill, 2026-11: 24,000.00 → 27,000.00",
        "shop, 2026-11: 2,400.00 → 2,700.00",
        "Landlord's result, 2026-11: 1,400.00 → 4,700.00",
    ] {
        assert!(
            rows(&reviewed).contains(&row.to_owned()),
            "{row} in {:#?}",
            rows(&reviewed)
        );
    }
    sign_and_compare(&mut office, &reviewed);
}

#[test]
fn bill_preview_of_a_reading_sheet_matches_the_draft_after_signing() {
    let mut office = Office::before_readings();
    let reviewed = office.desk().sheet("2026-12-01", [701, 7_400, 6_100]);
    sign_and_compare(&mut office, &reviewed);
    assert_eq!(office.desk().billed(MILL, "2026-11"), "26,400.00");
}

#[test]
fn payments_credit_limits_and_future_changes_preview_no_bill_change() {
    let office = Office::new();
    let desk = office.desk();
    for reviewed in [
        desk.payment("participant=2&amount=2480&date=2026-12-01&reference=R-1"),
        desk.task("form=lease&point=2&month=2027-01&fee=50"),
        desk.task("form=credit&participant=2&limit=500"),
    ] {
        assert!(
            reviewed.is_tried() && reviewed.effect().is_empty(),
            "{reviewed:?}"
        );
    }
}

#[test]
fn review_before_signing_predicts_the_ledgers_rejection_code() {
    let mut office = Office::new();
    let rule = |office: &Office, action| office.desk().action(action).obstacle()?.rule;
    let change = uniform("0.90").action(at("2026-11-01"));
    assert_eq!(rule(&office, change.clone()), Some(Rejection::GateClosed));
    assert_eq!(rule(&office, change.clone().backdate("typo")), None);
    let unknown = Action::EndPoint {
        point: PointId(9),
        from: at("2027-01-01"),
    };
    assert_eq!(rule(&office, unknown), Some(Rejection::UnknownPoint));

    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    office.sign(&office.desk().approval("2026-11"));
    assert_eq!(
        rule(&office, change.backdate("typo")),
        Some(Rejection::MonthLocked)
    );
}

#[test]
fn utility_bill_is_added_to_a_draft_without_changing_any_other_fact() {
    let mut office = Office::new();
    let before = office.state().clone().into_draft().months;
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");

    let settled = office.state().clone().into_draft().months;
    let added = office
        .state()
        .redraft_with_utility_bill(month("2026-11"), &before);
    assert_ne!(before, settled);
    assert_eq!(added, Some(settled));
}
