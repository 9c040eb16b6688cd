//! The treasurer sees the bills that a browser changed.

use wattle_client::api::{ChangeReport, ComparedMonth};
use wattle_formats::books::Books;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_office::changes::dismiss;
use wattle_office::plan::{DoubtCode, Plan, payout};
use wattle_office::records::{ChangeInputs, ChangeLog};
use wattle_office::review::{Reviewed, review};

use super::bills::seeds;
use super::office::{MILL, MILL_METER, Office, at, month, uniform, yuan};

pub(crate) fn report(office: &Office, payee: Option<ParticipantId>) -> ChangeReport {
    let mut log = ChangeLog::default();
    let mut books = Books::default();
    for (index, entry) in (0..).zip(office.entries()) {
        log.read(index, &entry, office.ledger());
        books.read_entry(&entry);
    }

    let drafts = office.state().clone().into_draft().months;
    office.at_counter(|park, _| {
        let inputs = ChangeInputs::new(park, office.state(), &books, &drafts);
        payee.map_or_else(|| log.items(inputs), |id| log.statement(id, inputs))
    })
}

pub(crate) fn text_of(office: &Office, item: &ComparedMonth) -> String {
    office.at_counter(|park, _| format!("{} {:?}", item.month, dismiss(item, park).preview))
}

/// The review of a refund of the mill's prepayment.
pub(crate) fn refund(office: &mut Office) -> Reviewed {
    let reference = format!("B{}", office.ledger().size());
    office.submit_with(
        2,
        Action::Deposit {
            participant: MILL,
            amount: yuan("90000"),
            reference,
        },
    );

    let statement = report(office, Some(MILL));
    let desk = office.desk();
    let mut records = desk.records();
    records.log.statement = Some(&statement);
    let plan = Plan::of([payout::action(MILL, yuan("20000"), "R1".to_owned())]);
    review(plan, desk.park(), &records).unwrap()
}

/// Leaves about `tenths` of the mill's November, and returns what the treasurer must then read.
fn change(office: &mut Office, kind: &str, tenths: u32) -> String {
    let register = 4_100 + 300 * tenths;
    let shown = wattle_words::shown::grouped(register.into());
    let day = format!("2026-11-{:02}", 1 + 3 * tenths);
    let price = format!("0.{:02}", (8 * tenths).max(24));
    if !["reading", "replacement", "move-out"].contains(&kind) {
        office.uses_browser = false;
        office.sign(&office.desk().sheet("2026-12-01", [671, 7_100, 6_100]));
        office.uses_browser = true;
    }

    match kind {
        "reading" => {
            office.sign(&office.desk().sheet("2026-12-01", [671, register, 6_100]));
            format!("4,100.00 → {shown}")
        }
        "correction" => {
            office.replace_readings(&format!(
                "表号,抄表时间,本期示数(kWh)\nMILL,2026-12-01 00:00,{register}\n"
            ));
            format!("7,100.00 → {shown}")
        }
        "replacement" => {
            let interval = at("2026-11-30");
            office.submit(Action::ReplaceMeter {
                meter: MILL_METER,
                interval,
                last: wattle_market::units::WattHours(i64::from(register) * 1_000),
                start: Default::default(),
                ratio: wattle_office::values::ratio("10").unwrap(),
                key: wattle_formats::browser::unowned_key(MILL_METER, Some(interval)),
            });
            office.sign(&office.desk().sheet("2026-12-01", [671, 1, 6_100]));
            format!("4,100.00 → {shown}")
        }
        "ratio" => {
            office.enter(&format!(
                "form=ratio&meter=2&ratio={tenths}&from=2026-11-01&reason=plate"
            ));
            format!("10 → {tenths}")
        }
        "lease" => {
            office.enter(&format!(
                "form=lease&point=1&month=2026-11&fixed-price={price}&reason=deal"
            ));
            format!("→ {price}")
        }
        "tariff" => {
            office.submit(uniform(&price).action(at("2026-11-01")).backdate("late"));
            format!("→ {price}")
        }
        "move-out" => {
            office.enter(&format!("form=move-out&point=1&from={day}&reason=late"));
            format!("Backdated move-out\", \"{day}")
        }
        "handover" => {
            office.enter(&format!(
                "form=move-out&point=1&from={day}&successor=2&reason=late"
            ));
            "Handover between points".to_owned()
        }
        other => panic!("{other}"),
    }
}

#[test]
fn no_change_in_a_browser_takes_a_bill_past_the_thresholds_unseen() {
    let kinds = [
        "reading",
        "correction",
        "replacement",
        "ratio",
        "lease",
        "tariff",
        "move-out",
        "handover",
    ];
    for seed in seeds(0..16) {
        let kind = kinds[seed as usize % kinds.len()];
        let tenths = 1 + (seed * 2 / 3 % 6) as u32;
        let mut office = Office::before_readings();
        office.use_browser();
        let named = change(&mut office, kind, tenths);

        // The mill's true November costs 24,000 CNY.
        let billed = office.desk().billed(MILL, "2026-11");
        assert!(
            yuan(&billed.replace(',', "")) < yuan("16000"),
            "{kind}: {billed}"
        );
        let items = report(&office, None).months;
        assert_eq!(items.len(), 1, "seed {seed}, {kind}: {billed} is unseen");

        let refund = refund(&mut office);
        for text in [
            text_of(&office, &items[0]),
            format!("{:?}", refund.preview()),
        ] {
            let amounts = format!("{billed} CNY (usually 24,000.00 CNY)");
            assert!(
                text.contains(&named) && text.contains(&amounts),
                "{kind}: {text}"
            );
        }
        assert_eq!(refund.doubts()[0].code, DoubtCode::PayoutAfterChange);
    }
}

