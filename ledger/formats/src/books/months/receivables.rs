//! What each participant owes on bills and notes, and what changed it between two closes.

use crate::bill::{LineKind, Note};
use crate::registration::ParticipantId;
use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use wattle_market::units::Money;

/// Amounts are nano-yuan that the participant owes.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct Receivables {
    /// The debts before the first entry that was read.
    pub(super) opening: BTreeMap<ParticipantId, i128>,
    /// The debts after the last entry that was read.
    pub(super) debts: BTreeMap<ParticipantId, i128>,
    /// The cash flows since the last month close.
    pub(super) current: CashPeriod,
    /// Whether the next movement of funds is an opening balance. The fact does not record this, so
    /// it is taken from the preceding event.
    pub(super) is_opening_next: bool,
}

/// Everything but bills that changed the debts between two closes.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct CashPeriod {
    pub(super) flows: BTreeMap<ParticipantId, CashFlows>,
    /// The payouts, each with its bank reference.
    pub(super) payouts: Vec<(ParticipantId, Money, String)>,
    /// The amounts written off, each with the debt before the write-off.
    pub(super) write_offs: Vec<(ParticipantId, i128, i128)>,
}

#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
pub(super) struct CashFlows {
    /// Notes, refunds, shared defaults and transfers of the residue.
    pub(super) notes: i128,
    pub(super) payouts: i128,
    /// Opening balances, which are neither revenue nor cash.
    pub(super) brought_in: i128,
    /// Deposits less reversals and payouts.
    pub(super) net_receipts: i128,
}

impl Receivables {
    pub(super) fn from_debts(debts: BTreeMap<ParticipantId, i128>) -> Receivables {
        Receivables {
            opening: debts.clone(),
            debts,
            ..Receivables::default()
        }
    }

    pub(super) fn bill(&mut self, participant: ParticipantId, amount: i128) {
        *self.debts.entry(participant).or_default() += amount;
    }

    pub(super) fn adjust(&mut self, participant: ParticipantId, amount: i128) {
        self.flows(participant).notes += amount;
        self.bill(participant, amount);
    }

    pub(super) fn post_note(&mut self, note: &Note) {
        let lines = note
            .lines
            .iter()
            .filter(|line| line.kind == LineKind::WriteOff);
        let written_off: i128 = lines.map(|line| -i128::from(line.amount.0)).sum();
        if written_off > 0 {
            let debt = self.debts.get(&note.participant).copied().unwrap_or(0);
            self.current
                .write_offs
                .push((note.participant, written_off, debt));
        }
        self.adjust(note.participant, note.total().0.into());
    }

    pub(super) fn receive(&mut self, participant: ParticipantId, amount: Money) {
        if std::mem::take(&mut self.is_opening_next) {
            self.flows(participant).brought_in -= i128::from(amount.0);
        } else {
            self.flows(participant).net_receipts += i128::from(amount.0);
        }
        self.bill(participant, -i128::from(amount.0));
    }

    /// Records a payout from its event, because the fact does not distinguish it from a reversed
    /// deposit. The debt changes when that fact is read.
    pub(super) fn pay_out(&mut self, participant: ParticipantId, amount: Money, reference: &str) {
        self.flows(participant).payouts += i128::from(amount.0);
        self.current
            .payouts
            .push((participant, amount, reference.to_owned()));
    }

    pub(super) fn end_period(&mut self) -> CashPeriod {
        std::mem::take(&mut self.current)
    }

    fn flows(&mut self, participant: ParticipantId) -> &mut CashFlows {
        self.current.flows.entry(participant).or_default()
    }
}
