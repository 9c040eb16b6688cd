//! Each cost has one bearer, a withdrawn choice has no effect, and only a change is a correction.

use wattle_office::plan::DoubtCode;

use super::super::derived_entries::corrections;
use super::{LINES, SHEET, entered, park};

const CAPACITY: &str = "purchases=15616.50&capacity=300&basic_price=26.3";

#[test]
fn transformer_losses_outside_the_bands_are_charged_once() {
    // The utility charges 600 kWh at its mean price, which is 378.75 CNY.
    let query = "imported=12840&added_losses=600&purchases=8105.25&bill_at=on&losses=on";
    for remainder in ["remainder_reason=losses", "remainder=on"] {
        let office = entered("", &format!("{query}&{remainder}"));
        assert_eq!(office.bills("2026-10"), ["mill 6,741.00", "shop 1,364.25"]);
    }
}

#[test]
fn roof_does_not_dilute_a_capacity_that_is_fully_let() {
    let query = "purchases=14301.50&capacity=250&basic_price=26.3&bill_at=on&pass_capacity=on";
    let office = entered("屋顶光伏,K9,100,0,0,0,0\n", query);
    assert_eq!(office.bills("2026-10"), ["mill 11,560.00", "shop 2,590.00"]);
}

#[test]
fn demand_charge_is_divided_by_kva() {
    let query = "purchases=9726.50&demand=50&basic_price=40&bill_at=on&pass_capacity=on";
    let office = entered("", query);
    assert_eq!(office.bills("2026-10"), ["mill 7,900.00", "shop 1,675.00"]);
}

#[test]
fn tenant_without_a_stated_kva_is_a_question_and_pays_for_none() {
    let mut office = park("canteen,K3,,0,0,0,0\n");
    let query = format!("{LINES}&{CAPACITY}&bill_at=on&pass_capacity=on");
    let reviewed = office.desk().utility_bill("2026-10", &query);
    let mut doubts = reviewed.doubts().iter();
    let doubt = doubts.find(|it| it.code == DoubtCode::AssumedCapacity);
    assert!(doubt.unwrap().text.contains("canteen"));

    office.sign(&reviewed);
    assert_eq!(
        office.bills("2026-10"),
        ["mill 11,560.00", "shop 2,590.00", "canteen 0.00"]
    );
}

#[test]
fn kva_that_a_later_sheet_states_is_billed_once_the_charge_is_divided_again() {
    let query = "purchases=10726.50&demand=75&basic_price=40&bill_at=on&pass_capacity=on";
    let mut office = entered("canteen,K3,,0,0,0,0\n", query);
    office.upload_sheet(&format!("{SHEET}canteen,K3,50,0,0,0,0\n"), &[]);
    let warnings = office.desk().warnings("2026-10");
    assert!(
        warnings
            .iter()
            .any(|it| it.code == "draft.assumed_capacity")
    );

    office.enter_utility_bill("2026-10", &format!("{LINES}&{query}"));
    assert_eq!(
        office.bills("2026-10"),
        ["mill 8,300.00", "shop 1,775.00", "canteen 500.00"]
    );
}

#[test]
fn withdrawing_a_choice_gives_the_bills_of_a_park_that_never_made_it() {
    let never = entered("", CAPACITY).bills("2026-10");

    for choice in ["bill_at=on&surcharge=0.05", "pass_capacity=on", "losses=on"] {
        let mut office = entered("", &format!("{CAPACITY}&{choice}"));
        assert_ne!(office.bills("2026-10"), never, "{choice}");

        office.enter_utility_bill("2026-10", &format!("{LINES}&{CAPACITY}"));
        office.share();
        assert_eq!(office.bills("2026-10"), never, "{choice}");
    }
}

#[test]
fn prices_that_replace_those_of_the_first_bill_are_a_correction() {
    let query = "purchases=7726.50&bill_at=on";
    let mut office = entered("", query);
    let first = corrections(&office).len();
    assert_eq!(first, corrections(&park("")).len());

    office.enter_utility_bill("2026-10", &format!("{LINES}&{query}&surcharge=0.05"));
    assert_eq!(corrections(&office).len(), first + 1);
}

#[test]
fn lease_that_follows_the_readings_that_it_prices_is_a_correction() {
    let mut office = entered("", "purchases=7726.50");
    let before = corrections(&office).len();

    office.enter("form=lease&point=1&month=2026-10&fixed-price=0.9&reason=agreed");
    assert!(corrections(&office).len() > before);
}
