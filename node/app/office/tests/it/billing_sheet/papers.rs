//! What the office, an inspector and a payer are told about a park that bills from a sheet.

use wattle_client::api::{DraftMonth, Extent};
use wattle_formats::event::Action;
use wattle_formats::record::{HandReadPool, ReadingRule};
use wattle_office::bills::BillList;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_reports::overcharge::PeriodExcess;
use wattle_reports::trading::has_sellers;

use super::super::office::{Office, at, month};
use super::{OCTOBER, ROOF, park};

fn drafts(office: &Office) -> Vec<DraftMonth> {
    wattle_reports::checks::draft::review(
        office.state(),
        &office.state().clone().into_draft(),
        Extent::default(),
    )
    .months
}

#[test]
fn overcharge_follows_from_its_printed_table_and_names_the_surcharge() {
    let mut office = park();
    let file = "2026年10月\n租户,表号,上月读数,本月读数\n\
                甲,K1,0,6000\n乙,K2,0,4000\n园区总表,K0,0,10000\n";
    office.upload_sheet(file, &[]);
    office.enter_utility_bill(
        "2026-10",
        "choices=1&imported=10000&purchases=7000&flat_kwh=10000&flat_price=0.70\
         &hours=平 0:00-24:00&bill_at=on&surcharge=0.18",
    );

    let (_, reconciled) = office.oldest_draft();
    let period = PeriodExcess::of(&[reconciled]).unwrap();
    let table = period.table(&|id| format!("T{id}")).to_string();
    let numbers = |line: &str| {
        let words = line.split_whitespace().map(|word| word.replace(',', ""));
        Vec::from_iter(words.filter_map(|word| word.parse::<f64>().ok()))
    };
    let notes = period.limits();
    let surcharge = numbers(&notes[0])[0];
    let percent = numbers(&notes[2])[0];

    let rows = Vec::from_iter(table.lines().skip(1).map(numbers));
    assert_eq!((rows.len(), surcharge), (2, 0.18), "{table}{notes:?}");
    for row in rows {
        let [kwh, cost, limit, paid, excess, markup] = row[..] else {
            panic!("{table}");
        };
        for (printed, calculated) in [
            (cost, kwh * 0.70),
            (limit, cost * (1.0 + percent / 100.0)),
            (paid, cost + kwh * surcharge),
            (excess, paid - limit),
            (markup, surcharge),
        ] {
            assert!((printed - calculated).abs() < 0.005, "{table}");
        }
    }
}

#[test]
fn landlords_hand_read_roof_makes_a_market_only_once_it_joins_the_pool() {
    let listed = |office: &Office| {
        let draft = drafts(office).remove(0);
        let desk = office.desk();
        let list = BillList::of(month("2026-10"), &desk.customers, Some(&draft));
        let rows = list.for_office(&desk.customers, desk.park()).rows;
        (
            has_sellers(desk.park().registry, desk.park().now),
            rows.len(),
        )
    };
    let mut office = park();
    office.upload_sheet(
        &format!("{OCTOBER}园区总表反向,K9,100,0,2,200,,,\n"),
        &[ROOF],
    );
    assert_eq!(listed(&office), (false, 2));

    office.submit(ReadingRule::new(at("2026-10-01"), 1, HandReadPool::Bounded).action());
    assert_eq!(listed(&office), (false, 2));

    let desk = office.desk();
    let mut points = desk
        .park()
        .registry
        .points
        .iter()
        .map(|row| row.point.clone());
    let roof = points.find(|point| point.generation_w > 0).unwrap();
    drop(desk);
    let enrollment = Action::SetStandingInstruction {
        point: roof.id,
        enrolled: true,
        ask_limit: Default::default(),
        bid_limit: None,
    };
    office.submit_as(roof.participant, enrollment);
    assert_eq!(listed(&office), (true, 3));
}

#[test]
fn payment_well_above_the_debt_and_the_draft_is_a_mistake_if_typed_and_held_in_a_statement() {
    let mut office = park();
    office.upload_sheet(
        "2026年10月\n租户,上月读数,本月读数,单价\n甲,0,11000,1\n",
        &[],
    );
    let desk = office.desk();
    let drafts = drafts(&office);
    let doubts = |amount: &str| {
        let query =
            format!("participant=1&amount={amount}&date=2026-11-02&reference=A1&step=review");
        let fields = wattle_office::Fields::decode(query.as_bytes());
        let mut records = desk.records();
        records.log.drafts = &drafts;
        let form = wattle_office::entry::payment::check(
            &desk.customers,
            &fields,
            desk.park(),
            &mut records,
        );
        form.reviewed().unwrap().doubts().to_vec()
    };
    assert_eq!(doubts("11500"), []);
    let raised = doubts("25237");
    assert!(
        raised[0].code == DoubtCode::PaymentAboveDebt && raised[0].kind == DoubtKind::Mistake,
        "{raised:?}"
    );

    let mut customers = desk.customers.clone();
    wattle_office::bank::add_drafts(&mut customers, &drafts);
    let file = "交易日期,对方户名,收入金额,摘要\n2026-11-02,甲,25237.00,电费\n";
    let statement = wattle_files::bank_statement(file.as_bytes(), &Default::default()).unwrap();
    let today = desk.park().today();
    let rows = wattle_office::bank::rows(
        &statement.transactions,
        &customers,
        &Default::default(),
        today,
    );
    assert_eq!(wattle_office::bank::plan(&rows).actions, []);
    let missing = rows[0].missing_fact().unwrap();
    assert!(missing.text.contains("--part 2=11000.00"), "{missing:?}");

    // Naming the payer does not say how much is for electricity.
    let assigned = wattle_office::bank::Assigned::from([(2, rows[0].participant)]);
    let mut rows = wattle_office::bank::rows(&statement.transactions, &customers, &assigned, today);
    assert_eq!(rows[0].missing_fact(), Some(missing));
    let all = rows[0].amount;
    wattle_office::bank::split(&mut rows[0], all).unwrap();
    assert_eq!(
        (
            rows[0].remark.as_ref(),
            wattle_office::bank::plan(&rows).actions.len()
        ),
        (None, 1)
    );
}
