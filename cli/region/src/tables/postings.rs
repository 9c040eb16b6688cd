//! `postings`: every movement on participants' accounts, and on the park's for each interval.

use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::export::IndexedEntry;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, PostingKind};
use wattle_market::units::Money;

use super::{
    Cell, Column, Reader, Row, Table, cny, code, integer, label, money, number, text, utc, words,
};

const COLUMNS: [Column; 13] = [
    integer("entry"),
    utc("recorded_utc"),
    label("account"),
    integer("participant"),
    text("participant_name"),
    label("kind"),
    cny("amount_cny"),
    label("run"),
    integer("interval"),
    label("start_local"),
    utc("start_utc"),
    integer("point"),
    label("month"),
];

pub(super) const TABLE: Table = Table {
    name: "postings",
    columns: &COLUMNS,
    rows,
};

/// One movement.
#[derive(Default)]
struct PostingRow {
    account: Cell,
    participant: Option<ParticipantId>,
    kind: Cell,
    amount: Money,
    run: Cell,
    interval: Option<DeliveryInterval>,
    point: Option<PointId>,
    month: Cell,
}

fn account_name(account: Account) -> Cell {
    match account {
        Account::Point(_) => words("participant"),
        account => code(account),
    }
}

fn rows(reader: &Reader, entry: &IndexedEntry) -> Vec<Row> {
    let Entry::Derived {
        participant, fact, ..
    } = &entry.entry
    else {
        return Vec::new();
    };
    let moved = match fact {
        Fact::PointSettled {
            interval,
            point,
            run,
            postings,
            ..
        }
        | Fact::PointAdjusted {
            interval,
            point,
            run,
            postings,
            ..
        } => {
            let one = |(kind, amount): &(PostingKind, Money)| PostingRow {
                run: code(run),
                interval: Some(*interval),
                point: Some(*point),
                ..of_participant(*participant, code(kind), *amount)
            };
            postings.iter().map(one).collect()
        }
        Fact::IntervalSettled {
            interval,
            run,
            postings,
            ..
        }
        | Fact::IntervalAdjusted {
            interval,
            run,
            postings,
            ..
        } => {
            let one = |(account, kind, amount): &(Account, PostingKind, Money)| PostingRow {
                account: account_name(*account),
                run: code(run),
                interval: Some(*interval),
                ..of_participant(None, code(kind), *amount)
            };
            postings.iter().map(one).collect()
        }
        fact => of_account(*participant, fact),
    };
    moved
        .into_iter()
        .map(|one| row(reader, entry, one))
        .collect()
}

/// Movements that belong to no interval.
fn of_account(participant: Option<ParticipantId>, fact: &Fact) -> Vec<PostingRow> {
    let of = |kind: &str, amount| of_participant(participant, words(kind), amount);
    let negative = |amount: Money| Money(amount.0.saturating_neg());
    let (moved, month) = match fact {
        Fact::FundsMoved { amount } => {
            let kind = if amount.0 < 0 {
                "withdrawal"
            } else {
                "deposit"
            };
            (vec![of(kind, *amount)], None)
        }
        Fact::MonthInvoiced {
            month,
            demand,
            fees,
            ..
        } => {
            let charged = [("demand", *demand), ("fees", *fees)];
            let moved = charged.map(|(kind, amount)| of(kind, negative(amount)));
            (moved.into(), Some(month))
        }
        Fact::DefaultCovered {
            month,
            from_balancing,
            from_gains,
            ..
        } => {
            let covered = [
                of("covered_by_balancing", *from_balancing),
                of("covered_by_gains", *from_gains),
            ];
            (covered.into(), Some(month))
        }
        Fact::Billing(BillingFact::Billed(bill)) => (
            vec![of("bill", negative(bill.to_residue))],
            Some(&bill.month),
        ),
        Fact::Billing(BillingFact::NoteIssued(issued)) => (
            vec![of("note", negative(issued.note.total()))],
            Some(&issued.note.month),
        ),
        Fact::GainCut { month, cut, .. } => (vec![of("gain_cut", negative(*cut))], Some(month)),
        Fact::ResidueMoved { amount } => (vec![of("residue", *amount)], None),
        Fact::EstimateRepaid { amount, .. } => (vec![of("estimate_repaid", *amount)], None),
        Fact::ResaleRepaid { month, amount } => (vec![of("resale_repaid", *amount)], Some(month)),
        _ => return Vec::new(),
    };
    let in_month = |one: PostingRow| PostingRow {
        month: month.and_then(|month| words(month.to_string())),
        ..one
    };
    let moved = moved.into_iter().filter(|one| one.amount.0 != 0);
    moved.map(in_month).collect()
}

fn of_participant(participant: Option<ParticipantId>, kind: Cell, amount: Money) -> PostingRow {
    PostingRow {
        account: words("participant"),
        participant,
        kind,
        amount,
        ..PostingRow::default()
    }
}

fn row(reader: &Reader, entry: &IndexedEntry, moved: PostingRow) -> Row {
    let interval = moved.interval.map(|interval| reader.interval(interval));
    let mut row = vec![number(entry.index), reader.batch_time(), moved.account];
    row.extend(reader.participant(moved.participant));
    row.extend([moved.kind, money(moved.amount), moved.run]);
    row.extend(interval.unwrap_or_default());
    row.extend([moved.point.and_then(|point| number(point.0)), moved.month]);
    row
}
