//! A month's receivables, payouts, write-offs and disputes.

use super::super::receivables::{CashFlows, CashPeriod};
use super::ClosedMonth;
use crate::books::{Check, CheckCode, CheckPart, Payout, Receivable, narrow};
use crate::derived::Dispute;
use crate::registration::ParticipantId;
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;

impl ClosedMonth<'_> {
    fn is_latest(&self) -> bool {
        self.all.books.closes.keys().next_back() == Some(&self.month)
    }

    /// The month's own period, and for the latest month the time since its close.
    fn cash_periods(&self) -> impl Iterator<Item = (bool, &CashPeriod)> {
        let since = self
            .is_latest()
            .then_some((true, &self.all.books.receivables.current));
        [(false, &self.close.cash)].into_iter().chain(since)
    }

    pub(super) fn receivables(&self) -> Vec<Receivable> {
        let books = self.all.books;
        let mut opening = self.all.books.receivables.opening.clone();
        let change =
            |account: &CashFlows| account.brought_in + account.notes - account.net_receipts;
        for (month, close) in books.closes.range(..self.month) {
            let accounts = self.all.accounts.get(month).into_iter().flatten();
            let bills = accounts.map(|(id, it)| (*id, it.billed.unwrap_or(0)));
            for (id, amount) in
                bills.chain(close.cash.flows.iter().map(|(id, it)| (*id, change(it))))
            {
                *opening.entry(id).or_default() += amount;
            }
        }
        opening.retain(|_, debt| *debt != 0);

        let bills = self
            .accounts
            .iter()
            .filter_map(|(id, it)| Some((*id, it.billed?)));
        let bills: BTreeMap<_, _> = bills.collect();
        let flows = &self.close.cash.flows;
        let holders: BTreeSet<_> = opening
            .keys()
            .chain(bills.keys())
            .chain(flows.keys())
            .collect();

        let row = |participant: &ParticipantId| {
            let [opening, bill] =
                [&opening, &bills].map(|amounts| *amounts.get(participant).unwrap_or(&0));
            let flows = flows.get(participant).copied().unwrap_or_default();
            let money = |value| Money(narrow(value));
            Receivable {
                participant: *participant,
                opening: money(opening + flows.brought_in),
                bills: money(bill),
                notes: money(flows.notes),
                payouts: money(flows.payouts),
                receipts: money(flows.net_receipts + flows.payouts),
                closing: money(opening + bill + change(&flows)),
            }
        };
        holders.into_iter().map(row).collect()
    }

    pub(super) fn payouts(&self) -> Vec<Payout> {
        let all = self.cash_periods().flat_map(|(is_after_close, period)| {
            period
                .payouts
                .iter()
                .map(move |(participant, amount, reference)| Payout {
                    participant: *participant,
                    amount: *amount,
                    reference: reference.clone(),
                    is_after_close,
                })
        });
        all.collect()
    }

    pub(super) fn cash_checks(&self, payouts: &[Payout]) -> Vec<Check> {
        let write_offs = self
            .cash_periods()
            .flat_map(|(_, period)| &period.write_offs);
        let write_offs = write_offs.map(|&(participant, amount, debt)| {
            // Balances before the billing rules are not in whole fen.
            let most = debt.max(0) + i128::from(Money::FEN.0) - 1;
            Check::compare(
                CheckCode::Cash,
                amount,
                0..=most - most % i128::from(Money::FEN.0),
            )
            .of_part(CheckPart::WriteOff)
            .with_subject(participant, None)
        });
        let unexpected = payouts
            .iter()
            .filter(|payout| !self.may_be_paid(payout.participant));
        let unexpected = unexpected.map(|payout| {
            Check::compare(CheckCode::Cash, payout.amount.0.into(), 0..=0)
                .of_part(CheckPart::Payout)
                .with_subject(payout.participant, None)
        });
        let mut checks: Vec<Check> = write_offs.chain(unexpected).collect();
        if checks.is_empty() {
            checks.push(Check::passed(CheckCode::Cash));
        }
        checks
    }

    /// The landlord, sellers and departing tenants have an ordinary reason to be paid.
    fn may_be_paid(&self, participant: ParticipantId) -> bool {
        let inputs = self.all.inputs;
        let books = self.all.books;
        let departure = inputs.departures.get(&participant);
        let last_month = departure.map(|at| LocalMonth::of(at.minus(1), inputs.utc_offset_minutes));
        let mut months = books
            .accounts
            .range((participant, LocalMonth(0))..=(participant, self.month));
        participant == self.close.sums.landlord
            || last_month.is_some_and(|last| last.0 <= self.month.0 + 1)
            || months.any(|(_, it)| it.has_sales || it.billed.is_some_and(|total| total < 0))
    }

    pub(super) fn open_disputes(&self) -> Vec<Dispute> {
        let books = self.all.books;
        let is_latest = self.is_latest();
        let earlier_closes = books.closes.range(..self.month).count();
        let own = books.open_disputes.iter().filter(|(closes, dispute)| {
            let is_recent = *closes == earlier_closes || is_latest && *closes > earlier_closes;
            dispute.month == self.month || is_recent && dispute.month < self.month
        });
        own.map(|(_, dispute)| dispute.clone()).collect()
    }
}
