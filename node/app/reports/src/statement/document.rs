//! The layout of a statement.

use std::io::{self, Write};

use maud::html;
use tr::tr;
use wattle_client::api::{Day, SettledLine, Stage, Standing};
use wattle_market::settlement::PostingKind;
use wattle_market::units::Money;
use wattle_words::document::{Block, Document, Report};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use super::{Account, is_unposted};
use crate::daily;
use crate::labels::{charge_name, kind_name, unposted_text};

/// A terminal lists every interval only for periods up to this many days.
const DAYS_BY_INTERVAL_MAX: usize = 7;

impl Report for Account {
    fn document(&self) -> Document {
        let statement = &self.statement;
        let offset = self.utc_offset_minutes;
        let mut document = Document::new(tr!("Statement for {}", self.name));
        document.is_wide = true;
        document.notes([tr!(
            "Park {0}, participant {1}. Period: {2} to {3}.",
            self.park_display_name.as_ref().unwrap_or(&self.park),
            statement.participant,
            moment::plain_text(statement.from, offset),
            moment::plain_text(statement.to.next(), offset)
        )]);
        self.add_figures(&mut document);
        document.notes(provisional(self));
        document.heading(tr!("Account movements"));
        let mut table = Table::of([tr!("item"), tr!(">CNY")]);
        for (name, amount, is_balance) in account_rows(self) {
            if is_balance {
                table.rule();
            }
            table.row([name, shown::yuan(amount)]);
        }
        if let Some(current) = &self.current {
            table.row([tr!("* not posted yet"), shown::yuan(current.unposted)]);
        }
        document.table(table);
        document.notes(self.position.map(|owed| {
            let position = shown::amount(owed.position);
            let unbilled = shown::amount(owed.unbilled);
            tr!(
                "Account position at {0}: {1}, after {2} of charges that are not yet \
                 posted.",
                moment::minute_text(owed.calculated_ms, offset),
                position,
                unbilled
            )
        }));
        document.notes(statement.funds.iter().map(|funds| {
            let kind = funds_name(funds.amount);
            let amount = shown::amount(funds.amount);
            let time = moment::minute_text(funds.time_ms, offset);
            let text = tr!(
                "{0} of {1} on {2} (entry {3})",
                kind,
                amount,
                time,
                funds.leaf
            );
            format!("{text} {}", funds.reference.as_deref().unwrap_or_default())
        }));
        let details = tr!(
            "The closing balance excludes later settlements and payments. For exact values, use \
             --format csv. To trace an amount, run: wattle statement explain --at TIME"
        );
        document.notes(unsealed(self).into_iter().chain([details]));
        document.push(Block::Html(html! { details {
            summary { (tr!("All intervals (printed only when expanded)")) }
            (self.intervals(true).html())
        } }));
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        super::csv::write(writer, self)
    }
}

impl Account {
    /// The current lines of each day.
    fn current_days(&self) -> impl Iterator<Item = (String, &[SettledLine])> {
        let date =
            |line: &SettledLine| moment::day_and_time(line.interval, self.utc_offset_minutes).0;
        let days = self
            .current_lines()
            .chunk_by(move |one, next| date(one) == date(next));
        days.map(move |lines| (date(&lines[0]), lines))
    }

    fn add_figures(&self, document: &mut Document) {
        let mut rows: Vec<_> = self
            .current_days()
            .map(|(date, lines)| row(date, lines))
            .collect();
        if (1..=DAYS_BY_INTERVAL_MAX).contains(&rows.len()) {
            document.push(Block::Terminal(Box::new(Block::Table(
                self.intervals(false),
            ))));
        }
        rows.extend((self.true_ups != Day::default()).then(|| (tr!("True-ups"), self.true_ups)));
        let mut total: Day = rows.iter().map(|(_, day)| day).sum();
        total.trading = self.trading;
        document.push(Block::Figures(daily::costs(&total)));
        daily::add_table(document, self.view, rows, &total);
        document.notes(self.current.as_ref().map(|_| unposted_text()));
        let estimates = self
            .current
            .as_ref()
            .map_or(&self.estimates, |it| &it.estimates);
        document.notes(estimates.sentence(-estimates.credit));
    }

