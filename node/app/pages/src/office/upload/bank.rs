//! The preview of a bank statement.

use std::collections::BTreeMap;

use maud::{Html, html};
use tr::tr;
use wattle_market::units::Money;
use wattle_office::bank::{Row, Status, plan, total};
use wattle_office::entry::payment::tenants;
use wattle_office::review::review;
use wattle_office::upload::{Kind, Parsed};
use wattle_office::{Fields, Park, Records};
use wattle_reports::account::Customer;
use wattle_words::shown;

use super::{Preview, Signable, answers, chooser};
use crate::doubts;
use crate::office::{name, sentence};
use crate::ui::{self, Tone};

/// Renders the matched transactions of a file.
pub fn bank(
    file: &Parsed,
    rows: &[Row],
    customers: &[Customer],
    fields: &Fields,
    records: &dyn Records,
    park: Park<'_>,
) -> Html {
    let count = |status| {
        rows.iter()
            .filter(|row| row.status == status)
            .count()
            .to_string()
    };
    let memos: BTreeMap<_, _> = file
        .transactions
        .iter()
        .map(|it| (it.line, &it.memo))
        .collect();
    let reviewed = review(plan(rows), park, records)
        .expect("the rows have been compared with earlier payments");
    let new = rows.iter().filter(|row| row.deposit().is_some());
    let lines = new.map(|row| tr!("line {}", row.line));
    let preview = Preview {
        kind: Kind::Bank,
        figures: vec![
            (tr!("New payments"), count(Status::New)),
            (tr!("Amount, CNY"), shown::yuan(total(rows))),
            (tr!("Already recorded"), count(Status::Duplicate)),
        ],
        undecided: rows.iter().filter(|row| row.needs_decision()).count(),
        signable: Signable::of(&reviewed).named(lines.collect()),
        questions: html! {},
        rows: rows
            .iter()
            .map(|row| item(row, memos[&row.line], fields, park))
            .collect(),
        choices: tenants(customers),
    };
    preview.render(file, fields)
}

fn item(row: &Row, memo: &str, fields: &Fields, park: Park<'_>) -> Html {
    let (id, tone, status) = match row.status {
        Status::New | Status::Recorded => ("new", Tone::Good, tr!("Ready to import")),
        Status::Duplicate => ("known", Tone::Neutral, tr!("Already recorded")),
        Status::Outgoing => ("outgoing", Tone::Neutral, tr!("Outgoing payment")),
        Status::Ignored => ("skipped", Tone::Neutral, tr!("Left out")),
        Status::Unmatched => ("open", Tone::Warn, tr!("Unknown payer")),
        Status::Conflict => ("open", Tone::Warn, tr!("Needs a decision")),
    };
    let field = format!("line:{}", row.line);
    let yuan = |money: Money| shown::fixed(money.0 / Money::FEN.0, 2);
    let line = tr!("line {}", row.line);
    let tenant = row.participant.and_then(|id| park.name(id));
    // A doubtful match has to be chosen explicitly.
    let current = tenant.filter(|_| row.status == Status::New || fields.get(&field).is_some());
    html! { li.match data-status=(id) {
        div {
            b { (name(&row.payer)) }
            span.soft { (row.date) " · " (line) @if !memo.is_empty() { " · " (name(memo)) } }
        }
        b.number { (shown::yuan(row.amount.0.into())) }
        @if matches!(row.status, Status::Duplicate | Status::Outgoing) || row.amount.0 < 0 {
            span { (name(tenant.unwrap_or_default())) }
        } @else { (chooser(&field, &line, current, fields)) }
        (ui::badge(tone, &status))
        @if let Some(remark) = &row.remark {
            @let remark = html! { p.full.text-warn { (sentence(remark)) } };
            (row.missing_fact().map_or_else(|| remark.clone(), |it| doubts::marked(&it, &remark)))
        }
        @let part = format!("part:{}", row.line);
        @let can_split = row.held || fields.get(&part).is_some();
        @if row.participant.is_some() && can_split {
            div.full.choices {
                label {
                    (tr!("Part for electricity, in CNY"))
                    input name=(part) inputmode="decimal" value=[fields.get(&part)]
                        placeholder=[row.due.map(yuan)];
                }
                @if row.held { label.check {
                    input type="checkbox" name=(part) value=(yuan(row.amount));
                    (tr!("Record all of it for electricity"))
                } }
                (answers::apply())
            }
        }
    } }
}
