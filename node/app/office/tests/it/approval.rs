//! A script stops at a month that is probably misbilled, and at no mere hint.

use wattle_formats::books::{CheckCode, CheckOutcome};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::record::Record;
use wattle_office::entry::task;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_office::upload::{Kind, Parsed};

use super::bills::time_of_use;
use super::office::{MILL, Office, SHOP, accepted, at, uniform, uploaded};

const UTILITY_BILL: &str = "imported=33000&amount=25000";

/// Each doubt about November, and whether it stops the approval.
fn verdict(office: &Office) -> Vec<(DoubtCode, bool)> {
    let desk = office.desk();
    desk.doubts(desk.plan_approval("2026-11").0)
        .iter()
        .map(|it| (it.code, it.kind != DoubtKind::Note))
        .collect()
}

/// A park that starts in November with these rows and one main meter.
pub(crate) fn park_of(setup: Vec<Action>, columns: &str, rows: &str) -> Office {
    let mut office = Office::empty(at("2026-11-01"), EDITIONS.newest());
    setup.into_iter().for_each(|it| _ = office.submit(it));
    office.advance("2026-12-02");
    let file = format!(
        "\nparticipant,building,connection,meter,asset,register (kWh),mode,profile{columns}\n\
         {rows}\npark-operator,,2MW,main-import,MAIN,0,periodic,flat\n"
    );
    let list = Parsed::of(Kind::Tenants, file.as_bytes(), 480, None);
    let desk = office.desk();
    let fields = task::list_fields(&list.rows, desk.park()).with("from", "2026-11-01");
    let reviewed = accepted(task::check(&fields, desk.park(), &mut desk.records()).unwrap());
    office.sign(&reviewed);
    office
}

pub(crate) fn read(office: &mut Office, columns: &str, rows: &str) {
    let file = format!("资产编号,抄表时间,总示数(kWh){columns}\n{rows}\n");
    let desk = office.desk();
    let reviewed = desk.review(uploaded(&file, desk.park(), &mut desk.records()));
    office.sign(&reviewed);
}

#[test]
fn landlords_loss_blocks_unattended_approval_only_far_beyond_the_limit() {
    for (amount, stops) in [(29_000, false), (33_000, true)] {
        let mut office = Office::new();
        office.enter_utility_bill("2026-11", &format!("imported=33000&amount={amount}"));
        assert_eq!(verdict(&office), [(DoubtCode::FailedChecks, stops)]);
    }
}

#[test]
fn consumption_change_blocks_unattended_approval_only_if_fivefold_or_to_near_zero() {
    for (shop_kwh, stops) in [(9_000, false), (15_500, true), (900, false), (10, true)] {
        let mut office = Office::before_readings();
        let total = (30_000 + shop_kwh) / 100 * 100 + 100;
        office.sign(
            &office
                .desk()
                .sheet("2026-12-01", [341 + total / 100, 7_100, 3_100 + shop_kwh]),
        );
        office.enter_utility_bill(
            "2026-11",
            &format!("imported={total}&amount={}", total * 3 / 4),
        );
        assert_eq!(
            verdict(&office),
            [(DoubtCode::FailedChecks, stops)],
            "{shop_kwh} kWh"
        );
    }
}

#[test]
fn gap_between_two_register_readings_does_not_block_unattended_approval() {
    let setup = vec![uniform("0.80").action(at("2026-11-01"))];
    let mut office = park_of(setup, "", "mill,1,600kW,load,MILL,0,interval,flat");
    office.enter_utility_bill("2026-11", UTILITY_BILL);
    assert!(verdict(&office).contains(&(DoubtCode::DraftWarnings, true)));
    read(
        &mut office,
        "",
        "MILL,2026-12-01 00:00,32500\nMAIN,2026-12-01 00:00,33000",
    );
    assert_eq!(verdict(&office), [(DoubtCode::DraftWarnings, false)]);
}

#[test]
fn bill_fails_its_check_until_the_derived_average_price_is_signed() {
    let mut office = Office::new();
    office.enter("form=lease&point=2&month=2026-11&average-uplift=4&reason=lease");
    let reviewed = office
        .desk()
        .utility_bill("2026-11", "imported=33000&amount=25080");
    assert_eq!(reviewed.effect().derived.len(), 1);
    office.sign_alone(&reviewed);
    let failed = Vec::from_iter(
        office
            .oldest_draft()
            .1
            .failed_bills()
            .map(|it| it.participant),
    );
    assert_eq!(failed, [SHOP]);
    assert!(verdict(&office).contains(&(DoubtCode::UnsignedChange, true)));
    office.derive();
    // 3,000 kWh × 0.76 × 1.04, which the review had shown too.
    assert_eq!(office.desk().billed(SHOP, "2026-11"), "2,371.20");
    assert_eq!(reviewed.effect().rows()[0].1, "2,400.00 → 2,371.20");
    assert_eq!(verdict(&office), []);
}

