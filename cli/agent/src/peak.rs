//! The month's peak demand, on which the demand charge is based.

use std::ops::Range;

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::controller::History;
use crate::series::watt_hours;
use crate::site::{Battery, Site};

/// The lookback period: four weeks.
const QUARTERS: u64 = 4 * DeliveryInterval::PER_WEEK;
/// Bisection steps, which locate the limit within a millionth of the range.
const HALVINGS: usize = 20;

/// The lowest peak that the battery could have held in the four weeks before `now`, had it done
/// nothing else. The timer uses it as its import limit.
#[must_use]
pub(crate) fn attainable(site: &Site, history: &History<'_>, now: DeliveryInterval) -> WattHours {
    let net = |back: u64| history.net(now.minus(back));
    let nets: Vec<f64> = (1..=QUARTERS)
        .rev()
        .map(net)
        .filter(|net| net.is_finite())
        .collect();
    watt_hours(lowest(
        &site.battery,
        &nets,
        site.battery.capacity.0 as f64,
        0.0,
    ))
}

/// The lowest import limit that a battery can hold through a sequence of net loads, all in Wh.
/// The result is at least `floor`.
pub(crate) fn lowest(battery: &Battery, nets: &[f64], initial: f64, floor: f64) -> f64 {
    let power = battery.power();
    let capacity = battery.capacity.0 as f64;
    let holds = |most: f64| {
        let mut held = initial;
        nets.iter().all(|net| {
            let beyond = net - most;
            held = if beyond > 0.0 {
                held - beyond / battery.discharge_efficiency
            } else {
                held + (-beyond).min(power) * battery.charge_efficiency
            };
            held = held.min(capacity);
            beyond <= power && held >= 0.0
        })
    };
    if holds(floor) {
        return floor;
    }
    let highest = nets.iter().copied().fold(0.0, f64::max);
    bisect(floor..highest, HALVINGS, holds).end
}

/// Narrows a range of levels to the point from which `is_above` holds.
pub(crate) fn bisect(
    mut range: Range<f64>,
    steps: usize,
    is_above: impl Fn(f64) -> bool,
) -> Range<f64> {
    for _ in 0..steps {
        match range.start.midpoint(range.end) {
            middle if is_above(middle) => range.end = middle,
            middle => range.start = middle,
        }
    }
    range
}
