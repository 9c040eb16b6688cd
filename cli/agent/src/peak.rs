//! The month's peak demand, on which the demand charge is based.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::series::{Series, watt_hours};
use crate::site::{Battery, Site};

/// The lookback period: four weeks.
const QUARTERS: u64 = 4 * DeliveryInterval::PER_WEEK;
/// Bisection steps, which locate the limit within a millionth of the range.
const HALVINGS: usize = 20;

/// The lowest peak that the battery could have held in the four weeks before `now`, had it done
/// nothing else. The timer uses it as its import limit.
#[must_use]
pub(crate) fn attainable(
    site: &Site,
    load: &Series,
    sun: Option<&Series>,
    now: DeliveryInterval,
) -> WattHours {
    let net = |back: u64| {
        let interval = now.minus(back);
        load.value(interval) - sun.map_or(0.0, |sun| sun.value(interval))
    };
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
    let mut low = floor;
    let mut high = nets.iter().copied().fold(0.0, f64::max);
    for _ in 0..HALVINGS {
        let middle = (low + high) / 2.0;
        if holds(middle) {
            high = middle;
        } else {
            low = middle;
        }
    }
    high
}
