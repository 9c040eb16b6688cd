//! A customer's account as an accountant keeps it: bills, notes and payments in whole fen.

use tr::tr;
use wattle_client::api::{ChargeKind, Draft, Invoice, Invoices, Registry};
use wattle_formats::billing::Party;
use wattle_formats::derived::IssuedNote;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::invoice::round_to_fen;
use wattle_words::moment;

use crate::labels::charge_name;
use crate::payment::Payment;
use wattle_words::date::Date;

/// Days from a bill's date to its due date, unless the tenant list states others.
pub const PAYMENT_DAYS: u16 = 15;

/// One participant's account.
#[derive(Debug, Clone)]
pub struct Customer {
    /// The participant ID.
    pub id: ParticipantId,
    /// The registered name.
    pub name: String,
    /// The latest legal details. The legal name defaults to the registered name.
    pub party: Party,
    /// The landlord's latest legal details.
    pub landlord: Party,
    /// Whether this is the landlord's own account.
    pub is_landlord: bool,
    /// Whether the customer pays in advance. That is so in a park that issues no bills, and if the
    /// customer's payment term, or else the park's, is zero days.
    pub is_prepaid: bool,
    /// All documents in ledger order. Empty if the invoices come without their account.
    pub entries: Vec<Entry>,
    /// The node's response.
    pub invoices: Invoices,
}

/// A document that changes what the customer owes.
#[derive(Debug, Clone)]
pub struct Entry {
    /// The ledger entry index.
    pub leaf: u64,
    /// The date of issue, or a payment's value date.
    pub date: Date,
    /// The last day for payment.
    pub due: Date,
    /// Nano-yuan in whole fen; positive if the customer owes more.
    pub amount: i128,
    /// The billing month that it concerns.
    pub month: Option<LocalMonth>,
    /// What it is.
    pub kind: EntryKind,
}

/// The kinds of documents.
#[derive(Debug, Clone)]
pub enum EntryKind {
    /// Energy that was settled before the park issued bills.
    Opening,
    /// A monthly bill.
    Bill,
    /// A debit or credit note.
    Note(IssuedNote),
    /// A shared default, resale refund or residue transfer.
    Adjustment(ChargeKind),
    /// Money received or paid out.
    Payment(Payment),
}

/// A bill's number, such as `202612-0007`.
pub fn bill_number(month: LocalMonth, participant: ParticipantId) -> String {
    format!(
        "{}-{:04}",
        month.to_string().replace('-', ""),
        participant.0
    )
}

/// Nano-yuan, rounded to whole fen.
pub fn fen(nano: i128) -> i128 {
    round_to_fen(nano).map_or(nano, |rounded| rounded.0.into())
}

/// The day on which a month closed. Without a recorded time, that is the 8th.
pub(crate) fn issue_date(invoice: &Invoice, offset: i16) -> Date {
    let due = moment::of_month(invoice.month, offset).map(|(_, last)| last.final_run_due(offset));
    invoice
        .closed_ms
        .or(due)
        .map(|time| Date::of(time, offset))
        .unwrap_or_default()
}

impl Customer {
    /// The warning for bills that lack their supplier's legal name or bank account.
    pub fn payee_warning(&self) -> Option<String> {
        let history = self.invoices.account.as_ref();
        let payee = history.and_then(|it| it.landlord_details.last());
        let is_complete =
            payee.is_some_and(|(_, it)| !it.legal_name.is_empty() && !it.bank_account.is_empty());
        (!is_complete).then(|| {
            tr!("The bills lack the payee's legal name or bank account. Enter them under Settings.")
        })
    }

    /// Builds the account. `today` dates the charges of a park that issues no bills.
    pub fn new(invoices: Invoices, registry: &Registry, (today, offset): (Date, i16)) -> Customer {
        let history = invoices.account.clone().unwrap_or_default();
        let name = |id| {
            let known = registry
                .participants
                .iter()
                .find(|known| Some(known.id) == id);
            known.map(|known| known.name.clone()).unwrap_or_default()
        };
        let latest = |versions: &[(u64, Party)], name: String| {
            let mut party = versions
                .last()
                .map(|(_, party)| party.clone())
                .unwrap_or_default();
            if party.legal_name.is_empty() {
                party.legal_name = name;
            }
            party
        };
        let id = invoices.participant;
        let landlord = registry
            .display_name
            .clone()
            .unwrap_or_else(|| name(history.landlord));
        let began = registry
            .month_close_from
            .map_or(today, |from| Date::of(from.start(), offset));
        let term = |versions: &[(u64, Party)]| versions.last()?.1.payment_days;
        let term = term(&history.details).or(term(&history.landlord_details));
        Customer {
            is_prepaid: registry.month_close_from.is_none() || term == Some(0),
            id,
            name: name(Some(id)),
            party: latest(&history.details, name(Some(id))),
            landlord: latest(&history.landlord_details, landlord),
            is_landlord: history.landlord == Some(id),
            entries: entries(&invoices, began.min(today), offset),
            invoices,
        }
    }

    /// Counts the bills of approved months as issued today, because their amounts are final.
    pub fn add_approved(&mut self, draft: &Draft, today: Date) {
        let days = self.party.payment_days.or(self.landlord.payment_days);
        let approved = draft.months.iter().filter(|month| month.status.approved);
        let own = approved
            .flat_map(|month| &month.bills)
            .filter(|own| own.bill.participant == self.id);
        for invoice in own.filter_map(|own| own.invoice.as_ref()) {
            // The draft can be older than the account.
            if self
                .invoices
                .invoices
                .iter()
                .all(|issued| issued.month != invoice.month)
            {
                self.entries.push(Entry {
                    leaf: draft.log.committed,
                    date: today,
                    due: today.plus(days.unwrap_or(PAYMENT_DAYS)),
                    amount: fen(invoice.total().0.into()),
                    month: Some(invoice.month),
                    kind: EntryKind::Bill,
                });
            }
        }
    }

