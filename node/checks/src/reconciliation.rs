//! Reconciles closed and drafted months from a park's books and its state at the same entry.

use wattle_defaults::published::table_month;
use wattle_formats::books::{Books, Reconciliation, ReconciliationInputs};
use wattle_market::interval::LocalMonth;
use wattle_state::State;
use wattle_state::billing::{MonthDraft, MonthStatus};

/// The closed months that `is_wanted` selects.
pub fn closed(
    books: &Books,
    state: &State,
    is_wanted: impl Fn(LocalMonth) -> bool,
) -> Vec<Reconciliation> {
    books.reconcile(&inputs(books, state, &[]), &table_month, is_wanted)
}

/// The unclosed months of a draft. There are none while a close is under way, because a draft
/// then covers only the remaining work.
pub fn drafted(books: &Books, state: &State, drafts: &[MonthDraft]) -> Vec<Reconciliation> {
    if drafts.iter().any(|draft| is_closing(state, draft.month)) {
        return Vec::new();
    }
    let facts = drafts.iter().map(|draft| (draft.month, &draft.facts[..]));
    books.reconcile_drafts(facts, &inputs(books, state, drafts), &table_month)
}

fn is_closing(state: &State, month: LocalMonth) -> bool {
    matches!(
        state.month_status(month),
        Some(MonthStatus::Locked { closes_at, .. }) if closes_at <= state.clock().time
    )
}

fn inputs(books: &Books, state: &State, drafts: &[MonthDraft]) -> ReconciliationInputs {
    let mut inputs = ReconciliationInputs::default();
    state.observe(&mut inputs, books, drafts);
    inputs
}
