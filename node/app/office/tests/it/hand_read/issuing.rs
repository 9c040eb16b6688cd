//! No tenant is asked for money that the office did not approve.

use wattle_defaults::province::Province;
use wattle_office::plan::{Doubt, DoubtCode, DoubtKind, Refusal, approval};
use wattle_words::document::Report as _;

use super::super::office::{MILL, Office, SHOP, at, month, uniform, yuan};
use super::{START, form, list, new_park, read};

const COLUMNS: &str = "participant,building,connection,meter,asset,register (kWh),mode,profile";
const TENANTS: &str = "mill,1,500kW,load,MILL,0,periodic,flat\n\
    shop,2,100kW,load,SHOP,0,periodic,flat\n\
    park-operator,,1MW,main-import,MAIN,0,periodic,flat\n";

fn park(day: u8) -> Office {
    let mut office = new_park(day);
    office.submit(uniform("0.80").action(at(START)));
    list(&mut office, &format!("{COLUMNS}\n{TENANTS}"), START);
    office
}

fn printed(office: &Office, name: &str) -> String {
    let mut text = Vec::new();
    let bill = office.desk().bill(MILL, name);
    bill.document().write_text(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    Vec::from_iter(text.split_whitespace()).join(" ")
}

fn stops(doubts: &[Doubt]) -> Vec<DoubtCode> {
    let stops = doubts.iter().filter(|doubt| doubt.kind != DoubtKind::Note);
    stops.map(|doubt| doubt.code).collect()
}

fn closing_doubts(office: &Office, name: &str) -> Vec<Doubt> {
    let desk = office.desk();
    let tenant = desk.id(name);
    let (draft, reconciled) = desk.proposal();
    let months = draft.months.iter().zip(reconciled);
    let doubts = months.flat_map(|(month, reconciled)| {
        approval::closing_doubts(month, Some(reconciled), tenant, desk.park())
    });
    doubts.collect()
}

#[test]
fn nothing_is_billed_on_day_100_and_later_approvals_give_exact_bills() {
    let mut office = park(1);
    let overdue = |office: &Office| {
        office.at_counter(|park, _| park.registry.billing.as_ref().unwrap().overdue_approval)
    };
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-10-01,94000\nSHOP,2026-10-01,10000\nMAIN,2026-10-01,50000",
    );
    office.run_until("2026-10-28T23:00");
    assert_eq!(overdue(&office), None);
    office.run_until("2026-10-29");
    assert_eq!(overdue(&office), Some(month("2026-09")));

    office.run_until("2027-01-09");
    assert!(office.closed_months().is_empty());
    office.replace_readings("asset,time,register (kWh)\nMILL,2026-10-01 00:00,39000\n");
    read(
        &mut office,
        "MILL,2026-11-01,80000\nSHOP,2026-11-01,20000\nMAIN,2026-11-01,102000",
    );
    for (name, total) in [("2026-09", "31,200.00"), ("2026-10", "32,800.00")] {
        office.close(name);
        assert_eq!(office.desk().billed(MILL, name), total);
        assert!(!printed(&office, name).contains("Nobody approved"));
    }
}

#[test]
fn month_that_closes_after_180_days_says_that_nobody_approved_it() {
    let mut office = park(1);
    office.advance("2026-10-01");
    office.run_until("2027-04-01");
    assert!(office.closed_months().is_empty());
    office.run_until("2027-04-03");
    assert!(printed(&office, "2026-09").contains("Nobody approved this bill"));
}

#[test]
fn mistyped_register_stops_the_notices_as_it_stops_the_approval() {
    for today in ["2026-09-22", "2026-10-02"] {
        for (register, expected) in [(39_000, &[][..]), (94_000, &[DoubtCode::FailedChecks])] {
            let mut office = park(20);
            office.advance(today);
            let others = "SHOP,2026-09-20,10000\nMAIN,2026-09-20,50000";
            read(
                &mut office,
                &format!("MILL,2026-09-20,{register}\n{others}"),
            );
            assert_eq!(
                stops(&office.desk().notices().unwrap().doubts),
                expected,
                "{today}"
            );
        }
    }
}

#[test]
fn mistyped_register_stops_a_closing_statement() {
    for (register, expected) in [(39_000, &[][..]), (94_000, &[DoubtCode::FailedChecks])] {
        let mut office = park(1);
        office.advance("2026-10-02");
        let others = "SHOP,2026-10-01,10000\nMAIN,2026-10-01,50000";
        read(
            &mut office,
            &format!("MILL,2026-10-01,{register}\n{others}"),
        );
        assert_eq!(stops(&closing_doubts(&office, "mill")), expected);
    }
}

#[test]
fn leavers_statement_does_not_wait_for_the_others_readings() {
    let mut office = park(1);
    form(&mut office, "form=sharing&month=2026-09&losses=on");
    office.advance("2026-09-17");
    read(&mut office, "SHOP,2026-09-16,5000");
    form(&mut office, "form=move-out&point=2&from=2026-09-16");

    for today in ["2026-09-18", "2026-10-03", "2026-11-03"] {
        office.advance(today);
        let doubts = closing_doubts(&office, "shop");
        assert_eq!(stops(&doubts), [], "{today}: {doubts:?}");
    }
}

