//! Completes a plan with the amendments that its own tariffs and leases call for.

use wattle_client::api::{RegisteredTariff, Registry};
use wattle_formats::event::Action;
use wattle_formats::metering::Amendment;

use super::{bands, first_unlocked};
use crate::plan::Plan;
use crate::plan::prices::registered;
use crate::{Park, Records};

/// Appends the amendments by which meters follow the plan's hours. A complete plan stays as it is.
pub(crate) fn complete(plan: &mut Plan, park: Park<'_>, records: &dyn Records) {
    let actions = || {
        let all = plan.actions.iter();
        all.map(|action| action.backdated().unwrap_or_else(|| action.clone()))
    };
    let sets_hours = |action: Action| {
        matches!(
            action,
            Action::SetTariff { .. } | Action::SetCalendarTariff { .. } | Action::SetLease { .. }
        )
    };
    if bands::with_windows(park.registry).next().is_none() || !actions().any(sets_hours) {
        return;
    }
    let Some((_, start)) = first_unlocked(park, records) else {
        return;
    };

    let mut registry = park.registry.clone();
    actions().for_each(|action| apply(&action, &mut registry));
    let after = Park {
        registry: &registry,
        ..park
    };

    for derived in bands::amendments(start, after, Some(park.registry)) {
        plan.actions.extend(derived.actions.clone());
        plan.derived.push(derived);
    }
}

/// Changes what decides a meter's hours, as the ledger would.
fn apply(action: &Action, registry: &mut Registry) {
    match action {
        Action::Record(record) => registry.add_record(record),
        Action::AmendMeter(amendment) => amend(amendment, registry),
        &Action::SetLease { point, from, lease } => {
            if let Some(leases) = registry.capacity.as_mut().and_then(|it| it.leases.as_mut()) {
                leases.versions.retain(|it| (it.0, it.1) != (point, from));
                leases.versions.push((point, from, lease));
                leases.versions.sort_by_key(|it| (it.0, it.1));
            }
        }
        other => {
            if let Some(new) = registered(other) {
                let is_replaced = |old: &RegisteredTariff| (old.id, old.from) == (new.id, new.from);
                registry.tariffs.retain(|old| !is_replaced(old));
                registry.tariffs.push(new);
            }
        }
    }
}

fn amend(amendment: &Amendment, registry: &mut Registry) {
    let mut meters = registry.billing.iter_mut().flat_map(|it| &mut it.meters);
    let Some(meter) = meters.find(|it| it.meter == amendment.meter) else {
        return;
    };

    let from = amendment.from;
    meter.rated_w = amendment.rated_w;
    meter.setups.retain(|(start, _)| *start < from);
    meter.setups.push((from, amendment.setup.clone()));

    let later = meter.ratios.partition_point(|(start, _)| *start <= from);
    meter.ratios.insert(later, (from, amendment.ratio));
}
