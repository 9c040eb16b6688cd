//! Final settlement (the final run): settles an interval again if its inputs changed, and posts the
//! differences.
//!
//! Once `RuleSet::FinalRuns` is active, initial settlement stores each point's inputs. Settlement
//! is deterministic, so the initial postings can be recomputed from them. A month's intervals are
//! processed in order, from 00:00 park time on the 8th of the next month or, under the billing
//! rules, at the locked month's closing time. An interval with unchanged inputs becomes final as it
//! is. Any other repeats steps 1 to 8 with the same forward trades, on the pinned terms with final
//! prices.

mod billed;
mod legacy;
mod prices;

use crate::certificates::LastRun;
use crate::registry::Registry;
use crate::rows::groups::Groups;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::rules::Rules;
use crate::settlement::advance_to_point;
use crate::settlement::{Holders, RunObserver, RunRules, by_point};
use crate::sound::{COUNT_MAX, ENERGY_BOUND, Within as _};
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use wattle_formats::certificate::PointCertificates;
use wattle_formats::derived::{Fact, Run, Standing};
use wattle_formats::registration::MeterKind;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter, Timestamp};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{
    self, Account, CertificateTransfer, ForwardPosition, MeteredEnergy, ParkTerms, PointInput,
    PointSettlement, PoolRule, Posting, Settlement,
};
use wattle_market::units::WattHours;
use wattle_ordered::Map;

pub(crate) use billed::FinalRun;

/// The progress of final settlement: a single row, created at activation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct FinalSettlementProgress {
    /// The first interval that gets a final settlement.
    pub from: DeliveryInterval,
    /// The next interval to become final.
    pub next: DeliveryInterval,
    /// The first interval of the month being finalized.
    pub month: DeliveryInterval,
    /// The number of that month's intervals processed so far that had active points.
    pub intervals: u32,
    /// The number of those intervals that were adjusted.
    pub adjusted: u32,
}

/// One point's inputs to initial settlement, apart from its pinned terms.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct SettledInput {
    /// The forward trades.
    pub position: ForwardPosition,
    /// The energy, estimated where a reading was missing.
    pub energy: MeteredEnergy,
}

/// The progress of final settlement, and the stored inputs of initial settlement.
#[derive(Debug, Clone)]
pub struct Runs {
    course: Table<(), FinalSettlementProgress>,
    settled: Groups<(DeliveryInterval, PointId), SettledInput>,
}

parts!(Runs { course, settled });

impl Default for Runs {
    fn default() -> Runs {
        Runs {
            course: Table::new(table_number::FINAL_RUN),
            settled: Groups::new(table_number::SETTLED_INPUTS),
        }
    }
}

/// All keys of an interval's points.
fn points_of(interval: DeliveryInterval) -> std::ops::RangeInclusive<(DeliveryInterval, PointId)> {
    (interval, PointId(0))..=(interval, PointId(u32::MAX))
}

impl Runs {
    /// The progress of final settlement, or `None` before activation.
    pub fn course(&self) -> Option<&FinalSettlementProgress> {
        self.course.get(&())
    }

    /// A point's inputs to initial settlement, kept until the interval is final.
    pub fn settled(&self, interval: DeliveryInterval, point: PointId) -> Option<&SettledInput> {
        self.settled.get(&(interval, point))
    }

