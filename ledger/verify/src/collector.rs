//! The closed months of a log. A resumed verification and a regional monitor both carry them from
//! one run to the next, so that they give the answers of a full verification.

use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use std::ops::Range;
use wattle_formats::books::{Books, Reconciliation, ReconciliationInputs, TableMonth};
use wattle_formats::limits::CLOSE_DUE_MS;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_state::State;
use wattle_state::billing::MonthStatus;

use crate::coverage::CompleteFrom;

/// The books, with what the state held about each month before it pruned that.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub struct MonthCollector {
    /// The books, which must read every entry.
    pub books: Books,
    pub(crate) inputs: ReconciliationInputs,
    /// The first interval whose settlements were all read.
    whole_from: DeliveryInterval,
    /// When the latest month closed, if a verification has read that.
    pub(crate) closed_at: Option<Timestamp>,
}

impl MonthCollector {
    /// Starts after the entries that led to `state`, without their months.
    pub(crate) fn after(state: &State) -> MonthCollector {
        MonthCollector {
            books: Books::continued(state.invoiced_debts()),
            inputs: ReconciliationInputs::default(),
            whole_from: CompleteFrom::after(state).settlements,
            closed_at: None,
        }
    }

    /// Takes note of the state after the last entry that the books have read.
    pub fn observe(&mut self, state: &State) {
        state.observe(&mut self.inputs, &self.books, &[]);
    }

    /// The corrections that looked like a sharing rate, each with its month. A month that is still
    /// open in the observed `state` is drafted.
    pub fn unexplained_entries(&self, state: &State) -> BTreeMap<u64, LocalMonth> {
        if Books::awaited_draft(&self.books).is_none() || !can_draft(state) {
            return self.books.unexplained_entries(&self.inputs);
        }

        let drafts = state.clone().into_draft().months;
        let MonthCollector {
            mut books,
            mut inputs,
            ..
        } = self.clone();
        state.observe(&mut inputs, &books, &drafts);
        for (participant, fact) in drafts.iter().flat_map(|draft| &draft.facts) {
            books.read(*participant, fact);
        }
        books.unexplained_entries(&inputs)
    }

    /// The months that have not closed 31 days after their end, and that were read from their
    /// start. They are judged from their drafts, so that withholding an approval hides nothing.
    pub fn overdue(&self, state: &State) -> Option<Range<LocalMonth>> {
        let offset = state.registry.utc_offset_minutes();
        let limit = DeliveryInterval::containing(state.clock().time.minus_millis(CLOSE_DUE_MS));
        let mut first = state.oldest_open_month().filter(|_| can_draft(state))?;
        if state.billing.open() < self.whole_from {
            let partial = LocalMonth::of(self.whole_from.minus(1), offset);
            first = LocalMonth(partial.0.checked_add(1)?);
        }
        Some(first..LocalMonth::of(limit, offset)).filter(|months| !months.is_empty())
    }

    /// Reconciles one or all of the closed months that were read from their start.
    pub fn reconcile(
        &self,
        table_month: TableMonth<'_>,
        only: Option<LocalMonth>,
    ) -> Vec<Reconciliation> {
        let whole = self
            .books
            .closes()
            .find(|close| close.period.0 >= self.whole_from);
        self.books.reconcile(&self.inputs, table_month, |month| {
            whole.is_some_and(|first| first.month <= month) && only.is_none_or(|only| only == month)
        })
    }
}

/// While a close is under way, a draft would cover only the remaining work.
fn can_draft(state: &State) -> bool {
    let status = state
        .oldest_open_month()
        .and_then(|it| state.month_status(it));
    match status {
        Some(MonthStatus::Locked { closes_at, .. }) => state.clock().time < closes_at,
        other => other.is_some(),
    }
}
