//! The prices of the utility's last bill, and what trades and approvals make of each source.

use wattle_defaults::province::Province;
use wattle_formats::record::UtilityLines;
use wattle_office::plan::pass_on::last_bill;
use wattle_office::plan::{contract, utility_lines};
use wattle_office::review::Reviewed;
use wattle_office::{Records as _, price_basis};
use wattle_reports::price_basis::PriceBasis;

use super::derived_entries::corrections;
use super::office::{Office, at, month, price};

const HOURS: &str = "valley 0:00-8:00, peak 16:00-22:00";

/// A park on its tenth day.
fn park(province: &str) -> Office {
    let mut office = Office::moved_in(Province::named(province).unwrap(), at("2026-10-01"));
    office.advance("2026-10-10");
    office
}

fn add_tenant(office: &mut Office) {
    let list = "participant,building,connection,meter,asset,register (kWh),mode,profile\n\
        mill,1,100kW,load,K1,0,periodic,flat\n";
    office.import_list(list, "from=2026-10-01T00:00");
}

/// The review of accepting a contract.
pub(crate) fn contract_in(province: &str) -> Reviewed {
    let office = park(province);
    let desk = office.desk();
    desk.review(contract::plan_acceptance(1, desk.park()))
}

fn basis(office: &Office, name: &str) -> PriceBasis {
    office.at_counter(|park, _| price_basis::of_bills(None, month(name), park))
}

fn is_asked(office: &Office) -> bool {
    office.at_counter(|park, records| {
        let first = last_bill::first_month(&records.billing().unwrap(), park);
        last_bill::is_needed(park) && first == Some(month("2026-10"))
    })
}

fn enter_last_bill(office: &mut Office) {
    let desk = office.desk();
    let mut lines = UtilityLines::new(month("2026-10"));
    utility_lines::set_hours(&mut lines, &HOURS.parse().unwrap(), desk.park());
    assert_eq!(last_bill::bands(&lines), [1, 2, 3]);
    for (band, text) in [(1, "1.10"), (2, "0.70"), (3, "0.40")] {
        lines.prices[band] = Some(price(text));
    }

    let status = desk.records().billing().unwrap();
    let reviewed = desk.review(last_bill::plan(&lines, &status, desk.park()));
    assert_eq!((reviewed.doubts(), reviewed.obstacle()), (&[][..], None));
    office.sign(&reviewed);
}

#[test]
fn every_province_without_a_current_table_is_unstated_and_is_asked() {
    for province in wattle_defaults::province::all() {
        let office = Office::moved_in(province, at("2026-10-01"));
        let found = office.at_counter(|park, _| price_basis::of_market(at("2026-10-01"), park));
        let expected = match province.table() {
            Some(_) => PriceBasis::Current,
            None => PriceBasis::Unstated {
                has_foreign_hours: province.hours.is_none(),
            },
        };
        assert_eq!(found, expected, "{}", province.name);
        assert_eq!(is_asked(&office), found.is_unstated(), "{}", province.name);
    }
}

#[test]
fn last_bills_prices_apply_from_the_start_and_never_pass_as_final() {
    for (province, is_at_setup) in [("shaanxi", true), ("anhui", true), ("shaanxi", false)] {
        let mut office = park(province);
        let mut steps = [add_tenant, enter_last_bill];
        steps.rotate_left(usize::from(is_at_setup));
        steps.into_iter().for_each(|step| step(&mut office));
        assert!(!is_asked(&office));
        assert_eq!(
            basis(&office, "2026-10"),
            PriceBasis::Earlier { month: None }
        );

        // 2,400 kWh, spread evenly: 600 at the peak, 1,000 flat and 800 in the valley.
        office.advance("2026-11-02");
        office.replace_readings("资产编号,抄表时间,总示数(kWh)\nK1,2026-11-01,2400\n");
        assert_eq!(office.bills("2026-10"), ["mill 1,680.00"], "{province}");
        let stops = office.approval_stops().concat();
        assert!(stops.contains("draft.provisional_prices"), "{stops}");

        let query = format!(
            "choices=1&bill_at=on&hours={HOURS}&peak_kwh=600&peak_price=1.20&flat_kwh=1000&\
             flat_price=0.70&valley_kwh=800&valley_price=0.40&purchases=1740"
        );
        office.enter_utility_bill("2026-10", &query);
        assert_eq!(basis(&office, "2026-10"), PriceBasis::Current);
        let earlier = Some(month("2026-10"));
        assert_eq!(
            basis(&office, "2026-11"),
            PriceBasis::Earlier { month: earlier }
        );
        assert_eq!(office.approval_stops(), [""; 0]);

        office.close("2026-10");
        assert_eq!(office.bills("2026-10"), ["mill 1,740.00"]);
        assert_eq!(corrections(&office), [""; 0]);
        let desk = office.desk();
        let remarks = desk.bill(desk.id("mill"), "2026-10").remarks().concat();
        assert_eq!(remarks.contains("retroactively"), !is_at_setup, "{remarks}");
    }
}