#[test]
fn routine_readings_a_new_tenant_and_a_timely_move_out_ask_nothing() {
    let mut office = Office::before_readings();
    office.use_browser();
    office.sign(&office.desk().sheet("2026-12-01", [671, 7_100, 6_100]));
    office.advance("2026-12-06T15:00");
    office.enter("form=move-out&point=1&from=2026-12-06&register2=7600");
    office.enter(
        "form=tenant&name=cafe&from=2026-12-06&building=3&connection=50&meter=flat&register=5\
         &ratio=1&fixed price=0.85",
    );
    office.advance("2027-01-02");

    assert_eq!(report(&office, None).months, []);
    assert_eq!(refund(&mut office).doubts(), []);
}

#[test]
fn only_the_treasurer_dismisses_an_item_and_a_later_change_brings_it_back() {
    let mut office = Office::before_readings();
    office.use_browser();
    change(&mut office, "ratio", 5);
    let item = report(&office, None).months.remove(0);
    let dismissal = office.at_counter(|park, _| dismiss(&item, park).actions.remove(0));

    office.submit(dismissal.clone());
    assert_eq!(report(&office, None).months, [item]);
    office.submit_with(2, dismissal);
    assert_eq!(report(&office, None).months, []);
    assert_eq!(refund(&mut office).doubts(), []);

    office.approve(month("2026-11"));
    office.advance("2026-12-07");
    let text = text_of(&office, &report(&office, None).months[0]);
    assert!(
        text.contains("energy.losses") && text.contains("Approved by"),
        "{text}"
    );
}

#[test]
fn without_history_a_replaced_value_is_listed_and_a_payout_shows_new_details() {
    let mut office = Office::before_october(EDITIONS.newest());
    office.advance("2026-11-02");
    office.use_browser();
    office.sign(&office.desk().sheet("2026-11-01", [341, 4_100, 3_100]));
    assert_eq!(report(&office, None).months, []);

    office.enter("form=ratio&meter=2&ratio=1&from=2026-10-01&reason=plate");
    office.enter("form=details&participant=1&legal name=Shell Ltd&address=555-0100");
    let text = text_of(&office, &report(&office, None).months[0]);
    assert!(
        text.contains("2,480.00") && text.contains("10 → 1"),
        "{text}"
    );

    let first = refund(&mut office);
    let text = format!("{:?}", first.preview());
    assert!(
        text.contains("Shell Ltd") && text.contains("555-0100"),
        "{text}"
    );
    office.sign(&first);
    assert_eq!(report(&office, Some(MILL)).other_changes, []);
}

#[test]
fn a_changed_price_is_shown_with_its_whole_effect_before_the_approval() {
    // The mill uses 30,000 kWh and the shop 3,000, at 0.80 CNY/kWh.
    for (change, effect) in [
        (
            "form=lease&point=1&month=2026-11&fixed-price=0.62&reason=typo",
            "5,400.00 CNY less",
        ),
        ("0.64", "5,280.00 CNY less"),
    ] {
        let mut office = Office::new();
        office.use_browser();
        if change.starts_with("form") {
            office.enter(change);
        } else {
            office.submit(uniform(change).action(at("2026-11-01")).backdate("late"));
        }

        let items = report(&office, None).months;
        assert_eq!(items.len(), 1, "{change}");
        let text = text_of(&office, &items[0]);
        let total = format!("Effect of the changed prices\", \"{effect}");
        assert!(items[0].is_draft && text.contains(&total), "{text}");
    }
}

#[test]
fn the_spring_festival_alone_raises_no_item() {
    let mut office = Office::new();
    let months = [
        ("2026-11", "2027-01", [1_012, 10_200, 9_200], 33_000),
        ("2026-12", "2027-02", [1_353, 13_300, 12_300], 34_100),
        // The mill is shut for 11 of February's 28 days.
        ("2027-01", "2027-03", [1_551, 15_000, 15_100], 34_100),
    ];
    for (closing, next, registers, imported) in months {
        let amount = imported * 3 / 4;
        office.enter_utility_bill(closing, &format!("imported={imported}&amount={amount}"));
        office.close(closing);
        office.advance(&format!("{next}-02"));
        if next == "2027-03" {
            office.use_browser();
        }
        office.sign(&office.desk().sheet(&format!("{next}-01"), registers));
    }

    assert_eq!(office.desk().billed(MILL, "2027-02"), "13,600.00");
    assert_eq!(report(&office, None).months, []);
}

#[test]
fn a_dismissed_change_does_not_come_back_under_the_next_month() {
    let mut office = Office::new();
    office.use_browser();
    office.submit(uniform("0.24").action(at("2026-11-16")).backdate("late"));
    let item = report(&office, None).months.remove(0);
    let dismissal = office.at_counter(|park, _| dismiss(&item, park).actions.remove(0));
    office.submit_with(2, dismissal);

    office.advance("2027-01-02");
    office.sign(&office.desk().sheet("2027-01-01", [1_012, 10_200, 9_200]));
    assert_eq!(office.desk().billed(MILL, "2026-12"), "7,440.00");
    assert_eq!(report(&office, None).months, []);
}
