//! A hand-read tenant pays (this reading − last reading) × ratio × price, as on a spreadsheet.

mod cases;
pub(crate) mod issuing;
mod losses;
mod plant;

use wattle_defaults::park::{TARIFF, UTC_OFFSET_MINUTES};
use wattle_formats::edition::EDITIONS;
use wattle_formats::record::{HandReadPool, ReadingRule, Record};
use wattle_office::entry::task;
use wattle_office::plan::prices::Prices;
use wattle_office::plan::{Doubt, DoubtCode};
use wattle_office::review::{Reviewed, review};
use wattle_office::upload::{Kind, Parsed};

use super::office::{Office, accepted, at, month, submitted, uniform, uploaded};

const START: &str = "2026-09-01";
const SHEET: &str = "资产编号,抄表时间,总示数(kWh),尖(kWh),峰(kWh),平(kWh),谷(kWh),最大需量(kW)";

/// A new park without tenants.
fn new_park(day: u8) -> Office {
    let mut office = Office::empty(at(START), EDITIONS.newest());
    office.submit(Record::of_reading_day(day));
    office.submit(ReadingRule::new(at(START), day, HandReadPool::Excluded).action());
    office
}

/// Only September has sharp hours.
fn banded([sharp, peak, flat, valley]: [f64; 4]) -> Prices {
    let usual = format!(r#""0:00"="{valley:.2}","8:00"="{peak:.2}","18:00"="{flat:.2}""#);
    let noon = format!(r#""11:00"="{sharp:.2}","12:00"="{peak:.2}""#);
    let file =
        format!("[[days]]\nprices={{{usual}}}\n[[days]]\nmonths=[9]\nprices={{{usual},{noon}}}");
    Prices::CalendarTariff(TARIFF, wattle_defaults::days::parse(&file).unwrap())
}

/// Signs a plan, and returns its doubts. All meters are new, so they do start at zero.
fn sign(office: &mut Office, reviewed: &Reviewed) -> Vec<Doubt> {
    office.sign(reviewed);
    let doubts = reviewed.doubts().iter().cloned();
    doubts
        .filter(|it| it.code != DoubtCode::OpeningAtZero)
        .collect()
}

fn list(office: &mut Office, file: &str, from: &str) -> Vec<Doubt> {
    let list = Parsed::of(
        Kind::Tenants,
        format!("\n{file}").as_bytes(),
        UTC_OFFSET_MINUTES,
        None,
    );
    let reviewed = office.at_counter(|park, records| {
        let fields = task::list_fields(&list.rows, park)
            .with("from", from)
            .with("reason", "lease");
        accepted(task::check(&fields, park, records).unwrap())
    });
    sign(office, &reviewed)
}

fn form(office: &mut Office, query: &str) -> Vec<Doubt> {
    let reviewed = office.at_counter(|park, records| {
        accepted(task::check(&submitted(query), park, records).unwrap())
    });
    sign(office, &reviewed)
}

/// A reading sheet whose rows may leave out their last cells.
fn sheet(rows: &str) -> String {
    let rows = rows
        .lines()
        .map(|it| format!("{it}{}\n", ",".repeat(7 - it.matches(',').count())));
    format!("{SHEET}\n{}", String::from_iter(rows))
}

fn upload(office: &mut Office, file: &str) -> Vec<Doubt> {
    let reviewed = office
        .at_counter(|park, records| review(uploaded(file, park, records), park, records).unwrap());
    sign(office, &reviewed)
}

fn read(office: &mut Office, rows: &str) -> Vec<Doubt> {
    upload(office, &sheet(rows))
}

fn approve(office: &mut Office, name: &str) {
    office.approve(month(name));
}

/// A roof is paid 0.4155 CNY/kWh for 50,000 kWh, and the utility pays this amount for 8,000 kWh.
pub(crate) fn approval_with_exports(payment: &str) -> Reviewed {
    let mut office = new_park(1);
    office.submit(uniform("0.80").action(at(START)));
    let file = "participant,building,connection,generation,meter,asset,register (kWh),mode,profile\n\
        mill,1,2MW,,load,MILL,0,periodic,flat\n\
        shop,2,1MW,1MW,generation,ROOF,0,periodic,daylight\n";
    list(&mut office, file, START);
    office.advance("2026-10-02");
    read(&mut office, "MILL,2026-10-01,400000\nROOF,2026-10-01,50000");

    let bill = format!("imported=360000&exported=8000&amount=280000&exports={payment}");
    office.enter_utility_bill("2026-09", &bill);
    office.desk().approval("2026-09")
}
