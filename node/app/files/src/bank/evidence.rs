//! Checks each row against the rest of its statement: the running balance, and opposite rows.

use std::collections::{HashMap, HashSet};

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_market::units::Money;

use super::Transaction;

/// A bank returns a payment within this many days.
const REVERSAL_DAYS: i32 = 10;
/// An outgoing row is compared with this many earlier receipts of its amount.
const CANDIDATES_MAX: usize = 200;

/// Why a row that looks like a receipt may not be one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Objection {
    /// The row has this status, which is not a success.
    Status(String),
    /// The row on this line cancels it. Both rows have the objection.
    Reversed(u64),
    /// The balance changed by this other amount.
    Balance(Money),
    /// Nothing reliable shows whether the money was received or paid.
    Direction,
    /// Other rows refund this part of it.
    Refunded(Money),
}

/// What the sign of an amount rests on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Unknown,
    /// A header, a mark or a sign.
    Words,
    /// A negative debit, which is never a receipt, whichever way the balance moves.
    ReversedDebit,
    Balance,
}

pub(super) struct Entry {
    pub(super) transaction: Transaction,
    pub(super) source: Source,
}

impl Entry {
    fn amount(&self) -> i64 {
        self.transaction.amount.0
    }

    fn object(&mut self, objection: Objection) {
        self.transaction.objection.get_or_insert(objection);
    }
}

/// Corrects directions by the running balance, and attaches objections. Rows that have order
/// numbers are not paired by their amounts.
pub(super) fn check(entries: &mut [Entry], has_orders: bool, how: &mut Vec<String>) {
    let forward = order_score(entries);
    entries.reverse();
    let is_newest_first = order_score(entries) > forward;
    if !is_newest_first {
        entries.reverse();
    }
    decide_directions(entries, how);
    check_amounts(entries, how);
    if !has_orders {
        pair_reversals(entries);
    }
    if is_newest_first {
        entries.reverse();
    }
}

/// The change of the balance in each row, in chronological order.
fn changes(entries: &[Entry]) -> Vec<Option<i64>> {
    let pairs = entries.windows(2).map(|pair| {
        let [before, after] = [0, 1].map(|at| pair[at].transaction.balance);
        after?.0.checked_sub(before?.0)
    });
    std::iter::once(None).chain(pairs).collect()
}

/// The evidence that the rows are in chronological order.
fn order_score(entries: &[Entry]) -> (bool, usize, usize) {
    let changes = changes(entries);
    let count = |agrees: fn(i64, i64) -> bool| {
        let rows = entries.iter().zip(&changes);
        rows.filter(|(entry, change)| change.is_some_and(|it| agrees(it, entry.amount())))
            .count()
    };
    let is_sorted = entries.is_sorted_by_key(|entry| entry.transaction.date);
    (
        is_sorted,
        count(|a, b| a.unsigned_abs() == b.unsigned_abs()),
        count(|a, b| a == b),
    )
}

fn decide_directions(entries: &mut [Entry], how: &mut Vec<String>) {
    let changes = changes(entries);
    let proof = |entry: &Entry, change: &Option<i64>| {
        change.filter(|it| it.unsigned_abs() == entry.amount().unsigned_abs())
    };
    let stated = entries
        .iter()
        .zip(&changes)
        .filter(|(entry, _)| entry.source == Source::Words);
    let verdicts =
        stated.filter_map(|(entry, change)| Some(proof(entry, change)? == entry.amount()));
    let (right, wrong): (Vec<bool>, Vec<bool>) = verdicts.partition(|is_right| *is_right);
    // In a cash book, unlike a bank's statement, a debit is money received.
    let has_both = [1, -1].map(|sign| {
        entries
            .iter()
            .any(|it| it.source == Source::Words && it.amount().signum() == sign)
    });
    let is_mirrored = right.is_empty() && !wrong.is_empty() && has_both == [true; 2];
    if is_mirrored {
        how.push(tr!(
            "the running balance shows that debits are receipts in this file"
        ));
    }
    for (entry, change) in entries.iter_mut().zip(&changes) {
        if is_mirrored {
            entry.transaction.amount.0 = -entry.amount();
        }
        match (proof(entry, change), entry.source) {
            (_, Source::ReversedDebit) => {}
            (Some(proved), source) => {
                if source == Source::Words && proved != entry.amount() {
                    let line = entry.transaction.line;
                    how.push(tr!(
                        "line {}: the running balance shows the opposite direction",
                        line
                    ));
                    entry.object(Objection::Direction);
                }
                (entry.transaction.amount.0, entry.source) = (proved, Source::Balance);
            }
            (None, Source::Words) if is_mirrored || wrong.len() <= right.len() => {}
            (None, _) => entry.object(Objection::Direction),
        }
    }
}

