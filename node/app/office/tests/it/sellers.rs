//! A park with a hand-read roof: its payouts, and the neighbors of a corrected meter.

use wattle_formats::edition::{EDITIONS, REGISTER_RULES};
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::units::Money;
use wattle_office::documents;
use wattle_office::plan::{self, payout};
use wattle_words::document::Report as _;

use super::office::{MILL, Office, SHOP, month, yuan};

const ROOF: ParticipantId = ParticipantId(3);

fn read(office: &mut Office, day: &str, months: u32) {
    let rows = [
        ("MAIN", 250),
        ("MILL", 3_000),
        ("SHOP", 3_000),
        ("PV", 9_000),
        ("AUX", 900),
    ];
    let rows = rows.map(|(asset, monthly)| {
        let opening = 1_000 * u32::from(asset == "MILL");
        format!("{asset},{day} 00:00,{}\n", opening + monthly * months)
    });
    office.replace_readings(&format!("表号,抄表时间,本期示数(kWh)\n{}", rows.concat()));
}

/// October is closed. November has run for four weeks, in which only the roof's use is forecast.
fn park(edition: u32) -> Office {
    let mut office = Office::before_october(edition);
    let list = "participant,building,connection,generation,meter,asset,register,mode,profile\n\
        roof,3,200kW,200kW,generation,PV,0kWh,periodic,daylight\n\
        roof,3,200kW,200kW,load,AUX,0kWh,periodic,flat\n";
    office.import_list(list, "from=2026-10-01");
    office.advance("2026-11-02");
    read(&mut office, "2026-11-01", 1);
    office.close("2026-10");
    office
}

fn withdrawal(participant: ParticipantId, amount: Money) -> Action {
    payout::action(participant, amount, "proceeds".to_owned())
}

#[test]
fn seller_can_withdraw_exactly_its_billed_credit_regardless_of_the_open_month() {
    let mut office = park(REGISTER_RULES - 1);
    office.advance("2027-01-02");
    let owed = Money(-office.desk().bill(ROOF, "2026-10").total as i64);
    let refused = Err(Rejection::InsufficientFunds);
    assert_eq!(office.rehearse(&withdrawal(ROOF, owed)), refused);

    office.submit(Action::SetEdition(REGISTER_RULES));
    let form = office
        .desk()
        .form("form=payout&participant=3&step=edit&amount=");
    let offered = form
        .form
        .inputs
        .iter()
        .find(|it| it.name == "amount")
        .unwrap();
    assert!(offered.hint.contains(&wattle_words::shown::amount(owed)));
    assert_eq!(
        office.rehearse(&withdrawal(ROOF, Money(owed.0 + Money::FEN.0))),
        refused
    );
    office.submit(withdrawal(ROOF, owed));
    assert_eq!(office.rehearse(&withdrawal(ROOF, Money::FEN)), refused);
}

#[test]
fn tenant_without_generation_cannot_withdraw_a_deposit_already_consumed() {
    let mut office = park(EDITIONS.newest());
    office.enter("form=credit&participant=2&limit=9000");
    office.submit(Action::Deposit {
        participant: SHOP,
        amount: yuan("3000"),
        reference: "advance".to_owned(),
    });
    office.advance("2026-11-28");
    assert_eq!(
        office.rehearse(&withdrawal(SHOP, yuan("100"))),
        Err(Rejection::InsufficientFunds)
    );
}

#[test]
fn reading_correction_issues_a_note_only_to_the_tenant_whose_meter_was_misread() {
    let mut office = park(EDITIONS.newest());
    let form = "form=reading&meter=3&at=2026-11-01T00:00&register=2700&reason=typo";
    let reviewed = office.desk().task(form);
    let rows = reviewed.effect().rows().into_iter().map(|it| it.0);
    let rows =
        Vec::from_iter(rows.filter(|it| it.contains("2026-10") || it.starts_with("Neighbors")));
    assert_eq!(
        rows,
        [
            "shop, 2026-10",
            "Neighbors' bills (1)",
            "Landlord's result, 2026-10"
        ]
    );
    office.sign(&reviewed);
    let credit = office
        .desk()
        .notes()
        .find(|it| it.participant == MILL)
        .unwrap()
        .total();

    office.advance("2026-12-02");
    read(&mut office, "2026-12-01", 2);
    office.close("2026-11");
    let desk = office.desk();
    let bills = [MILL, SHOP, ROOF].map(|id| desk.bill(id, "2026-11"));
    let journal = plan::documents::MonthAccounts::of(
        month("2026-11"),
        desk.records().log.closed,
        &desk.customers,
        &bills,
        None,
        &documents::settings("").unwrap(),
        desk.park(),
    )
    .journal;
    assert_eq!(journal.notes.len(), 1);
    let journal = serde_json::to_value(&journal).unwrap();
    let lines = journal["vat_invoices"].as_array().unwrap().iter();
    let own = lines.filter(|it| it["participant"] == MILL.0);
    let own = Vec::from_iter(own.map(|row| {
        (
            row["document"].as_str().unwrap(),
            row["gross"].as_i64().unwrap(),
        )
    }));
    assert_eq!(
        own,
        [
            ("202611-0001", bills[0].total as i64),
            ("202611-0001", credit.0)
        ]
    );
    let mut text = Vec::new();
    bills[0].document().write_text(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    assert!(
        text.contains("Effect of neighbors' corrections") && !text.contains("Credit note"),
        "{text}"
    );
}
