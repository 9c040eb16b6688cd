//! The statement model, compared with the verifier's independent totals.

use std::io::{self, Write};

use wattle_client::api::{Charge, ChargeKind, Funds, Posting, SettledLine, Standing, Statement};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_reports::daily::Measure;
use wattle_reports::energy;
use wattle_reports::estimates::Estimates;
use wattle_reports::statement::Account;
use wattle_verify::directory::Directory;
use wattle_verify::verify;
use wattle_words::document::Report;
use wattle_words::moment;

use super::day::Day;
use crate::wording;

fn write_text(writer: &mut dyn Write, account: &Account) -> io::Result<()> {
    account.document().write_text(writer)
}

fn text_of(account: &Account) -> String {
    let mut bytes = Vec::new();
    write_text(&mut bytes, account).unwrap();
    String::from_utf8(bytes).unwrap()
}

/// The page with a line for each element, for [`wording::added`].
fn elements(page: &str) -> String {
    page.replace("><", ">\n<")
}

fn write_html(writer: &mut dyn Write, account: &Account) -> io::Result<()> {
    account.document().write_html(writer)
}

fn write_csv(writer: &mut dyn Write, account: &Account) -> io::Result<()> {
    account.write_csv(writer)
}

/// The statement that a node would give, from the leaves of a recorded day.
fn statement(day: &Day, of: ParticipantId, standing: Standing) -> Statement {
    let mut statement = Statement::empty(of, DeliveryInterval(u64::MAX), DeliveryInterval(0));
    for (leaf, bytes) in day.leaves.iter().enumerate() {
        let Entry::Derived {
            participant, fact, ..
        } = Entry::decode(bytes).unwrap()
        else {
            continue;
        };
        if participant != Some(of) {
            continue;
        }
        if let Fact::FundsMoved { amount } = fact {
            let leaf = leaf as u64;
            let time_ms = Timestamp(1_782_000_000_000);
            statement.funds.push(Funds {
                leaf,
                time_ms,
                amount,
                reference: Some("ICBC-1".to_owned()),
            });
        }
        statement.take(leaf as u64, fact, |_| standing);
    }
    let intervals = statement.lines.iter().map(|line| line.interval);
    statement.from = intervals.clone().min().unwrap();
    statement.to = intervals.max().unwrap();
    statement
}

/// A participant's account for a day, and the verifier's totals of its settlements and payments.
fn of_day(day: &Day, of: ParticipantId, name: &str, standing: Standing) -> (Account, [i128; 2]) {
    let folder = tempfile::tempdir().unwrap();
    day.write(&day.leaves, folder.path());
    let policy = Policy::parse(&day.genesis.policy().to_string()).unwrap();
    let report = verify(&Directory::new(folder.path()), &policy, &mut |_| {});
    assert!(report.is_ok());
    let summed = &report.summary.participants[&of];
    let expected = [summed.credit, summed.funds].map(|sum| i128::from(sum.0));
    let names = ("testnet".to_owned(), name.to_owned());
    let balance = expected[0] + expected[1];
    let account = Account::sum(statement(day, of, standing), names, 480, balance).unwrap();
    (account, expected)
}

/// The mill's account of a recorded day.
fn recorded(name: &str) -> (Account, [i128; 2]) {
    of_day(&Day::recorded(), ParticipantId(1), name, Standing::Only)
}

#[test]
fn monthly_charges_are_included_in_the_closing_balance() {
    let (account, _) = recorded("mill");
    let mut statement = account.statement;
    let closing = account.closing;
    let charge = |kind, amount| Charge {
        leaf: 9,
        kind,
        amount: Money(amount),
    };
    statement.charges = vec![
        charge(ChargeKind::Demand, -4_000_000_000),
        charge(ChargeKind::Fees, -300_000_000),
        charge(ChargeKind::Cut, -50_000_000),
        charge(ChargeKind::Demand, -10_000_000_000),
    ];
    let names = (String::new(), String::new());
    let account = Account::sum(statement, names, 480, closing - 14_350_000_000).unwrap();
    assert_eq!(account.opening, 0);
    assert_eq!(account.charges[&ChargeKind::Demand], -14_000_000_000);
    let text = text_of(&account);
    wording::check_with(wording::lines_with(&text, "-14.00")[0], "-14.00");
}

#[test]
fn opening_balance_funds_and_settlements_sum_to_the_closing_balance() {
    let (account, [credit, funds]) = recorded("mill");
    assert!(credit < 0 && funds > 0);
    assert_eq!(account.opening, 0, "the account began with the park");
    assert_eq!(account.funds, funds);
    assert_eq!(account.by_kind.values().sum::<i128>(), credit);
    assert_eq!(account.opening + account.funds + credit, account.closing);
    assert_eq!(account.total.credit, credit);
    let days = account.days.values().map(|day| day.credit);
    assert_eq!(days.sum::<i128>(), credit);
    assert_eq!(account.total.lines, 96);
    assert_eq!(account.days.len(), 1);
}

