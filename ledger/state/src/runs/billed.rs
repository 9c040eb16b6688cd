//! Final settlement under the billing rules, which takes prices and tenancy from the registry.

use super::{Outcome, PricedInputs};
use crate::billing::{FinalPeriod, PointEnergy};
use crate::certificates::LastRun;
use crate::settlement::{RunObserver, advance_to_point};
use crate::{Facts, State};
use wattle_formats::derived::Run;
use wattle_formats::registration::MeterKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{PointInput, PointTerms};

/// The most intervals whose energy is resolved at once. More would only cost memory.
const PERIOD_INTERVALS_MAX: u64 = 32;

/// What the final settlements of consecutive intervals share. No action or other task may come
/// between them.
pub(crate) struct FinalRun {
    /// The number of intervals that are expected to follow each other.
    length: u64,
    /// Whether each interval's adjustments are wanted as facts. Most drafts need only the bills.
    has_adjustments: bool,
    period: Option<FinalPeriod>,
}

impl FinalRun {
    /// A run that derives all facts, for about this many intervals.
    pub(crate) fn new(length: u64) -> FinalRun {
        FinalRun {
            length: length.clamp(1, PERIOD_INTERVALS_MAX),
            has_adjustments: true,
            period: None,
        }
    }

    pub(crate) fn of_draft(has_adjustments: bool) -> FinalRun {
        FinalRun {
            has_adjustments,
            ..FinalRun::new(PERIOD_INTERVALS_MAX)
        }
    }

    /// Call this when anything but final settlement has changed the state.
    pub(crate) fn interrupt(&mut self) {
        self.period = None;
    }

    fn period(&mut self, state: &State, at: DeliveryInterval) -> &FinalPeriod {
        self.period.take_if(|period| !period.contains(at));
        self.period
            .get_or_insert_with(|| state.final_period(at, self.length))
    }
}

impl State {
    pub(super) fn adjust_billed(
        &mut self,
        at: DeliveryInterval,
        run: &mut FinalRun,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> (Outcome, Option<LastRun>) {
        let result = self.try_adjust_billed(at, run, observer, facts);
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
        run: &mut FinalRun,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> Result<(Outcome, Option<LastRun>), String> {
        let has_adjustments = run.has_adjustments;
        let period = run.period(self, at);
        let (park, terms) = self.terms_of(&period.roster, at);
        if terms.is_empty() {
            return Ok((Outcome::Empty, None));
        }

        let (inputs, substituted) = self.final_inputs(at, period, terms);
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
            if has_adjustments {
                let last = PricedInputs {
                    park,
                    inputs: &inputs,
                };
                let substituted = substituted.unwrap_or_else(|| period.substituted(at));
                self.adjusted_facts(at, pinned, last, substituted, &rerun, facts);
                self.interval_adjusted(at, &park, &rerun, facts);
            }
            self.adjust_certificates(at, &rerun, facts);
            (outcome, settled) = (Outcome::Adjusted, rerun.later);
        }

        let energies: Vec<_> = inputs
            .iter()
            .map(|(point, input)| (*point, input.energy))
            .collect();
        self.count_energy(at, &energies, false);
        self.count_lines(at, &park, &inputs, &settled, &deliveries, &rules.limits);
        observer.observe(|| Some(self.describe_run(at, Run::Final, park, inputs.clone(), rules)));

        Ok((
            outcome,
            Some(LastRun {
                inputs,
                lines: settled.points,
            }),
        ))
    }

    /// An interval's inputs. Unless the period has them, this also returns the kinds of meter that
    /// are estimated at each point.
    fn final_inputs(
        &self,
        at: DeliveryInterval,
        period: &FinalPeriod,
        terms: Vec<(PointId, PointTerms)>,
    ) -> (Points<PointInput>, Option<Points<Vec<MeterKind>>>) {
        let Some(energies) = period.energies(at) else {
            let (inputs, substituted) = self.settlement_inputs_for(at, terms.into_iter());
            return (inputs, Some(substituted));
        };

        let mut energies = energies.peekable();
        let mut position_of = self.positions(at);
        let unmetered = PointEnergy::default().energy;
        let inputs = terms.into_iter().map(|(point, terms)| {
            let input = PointInput {
                terms,
                position: position_of(point),
                energy: advance_to_point(&mut energies, point).map_or(unmetered, |row| row.0),
            };
            (point, input)
        });
        (inputs.collect(), None)
    }
}