/// A filtered export omits rows, so a break in the balance counts only if the statement looks
/// complete, or if the amount is off by a power of ten.
fn check_amounts(entries: &mut [Entry], how: &mut Vec<String>) {
    let changes = changes(entries);
    let balances = entries
        .iter()
        .filter_map(|entry| Some(entry.transaction.balance?.0));
    let balances: HashSet<i64> = balances.collect();
    let proved = entries
        .iter()
        .filter(|entry| entry.source == Source::Balance)
        .count();
    let is_complete = entries.iter().any(|entry| entry.amount() < 0)
        && proved * 2 >= changes.iter().flatten().count();
    let mut first_break = None;
    for (entry, change) in entries.iter_mut().zip(changes) {
        let amount = entry.amount();
        let opening = entry
            .transaction
            .balance
            .and_then(|it| it.0.checked_sub(amount));
        // Rows of the same moment can be listed in any order.
        let follows = amount < 0 || opening.is_some_and(|it| balances.contains(&it));
        let Some(change) = change.filter(|_| !follows) else {
            continue;
        };
        let is_shifted = [10, 100, 1_000, 10_000].iter().any(|factor| {
            change.checked_mul(*factor) == Some(amount)
                || amount.checked_mul(*factor) == Some(change)
        });
        if is_complete || is_shifted || change == 0 {
            entry.object(Objection::Balance(Money(change)));
        } else {
            first_break.get_or_insert(entry.transaction.line);
        }
    }
    how.extend(first_break.map(|line| {
        tr!(
            "line {}: the balance does not follow from the row before, so rows may be missing",
            line
        )
    }));
}

/// Pairs each outgoing row with the latest receipt of the same amount from the same party.
fn pair_reversals(entries: &mut [Entry]) {
    let mut receipts: HashMap<i64, Vec<usize>> = HashMap::new();
    for at in 0..entries.len() {
        let amount = entries[at].amount();
        let open = receipts.entry(amount.saturating_abs()).or_default();
        // A row whose direction is unknown may be the reversal of one before it.
        if amount > 0 && entries[at].source != Source::Unknown {
            open.extend(entries[at].transaction.objection.is_none().then_some(at));
            continue;
        }
        let is_cancelled =
            |it: &usize| cancels(&entries[at].transaction, &entries[*it].transaction);
        if let Some(back) = open
            .iter()
            .rev()
            .take(CANDIDATES_MAX)
            .position(is_cancelled)
        {
            let receipt = open.remove(open.len() - 1 - back);
            for (own, other) in [(receipt, at), (at, receipt)] {
                let line = entries[other].transaction.line;
                entries[own].transaction.objection = Some(Objection::Reversed(line));
            }
        }
    }
}

fn cancels(outgoing: &Transaction, receipt: &Transaction) -> bool {
    let is_same = |a: &String, b: &String| !a.is_empty() && a == b;
    // A bank's own reversal often names no party, and has the date of the receipt.
    let is_anonymous = outgoing.payer.is_empty() && outgoing.account.is_empty();
    let days = (outgoing.date - receipt.date).get_days();
    (0..=REVERSAL_DAYS).contains(&days)
        && (is_same(&outgoing.account, &receipt.account)
            || is_same(&outgoing.payer, &receipt.payer)
            || is_same(&outgoing.serial, &receipt.serial)
            || receipt.serial.len() > 1 && outgoing.memo.contains(&receipt.serial)
            || is_anonymous && days == 0 && super::marks::is_failure(&outgoing.memo))
}
