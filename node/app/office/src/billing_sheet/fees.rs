//! Finds the fees that an earlier sheet has set, and that end with the next one.

use std::collections::BTreeSet;

use wattle_formats::derived::Backdated;
use wattle_formats::registration::Point;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::changes::is_sheet_reason;

use crate::{Park, Records};

/// Whether a sheet gave a point the fee that it has in an interval. A tenant list's fee is a term
/// of the lease, and stays.
pub(super) fn has_sheet_fee(
    point: &Point,
    at: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> bool {
    let setter = setter(point, at, park, records);
    setter.is_some_and(|change| {
        is_sheet_reason(&change.reason, LocalMonth::of(change.first, park.offset()))
    })
}

/// The change that gave a point that fee, unless it was signed in advance and so has no reason.
fn setter(
    point: &Point,
    at: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<Backdated> {
    let leases = park.registry.leases()?;
    let fee = park.registry.lease(point, at).fee?;
    let starts = leases.versions.iter().rev();
    let starts =
        starts.filter_map(|(id, from, _)| (*id == point.id && *from <= at).then_some(*from));
    let since = starts
        .take_while(|from| park.registry.lease(point, *from).fee == Some(fee))
        .last()?;

    let mut changes = records.customer(point.participant)?.invoices.backdated;
    changes.retain(|change| change.action == "set_lease" && change.point == Some(point.id));
    changes.sort_by_key(|change| change.event);

    // Several changes can have the same start, and each records the lease that it replaces. Going
    // back, the fee's own change is the first one of that start whose replaced lease had another.
    let replaced = leases.replaced.iter().rev();
    let mut replaced = replaced.filter_map(|(id, lease)| (*id == point.id).then_some(lease.fee));
    while let Some(change) = changes.pop() {
        let has_predecessor = changes.iter().any(|earlier| earlier.first == change.first);
        let old_fee = has_predecessor.then(|| replaced.next()).flatten();
        if change.first != since || old_fee == Some(Some(fee)) {
            continue;
        }

        // A record that no earlier change accounts for is of a lease that was signed in advance.
        let starts = BTreeSet::from_iter(changes.iter().map(|other| other.first));
        let left = Vec::from_iter(replaced);
        let was_signed_in_advance = !has_predecessor
            && left.len() > changes.len() - starts.len()
            && left.first() == Some(&Some(fee));
        return (!was_signed_in_advance).then_some(change);
    }
    None
}
