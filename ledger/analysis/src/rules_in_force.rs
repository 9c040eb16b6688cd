//! Tracks the rules and prices that apply to each interval, as set by accepted events.
//!
//! Only backdating changes this after gate closure, and final settlement then adjusts the interval.

use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;
use wattle_market::settlement::{ParkTerms, PoolRule};
use wattle_market::units::Price;
use wattle_ordered::Map;

/// The rules and prices set by the events read so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct RulesInForce {
    finals_from: Option<DeliveryInterval>,
    fair_from: Option<DeliveryInterval>,
    leases_from: Option<DeliveryInterval>,
    /// The first interval with a main meter.
    connected_from: Option<DeliveryInterval>,
    /// The park's prices, by their first interval.
    terms: Map<DeliveryInterval, ParkTerms>,
    /// Whether prices follow the spot market, by first interval.
    spot: Map<DeliveryInterval, bool>,
}

impl RulesInForce {
    /// The rule sets that are active in `state`, without its prices.
    pub(crate) fn active_in(state: &wattle_state::State) -> RulesInForce {
        RulesInForce {
            finals_from: state.runs.course().map(|course| course.from),
            fair_from: state.fairness.from(),
            leases_from: state.registry.leases().from(),
            ..RulesInForce::default()
        }
    }

    /// Processes the next entry of the log.
    pub(crate) fn gather(&mut self, entry: &Entry) {
        match entry {
            Entry::Genesis(signed) => {
                if let Ok(genesis) = Genesis::parse(signed) {
                    let body = genesis.body();
                    self.terms.insert(body.first_interval, body.terms);
                    for rules in genesis.rules() {
                        self.activate(*rules, body.first_interval);
                    }
                }
            }
            Entry::Event { signed, outcome } if outcome == &[0] => {
                if let Ok(event) = SignedEvent::parse(signed) {
                    for action in event.body().action.accepted(outcome) {
                        self.accept(&action);
                    }
                }
            }
            _ => {}
        }
    }

    /// Processes the next accepted action.
    pub(crate) fn accept(&mut self, action: &Action) {
        match action {
            Action::ActivateRules { rules, from } => self.activate(*rules, *from),
            Action::RegisterBoundaryMeter(meter) => {
                let first = self
                    .connected_from
                    .map_or(meter.from, |from| from.min(meter.from));
                self.connected_from = Some(first);
            }
            Action::SetTerms { from, terms } => {
                self.terms.insert(*from, *terms);
            }
            Action::SetSpotTerms { from, terms } => {
                self.spot.insert(*from, terms.is_some());
            }
            _ => {}
        }
    }

    fn activate(&mut self, rules: RuleSet, from: DeliveryInterval) {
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

    /// How an interval is priced, as far as the log has been read.
    pub(crate) fn pricing(&self, interval: DeliveryInterval) -> Pricing {
        let set = self.terms.range(..=interval).next_back();
        let spot = self.spot.range(..=interval).next_back();
        let is_connected = self.connected_from.is_some_and(|from| from <= interval);
        Pricing {
            pool_rule: if self.is_metered(interval) {
                PoolRule::Metered {
                    has_one_connection: is_connected,
                }
            } else if self.is_fair(interval) {
                PoolRule::Values
            } else {
                PoolRule::Limits
            },
            set: set
                .filter(|_| spot.is_none_or(|(_, follows)| !follows))
                .map(|(_, terms)| *terms),
            is_connected,
        }
    }
}

/// The pricing rules of one interval.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pricing {
    pub(crate) pool_rule: PoolRule,
    /// The prices before the fairness limits. Spot prices are pinned as they are.
    set: Option<ParkTerms>,
    is_connected: bool,
}

impl Pricing {
    /// What the gate would have pinned instead of `pinned`, had other prices been set.
    pub(crate) fn counterfactual_terms(
        self,
        pinned: ParkTerms,
        change: impl Fn(&ParkTerms) -> ParkTerms,
        retail: impl IntoIterator<Item = Price>,
    ) -> ParkTerms {
        match self.pool_rule {
            PoolRule::Limits => change(&pinned),
            rule => {
                let caps_feed_in = self.is_connected && !rule.is_metered();
                change(&self.set.unwrap_or(pinned)).with_export_price_cap(retail, caps_feed_in)
            }
        }
    }
}
