//! The rule sets of a run, and when each is activated.

use crate::random::Stream;
use wattle_defaults::park;
use wattle_formats::registration::RuleSet;

/// The rule sets drawn for a seed. The default value has none, like a park of the first release.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RulePlan {
    /// Whether the park is set up as `wattle park init` and `wattle registrar start` do it.
    pub is_default_park: bool,
    /// Rule sets in the genesis.
    pub founding: Vec<RuleSet>,
    /// Further rule sets in activation order, each with the earliest tick at which it is signed.
    pub activations: Vec<(u64, RuleSet)>,
}

impl RulePlan {
    /// Even seeds get the default park and random further rule sets. Odd seeds get any valid
    /// subset. Activations fall into the first half of `ticks`.
    pub fn draw(seed: u64, ticks: u64) -> RulePlan {
        let mut stream = Stream::new(seed, "rules");
        let mut plan = RulePlan::default();
        if seed.is_multiple_of(2) {
            plan.is_default_park = true;
            plan.founding = park::founding_rules();
        } else if stream.chance(200) {
            return plan;
        }
        let mut tick = 0;
        for set in RuleSet::ALL {
            let needs = prerequisites(set);
            let is_possible = needs.iter().all(|&needed| plan.includes(needed));
            if plan.includes(set) || !is_possible || !stream.chance(600) {
                continue;
            }
            let fits_genesis = !plan.is_default_park
                && can_found(set)
                && needs.iter().all(|&needed| plan.founding.contains(&needed));
            if fits_genesis && stream.chance(500) {
                plan.founding.push(set);
                continue;
            }
            if stream.chance(200) {
                tick = stream.between(tick, ticks / 2);
            }
            plan.activations.push((tick, set));
        }
        plan
    }

    /// Whether the park has the rule set once the plan is complete.
    pub fn includes(&self, set: RuleSet) -> bool {
        (self.is_default_park && park::RULES.contains(&set))
            || self.founding.contains(&set)
            || self.activations.iter().any(|(_, other)| *other == set)
    }
}

fn prerequisites(set: RuleSet) -> &'static [RuleSet] {
    match set {
        RuleSet::MonthClose | RuleSet::Fairness => &[RuleSet::FinalRuns],
        RuleSet::Billing => &[RuleSet::Fairness, RuleSet::MonthClose],
        RuleSet::Leases => &[RuleSet::Billing],
        _ => &[],
    }
}

/// Any other rule set is activated by an event, which is always possible.
fn can_found(set: RuleSet) -> bool {
    matches!(set, RuleSet::PriceIndex | RuleSet::Certificates)
        || park::founding_rules().contains(&set)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_of_the_seeds_use_the_default_rules_and_the_rest_vary_them() {
        let plans: Vec<_> = (0..200).map(|seed| RulePlan::draw(seed, 1_000)).collect();
        let defaults = || plans.iter().filter(|plan| plan.is_default_park);
        assert_eq!(defaults().count(), 100);
        assert!(defaults().all(|plan| plan.founding == park::founding_rules()));
        assert!(plans.contains(&RulePlan::default()));
        for set in RuleSet::ALL {
            let mut activations = plans.iter().flat_map(|plan| &plan.activations);
            assert!(
                activations.any(|(tick, other)| *tick > 0 && *other == set),
                "{set:?}"
            );
        }
    }
}
