//! Counts a study's work, in steps of one settled interval.

use std::sync::atomic::{AtomicUsize, Ordering};

use crate::battery::PLANNING_WEIGHT;
use crate::{Park, Request};

/// Up to this many intervals of all points together are settled without a report.
const QUIET_READINGS_MAX: usize = 100_000;

/// Several threads can advance it.
pub(crate) struct Progress<'a> {
    report: Option<&'a (dyn Fn(usize) + Sync)>,
    total: usize,
    done: AtomicUsize,
}

impl<'a> Progress<'a> {
    pub(crate) fn new(
        request: &Request,
        park: &Park,
        modeled: Option<&Park>,
        report: &'a (dyn Fn(usize) + Sync),
    ) -> Progress<'a> {
        let investment = &request.investment;
        let year = modeled.unwrap_or(park);
        let plans = match (investment.battery, investment.goal) {
            _ if !park.has_curve => 0,
            (Some(_), _) => 4,
            (_, Some(_)) => 2,
            _ => 0,
        };
        let quotes =
            usize::from(investment.cost.is_some()) + 2 * usize::from(investment.goal.is_some());
        let settled = usize::from(modeled.is_some()) + quotes;

        let is_long = plans > 0 || year.len() * park.points.len() > QUIET_READINGS_MAX;
        let total = park.len() + year.len() * (settled + plans * PLANNING_WEIGHT);
        Progress {
            report: is_long.then_some(report),
            total,
            done: AtomicUsize::new(0),
        }
    }

    pub(crate) fn advance(&self, steps: usize) {
        if let Some(report) = self.report {
            let done = self.done.fetch_add(steps, Ordering::Relaxed) + steps;
            report(done * 100 / self.total);
        }
    }

    /// Ends the work, even if some steps proved unnecessary.
    pub(crate) fn finish(&self) {
        self.advance(self.total);
    }
}
