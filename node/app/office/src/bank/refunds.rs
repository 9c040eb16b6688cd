//! Finds the recorded payment that a merchant's refund takes back. Both have the same order number,
//! but may be on the statements of different days.

use tr::tr;
use wattle_files::Transaction;
use wattle_market::units::Money;
use wattle_words::shown;

use super::{Assigned, PART_MARK, RecordedPayment, Row, Status, UNIQUE_SERIAL_BYTES};

/// Names the tenant of each such refund, and asks for a decision until the ledger reflects it.
pub(super) fn relate(
    rows: &mut [Row],
    all: &[Transaction],
    payments: &[RecordedPayment<'_>],
    assigned: &Assigned,
) {
    for (row, refund) in rows.iter_mut().zip(all) {
        if row.status != Status::Outgoing || refund.serial.len() < UNIQUE_SERIAL_BYTES {
            continue;
        }
        let recorded = Vec::from_iter(payments.iter().filter(|(_, it)| {
            it.amount.0 > 0 && it.reference.trim_end_matches(PART_MARK) == refund.serial
        }));
        let Some((owner, latest)) = recorded
            .iter()
            .max_by_key(|(_, it)| (!it.reversed, it.leaf))
        else {
            continue;
        };

        // A bank books its fee under the number of the receipt.
        let same = || all.iter().filter(|it| it.serial == refund.serial);
        if same().any(|it| it.amount.0 > 0 && it.objection.is_none()) {
            continue;
        }

        let refunded: i64 = same().map(|it| it.amount.0.min(0).saturating_neg()).sum();
        let original = recorded.iter().min_by_key(|(_, it)| it.leaf);
        let original = original.map_or(latest.amount, |(_, it)| it.amount);
        let is_settled = latest.reversed || original.0 - latest.amount.0 == refunded;

        row.participant = Some(*owner);
        row.entry = Some(latest.leaf);
        row.remark = None;
        if !is_settled && assigned.get(&row.line) != Some(&None) {
            row.stop(decision(latest.leaf, Money(latest.amount.0 - refunded)));
        }
    }
}

fn decision(entry: u64, rest: Money) -> String {
    if rest.0 > 0 {
        tr!(
            "it refunds a part of the payment in entry {0}, so correct that to {1} (wattle \
             billing payment correct {0} --amount {2})",
            entry,
            shown::amount(rest),
            shown::fixed(rest.0 / Money::FEN.0, 2)
        )
    } else {
        tr!(
            "it refunds the payment in entry {0}, so reverse that payment (wattle billing payment \
             reverse {0})",
            entry
        )
    }
}
