//! The office's pages without a reconciliation, for programs written against version 0.2.

use wattle_market::interval::LocalMonth;
use wattle_office::plan::approval::Review;
use wattle_office::{Fields, Park};
use wattle_reports::account::Customer;

use super::checklist::Checklist;
use super::draft::{Drafted, render};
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
