//! Limits a plan's exports to what neighbors buy, and raises them to what was sold ahead.
//!
//! A setpoint has only charge levels, so this follows the charge that the setpoints lead to.

use super::span::Span;
use super::{Draft, Step};
use crate::delivery::{Deliveries, Shortfall};
use crate::prices::{Rate, yuan};
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::Site;
use wattle_market::units::WattHours;

/// A shortfall below this share of an order is within the error of the load forecast.
const TOLERANCE: f64 = 0.02;

/// The worth of delivering a kWh that was sold, in CNY. It exceeds every other use of stored energy
/// and every cost of charging it, but not the cost of a new peak demand.
pub(super) fn delivery_value(site: &Site, rates: &[Rate]) -> f64 {
    let battery = &site.battery;
    let prices = rates.iter().flat_map(|it| [it.buy, it.sell]);
    let dearest = prices.map(yuan).fold(0.01, f64::max);
    1.1 * dearest / (battery.charge_efficiency * battery.discharge_efficiency) + yuan(battery.wear)
}

/// Adjusts the setpoints of the first spans. Returns what each span then exports.
pub(super) fn adjust(draft: &Draft, setpoints: &mut [Setpoint]) -> Vec<f64> {
    let site = draft.site;
    let mut held = draft.situation.held.0 as f64;

    let adjust_one = |(span, setpoint): (&Span, &mut Setpoint)| {
        if span.due > 0.0 {
            deliver(site, setpoint, held, span.need - span.surplus + span.due);
        } else if draft.situation.sales.is_some() {
            setpoint.limit_sale(site, held, span.servable, span.saleable);
        }

        let quarters = span.quarters as f64;
        let mut exported = 0.0;
        for _ in 0..span.quarters {
            let flow = site.follow(
                setpoint,
                held,
                span.need / quarters,
                span.surplus / quarters,
            );
            held = flow.held;
            exported += flow.sold;
        }
        exported
    };
    draft.spans.iter().zip(setpoints).map(adjust_one).collect()
}

/// Makes a setpoint supply `lacking` Wh for an order, as far as its `give_down_to` allows. If that
/// is negative, the battery may store the solar surplus that the order leaves.
pub(super) fn deliver(site: &Site, setpoint: &mut Setpoint, held: f64, lacking: f64) {
    let battery = &site.battery;
    setpoint.fill_up_to = WattHours::ZERO;
    if lacking > 0.0 {
        let level = watt_hours(held - lacking / battery.discharge_efficiency);
        setpoint.store_up_to = WattHours::ZERO;
        setpoint.sell_down_to = setpoint.give_down_to.max(level);
    } else {
        let level = watt_hours(held - lacking * battery.charge_efficiency);
        setpoint.store_up_to = setpoint.store_up_to.min(level);
        setpoint.sell_down_to = Setpoint::IDLE.sell_down_to;
    }
}

/// What a plan's steps leave undelivered, if each of them exports this much.
pub(super) fn shortfalls(
    deliveries: Option<&Deliveries>,
    steps: &[Step],
    exported: impl IntoIterator<Item = f64>,
) -> Vec<Shortfall> {
    let mut all: Vec<Shortfall> = Vec::new();
    for (step, exported) in steps.iter().zip(exported) {
        let intervals = (0..step.quarters.into()).map(|later| step.from.plus(later));
        let due = intervals.filter_map(|at| Some(deliveries?.due(at).0 as f64));
        let due: f64 = due.sum();
        if due - exported <= TOLERANCE * due {
            continue;
        }

        let missing = watt_hours(due - exported);
        let last = step.from.plus(step.quarters.into()).minus(1);
        match all.last_mut().filter(|it| it.last.next() == step.from) {
            Some(earlier) => {
                earlier.last = last;
                earlier.missing.0 += missing.0;
            }
            None => all.push(Shortfall {
                first: step.from,
                last,
                missing,
            }),
        }
    }
    all
}
