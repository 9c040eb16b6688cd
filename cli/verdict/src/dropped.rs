//! The payments, notes and disputes that a restore discarded.

use serde::Serialize;
use tr::tr;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::{Entries, EntriesError, IndexedEntry, Source};
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_verify::summary::Summary;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::months;

/// A document of an earlier export that follows the point of the restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DroppedEntry {
    /// Its entry in the earlier export.
    pub entry: u64,
    /// What it is.
    pub kind: DroppedKind,
    /// The participant.
    pub participant: ParticipantId,
    /// The amount. A dispute has none.
    pub amount: Option<Money>,
    /// The bank reference or the reason.
    pub text: String,
    /// Whether the restored ledger recorded it again.
    pub is_reentered: bool,
}

/// The kinds of documents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DroppedKind {
    /// Money received.
    Deposit,
    /// Money paid out.
    Payout,
    /// The reversal of a deposit.
    Reversal,
    /// A debit or credit note.
    Note,
    /// A tenant's objection.
    Dispute,
}

/// Compares two verified exports that share their first `kept` entries.
///
/// # Errors
/// If either cannot be read.
pub fn compare(
    earlier: &dyn Source,
    restored: &dyn Source,
    kept: u64,
) -> Result<Vec<DroppedEntry>, EntriesError> {
    let mut dropped = documents(earlier, kept)?;
    let mut later = documents(restored, kept)?;
    for one in &mut dropped {
        let is_same = |other: &DroppedEntry| {
            (other.kind, other.participant, other.amount, &other.text)
                == (one.kind, one.participant, one.amount, &one.text)
        };
        let again = later.iter().position(is_same);
        one.is_reentered = again.map(|index| later.swap_remove(index)).is_some();
    }
    Ok(dropped)
}

fn documents(source: &dyn Source, from: u64) -> Result<Vec<DroppedEntry>, EntriesError> {
    let entries = Entries::open_partial(source)?.starting_at(from);
    entries
        .filter_map(|entry| entry.map(document).transpose())
        .collect()
}

fn document(IndexedEntry { index, entry }: IndexedEntry) -> Option<DroppedEntry> {
    let (kind, participant, amount, text) = match entry {
        Entry::Event { signed, outcome } if outcome == [0] => {
            match SignedEvent::parse(&signed).ok()?.body().action.clone() {
                Action::Deposit {
                    participant,
                    amount,
                    reference,
                } => (DroppedKind::Deposit, participant, Some(amount), reference),
                Action::Withdraw {
                    participant,
                    amount,
                    reference,
                } => (DroppedKind::Payout, participant, Some(amount), reference),
                Action::ReversePayment {
                    participant,
                    amount,
                    reference,
                } => (DroppedKind::Reversal, participant, Some(amount), reference),
                _ => return None,
            }
        }
        Entry::Derived {
            fact: Fact::Billing(fact),
            ..
        } => match fact {
            BillingFact::NoteIssued(it) => (
                DroppedKind::Note,
                it.note.participant,
                Some(it.note.total()),
                it.note.reason,
            ),
            BillingFact::Disputed(it) => (DroppedKind::Dispute, it.participant, None, it.reason),
            _ => return None,
        },
        _ => return None,
    };
    Some(DroppedEntry {
        entry: index,
        kind,
        participant,
        amount,
        text,
        is_reentered: false,
    })
}

pub(crate) fn table(all: &[DroppedEntry], summary: &Summary) -> Table {
    let mut table = Table::of([
        tr!("Discarded"),
        tr!("Customer"),
        tr!(">CNY"),
        tr!("Reference or reason"),
        tr!("Remark"),
    ]);
    for one in all {
        table.row([
            match one.kind {
                DroppedKind::Deposit => tr!("Payment received"),
                DroppedKind::Payout => tr!("Payout"),
                DroppedKind::Reversal => tr!("Reversed payment"),
                DroppedKind::Note => tr!("Debit or credit note"),
                DroppedKind::Dispute => tr!("Dispute"),
            },
            months::name(one.participant, summary),
            one.amount
                .map_or_else(String::new, |it| shown::yuan(it.0.into())),
            one.text.clone(),
            if one.is_reentered {
                tr!("recorded again")
            } else {
                tr!("missing")
            },
        ]);
    }
    table
}
