//! The reconciliations and retracted identifiers of the summed period.

use super::Summary;
use crate::coverage::CompleteFrom;
use wattle_formats::books::{Books, OfficeReadings, Reconciliation, TableMonth};
use wattle_formats::identifier::Retraction;
use wattle_market::interval::LocalMonth;
use wattle_state::State;

impl Summary {
    /// Starts the sums after the entries that led to `state`.
    pub(crate) fn continue_from(&mut self, state: &State) {
        self.complete_from = CompleteFrom::after(state);
        self.books = Books::continued(state.invoiced_debts());
    }

    /// Keeps what the state holds about the closed months, before it forgets their readings.
    pub(crate) fn observe(&mut self, state: &State) {
        state.observe(&mut self.inputs, &self.books, &[]);
    }

    /// Reconciles the closed months of the period that were read from their start.
    pub fn reconcile(&self, table_month: TableMonth<'_>) -> Vec<Reconciliation> {
        let whole = self
            .books
            .closes()
            .filter(|it| it.period.0 >= self.complete_from.settlements);
        let first = whole.map(|it| it.month).next();
        self.books.reconcile(&self.inputs, table_month, |month| {
            first.is_some_and(|first| first <= month) && self.month.is_none_or(|it| it == month)
        })
    }

    /// The values of the period that the office entered for meters which sign their own.
    pub fn office_readings(&self) -> Vec<OfficeReadings> {
        let month_of = |at| LocalMonth::of(at, self.utc_offset_minutes);
        let mut all = self.books.office_readings(&self.inputs);
        all.retain(|it| {
            self.month
                .is_none_or(|month| (month_of(it.first)..=month_of(it.last)).contains(&month))
        });
        all
    }

    /// The identifiers that were taken back for any part of the period.
    pub fn retractions(&self) -> Vec<&Retraction> {
        let month_of = |at| LocalMonth::of(at, self.utc_offset_minutes);
        let concerns = |it: &&Retraction| {
            let months = month_of(it.from)..=month_of(it.until.minus(1));
            self.month.is_none_or(|month| months.contains(&month))
        };
        self.identifiers
            .retractions()
            .iter()
            .filter(concerns)
            .collect()
    }
}