    /// The stored inputs of initial settlement, from an interval on.
    pub fn settled_from(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = ((DeliveryInterval, PointId), &SettledInput)> {
        self.settled.range((interval, PointId(0))..)
    }

    /// Whether an interval has a final run.
    pub fn covers(&self, interval: DeliveryInterval) -> bool {
        self.course().is_some_and(|course| interval >= course.from)
    }

    /// Whether an interval's final settlement has run, so that its certificates are final.
    pub fn is_final(&self, interval: DeliveryInterval) -> bool {
        self.course()
            .is_some_and(|course| (course.from..course.next).contains(&interval))
    }

    /// The stored inputs of an interval's initial settlement, sorted by point.
    pub(crate) fn of_interval(
        &self,
        interval: DeliveryInterval,
    ) -> impl Iterator<Item = (PointId, &SettledInput)> {
        let rows = self.settled.range(points_of(interval));
        rows.map(|((_, point), input)| (point, input))
    }

    /// Stores the inputs of initial settlement, if a final settlement will follow.
    pub(crate) fn keep(&mut self, interval: DeliveryInterval, inputs: &Points<PointInput>) {
        if !self.covers(interval) {
            return;
        }
        let row = |(point, input): (&PointId, &PointInput)| {
            let kept = SettledInput {
                position: input.position,
                energy: input.energy,
            };
            ((interval, *point), kept)
        };
        self.settled.insert_all(inputs.iter().map(row));
    }

    /// Checks that points are registered, and that counts and energies are too small to overflow.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let counted = self.course().map_or(0, |course| course.intervals);
        let adjusted = self.course().map_or(0, |course| course.adjusted);
        let holds = counted.max(adjusted) <= COUNT_MAX;
        require(table_number::FINAL_RUN, holds, "has a count out of range")?;
        let table = table_number::SETTLED_INPUTS;
        for ((_, point), kept) in self.settled.scan() {
            let known = registry.points().contains(&point);
            require(table, known, "refers to an unregistered point")?;
            let energy = &kept.energy;
            let connection = energy.connection.unwrap_or_default();
            let all = [energy.generation, energy.load, energy.charge];
            let more = [energy.discharge, connection.import, connection.export];
            let mut all = all.into_iter().chain(more);
            let holds = all.all(|one| one.is_within(ENERGY_BOUND));
            require(table, holds, "has an energy value out of range")?;
        }
        Ok(())
    }

    fn forget(&mut self, interval: DeliveryInterval) {
        let all = (interval, 0)..=(interval, u64::MAX);
        self.settled.remove_groups(all);
    }
}

/// The outcome of an interval's final settlement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Outcome {
    /// No point took part.
    Empty,
    /// The initial settlement stands unchanged.
    Unchanged,
    /// Differences were posted.
    Adjusted,
    /// Settlement failed, and the interval is on hold for the registrar.
    Held,
}

/// An interval's initial and final settlement. `earlier` is `None` if the initial one was held.
struct Rerun {
    earlier: Option<Settlement>,
    later: Settlement,
    /// The adjustments: final postings minus initial postings.
    differences: Vec<Posting>,
    holders: Holders,
}

impl Rerun {
    /// The change in each point's grid-only baseline from initial to final settlement.
    fn grid_alone(&self) -> impl Iterator<Item = i128> {
        let earlier = self.earlier.as_ref();
        self.later.points.iter().map(move |(point, line)| {
            let before = earlier
                .and_then(|earlier| earlier.points.get(point))
                .map_or(0, |line| line.grid_alone.0);
            i128::from(line.grid_alone.0) - i128::from(before)
        })
    }
}

impl State {
    /// Activates final settlement from an interval whose gate is still open.
    pub(crate) fn activate_final_runs(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        let given = self.runs.course().map(|progress| progress.from);
        self.clock().check_activation(from, given)?;
        self.check_spot(from)?;
        let progress = FinalSettlementProgress {
            from,
            next: from,
            month: from,
            intervals: 0,
            adjusted: 0,
        };
        self.runs.course.insert((), progress);
        Ok(())
    }

    /// Whether an interval's settlement is the only one, provisional, on hold or final.
    pub fn standing(&self, interval: DeliveryInterval) -> Standing {
        if !self.rules_at(interval).has_final_run() {
            Standing::Only
        } else if !self.runs.is_final(interval) {
            Standing::Provisional
        } else if self.pins.park(interval).is_some() {
            // Final settlement removes the pins unless it puts the interval on hold.
            Standing::Held
        } else {
            Standing::Final
        }
    }

    /// Recomputes the lines of an interval's initial settlement from its stored inputs, while final
    /// settlement is pending. Empty if no inputs are stored.
    pub fn provisional_lines(&self, interval: DeliveryInterval) -> Points<PointSettlement> {
        let run = self.provisional_run(interval);
        let settled = run.and_then(|run| run.settle(&run.deliveries()).ok());
        settled.map_or_else(Points::new, |settlement| settlement.points)
    }

    pub(crate) fn initial_inputs(&self, interval: DeliveryInterval) -> Points<PointInput> {
        let kept = self.runs.of_interval(interval);
        let mut pins = self.pins.of_interval(interval).peekable();
        let input = |(point, kept): (PointId, &SettledInput)| {
            let input = PointInput {
                terms: *advance_to_point(&mut pins, point)?,
                position: kept.position,
                energy: kept.energy,
            };
            Some((point, input))
        };
        kept.filter_map(input).collect()
    }

    /// When the final run of an interval is due. Under the billing rules, approval advances it.
    pub fn final_due(&self, interval: DeliveryInterval) -> Timestamp {
        if self.rules_at(interval).is_billing() {
            return self.expected_close(interval);
        }
        interval.final_run_due(self.registry.utc_offset_minutes())
    }

