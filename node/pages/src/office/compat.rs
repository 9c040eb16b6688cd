//! The office's superseded pages, for programs written against earlier releases.

use maud::html;
use wattle_market::interval::LocalMonth;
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
