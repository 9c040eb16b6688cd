//! The guards on payments, notes and the utility's bill.

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::bill::Note;
use wattle_formats::billing::{OPENING_BALANCE, UtilityBill};
use wattle_formats::browser::REVERSAL;
use wattle_formats::event::Action;
use wattle_formats::record::PaymentOptions;
use wattle_formats::registration::ParticipantId;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;
use wattle_reports::account::{Customer, EntryKind};
use wattle_reports::payment::{self, Payment};
use wattle_reports::receivables::Receivable;
use wattle_words::date::Date;
use wattle_words::{moment, shown};

use super::statement::{Statement, Transfer};
use super::{ABSENT, Examiner, Impact};
use crate::bank;
use crate::plan::payment::TYPING_DELAY_DAYS;
use crate::plan::utility_bill::{self, UtilityBillRequest};
use crate::plan::{Doubt, DoubtCode, DoubtKind, Refusal, note, payment_options};

/// A payment of this many times the debt and the last bill suggests a slipped decimal point.
const ABOVE_DEBT_FACTOR: i128 = 10;
/// An older value date suggests a mistyped year.
const AGE_DAYS_MAX: i64 = 366;
/// Scripts repeat top-ups below this amount on purpose, and give them no value date.
const TOP_UP_MAX: Money = Money(1_000 * Money::YUAN.0);

