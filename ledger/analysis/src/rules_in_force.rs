//! Tracks the rule sets that apply to each interval, as activated by accepted events.

use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;

/// The rules set by the events read so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct RulesInForce {
    finals_from: Option<DeliveryInterval>,
    fair_from: Option<DeliveryInterval>,
    leases_from: Option<DeliveryInterval>,
}

impl RulesInForce {
    /// The rule sets that are active in `state`.
    pub(crate) fn active_in(state: &wattle_state::State) -> RulesInForce {
        RulesInForce {
            finals_from: state.runs.course().map(|course| course.from),
            fair_from: state.fairness.from(),
            leases_from: state.registry.leases().from(),
        }
    }

    /// Processes the next entry after the opening state.
    pub(crate) fn gather(&mut self, entry: &Entry) {
        if let Entry::Event { signed, outcome } = entry
            && outcome == &[0]
            && let Ok(event) = SignedEvent::parse(signed)
        {
            for action in event.body().action.accepted(outcome) {
                self.accept(&action);
            }
        }
    }

    /// Processes the next accepted action.
    pub(crate) fn accept(&mut self, action: &Action) {
        let &Action::ActivateRules { rules, from } = action else {
            return;
        };
        match rules {
            RuleSet::FinalRuns => self.finals_from = Some(from),
            RuleSet::Fairness => self.fair_from = Some(from),
            RuleSet::Leases => self.leases_from = Some(from),
            _ => {}
        }
    }

    /// Whether an interval gets a final settlement.
    pub(crate) fn has_final_run(&self, interval: DeliveryInterval) -> bool {
        self.finals_from.is_some_and(|from| from <= interval)
    }

    /// Whether an interval is fair (rules.md, section 23).
    pub(crate) fn is_fair(&self, interval: DeliveryInterval) -> bool {
        let holds = |from: Option<DeliveryInterval>| from.is_some_and(|from| from <= interval);
        holds(self.fair_from) && holds(self.finals_from)
    }

    /// Whether an interval's market follows the meters (rules.md, section 33).
    pub(crate) fn is_metered(&self, interval: DeliveryInterval) -> bool {
        self.leases_from.is_some_and(|from| from <= interval)
    }
}
