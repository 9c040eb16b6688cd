//! Which facts belong in a summary, and which of its totals are complete.

use super::Summary;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

/// The time that a fact is attributed to.
enum Subject {
    Interval(DeliveryInterval),
    Month(LocalMonth),
}

impl Summary {
    /// Whether the summed period starts at or after `from`.
    pub fn starts_at_or_after(&self, from: DeliveryInterval) -> bool {
        let start = match (self.month, self.intervals.first()) {
            (Some(month), _) => Subject::Month(month),
            (None, Some(first)) => Subject::Interval(*first),
            (None, None) => Subject::Interval(self.complete_from.settlements),
        };
        self.is_from(&start, from)
    }

    /// Energy traded ahead for the settled intervals, in Wh. `None` if some of those trades may
    /// precede the entries that were read.
    pub fn traded_ahead(&self) -> Option<i128> {
        let sold = self
            .intervals
            .iter()
            .filter_map(|interval| self.sold.get(interval));
        self.starts_at_or_after(self.complete_from.orders)
            .then(|| sold.sum())
    }

    pub(super) fn is_partial(&self) -> bool {
        self.month.is_some() || self.complete_from.settlements.0 > 0
    }

    /// An adjustment without the settlement that it adjusts would be mistaken for a total.
    pub(super) fn is_counted(&self, fact: &Fact) -> bool {
        !self.is_partial()
            || self.is_requested(fact)
                && self.is_from(&self.subject(fact), self.complete_from.settlements)
    }

    pub(super) fn is_requested(&self, fact: &Fact) -> bool {
        self.month.is_none_or(|wanted| match self.subject(fact) {
            Subject::Interval(interval) => self.month_of(interval) == wanted,
            Subject::Month(month) => month == wanted,
        })
    }

    /// Whether a correction, note or dispute concerns the requested month. Other facts pass.
    pub(super) fn is_correction_of_period(&self, fact: &Fact) -> bool {
        let Some(wanted) = self.month else {
            return true;
        };
        let (first, last) = match fact {
            Fact::MeteringCorrected(it) => (it.first, it.last),
            Fact::Billing(BillingFact::Backdated(it)) => (it.first, it.last),
            Fact::Billing(fact) => return fact.month().is_none_or(|month| month == wanted),
            _ => {
                return fact
                    .place()
                    .interval
                    .is_none_or(|at| self.month_of(at) == wanted);
            }
        };
        (self.month_of(first)..=self.month_of(last)).contains(&wanted)
    }

    fn month_of(&self, interval: DeliveryInterval) -> LocalMonth {
        LocalMonth::of(interval, self.utc_offset_minutes)
    }

    fn is_from(&self, subject: &Subject, from: DeliveryInterval) -> bool {
        match subject {
            Subject::Interval(interval) => *interval >= from,
            Subject::Month(month) => from.0 == 0 || *month > self.month_of(from.minus(1)),
        }
    }

    fn subject(&self, fact: &Fact) -> Subject {
        if let Fact::Billing(fact) = fact
            && let Some(month) = fact.month()
        {
            return Subject::Month(month);
        }

        let interval = match fact {
            Fact::OrderMatched { item, .. }
            | Fact::RemainderCancelled { item, .. }
            | Fact::JointFilled { item, .. } => item.interval,
            Fact::JointCleared { day, .. }
            | Fact::BundleClosed { day, .. }
            | Fact::DayPriced { day, .. } => *day,
            Fact::RunHeld { interval, .. } => *interval,
            Fact::EstimateRepaid { since, .. } => *since,
            Fact::MonthClosed { last, .. } => *last,
            Fact::PointCharged { month, .. }
            | Fact::GridCharged { month, .. }
            | Fact::ResaleCapped { month, .. }
            | Fact::ResaleRepaid { month, .. }
            | Fact::MonthInvoiced { month, .. }
            | Fact::MonthBalanced { month, .. }
            | Fact::MonthHeld { month, .. }
            | Fact::UtilityBilled { month, .. }
            | Fact::UtilityBillReversed { month, .. }
            | Fact::DefaultCovered { month, .. }
            | Fact::GainCut { month, .. } => return Subject::Month(*month),
            // A fact without an interval counts when it was recorded.
            fact => fact
                .place()
                .interval
                .unwrap_or(DeliveryInterval::containing(self.now)),
        };
        Subject::Interval(interval)
    }
}
