//! Debit and credit notes. The treasurer signs them and the registrar countersigns.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::ClosedMonth;
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::derived::IssuedNote;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::limits::ITEMS_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::units::{Money, WattHours};
use wattle_reports::account::Customer;
use wattle_reports::receivables::Receivable;
use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// A note of one line, whose amount the office has calculated itself.
#[derive(Debug, Clone)]
pub struct NoteRequest {
    /// Whose account it is.
    pub participant: ParticipantId,
    /// What it is for.
    pub kind: LineKind,
    /// The amount, which is positive.
    pub amount: Money,
    /// Whether the amount and energy are credited.
    pub is_credit: bool,
    /// The energy that it corrects.
    pub energy: WattHours,
    /// A VAT rate other than the month's, in basis points.
    pub vat_bp: Option<u32>,
    /// The reason.
    pub reason: String,
    /// The hash of the supporting document.
    pub evidence: Hash,
}

impl NoteRequest {
    /// A debit without energy.
    pub fn new(
        participant: ParticipantId,
        (kind, amount): (LineKind, Money),
        reason: &str,
        evidence: Hash,
    ) -> Self {
        let energy = WattHours::ZERO;
        let reason = reason.to_owned();
        NoteRequest {
            participant,
            kind,
            amount,
            is_credit: false,
            energy,
            vat_bp: None,
            reason,
            evidence,
        }
    }

    /// The note for a closed month.
    pub fn note(&self, month: &ClosedMonth, park: Park<'_>) -> Result<Note, Refusal> {
        if self.amount.0 <= 0 {
            return Err(Rejection::AmountInvalid.into());
        }

        let rate = match self.kind {
            LineKind::WriteOff => Some(0),
            LineKind::Fee => park.billing_terms(month.last).fee_vat_bp,
            _ => None,
        };
        let vat_bp = self
            .vat_bp
            .or(rate)
            .unwrap_or(month.terms.prices.vat_basis_points);

        let note = Note {
            participant: self.participant,
            month: month.month,
            lines: vec![NoteLine {
                kind: self.kind,
                energy: self.energy,
                amount: self.amount,
                vat_bp,
            }],
            reason: self.reason.clone(),
            evidence: self.evidence,
        };
        Ok(if self.is_credit {
            opposite(&note, &self.reason)
        } else {
            note
        })
    }
}

/// The notes that no opposite note has reversed, given all notes in order.
pub fn standing<'a>(notes: impl IntoIterator<Item = &'a Note>) -> Vec<&'a Note> {
    let mut standing: Vec<&Note> = Vec::new();
    for note in notes {
        let is_reversed =
            |old: &&Note| old.evidence == note.evidence && opposite(old, &note.reason) == *note;
        match standing.iter().position(is_reversed) {
            Some(index) => _ = standing.remove(index),
            None => standing.push(note),
        }
    }
    standing
}

/// The note that reverses a posted one.
pub fn reversal(posted: &IssuedNote, standing: &[&Note], reason: &str) -> Result<Note, Refusal> {
    if posted.event.is_none() {
        return Err(Refusal::new(
            tr!("this automatic refund is reversed with its utility bill"),
            format!(
                "wattle treasurer bill reverse --month {} --reason TEXT",
                posted.note.month
            ),
        ));
    }
    if !standing.contains(&&posted.note) {
        let what = tr!("this note is already reversed, or is a reversal");
        return Err(Refusal::new(what, "wattle billing note list".to_owned()));
    }
    Ok(opposite(&posted.note, reason))
}

/// Plans the treasurer's signature on new notes.
pub fn submit(notes: &[Note]) -> Result<Plan, Refusal> {
    if notes.iter().all(Note::is_valid) {
        Ok(Plan::of(notes.iter().cloned().map(Action::IssueNote)))
    } else {
        Err(Rejection::NoteInvalid.into())
    }
}

pub(crate) fn repetition<'a>(
    mut new: impl Iterator<Item = &'a Note>,
    standing: &[&Note],
) -> Option<Doubt> {
    let text = tr!("an identical note already exists");
    new.any(|note| standing.contains(&note))
        .then(|| Doubt::mistake(DoubtCode::RepeatedNote, text))
}

/// Compares notes with their accounts.
pub fn review(notes: &[Note], customers: &[Customer], park: Park<'_>) -> Plan {
    let mut plan = Plan::default();
    let mut sums = BTreeMap::<_, (i128, i128)>::new();
    for note in notes {
        let (total, written_off) = sums.entry(note.participant).or_default();
        *total += i128::from(note.total().0);
        let lines = note
            .lines
            .iter()
            .filter(|line| line.kind == LineKind::WriteOff);
        *written_off -= lines.map(|line| i128::from(line.amount.0)).sum::<i128>();
    }

    for (customer, (total, written_off)) in customers
        .iter()
        .filter_map(|it| Some((it, *sums.get(&it.id)?)))
    {
        let account = Receivable::of(customer, park.today());
        let owed = account.outstanding - account.prepaid;
        let [before, after] = [owed, owed + total].map(shown::money);
        plan.show(
            tr!("Owed by {}", customer.name),
            format!("{before} → {after}"),
        );
        if written_off > account.outstanding {
            let text = tr!(
                "the write-off of {0} exceeds the debt of {1}, and the rest could be paid out",
                shown::money(written_off),
                shown::money(account.outstanding)
            );
            plan.doubts
                .push(Doubt::mistake(DoubtCode::WriteOffAboveDebt, text));
        }
    }
    plan
}

/// The registrar's actions that post the pending notes in these entries.
pub fn countersignatures(entries: &[u64]) -> impl Iterator<Item = Action> {
    entries
        .chunks(ITEMS_MAX)
        .map(|part| Action::CountersignNotes(part.to_vec()))
}

/// Discards the pending note in an entry.
pub fn cancel(entry: u64) -> Action {
    Action::CancelNote { event: entry }
}

/// A reversal keeps the evidence, which links it to the original.
fn opposite(note: &Note, reason: &str) -> Note {
    let negated = |line: &NoteLine| NoteLine {
        energy: WattHours(-line.energy.0),
        amount: Money(-line.amount.0),
        ..*line
    };
    Note {
        lines: note.lines.iter().map(negated).collect(),
        reason: reason.to_owned(),
        ..*note
    }
}