#[test]
fn bill_fails_its_check_until_the_meters_band_hours_match_the_changed_tariff() {
    let setup = vec![time_of_use(false).action(at("2026-11-01"))];
    let bands = ",sharp (kWh),peak (kWh),flat (kWh),valley (kWh)";
    let row = "mill,1,600kW,load,MILL,0,periodic,day-shift,tariff,0,0,0,0";
    let mut office = park_of(setup, &format!(",windows{bands}"), row);
    let change = time_of_use(true)
        .action(at("2026-11-02"))
        .backdate("winter");
    office.submit(change);
    let sheet = "资产编号,抄表时间,总示数(kWh),尖(kWh),峰(kWh),平(kWh),谷(kWh)\n\
        MILL,2026-12-01 00:00,40000,4000,6000,12000,18000\n";
    let desk = office.desk();
    let reviewed = desk.review(uploaded(sheet, desk.park(), &mut desk.records()));
    assert_eq!(reviewed.doubts()[0].code, DoubtCode::BandWithoutHours);
    office.sign_alone(&reviewed);
    assert_eq!(
        office.oldest_draft().1.bills[0].outcome,
        CheckOutcome::Failed
    );
    office.derive();
    assert_eq!(office.desk().billed(MILL, "2026-11"), "25,552.80");
    assert_eq!(
        office.oldest_draft().1.bills[0].outcome,
        CheckOutcome::Passed
    );
}

#[test]
fn margin_check_does_not_count_the_landlords_solar_income_as_markup() {
    let rows = "mill,1,600kW,load,MILL,0,periodic,day-shift,\n\
        park-operator,2,400kW,generation,PV,0,periodic,daylight,400kW";
    for (price, fails) in [("0.82", false), ("0.95", true)] {
        let mut office = park_of(
            vec![uniform(price).action(at("2026-11-01"))],
            ",generation",
            rows,
        );
        let registers = [("MILL", 140_000), ("PV", 33_000), ("MAIN", 110_000)];
        read(
            &mut office,
            "",
            &registers
                .map(|(id, it)| format!("{id},2026-12-01 00:00,{it}"))
                .join("\n"),
        );
        office.enter_utility_bill("2026-11", "imported=110000&amount=88000");
        let failed = Vec::from_iter(office.oldest_draft().1.failures().map(|it| it.code));
        assert_eq!(failed, Vec::from_iter(fails.then_some(CheckCode::Margin)));
    }
}

#[test]
fn a_mid_month_reading_day_skips_only_the_margin_check() {
    // The days that the two periods do not share can explain 41,000 kWh, but not 50,000.
    for (main_kwh, utility, losses) in [
        (31_500, CheckOutcome::Passed, CheckOutcome::Passed),
        (41_000, CheckOutcome::NotChecked, CheckOutcome::Failed),
        (50_000, CheckOutcome::Failed, CheckOutcome::Failed),
    ] {
        let setup = vec![
            uniform("0.80").action(at("2026-11-01")),
            Record::of_reading_day(25),
        ];
        let mut office = park_of(setup, "", "mill,1,600kW,load,MILL,0,periodic,flat");
        read(
            &mut office,
            "",
            &format!("MILL,2026-11-25 09:00,31000\nMAIN,2026-11-25 10:00,{main_kwh}"),
        );
        let bill = office
            .desk()
            .utility_bill("2026-11", "imported=34000&amount=27000");
        assert_eq!(bill.doubts(), []);
        office.sign(&bill);
        let outcomes = office.oldest_draft().1.outcomes();
        let codes = [
            CheckCode::UtilityEnergy,
            CheckCode::Margin,
            CheckCode::Losses,
        ];
        assert_eq!(
            codes.map(|it| outcomes[&it]),
            [utility, CheckOutcome::NotChecked, losses]
        );
        assert_eq!(verdict(&office).is_empty(), losses == CheckOutcome::Passed);
    }
}

#[test]
fn a_move_out_after_the_reading_day_is_billed_to_its_final_reading() {
    let setup = vec![
        uniform("0.80").action(at("2026-11-01")),
        Record::of_reading_day(25),
    ];
    let mut office = park_of(setup, "", "mill,1,600kW,load,MILL,0,periodic,flat");
    read(
        &mut office,
        "",
        "MILL,2026-11-25 09:00,7200\nMAIN,2026-11-25 10:00,7300",
    );
    assert_eq!(office.desk().billed(MILL, "2026-11"), "5,760.00");
    office.enter("form=move-out&point=1&from=2026-11-28");
    assert!(verdict(&office).contains(&(DoubtCode::DraftWarnings, true)));
    read(&mut office, "", "MILL,2026-11-28 00:00,7900");
    assert_eq!(office.desk().billed(MILL, "2026-11"), "6,320.00");
    assert_eq!(office.oldest_draft().1.failures().count(), 0);
}
