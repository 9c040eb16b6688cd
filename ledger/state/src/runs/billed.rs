//! Final settlement under the billing rules, which takes prices and tenancy from the registry.

use super::{Outcome, PricedInputs};
use crate::certificates::LastRun;
use crate::{Facts, State};
use wattle_formats::derived::Run;
use wattle_market::interval::DeliveryInterval;

impl State {
    pub(super) fn adjust_billed(
        &mut self,
        at: DeliveryInterval,
        facts: &mut Facts,
    ) -> (Outcome, Option<LastRun>) {
        let result = self.try_adjust_billed(at, facts);
        self.forget_fixed_energy(at);
        result.unwrap_or_else(|reason| {
            let kept = self
                .runs
                .of_interval(at)
                .map(|(point, kept)| (point, *kept))
                .collect();
            (self.hold_final(at, &kept, reason, facts), None)
        })
    }

    fn try_adjust_billed(
        &mut self,
        at: DeliveryInterval,
        facts: &mut Facts,
    ) -> Result<(Outcome, Option<LastRun>), String> {
        let (park, terms) = self.final_terms(at);
        if terms.is_empty() {
            return Ok((Outcome::Empty, None));
        }

        let (inputs, substituted) = self.settlement_inputs_for(at, terms.into_iter());
        let initial_rules = self.run_rules(at, Run::Initial);
        let mut rules = self.run_rules(at, Run::Final);
        rules.limits.exempt = self.exempt_points(at);
        rules.pool_bound = self.pool_bound(at, &inputs);
        let (mut settled, deliveries) = rules.settle(&park, &inputs)?;

        let initial = self.initial_inputs(at);
        let pinned = PricedInputs {
            park: self.pins.park(at).unwrap_or(park),
            inputs: &initial,
        };
        let mut outcome = Outcome::Unchanged;
        if pinned.park != park || initial != inputs || initial_rules != rules {
            let earlier =
                (!initial.is_empty()).then(|| initial_rules.settle(&pinned.park, &initial));
            let (earlier, delivered) = earlier.transpose()?.unzip();
            let rerun = self.post_rerun(earlier, settled, &inputs)?;
            self.count_postings(at, &rerun.holders, &rerun.differences, rerun.grid_alone());
            if rerun.earlier.is_none() {
                self.release_collateral(at, &rerun.holders);
            }

            self.supplied_facts(at, [&delivered.unwrap_or_default(), &deliveries], facts);
            self.adjusted_facts(
                at,
                pinned,
                PricedInputs {
                    park,
                    inputs: &inputs,
                },
                &substituted,
                &rerun,
                facts,
            );
            self.interval_adjusted(at, &park, &rerun, facts);
            self.adjust_certificates(at, &rerun, facts);
            (outcome, settled) = (Outcome::Adjusted, rerun.later);
        }

        let energies: Vec<_> = inputs
            .iter()
            .map(|(point, input)| (*point, input.energy))
            .collect();
        self.count_energy(at, &energies, false);
        self.count_lines(at, &park, &inputs, &settled, &deliveries, &rules.limits);

        Ok((
            outcome,
            Some(LastRun {
                inputs,
                lines: settled.points,
            }),
        ))
    }
}
