//! A bill shows its calculations, and mentions only the changes that affected it.

use wattle_formats::event::Action;
use wattle_formats::record::{Audience, Record};
use wattle_formats::registration::ParticipantId;
use wattle_market::grid_bill::GridTerms;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::ParkTerms;

use super::approval::{park_of, read};
use super::office::{MILL, Office, SHOP, at, price, uniform};

fn remarks(office: &Office, id: ParticipantId) -> String {
    office.desk().bill(id, "2026-11").remarks().join("\n")
}

#[test]
fn first_bill_shows_its_price_formulas_and_no_change_notice() {
    let from = at("2026-11-01");
    let terms = Some(GridTerms {
        steps: Vec::new(),
        resale_cap_bp: Some(1_000),
    });
    let loss = BillingTerms {
        loss_bp: 300,
        ..BillingTerms::default()
    };
    let setup = vec![
        uniform("0.80").action(from),
        Action::SetGridTerms { from, terms },
        Action::SetBillingTerms { from, terms: loss },
        Record::of_reading_day(25),
    ];
    let rows = "mill,1,600kW,load,MILL,0,periodic,flat,,\nshop,2,100kW,load,SHOP,0,periodic,flat,4%,\n\
        cafe,3,100kW,load,CAFE,0,periodic,flat,,1.20";
    let mut office = park_of(setup, ",average uplift,fixed price", rows);
    let registers = [
        ("MILL", 80_000),
        ("SHOP", 30_000),
        ("CAFE", 10_000),
        ("MAIN", 120_000),
    ];
    read(
        &mut office,
        "",
        &registers
            .map(|(id, it)| format!("{id},2026-11-25 00:00,{it}"))
            .join("\n"),
    );
    office.enter_utility_bill("2026-11", "imported=120000&amount=87720");
    office.close("2026-11");
    // The cap allows 0.731 × 1.1 = 0.8041. The mill pays 1,592 more and the cafe 3,959, while the
    // shop pays 1,315.80 less. So 4,235.20 of their 5,551 go back.
    let formulas = [
        "64,000.00 CNY × 3.00 % = 1,920.00 CNY",
        "87,720.00 CNY ÷ 120,000.000 kWh × 1.04 = 0.760240 CNY/kWh",
        "(12,000.00 CNY − 10,000.000 kWh × 0.8041 CNY/kWh) × 0.76296",
    ];
    for (id, formula) in (1..).zip(formulas) {
        let text = remarks(&office, ParticipantId(id));
        assert!(text.contains(formula), "{text}");
        assert!(
            !text.contains("changed") && !text.contains("corrected"),
            "{text}"
        );
    }
    let mut table = Vec::new();
    office
        .desk()
        .bill(MILL, "2026-11")
        .readings()
        .write(&mut table, "")
        .unwrap();
    assert!(String::from_utf8(table).unwrap().contains("2026-11-25"));
}

#[test]
fn reason_for_a_price_change_is_visible_only_to_the_affected_tenant() {
    const REASON: &str = "short of cash";
    let mut office = Office::new();
    let query = format!("form=lease&point=2&month=2026-11&fixed-price=0.70&reason={REASON}");
    let reviewed = office.desk().task(&query);
    for action in reviewed.actions() {
        let encoded = wattle_formats::codec::encode(action);
        let is_private =
            matches!(action, Action::Record(it) if it.audience == Audience::Participant(SHOP));
        assert_eq!(
            String::from_utf8_lossy(&encoded).contains(REASON),
            is_private,
            "{action:?}"
        );
    }
    office.sign(&reviewed);
    office.close("2026-11");
    assert_eq!(remarks(&office, SHOP).matches("changed").count(), 1);
    assert!(remarks(&office, SHOP).contains(REASON));
    assert!(!remarks(&office, MILL).contains("changed"));
}

#[test]
fn tariff_correction_is_noted_only_on_the_bills_of_tenants_on_that_tariff() {
    let mut office = Office::new();
    office.enter("form=lease&point=2&month=2026-11&fixed-price=0.70&reason=agreed");
    office.submit(uniform("0.81").action(at("2026-11-01")).backdate("typo"));
    office.close("2026-11");
    assert!(remarks(&office, MILL).contains("typo"));
    assert!(!remarks(&office, SHOP).contains("typo"));
}

#[test]
fn draft_says_which_prices_nobody_has_stated() {
    let shanghai = wattle_defaults::province::Province::named("shanghai").unwrap();
    let mut office = Office::moved_in(shanghai, at("2031-03-01"));
    let list = "participant,building,connection,generation,meter,asset,register (kWh),mode,profile\n\
        mill,1,100kW,20kW,load,K1,10,periodic,flat\nmill,1,,,generation,K2,10,periodic,daylight\n";
    office.import_list(list, "from=2031-03-01T00:00");
    office.advance("2031-04-02");
    office.replace_readings(
        "资产编号,抄表时间,总示数(kWh)\nK1,2031-04-01,1010\nK2,2031-04-01,2010\n",
    );

    let said = |office: &Office| {
        let (_, bills) = office.desk().closing_statement("mill");
        let text = bills[0].remarks().join(" ");
        [
            "The prices of 2031-03 are not entered yet",
            "The feed-in price is Wattle's default",
        ]
        .map(|remark| text.contains(remark))
    };
    assert_eq!(said(&office), [true, true]);

    let from = at("2031-03-01");
    let terms = ParkTerms {
        feed_in: price("0.30"),
        export: price("0.20"),
        wheeling: price("0.05"),
    };
    office.submit(uniform("0.80").action(from).backdate("the lease"));
    office.submit(Action::SetTerms { from, terms }.backdate("the contract"));
    assert_eq!(said(&office), [false, false]);
}