#[test]
fn statement_line_whose_postings_differ_from_its_credit_is_rejected() {
    let (account, _) = recorded("mill");
    let mut statement = account.statement;
    let run = statement.lines[3].initial.as_mut().unwrap();
    run.postings[0].amount.0 += 1;
    let names = (String::new(), String::new());
    assert_eq!(Account::sum(statement, names, 480, 0), None);
}

#[test]
fn statement_csv_has_one_row_per_interval_and_sums_to_the_ledger_total() {
    let (account, [credit, _]) = recorded("mill, \"the old\"");
    let mut bytes = Vec::new();
    write_csv(&mut bytes, &account).unwrap();
    let text = String::from_utf8(bytes).unwrap();
    let mut lines = text.lines();
    let header: Vec<&str> = lines.next().unwrap().split(',').collect();
    let sum_of = |name: &str| -> i128 {
        let place = header.iter().position(|column| *column == name).unwrap();
        let cell = |line: &str| line.split(',').nth(place).unwrap().parse::<i128>().unwrap();
        text.lines().skip(1).map(cell).sum()
    };
    assert_eq!(lines.clone().count(), 96);
    assert!(lines.all(|line| line.split(',').count() == header.len()));
    assert_eq!(sum_of("credit_ncny"), credit);
    let kinds = [
        "forward",
        "pool",
        "grid",
        "balancing",
        "wheeling",
        "replacement",
    ];
    let kinds = kinds.map(|kind| sum_of(&format!("{kind}_ncny")));
    assert_eq!(kinds.iter().sum::<i128>(), credit);
    assert_eq!(
        sum_of("need_wh"),
        sum_of("received_wh") + sum_of("from_grid_wh")
    );
    assert_eq!(sum_of("used_wh"), account.total.used);
}

#[test]
fn initial_and_final_settlement_sum_to_the_ledger_total() {
    let day = Day::closed();
    let baseline = text_of(&recorded("tenant").0);
    for of in (1..=4).map(ParticipantId) {
        let (account, [credit, funds]) = of_day(&day, of, "tenant", Standing::Final);
        let total = &account.total;
        assert_eq!(account.opening, 0, "the account began with the park");
        assert_eq!(
            account.funds + total.initial + total.adjusted,
            account.closing
        );
        assert_eq!((total.credit, account.funds), (credit, funds));
        assert_eq!(
            account.initial_by_kind.values().sum::<i128>(),
            total.initial
        );
        assert_eq!(
            account.adjusted_by_kind.values().sum::<i128>(),
            total.adjusted
        );
        assert_eq!(account.by_kind.values().sum::<i128>(), credit);
        assert_eq!(i128::from(account.statement.credit.0), credit);
        let lines = account.statement.lines.iter();
        let adjusted = lines.filter(|line| line.adjusted.is_some()).count();
        assert!(adjusted > 10, "{of} {adjusted}");
        assert_eq!(total.lines, 98, "a line of both runs counts once");

        let text = text_of(&account);
        assert!(text.contains(&Measure::GridOnly.label()), "{text}");
        assert_eq!(
            serde_json::to_value(total).unwrap()["standings"]["final"],
            98
        );
        wording::check(&wording::added(&text, &baseline));
    }
}

#[test]
fn line_that_can_still_change_is_provisional_in_every_format() {
    let (account, _) = of_day(
        &Day::recorded(),
        ParticipantId(1),
        "mill",
        Standing::Provisional,
    );
    let written = |write: fn(&mut dyn std::io::Write, &Account) -> std::io::Result<()>| {
        let mut bytes = Vec::new();
        write(&mut bytes, &account).unwrap();
        String::from_utf8(bytes).unwrap()
    };
    let (settled, _) = recorded("mill");
    wording::check_with(
        &wording::added(&written(write_text), &text_of(&settled)),
        "96",
    );
    let mut page = Vec::new();
    write_html(&mut page, &settled).unwrap();
    let baseline = elements(str::from_utf8(&page).unwrap());
    wording::check_with(
        &wording::added(&elements(&written(write_html)), &baseline),
        "96",
    );
    let csv = written(write_csv);
    assert_eq!(csv.matches(",provisional,,").count(), 96);
    let json = serde_json::to_value(&account).unwrap();
    assert_eq!(json["lines"][0]["standing"], "provisional");
    assert_eq!(json["total"]["standings"]["provisional"], 96);
}

