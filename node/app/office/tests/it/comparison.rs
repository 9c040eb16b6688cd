//! How a bill compares itself with the one before it.

use wattle_office::plan::correction::{Correction, Input};
use wattle_office::values::ratio;
use wattle_reports::invoice::Bill;

use super::office::{MILL, MILL_METER, Office, at, uniform};

/// The first two bills after moving in on 21 October. The tariff is entered on the 10th.
/// A shop uses 100 kWh a day, and a roof sells as much.
fn bills(name: &str) -> [Bill; 2] {
    let mut office = Office::empty(at("2026-10-01"), 10);
    office.advance("2026-10-10");
    let tariff = uniform("0.80").action(at("2026-10-01"));
    office.submit(tariff.backdate("the park's first prices"));

    let list = "participant,building,connection,generation,meter,asset,register (kWh),mode,profile\n\
        shop,1,100kW,,load,K1,0,periodic,flat\n\
        roof,2,100kW,100kW,generation,K2,0,periodic,flat\n";
    office.import_list(list, "from=2026-10-21T00:00");
    for (month, day, kwh) in [
        ("2026-10", "2026-11-01", 1_100),
        ("2026-11", "2026-12-01", 4_100),
    ] {
        office.advance(&format!("{day}T12:00"));
        let header = "资产编号,抄表时间,总示数(kWh)";
        office.replace_readings(&format!("{header}\nK1,{day},{kwh}\nK2,{day},{kwh}\n"));
        office.close(month);
    }

    let desk = office.desk();
    ["2026-10", "2026-11"].map(|month| desk.bill(desk.id(name), month))
}

#[test]
fn comparison_with_a_partial_month_states_both_bills_days() {
    let [first, second] = bills("shop");
    assert_eq!(
        second.change().unwrap().headline(),
        "1,520.00 CNY more than in 2026-10 (30 days against 11)"
    );

    let remarks = first.remarks().concat();
    assert!(
        !remarks.contains("retroactively") && !remarks.contains("prorated"),
        "{remarks}"
    );
}

#[test]
fn seller_whose_credit_grew_reads_that_it_earned_more() {
    let headline = bills("roof")[1].change().unwrap().headline();
    assert!(
        headline.starts_with("You earned") && headline.contains("more"),
        "{headline}"
    );
}

#[test]
fn comparison_starts_from_the_corrected_bill() {
    let mut office = Office::new();
    let input = Input::Ratio {
        meter: MILL_METER,
        ratio: ratio("8").unwrap(),
    };
    office.correct(&Correction::new(at("2026-10-01"), None, input));
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    office.close("2026-11");

    // The mill now uses 800 kWh a day, at 0.80 CNY.
    let bill = office.desk().bill(MILL, "2026-11");
    let change = bill.change().unwrap();
    assert_eq!(change.headline(), "640.00 CNY less than in 2026-10");
    assert_eq!((change.energy, change.from_prices), (-800_000, 0));
}
