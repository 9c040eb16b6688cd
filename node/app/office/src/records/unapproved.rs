//! What the approval of overdue months would bill, for a regulator who has only their log.

use std::borrow::Cow;
use std::ops::Range;

use wattle_client::api::Extent;
use wattle_formats::books::{Books, Reconciliation, ResaleLimit};
use wattle_formats::event::Action;
use wattle_market::interval::LocalMonth;
use wattle_reports::checks::reconciliation;
use wattle_state::ledger::Ledger;

use super::{Proposal, Rehearsed, registry_of};
use crate::Park;
use crate::plan::derive;
use crate::plan::shared_energy::Awaited;

/// Reconciles the proposal of some open months. The books must have read the whole ledger.
pub fn reconcile_unapproved(
    ledger: &Ledger,
    books: &Books,
    months: Range<LocalMonth>,
) -> Vec<Reconciliation> {
    let inputs = books.approval_inputs();
    let records = inputs.iter().filter_map(|action| match action {
        Action::Record(record) => Some(record),
        _ => None,
    });
    let registry = registry_of(ledger, records, Extent::default());
    let park = Park::of(ledger, &registry);
    let mut copy = Rehearsed::on(ledger, park, Cow::Borrowed(books), ResaleLimit::default());

    // The books lack the names of the bands, so the meters keep the hours that are signed.
    let last = LocalMonth(months.end.0.saturating_sub(1));
    let proposal = Proposal::measuring(
        &mut copy,
        derive::due_prices,
        None,
        Awaited::AllMeters,
        &mut |state| state.clone().into_draft_through(last),
    );

    let mut all = reconciliation::drafted(copy.books(), copy.state(), &proposal.months.drafts);
    all.retain(|it| months.contains(&it.month));
    all
}
