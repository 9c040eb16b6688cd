//! Whether a park's readings are overdue. An estimate alone is no fault: a park that imports
//! files settles every interval on estimates first.

use std::collections::BTreeMap;

use bincode::{Decode, Encode};
use wattle_formats::books::PointRun;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_ordered::{Map, Set};
use wattle_state::State;

/// A point reports live once it was measured in time for this many intervals in a row.
const LIVE_INTERVALS: u64 = DeliveryInterval::PER_DAY / 4;

/// Each point's run of initial settlements without an estimate.
#[derive(Debug, Default, Encode, Decode)]
pub(super) struct Punctuality(BTreeMap<PointId, u64>);

impl Punctuality {
    pub(super) fn read(&mut self, run: &PointRun<'_>) {
        let count = self.0.entry(run.point).or_default();
        if !run.is_adjustment && *count < LIVE_INTERVALS {
            *count = if run.line.actual { *count + 1 } else { 0 };
        }
    }

    /// For each point without hand-read meters, the interval after which its readings are overdue.
    /// A point that does not report live has until its month closes, which is when `open_from`
    /// moves past that month.
    pub(super) fn overdue_after(
        &self,
        state: &State,
        last: DeliveryInterval,
        open_from: Option<DeliveryInterval>,
    ) -> Map<PointId, DeliveryInterval> {
        let registry = &state.registry;
        let point_of = |meter| registry.tenancy().point_of(meter, last);
        let mut overdue = Map::new();
        let mut hand_read = Set::new();
        for (id, meter) in registry.meters().iter() {
            // A sub-meter's estimate also makes its parent's energy an estimate.
            let points = [Some(meter), state.parent_meter(meter, last)]
                .into_iter()
                .flatten();
            if state.billing.is_periodic(*id, last) {
                hand_read.extend(points.map(point_of));
                continue;
            }
            let latest = state.readings.latest(*id).map(|(at, _)| at);
            let latest = latest
                .max(state.billing.latest_energy(*id))
                .unwrap_or(meter.from.minus(1));
            let point = point_of(meter);
            let is_live = self.0.get(&point) == Some(&LIVE_INTERVALS);
            let is_due = is_live || open_from.is_none_or(|from| latest.next() < from);
            let earliest = overdue.entry(point).or_insert(last);
            *earliest = (*earliest).min(if is_due { latest } else { last });
        }
        overdue.retain(|point, _| !hand_read.contains(point));
        overdue
    }
}
