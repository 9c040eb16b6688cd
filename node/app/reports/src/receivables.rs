//! What each customer owes, by age.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::Extent;
use wattle_formats::registration::ParticipantId;
use wattle_words::document::{Document, Report};
use wattle_words::shown;

use crate::account::{Customer, Entry, EntryKind};
use crate::labels::extent_text;
use crate::sheet::{Cell, Sheet};
use wattle_words::date::Date;

/// The last overdue day of each age group but the oldest.
const AGES: [i64; 4] = [0, 30, 60, 90];

/// All customers' balances on a day.
#[derive(Debug, Serialize)]
pub struct Receivables {
    /// The reporting date.
    pub date: Date,
    /// Largest arrears first.
    pub accounts: Vec<Receivable>,
    log: Extent,
}

/// One customer's balance, in nano-yuan. It has the documents of the customer's account.
#[derive(Debug, Serialize)]
pub struct Receivable {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The legal name.
    pub name: String,
    /// Billed and unpaid.
    pub outstanding: i128,
    /// Paid in advance, or owed to the customer.
    pub prepaid: i128,
    /// Unpaid after the due date.
    pub overdue: i128,
    /// Not yet due, then overdue by 1-30, 31-60, 61-90 and more days.
    pub ageing: [i128; 5],
}

impl Receivable {
    /// Applies credit notes to their own month, and all other credits to the oldest debt.
    pub fn of(customer: &Customer, date: Date) -> Receivable {
        let (debts, prepaid) = unpaid(&customer.entries, date);
        let mut ageing = [0; 5];
        for (debt, unpaid) in debts {
            ageing[AGES.partition_point(|days| *days < date.since(debt.due))] += unpaid;
        }
        Receivable {
            participant: customer.id,
            name: customer.party.legal_name.clone(),
            outstanding: ageing.iter().sum(),
            prepaid,
            overdue: ageing[1..].iter().sum(),
            ageing,
        }
    }

    fn amounts(&self) -> [i128; 7] {
        let [current, one, two, three, older] = self.ageing;
        [
            self.outstanding,
            current,
            one,
            two,
            three,
            older,
            self.prepaid,
        ]
    }
}

/// The unpaid part of each debt on a day, and the unused credit.
pub(crate) fn unpaid(entries: &[Entry], date: Date) -> (Vec<(&Entry, i128)>, i128) {
    let mut debts: Vec<(&Entry, i128)> = Vec::new();
    let mut credit: i128 = 0;
    let is_void =
        |entry: &Entry| matches!(&entry.kind, EntryKind::Payment(it) if !it.is_effective());
    for entry in entries
        .iter()
        .filter(|entry| entry.date <= date && !is_void(entry))
    {
        if entry.amount > 0 {
            debts.push((entry, entry.amount));
            continue;
        }
        let own = debts
            .iter_mut()
            .rev()
            .filter(|(debt, _)| debt.month.is_some() && debt.month == entry.month);
        credit += settle(own.map(|(_, unpaid)| unpaid), -entry.amount);
    }
    // A payout uses up credit before any bill does.
    let is_payout = |it: &Entry| matches!(&it.kind, EntryKind::Payment(it) if !it.is_opening());
    debts.sort_by_key(|(debt, _)| (!is_payout(debt), debt.due));
    let prepaid = settle(debts.iter_mut().map(|(_, unpaid)| unpaid), credit);
    (debts, prepaid)
}

/// The documents that are past their due date, oldest first, with what remains to be paid.
pub fn overdue(customer: &Customer, date: Date) -> Vec<(&Entry, i128)> {
    let (mut debts, _) = unpaid(&customer.entries, date);
    debts.retain(|(debt, unpaid)| !customer.is_landlord && debt.due < date && *unpaid > 0);
    debts
}

/// Pays debts in order, and returns the unused credit.
pub(crate) fn settle<'a>(debts: impl Iterator<Item = &'a mut i128>, credit: i128) -> i128 {
    debts.fold(credit, |credit, unpaid| {
        let paid = credit.min(*unpaid);
        *unpaid -= paid;
        credit - paid
    })
}

impl Receivables {
    /// Lists all customers except the landlord.
    pub fn of(customers: &[Customer], date: Date) -> Receivables {
        let tenants = customers.iter().filter(|customer| !customer.is_landlord);
        let mut accounts: Vec<_> = tenants
            .map(|customer| Receivable::of(customer, date))
            .collect();
        accounts.sort_by_key(|account| (-account.overdue, -account.outstanding));
        let log = customers
            .first()
            .map(|first| first.invoices.log)
            .unwrap_or_default();
        Receivables {
            date,
            accounts,
            log,
        }
    }

    /// The sums of the outstanding, overdue and prepaid amounts.
    pub fn totals(&self) -> [i128; 3] {
        let sum = |amount: fn(&Receivable) -> i128| self.accounts.iter().map(amount).sum();
        [
            sum(|it| it.outstanding),
            sum(|it| it.overdue),
            sum(|it| it.prepaid),
        ]
    }

    /// One row for each customer.
    pub fn sheet(&self) -> Sheet {
        let row = |tenant: &Receivable| {
            [Cell::text(&tenant.name)]
                .into_iter()
                .chain(tenant.amounts().map(Cell::yuan))
                .collect()
        };
        Sheet {
            title: tr!("Receivables on {}", self.date),
            header: vec![
                tr!("Customer"),
                tr!(">Outstanding"),
                tr!(">Not yet due"),
                tr!(">1-30 days"),
                tr!(">31-60 days"),
                tr!(">61-90 days"),
                tr!(">Over 90"),
                tr!(">In credit"),
            ],
            rows: self.accounts.iter().map(row).collect(),
        }
    }
}

impl Report for Receivables {
    fn document(&self) -> Document {
        let sheet = self.sheet();
        let mut table = sheet.table();
        let total = |column: usize| self.accounts.iter().map(|it| it.amounts()[column]).sum();
        table.rule();
        table.labeled(tr!("Total"), (0..7).map(total).map(shown::yuan));
        let mut document = Document::new(sheet.title);
        document.is_wide = true;
        document.table(table);
        let legend = tr!(
            "Amounts are in CNY and exclude open months. Days count from the due \
             date, and payments settle the oldest debt first."
        );
        document.notes([legend, extent_text(&self.log)]);
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        self.sheet().write_csv(writer)
    }
}
