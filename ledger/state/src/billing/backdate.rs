//! Retroactive changes of prices, terms and tenancy in open months.

use super::corrections::recent;
use super::{LATEST, ensure};
use crate::{Facts, State, clock};
use wattle_formats::derived::{Backdated, BillingFact};
use wattle_formats::event::Action;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalQuarter, Timestamp};
use wattle_market::point::PointId;
use wattle_ordered::Set;

impl State {
    /// Performs the action inside a `Backdate`.
    pub(crate) fn backdate(
        &mut self,
        outer: &Action,
        leaf: u64,
        reason: &str,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.billing.require(LATEST)?;
        self.fairness.check_text(reason)?;
        let action = outer.backdated().ok_or(Rejection::BackdateInvalid)?;
        // Earlier editions cannot decode a lease, and reject it with this code.
        let is_known =
            !matches!(action, Action::SetLease { .. }) || self.registry.leases().from().is_some();
        ensure(is_known, Rejection::BackdateInvalid)?;
        if let Action::SetCalendar(calendar) = &action {
            return self.set_calendar(calendar, leaf, Some(reason), facts);
        }
        let mut first = action.effective_from().ok_or(Rejection::BackdateInvalid)?;
        if let Action::EndPoint { point, .. } = action {
            first = first.min(self.registry.tenancy().end(point).unwrap_or(LATEST));
        }
        self.billing.require(first)?;
        self.billing.check_unlocked(first)?;
        let meters = self.handed_over(&action, first);
        for meter in &meters {
            self.billing.check_unfrozen(*meter, first)?;
        }
        let points = self.backdated_points(&action, first);
        self.with_gates_open(first, |state| state.perform_backdated(&action, leaf))?;
        for meter in meters {
            self.update_rates(meter);
        }
        for point in points {
            self.report_backdated(action.name(), first, point, leaf, reason, facts);
        }
        Ok(())
    }

    /// The meters whose occupant changes.
    fn handed_over(&self, action: &Action, first: DeliveryInterval) -> Vec<MeterId> {
        match action {
            Action::EndPoint { point, .. } => self
                .meters_from(*point, first)
                .iter()
                .map(|meter| meter.id)
                .collect(),
            Action::AssignMeter { meter, .. } => vec![*meter],
            _ => Vec::new(),
        }
    }

    /// The affected points, where `None` stands for the park.
    fn backdated_points(&self, action: &Action, first: DeliveryInterval) -> Set<Option<PointId>> {
        let meters = self.registry.meters();
        let tenancy = self.registry.tenancy();
        let point_of = |meter: Option<MeterId>| Some(tenancy.point_of(meters.get(&meter?)?, first));
        let (point, other) = match action {
            Action::AssignMeter { meter, point, .. } => (*point, point_of(Some(*meter))),
            Action::InstallMeter { meter, setup, .. } => (meter.point, point_of(setup.parent)),
            Action::RegisterMeter(meter) => (meter.point, None),
            Action::RegisterPoint(point) => (point.id, None),
            Action::EndPoint { point, .. }
            | Action::SetContract { point, .. }
            | Action::SetLease { point, .. } => (*point, None),
            _ => return Set::from_iter([None]),
        };
        other.into_iter().chain([point]).map(Some).collect()
    }

    /// Runs a rule as if no gate from `first` on had closed.
    fn with_gates_open<T>(
        &mut self,
        first: DeliveryInterval,
        rule: impl FnOnce(&mut State) -> T,
    ) -> T {
        let actual = self.clock().clone();
        let clock = self.clock_mut();
        (clock.next_gate, clock.time) = (first, Timestamp(0));
        let result = rule(self);
        *self.clock_mut() = actual;
        result
    }