#[test]
fn closing_statement_stops_at_an_unread_move_out_and_at_awaited_prices() {
    let mut office = park(1);
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-10-01,40000\nSHOP,2026-10-01,10000\nMAIN,2026-10-01,50000",
    );
    let bill = "imported=50000&purchases=40000&choices=1&bill_at=on\
        &hours=valley 20:00-8:00, peak 8:00-20:00&peak_kwh=25000&peak_price=0.90\
        &valley_kwh=25000&valley_price=0.70";
    office.enter_utility_bill("2026-09", bill);
    office.close("2026-09");

    office.advance("2026-10-17");
    form(&mut office, "form=move-out&point=2&from=2026-10-16");
    let stopped = |office: &Office| stops(&closing_doubts(office, "shop"));
    assert_eq!(stopped(&office), [DoubtCode::DraftWarnings]);
    read(&mut office, "SHOP,2026-10-16,15000");
    assert_eq!(stopped(&office), []);

    office.advance("2026-11-02");
    assert!(stopped(&office).contains(&DoubtCode::OldPrices));
}

#[test]
fn notices_name_the_draft_if_a_complete_round_gives_impossible_losses() {
    let mut office = park(1);
    form(&mut office, "form=sharing&month=2026-09&losses=on");
    office.advance("2026-10-02");
    let reason = |office: &Office| office.desk().notices().unwrap().withheld[&SHOP].clone();

    read(&mut office, "SHOP,2026-10-01,10000\nMAIN,2026-10-01,50000");
    assert!(reason(&office).contains("needs the closing readings"));
    read(&mut office, "MILL,2026-10-01,94000");
    assert!(reason(&office).contains("wattle billing draft says why"));
}

#[test]
fn verdict_on_an_unapproved_month_has_the_excess_of_its_approval() {
    // At 0.87 the tenants stay within 0.80 plus 10%, until they also bear 5% of losses.
    for (rule, excess) in [("", "0"), ("form=sharing&month=2026-09&losses=on", "1675")] {
        let mut office = park(1);
        office.submit(uniform("0.87").action(at(START)));
        if !rule.is_empty() {
            form(&mut office, rule);
        }
        office.advance("2026-10-02");
        read(
            &mut office,
            "MILL,2026-10-01,40000\nSHOP,2026-10-01,10000\nMAIN,2026-10-01,52500",
        );
        office.enter_utility_bill("2026-09", "imported=52500&purchases=42000");
        assert!(office.verdict().is_empty());

        let judged = |office: &Office| {
            let september = office.verdict().remove(0);
            (september.is_draft, september.overcharge.unwrap().excess)
        };
        office.advance("2026-11-02");
        assert_eq!(judged(&office), (true, Some(yuan(excess))));
        office.close("2026-09");
        office.advance("2026-11-08");
        assert_eq!(judged(&office), (false, Some(yuan(excess))));
    }
}

#[test]
fn unstated_prices_refuse_notices_and_the_approval() {
    let mut office = Office::moved_in(Province::named("guangxi").unwrap(), at(START));
    office.submit(
        wattle_formats::record::ReadingRule::new(at(START), 1, super::HandReadPool::Excluded)
            .action(),
    );
    list(&mut office, &format!("{COLUMNS}\n{TENANTS}"), START);
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-10-01,39000\nSHOP,2026-10-01,10000\nMAIN,2026-10-01,50000",
    );

    let desk = office.desk();
    let Refusal { missing, .. } = desk.notices().unwrap_err();
    assert_eq!(stops(&missing), [DoubtCode::OldPrices]);
    assert_eq!(desk.doubts(desk.plan_approval("2026-09").0), missing);
}

#[test]
fn read_months_have_their_measured_shares_and_later_ones_the_last_rate() {
    let mut office = park(1);
    form(&mut office, "form=sharing&month=2026-09&losses=on");
    office.advance("2026-11-02");
    read(
        &mut office,
        "MILL,2026-10-01,40000\nSHOP,2026-10-01,10000\nMAIN,2026-10-01,52500",
    );
    let shares = |office: &Office| {
        let months = office.desk().proposal().0.months;
        let shares = months.iter().map(|month| month.share.unwrap());
        Vec::from_iter(shares.map(|it| (it.shared.rate_bp(), it.is_provisional)))
    };
    assert_eq!(shares(&office), [(500, false), (500, true), (500, true)]);

    read(
        &mut office,
        "MILL,2026-11-01,70000\nSHOP,2026-11-01,20000\nMAIN,2026-11-01,93300",
    );
    assert_eq!(shares(&office), [(500, false), (200, false), (200, true)]);

    let months = ["2026-09", "2026-10"];
    let totals = |office: &Office| months.map(|it| office.desk().billed(MILL, it));
    assert_eq!(totals(&office), ["33,600.00", "24,480.00"]);
    for month in months {
        office.close(month);
        assert_eq!(totals(&office), ["33,600.00", "24,480.00"]);
    }
}

