//! The registrar's actions that would have fixed an input while its month was open.
//!
//! Version 0.3 recorded these inputs instead of their actions, so checking its corrections calls
//! [`Correction::plan`] again. Its results must not change.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, Revision};
use wattle_formats::registration::{MeterId, Participant, Point, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_state::State;

use super::input::{Correction, Input};
use super::reach::{period_start, ratio_at};
use crate::plan::lease::{LeaseChange, LeasePricing, unused_tariff};
use crate::plan::prices::Prices;
use crate::plan::{Plan, Refusal, demand};
use crate::readings::Converted;

impl Correction {
    /// Before the billing rules, only a ratio can be corrected.
    pub(super) fn check_rules(&self, state: &State, from: DeliveryInterval) -> Result<(), Refusal> {
        if state.rules_at(from).is_billing() || matches!(self.input, Input::Ratio { .. }) {
            Ok(())
        } else {
            Err(under_old_rules())
        }
    }

    /// Plans the month that starts with `first`. It has no actions if the value is already right.
    pub(super) fn plan(
        &self,
        state: &State,
        first: DeliveryInterval,
        reason: &str,
    ) -> Result<Plan, Refusal> {
        let from = first.max(self.from);
        let mut plan = Plan::default();
        if self.input.current(state, from).as_ref() == Some(&self.input) {
            return Ok(plan);
        }

        self.check_rules(state, from)?;
        let actions = match &self.input {
            &Input::Ratio { meter, ratio } => {
                plan.actions = new_ratio(state, meter, ratio, from, reason)?;
                if !self.keeps_demand {
                    rescale_demand(state, meter, ratio, from, reason, &mut plan);
                }
                return Ok(plan);
            }
            Input::Readings(meter, values) => {
                Vec::from_iter(revision(state, *meter, values, first, reason))
            }
            Input::UtilityBill(_)
            | Input::Tenancy(_)
            | Input::Handover(..)
            | Input::Setup(..)
            | Input::Demand(..)
            | Input::PointDemand(..)
            | Input::Restart(_)
            | Input::Bill(_)
            | Input::Several(_)
            | Input::Actions(_) => Vec::new(),
            Input::Tariff(id, prices) => vec![Prices::Tariff(*id, prices.clone()).action(from)],
            Input::CalendarTariff(id, prices) => {
                vec![Prices::CalendarTariff(*id, prices.clone()).action(from)]
            }
            Input::DemandPrice { price } => {
                let terms = state.months.terms_at(from).copied();
                Vec::from_iter(terms.map(|mut terms| {
                    terms.prices.demand = *price;
                    Prices::Monthly(terms).action(from)
                }))
            }
            Input::Parent(meter, parent) => {
                let wrong = state.billing.setup(*meter, from).and_then(|it| it.parent);
                amendments(state, *meter, from, reason, |amendment| {
                    if amendment.setup.parent == wrong {
                        amendment.setup.parent = *parent;
                    }
                })
            }
            Input::Lease(point, change) => lease(state, *point, change, from),
            Input::MoveOut(point, next) => {
                if self.from >= first && state.registry.tenancy().has_ended(*point, from.minus(1)) {
                    return Err(Refusal::new(
                        tr!("the recorded move-out is earlier than that"),
                        tr!(
                            "enter the right date in the tenant list's until column, and import \
                             it again"
                        ),
                    ));
                }
                move_out(state, *point, next.as_ref(), from)
            }
        };

        plan.actions = actions
            .into_iter()
            .map(|it| backdate_if_dated(it, reason))
            .collect();
        Ok(plan)
    }
}

pub(super) fn backdate_if_dated(action: Action, reason: &str) -> Action {
    match action.effective_from() {
        Some(_) => action.backdate(reason),
        None => action,
    }
}

pub(super) fn under_old_rules() -> Refusal {
    Refusal::new(
        tr!("this correction cannot be calculated for a month before the billing rules"),
        tr!("start it later, and settle that month with wattle billing note issue"),
    )
}

pub(super) fn rejected(rejection: Rejection, month: LocalMonth) -> Refusal {
    Refusal::from(rejection).with_remedy(match rejection {
        Rejection::DemandInvalid => tr!(
            "check the connection rating. When correcting a ratio, add --keep-demand if the \
             entered demand was right"
        ),
        _ => tr!(
            "check the corrected values for {}, or settle it with wattle billing note issue",
            month
        ),
    })
}

fn new_ratio(
    state: &State,
    meter: MeterId,
    ratio: Ratio,
    from: DeliveryInterval,
    reason: &str,
) -> Result<Vec<Action>, Refusal> {
    let Some(device) = state.registry.device(meter) else {
        return Ok(Vec::new());
    };
    let from = from.max(device.from);
    if !state.rules_at(from).is_billing() {
        let register = state
            .readings
            .register(meter, from.minus(1))
            .ok_or_else(under_old_rules)?;
        return Ok(vec![Action::SetRatio {
            meter,
            from,
            register,
            ratio,
        }]);
    }
    let wrong = ratio_at(state, meter, from);
    Ok(amendments(state, meter, from, reason, |amendment| {
        if Some(amendment.ratio) == wrong {
            amendment.ratio = ratio;
        }
    }))
}

/// An amendment discards later setups, so each is changed and entered again.
pub(super) fn amendments(
    state: &State,
    meter: MeterId,
    from: DeliveryInterval,
    reason: &str,
    change: impl Fn(&mut Amendment),
) -> Vec<Action> {
    let Some(device) = state.registry.device(meter) else {
        return Vec::new();
    };
    let from = from.max(device.from);
    let later = state
        .billing
        .setups(meter)
        .map(|(at, _)| at)
        .filter(|at| *at > from);
    let amend = |from| {
        let mut amendment = Amendment {
            meter,
            from,
            ratio: ratio_at(state, meter, from).unwrap_or(Ratio::ONE),
            rated_w: device.rated_w,
            setup: state
                .billing
                .setup(meter, from)
                .cloned()
                .unwrap_or_default(),
            reason: reason.to_owned(),
        };
        change(&mut amendment);
        Action::AmendMeter(Box::new(amendment))
    };
    [from].into_iter().chain(later).map(amend).collect()
}

/// An entered demand is its register times the ratio at the month's end. An amendment reaches all
/// unclosed months, but only the first counts in the recalculation of a closed one.
fn rescale_demand(
    state: &State,
    meter: MeterId,
    right: Ratio,
    mut from: DeliveryInterval,
    reason: &str,
    plan: &mut Plan,
) {
    let registry = &state.registry;
    let now = DeliveryInterval::containing(state.clock().time);
    let offset = registry.utc_offset_minutes();
    let tenancy = registry.tenancy();
    let row = registry
        .meters()
        .get(&meter)
        .filter(|row| !row.kind.is_credit());
    let Some((row, wrong)) = row.zip(ratio_at(state, meter, from)) else {
        return;
    };

    while from <= now {
        let month = LocalMonth::of(from, offset);
        let last = from.last_of_month(offset);
        let point = tenancy.point_of(row, last);
        let entered = state.billing.demand(month, point);
        if let Some(watts) = entered.filter(|_| ratio_at(state, meter, last) == Some(wrong)) {
            let is_shared = registry.meters().iter().any(|(id, other)| {
                *id != meter && !other.kind.is_credit() && tenancy.point_of(other, last) == point
            });
            if is_shared {
                plan.notes.push(demand::not_rescaled(point, month))
            } else {
                let watts = demand::rescaled(watts, wrong, right);
                plan.actions
                    .push(demand::action(point, month, watts, reason));
            }
        }
        from = last.next();
    }
}

fn lease(state: &State, id: PointId, change: &LeaseChange, from: DeliveryInterval) -> Vec<Action> {
    let registry = &state.registry;
    let offset = state.registry.utc_offset_minutes();
    let is_billed = |point: &&Point| {
        point.from <= from.last_of_month(offset) && !registry.tenancy().has_ended(id, from)
    };
    let Some(point) = registry.points().get(&id).filter(is_billed) else {
        return Vec::new();
    };

    let from = from.max(point.from);
    let by_day = registry.calendars().tariffs().iter().map(|(key, _)| key.0);
    let own = unused_tariff(
        registry
            .tariffs()
            .iter()
            .map(|(key, _)| key.0)
            .chain(by_day),
    );
    let capacity = state
        .months
        .capacity()
        .prices()
        .rfind(|(at, _)| **at <= from);
    let shares_capacity = capacity.is_some_and(|(_, prices)| prices.is_some());
    let lease = Some(change.applied(registry.lease_of(point, from), own, shares_capacity));

    let tariff = match change.pricing {
        Some(LeasePricing::Fixed(price)) => {
            Some(Prices::Tariff(own, Tariff::uniform(price)).action(from))
        }
        _ => None,
    };
    tariff
        .into_iter()
        .chain([Action::SetLease {
            point: id,
            from,
            lease,
        }])
        .collect()
}

/// A point cannot start earlier than it was registered, so the next tenant gets another one, which
/// lasts until any handover that is already recorded.
fn move_out(
    state: &State,
    id: PointId,
    next: Option<&Participant>,
    from: DeliveryInterval,
) -> Vec<Action> {
    let registry = &state.registry;
    let tenancy = state.registry.tenancy();
    let Some(old) = registry.points().get(&id) else {
        return Vec::new();
    };

    let mut actions = Vec::new();
    if !tenancy.has_ended(id, from) {
        actions.push(Action::EndPoint { point: id, from });
    }

    let meters = registry.meters().iter().map(|(_, meter)| meter);
    let meters: Vec<_> = meters
        .filter(|it| it.from <= from && tenancy.point_of(it, from) == id)
        .collect();
    let Some(next) = next.filter(|_| !meters.is_empty()) else {
        return actions;
    };
    if !registry.participants().contains(&next.id) {
        actions.push(Action::RegisterParticipant(next.clone()));
    }

    let own = registry
        .points()
        .iter()
        .map(|(_, point)| point)
        .filter(|point| {
            (point.participant, point.building) == (next.id, old.building)
                && !tenancy.has_ended(point.id, from)
        });
    let handovers = meters.iter().flat_map(|meter| tenancy.points_of(meter));
    let handover = handovers.filter(|(at, _)| *at > from).min();
    let is_vacant = |point: &&Point| {
        let mut all = registry.meters().iter();
        point.from <= from && all.all(|(_, meter)| tenancy.point_of(meter, from) != point.id)
    };
    let vacant = own.into_iter().find(is_vacant);
    let unused = PointId(
        registry
            .points()
            .iter()
            .map(|(id, _)| id.0)
            .max()
            .unwrap_or(0)
            + 1,
    );
    let point = vacant.map_or(unused, |it| it.id);

    if vacant.is_none() {
        let later = handover.and_then(|(_, id)| registry.points().get(&id));
        let later = later.filter(|it| it.participant == next.id);
        let terms = later.unwrap_or(old).clone();
        actions.push(Action::RegisterPoint(Point {
            id: point,
            participant: next.id,
            from,
            ..terms
        }));
        let lease = later.and_then(|it| registry.leases().at(it.id, it.from));
        actions.extend(lease.map(|lease| Action::SetLease {
            point,
            from,
            lease: Some(lease),
        }));
    }

    actions.extend(meters.iter().map(|meter| Action::AssignMeter {
        meter: meter.id,
        point,
        from,
    }));
    let end = handover.filter(|_| vacant.is_none());
    actions.extend(end.map(|(from, _)| Action::EndPoint { point, from }));
    actions
}

/// Replaces the values from the month's opening register on, as far as they were in the past.
pub(super) fn revision(
    state: &State,
    meter: MeterId,
    values: &Converted,
    start: DeliveryInterval,
    reason: &str,
) -> Option<Action> {
    let start = period_start(state, meter, start);
    let open = start..DeliveryInterval::containing(state.clock().time);
    let opening = state
        .readings
        .earlier(meter, start)
        .next()
        .map(|(at, _)| at);

    let mut values = values.clone();
    values
        .registers
        .retain(|item| open.contains(&item.interval) || Some(item.interval) == opening);
    values
        .reads
        .retain(|item| open.contains(&item.interval) || Some(item.interval) == opening);
    values.energies.retain(|item| open.contains(&item.interval));

    let range @ (first, last) = (values.intervals().min()?, values.intervals().max()?);
    let reads: Vec<_> = state.billing_reads(meter, range).collect();
    let energies: Vec<_> = state
        .billing
        .energies(meter, range)
        .filter(|item| item.interval >= start)
        .collect();
    let is_recorded = values
        .totals()
        .all(|(at, total)| state.readings.register(meter, at) == Some(total))
        && values
            .reads
            .iter()
            .all(|read| read.bands.is_none() || reads.contains(read))
        && (values.energies.is_empty() || values.energies == energies);

    // A load curve and the billing reads around it are independent.
    let (reads, energies) = if values.energies.is_empty() {
        (values.reads, energies)
    } else {
        (reads, values.energies)
    };
    let registers = values.registers;
    let reason = reason.to_owned();
    (!is_recorded).then_some(Action::ReviseReadings(Revision {
        meter,
        first,
        last,
        registers,
        reads,
        energies,
        reason,
    }))
}
