//! Decides whether a result that was calculated from an earlier ledger may still be used.

use wattle_client::api::MonthState;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_reports::checks::draft::unclosed_months;
use wattle_state::ledger::Ledger;

use crate::event_loop::View;

/// No result is used for longer than this, in ledger time.
pub(super) const AGE_MAX_MS: u64 = 3_600_000;

/// The ledger from which a result was calculated.
#[derive(Clone)]
pub(super) struct Basis {
    pub(super) entries: u64,
    time: Timestamp,
    /// The next interval of final settlement, which posts what a draft counts as unbilled.
    next_final: Option<DeliveryInterval>,
    stages: Vec<MonthState>,
}

impl Basis {
    pub(super) fn of(ledger: &Ledger) -> Basis {
        Basis {
            entries: ledger.size(),
            time: ledger.state().clock().time,
            next_final: next_final(ledger),
            stages: stages(ledger),
        }
    }

    /// Whether final settlement has posted a part of it since.
    pub(super) fn is_overtaken(&self, view: &View) -> bool {
        self.next_final != next_final(view.ledger())
    }

    /// Whether only routine events have followed, and for less than `age_ms`.
    pub(super) fn is_recent(&self, view: &View, age_ms: u64) -> bool {
        !self.is_overtaken(view)
            && self.entries >= view.index.revised()
            && view.ledger().state().clock().time < self.time.plus_millis(age_ms)
            && self.stages == stages(view.ledger())
    }

    /// Whether it is recent, and no reading since can have changed a period that had ended.
    pub(super) fn has_same_past(&self, view: &View) -> bool {
        self.is_recent(view, AGE_MAX_MS) && self.entries >= view.index.past_read()
    }
}

fn next_final(ledger: &Ledger) -> Option<DeliveryInterval> {
    ledger.state().runs.course().map(|course| course.next)
}

fn stages(ledger: &Ledger) -> Vec<MonthState> {
    let months = unclosed_months(ledger.state());
    months.iter().map(|month| month.state).collect()
}