#[test]
fn verdict_judges_each_overdue_month_at_its_own_rate() {
    // At 0.85, losses of 5% are above the limit of 0.88, and those of 2% are not.
    let mut office = park(1);
    office.submit(uniform("0.85").action(at(START)));
    form(&mut office, "form=sharing&month=2026-09&losses=on");
    office.advance("2026-12-03");
    for (day, [mill, shop, main]) in [
        ("2026-10-01", [40_000, 10_000, 52_500]),
        ("2026-11-01", [70_000, 20_000, 93_300]),
    ] {
        let rows = format!("MILL,{day},{mill}\nSHOP,{day},{shop}\nMAIN,{day},{main}");
        read(&mut office, &rows);
    }
    office.enter_utility_bill("2026-09", "imported=52500&purchases=42000");
    office.enter_utility_bill("2026-10", "imported=40800&purchases=32640");
    office.advance("2026-12-04");

    let months = office.verdict().into_iter();
    let excesses = Vec::from_iter(months.map(|it| it.overcharge.unwrap().excess));
    assert_eq!(excesses, [Some(yuan("625")), Some(yuan("0"))]);
}

#[test]
fn early_reading_does_not_raise_the_neighbors_losses() {
    // The mill uses 2,000 kWh a day and 2,300 in the last four, the shop 1,000, and 3% is lost.
    let mut office = park(1);
    form(&mut office, "form=sharing&month=2026-09&losses=on");
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-09-27,52000\nSHOP,2026-10-01,30000\nMAIN,2026-10-01,93936",
    );
    office.close("2026-09");

    let paid: f64 = office
        .desk()
        .billed(SHOP, "2026-09")
        .replace(',', "")
        .parse()
        .unwrap();
    assert!((24_400.0..=24_720.0).contains(&paid), "{paid}");
    assert!(printed(&office, "2026-09").contains("some meters were read before the main meter"));
}

#[test]
fn overdue_debt_keeps_its_own_date() {
    let mut office = park(1);
    for (name, today, day) in [
        ("2026-09", "2026-10-04", "10-01"),
        ("2026-10", "2026-11-04", "11-01"),
    ] {
        office.advance(today);
        read(&mut office, &format!("MILL,2026-{day},10000"));
        office.close(name);
    }

    assert!(printed(&office, "2026-09").contains("Due date: 2026-10-22"));
    let later = printed(&office, "2026-10");
    assert!(later.contains("Due date: 2026-10-22"), "{later}");
    assert!(
        later.contains("8,000.00 CNY now, which was due on 2026-10-22"),
        "{later}"
    );
}

/// A hall passes from the mill to a shop on the 25th. A cafe is behind its meter.
fn handover() -> Office {
    let mut office = new_park(20);
    office.submit(uniform("0.80").action(at(START)));
    let columns = format!("{COLUMNS},parent,from,until");
    let hall = "1,400kW,load,HALL";
    let cafe = "cafe,1,100kW,load,CAFE,0,periodic,flat,HALL,,";
    list(
        &mut office,
        &format!("{columns}\nmill,{hall},0,periodic,flat,,,\n{cafe}\n"),
        START,
    );
    office.advance("2026-09-26");
    read(&mut office, "HALL,2026-09-20,46500\nCAFE,2026-09-20,15500");

    let rows = format!(
        "mill,{hall},0,periodic,flat,,,2026-09-25\nshop,{hall},54000,periodic,flat,,2026-09-25,"
    );
    office.import_list(
        &format!("{columns}\n{rows}\n"),
        "replace=all&reason=handover",
    );
    office.advance("2026-10-02");
    office
}

pub(crate) fn handover_doubts(is_missing: bool) -> Vec<Doubt> {
    let mut office = handover();
    if !is_missing {
        read(&mut office, "CAFE,2026-09-25,18000");
    }
    let desk = office.desk();
    desk.doubts(desk.plan_approval("2026-09").0)
}

#[test]
fn parents_handover_needs_the_sub_meters_reading_and_then_bills_everyone_exactly() {
    let missing = handover_doubts(true);
    // The cafe used 15,500 kWh in 19 days, and the handover is after 24.
    assert!(
        missing[0].text.contains("--register 19578.947kWh"),
        "{missing:?}"
    );

    let mut office = handover();
    let leaver = |office: &Office| stops(&closing_doubts(office, "mill"));
    assert!(leaver(&office).contains(&DoubtCode::HandoverUnread));
    read(&mut office, "CAFE,2026-09-25,18000");
    assert_eq!(leaver(&office), []);
    office.close("2026-09");
    office.advance("2026-11-02");
    read(&mut office, "HALL,2026-10-20,91500\nCAFE,2026-10-20,30500");
    let desk = office.desk();
    let paid = |name, month| {
        desk.billed(desk.id(name), month)
            .replace(',', "")
            .parse::<f64>()
            .unwrap()
    };
    let totals = ["mill", "shop", "cafe"].map(|it| paid(it, "2026-09") + paid(it, "2026-10"));
    assert_eq!(totals, [28_800.0, 20_000.0, 24_400.0]);
}
