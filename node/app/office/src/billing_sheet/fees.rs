//! Finds the fees and prices that an earlier sheet has set, and that end with the next one.

use std::collections::BTreeSet;

use wattle_defaults::park::TARIFF;
use wattle_formats::derived::Backdated;
use wattle_formats::lease::Lease;
use wattle_formats::registration::Point;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::changes::is_sheet_reason;

use crate::plan::derive::tariff_at;
use crate::{Park, Records};

/// Whether a sheet gave a point the fee that it has in an interval. A tenant list's fee is a term
/// of the lease, and stays.
pub(super) fn has_sheet_fee(
    point: &Point,
    at: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> bool {
    let setter = setter(|lease| lease.fee, point, at, park, records);
    setter.is_some_and(|change| is_of_sheet(&change, park))
}

/// Whether a sheet gave a point the price of its own that it has in an interval.
pub(super) fn has_sheet_price(
    point: &Point,
    at: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> bool {
    let lease = park.registry.lease(point, at);
    let is_assigned = lease.tariff != point.tariff;
    if lease.tariff == TARIFF || lease.demand_price == Some(0) && is_assigned {
        return false;
    }

    let since = tariff_at(lease.tariff, at, park.registry).map(|version| version.from);
    let customer = records.customer(point.participant).into_iter();
    let mut prices = customer.flat_map(|customer| customer.invoices.backdated);
    let is_stated = prices.any(|change| {
        change.action == "set_tariff" && Some(change.first) == since && is_of_sheet(&change, park)
    });

    // The first price of a lease's new tariff is reported as a change of that lease.
    let assignment = setter(|lease| Some(lease.tariff), point, at, park, records);
    let assignment = assignment.filter(|change| is_assigned && since <= Some(change.first));
    is_stated || assignment.is_some_and(|change| is_of_sheet(&change, park))
}

fn is_of_sheet(change: &Backdated, park: Park<'_>) -> bool {
    is_sheet_reason(&change.reason, LocalMonth::of(change.first, park.offset()))
}

/// The change that gave a lease that term, unless it was signed in advance and so has no reason.
fn setter<T: PartialEq + Copy>(
    term: fn(&Lease) -> Option<T>,
    point: &Point,
    at: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<Backdated> {
    let leases = park.registry.leases()?;
    let value = term(&park.registry.lease(point, at))?;
    let starts = leases.versions.iter().rev();
    let starts =
        starts.filter_map(|(id, from, _)| (*id == point.id && *from <= at).then_some(*from));
    let since = starts
        .take_while(|from| term(&park.registry.lease(point, *from)) == Some(value))
        .last()?;

    let mut changes = records.customer(point.participant)?.invoices.backdated;
    changes.retain(|change| change.action == "set_lease" && change.point == Some(point.id));
    changes.sort_by_key(|change| change.event);

    // Several changes can have the same start, and each records the lease that it replaces. Going
    // back, the term's own change is the first one of that start whose replaced lease had another.
    let replaced = leases.replaced.iter().rev();
    let mut replaced = replaced.filter_map(|(id, lease)| (*id == point.id).then_some(term(lease)));
    while let Some(change) = changes.pop() {
        let has_predecessor = changes.iter().any(|earlier| earlier.first == change.first);
        let old = has_predecessor.then(|| replaced.next()).flatten();
        if change.first != since || old == Some(Some(value)) {
            continue;
        }

        // A record that no earlier change accounts for is of a lease that was signed in advance.
        let starts = BTreeSet::from_iter(changes.iter().map(|other| other.first));
        let left = Vec::from_iter(replaced);
        let was_signed_in_advance = !has_predecessor
            && left.len() > changes.len() - starts.len()
            && left.first() == Some(&Some(value));
        return (!was_signed_in_advance).then_some(change);
    }
    None
}