    /// Whether it is too late to change an interval's energy: its last settlement is due or done
    /// or, under the billing rules, its month is locked or closed.
    pub fn is_past_last_run(&self, interval: DeliveryInterval) -> bool {
        match self.rules_at(interval) {
            Rules::Billing | Rules::Leases => interval < self.billing.first_unlocked(),
            Rules::Fairness | Rules::FinalRuns => {
                self.runs.is_final(interval) || self.deadline_time() >= self.final_due(interval)
            }
            Rules::SingleRun => interval < self.clock().next_settlement,
        }
    }

    /// Runs the next interval's final settlement. Returns whether that completed a month.
    pub(crate) fn run_final(
        &mut self,
        interval: DeliveryInterval,
        final_run: &mut FinalRun,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> bool {
        self.settle_prices(interval, facts);
        self.settle_gaps(interval, facts);

        let locked = self.billing.locked_range();
        let (outcome, run) = match locked {
            Some(_) => self.adjust_billed(interval, final_run, observer, facts),
            None => self.adjust(interval, observer, facts),
        };
        // The initial settlement stands if the final one has not settled the interval again.
        if outcome == Outcome::Held || outcome == Outcome::Unchanged && locked.is_none() {
            observer.observe(|| {
                let mut initial = self.provisional_run(interval)?;
                initial.is_last = true;
                Some(initial)
            });
        }

        self.release_price_covers(interval);
        if self.certificates.holdings.covers(interval) {
            self.finish_certificates(interval, run.as_ref(), facts);
        }
        if outcome != Outcome::Held {
            self.pins.forget(interval);
            self.runs.forget(interval);
            self.readings.forget_corrections(interval);
        }

        let offset = self.registry.utc_offset_minutes();
        let course = self
            .runs
            .course
            .get_mut(&())
            .expect("a final run is due only after its activation");
        course.next = interval.next();
        course.intervals += u32::from(outcome != Outcome::Empty);
        course.adjusted += u32::from(outcome == Outcome::Adjusted);
        let day = LocalQuarter::of(interval, offset);
        if LocalQuarter::of(course.next, offset).month == day.month
            && locked.is_none_or(|locked| interval < locked.last)
        {
            return false;
        }

        let fact = Fact::MonthClosed {
            year: day.year,
            month: day.month,
            first: course.month,
            last: interval,
            intervals: course.intervals,
            adjusted: course.adjusted,
        };
        let range = (course.month, interval);
        (course.month, course.intervals, course.adjusted) = (course.next, 0, 0);
        self.readings.forget_month();
        facts.push((None, fact));
        match locked {
            Some(range) => self.close_billing_month(range, facts),
            None => self.close_month(LocalMonth::of(interval, offset), range, facts),
        }
        true
    }

    /// Settles an interval again if its inputs changed, and posts the differences. Also returns the
    /// result for releasing certificates, where there is one.
    fn adjust(
        &mut self,
        interval: DeliveryInterval,
        observer: &mut RunObserver,
        facts: &mut Facts,
    ) -> (Outcome, Option<LastRun>) {
        let Some(park) = self.pins.park(interval) else {
            return (Outcome::Empty, None);
        };
        if !self.is_fair(interval) {
            let State {
                registry, readings, ..
            } = self;
            for (meter, _) in registry.meters().iter() {
                readings.cache_gap(*meter, interval);
            }
        }

        let (inputs, substituted) = self.settlement_inputs(interval);
        let kept = self.runs.of_interval(interval);
        let kept: Points<SettledInput> = kept.map(|(point, kept)| (point, *kept)).collect();
        let unchanged = |(point, input): (&PointId, &PointInput)| {
            kept.get(point)
                .is_some_and(|kept| kept.energy == input.energy)
        };
        let energies = inputs.iter().map(|(point, input)| (*point, input.energy));
        let energies: Vec<(PointId, MeteredEnergy)> = energies.collect();

        let repriced = self.repriced(interval, &park, &inputs);
        if repriced.is_none() && inputs.iter().all(unchanged) {
            let run = match self.last_run(interval, &park, inputs) {
                Ok(run) => run,
                Err(reason) => return (self.hold_final(interval, &kept, reason, facts), None),
            };
            self.count_energy(interval, &energies, false);
            return (Outcome::Unchanged, run);
        }

        let rule = self.pool_rule(interval);
        let pinned = PricedInputs {
            park,
            inputs: &inputs,
        };
        let last = repriced
            .as_ref()
            .map_or(pinned, |(park, inputs)| PricedInputs {
                park: *park,
                inputs,
            });

        match self.post_differences(rule, pinned, last, &kept) {
            Ok(rerun) => {
                let holders = &rerun.holders;
                let grid_alone = rerun.grid_alone();
                self.count_postings(interval, holders, &rerun.differences, grid_alone);
                if let Some(earlier) = &rerun.earlier {
                    self.count_grid_use(interval, pinned.inputs, &earlier.points, -1);
                }
                self.count_grid_use(interval, last.inputs, &rerun.later.points, 1);
                self.count_energy(interval, &energies, false);
                if rerun.earlier.is_none() {
                    self.release_collateral(interval, holders);
                }

                self.adjusted_facts(interval, pinned, last, substituted, &rerun, facts);
                self.interval_adjusted(interval, &last.park, &rerun, facts);
                self.adjust_certificates(interval, &rerun, facts);
                observer.observe(|| {
                    let points = last.inputs.clone();
                    let rules = RunRules::of_pool(rule);
                    Some(self.describe_run(interval, Run::Final, last.park, points, rules))
                });

                let lines = rerun.later.points;
                let inputs = repriced.map_or(inputs, |(_, inputs)| inputs);
                (Outcome::Adjusted, Some(LastRun { inputs, lines }))
            }
            Err(reason) => (self.hold_final(interval, &kept, reason, facts), None),
        }
    }

    /// Recomputes an unchanged settlement if certificates need it. Initial settlement succeeded on
    /// the same inputs, so this fails only in a state that no valid log produces.
    fn last_run(
        &self,
        interval: DeliveryInterval,
        park: &ParkTerms,
        inputs: Points<PointInput>,
    ) -> Result<Option<LastRun>, String> {
        if !self.certificates.holdings.covers(interval) {
            return Ok(None);
        }
        let settled = settlement::settle(self.pool_rule(interval), park, &inputs);
        let settled = settled.map_err(|error| error.to_string())?;
        let lines = settled.points;
        Ok(Some(LastRun { inputs, lines }))
    }

    /// Puts final settlement on hold. The initial postings stand, and their inputs are kept for the
    /// registrar.
    fn hold_final(
        &mut self,
        interval: DeliveryInterval,
        kept: &Points<SettledInput>,
        reason: String,
        facts: &mut Facts,
    ) -> Outcome {
        let kept = kept.iter().map(|(point, kept)| (*point, kept.energy));
        self.count_energy(interval, &kept.collect::<Vec<_>>(), true);
        let run = Run::Final;
        let held = Fact::RunHeld {
            interval,
            run,
            reason,
        };
        facts.push((None, held));
        Outcome::Held
    }

    fn post_differences(
        &mut self,
        rule: PoolRule,
        pinned: PricedInputs<'_>,
        last: PricedInputs<'_>,
        kept: &Points<SettledInput>,
    ) -> Result<Rerun, String> {
        let later = settlement::settle(rule, &last.park, last.inputs);
        let later = later.map_err(|error| error.to_string())?;
        let earlier = recompute_initial(rule, pinned, kept)?;
        self.post_rerun(earlier, later, last.inputs)
    }

    fn post_rerun(
        &mut self,
        earlier: Option<Settlement>,
        later: Settlement,
        inputs: &Points<PointInput>,
    ) -> Result<Rerun, String> {
        let posted = earlier.as_ref().map_or(&[][..], |run| &run.postings);
        let differences = settlement::differences(posted, &later.postings)
            .ok_or_else(|| "a difference does not fit 64 bits".to_owned())?;
        let holders = self.holders(inputs);
        let entry = holders.journal_entry(&differences)?;
        self.accounts
            .post(&entry)
            .map_err(|refusal| refusal.sentence().to_owned())?;
        Ok(Rerun {
            earlier,
            later,
            differences,
            holders,
        })
    }

    /// Derives an adjustment fact for each point whose settlement line or terms changed.
    fn adjusted_facts(
        &self,
        interval: DeliveryInterval,
        pinned: PricedInputs<'_>,
        last: PricedInputs<'_>,
        mut substituted: Points<Vec<MeterKind>>,
        rerun: &Rerun,
        facts: &mut Facts,
    ) {
        let by_point = by_point(&rerun.differences, &rerun.holders);
        let lines = rerun.later.points.iter().zip(by_point);
        facts.reserve(rerun.later.points.len());
        for (((point, line), (_, postings)), input) in lines.zip(last.inputs.values()) {
            let before = rerun
                .earlier
                .as_ref()
                .and_then(|earlier| earlier.points.get(point).copied());
            if before.as_ref() == Some(line)
                && pinned
                    .inputs
                    .get(point)
                    .is_some_and(|pinned| pinned.terms == input.terms)
            {
                continue;
            }
            let fact = Fact::PointAdjusted {
                interval,
                point: *point,
                run: Run::Final,
                terms: input.terms,
                substituted: substituted
                    .get_mut(point)
                    .map(std::mem::take)
                    .unwrap_or_default(),
                before: before.map(Box::new),
                line: Box::new(*line),
                postings,
            };
            facts.push((Some(rerun.holders.of(*point)), fact));
        }
    }

    fn interval_adjusted(
        &self,
        interval: DeliveryInterval,
        park: &ParkTerms,
        rerun: &Rerun,
        facts: &mut Facts,
    ) {
        let of_the_park = rerun
            .differences
            .iter()
            .filter(|posting| !matches!(posting.account, Account::Point(_)))
            .map(|posting| (posting.account, posting.kind, posting.amount));
        let earlier = rerun.earlier.as_ref();
        let later = &rerun.later;
        let fact = Fact::IntervalAdjusted {
            interval,
            run: Run::Final,
            terms: *park,
            factor: self.registry.factor_at(interval).clone(),
            pool_price_before: earlier.and_then(|earlier| earlier.pool_price),
            pool_volume_before: earlier.map_or(WattHours::ZERO, |earlier| earlier.pool_volume),
            pool_price: later.pool_price,
            pool_volume: later.pool_volume,
            postings: of_the_park.collect(),
        };
        facts.push((None, fact));
    }

    /// Updates certificate bundles and deliveries to match final settlement.
    fn adjust_certificates(
        &mut self,
        interval: DeliveryInterval,
        rerun: &Rerun,
        facts: &mut Facts,
    ) {
        for (point, line) in &rerun.later.points {
            let before = self.certificates.get(interval, *point).copied();
            let before = before.unwrap_or_default();
            let after = PointCertificates::of(line);
            if before == after {
                continue;
            }
            self.certificates.replace(interval, *point, after);
            let fact = Fact::CertificateAdjusted {
                interval,
                point: *point,
                before,
                after,
            };
            facts.push((Some(self.point(*point).participant), fact));
        }

        let mut pairs: Map<(PointId, PointId), (WattHours, WattHours)> = Map::new();
        let earlier = rerun.earlier.iter().flat_map(|run| &run.transfers);
        for CertificateTransfer { from, to, quantity } in earlier {
            pairs.entry((*from, *to)).or_default().0 = *quantity;
        }
        for CertificateTransfer { from, to, quantity } in &rerun.later.transfers {
            pairs.entry((*from, *to)).or_default().1 = *quantity;
        }

        for ((from, to), (before, after)) in pairs {
            if before == after {
                continue;
            }
            let fact = Fact::DeliveryAdjusted {
                interval,
                from,
                to,
                before,
                after,
            };
            for end in [from, to] {
                facts.push((Some(self.point(end).participant), fact.clone()));
            }
        }
    }
}

/// A settlement's inputs, with the park's prices for that settlement.
#[derive(Debug, Clone, Copy)]
struct PricedInputs<'a> {
    park: ParkTerms,
    inputs: &'a Points<PointInput>,
}

/// Recomputes initial settlement, or returns `None` if it was held and so posted nothing. It
/// succeeded on the same inputs, so this fails only in a state that no valid log produces.
fn recompute_initial(
    rule: PoolRule,
    PricedInputs { park, inputs }: PricedInputs<'_>,
    kept: &Points<SettledInput>,
) -> Result<Option<Settlement>, String> {
    if kept.is_empty() {
        return Ok(None);
    }
    let input = |(point, input): (&PointId, &PointInput)| {
        let energy = kept.get(point).map(|kept| kept.energy);
        let energy = energy.ok_or_else(|| format!("{point} has no inputs of the initial run"))?;
        Ok((*point, PointInput { energy, ..*input }))
    };
    let inputs = inputs.iter().map(input).collect::<Result<_, String>>()?;
    let settled = settlement::settle(rule, &park, &inputs).map_err(|error| error.to_string())?;
    Ok(Some(settled))
}
