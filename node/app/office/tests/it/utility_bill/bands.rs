//! A utility bill's bands against the main meter's intervals, in a month with a holiday valley.
//!
//! The mill takes 100 kW all the time, and is the park's only tenant. On the holidays of October,
//! four hours at noon are a deep valley.

use wattle_defaults::province::Province;
use wattle_market::calendar::DayKind;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_office::review::Reviewed;

use super::super::office::{Office, at};

const ORDINARY: &str = "valley 0:00-8:00, peak 16:00-22:00";
const HOLIDAYS: &str = "valley 0:00-8:00, peak 16:00-22:00, holidays: deep-valley 11:00-15:00";

/// The park in early November. The main meter lacks the intervals of some days.
fn park(year: u32, gap: std::ops::Range<u64>) -> Office {
    let first = at(&format!("{year}-10-01"));
    let mut office = Office::moved_in(Province::named("anhui").unwrap(), first);
    let list = "participant,building,connection,meter,asset,register (kWh)\n\
        park-operator,,2MW,main-import,MAIN,0\nmill,1,600kW,load,MILL,0\n";
    office.import_list(list, &format!("from={year}-10-01T00:00"));
    office.advance(&format!("{year}-11-03"));

    let mut file = "asset,time,register (kWh)\n".to_owned();
    office.at_counter(|park, _| {
        for (asset, gap) in [("MAIN", gap), ("MILL", 0..0)] {
            for count in (1..=31 * 96).filter(|count| !gap.contains(&(count / 96))) {
                file += &format!("{asset},{},{}\n", park.time(first.plus(count)), count * 25);
            }
        }
    });
    office.replace_readings(&file);
    office
}

/// The kWh in the deep valley, by the holidays that the park knows.
fn deep_valley_kwh(office: &Office) -> u32 {
    office.at_counter(|park, _| {
        let days = (0..31).map(|day| at("2026-10-01").plus(day * 96));
        let kinds = days.map(|day| park.registry.kind_of_day(day, park.offset()));
        400 * kinds.filter(|kind| *kind == DayKind::Holiday).count() as u32
    })
}

/// The utility's charges, in CNY.
fn charges(deep_kwh: u32) -> f64 {
    let deep = f64::from(deep_kwh);
    18_600.0 * 1.10 + (31_000.0 - deep) * 0.70 + 24_800.0 * 0.40 + deep * 0.20
}

fn bill(office: &Office, month: &str, hours: &str, deep_kwh: u32) -> Reviewed {
    let query = format!(
        "choices=1&bill_at=on&hours={hours}&peak_kwh=18600&peak_price=1.10&flat_kwh={}&\
         flat_price=0.70&valley_kwh=24800&valley_price=0.40&deep-valley_kwh={deep_kwh}&\
         deep-valley_price=0.20&purchases={:.2}",
        31_000 - deep_kwh,
        charges(deep_kwh)
    );
    office.desk().utility_bill(month, &query)
}

fn misplaced(reviewed: &Reviewed) -> Option<&str> {
    let mut doubts = reviewed.doubts().iter();
    let doubt = doubts.find(|doubt| doubt.code == DoubtCode::MisplacedEnergy)?;
    assert!(doubt.kind == DoubtKind::Mistake);
    Some(&doubt.text)
}

/// October's bill, with its deep valley either on every day or on holidays.
pub(crate) fn with_deep_valley(is_daily: bool) -> Reviewed {
    let office = park(2026, 0..0);
    let daily = format!("{ORDINARY}, deep-valley 11:00-15:00");
    let hours = if is_daily { &daily } else { HOLIDAYS };
    bill(&office, "2026-10", hours, deep_valley_kwh(&office))
}

#[test]
fn holiday_hours_bill_the_utilitys_charges_and_gaps_raise_no_doubt() {
    for gap in [0..0, 1..4, 10..20] {
        let mut office = park(2026, gap.clone());
        let deep_kwh = deep_valley_kwh(&office);
        assert!(deep_kwh >= 1_200);
        let reviewed = bill(&office, "2026-10", HOLIDAYS, deep_kwh);
        assert_eq!(reviewed.doubts(), [], "{gap:?}");

        office.sign(&reviewed);
        let billed = office.bills("2026-10")[0].replace(',', "");
        assert_eq!(billed, format!("mill {:.2}", charges(deep_kwh)));
        assert_eq!(office.oldest_draft().1.misplaced_energy, None);
    }
}

#[test]
fn misplaced_energy_is_stated_with_its_amount_and_stops_the_approval() {
    let mut office = park(2026, 0..0);
    let deep_kwh = deep_valley_kwh(&office);
    let daily = format!("{ORDINARY}, deep-valley 11:00-15:00");
    let reviewed = bill(&office, "2026-10", &daily, deep_kwh);

    // The noon of the other days is billed 0.50 CNY/kWh too low.
    let kwh = 31 * 400 - deep_kwh;
    let text = misplaced(&reviewed).unwrap().replace(',', "");
    let figures = [format!("{kwh}.00 kWh"), format!("{}.00 CNY", kwh / 2)];
    assert!(figures.iter().all(|figure| text.contains(figure)), "{text}");

    office.sign(&reviewed);
    let warnings = office.desk().warnings("2026-10");
    let mut stops = warnings
        .iter()
        .filter(|warning| warning.kind != wattle_office::plan::DoubtKind::Note);
    assert!(stops.any(|warning| warning.code == "draft.misplaced_energy"));
}

#[test]
fn year_without_a_calendar_is_named_at_entry_and_in_the_draft() {
    let mut office = park(2031, 0..0);
    let reviewed = bill(&office, "2031-10", HOLIDAYS, 1_200);
    let remedy = "wattle registrar calendar 2031 --file FILE";
    assert!(misplaced(&reviewed).unwrap().contains(remedy));

    office.sign(&reviewed);
    let warnings = office.desk().warnings("2031-10");
    let mut texts = warnings.iter().map(|warning| &warning.text);
    assert!(texts.any(|text| text.starts_with("The holiday calendar of 2031 is missing")));
}

#[test]
fn without_intervals_a_band_needs_hours_on_a_day_of_the_month() {
    let mut office = Office::before_readings();
    office.sign(&office.desk().sheet("2026-12-01", [1_085, 11_230, 6_200]));

    // November has no holiday.
    let reviewed = bill(&office, "2026-11", HOLIDAYS, 1_200);
    let text = misplaced(&reviewed).unwrap();
    assert!(text.contains("no day of 2026-11 has hours"), "{text}");
}
