//! Which bill a customer gets for a month, and the month's documents. Nothing here is signed.

use serde::Serialize;
use wattle_client::api::{Balance, Days, Position};
use wattle_client::api::{ClosedMonth, Draft, Invoice, SettledLine};
use wattle_formats::books::{Overcharge, ResaleLimit};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;
use wattle_reports::accounting::{Journal, Settings};
use wattle_reports::balance::AccountSummary;
use wattle_reports::invoice;
use wattle_reports::invoice::{Bill, Provisional};
use wattle_reports::markup::Markup;
use wattle_reports::overcharge::markup_sheet;
use wattle_reports::sheet::Sheet;
use wattle_reports::trading::has_sellers;
use wattle_reports::trading::needs_intervals;
use wattle_words::document::Document;
use wattle_words::moment;

use crate::Period;
use crate::records::Notices;
use crate::{Park, documents, first_day, price_basis};

/// Where a front end reads the usage that a bill shows besides its invoice.
pub trait Usage {
    /// Why it cannot be read.
    type Error: From<UnbalancedBill>;

    /// A customer's settled intervals.
    fn lines(
        &self,
        id: ParticipantId,
        period: Period,
    ) -> impl Future<Output = Result<Vec<SettledLine>, Self::Error>>;

    /// A customer's daily totals.
    fn days(
        &self,
        id: ParticipantId,
        period: Period,
    ) -> impl Future<Output = Result<Days, Self::Error>>;
}

/// A bill whose items do not add up to its total.
#[derive(Debug, Clone, Copy)]
pub struct UnbalancedBill;

/// How much usage a bill includes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// Only what its amounts depend on, as a spreadsheet needs.
    Totals,
    /// Also each day, as it is printed.
    Days,
    /// Also each settled interval.
    Intervals,
}

/// The bills of a month, or else its drafts, for the customers who have charges in it.
///
/// # Errors
/// If the usage cannot be read, or a bill does not add up.
pub async fn bills<U: Usage>(
    customers: &[Customer],
    month: LocalMonth,
    draft: Option<&Draft>,
    detail: Detail,
    usage: &U,
    park: Park<'_>,
) -> Result<Vec<Bill>, U::Error> {
    let mut all = Vec::new();
    for customer in customers {
        let Some(source) = BillSource::select(customer, month, draft, park) else {
            continue;
        };

        let mut lines = None;
        if detail == Detail::Intervals || source.needs_lines() {
            let period = moment::of_month(month, park.offset()).ok_or(UnbalancedBill)?;
            lines = Some(usage.lines(customer.id, period).await?);
        }
        let mut bill = source.bill(lines, park).ok_or(UnbalancedBill)?;
        if let Some(period) = bill.missing_days().filter(|_| detail != Detail::Totals) {
            bill.add_days(&usage.days(customer.id, period).await?);
        }
        all.push(bill);
    }
    Ok(all)
}

/// The payment notices of the customers whose bills can no longer change.
///
/// # Errors
/// As [`bills`].
pub async fn notices<U: Usage>(
    notices: &Notices,
    customers: &[Customer],
    usage: &U,
    park: Park<'_>,
) -> Result<Vec<Bill>, U::Error> {
    let park = Park {
        registry: &notices.registry,
        ..park
    };
    let included = Vec::from_iter(customers.iter().filter(|it| notices.includes(it)).cloned());
    let draft = Some(&notices.draft);

    let drafts = bills(&included, notices.month, draft, Detail::Days, usage, park).await?;
    Ok(drafts.into_iter().map(Bill::into_notice).collect())
}

/// The bills to print together. In a park without a market, the landlord's own use is not one.
pub fn printable(bills: &[Bill], park: Park<'_>) -> Option<Document> {
    let has_market = has_sellers(park.registry, park.now);
    invoice::bundle(bills.iter().filter(|bill| has_market || !bill.is_own_use()))
}

/// A customer's account after the usage in a draft. `posted` is aligned with the draft's entries.
pub fn balance(
    customer: &Customer,
    position: Option<Position>,
    posted: &mut Balance,
    park: Park<'_>,
) -> AccountSummary {
    if let Some(position) = position {
        position.align(posted);
    }
    let unbilled = position.map(|it| it.unbilled).unwrap_or_default();
    let mut summary = AccountSummary::new(customer, posted, unbilled, park.today());
    summary.has_unstated_prices =
        customer.is_prepaid && price_basis::is_unstated(customer.id, park);
    summary
}

/// What the accountant gets for a month.
#[derive(Debug, Serialize)]
pub struct MonthAccounts {
    /// The vouchers and VAT invoice lines.
    #[serde(flatten)]
    pub journal: Journal,
    /// The resale markup, once the month is closed.
    pub markup: Option<Markup>,
    /// What tenants paid above the limit in the settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub overcharge: Option<Overcharge>,
}

impl MonthAccounts {
    /// `closed` lists the closed months, and `overcharge` is that of the month's reconciliation.
    pub fn of(
        month: LocalMonth,
        closed: &[ClosedMonth],
        customers: &[Customer],
        bills: &[Bill],
        mut overcharge: Option<Overcharge>,
        settings: &Settings,
        park: Park<'_>,
    ) -> MonthAccounts {
        let period = documents::period(month, closed, park.registry, park.offset());
        let markup = closed.iter().find(|it| it.month == month).map(|own| {
            let exports = own.exports.unwrap_or_default();
            let utility = own.bill.as_ref().map(|bill| (bill, exports));
            Markup::of(customers, bills, utility, settings.markup_limit_bp)
        });
        if let Some(overcharge) = &mut overcharge {
            overcharge.apply(ResaleLimit::new(settings.markup_limit_bp, true));
        }

        MonthAccounts {
            journal: Journal::of(customers, bills, &period, settings),
            markup,
            overcharge,
        }
    }

    /// The spreadsheets, by their files' names.
    pub fn sheets(&self) -> Vec<(&'static str, Sheet)> {
        let mut sheets = vec![
            ("vouchers", self.journal.voucher_sheet()),
            ("vat-invoices", self.journal.vat_sheet()),
        ];
        let markup = self.markup.iter();
        sheets.extend(markup.map(|it| ("markup", markup_sheet(it, self.overcharge.as_ref()))));
        sheets
    }
}

/// A customer's closed bill for a month, or else its draft.
#[derive(Debug)]
pub(crate) struct BillSource<'a> {
    customer: &'a Customer,
    invoice: Invoice,
    draft: Option<Provisional>,
}

impl<'a> BillSource<'a> {
    /// `None` if the customer has no charges in that month.
    pub(crate) fn select(
        customer: &'a Customer,
        month: LocalMonth,
        draft: Option<&Draft>,
        park: Park<'_>,
    ) -> Option<Self> {
        let closed = crate::bills::invoice(customer, month);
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
    fn needs_lines(&self) -> bool {
        self.invoice
            .billing
            .as_ref()
            .is_none_or(|it| self.draft.is_none() && needs_intervals(&it.bill))
    }

    /// Builds the bill. `None` if its items do not add up to its total.
    pub(crate) fn bill(self, lines: Option<Vec<SettledLine>>, park: Park<'_>) -> Option<Bill> {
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
