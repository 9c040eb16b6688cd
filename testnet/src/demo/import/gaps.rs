//! Estimates for readings that a file lacks: see [`wattle_files::with_estimates`].

use std::ops::Range;

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

use crate::harness::profile::MeterKind;

/// The energy of each interval in `range`, with gaps estimated. `readings` must lie in the range
/// and be sorted by interval.
#[must_use]
pub(crate) fn filled(
    kind: MeterKind,
    readings: &[(DeliveryInterval, i64)],
    range: Range<DeliveryInterval>,
) -> Map<DeliveryInterval, WattHours> {
    let intervals = (range.start.0..).map(DeliveryInterval);
    intervals
        .zip(wattle_files::with_estimates(
            kind.register(),
            readings,
            range,
        ))
        .collect()
}
