//! Whether optimizing under a demand charge is worth its risk.
//!
//! One interval sets a month's demand charge, so a wrong forecast can cost more than weeks of
//! better dispatch gain. That risk pays only at sites where the timer is far from the optimum week
//! after week, and not merely after a change of season.

use wattle_market::interval::DeliveryInterval;

use crate::clock::Timer;
use crate::controller::{History, SEARCH_STEPS};
use crate::optimum::Period;
use crate::prices::yuan_of;
use crate::setpoint::Setpoint;
use crate::site::Site;

const DAY: u64 = DeliveryInterval::PER_DAY;
const WEEK: u64 = DeliveryInterval::PER_WEEK;
/// The timer is followed if it reached this share of the optimum's saving in one of the last four
/// weeks. Chosen on the benchmark's development sites, some of which lost above it.
const TIMER_SHARE: f64 = 0.7;

/// Whether the battery should follow a timer that was fitted at `now`. A timer cannot keep a backup
/// reserve, and without a demand charge, plans already defer to it when in doubt.
pub(crate) fn is_too_small(
    site: &Site,
    history: &History,
    timer: &Timer,
    now: DeliveryInterval,
) -> bool {
    let charge = site.demand_charge.map_or(0.0, yuan_of);
    if charge <= 0.0 || site.reserve.is_some() {
        return false;
    }
    let falls_short = |back: u64| {
        let week = (0..WEEK).map(|later| now.minus(back * WEEK).plus(later));
        let known = week.filter_map(|at| Some((at, history.known(at)?)));
        let (times, intervals): (Vec<_>, Vec<_>) = known.unzip();
        let price = charge * intervals.len() as f64 / (30 * DAY) as f64;
        let period = Period {
            site,
            intervals: &intervals,
            held: site.battery.capacity.0 as f64 / 2.0,
        };
        (intervals.len() >= DAY as usize).then(|| {
            let idle = period.cost(price, |_, _| Setpoint::IDLE);
            let timed = period.cost(price, |index, peak| {
                timer.setpoint(site, history.prices, times[index], peak)
            });
            let best = period.cost_at(period.best_limit(price, SEARCH_STEPS), price);
            idle - timed < TIMER_SHARE * (idle - best)
        })
    };
    let mut weeks = (1..=4).filter_map(falls_short).peekable();
    weeks.peek().is_none() || weeks.any(|falls_short| !falls_short)
}
