//! Debit and credit notes, and disputes.

use super::{Billing, LATEST, ensure};
use crate::journal::{AccountId, JournalEntry};
use crate::{Facts, State};
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::derived::{BillingFact, Dispute, IssuedNote};
use wattle_formats::hash::Hash;
use wattle_formats::limits::PENDING_NOTES_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::{Money, WattHours};

impl Billing {
    /// The note that an event issued, until it is countersigned or cancelled.
    pub(crate) fn pending_note(&self, event: u64) -> Option<&Note> {
        self.notes.get(&event)
    }
}

impl State {
    pub(crate) fn submit_note(&mut self, note: &Note, leaf: u64) -> Result<(), Rejection> {
        self.billing.require(LATEST)?;
        self.check_participant(note.participant)?;
        self.fairness.check_text(&note.reason)?;
        let first = self.month_of(self.registry.first_interval());
        let is_closed = self.runs.course().is_some_and(|course| {
            (first..self.month_of(course.next.min(self.clock().next_settlement)))
                .contains(&note.month)
        });
        ensure(is_closed, Rejection::MonthNotClosed)?;
        ensure(note.is_valid(), Rejection::NoteInvalid)?;
        let pending = &mut self.billing.notes;
        ensure(
            pending.len() < PENDING_NOTES_MAX && pending.iter().all(|(_, other)| other != note),
            Rejection::NotePending,
        )?;
        pending.insert(leaf, note.clone());
        Ok(())
    }

    pub(crate) fn countersign_note(
        &mut self,
        event: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let note = self
            .billing
            .notes
            .get(&event)
            .ok_or(Rejection::UnknownNote)?
            .clone();
        self.accounts.post(&JournalEntry::transfer(
            AccountId::Participant(note.participant),
            AccountId::Residue,
            note.total(),
        ))?;
        self.billing.notes.remove(&event);
        self.number_note(note, Some(event), facts);
        Ok(())
    }

    pub(crate) fn cancel_note(&mut self, event: u64) -> Result<(), Rejection> {
        ensure(
            self.billing.notes.remove(&event).is_some(),
            Rejection::UnknownNote,
        )
    }

    /// Documents posted cap refunds as credit notes, or with sign −1 their reversal.
    pub(crate) fn refund_notes(
        &mut self,
        month: LocalMonth,
        reason: &str,
        refunds: &[(ParticipantId, Money)],
        sign: i64,
        facts: &mut Facts,
    ) {
        // Terms apply to a month if they were in force at its first billing interval.
        let applies = |from: DeliveryInterval| {
            Some(from) <= self.billing.from() || self.month_of(from.minus(1)) < month
        };
        let terms = self.months.terms().rfind(|(from, _)| applies(**from));
        let vat_bp = terms.map_or(0, |(_, terms)| terms.prices.vat_basis_points);
        for &(participant, refund) in refunds {
            let line = NoteLine {
                kind: LineKind::CapRefund,
                energy: WattHours::ZERO,
                amount: Money(refund.0.saturating_mul(-sign)),
                vat_bp,
            };
            let note = Note {
                participant,
                month,
                lines: vec![line],
                reason: reason.to_owned(),
                evidence: Hash::ZERO,
            };
            self.number_note(note, None, facts);
        }
    }

    fn number_note(&mut self, note: Note, event: Option<u64>, facts: &mut Facts) {
        let time = self.clock().time;
        let participant = note.participant;
        if let Some(progress) = self.billing.progress.get_mut(&()) {
            progress.notes = progress.notes.saturating_add(1);
            let issued = IssuedNote {
                number: progress.notes,
                event,
                time,
                note,
            };
            facts.push((
                Some(participant),
                BillingFact::NoteIssued(Box::new(issued)).into(),
            ));
        }
    }

    pub(crate) fn dispute(&self, dispute: Dispute, facts: &mut Facts) -> Result<(), Rejection> {
        let progress = self
            .billing
            .progress
            .get(&())
            .ok_or(Rejection::BillingInactive)?;
        self.fairness.check_text(&dispute.reason)?;
        ensure(
            dispute.month <= self.month_of(self.current_interval()),
            Rejection::MonthNotEnded,
        )?;
        ensure(
            dispute
                .note
                .is_none_or(|number| (1..=progress.notes).contains(&number)),
            Rejection::UnknownNote,
        )?;
        facts.push((
            Some(dispute.participant),
            BillingFact::Disputed(dispute).into(),
        ));
        Ok(())
    }
}