    /// One row for each point-interval. A terminal has no room for the detailed labels.
    fn intervals(&self, is_detailed: bool) -> Table {
        let lines = self.current_lines();
        let has_several_days = self.current_days().nth(1).is_some();
        let has_one_point = lines.iter().all(|line| line.point == lines[0].point);
        let rows = lines.iter().map(|line| {
            let (day, mut label) = moment::day_and_time(line.interval, self.utc_offset_minutes);
            if !has_one_point {
                label += &format!(" #{}", line.point.0);
            }
            if is_detailed {
                label = format!("{day} {label}, {}", standing_name(line.standing));
            } else if has_several_days {
                label = format!("{} {label}", day.split_once('-').unwrap_or_default().1);
            }
            row(label, std::slice::from_ref(line))
        });
        daily::table(rows, &Day::of_lines(self.statement.from, lines))
    }
}

/// The total of one or more lines. An asterisk marks figures that are not posted yet.
fn row(label: String, lines: &[SettledLine]) -> (String, Day) {
    let mark = if lines.iter().any(is_unposted) {
        "*"
    } else {
        ""
    };
    (label + mark, Day::of_lines(lines[0].interval, lines))
}

/// The label of a line's settlement status.
fn standing_name(standing: Standing) -> String {
    match standing {
        Standing::Only => tr!("initial"),
        Standing::Provisional => tr!("provisional"),
        Standing::Final => tr!("final"),
        Standing::Held => tr!("on hold"),
    }
}

/// The label of a deposit or withdrawal.
fn funds_name(amount: Money) -> String {
    match amount.0 {
        ..0 => tr!("withdrawal"),
        _ => tr!("deposit"),
    }
}

/// The account's rows, each with a label, an amount and whether it is a balance.
fn account_rows(account: &Account) -> Vec<(String, i128, bool)> {
    // Under the billing rules, contract deliveries are posted as forward trades.
    let name = |kind| match (kind, account.position) {
        (PostingKind::Forward, Some(_)) => tr!("solar contracts and forward trades"),
        _ => kind_name(kind),
    };
    let mut rows = vec![(tr!("opening balance"), account.opening, true)];
    rows.push((tr!("deposits and withdrawals"), account.funds, false));
    for kind in PostingKind::ALL {
        if let Some(sum) = account.initial_by_kind.get(&kind) {
            rows.push((tr!("settled: {}", name(kind)), *sum, false));
        }
    }
    for kind in PostingKind::ALL {
        if let Some(sum) = account.adjusted_by_kind.get(&kind) {
            rows.push((tr!("final settlement: {}", name(kind)), *sum, false));
        }
    }
    for (kind, sum) in &account.charges {
        rows.push((charge_name(*kind), *sum, false));
    }
    rows.push((tr!("closing balance"), account.closing, true));
    rows
}

/// A note on the lines that are still provisional, if any.
fn provisional(account: &Account) -> Option<String> {
    let lines = account.total.standings.get(&Standing::Provisional)?;
    let estimated = account.statement.lines.iter();
    let estimated = estimated.filter(|line| line.is_price_estimated).count();
    Some(match estimated {
        _ if account.position.is_some() => {
            tr!("Provisional: calculated from the readings so far, like your draft bill.")
        }
        0 => tr!(
            "{0} of {1} lines are provisional. Any whose readings change are adjusted at final \
             settlement, when the month closes.",
            lines,
            account.total.lines
        ),
        _ => tr!(
            "{0} of {1} lines are provisional, {2} of them at an estimated price. Final \
             settlement applies the actual spot prices when the month closes.",
            lines,
            account.total.lines,
            estimated
        ),
    })
}

/// Says how many lines are not sealed yet, if any.
fn unsealed(account: &Account) -> Option<String> {
    let statement = &account.statement;
    let runs = statement.lines.iter().filter_map(SettledLine::last);
    let count = runs
        .filter(|run| statement.log.stage(run.leaf) == Stage::Committed)
        .count();
    (count > 0).then(|| {
        tr!(
            "{0} of {1} lines are saved but not yet signed by the nodes.",
            count,
            account.total.lines
        )
    })
}