    fn perform_backdated(&mut self, action: &Action, leaf: u64) -> Result<(), Rejection> {
        let clock = clock::row(&self.clock);
        let registry = &mut self.registry;

        match action {
            Action::SetTariff {
                tariff,
                from,
                prices,
            } => registry.set_tariff(clock, *tariff, *from, prices),
            Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            } => registry.set_calendar_tariff(clock, *tariff, *from, prices),
            Action::SetTerms { from, terms } => registry.set_terms(clock, *from, terms),
            Action::RegisterPoint(point) => registry.register_point(clock, point),
            Action::SetSpotTerms { from, terms } => self.set_spot_terms(*from, terms.as_ref()),
            Action::SetMonthClose { from, terms } => self.set_month_terms(*from, terms),
            Action::SetCapacity { from, prices } => self.set_capacity(*from, *prices),
            Action::SetContract { point, from, watts } => self.set_contract(*point, *from, *watts),
            Action::SetLease { point, from, lease } => self.set_lease(*point, *from, *lease),
            Action::SetGridTerms { from, terms } => self.set_grid_terms(*from, terms.as_ref()),
            Action::SetBillingTerms { from, terms } => self.set_billing_terms(*from, *terms),
            Action::RegisterMeter(meter) => self.register_meter(meter, leaf),
            Action::InstallMeter {
                meter,
                ratio,
                setup,
            } => self.install_meter(meter, *ratio, setup, leaf),
            Action::RegisterBoundaryMeter(meter) => self.register_boundary_meter(meter, leaf),
            Action::EndPoint { point, from } => self.end_point(*point, *from, true),
            Action::AssignMeter { meter, point, from } => {
                self.assign_meter(*meter, *point, *from, true)
            }
            _ => Err(Rejection::BackdateInvalid),
        }
    }

    /// A calendar covers a whole year, so it can reprice open intervals even without `Backdate`.
    pub(crate) fn set_calendar(
        &mut self,
        calendar: &Calendar,
        leaf: u64,
        reason: Option<&str>,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        calendar.check().map_err(|_| Rejection::CalendarInvalid)?;

        let offset = self.registry.utc_offset_minutes();
        let next_gate = self.clock().next_gate;
        let open = self.billing.open();
        let is_changed = |at: &DeliveryInterval| {
            LocalQuarter::of(*at, offset).year == i64::from(calendar.year)
                && DayKind::of(*at, offset, Some(calendar))
                    != self.registry.calendars().kind(*at, offset)
        };

        if let Some(last) = self.billing.locked_range().map(|locked| locked.last) {
            // Estimates and true-ups also depend on days before the month.
            let frozen = self
                .billing
                .closings
                .iter()
                .map(|(_, closing)| closing.frozen())
                .fold(last, Ord::max);
            ensure(
                !recent(IntervalRange::new(super::EARLIEST, frozen))
                    .intervals()
                    .any(|at| is_changed(&at)),
                Rejection::MonthLocked,
            )?;
        }
        let first = recent(IntervalRange::new(open, next_gate.minus(1)))
            .intervals()
            .find(is_changed);

        let earliest = reason.map_or(next_gate, |_| next_gate.min(open));
        self.with_gates_open(earliest, |state| {
            state
                .registry
                .set_calendar(clock::row(&state.clock), calendar)
        })?;

        if let Some(first) = first {
            self.report_backdated(
                "set_calendar",
                first,
                None,
                leaf,
                reason.unwrap_or(""),
                facts,
            );
        }
        Ok(())
    }

    pub(super) fn report_backdated(
        &self,
        action: &str,
        first: DeliveryInterval,
        point: Option<PointId>,
        event: u64,
        reason: &str,
        facts: &mut Facts,
    ) {
        if !self.clock().is_gate_open(first) {
            let last = self.clock().next_gate.minus(1).max(first);
            let change = Backdated {
                event,
                action: action.to_owned(),
                first,
                last,
                point,
                reason: reason.to_owned(),
            };
            facts.push((
                point.map(|point| self.point(point).participant),
                BillingFact::Backdated(change).into(),
            ));
        }
    }
}