    /// The customer's and the landlord's legal details on the document in a ledger entry. Later
    /// versions only fill in what was blank, so that an issued document never changes.
    pub(crate) fn parties_at(&self, leaf: u64) -> (Party, Party) {
        let frozen = |versions: &[(u64, Party)], latest: &Party| {
            let current = versions.partition_point(|(entry, _)| *entry < leaf);
            let candidates = || {
                versions[current.saturating_sub(1)..]
                    .iter()
                    .map(|(_, it)| it)
            };
            let field = |of: fn(&Party) -> &String| {
                let filled = candidates().map(of).find(|text| !text.is_empty());
                filled.unwrap_or(of(latest)).clone()
            };
            Party {
                legal_name: field(|it| &it.legal_name),
                tax_id: field(|it| &it.tax_id),
                address: field(|it| &it.address),
                bank: field(|it| &it.bank),
                bank_account: field(|it| &it.bank_account),
                payment_days: candidates().next().and_then(|it| it.payment_days),
            }
        };
        match &self.invoices.account {
            Some(history) => (
                frozen(&history.details, &self.party),
                frozen(&history.landlord_details, &self.landlord),
            ),
            None => (self.party.clone(), self.landlord.clone()),
        }
    }

    /// The sales proceeds credited by bills and notes that have not been paid out or offset by
    /// charges.
    pub fn proceeds(&self) -> i128 {
        let is_deposit = |it: &&Entry| matches!(it.kind, EntryKind::Payment(_)) && it.amount < 0;
        let credit = |it: &Entry| -it.amount;
        let earned: i128 = self
            .entries
            .iter()
            .filter(|it| !is_deposit(it))
            .map(credit)
            .sum();
        if self.is_landlord {
            0
        } else {
            earned.min(self.entries.iter().map(credit).sum()).max(0)
        }
    }

    /// All payments, including reversals.
    pub fn payments(&self) -> impl Iterator<Item = &Payment> {
        self.entries.iter().filter_map(|entry| match &entry.kind {
            EntryKind::Payment(payment) => Some(payment),
            _ => None,
        })
    }
}

fn entries(invoices: &Invoices, began: Date, offset: i16) -> Vec<Entry> {
    let Some(history) = &invoices.account else {
        return Vec::new();
    };
    let entry = |leaf: u64, date: Date, amount: i128, month, kind| {
        // A later change of the payment term leaves earlier due dates unchanged.
        let days = |all: &[(u64, Party)]| all.iter().rfind(|(at, _)| *at < leaf)?.1.payment_days;
        let days = days(&history.details).or(days(&history.landlord_details));
        Entry {
            leaf,
            date,
            due: date.plus(days.unwrap_or(PAYMENT_DAYS)),
            amount,
            month,
            kind,
        }
    };
    let mut all = Vec::new();
    for bill in &invoices.invoices {
        all.push(entry(
            bill.leaf,
            issue_date(bill, offset),
            bill.total().0.into(),
            Some(bill.month),
            EntryKind::Bill,
        ));
    }
    for (leaf, issued) in &history.notes {
        let date = Date::of(issued.time, offset);
        let note = &issued.note;
        all.push(entry(
            *leaf,
            date,
            note.total().0.into(),
            Some(note.month),
            EntryKind::Note(issued.clone()),
        ));
    }
    for (time, charge) in &history.adjustments {
        let month = invoices
            .invoices
            .iter()
            .find(|bill| bill.covers.contains(charge))
            .map(|bill| bill.month);
        let amount = -i128::from(charge.amount.0);
        let kind = EntryKind::Adjustment(charge.kind);
        all.push(entry(
            charge.leaf,
            Date::of(*time, offset),
            amount,
            month,
            kind,
        ));
    }
    for one in Payment::all(&history.payments, offset) {
        all.push(entry(
            one.leaf,
            one.date,
            -i128::from(one.amount.0),
            None,
            EntryKind::Payment(one),
        ));
    }
    let owed = i128::from(history.open_months.0) - i128::from(history.balance.0);
    let opening = fen(owed - all.iter().map(|entry| entry.amount).sum::<i128>());
    all.extend((opening != 0).then(|| entry(0, began, opening, None, EntryKind::Opening)));
    all.iter_mut()
        .for_each(|entry| entry.amount = fen(entry.amount));
    all.sort_by_key(|entry| entry.leaf);
    all
}

impl Entry {
    /// Whether it is a note that follows from a neighbor's correction.
    pub fn is_side_effect(&self) -> bool {
        matches!(&self.kind, EntryKind::Note(it) if it.note.is_side_effect())
    }

    /// The description on a bill or voucher.
    pub fn label(&self) -> String {
        let month = self
            .month
            .map(|month| month.to_string())
            .unwrap_or_default();
        match &self.kind {
            EntryKind::Opening => tr!("Charges before invoicing began"),
            EntryKind::Bill => tr!("Electricity charges for {}", month),
            _ if self.is_side_effect() => tr!("Effect of a neighbor's correction for {}", month),
            EntryKind::Note(it) if self.amount < 0 => tr!(
                "Credit note {0} for {1}: {2}",
                it.number,
                month,
                it.note.reason
            ),
            EntryKind::Note(it) => tr!(
                "Debit note {0} for {1}: {2}",
                it.number,
                month,
                it.note.reason
            ),
            EntryKind::Adjustment(kind) => {
                format!("{month} {}", charge_name(*kind)).trim().to_owned()
            }
            EntryKind::Payment(payment) => payment.label(),
        }
    }
}