impl Examiner<'_> {
    pub(super) fn payment(&mut self, transfer: &Transfer) -> Result<(), Refusal> {
        let (number, date) = payment::split(&transfer.reference);
        if number == OPENING_BALANCE {
            self.opening_balance(transfer);
            return Ok(());
        }
        if is_reversal(number) {
            return Ok(());
        }

        // The bank has confirmed the amounts of a statement, and its import holds doubtful rows.
        let compares = [DoubtCode::SimilarPayment, DoubtCode::PaymentAboveDebt]
            .map(|it| !self.is_answered(it));
        let is_correction = self.transfers().any(|it| is_reversal(&it.reference));
        let payer = (is_correction || transfer.amount.0 > 0 && compares.contains(&true))
            .then(|| self.records.customer(transfer.participant))
            .flatten();

        // A correction of the amount or the payer keeps a date that was confirmed before.
        let is_kept = self
            .transfers()
            .any(|it| is_reversal(&it.reference) && payment::split(&it.reference).1 == date);
        if let Some(date) =
            date.filter(|it| self.park.today().since(*it) > AGE_DAYS_MAX && !is_kept)
        {
            let text = tr!("the value date {} is more than a year ago", date);
            self.raise([Doubt::mistake(DoubtCode::OldPayment, text)]);
        }

        let Some(payer) = payer else {
            return Ok(());
        };
        let (reversed, standing): (Vec<&Payment>, Vec<&Payment>) =
            payer.payments().partition(|old| self.reverses(old));
        for old in &reversed {
            let amounts = [old.amount, transfer.amount].map(shown::amount);
            self.change(tr!("Amount"), &amounts[0], &amounts[1]);
            self.change(tr!("Date"), old.date, date.unwrap_or(old.date));
        }

        if transfer.amount.0 <= 0 {
            return Ok(());
        }
        // A payment that keeps its account and amount was compared with the debt before.
        if reversed.iter().all(|old| old.amount != transfer.amount) {
            let undone = reversed.iter().map(|it| i128::from(it.amount.0)).sum();
            self.compare_with_debt(transfer.amount, &payer, undone);
        }
        if compares[0] {
            self.compare_with_payments(transfer, &payer, &standing, is_correction)
        } else {
            Ok(())
        }
    }

    /// Shows the payee's statement, and the browsers' unconfirmed deposits and credit notes, which
    /// cannot be paid out.
    pub(super) fn payout(&mut self, payee: ParticipantId) {
        if let Some(report) = self.records.payee_statement(payee) {
            let statement = crate::changes::statement(&report, self.park);
            self.plan.preview.extend(statement.preview);
            self.raise(statement.doubts);
        }

        let lists = [
            (
                tr!("Unconfirmed payment"),
                self.records.unconfirmed_deposits(),
            ),
            (
                tr!("Unconfirmed credit note"),
                self.records.unconfirmed_notes(),
            ),
        ];
        let mut has_unconfirmed = false;
        for (label, all) in lists {
            for it in all.iter().filter(|it| it.traded || it.participant == payee) {
                let name = self.park.name(it.participant).unwrap_or_default();
                let amount = shown::amount(it.amount);
                let text = payment::split(&it.reference).0;
                self.show(
                    format!("{label} {}", it.entry),
                    format!("{name} · {amount} · {text}"),
                );
                has_unconfirmed = true;
            }
        }
        if has_unconfirmed {
            self.note(tr!(
                "These amounts cannot be paid out until the treasurer has confirmed them ({}).",
                "wattle sign"
            ));
        }
    }

    /// Each code has a row of its own, so that a long one is not cut off.
    pub(super) fn payment_options(&mut self, options: &PaymentOptions) {
        let [(_, old_code), (_, old_phone)] =
            payment_options::describe(&self.park.registry.payment_options());
        let [(_, code), (label, phone)] = payment_options::describe(options);
        self.change(label, old_phone, phone);
        if code == old_code {
            return;
        }

        self.show(tr!("Old payment code"), old_code);
        self.show(tr!("New payment code"), code);
        if options.code.parse::<u128>().is_ok() {
            self.note(tr!(
                "A code of only digits is usually a payer's own code, which cannot receive money."
            ));
        }
        if !options.code.is_empty() {
            self.note(tr!(
                "Every unpaid bill will show this code. Wattle cannot tell whose account it pays, \
                 so scan one bill and check the payee."
            ));
        }
    }

    pub(super) fn credit_limit(&mut self, id: ParticipantId, limit: Money) {
        if let Some(old) = self.records.credit_limit(id) {
            let label = tr!("Credit limit of {}", self.park.name(id).unwrap_or_default());
            self.change(label, shown::amount(old), shown::amount(limit));
        }
    }

    /// New and countersigned notes, with their effect on the closed months. A countersignature
    /// repeats the comparison with the account, because a debt may have been paid in between.
    pub(super) fn notes(&mut self) {
        let is_note =
            |it: &Statement| matches!(it, Statement::Note(_) | Statement::Countersignature(_));
        if !self.statements.iter().any(is_note) {
            return;
        }

        let pending = self.records.billing().unwrap_or_default().pending_notes;
        let mut accounts: BTreeMap<ParticipantId, Vec<(Note, bool)>> = BTreeMap::new();
        for statement in self.statements {
            let (note, is_new) = match statement {
                Statement::Note(note) => (Some(note), true),
                Statement::Countersignature(entry) => {
                    let mut all = pending.iter();
                    (all.find(|it| it.event == *entry).map(|it| &it.note), false)
                }
                _ => continue,
            };
            if let Some(note) = note {
                accounts
                    .entry(note.participant)
                    .or_default()
                    .push((note.clone(), is_new));
            }
        }

        for (id, own) in accounts {
            let customer = self.records.customer(id);
            let posted =
                customer
                    .iter()
                    .flat_map(|it| &it.entries)
                    .filter_map(|entry| match &entry.kind {
                        EntryKind::Note(issued) => Some(&issued.note),
                        _ => None,
                    });
            let standing = note::standing(posted.chain(pending.iter().map(|it| &it.note)));
            let new = own.iter().filter(|(_, is_new)| *is_new);
            self.raise(note::repetition(new.map(|(note, _)| note), &standing));

            let notes: Vec<Note> = own.into_iter().map(|(note, _)| note).collect();
            let compared = note::review(&notes, customer.as_slice(), self.park);
            if !notes.iter().all(Note::is_side_effect) {
                self.plan.preview.extend(compared.preview);
            }
            self.raise(compared.doubts);

            let name = self.park.name(id).unwrap_or_default();
            self.result
                .effect
                .add_notes(&notes, name, customer.as_ref());
        }
    }

    pub(super) fn utility_bill(&mut self, month: LocalMonth, bill: &UtilityBill) {
        self.affects(self.start_of(month), Impact::Addition);
        let closed = self.records.closed_month(month);
        if let Some(old) = closed
            .and_then(|it| it.bill)
            .filter(|it| it.amount != bill.amount)
        {
            let saved = old.amount.0.saturating_sub(bill.amount.0);
            self.result.effect.add_result(month, saved);
        }

        let mut request = UtilityBillRequest::new(month, bill.clone());
        for statement in self.statements {
            match statement {
                Statement::UtilityItems(own, it) if *own == month => {
                    request.items = [it.power_factor, it.overrun, it.exports].map(Some);
                }
                Statement::UtilityLines(lines) if lines.month == month => {
                    request.lines = Some((**lines).clone());
                }
                Statement::Prices(action) => {
                    if let Action::SetGridTerms { terms, .. } = &**action {
                        request.pass_on.power_factor = Some(terms.is_some());
                    }
                }
                Statement::UtilityReversal(own) if *own == month => {
                    request.reason = Some(String::new())
                }
                _ => {}
            }
        }

        let status = self.records.billing().unwrap_or_default();
        let compared = utility_bill::compare(&request, &status, self.park, self.records);
        self.plan.preview.extend(compared.preview);
        self.raise(compared.doubts);
        compared.notes.into_iter().for_each(|note| self.note(note));
    }

    pub(super) fn utility_items(&mut self, month: LocalMonth, lines: &GridLines) {
        let old = crate::utility_bill::items(&self.records.billing().unwrap_or_default(), month);
        if old == GridLines::default() {
            return self.affects(self.start_of(month), Impact::Addition);
        }
        self.affects(self.start_of(month), Impact::Replacement);
        let amounts = |charges: &GridLines| {
            [charges.power_factor, charges.overrun, charges.exports]
                .map(|it| shown::yuan(it.0.into()))
        };
        let pairs = amounts(&old).into_iter().zip(amounts(lines));
        for (label, (old, new)) in utility_bill::item_labels().into_iter().zip(pairs) {
            self.change(label, old, new);
        }
    }

    pub(super) fn utility_reversal(&mut self, month: LocalMonth) {
        self.affects(self.start_of(month), Impact::Replacement);
        let status = self.records.billing().unwrap_or_default();
        let Some(old) = utility_bill::recorded(month, &status, self.records) else {
            return;
        };
        let lines = crate::plan::utility_lines::recorded(month, self.park);
        let facts = |bill| utility_bill::facts(bill, &lines);
        let new = self
            .statements
            .iter()
            .find_map(|statement| match statement {
                Statement::UtilityBill(own, bill) if *own == month => Some(facts(bill)),
                _ => None,
            });
        for (index, (label, old)) in facts(&old).into_iter().enumerate() {
            self.change(label, old, new.as_ref().map_or(ABSENT, |it| &it[index].1));
        }
    }

    fn start_of(&self, month: LocalMonth) -> DeliveryInterval {
        moment::of_month(month, self.park.offset()).map_or(self.park.now, |(first, _)| first)
    }

    fn transfers(&self) -> impl Iterator<Item = &Transfer> {
        self.statements
            .iter()
            .filter_map(|statement| match statement {
                Statement::Payment(transfer) => Some(transfer),
                _ => None,
            })
    }

    fn reverses(&self, old: &Payment) -> bool {
        let reference = payment::reversal(old.leaf, old.date);
        self.transfers().any(|it| it.reference == reference)
    }

    fn opening_balance(&mut self, transfer: &Transfer) {
        let Some(name) = self.park.name(transfer.participant) else {
            return;
        };
        let customer = self.records.customer(transfer.participant);
        let payments = customer.iter().flat_map(Customer::payments);
        let old: i128 = payments
            .filter(|it| it.is_opening())
            .map(|it| i128::from(it.amount.0))
            .sum();
        let new = old + i128::from(transfer.amount.0);
        self.change(
            tr!("Opening balance of {}", name),
            shown::money(old),
            shown::money(new),
        );
    }

    /// `undone` is the sum of the payer's payments that the plan reverses.
    fn compare_with_debt(&mut self, amount: Money, payer: &Customer, undone: i128) {
        let account = Receivable::of(payer, self.park.today());
        let owed = match undone {
            0 => account.outstanding,
            _ => (account.outstanding - account.prepaid + undone).max(0),
        };
        let amount = i128::from(amount.0);

        let last = payer.invoices.invoices.last();
        let last = last.map(|it| (it.month, i128::from(it.total().0)));
        if let Some((month, total)) = last {
            self.show(tr!("Bill for {}", month), shown::money(total));
        }
        self.show(tr!("Unpaid bills"), shown::money(owed));
        if owed > 0 {
            let rest = shown::money((owed - amount).max(0));
            self.show(tr!("Unpaid after this payment"), rest);
        }

        let is_shifted = [10, 100, 1_000]
            .iter()
            .any(|factor| owed * factor == amount);
        let usual = owed.max(last.map_or(0, |(_, total)| total));
        if owed > 0 && (is_shifted || amount >= usual * ABOVE_DEBT_FACTOR) {
            let text = tr!(
                "{0} is far above the debt of {1}",
                shown::money(amount),
                shown::money(owed)
            );
            let kind = DoubtKind::mistake_if(is_shifted || !payer.is_prepaid);
            self.raise([Doubt::new(kind, DoubtCode::PaymentAboveDebt, text)]);
        } else if bank::is_well_above(amount, owed, payer)
            && !self.is_answered(DoubtCode::PaymentAboveDebt)
        {
            // Where no draft is at hand, the last bill stands for it.
            let drafted = self.drafted(payer.id).or(last.map(|(_, total)| total));
            let due = owed + drafted.unwrap_or(0);
            if due > 0 && bank::is_well_above(amount, due, payer) {
                let text = bank::above_due_text(amount, due);
                self.raise([Doubt::mistake(DoubtCode::PaymentAboveDebt, text)]);
            }
        }
    }

    /// The total of a tenant's bills that are not issued yet.
    fn drafted(&self, tenant: ParticipantId) -> Option<i128> {
        let months = self.records.billing()?.months.into_iter();
        let drafts = months.filter_map(|month| self.records.draft(month.month));
        let bills = drafts
            .flat_map(|draft| draft.bills)
            .map(|drafted| drafted.bill);
        let own = bills.filter(|bill| bill.participant == tenant);
        own.map(|bill| i128::from(bill.total.0))
            .reduce(|a, b| a + b)
    }

    fn compare_with_payments(
        &mut self,
        transfer: &Transfer,
        payer: &Customer,
        standing: &[&Payment],
        is_correction: bool,
    ) -> Result<(), Refusal> {
        let (number, dated) = payment::split(&transfer.reference);
        let date: Date = dated.unwrap_or(self.park.today());
        let is_similar = |payment: &&&Payment| {
            payment.is_effective()
                && !payment.is_opening()
                && payment.amount == transfer.amount
                && payment.date.since(date).abs() <= TYPING_DELAY_DAYS
        };
        let describe = |payment: &Payment| {
            tr!(
                "A similar payment is recorded: {0}, {1} on {2}, number {3}.",
                payer.name,
                shown::amount(payment.amount),
                payment.date,
                payment.reference
            )
        };
        let similar = || standing.iter().filter(is_similar);

        if let Some(same) = similar().find(|it| it.reference == number && !is_correction) {
            return Err(Refusal::new(
                tr!(
                    "This payment is already recorded: {}",
                    format!(
                        "{}, {}, {}, {number}",
                        payer.name,
                        shown::amount(same.amount),
                        same.date
                    )
                ),
                tr!("check the bank statement, and add --again if this is a separate transfer"),
            ));
        }

        // Separate transfers can share a number, and a correction of one leaves the other alone.
        if let Some(other) = similar().rfind(|it| it.reference != number) {
            let is_top_up = (dated.is_none() || is_correction) && transfer.amount < TOP_UP_MAX;
            let kind = DoubtKind::mistake_if(!is_top_up);
            self.raise([Doubt::new(kind, DoubtCode::SimilarPayment, describe(other))]);
        }
        Ok(())
    }
}

fn is_reversal(reference: &str) -> bool {
    reference.starts_with(REVERSAL)
}
