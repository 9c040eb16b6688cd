//! The reconciliations and retracted identifiers of the summed period.

use std::ops::Range;

use super::Summary;
use crate::collector::MonthCollector;
use crate::coverage::CompleteFrom;
use wattle_formats::books::{OfficeReadings, OverchargeObstacle, Reconciliation, TableMonth};
use wattle_formats::identifier::Retraction;
use wattle_market::interval::LocalMonth;
use wattle_state::State;
use wattle_state::ledger::Ledger;

/// The checkpoint with which a monthly cut ends follows the close within this time.
const CHECKPOINT_DELAY_MS: u64 = 60_000;

impl Summary {
    /// Starts the sums after the entries that led to `state`.
    pub(crate) fn continue_from(&mut self, state: &State) {
        self.complete_from = CompleteFrom::after(state);
        self.months = MonthCollector::after(state);
        self.now = state.clock().time;
    }

    /// Reconciles the closed months of the period that were read from their start, in this
    /// verification or in those that it resumes.
    pub fn reconcile(&self, table_month: TableMonth<'_>) -> Vec<Reconciliation> {
        let mut months = self.months.reconcile(table_month, self.month);
        // The cut of a park's first month starts at the genesis, so only its end shows what it is.
        let ends_at_close = self
            .months
            .closed_at
            .is_some_and(|at| self.now < at.plus_millis(CHECKPOINT_DELAY_MS));
        let latest = self
            .months
            .books
            .closes()
            .next_back()
            .map(|close| close.month);
        let is_cut = |month| self.is_cut || ends_at_close && Some(month) == latest;
        for month in months.iter_mut().filter(|month| is_cut(month.month)) {
            month
                .overcharge
                .iter_mut()
                .for_each(|verdict| verdict.add_obstacle(OverchargeObstacle::Cut));
        }
        months
    }

    /// The period's [overdue](MonthCollector::overdue) months, and the ledger that drafts them.
    /// A cut ends with its own month, whatever the state of the next ones.
    pub fn overdue(&self) -> Option<(&Ledger, Range<LocalMonth>)> {
        let ledger = self.overdue_ledger.as_ref().filter(|_| !self.is_cut)?;
        let months = self.months.overdue(ledger.state())?;
        match self.month {
            Some(only) if months.contains(&only) => Some((ledger, only..LocalMonth(only.0 + 1))),
            Some(_) => None,
            None => Some((ledger, months)),
        }
    }

    /// The landlord's registered company name, if the verified entries have it.
    pub fn landlord_name(&self) -> Option<&str> {
        self.months.books.landlord_name()
    }

    /// The values of the period that the office entered for meters which sign their own.
    pub fn office_readings(&self) -> Vec<OfficeReadings> {
        let month_of = |at| LocalMonth::of(at, self.utc_offset_minutes);
        let mut all = self.months.books.office_readings(&self.months.inputs);
        all.retain(|readings| {
            self.month.is_none_or(|month| {
                (month_of(readings.first)..=month_of(readings.last)).contains(&month)
            })
        });
        all
    }

    /// The identifiers that were taken back for any part of the period.
    pub fn retractions(&self) -> Vec<&Retraction> {
        let month_of = |at| LocalMonth::of(at, self.utc_offset_minutes);
        let concerns = |retraction: &&Retraction| {
            let months = month_of(retraction.from)..=month_of(retraction.until.minus(1));
            self.month.is_none_or(|month| months.contains(&month))
        };
        self.identifiers
            .retractions()
            .iter()
            .filter(concerns)
            .collect()
    }
}
