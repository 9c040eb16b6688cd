//! Which rules apply to an interval.

use crate::State;
use wattle_market::interval::DeliveryInterval;

/// The rules that settle an interval. Each includes what the earlier ones introduced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rules {
    /// Legacy: the interval is settled once.
    SingleRun,
    /// Legacy: final settlement follows on the 8th of the next month.
    FinalRuns,
    /// Legacy: like `FinalRuns`, with the fairness rules' auction, pool and estimates.
    Fairness,
    /// Final settlement runs after the month is locked.
    Billing,
    /// The default: points can have leases, and the surplus pool uses `PoolRule::Metered`.
    Leases,
}

impl Rules {
    /// Whether these include the billing rules.
    pub fn is_billing(self) -> bool {
        self >= Rules::Billing
    }

    /// Whether an interval is settled again when its month becomes final.
    pub fn has_final_run(self) -> bool {
        self >= Rules::FinalRuns
    }
}

impl State {
    /// The rules that apply to an interval.
    pub fn rules_at(&self, interval: DeliveryInterval) -> Rules {
        if self.billing.covers(interval) {
            if self.registry.leases().covers(interval) {
                Rules::Leases
            } else {
                Rules::Billing
            }
        } else if self.fair_from().is_some_and(|from| from <= interval) {
            Rules::Fairness
        } else if self.runs.covers(interval) {
            Rules::FinalRuns
        } else {
            Rules::SingleRun
        }
    }

    /// The first interval under the fairness rules, which also require final settlement.
    pub fn fair_from(&self) -> Option<DeliveryInterval> {
        let finals = self.runs.course()?.from;
        Some(self.fairness.from()?.max(finals))
    }

    /// Whether an interval is under the fairness rules or a later rule set.
    pub fn is_fair(&self, interval: DeliveryInterval) -> bool {
        self.rules_at(interval) >= Rules::Fairness
    }
}
