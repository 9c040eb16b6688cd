//! The office's superseded pages, for programs written against earlier releases.

use maud::html;
use wattle_client::api::WaitingRequest;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::record::Request;
use wattle_market::interval::LocalMonth;
use wattle_office::entry::Form;
use wattle_office::plan::approval::Review;
use wattle_office::{Fields, Park};
use wattle_reports::account::Customer;
use wattle_reports::alerts::Alert;
use wattle_reports::receivables::Receivables;

use super::checklist::Checklist;
use super::draft::{Drafted, render};
use super::tenant::{point, points};
use super::tenants::{self, TenantRow};
use crate::frame::Content;

impl Checklist<'_> {
    /// Renders the page without a reconciliation.
    #[deprecated(note = "use `render`")]
    pub fn page(&self, fields: &Fields) -> Content {
        self.render(None, fields)
    }
}

/// Renders the review of a draft without its reconciliation.
#[deprecated(note = "use `render`")]
pub fn page(
    month: LocalMonth,
    drafted: &Drafted,
    customers: &[Customer],
    fields: &Fields,
    park: Park<'_>,
) -> Content {
    let review = Review {
        reconciliation: None,
        edition: 0,
    };
    render((month, drafted), review, customers, fields, park)
}

/// All tenants without their amounts, or the points of the one in the field `participant`.
#[deprecated(note = "use `tenants::list` and `tenant::page`")]
pub fn tenant_page(fields: &Fields, park: Park<'_>) -> Content {
    let mut all = park.registry.participants.iter();
    let Some(tenant) = all.find(|it| Some(it.id.0) == fields.parse("participant")) else {
        return tenants::list(&[], &[], fields, park);
    };
    let body = html! {
        (crate::ui::heading(&tenant.name, "", html! {}))
        @for row in points(tenant.id, park) { (point(row, park)) }
    };
    super::page(tenant.name.clone(), body)
}

/// The tenants who have unpaid bills.
#[deprecated(note = "use `tenants::list`")]
pub fn arrears(all: &Receivables, alerts: &[Alert], fields: &Fields) -> Content {
    let rows = all.accounts.iter().map(TenantRow::of_account).collect();
    tenants::render(rows, all, alerts, &fields.clone().with("show", "unpaid"))
}

/// The payments that the treasurer has not confirmed.
#[deprecated(
    since = "0.5.0",
    note = "use `payments::list`, which lists all payments"
)]
pub fn payments_page(deposits: &[UnconfirmedDeposit], fields: &Fields, park: Park<'_>) -> Content {
    super::payments::list(&[], deposits, fields, park)
}

/// The requests, given the numbers of unconfirmed deposits and of pending notes.
#[deprecated(
    since = "0.5.0",
    note = "use `waiting::list`, which can countersign notes"
)]
pub fn waiting_page(
    all: &[WaitingRequest],
    reopen: &dyn Fn(&Request) -> Form,
    counts: (usize, usize),
    fields: &Fields,
) -> Content {
    let label = tr::tr!("Notes awaiting the registrar's countersignature");
    let row = super::counter(&("/office/bills", crate::ui::Icon::Bill, label, counts.1));
    let notes = maud::html! { section { ul.rows { (row) } } };
    super::waiting::layout(all, reopen, (counts.1 > 0).then_some(notes), fields)
}
