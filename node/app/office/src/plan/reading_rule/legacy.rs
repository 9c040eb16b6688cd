//! Versions 0.4 and 0.5 moved the reading day's readings to the month's end, where they stay.

use wattle_client::api::Registry;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

/// Where a reading was moved, so that an old sheet is still recognized.
pub(super) fn moved_to(
    meter: MeterId,
    taken: DeliveryInterval,
    registry: &Registry,
) -> Option<DeliveryInterval> {
    let mut moves = registry.derived_entries().iter();
    moves
        .rfind(|it| (it.meter, it.read_at) == (meter, Some(taken)))
        .map(|it| it.interval)
}
