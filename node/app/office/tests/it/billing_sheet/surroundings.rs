//! What stands around a sheet's table, and what it lacks.

use wattle_formats::books::{CheckCode, OverchargeAnswer};
use wattle_formats::registration::MeterId;
use wattle_market::units::WattHours;
use wattle_office::Records as _;
use wattle_office::plan::DoubtCode;
use wattle_office::review::Reviewed;
use wattle_reports::reconciliation::remedy_in;

use super::super::office::{Office, at};
use super::park;

const TITLE: &str = "2026年10月电费表";
const TABLE: &str = "租户,表号,上期读数,本期读数,单价,金额\n\
    甲厂,K1,0,6000,0.8,4800\n乙厂,K2,0,4000,0.8,3200";
const BILLS: [&str; 2] = ["甲厂 4,800.00", "乙厂 3,200.00"];
const SHARING: &str = "imported=10500&purchases=8400&choices=1&losses=on";

fn later_park() -> Office {
    let mut office = park();
    office.advance("2026-11-08");
    office
}

/// The review of sharing the losses, in a park without a main meter that reads on a day of October.
pub(crate) fn sharing_losses(day: &str) -> Reviewed {
    let mut office = park();
    office.upload_sheet(&format!("{TITLE}\n抄表日期：2026-10-{day}\n{TABLE}\n"), &[]);
    office.desk().utility_bill("2026-10", SHARING)
}

#[test]
fn note_of_units_stops_an_upload_only_with_a_scale_or_another_currency() {
    let sheet = |note: &str| format!("{TITLE}\n{note}\n{TABLE}\n");
    for note in [
        "单位：度、元",
        "单位：千瓦时、元",
        "单位：kWh/元",
        "单位：元/度",
    ] {
        let mut office = park();
        assert_eq!(office.upload_sheet(&sheet(note), &[]).raised, [""; 0]);
        assert_eq!(office.bills("2026-10"), BILLS, "{note}");
    }

    for (note, unit) in [
        ("单位：万元", "万元"),
        ("单位：度、万元", "万元"),
        ("单位：千瓦时、美元", "美元"),
    ] {
        let raised = park().upload_sheet(&sheet(note), &[]).raised;
        assert!(raised[0].contains(unit), "{raised:?}");
    }
}

