//! A tenant's account at a glance: what is due, the status of each month, and the cost so far.

use wattle_client::api::{Draft, MonthState, Registry};
use wattle_formats::bill::LineKind;
use wattle_market::interval::LocalMonth;

use crate::account::{Customer, Entry, EntryKind, bill_number, fen};
use crate::daily::Measure;
use crate::invoice::Bill;
use crate::receivables::{Receivable, unpaid};
use crate::usage::Usage;
use wattle_words::date::Date;

/// What a tenant has to pay, in nano-yuan. The landlord's own account owes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Dues {
    /// Billed and unpaid.
    pub outstanding: i128,
    /// The part of `outstanding` that is past its due date.
    pub overdue: i128,
    /// Paid in advance, or owed to the tenant.
    pub prepaid: i128,
    /// The earliest due date of an unpaid document.
    pub due: Option<Date>,
    /// The reference to quote with a payment.
    pub reference: String,
}

impl Dues {
    /// The dues on a day, as in the office's receivables.
    pub fn of(customer: &Customer, today: Date) -> Dues {
        if customer.is_landlord {
            return Dues::default();
        }
        let Receivable {
            outstanding,
            overdue,
            prepaid,
            ..
        } = Receivable::of(customer, today);
        let debts = unpaid(&customer.entries, today)
            .0
            .into_iter()
            .filter(|(_, amount)| *amount > 0);
        let oldest = debts.map(|(entry, _)| entry).min_by_key(|entry| entry.due);
        let bill = oldest
            .and_then(|it| it.month)
            .map(|month| bill_number(month, customer.id));
        Dues {
            outstanding,
            overdue,
            prepaid,
            due: oldest.map(|entry| entry.due),
            reference: bill.unwrap_or_else(|| customer.party.legal_name.clone()),
        }
    }
}

/// The progress of a month's bill.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// The month has not ended.
    Running,
    /// The month has ended, and its bill can still change.
    Draft,
    /// The month is locked, and its bill will be issued shortly.
    Locked,
    /// An amount in nano-yuan is due by a date.
    Due(i128, Date),
    /// An amount was due by a date.
    Overdue(i128, Date),
    /// Nothing remains to be paid.
    Paid,
    /// Sales exceeded purchases.
    Credited,
    /// The landlord's own consumption.
    OwnUse,
}

/// A month in the list of bills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BilledMonth {
    /// The month.
    pub month: LocalMonth,
    /// The bill total in nano-yuan.
    pub total: i128,
    /// Its status, including the notes that correct it.
    pub status: Status,
}

/// All bills and drafts, oldest first.
pub fn months(customer: &Customer, draft: Option<&Draft>, today: Date) -> Vec<BilledMonth> {
    let (debts, _) = unpaid(&customer.entries, today);
    let closed = customer.invoices.invoices.iter().map(|invoice| {
        let month = invoice.month;
        let total = fen(invoice.total().0.into());
        let own = debts
            .iter()
            .filter(|(entry, amount)| entry.month == Some(month) && *amount > 0);
        let amount = own.clone().map(|(_, amount)| amount).sum();
        let status = match own.map(|(entry, _)| entry.due).min() {
            _ if customer.is_landlord => Status::OwnUse,
            Some(due) if due < today => Status::Overdue(amount, due),
            Some(due) => Status::Due(amount, due),
            None if total < 0 => Status::Credited,
            None => Status::Paid,
        };
        BilledMonth {
            month,
            total,
            status,
        }
    });
    let open = draft
        .iter()
        .flat_map(|draft| &draft.months)
        .filter_map(|month| {
            let bill = &month
                .bills
                .iter()
                .find(|it| it.bill.participant == customer.id)?
                .bill;
            let status = match month.status.state {
                MonthState::Running => Status::Running,
                MonthState::Waiting | MonthState::Open => Status::Draft,
                MonthState::Locked => Status::Locked,
            };
            Some(BilledMonth {
                month: bill.month,
                total: bill.total.0.into(),
                status,
            })
        });
    let mut all: Vec<_> = closed.chain(open).collect();
    all.dedup_by_key(|it| it.month);
    all
}

/// Notes and other adjustments, newest first.
pub fn adjustments(customer: &Customer) -> impl Iterator<Item = &Entry> {
    let entries = customer.entries.iter().rev();
    entries.filter(|it| !matches!(it.kind, EntryKind::Bill | EntryKind::Payment(_)))
}

/// A month's cost so far, in nano-yuan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MonthCost {
    /// The energy cost, net of sales.
    pub energy: i128,
    /// The accrued demand or capacity charge. `None` if only the month close determines it.
    pub demand: Option<i128>,
    /// Fees, losses, true-ups, refunds and rounding.
    pub other: i128,
    /// Their sum.
    pub total: i128,
}

impl MonthCost {
    /// The cost according to a bill or draft.
    pub fn billed(bill: &Bill) -> MonthCost {
        let energy = fen(Measure::Charges.value(&bill.usage()));
        let demand = bill.sum_of(&[LineKind::Demand, LineKind::Capacity]);
        MonthCost {
            energy,
            demand: Some(demand),
            other: bill.total - energy - demand,
            total: bill.total,
        }
    }

    /// The cost without a draft. Before the billing rules, monthly charges are not prorated.
    pub fn accrued(month: &Usage, registry: &Registry) -> MonthCost {
        let period = month.period;
        let peaks = &month.total.peaks;
        let first = registry.month_close_from.map(|from| from.max(period.first));
        let first = first.filter(|first| period.contains(*first));
        let terms = registry
            .month_terms
            .iter()
            .rfind(|row| Some(row.from) <= first);
        let is_billing = registry
            .billing
            .as_ref()
            .is_some_and(|it| it.from <= period.last);
        let is_shared = registry
            .capacity
            .as_ref()
            .and_then(|it| it.at(first?))
            .is_some();
        let (demand, other) = terms.filter(|_| !is_billing).map_or((0, 0), |row| {
            let prices = row.terms.prices;
            let demand = peaks.iter().map(|peak| prices.demand_charge(peak.need));
            (
                fen(demand.sum()),
                fen(i128::from(prices.fee.0) * peaks.len() as i128),
            )
        });
        let energy = fen(Measure::Charges.value(&month.total.day));
        let demand = (!is_billing && !is_shared).then_some(demand);
        MonthCost {
            energy,
            demand,
            other,
            total: energy + demand.unwrap_or(0) + other,
        }
    }
}
