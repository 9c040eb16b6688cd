//! What the regulator's figures make of late fees, corrected main meters and derived entries.

use wattle_formats::books::{Books, ListedChange, Observed};
use wattle_formats::derived::Fact;
use wattle_formats::edition::EDITIONS;
use wattle_formats::entry::Entry;
use wattle_formats::metering::MeteringChange;
use wattle_formats::record::Record;
use wattle_market::units::{Money, WattHours};

use super::office::{MILL_METER, Office, SHOP_METER, TENANTS, at, uniform, yuan};

/// The shop's excess after a late fee of 3,000 CNY, and the late fees that do not count.
fn after_late_fee(mut office: Office, month: &str) -> (Money, Money) {
    office.enter(&format!(
        "form=note&participant=2&month={month}&kind=late-fee&amount=3000&reason=late"
    ));
    let overcharge = office.desk().reconciled(month).overcharge.unwrap();
    (overcharge.excess.unwrap(), overcharge.uncounted.late_fees)
}

fn pay(office: &mut Office, date: &str) {
    let query = format!("participant=2&amount=2480&date={date}&reference=R");
    office.sign(&office.desk().payment(&query));
}

#[test]
fn late_fee_counts_toward_the_overcharge_unless_the_tenant_was_overdue() {
    // October closed on November 5. The shop may be charged 3,100 × 26,000 ÷ 34,100 × 1.1 = 2,600.
    let counted = (yuan("2880"), Money::ZERO);
    let excused = (Money::ZERO, yuan("3000"));
    for (paid, expected) in [
        (None, excused),
        (Some("2026-11-28"), excused),
        (Some("2026-11-10"), counted),
    ] {
        let mut office = Office::before_readings();
        paid.into_iter().for_each(|date| pay(&mut office, date));
        assert_eq!(after_late_fee(office, "2026-10"), expected, "{paid:?}");
    }
    let mut office = Office::new();
    pay(&mut office, "2026-11-10");
    office.enter_utility_bill("2026-11", "imported=33000&amount=26400");
    office.close("2026-11");
    // November's bill of 2,400 is not due yet, and 2,640 are allowed.
    assert_eq!(
        after_late_fee(office, "2026-11"),
        (yuan("2760"), Money::ZERO)
    );
}

#[test]
fn main_meter_correction_after_the_close_restates_grid_import_and_losses() {
    let mut office = Office::new();
    for (register, kwh) in [(350, 35_000), (341, 34_100)] {
        office.replace_readings(&format!(
            "表号,抄表时间,本期示数(kWh)\nMAIN,2026-11-01 00:00,{register}\n"
        ));
        let october = office.desk().reconciled("2026-10");
        assert_eq!(
            october.grid_import,
            Observed::Measured(WattHours(kwh * 1_000))
        );
        assert_eq!(
            october.energy.losses,
            Some(WattHours((kwh - 34_100) * 1_000))
        );
        assert!(matches!(
            october.listed_changes.last(),
            Some(ListedChange::MainMeter { .. })
        ));
    }
}

#[test]
fn open_month_lists_the_meters_whose_readings_are_missing() {
    let awaited = Office::before_readings()
        .state()
        .missing_readings()
        .unwrap();
    assert_eq!(
        (awaited.from, awaited.meters),
        (at("2026-11-01"), vec![MILL_METER, SHOP_METER])
    );

    // The round completes November. Nothing has been measured on the one day since then.
    let awaited = Office::new().state().missing_readings().unwrap();
    assert_eq!(awaited.from, at("2026-12-01"));
}

#[test]
fn only_a_reading_that_replaces_an_earlier_value_counts_as_a_correction() {
    let from = at("2026-11-01");
    let mut office = Office::empty(from, EDITIONS.newest());
    office.submit(uniform("0.80").action(from));
    office.submit(Record::of_reading_day(25));
    office.import_list(TENANTS, "from=2026-11-01");
    office.advance("2026-12-02");
    office.sign(&office.desk().sheet("2026-11-25", [264, 3_400, 2_400]));
    // Each correction's meter, and whether it replaces nothing.
    let corrections = |office: &Office| {
        let mut books = Books::default();
        let mut all = Vec::new();
        for entry in office.entries() {
            if let Entry::Derived {
                fact: fact @ Fact::MeteringCorrected(it),
                ..
            } = &entry
                && let MeteringChange::Readings { meter, .. } = it.change
            {
                all.push((meter, books.first_entry(fact).is_some()));
            }
            books.read_entry(&entry);
        }
        all
    };
    assert_eq!(corrections(&office), []);
    office.replace_readings("表号,抄表时间,本期示数(kWh)\nSHOP,2026-11-25 00:00,2500\n");
    assert_eq!(corrections(&office), [(SHOP_METER, false)]);
}