#[test]
fn figures_below_the_total_are_listed_and_a_meter_there_is_not_dropped() {
    let footer = "合计,,,,,8000\n供电局总电量,10200\n平均单价,,,0.8";
    let mut office = park();
    let uploaded = office.upload_sheet(&format!("{TITLE}\n{TABLE}\n{footer}\n"), &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!(office.bills("2026-10"), BILLS);
    let notes = uploaded.notes.concat();
    assert!(notes.contains("have no readings: 6–7."), "{notes}");

    let late = format!("{TITLE}\n{TABLE}\n{footer}\n丙厂,K3,0,100,0.8,80\n");
    let mut office = park();
    let raised = office.upload_sheet(&late, &[]).raised;
    assert!(raised.len() + office.bills("2026-10").len() > 2);
}

#[test]
fn stated_period_ends_with_the_readings_unless_it_is_a_calendar_month() {
    for (note, end) in [
        ("计费期间：2026.10.6-2026.11.6", "2026-11-06"),
        ("用电期间：2026年10月6日至11月6日", "2026-11-06"),
        ("计费期间：2026-10-01 至 2026-10-31", "2026-11-01"),
        ("租赁期间：2026.10.6-2026.11.6", "2026-11-01"),
    ] {
        let mut office = later_park();
        office.upload_sheet(&format!("{TITLE}\n{note}\n{TABLE}\n"), &[]);
        let latest = office.at_counter(|_, records| records.latest(MeterId(1)));
        assert_eq!(latest.unwrap().interval.next(), at(end), "{note}");
    }
}

#[test]
fn losses_are_promised_exactly_where_they_are_shared() {
    for (date, day, main, is_shared) in [
        ("2026-11-01", 1, "", true),
        ("2026-11-04", 4, "", true),
        ("2026-11-05", 5, "", false),
        ("2026-10-20", 20, "", false),
        ("2026-10-27", 27, "", false),
        ("2026-10-28", 28, "", true),
        ("2026-10-20", 20, "总表,K0,0,10500,,", true),
    ] {
        let mut office = later_park();
        super::reading_day::set_reading_day(&mut office, day);
        let sheet = format!("{TITLE}\n抄表日期：{date}\n{TABLE}\n{main}\n");
        let notes = office.upload_sheet(&sheet, &[]).notes.concat();
        // The utility's month is longer than the first round, of which a reserve is held back.
        let bill = SHARING.replace("10500", if day == 28 { "11500" } else { "10500" });
        let reviewed = office.desk().utility_bill("2026-10", &bill);
        office.sign(&reviewed);
        let remarks = office.share().concat();

        let mut doubts = reviewed.doubts().iter();
        let is_asked = doubts.any(|doubt| doubt.code == DoubtCode::UnmeasuredLosses);
        let said = [notes, remarks].map(|text| text.contains("Add the main meter's row"));
        assert_eq!((is_asked, said), (!is_shared, [!is_shared; 2]), "{date}");
        assert_eq!(office.bills("2026-10") != BILLS, is_shared, "{date}");
    }
}

#[test]
fn import_is_the_utilitys_if_only_the_export_has_a_main_meter() {
    let roof = "光伏发电表,K3,0,2000,,\n光伏上网表,K4,0,200,,";
    let mut office = park();
    office.upload_sheet(&format!("{TITLE}\n{TABLE}\n{roof}\n"), &["row:K3=30kW"]);
    let query = "imported=8400&purchases=6720&exported=200&exports=90";
    let reviewed = office.desk().utility_bill("2026-10", query);
    assert_eq!(reviewed.doubts(), []);
    office.sign(&reviewed);

    let drafted = office.oldest_draft().1;
    office.close("2026-10");
    for month in [drafted, office.desk().reconciled("2026-10")] {
        // 8,400 + 2,000 − 200 − 10,000 kWh.
        assert_eq!(month.energy.losses, Some(WattHours(200_000)));
        assert_eq!(month.failure(CheckCode::Losses), None);
        assert_eq!(month.failure(CheckCode::UtilityEnergy), None);
    }
}

#[test]
fn first_period_that_exceeds_the_utility_bill_is_settled_by_its_opening_date() {
    // The previous readings are 40 days old, and the park uses 250 kWh a day.
    let sheet = format!("{TITLE}\n抄表日期：2026-10-25\n{TABLE}\n总表,K0,0,10100,,\n");
    let mut office = park();
    office.upload_sheet(&sheet, &[]);
    office.enter_utility_bill("2026-10", "imported=7828&purchases=6262.40");

    let month = office.oldest_draft().1;
    assert!(month.failure(CheckCode::UtilityEnergy).is_some());
    let (_, command) = remedy_in(&month, CheckCode::UtilityEnergy);
    assert_eq!(command, Some("wattle registrar start --opening-date DATE"));

    office.submit(wattle_formats::record::Record::of_opening_date(at(
        "2026-09-15",
    )));
    let month = office.oldest_draft().1;
    assert_eq!(month.failure(CheckCode::UtilityEnergy), None);
    assert_eq!(remedy_in(&month, CheckCode::UtilityEnergy).1, None);
    assert_eq!(
        month.overcharge.unwrap().answer,
        OverchargeAnswer::NoneFound
    );
}

#[test]
fn sheet_of_a_month_that_is_not_over_is_not_taken_for_the_one_before() {
    let file = format!("2026年11月电费表\n{TABLE}\n");
    let raised = later_park().upload_sheet(&file, &[]).raised;
    assert!(
        raised[0].contains("2026-11, which is not over"),
        "{raised:?}"
    );
}

#[test]
fn letter_before_a_rooms_number_is_its_building() {
    let mut office = park();
    let rows = "房号,租户,上期读数,本期读数\nA101,甲厂,0,1\nB201室,乙厂,0,1\n301,丙厂,0,1";
    assert_eq!(
        office
            .upload_sheet(&format!("{TITLE}\n{rows}\n"), &[])
            .raised,
        [""; 0]
    );

    let desk = office.desk();
    let points = desk.park().registry.points.iter();
    let buildings = points.map(|row| wattle_reports::labels::building_name(row.point.building));
    assert_eq!(Vec::from_iter(buildings), ["A", "B", "1"]);
}
