//! A month's journal vouchers and VAT invoice lines, from the landlord's point of view.
//!
//! Both derive from bills, notes and payments. Each document belongs to exactly one month, and a
//! closed month's documents never change.

mod sheets;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_client::api::ChargeKind;
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::billing::Party;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_words::document::Document;

use crate::account::{Customer, Entry, EntryKind, bill_number};
use crate::invoice::{Bill, Item, note_document, vat};
use wattle_words::date::Date;

/// The default [`Settings`] as TOML, with their sources.
pub const DEFAULTS: &str = include_str!("../accounting.toml");

/// A code and its name.
type CodeAndName = (String, String);

/// The company's chart of accounts, tax codes and limits.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// The markup above which a tenant is marked, in basis points.
    pub markup_limit_bp: u32,
    voucher_type: String,
    items: TaxItems,
    accounts: Accounts,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct TaxItems {
    electricity: CodeAndName,
    fees: CodeAndName,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Accounts {
    bank: CodeAndName,
    receivable: CodeAndName,
    bad_debts: CodeAndName,
    input_vat: CodeAndName,
    output_vat: CodeAndName,
    clearing: CodeAndName,
    opening: CodeAndName,
    revenue: CodeAndName,
    fee_revenue: CodeAndName,
    cost: CodeAndName,
}

/// An accounting month.
#[derive(Debug, Clone)]
pub struct Period {
    /// The month.
    pub month: LocalMonth,
    /// The park's first invoiced month, which also takes earlier payments.
    pub first: Option<LocalMonth>,
    /// All closed months in order, each with the ledger entry of its close.
    pub closed: Vec<(u64, LocalMonth)>,
}

impl Period {
    /// A document that is recorded after its month has closed goes to the oldest open month.
    fn contains(&self, entry: &Entry) -> bool {
        if matches!(entry.kind, EntryKind::Bill) {
            return entry.month == Some(self.month);
        }
        let closed = self.closed.iter().rfind(|(leaf, _)| *leaf < entry.leaf);
        let open = closed
            .map(|(_, month)| LocalMonth(month.0 + 1))
            .or(self.first);
        open.max(Some(entry.date.month())) == Some(self.month)
    }
}

/// The accounting records of one month, in nano-yuan.
#[derive(Debug, Default, Serialize)]
pub struct Journal {
    vouchers: Vec<Voucher>,
    vat_invoices: Vec<VatLine>,
    /// The printable debit and credit notes, by number.
    #[serde(skip)]
    pub notes: Vec<(u64, Document)>,
}

#[derive(Debug, Serialize)]
struct Voucher {
    /// Consecutive within the month.
    number: usize,
    voucher_type: String,
    date: Date,
    /// The number of the bill or note, or the ledger entry.
    document: String,
    participant: ParticipantId,
    description: String,
    lines: Vec<VoucherLine>,
}

#[derive(Debug, Serialize)]
struct VoucherLine {
    account: String,
    name: String,
    party: String,
    debit: i128,
    credit: i128,
}

#[derive(Debug, Clone, Serialize)]
struct VatLine {
    document: String,
    /// The bill that the document corrects.
    original: Option<String>,
    date: Date,
    participant: ParticipantId,
    /// Whether the tenant issues it, for energy that they sold.
    is_incoming: bool,
    /// A red-letter line has negative amounts.
    is_red: bool,
    seller: Party,
    buyer: Party,
    code: String,
    item: String,
    energy: Option<i128>,
    net: i128,
    vat_basis_points: u32,
    vat: i128,
    gross: i128,
}

impl VatLine {
    /// The direction, tax code and VAT rate, which an adjustment must share with its invoice line.
    fn subject(&self) -> (bool, &str, u32) {
        (self.is_incoming, &self.code, self.vat_basis_points)
    }
}

impl Journal {
    /// Books the month's bills, notes and payments. The landlord's own use is not a sale.
    pub fn of(
        customers: &[Customer],
        bills: &[Bill],
        period: &Period,
        settings: &Settings,
    ) -> Journal {
        let tenants = customers.iter().filter(|customer| !customer.is_landlord);
        let all = tenants
            .flat_map(|customer| customer.entries.iter().map(move |entry| (customer, entry)));
        let mut all: Vec<_> = all.filter(|(_, entry)| period.contains(entry)).collect();
        all.sort_by_key(|(_, entry)| entry.leaf);
        let mut journal = Journal::default();
        let first = Date::first_of(period.month);
        let mut side_effects: BTreeMap<ParticipantId, Journal> = BTreeMap::new();
        for (customer, entry) in all {
            let Some((document, items)) = source(customer, entry, bills) else {
                continue;
            };
            let documents = if entry.is_side_effect() {
                side_effects.entry(customer.id).or_default()
            } else {
                &mut journal
            };
            if let EntryKind::Note(issued) = &entry.kind {
                documents
                    .notes
                    .push((issued.number, note_document(customer, entry, issued)));
            }
            let postings = documents.book(customer, entry, &document, &items, settings);
            let (buyer, _) = customer.parties_at(entry.leaf);
            let line = |((account, name), debit): (&CodeAndName, i128)| VoucherLine {
                account: account.clone(),
                name: name.clone(),
                party: buyer.legal_name.clone(),
                debit: debit.max(0),
                credit: (-debit).max(0),
            };
            if !postings.is_empty() {
                journal.vouchers.push(Voucher {
                    number: journal.vouchers.len() + 1,
                    voucher_type: settings.voucher_type.clone(),
                    date: entry.date.clamp(first, Date(first.0.last_of_month())),
                    document,
                    participant: customer.id,
                    description: entry.label(),
                    lines: postings.into_iter().map(line).collect(),
                });
            }
        }
        // Notes from neighbors' corrections wait for the month close, because only then is it known
        // whether the invoice can absorb them.
        if period
            .closed
            .iter()
            .any(|(_, month)| *month == period.month)
        {
            for (participant, own) in side_effects {
                journal.adjust_invoice(&bill_number(period.month, participant), own);
            }
        }
        journal
    }

    /// Turns a tenant's notes from its neighbors' corrections into one more line of each of its
    /// invoices. If an invoice is absent or too small, the notes keep their own documents.
    fn adjust_invoice(&mut self, bill: &str, notes: Journal) {
        let mut adjustments = BTreeMap::<usize, VatLine>::new();
        let fits =
            notes.vat_invoices.iter().all(|line| {
                let Some(place) = self.vat_invoices.iter().position(|it| {
                    it.document == bill && !it.is_red && it.subject() == line.subject()
                }) else {
                    return false;
                };
                let sum = adjustments.entry(place).or_insert_with(|| VatLine {
                    energy: None,
                    net: 0,
                    vat: 0,
                    gross: 0,
                    ..self.vat_invoices[place].clone()
                });
                (sum.net, sum.vat, sum.gross) = (
                    sum.net + line.net,
                    sum.vat + line.vat,
                    sum.gross + line.gross,
                );
                true
            });
        let is_covered =
            |(place, it): (&usize, &VatLine)| self.vat_invoices[*place].gross + it.gross > 0;
        if fits && adjustments.iter().all(is_covered) {
            for (place, line) in adjustments.into_iter().rev().filter(|it| it.1.gross != 0) {
                self.vat_invoices.insert(place + 1, line);
            }
        } else {
            self.vat_invoices.extend(notes.vat_invoices);
            self.notes.extend(notes.notes);
        }
    }

    /// Adds a document's VAT lines, and returns its postings with debits positive.
    fn book<'a>(
        &mut self,
        customer: &Customer,
        entry: &Entry,
        document: &str,
        items: &[Item],
        settings: &'a Settings,
    ) -> Vec<(&'a CodeAndName, i128)> {
        let accounts = &settings.accounts;
        let codes = &settings.items;
        let mut postings = vec![(&accounts.receivable, entry.amount)];
        let (tenant, landlord) = customer.parties_at(entry.leaf);
        match &entry.kind {
            EntryKind::Payment(it) if it.is_opening() => {
                postings.push((&accounts.opening, -entry.amount))
            }
            EntryKind::Payment(_) => postings.push((&accounts.bank, -entry.amount)),
            _ if items.is_empty() => postings.push((&accounts.clearing, -entry.amount)),
            _ => {}
        }
        let mut groups: BTreeMap<(Section, u32), (i128, i128)> = BTreeMap::new();
        for item in items {
            // A bad debt does not reverse the sale or its VAT.
            if item.kind == LineKind::WriteOff {
                postings.push((&accounts.bad_debts, -item.amount));
                continue;
            }
            let sums = groups
                .entry((item.kind.section(), item.vat_basis_points))
                .or_default();
            *sums = (sums.0 + item.delivered(), sums.1 + item.amount);
        }
        groups.retain(|_, (_, amount)| *amount != 0);
        let bill = customer
            .invoices
            .invoices
            .iter()
            .find(|bill| Some(bill.month) == entry.month);
        for ((section, rate), (energy, amount)) in groups {
            let (account, tax, (code, item)) = match section {
                Section::Purchases => (&accounts.revenue, &accounts.output_vat, &codes.electricity),
                // A fee at the electricity rate is a surcharge on it, not a separate service.
                Section::Fees if bill.is_some_and(|bill| bill.vat_basis_points == rate) => (
                    &accounts.fee_revenue,
                    &accounts.output_vat,
                    &codes.electricity,
                ),
                Section::Fees => (&accounts.fee_revenue, &accounts.output_vat, &codes.fees),
                Section::Sales => (&accounts.cost, &accounts.input_vat, &codes.electricity),
            };
            postings.extend([
                (account, vat(amount, rate) - amount),
                (tax, -vat(amount, rate)),
            ]);
            let (seller, buyer, gross) = match section {
                Section::Sales => (&tenant, &landlord, -amount),
                _ => (&landlord, &tenant, amount),
            };
            let original = entry.month.map(|month| bill_number(month, customer.id));
            self.vat_invoices.push(VatLine {
                document: document.to_owned(),
                original: original.filter(|original| original != document),
                date: entry.date,
                participant: customer.id,
                is_incoming: section == Section::Sales,
                is_red: gross < 0,
                seller: seller.clone(),
                buyer: buyer.clone(),
                code: code.clone(),
                item: item.clone(),
                energy: Some(energy).filter(|energy| energy.signum() == gross.signum()),
                net: gross - vat(gross, rate),
                vat_basis_points: rate,
                vat: vat(gross, rate),
                gross,
            });
        }
        postings.retain(|(_, debit)| *debit != 0);
        postings.sort_by_key(|(_, debit)| *debit < 0);
        postings
    }
}

/// A document's number and its taxable lines. Returns `None` for an opening balance.
fn source(customer: &Customer, entry: &Entry, bills: &[Bill]) -> Option<(String, Vec<Item>)> {
    let by_entry = format!("E{}", entry.leaf);
    Some(match &entry.kind {
        EntryKind::Opening => return None,
        EntryKind::Bill => {
            let bill = bills.iter().find(|bill| bill.participant == customer.id)?;
            (bill.number.clone(), bill.items.clone())
        }
        EntryKind::Note(issued) => (
            format!("N{}", issued.number),
            issued.note.lines.iter().map(Item::of_note).collect(),
        ),
        EntryKind::Adjustment(ChargeKind::Resale) => {
            let bill = customer
                .invoices
                .invoices
                .iter()
                .find(|bill| Some(bill.month) == entry.month)?;
            (
                by_entry,
                vec![Item::new(
                    LineKind::CapRefund,
                    0,
                    entry.amount,
                    bill.vat_basis_points,
                )],
            )
        }
        EntryKind::Adjustment(_) | EntryKind::Payment(_) => (by_entry, Vec::new()),
    })
}
