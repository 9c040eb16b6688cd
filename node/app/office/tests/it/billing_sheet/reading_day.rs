//! The first sheet's date becomes the reading day, unless it is at the month's turn.

use wattle_office::Records as _;
use wattle_office::billing_sheet::Conversion;
use wattle_office::plan::Doubt;
use wattle_office::plan::reading_rule::RuleChange;

use super::super::office::{Office, at, yuan};
use super::{EDITIONS, park, uniform};

fn sheet(date: &str, [previous, current]: [u32; 2]) -> String {
    format!("租户,表号,抄表日期,上月读数,本月读数\nmill,K1,{date},{previous},{current}\n")
}

fn reading_day(office: &Office) -> u8 {
    let rule = office.at_counter(|park, _| park.registry.reading_rule(at("2026-11-15")));
    rule.map_or(1, |it| it.day)
}

pub(crate) fn set_reading_day(office: &mut Office, day: u8) {
    let change = RuleChange {
        day: Some(day),
        ..RuleChange::default()
    };
    let rules = office.at_counter(|park, records| change.rules(&records.billing().unwrap(), park));
    for rule in rules.unwrap() {
        office.submit(rule.action());
    }
}

#[test]
fn first_sheet_sets_the_reading_day_except_at_the_turn_of_the_month() {
    for (date, day) in [
        ("2026-10-20", 20),
        ("2026-10-25", 25),
        ("2026-10-28", 28),
        ("2026-10-31", 1),
        ("2026-11-02", 1),
    ] {
        let mut office = park();
        set_reading_day(&mut office, 1);
        office.upload_sheet(&sheet(date, [0, 1_000]), &[]);
        assert_eq!(reading_day(&office), day, "{date}");
    }
}

#[test]
fn park_with_the_wrong_day_is_told_a_remedy_that_gives_the_bills_of_its_sheet() {
    let mut office = park();
    set_reading_day(&mut office, 1);
    office.upload_sheet(&sheet("2026-10-31", [0, 1_000]), &[]);
    office.close("2026-10");
    office.advance("2026-12-02");

    let uploaded = office.upload_sheet(&sheet("2026-11-20", [1_000, 1_700]), &[]);
    let remedy = "wattle registrar start --reading-day 20";
    assert!(
        uploaded.notes.iter().any(|it| it.contains(remedy)),
        "{uploaded:?}"
    );

    set_reading_day(&mut office, 20);
    let (draft, _) = office.oldest_draft();
    let total = draft.bills.values().map(|bill| bill.total).max();
    assert_eq!(total, Some(yuan("560")));
}

#[test]
fn title_without_a_year_dates_the_sheet_of_the_month_before_the_parks_first() {
    let titled = |title: &str, previous: u32, current: u32| {
        format!(
            "{title}\nTenant,Meter,Previous reading,Current reading\nmill,K1,{previous},{current}\n"
        )
    };
    for [opening, first] in [
        ["Electricity, September", "Electricity, October"],
        ["9月电费", "10月电费"],
    ] {
        let mut office = park();
        office.upload_sheet(&titled(opening, 100, 500), &[]);
        let uploaded = office.upload_sheet(&titled(first, 500, 1_500), &[]);
        assert_eq!(uploaded.raised, [""; 0]);
        assert_eq!(office.bills("2026-10"), ["mill 800.00"], "{first}");
    }
}

/// A park that reads on some day, after the sheets of its first months. It is in the month `last`.
fn read_monthly(day: u8, last: u32) -> Office {
    let mut office = park();
    for month in 10..last {
        let name = format!("{}-{:02}", 2026 + month / 13, (month - 1) % 12 + 1);
        let next = format!("{}-{:02}-03", 2026 + month / 12, month % 12 + 1);
        office.advance(&format!("{next}T09:00"));
        office.use_browser();
        let registers = [month - 10, month - 9].map(|count| count * 1_000);
        office.upload_sheet(&sheet(&format!("{name}-{day}"), registers), &[]);
        office.close(&name);
    }
    office
}

#[test]
fn february_28_is_an_ordinary_reading_day_in_a_park_that_reads_on_the_28th() {
    let mut office = read_monthly(28, 14);
    office.advance("2027-03-03");
    let uploaded = office.upload_sheet(&sheet("2027-02-28", [4_000, 5_000]), &[]);
    assert!(!uploaded.notes.concat().contains("24:00"), "{uploaded:?}");

    let period = office.oldest_draft().1.reading_period.unwrap();
    assert_eq!(
        period.tenants,
        (at("2027-01-28"), at("2027-02-28").minus(1))
    );
}

fn february_park() -> Office {
    let mut office = Office::empty(at("2027-02-01"), EDITIONS.newest());
    office.submit(uniform("0.80").action(at("2027-02-01")));
    office.advance("2027-03-03");
    office.use_browser();
    office
}

/// The missing facts of a first sheet of February 28, or of one of the next day.
pub(crate) fn february_doubts(is_missing: bool) -> Vec<Doubt> {
    let file = sheet(
        if is_missing {
            "2027-02-28"
        } else {
            "2027-03-01"
        },
        [0, 1_000],
    );
    let sheet = wattle_files::sheet::read(file.as_bytes(), &Default::default()).unwrap();
    february_park().at_counter(|park, records| {
        Conversion::of(&sheet, park, records)
            .unwrap()
            .missing_facts()
    })
}

#[test]
fn first_sheet_of_february_28_asks_which_day_it_means() {
    let first = sheet("2027-02-28", [0, 1_000]);
    let mut unanswered = february_park();
    assert_eq!(
        unanswered
            .clone()
            .import_sheet(first.as_bytes(), &[])
            .missing_facts
            .len(),
        1
    );
    let earlier = unanswered.upload_sheet(&sheet("2027-02-25", [0, 1_000]), &[]);
    assert_eq!(earlier.missing_facts, [""; 0]);

    for (answer, end) in [
        ("reading-day=28", "2027-02-28"),
        ("reading-day=1", "2027-03-01"),
    ] {
        let mut office = february_park();
        assert_eq!(
            office.upload_sheet(&first, &[answer]).missing_facts,
            [""; 0]
        );
        let (draft, _) = office.desk().proposal();
        let mill = draft.months[0].bills.last().unwrap();
        assert_eq!(mill.bill.total, yuan("800"), "{answer}");
        assert_eq!(mill.meters[0].last, at(end).minus(1), "{answer}");
    }
}

#[test]
fn meter_that_was_replaced_on_the_day_before_a_round_opens_the_next_month_with_that_round() {
    let mut office = read_monthly(15, 11);
    office.advance("2026-11-16");
    office.enter("form=replacement&meter=1&at=2026-11-14T00:00&ratio=1&last=1970&start=0");
    office.upload_sheet(&sheet("2026-11-15", [1_000, 30]), &[]);
    office.advance("2026-12-02");
    office.close("2026-11");

    // December is a day longer than the time since November's round.
    office.advance("2026-12-16");
    let uploaded = office.upload_sheet(&sheet("2026-12-15", [30, 1_030]), &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!(office.bills("2026-12"), ["mill 800.00"]);
}
