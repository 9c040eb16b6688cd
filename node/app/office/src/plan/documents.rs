//! Which bill a customer gets for a month, and the month's documents. Nothing here is signed.

use wattle_client::api::{ClosedMonth, Draft, Invoice, SettledLine};
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;
use wattle_reports::accounting::{Journal, Settings};
use wattle_reports::invoice::{Bill, Provisional};
use wattle_reports::markup::Markup;
use wattle_reports::trading::needs_intervals;

use crate::{Park, documents, first_day, price_basis};

/// A customer's closed bill for a month, or else its draft.
#[derive(Debug)]
pub struct BillSource<'a> {
    customer: &'a Customer,
    invoice: Invoice,
    draft: Option<Provisional>,
}

impl<'a> BillSource<'a> {
    /// `None` if the customer has no charges in that month.
    pub fn select(
        customer: &'a Customer,
        month: LocalMonth,
        draft: Option<&Draft>,
        park: Park<'_>,
    ) -> Option<Self> {
        let closed = customer
            .invoices
            .invoices
            .iter()
            .find(|it| it.month == month);
        let (invoice, draft) = closed.map(|it| (it.clone(), None)).or_else(|| {
            let (invoice, it) =
                Provisional::of(draft?, customer, month, (park.registry, park.offset()))?;
            Some((invoice, Some(it)))
        })?;
        Some(BillSource {
            customer,
            invoice,
            draft,
        })
    }

    /// Whether it needs the month's settled intervals, because an invoice under the old rules has
    /// no quantities, or in order to calculate what trading saved.
    pub fn needs_lines(&self) -> bool {
        self.invoice
            .billing
            .as_ref()
            .is_none_or(|it| self.draft.is_none() && needs_intervals(&it.bill))
    }

    /// Builds the bill. `None` if its items do not add up to its total.
    pub fn bill(self, lines: Option<Vec<SettledLine>>, park: Park<'_>) -> Option<Bill> {
        let month = self.invoice.month;
        let id = self.customer.id;
        let is_draft = self.draft.is_some();
        let bill = Bill::new(
            (park.genesis.body(), park.registry),
            self.customer,
            (self.invoice, self.draft),
            lines,
        )?;

        if !is_draft {
            return Some(bill);
        }
        Some(bill.with_price_basis(
            price_basis::of_bills(Some(id), month, park),
            first_day::earns_default_feed_in(id, month, park),
        ))
    }
}

/// A month's vouchers and VAT invoice lines.
pub fn journal(
    month: LocalMonth,
    (customers, bills): (&[Customer], &[Bill]),
    closed: &[ClosedMonth],
    settings: &Settings,
    park: Park<'_>,
) -> Journal {
    Journal::of(
        customers,
        bills,
        &documents::period(month, closed, park.registry, park.offset()),
        settings,
    )
}

/// A closed month's resale markup.
pub fn markup(
    month: &ClosedMonth,
    (customers, bills): (&[Customer], &[Bill]),
    settings: &Settings,
) -> Markup {
    let utility = month
        .bill
        .as_ref()
        .map(|bill| (bill, month.exports.unwrap_or_default()));
    Markup::of(customers, bills, utility, settings.markup_limit_bp)
}
