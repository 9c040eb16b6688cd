//! A copy of a ledger on which a correction is planned. It is a closed month as it was locked, or
//! the open months as they are now, and the planners cannot tell which.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{Extent, Registry};
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{BillingRead, MeterSetup};
use wattle_formats::registration::{Meter, MeterId, Participant, Point, Ratio, Role};
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_reports::checks::{draft, reconciliation};
use wattle_state::State;
use wattle_state::billing::Rehearsal;
use wattle_state::ledger::Ledger;

use super::actions::{amendments, backdate_if_dated, rejected, revision};
use super::input::{Correction, Input, LateBill, SetupChange, Tenancy};
use crate::plan::lease::{self, LeasePlanner, LeasePricing};
use crate::plan::{Plan, Refusal, demand, derive, reading, shared_energy};
use crate::readings::Converted;
use crate::readings::demand::{DemandRegister, Status};
use crate::records::{LedgerRecords, LogInputs, registry_of};
use crate::{Park, Records as _, review};

/// The current and pending registrations, which a closed month's copy may lack.
#[derive(Debug, Clone, Default)]
pub(super) struct Context {
    pub(super) participants: Vec<Participant>,
    pub(super) points: Vec<Point>,
    pub(super) meters: BTreeMap<MeterId, (Meter, Ratio, MeterSetup)>,
    /// The current registry, for the data that is stored in records and not in the ledger's state.
    pub(super) registry: Option<Registry>,
}

impl Context {
    pub(super) fn of(park: Park<'_>, pending: &[Action]) -> Context {
        let registry = park.registry;
        let meter = |row: &Meter| {
            let installed = park.installed(row.id)?;
            Some((
                row.id,
                (
                    row.clone(),
                    installed.ratio(row.from),
                    installed.setup(row.from),
                ),
            ))
        };

        let mut context = Context {
            participants: registry.participants.clone(),
            points: registry.points.iter().map(|it| it.point.clone()).collect(),
            meters: registry.meters.iter().filter_map(meter).collect(),
            registry: Some(registry.clone()),
        };

        for action in pending {
            let meter = match action.backdated().unwrap_or_else(|| action.clone()) {
                Action::InstallMeter {
                    meter,
                    ratio,
                    setup,
                } => Some((meter, ratio, *setup)),
                Action::RegisterMeter(meter) => Some((meter, Ratio::ONE, MeterSetup::default())),
                Action::RegisterParticipant(it) => {
                    context.participants.push(it);
                    None
                }
                Action::RegisterPoint(it) => {
                    context.points.push(it);
                    None
                }
                _ => None,
            };
            context.meters.extend(meter.map(|it| (it.0.id, it)));
        }
        context
    }
}

#[derive(Debug, Clone)]
pub(super) struct WorkingCopy {
    pub(super) rehearsal: Rehearsal,
    pub(super) registry: Registry,
    pub(super) reason: String,
    /// The month that is being corrected.
    pub(super) month: LocalMonth,
    /// The actions that were applied to this copy since the plan was last collected.
    pub(super) plan: Plan,
    /// A closed month before any correction.
    original: Option<Rehearsal>,
}

impl WorkingCopy {
    pub(super) fn new(ledger: &Ledger, month: LocalMonth, reason: &str, context: &Context) -> Self {
        let mut rehearsal = Rehearsal::new(ledger.clone());
        rehearsal.reopen();
        let mut registry = registry_of(rehearsal.ledger(), [].into_iter(), Extent::default());
        context
            .registry
            .iter()
            .for_each(|it| registry.copy_records(it));
        // A copy numbers its new tariffs itself, so a later tariff's formula must not reach them.
        let tariffs = Vec::from_iter(registry.tariffs.iter().map(|it| it.id));
        if let Some(from) = registry.leases().map(|it| it.from) {
            let formulas = &mut registry.start_leases(from).average_prices;
            formulas.retain(|it| tariffs.contains(&it.tariff));
        }
        WorkingCopy {
            rehearsal,
            registry,
            reason: reason.to_owned(),
            month,
            plan: Plan::default(),
            original: None,
        }
    }

    /// The copy of a month that has closed since `locked`.
    pub(super) fn of_closed(
        locked: &Ledger,
        month: LocalMonth,
        reason: &str,
        context: &Context,
    ) -> Self {
        let mut rehearsal = Rehearsal::new(locked.clone());
        rehearsal.reopen_closed();
        WorkingCopy {
            original: Some(rehearsal.clone()),
            rehearsal,
            ..WorkingCopy::new(locked, month, reason, context)
        }
    }

    pub(super) fn state(&self) -> &State {
        self.rehearsal.state()
    }

