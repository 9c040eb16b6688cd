//! Decides whose payment each bank transaction is, and whether the ledger already has it.

mod clues;
mod purpose;
mod refunds;

use std::collections::{BTreeMap, BTreeSet};

use crate::plan::payment::PaymentRequest;
use crate::plan::payment::TYPING_DELAY_DAYS;
use crate::plan::{Doubt, DoubtCode, Plan};
use serde::Serialize;
use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_client::api::DraftMonth;
use wattle_files::{Objection, Transaction};
use wattle_formats::event::Action;
use wattle_formats::hash::sha256;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_reports::account::{Customer, bill_number, fen};
use wattle_reports::payment::Payment;
use wattle_words::date::Date;
use wattle_words::shown;

use clues::{Clues, Index};

/// Shorter transaction numbers may restart every day.
const UNIQUE_SERIAL_BYTES: usize = 10;
/// How far the dates of one payment can differ between two sources.
const DATE_TOLERANCE_DAYS: i64 = 3;
/// Ends the reference of a payment that is only a part of its transfer.
const PART_MARK: &str = "-part";
/// What an import does with a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// It is matched and will be recorded.
    New,
    /// This import recorded it.
    Recorded,
    /// It was recorded earlier.
    Duplicate,
    /// The park paid it.
    Outgoing,
    /// It is not a payment for electricity.
    Ignored,
    /// No tenant fits.
    Unmatched,
    /// The user must decide, for the reason in the remark.
    Conflict,
}

/// A transaction and its match.
#[derive(Debug, Serialize)]
pub struct Row {
    /// The line of the file.
    pub line: u64,
    /// The value date.
    pub date: Date,
    /// Positive for money received.
    pub amount: Money,
    /// The name on the statement.
    pub payer: String,
    /// Identifies the transaction across imports.
    pub reference: String,
    /// The matched tenant.
    pub participant: Option<ParticipantId>,
    /// The decision.
    pub status: Status,
    /// The ledger entry of the same or a similar payment.
    pub entry: Option<u64>,
    /// What the user should know.
    pub remark: Option<String>,
    /// Whether the tenant is known, but something speaks against crediting the receipt.
    pub held: bool,
    /// What the tenant owes, if the receipt is held because it is well above that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub due: Option<Money>,
}

/// The user's decisions by line; `None` ignores the line.
pub type Assigned = BTreeMap<u64, Option<ParticipantId>>;

type RecordedPayment<'a> = (ParticipantId, &'a Payment);

/// Adds the draft bills, so that [`rows`] can compare receipts with them too.
pub fn add_drafts(customers: &mut [Customer], months: &[DraftMonth]) {
    for customer in customers {
        let own = months
            .iter()
            .flat_map(|it| &it.bills)
            .filter(|it| it.bill.participant == customer.id);
        customer
            .invoices
            .invoices
            .extend(own.filter_map(|it| it.invoice.clone()));
    }
}

/// Matches each transaction, in the order of the file.
pub fn rows(
    all: &[Transaction],
    customers: &[Customer],
    assigned: &Assigned,
    today: Date,
) -> Vec<Row> {
    let payments = customers
        .iter()
        .flat_map(|it| it.payments().map(|payment| (it.id, payment)));
    let payments: Vec<RecordedPayment<'_>> = payments
        .filter(|(_, payment)| payment.reverses.is_none())
        .collect();
    let index = Index::of(customers);
    let context = purpose::Context::new(all, customers, today);

    let mut rows = Vec::new();
    for (one, (reference, is_repeated)) in all.iter().zip(references(all)) {
        let mut row = Row {
            line: one.line,
            date: Date(one.date),
            amount: one.amount,
            payer: one.payer.clone(),
            reference,
            participant: None,
            status: Status::New,
            entry: None,
            remark: None,
            held: false,
            due: None,
        };
        let clues = Clues::of(one, &index);
        match assigned.get(&one.line) {
            Some(None) => row.status = Status::Ignored,
            Some(id) => row.participant = *id,
            None if is_repeated && one.balance.is_some() && one.amount.0 > 0 => {
                row.stop(tr!("an earlier row is identical"))
            }
            None => {
                row.identify(one, &clues, index.landlord);
                row.examine(one, &clues, customers, &context);
            }
        }

        if (row.status == Status::New || row.held) && row.date > today {
            row.stop(tr!("the date is in the future"));
        }
        if one.amount.0 < 0 {
            (row.status, row.remark) = (Status::Outgoing, None);
        } else if is_repeated && !one.serial.is_empty() {
            (row.status, row.remark) = (Status::Duplicate, None);
        } else {
            row.compare(&payments, &clues, assigned.get(&one.line).copied());
        }
        row.held &= row.status == Status::Conflict;
        rows.push(row);
    }

    match_similar_payments(&mut rows, all, &payments, assigned);
    refunds::relate(&mut rows, all, &payments, assigned);
    hold_after_payment(&mut rows, all, customers, assigned, today);
    hold_above_debt(&mut rows, all, customers, today);
    rows
}

