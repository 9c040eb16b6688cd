//! Reconciles closed and drafted months from a park's books and its state at the same entry.

use std::ops::{Range, RangeInclusive};

use wattle_defaults::published::table_month;
use wattle_formats::books::{Books, Observed, ParkFigures, Reconciliation, ReconciliationInputs};
use wattle_market::green::ParkUse;
use wattle_market::interval::LocalMonth;
use wattle_state::State;
use wattle_state::billing::{MonthDraft, MonthStatus};

use crate::checks::draft::is_available;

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

/// The reconciliations of some months, from which their figures follow.
#[derive(Debug, Default)]
pub struct Accounts {
    /// The closed and the drafted months, oldest first.
    pub months: Vec<Reconciliation>,
    /// The open months that are over, and that have their readings.
    read: Option<Range<LocalMonth>>,
}

impl Accounts {
    /// Reconciles the `wanted` months, as far as they are closed or among the `drafts`.
    pub fn new(
        books: &Books,
        state: &State,
        drafts: &[MonthDraft],
        wanted: RangeInclusive<LocalMonth>,
    ) -> Accounts {
        let mut months = closed(books, state, |it| wanted.contains(&it));
        let drafts = &drafts[..drafts.partition_point(|it| it.month <= *wanted.end())];
        if drafts.last().is_some_and(|it| wanted.contains(&it.month)) {
            let all = drafted(books, state, drafts).into_iter();
            months.extend(all.filter(|it| wanted.contains(&it.month)));
        }

        let awaited = state.missing_readings().map(|it| it.from);
        let end = awaited.unwrap_or(state.clock().next_settlement);
        let end = LocalMonth::of(end, state.registry.utc_offset_minutes());
        let open = state.oldest_open_month().filter(|_| is_available(state));
        Accounts {
            months,
            read: open.map(|it| it..end),
        }
    }

    fn is_read(&self, month: LocalMonth) -> bool {
        self.read.as_ref().is_some_and(|it| it.contains(&month))
    }

    /// Whether a month's figures come from its account, and not from a trace.
    pub fn is_whole(&self, month: LocalMonth) -> bool {
        self.is_read(month) || self.whole(month).is_some()
    }

    /// A month's reconciliation, if it is closed, or over and read.
    pub fn whole(&self, month: LocalMonth) -> Option<&Reconciliation> {
        let own = self.months.iter().find(|it| it.month == month)?;
        (!own.is_draft || self.is_read(month)).then_some(own)
    }

    /// A month's figures. They are unknown while it is being closed, because it then has no draft.
    /// `factor_mg` applies unless its account has one.
    pub fn figures(
        &self,
        month: LocalMonth,
        traced: Observed<ParkUse>,
        factor_mg: Option<i128>,
    ) -> ParkFigures {
        let whole = self.whole(month);
        if whole.is_none() && self.is_read(month) {
            return ParkFigures::default();
        }
        let factor_mg = whole.and_then(Reconciliation::factor_mg).or(factor_mg);
        ParkFigures::of_month(whole, traced, factor_mg)
    }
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
