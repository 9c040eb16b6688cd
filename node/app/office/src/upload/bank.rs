//! The preview of a bank statement.

use tr::tr;
use wattle_files::Transaction;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_words::{amount, shown};

use super::SKIP;
use crate::bank::{self, Assigned, Row, Status};
use crate::{Fields, Park};

/// Matches the transactions, with open decisions first. The field `line:N` assigns a line, `part:N`
/// gives its amount for electricity, and `limit` is the largest deposit that the browser may sign.
pub fn preview(
    all: &[Transaction],
    fields: &Fields,
    customers: &[Customer],
    limit: Option<Money>,
    park: Park<'_>,
) -> Vec<Row> {
    let assigned = fields.prefixed("line:").filter_map(|(line, value)| {
        let id = value
            .parse()
            .ok()
            .map(ParticipantId)
            .filter(|id| park.name(*id).is_some());
        (id.is_some() || value == SKIP).then_some((line.parse().ok()?, id))
    });
    let mut rows = bank::rows(
        all,
        customers,
        &assigned.collect::<Assigned>(),
        park.today(),
    );

    for row in &mut rows {
        if let Some(part) = fields.get(&format!("part:{}", row.line))
            && row.status != Status::Ignored
            && let Err(remark) = amount::money(part).and_then(|part| bank::split(row, part))
        {
            row.held |= row.status == Status::New;
            (row.status, row.remark) = (Status::Conflict, Some(remark));
        }
        if let Some(limit) = limit.filter(|limit| row.status == Status::New && row.amount > *limit)
        {
            row.status = Status::Conflict;
            row.remark = Some(tr!(
                "This browser records payments of up to {}. Ask the treasurer to record this one.",
                shown::amount(limit)
            ));
        }
    }

    // An answered row keeps its place.
    let is_answered = |row: &Row| {
        ["line", "part"]
            .iter()
            .any(|name| fields.get(&format!("{name}:{}", row.line)).is_some())
    };
    rows.sort_by_cached_key(|row| !(row.needs_decision() || is_answered(row)));
    rows
}
