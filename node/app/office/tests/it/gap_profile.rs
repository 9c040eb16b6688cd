//! Long gaps of a factory that works day shifts, priced against its true curve.

use wattle_defaults::park::{TARIFF, UTC_OFFSET_MINUTES};
use wattle_market::calendar::DayKind;
use wattle_market::interval::DeliveryInterval;
use wattle_office::plan::prices::Prices;

use super::office::{Office, at};

const START: &str = "2026-11-01";

/// The factory's watt-hours in an interval. Its days differ by a few percent.
fn used_wh(interval: DeliveryInterval) -> i64 {
    let quarter = interval.0 - at(START).0;
    let is_workday = DayKind::among(interval, UTC_OFFSET_MINUTES, &[]) == DayKind::Workday;
    let kw = match (is_workday, quarter % 96 / 4) {
        (true, 8..12 | 13..20) => 190,
        (true, 12) => 80,
        (false, 9..15) => 45,
        _ => 22,
    };
    kw * 250 * (97 + (quarter / 96 * 5 % 7) as i64) / 100
}

/// A month's true amount in CNY.
fn true_amount(first: &str, end: &str) -> f64 {
    let price = |interval: u64| match (interval - at(START).0) % 96 / 4 {
        0..8 => 0.30,
        16..22 => 1.20,
        _ => 0.70,
    };
    let cost = |interval| used_wh(DeliveryInterval(interval)) as f64 / 1e3 * price(interval);
    (at(first).0..at(end).0).map(cost).sum()
}

/// The park on a day, whose meter has reported outside a gap. It misses a boundary on most days.
fn park(profile: &str, gap: [&str; 2], today: &str) -> Office {
    park_missing(|quarter| quarter % 101 == 50, profile, gap, today)
}

fn park_missing(misses: fn(u64) -> bool, profile: &str, gap: [&str; 2], today: &str) -> Office {
    let mut office = Office::empty(at(START), wattle_formats::edition::EDITIONS.newest());
    let day = r#""0:00"="0.30","8:00"="0.70","16:00"="1.20","22:00"="0.70""#;
    let prices = wattle_defaults::days::parse(&format!("[[days]]\nprices={{{day}}}")).unwrap();
    office.submit(Prices::CalendarTariff(TARIFF, prices).action(at(START)));
    let header = "participant,building,connection,meter,asset,mode,register (kWh),profile";
    let list = format!("{header}\nfactory,1,400kW,load,F1,interval,5000,{profile}\n");
    office.import_list(&list, &format!("from={START}T00:00"));
    office.advance(today);

    let mut file = "asset,time,register (kWh)\n".to_owned();
    let mut register = 5_000_000;
    office.at_counter(|park, _| {
        for interval in (at(START).0..at(today).0).map(DeliveryInterval) {
            register += used_wh(interval);
            let is_missed = misses(interval.0 - at(START).0);
            if !is_missed && !(at(gap[0]).next()..at(gap[1])).contains(&interval.next()) {
                let kwh = register as f64 / 1e3;
                file += &format!("F1,{},{kwh:.3}\n", park.time(interval.next()));
            }
        }
    });
    office.replace_readings(&file);
    office
}

fn billed(office: &Office, month: &str) -> String {
    let desk = office.desk();
    desk.billed(desk.id("factory"), month)
}

fn error(office: &Office, month: &str, end: &str) -> f64 {
    let amount: f64 = billed(office, month).replace(',', "").parse().unwrap();
    (amount / true_amount(&format!("{month}-01"), end) - 1.0).abs()
}

#[test]
fn days_before_the_gateway_are_priced_within_half_a_percent_as_the_draft_says() {
    let mut office = park("", [START, "2026-11-24T10:00"], "2026-12-02");
    assert!(error(&office, "2026-11", "2026-12-01") < 0.005);
    assert_eq!(office.gap_profiles().due.len(), 1);
    let drafted = billed(&office, "2026-11");
    let stops = office.approval_stops();

    office.share();
    assert!(office.gap_profiles().due.is_empty());
    assert_eq!(office.approval_stops(), stops);

    office.close("2026-11");
    assert_eq!(billed(&office, "2026-11"), drafted);
    let desk = office.desk();
    let said = desk.bill(desk.id("factory"), "2026-11").remarks().concat();
    assert!(
        said.contains("measured days") && !said.contains("changed"),
        "{said}"
    );
}

#[test]
fn hourly_registers_and_a_bad_link_give_the_shape_too() {
    for misses in [|quarter| quarter % 4 != 3, |quarter| quarter % 5 == 1] {
        let mut office = park_missing(misses, "", [START, "2026-11-24T10:00"], "2026-12-02");
        office.share();
        let error = error(&office, "2026-11", "2026-12-01");
        assert!(error < 0.005, "{error}");
    }
}

#[test]
fn outage_across_the_months_end_is_divided_by_the_measured_days() {
    // November ends with a weekend and a Monday.
    let mut office = park("", ["2026-11-28", "2026-12-03"], "2027-01-02");
    assert!(error(&office, "2026-11", "2026-12-01") < 0.005);

    office.close("2026-11");
    office.share();
    assert!(error(&office, "2026-12", "2027-01-01") < 0.005);
}

#[test]
fn typed_profile_stays_and_a_gap_with_earlier_days_needs_none() {
    for office in [
        park("night-shift", [START, "2026-11-24"], "2026-12-02"),
        park("", ["2026-11-16", "2026-11-19"], "2026-12-02"),
    ] {
        let profiles = office.gap_profiles();
        assert!(profiles.due.is_empty() && profiles.guesses.is_empty());
    }
}

#[test]
fn too_few_measured_days_are_called_a_guess() {
    let office = park("", [START, "2026-11-30"], "2026-12-02");
    let profiles = office.gap_profiles();
    let remarks = profiles.guesses;
    assert!(profiles.due.is_empty());
    assert!(
        remarks[0].contains("of the energy") && remarks[0].contains("a guess"),
        "{remarks:?}"
    );
}

#[test]
fn running_month_is_drafted_with_the_shape_of_its_measured_days() {
    let office = park("", [START, "2026-11-17T10:00"], "2026-11-26T01:00");
    let error = error(&office, "2026-11", "2026-11-26");
    assert!(error < 0.005, "{error}");
}

#[test]
fn bill_states_how_much_of_its_energy_has_guessed_hours() {
    let remark = |misses, gap| {
        let mut office = park_missing(misses, "", gap, "2026-12-02");
        office.use_browser();
        office.share();
        let approval = office.desk().approval("2026-11");
        assert!(approval.actions().iter().all(|it| office.permits(it)));
        office.close("2026-11");

        let desk = office.desk();
        let remarks = desk.bill(desk.id("factory"), "2026-11").remarks();
        remarks.into_iter().find(|text| text.contains("The split"))
    };
    let hourly: fn(u64) -> bool = |quarter| quarter % 4 != 3;
    assert_eq!(remark(hourly, [START, START]), None);
    assert_eq!(
        remark(|_| false, ["2026-11-16T01:00", "2026-11-16T04:00"]),
        None
    );

    let wh = |first, end| {
        (at(first).0..at(end).0)
            .map(|it| used_wh(DeliveryInterval(it)))
            .sum::<i64>()
    };
    let share = 100.0 * wh("2026-11-16", "2026-11-19") as f64 / wh(START, "2026-12-01") as f64;
    let said = remark(hourly, ["2026-11-16", "2026-11-19"]).unwrap();
    assert!(said.contains(&format!("or {share:.0}% of")), "{said}");
}
