//! Keeps the battery full until a given time, so that all of it is there if the grid fails.

use super::Situation;
use crate::peak::bisect;
use crate::site::Site;

/// Under a demand charge, filling is spread over six hours, so that it raises the peak little.
const FILL_QUARTERS: usize = 24;
/// Search steps for the import limit, which locate it within a millionth of the battery's power.
const SEARCH_STEPS: usize = 20;

/// How many of the forecast's quarter hours the battery is kept full.
pub(super) fn quarters(situation: &Situation) -> usize {
    let now = situation.load.first();
    let count = situation.load.quarters().len();
    situation.full_until.map_or(0, |end| {
        end.0.saturating_sub(now.0).min(count as u64) as usize
    })
}

/// Raises the charge to hold at the start of each quarter hour, up to the one that ends the hold.
pub(super) fn raise_reserve(levels: &mut Vec<f64>, site: &Site, situation: &Situation) {
    let quarters = quarters(situation);
    if quarters > 0 {
        levels.resize(situation.load.quarters().len(), 0.0);
        let held = levels.iter_mut().take(quarters + 1);
        held.for_each(|level| *level = site.battery.capacity.0 as f64);
    }
}

/// The lowest import limit, in Wh per interval, under which the battery fills in time. A battery
/// that is kept full shaves no peak, so the limit is at least the expected peak of the load.
pub(super) fn import_limit(site: &Site, situation: &Situation) -> f64 {
    let net = |later: usize| {
        let sun = situation
            .sun
            .map_or(0.0, |sun| sun.quarters()[later].middle);
        situation.load.quarters()[later].middle - sun
    };
    let battery = &site.battery;
    let quarters = quarters(situation);
    let missing = (battery.capacity.0 - situation.held.0) as f64 / battery.charge_efficiency;
    let charged = |limit: f64| -> f64 {
        let room = |later| (limit - net(later)).clamp(0.0, battery.power());
        (0..quarters.min(FILL_QUARTERS)).map(room).sum()
    };
    let peak = (0..quarters).map(net).fold(0.0, f64::max);
    if quarters == 0 || charged(peak) >= missing {
        return peak;
    }
    let is_enough = |limit| charged(limit) >= missing;
    bisect(peak..peak + battery.power(), SEARCH_STEPS, is_enough).end
}