/// Finds the payments that were typed in, or imported from an export with other columns.
fn match_similar_payments(
    rows: &mut [Row],
    all: &[Transaction],
    payments: &[RecordedPayment<'_>],
    assigned: &Assigned,
) {
    let mut claimed: BTreeSet<u64> = rows.iter().filter_map(|row| row.entry).collect();
    // A reversal needs no action if the receipt that it cancels was never recorded.
    let unrecorded = rows.iter().filter(|row| row.entry.is_none());
    let unrecorded: BTreeSet<u64> = unrecorded.map(|row| row.line).collect();
    for (row, one) in rows.iter_mut().zip(all) {
        let is_void =
            matches!(one.objection, Some(Objection::Reversed(line)) if unrecorded.contains(&line));
        if assigned.contains_key(&row.line) || is_void {
            continue;
        }

        let mut unclaimed = payments
            .iter()
            .filter(|(_, it)| !it.reversed && !claimed.contains(&it.leaf));
        let similar = unclaimed.find(|(id, it)| row.resembles(*id, it, payments));
        match (row.status, similar) {
            (Status::New, Some((_, it))) => {
                claimed.insert(it.leaf);
                row.entry = Some(it.leaf);
                row.stop(possible_duplicate_text(it));
            }
            (Status::Outgoing, None) if row.participant.is_some() => {
                row.remark = Some(tr!(
                    "not in the ledger; record a refund with wattle treasurer withdraw, or a \
                     returned payment with wattle billing payment reverse"
                ));
            }
            _ => {}
        }
    }
}

/// Holds the unexplained receipts of tenants whose bills are paid, unless the user assigned them.
fn hold_after_payment(
    rows: &mut [Row],
    all: &[Transaction],
    customers: &[Customer],
    assigned: &Assigned,
    today: Date,
) {
    let mut receipts = BTreeMap::<_, Vec<_>>::new();
    for (row, one) in rows.iter().zip(all) {
        if row.status == Status::New {
            receipts.entry(row.participant).or_default().push(one);
        }
    }
    let held = BTreeSet::from_iter(customers.iter().flat_map(|payer| {
        let own = receipts.get(&Some(payer.id));
        own.map_or(Vec::new(), |it| purpose::after_payment(it, payer, today))
    }));
    for row in rows {
        if held.contains(&row.line) && !assigned.contains_key(&row.line) {
            row.stop(tr!(
                "it does not mention electricity, and the tenant's bills are already paid"
            ));
            row.held = true;
        }
    }
}

/// Records only a part of a transfer, whose rest pays for something other than electricity.
///
/// # Errors
/// Why the row cannot be split.
pub fn split(row: &mut Row, electricity: Money) -> Result<(), String> {
    if row.status == Status::Duplicate {
        return Ok(());
    }
    if row.status != Status::New && !row.held {
        return Err(tr!(
            "line {} is not a new payment from a known tenant",
            row.line
        ));
    }
    if !(1..=row.amount.0).contains(&electricity.0) || electricity.0 % (Money::YUAN.0 / 100) != 0 {
        return Err(tr!(
            "the part must be whole fen, and at most {}",
            shown::amount(row.amount)
        ));
    }
    let rest = Money(row.amount.0 - electricity.0);
    (row.status, row.held, row.amount, row.remark) = (Status::New, false, electricity, None);
    if rest > Money::ZERO {
        row.remark = Some(tr!("the other {} is not recorded", shown::amount(rest)));
        row.reference += PART_MARK;
    }
    Ok(())
}

/// Each row's reference, and whether an earlier row is identical. Without a unique transaction
/// number, the reference is a hash of the row, which every computer derives alike.
fn references(all: &[Transaction]) -> Vec<(String, bool)> {
    let hash = |one: &Transaction| {
        let balance = one.balance.map(|it| it.0.to_string()).unwrap_or_default();
        let text = format!(
            "{}|{}|{}|{balance}",
            one.date,
            one.amount.0,
            plain(&one.payer)
        );
        sha256(&[text.as_bytes()]).to_string()[..12].to_owned()
    };

    let scope = |one: &Transaction| {
        (
            one.serial.clone(),
            (!is_unique(&one.serial)).then_some(one.date),
        )
    };
    let mut sharing: BTreeMap<_, BTreeSet<String>> = BTreeMap::new();
    for one in all.iter().filter(|one| one.amount.0 > 0) {
        sharing.entry(scope(one)).or_default().insert(hash(one));
    }

    let mut seen: BTreeMap<_, usize> = BTreeMap::new();
    let mut reversed = BTreeSet::new();
    let reference = |one: &Transaction| {
        let count = seen.entry((one.serial.clone(), hash(one))).or_default();
        *count += 1;
        // A payment that was reversed and sent again looks the same twice.
        let follows_reversal = reversed.remove(&hash(one));
        if matches!(one.objection, Some(Objection::Reversed(_))) {
            reversed.insert(hash(one));
        }
        let is_resent = follows_reversal || reversed.contains(&hash(one));
        let reference = match sharing.get(&scope(one)).map(BTreeSet::len) {
            _ if one.serial.is_empty() => format!("bank-{}-{count}", hash(one)),
            Some(2..) => format!("{}-{}", one.serial, hash(one)),
            _ => one.serial.clone(),
        };
        (reference, *count > 1 && !is_resent)
    };
    all.iter().map(reference).collect()
}

/// Whether a transaction number is one that a bank gives only once.
fn is_unique(serial: &str) -> bool {
    serial.len() >= UNIQUE_SERIAL_BYTES && serial.contains(|sign| sign != '0')
}

/// A name or number without differences of width, case, spacing and punctuation.
fn plain(text: &str) -> String {
    text.nfkc()
        .filter(|sign| sign.is_alphanumeric())
        .flat_map(char::to_lowercase)
        .collect()
}

/// Plans the deposits of the new rows, in their order. The bank has confirmed their amounts and
/// dates, and [`rows`] has held those that do not fit the debt or may be entered already.
pub fn plan(rows: &[Row]) -> Plan {
    let mut plan = Plan::of(rows.iter().filter_map(Row::deposit));
    plan.answered = vec![
        DoubtCode::SimilarPayment,
        DoubtCode::PaymentAboveDebt,
        DoubtCode::OldPayment,
    ];
    plan
}

/// Holds the receipts that are well above what their tenants owe, including drafts. The rest may be
/// rent or water, so the user states the part for electricity. Naming the payer does not.
fn hold_above_debt(rows: &mut [Row], all: &[Transaction], customers: &[Customer], today: Date) {
    for (row, one) in rows.iter_mut().zip(all) {
        if row.status != Status::New {
            continue;
        }
        let mut payers = customers.iter();
        let Some(payer) = payers.find(|payer| Some(payer.id) == row.participant) else {
            continue;
        };
        let amount = i128::from(row.amount.0);
        let owed = purpose::debt_and_drafts(payer, today);
        if owed <= 0 || !is_well_above(amount, owed, payer) || purpose::is_prepayment(one, payer) {
            continue;
        }

        // Nobody pays for the running month together with an earlier one.
        let ended = owed - purpose::running_draft(payer, today);
        let due = fen(if ended > 0 { ended } else { owed });
        row.stop(above_due_text(amount, due));
        row.held = true;
        row.due = due.try_into().ok().map(Money);
    }
}

/// Whether a payment exceeds an amount by more than a rounding. A prepaid account owes nothing.
pub(crate) fn is_well_above(amount: i128, due: i128, payer: &Customer) -> bool {
    !payer.is_prepaid && amount > due + due / purpose::ROUNDING_DIVISOR
}

/// The doubt about a payment that is well above what is due.
pub(crate) fn above_due_text(amount: i128, due: i128) -> String {
    tr!(
        "{0} is well above the {1} that the tenant owes with its next bill. If it includes rent or \
         water, record only the part for electricity",
        shown::money(amount),
        shown::money(due)
    )
}

/// The total of the new payments, in nano-yuan.
pub fn total(rows: &[Row]) -> i128 {
    let new = rows
        .iter()
        .filter(|row| matches!(row.status, Status::New | Status::Recorded));
    new.map(|row| i128::from(row.amount.0)).sum()
}

impl Row {
    /// The action that records a new payment.
    pub fn deposit(&self) -> Option<Action> {
        let participant = self.participant.filter(|_| self.status == Status::New)?;
        let mut request = PaymentRequest::new(participant, self.amount, &self.reference);
        request.date = Some(self.date);
        Some(request.deposit())
    }

    /// The part for electricity, if the row waits for it.
    pub fn missing_fact(&self) -> Option<Doubt> {
        let due = self.due.filter(|_| self.held)?;
        let text = tr!(
            "line {0}: {1}, with --part {0}={2}, or all of it with --part {0}={3}",
            self.line,
            self.remark.as_ref()?,
            shown::fixed(due.0 / Money::FEN.0, 2),
            shown::fixed(self.amount.0 / Money::FEN.0, 2)
        );
        Some(Doubt::missing(DoubtCode::PaymentAboveDebt, text))
    }

    /// Whether the user must assign or ignore the row.
    pub fn needs_decision(&self) -> bool {
        matches!(self.status, Status::Unmatched | Status::Conflict)
    }

    fn stop(&mut self, remark: String) {
        (self.status, self.remark, self.held) = (Status::Conflict, Some(remark), false);
    }

    /// Holds a receipt if the statement, or its purpose and amount, speak against it.
    fn examine(
        &mut self,
        one: &Transaction,
        clues: &Clues,
        customers: &[Customer],
        context: &purpose::Context<'_>,
    ) {
        if self.status == Status::Unmatched && one.objection.is_some() {
            // The rest of a partly refunded payment is still somebody's.
            if !matches!(one.objection, Some(Objection::Refunded(_))) {
                self.status = Status::Ignored;
            }
            self.remark = one.objection.as_ref().map(objection_text);
        }
        let payer = customers.iter().find(|it| Some(it.id) == self.participant);
        let Some(payer) = payer.filter(|_| self.status == Status::New) else {
            return;
        };
        let objection = one.objection.as_ref().map(objection_text);
        let is_vouched =
            clues.knows_payer() || clues.has_whole_number && context.is_due(one, payer);
        let stranger = (!is_vouched).then(|| {
            tr!("the payer is unknown, and only a number in its text resembles this tenant's bill")
        });
        let remark = objection.or(stranger);
        if let Some(remark) = remark.or_else(|| purpose::hold_reason(one, payer, context)) {
            self.stop(remark);
            self.held = true;
        }
    }

    /// Matches the row if account, name and bill number all agree, as far as they are known.
    fn identify(&mut self, one: &Transaction, clues: &Clues, landlord: Option<ParticipantId>) {
        let memo = format!(" {} ", one.memo.to_lowercase());
        match clues.candidates().as_deref() {
            None if plain(&one.payer).is_empty()
                && ["结息", "利息", "interest"]
                    .iter()
                    .any(|it| memo.contains(it)) =>
            {
                self.status = Status::Ignored
            }
            None => self.status = Status::Unmatched,
            Some([id]) if landlord == Some(*id) => self.status = Status::Ignored,
            Some([id]) if clues.quoted.len() <= 1 => self.participant = Some(*id),
            Some(_) => self.stop(tr!("the payer and the memo fit more than one tenant")),
        }
    }

    /// Looks for the row's reference in the ledger.
    fn compare(
        &mut self,
        payments: &[RecordedPayment<'_>],
        clues: &Clues,
        assigned: Option<Option<ParticipantId>>,
    ) {
        let is_same = |payment: &Payment| {
            payment.amount.0 > 0
                && payment.reference.trim_end_matches(PART_MARK)
                    == self.reference.trim_end_matches(PART_MARK)
                && (payment.date == self.date || !payment.is_dated || is_unique(&self.reference))
        };
        let mut same: Vec<_> = payments.iter().filter(|(_, it)| is_same(it)).collect();
        let Some((_, other)) = same.first().copied() else {
            return;
        };

        // Two tenants' payments can have one reference: accounts number their rows, some banks
        // print zeros, and without a number or a payer's column equal amounts have one hash.
        let is_hash = self.reference.starts_with("bank-");
        let is_shared = if is_hash {
            self.payer.is_empty()
        } else {
            !is_unique(&self.reference)
        };
        let is_named = |id| clues.candidates().is_some_and(|named| named == [id]);
        let is_open = |id| is_shared || !is_hash && is_named(id);
        let is_recorded = |own| same.iter().any(|(id, _)| *id == own);
        match self.participant {
            Some(own) if is_open(own) && is_recorded(own) => {
                let is_reversed = same
                    .iter()
                    .all(|(id, payment)| *id != own || payment.reversed);
                same.retain(|(id, _)| *id == own || is_reversed);
            }
            Some(own) if is_open(own) && assigned.is_some() => return,
            Some(own) if is_open(own) => {
                self.stop(possible_duplicate_text(other));
                self.held = true;
                return;
            }
            None if is_shared && !is_hash && assigned.is_none() => {
                return self.stop(possible_duplicate_text(other));
            }
            _ => {}
        }

        let Some((owner, latest)) = same.iter().max_by_key(|(_, it)| (!it.reversed, it.leaf))
        else {
            return;
        };

        // A transfer can be split between tenants, and its amount can have been corrected.
        let total: i128 = same
            .iter()
            .filter(|(_, it)| !it.reversed)
            .map(|(_, it)| i128::from(it.amount.0))
            .sum();
        let agrees = total == self.amount.0.into()
            || same
                .iter()
                .any(|(_, it)| it.amount == self.amount || it.reference.ends_with(PART_MARK));
        if assigned.is_some() && (latest.reversed || !agrees) {
            return;
        }

        (self.participant, self.entry) = (Some(*owner), Some(latest.leaf));
        if latest.reversed {
            (self.status, self.remark) = (
                Status::Ignored,
                Some(tr!("entry {} is already reversed", latest.leaf)),
            );
        } else if !agrees || assigned.flatten().is_some_and(|id| id != *owner) {
            self.stop(tr!(
                "already recorded with {1} for participant {2}; to change that, use \
                 wattle billing payment correct {0}",
                latest.leaf,
                shown::amount(latest.amount),
                owner
            ));
        } else {
            let part = latest.reference.ends_with(PART_MARK).then(|| {
                tr!(
                    "only {0} of it is recorded, as entry {1}",
                    shown::money(total),
                    latest.leaf
                )
            });
            (self.status, self.remark) = (Status::Duplicate, part);
        }
    }

    fn resembles(
        &self,
        owner: ParticipantId,
        payment: &Payment,
        all: &[RecordedPayment<'_>],
    ) -> bool {
        let latest = if payment.is_dated {
            DATE_TOLERANCE_DAYS
        } else {
            TYPING_DELAY_DAYS
        };
        let was_moved = |(id, it): &RecordedPayment<'_>| {
            Some(*id) == self.participant && it.reference == payment.reference
        };
        payment.amount == self.amount
            && (-DATE_TOLERANCE_DAYS..=latest).contains(&payment.date.since(self.date))
            && (Some(owner) == self.participant || all.iter().any(was_moved))
    }
}

fn possible_duplicate_text(recorded: &Payment) -> String {
    tr!(
        "this may be entry {0} of {1}, recorded as {2}",
        recorded.leaf,
        recorded.date,
        recorded.reference
    )
}

fn objection_text(objection: &Objection) -> String {
    match objection {
        Objection::Status(status) => tr!("its status is {}", status),
        Objection::Reversed(line) => tr!("line {} reverses it", line),
        Objection::Refunded(part) => tr!("{} of it was refunded", shown::amount(*part)),
        Objection::Balance(change) => tr!(
            "the running balance changes by {} instead",
            shown::amount(*change)
        ),
        _ => tr!("the file does not show whether this amount was received or paid"),
    }
}