    pub(super) fn park(&self) -> Park<'_> {
        Park::of(self.rehearsal.ledger(), &self.registry)
    }

    pub(super) fn records(&self) -> LedgerRecords<'_> {
        LedgerRecords::new(self.rehearsal.ledger(), self.park(), LogInputs::none())
    }

    /// Performs actions, backdated where they have a date, and adds them to the plan.
    pub(super) fn perform(
        &mut self,
        actions: impl IntoIterator<Item = Action>,
    ) -> Result<(), Refusal> {
        let count = self.plan.actions.len();
        for action in actions {
            let action = backdate_if_dated(action, &self.reason);
            let month = self.month;
            let role = review::office(&action).unwrap_or(Role::Registrar);
            self.plan.actions.push(action.clone());
            self.rehearsal
                .apply(role, action)
                .map_err(|it| rejected(it, month))?;
        }
        if self.plan.actions.len() > count {
            let performed = &self.plan.actions[count..];
            self.registry =
                crate::records::registry_after(self.rehearsal.ledger(), performed, &self.registry);
        }
        Ok(())
    }

    fn perform_plan(&mut self, mut plan: Plan) -> Result<(), Refusal> {
        self.plan.notes.append(&mut plan.notes);
        self.plan.doubts.append(&mut plan.doubts);
        self.perform(plan.actions)
    }

    /// The point that stands for one of today's in the month of `at`. A corrected tenancy can have
    /// another ID in each copy.
    pub(super) fn point(
        &self,
        id: PointId,
        at: DeliveryInterval,
        context: &Context,
    ) -> Option<&Point> {
        let last = at.last_of_month(self.park().offset());
        let real = context.points.iter().find(|it| it.id == id);
        let billed = self.registry.points.iter().filter(|record| {
            let is_same = real.map_or(record.point.id == id, |real| {
                (real.participant, real.building)
                    == (record.point.participant, record.point.building)
            });
            is_same
                && record.point.from <= last
                && record
                    .until
                    .is_none_or(|end| end > at.max(record.point.from))
        });
        billed.map(|it| &it.point).min_by_key(|it| it.id != id)
    }

    /// An input with the value that this copy has.
    pub(super) fn current(
        &self,
        input: &Input,
        at: DeliveryInterval,
        context: &Context,
    ) -> Option<Input> {
        let &Input::Lease(id, change) = input else {
            return input.current(self.state(), at);
        };
        let point = self.point(id, at, context)?;
        let Input::Lease(_, mut terms) =
            Input::Lease(point.id, change).current(self.state(), at)?
        else {
            return None;
        };
        let tariff = self.registry.lease(point, at.max(point.from)).tariff;
        if let Some(formula) = self.registry.leases()?.average(tariff) {
            terms.pricing = terms
                .pricing
                .and(Some(LeasePricing::Average(formula.uplift_bp)));
        }
        Some(Input::Lease(id, terms))
    }

    /// Corrects the month that starts with `first`, unless its value is right. The values of a file
    /// that `is_partial` leave the recorded ones between them.
    pub(super) fn correct(
        &mut self,
        correction: &Correction,
        is_partial: bool,
        first: DeliveryInterval,
        context: &Context,
    ) -> Result<(), Refusal> {
        let from = first.max(correction.from);
        let state = self.state();
        let mut plan = Plan::default();
        correction.check_rules(state, from)?;

        match &correction.input {
            Input::Lease(id, change) => {
                if let Some(point) = self.point(*id, from, context) {
                    let start = (point, from.max(point.from));
                    LeasePlanner::new(self.park())?.add(start, Some(change), &mut plan)?;
                    plan.notes.clear();
                }
            }
            Input::Tenancy(tenancy) => {
                return self.occupy(tenancy, first, correction.from, context);
            }
            &Input::Handover(meter, id) => {
                plan.actions.extend(self.handover(meter, id, from, context))
            }
            Input::Setup(meter, change) => {
                plan.actions = self.amendment_actions(*meter, change, from)
            }
            Input::Readings(meter, values) => {
                plan = self.revised(*meter, values, is_partial, first)
            }
            &Input::Demand(meter, at, watts) => {
                let milliwatts = correction.demand_milliwatts.unwrap_or(0);
                plan = self.demand(
                    meter,
                    DemandRegister {
                        at,
                        watts,
                        milliwatts,
                    },
                );
            }
            &Input::PointDemand(id, watts) => {
                let point = self.point(id, from, context).map(|it| it.id);
                let point = point.filter(|it| state.billing.demand(self.month, *it) != Some(watts));
                let action = |it| demand::action(it, self.month, watts, &self.reason);
                plan.actions.extend(point.map(action));
            }
            Input::Restart(restart) => plan = self.restarted(restart, first),
            Input::Bill(bill) => plan = self.bill_items(bill),
            _ => plan = correction.plan(state, first, &self.reason)?,
        }

        self.perform_plan(plan)
    }

    fn handover(
        &self,
        meter: MeterId,
        id: PointId,
        from: DeliveryInterval,
        context: &Context,
    ) -> Option<Action> {
        let registry = &self.state().registry;
        let row = registry.meters().get(&meter)?;
        let point = self.point(id, from, context)?;
        let from = from.max(row.from).max(point.from);
        let point = point.id;
        (registry.tenancy().point_of(row, from) != point).then_some(Action::AssignMeter {
            meter,
            point,
            from,
        })
    }

    fn amendment_actions(
        &self,
        meter: MeterId,
        change: &SetupChange,
        from: DeliveryInterval,
    ) -> Vec<Action> {
        let all = |change: &SetupChange| {
            amendments(self.state(), meter, from, &self.reason, |amendment| {
                amendment.rated_w = change.rated_w.unwrap_or(amendment.rated_w);
                let old = &mut amendment.setup;
                let new = change.clone();
                old.asset = new.asset.or(old.asset.take());
                old.periodic = new.periodic.unwrap_or(old.periodic);
                old.profile = new.profile.or(old.profile.take());
                old.windows = new.windows.unwrap_or(std::mem::take(&mut old.windows));
            })
        };
        Some(all(change))
            .filter(|it| *it != all(&SetupChange::default()))
            .unwrap_or_default()
    }

    pub(super) fn revised(
        &self,
        meter: MeterId,
        values: &Converted,
        is_partial: bool,
        first: DeliveryInterval,
    ) -> Plan {
        let state = self.state();
        let mut values = values.clone();
        let mut plan = Plan::default();
        let Some(device) = state.registry.device(meter) else {
            return plan;
        };

        // A meter that was registered late opens with the last reading before its start.
        let opening = device.from.minus(1);
        let earlier = values
            .reads
            .iter()
            .rfind(|it| it.interval <= opening)
            .copied();
        if let Some(read) = earlier.filter(|it| it.interval < opening) {
            values.reads.retain(|it| it.interval > opening);
            if state
                .readings
                .register(meter, opening)
                .is_some_and(|it| it < read.register)
            {
                values.reads.insert(
                    0,
                    BillingRead {
                        interval: opening,
                        ..read
                    },
                );
            }
        }

        let mut keeps_bands = false;
        for read in values.reads.iter_mut().filter(|it| it.bands.is_none()) {
            let mut recorded = state.billing_reads(meter, (read.interval, read.interval));
            read.bands = recorded.next().and_then(|it| it.bands);
            keeps_bands |= read.bands.is_some();
        }

        let ends = values.intervals().min().zip(values.intervals().max());
        if let Some(period) = ends.filter(|_| is_partial) {
            values = with_recorded(values, state, meter, period);
        }
        plan.actions
            .extend(revision(state, meter, &values, first, &self.reason));
        plan.notes
            .extend((keeps_bands && !plan.actions.is_empty()).then(reading::bands_kept));
        plan
    }

    fn demand(&self, meter: MeterId, register: DemandRegister) -> Plan {
        let entries = demand::of_registers([register], meter, self.park(), &self.records());
        let mut plan = Plan::default();
        for entry in entries
            .into_iter()
            .filter(|it| it.demand.month == self.month)
        {
            match (entry.point, entry.demand.status) {
                (Some(point), Status::Entered | Status::Differs) => {
                    plan.actions.push(demand::action(
                        point,
                        self.month,
                        entry.demand.watts,
                        &self.reason,
                    ));
                }
                (_, status) => plan.notes.extend(
                    status
                        .outcome()
                        .err()
                        .map(|cause| entry.demand.describe(&tr!("not entered: {}", cause))),
                ),
            }
        }
        plan
    }

    fn bill_items(&self, late: &LateBill) -> Plan {
        let status = self.records().billing().unwrap_or_default();
        let mut plan = Plan::default();

        let old = crate::utility_bill::items(&status, late.month);
        let lines = GridLines {
            power_factor: late.items[0].unwrap_or(old.power_factor),
            overrun: late.items[1].unwrap_or(old.overrun),
            ..old
        };
        let month = late.month;
        let source = late.bill.reference.clone();
        plan.actions
            .extend((lines != old).then_some(Action::SetGridLines {
                month,
                lines,
                source,
            }));

        if let Some(own) = status
            .months
            .iter()
            .find(|it| it.month == month && late.energy_charge.is_some())
        {
            plan.append(lease::energy_charge(
                own,
                &late.bill,
                old.exports,
                late.energy_charge,
                self.park(),
            ));
        }
        plan
    }

    /// Performs what follows from the month's corrected inputs, such as its average prices.
    pub(super) fn derive(&mut self, before: &Registry) -> Result<(), Refusal> {
        let derived = derive::due_since(Some(before), self.park(), &self.records());
        let own = Vec::from_iter(
            derived
                .into_iter()
                .filter(|it| it.month == Some(self.month)),
        );
        // A closed month keeps the reading rule that it had, whatever the reading day is now.
        let is_rule =
            |it: &Action| matches!(it, Action::Record(record) if record.reading_rule().is_some());
        self.perform(
            derive::plan(&own)
                .actions
                .into_iter()
                .filter(|it| !is_rule(it)),
        )?;
        let months = self.records().billing().unwrap_or_default().months;
        let month = months.iter().find(|it| it.month == self.month);
        if month
            .and_then(|it| lease::unpriced(it, &[], self.park()))
            .is_some()
        {
            self.plan.notes.push(tr!(
                "An average price of {} stays provisional. Enter that utility bill again, with \
                 its charges for energy.",
                self.month
            ));
        }
        Ok(())
    }

    /// Derives a closed month's shared energy again, if its bills had any.
    pub(super) fn share_again(&mut self) -> Result<(), Refusal> {
        let Some(recorded) = self.registry.shared_energy_of(self.month) else {
            return Ok(());
        };
        let books = shared_energy::books_for_correction(recorded, &self.registry);
        let reconcile = |rehearsal: &Rehearsal| {
            let state = rehearsal.state();
            let drafted = rehearsal.clone().draft_through(self.month);
            let reconciled = reconciliation::drafted(&books, state, &drafted.months).pop()?;
            let mut reviewed = draft::review(state, &drafted, Extent::default());
            Some((reviewed.months.pop()?, reconciled))
        };
        let Some((draft, reconciled)) = reconcile(&self.rehearsal) else {
            return Ok(());
        };

        let original = self.original.as_ref().filter(|_| recorded.losses.is_some());
        let before = original.and_then(reconcile).map(|it| it.1);
        let Some(loss_bp) =
            shared_energy::corrected_rate_bp(&draft, &reconciled, before.as_ref(), self.park())
        else {
            return Ok(());
        };
        let from = draft.status.first;
        let old = self.state().registry.billing_terms_at(draft.status.first);
        let terms = BillingTerms { loss_bp, ..old };
        self.perform((terms != old).then_some(Action::SetBillingTerms { from, terms }))
    }

    /// Refuses a change of tenant inside a closed month that no reading divides.
    pub(super) fn check_registers(
        &self,
        tenancy: &Tenancy,
        changed_from: DeliveryInterval,
        (first, last): crate::Period,
    ) -> Result<(), Refusal> {
        let state = self.state();
        let ends = [tenancy.point.from].into_iter().chain(tenancy.until);

        for at in ends.filter(|at| first < *at && changed_from <= *at && *at <= last) {
            let mut meters = tenancy.meters.iter().map(|it| it.0);
            let is_unread = |id: &MeterId| {
                let period = state
                    .registry
                    .device(*id)
                    .and_then(|it| state.meter_period(&it, (first, last)));
                state.billing.is_periodic(*id, at)
                    && period.is_none_or(|it| at <= it.last)
                    && state.readings.register(*id, at.minus(1)).is_none()
                    && state.registry.device(*id).is_some_and(|it| it.from < at)
            };

            if let Some(meter) = meters.find(is_unread) {
                return Err(Refusal::new(
                    tr!(
                        "{0} is closed, and meter {1} has no reading at {2}",
                        self.month,
                        meter,
                        self.park().time(at)
                    ),
                    tr!(
                        "import that reading with wattle reading import --replace, and then \
                         repeat this"
                    ),
                ));
            }
        }
        Ok(())
    }
}

/// Adds the recorded values of a period that a file lacks, because a revision would remove them.
fn with_recorded(
    mut values: Converted,
    state: &State,
    meter: MeterId,
    period: crate::Period,
) -> Converted {
    let stated = std::collections::BTreeSet::from_iter(values.intervals());
    if !values.energies.is_empty() {
        let recorded = state.billing.energies(meter, period);
        values
            .energies
            .extend(recorded.filter(|it| !stated.contains(&it.interval)));
        values.energies.sort_by_key(|it| it.interval);
        return values;
    }
    let reads = BTreeMap::from_iter(
        state
            .billing_reads(meter, period)
            .map(|it| (it.interval, it)),
    );
    let recorded = state
        .readings
        .since(meter, period.0)
        .take_while(|it| it.0 <= period.1);
    for (interval, register) in recorded.filter(|it| !stated.contains(&it.0)) {
        match reads.get(&interval) {
            Some(read) => values.reads.push(*read),
            None => values.registers.push(Reading { interval, register }),
        }
    }
    values.reads.sort_by_key(|it| it.interval);
    values.registers.sort_by_key(|it| it.interval);
    values
}
