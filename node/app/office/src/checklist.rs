//! How far the office has come with a month.

use wattle_client::api::{BillingStatus, ClosedMonth, MonthState, UnclosedMonth};
use wattle_formats::billing::UtilityBill;
use wattle_market::interval::LocalMonth;

use crate::Park;

/// A month and its stage.
#[derive(Debug, Clone, Copy)]
pub struct Month<'a> {
    /// The month.
    pub month: LocalMonth,
    /// Its status, if it is an unclosed month under the billing rules.
    pub unclosed: Option<&'a UnclosedMonth>,
    /// Its totals, once it is closed.
    pub closed: Option<&'a ClosedMonth>,
}

impl<'a> Month<'a> {
    /// The `wanted` month. The default is the oldest one that has ended but not closed, or else the
    /// previous month, or else the park's first.
    pub fn select(
        wanted: Option<LocalMonth>,
        status: &'a BillingStatus,
        closed: &'a [ClosedMonth],
        park: Park<'_>,
    ) -> Self {
        let ended = status
            .months
            .iter()
            .find(|it| it.state != MonthState::Running);
        let current = park.today().month();
        let first = park
            .registry
            .month_close_from
            .map_or(current, |from| LocalMonth::of(from, park.offset()));
        let previous = LocalMonth(current.0 - 1).max(first.min(current));
        let month = wanted.or(ended.map(|it| it.month)).unwrap_or(previous);
        Month {
            month,
            unclosed: status.months.iter().find(|it| it.month == month),
            closed: closed.iter().find(|it| it.month == month),
        }
    }

    /// The recorded utility bill.
    pub fn utility_bill(self) -> Option<&'a UtilityBill> {
        self.unclosed
            .and_then(|it| it.utility_bill.as_ref())
            .or_else(|| self.closed?.bill.as_ref())
    }

    /// Whether its readings can no longer change.
    pub fn is_frozen(self) -> bool {
        self.closed.is_some()
            || self
                .unclosed
                .is_some_and(|it| it.state == MonthState::Locked)
    }

    /// Whether a browser can record or reverse its utility bill. Earlier rules take the bill only
    /// after the close.
    pub fn takes_utility_bill(self, park: Park<'_>) -> bool {
        let billing = park.registry.billing.as_ref();
        match self.unclosed {
            Some(it) => matches!(it.state, MonthState::Open | MonthState::Waiting),
            None => {
                self.closed.is_some()
                    && billing.is_none_or(|it| self.month < LocalMonth::of(it.from, park.offset()))
            }
        }
    }
}