#[test]
fn every_format_says_which_lines_are_sealed() {
    let (account, _) = recorded("mill");
    let last = account.statement.lines.iter().filter_map(SettledLine::last);
    let last = last.map(|run| run.leaf).max().unwrap();
    let written = |sealed, write: fn(&mut dyn std::io::Write, &Account) -> _| {
        let mut account = account.clone();
        account.statement.log.sealed = sealed;
        let mut bytes = Vec::new();
        let done: std::io::Result<()> = write(&mut bytes, &account);
        done.unwrap();
        String::from_utf8(bytes).unwrap()
    };
    for write in [write_text, write_html] {
        let [all, some] = [last + 1, last].map(|sealed| elements(&written(sealed, write)));
        assert!(!all.contains("signed by"), "{all}");
        wording::check_with(&wording::added(&some, &all), "1 96");
    }
    let csv = written(last, write_csv);
    assert!(
        csv.lines().next().unwrap().contains(",stage,date,"),
        "{csv}"
    );
    assert_eq!(csv.matches(",sealed,").count(), 95);
    assert_eq!(csv.matches(",committed,").count(), 1);
}

#[test]
fn statement_with_inconsistent_final_settlement_postings_is_rejected() {
    let (account, _) = of_day(&Day::closed(), ParticipantId(1), "mill", Standing::Final);
    let mut statement = account.statement;
    let mut lines = statement.lines.iter_mut();
    let run = lines.find_map(|line| line.adjusted.as_mut()).unwrap();
    run.postings[0].amount.0 -= 1;
    let names = (String::new(), String::new());
    assert_eq!(Account::sum(statement, names, 480, 0), None);
}

#[test]
fn html_statement_is_self_contained_and_escapes_names() {
    let (account, _) = recorded("<b>mill</b> & \"co\" '1'");
    let mut bytes = Vec::new();
    write_html(&mut bytes, &account).unwrap();
    let page = String::from_utf8(bytes).unwrap();
    let name = "&lt;b&gt;mill&lt;/b&gt; &amp; &quot;co&quot; '1'";
    assert_eq!(page.matches(name).count(), 2, "title and heading");
    for part in [
        "<b>mill", "<script", "http://", "https://", "src=", "href=", "url(",
    ] {
        assert!(!page.contains(part), "{part}");
    }
    for part in ["prefers-color-scheme:dark", "@media print"] {
        assert!(page.contains(part), "{part}");
    }
    wording::check(
        &wording::lines_with(
            &page.replace("<tr", "\n<tr").replace("</tr>", "\n"),
            "tr class sum",
        )
        .join("\n\n"),
    );
    assert_eq!(page.matches("<tr").count(), page.matches("</tr>").count());
    assert_eq!(
        page.matches("<table").count(),
        page.matches("</table>").count()
    );
    // Header and 96 quarters; header, a day and the sum.
    assert!(page.matches("<tr").count() >= 97 + 3);
}

#[test]
fn purchases_and_sales_sum_to_the_postings_at_tariff_prices() {
    let (account, [credit, _]) = recorded("mill");
    let postings: Vec<Posting> = account
        .by_kind
        .iter()
        .map(|(kind, amount)| Posting {
            kind: *kind,
            amount: Money(i64::try_from(*amount).unwrap()),
        })
        .collect();
    let ways = energy::of(&account.statement.lines, &postings);
    let paid = ways
        .values()
        .map(|ways| ways.bought.amount + ways.sold.amount);
    assert_eq!(paid.sum::<i128>(), -credit);
    assert!(ways.values().all(|ways| ways.corrected == 0));
    let grid = ways[&PostingKind::Grid].bought;
    let price = grid.price().unwrap();
    let retail = account.statement.lines.iter().map(|line| line.retail);
    assert!(retail.clone().min().unwrap() <= price && price <= retail.max().unwrap());
}

#[test]
fn estimate_note_names_the_meter_the_days_and_the_estimated_amount() {
    let (account, _) = recorded("mill");
    let mut lines = account.statement.lines;
    let offset = account.utc_offset_minutes;
    for line in &mut lines {
        line.initial.as_mut().unwrap().substituted.clear();
    }
    assert_eq!(Estimates::of(&lines, &[], offset).sentence(0), None);

    let day = DeliveryInterval::PER_DAY;
    let first = lines[0].interval;
    lines.truncate(4);
    for (line, days_later) in lines.iter_mut().zip([0, 1, 3, 3]) {
        line.interval = first.plus(days_later * day);
        line.initial.as_mut().unwrap().substituted = vec![MeterKind::Load];
    }
    lines[3].interval = lines[3].interval.next();
    lines[3].initial.as_mut().unwrap().substituted.clear();
    let estimates = Estimates::of(&lines, &[], offset);
    let credit = |line: &SettledLine| i128::from(line.last().unwrap().line.credit.0);
    assert_eq!(
        estimates.credit,
        lines[..3].iter().map(credit).sum::<i128>()
    );
    assert_eq!((estimates.lines, estimates.meters[0].days.len()), (3, 3));
    let days: Vec<String> = [0, 1, 3]
        .map(|later| moment::day_and_time(first.plus(later * day), offset).0)
        .to_vec();
    let sentence = estimates.sentence(50_000_000_000).unwrap();
    wording::check_with(
        &sentence,
        &format!("50.00 CNY {} {}", lines[0].point.0, days.join(" ")),
    );
}
