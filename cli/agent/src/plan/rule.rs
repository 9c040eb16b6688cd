//! The fallback plan: the battery follows the timer, and flexible loads run as early as possible.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use super::{Draft, FallbackReason, FlexibleLoad, Plan, Reason, Step, exports};
use crate::prices::{Rate, money, yuan};
use crate::series::watt_hours;
use crate::setpoint::Setpoint;
use crate::site::{Flow, Site};

pub(super) fn plan(draft: &Draft, fallback_reason: FallbackReason) -> Plan {
    let Draft {
        site,
        situation,
        rates,
        spans,
        ..
    } = draft;
    let now = situation.load.first();
    let mut bill = 0.0;
    let mut bill_without = 0.0;
    let mut held = (situation.held.0 as f64).clamp(0.0, site.battery.capacity.0 as f64);
    let energies = situation.movable.iter().map(|load| load.energy.0.max(0));
    let mut wanted: Vec<f64> = energies.map(|energy| energy as f64).collect();
    let mut steps = Vec::with_capacity(rates.len());
    for (later, rate) in rates.iter().enumerate() {
        let interval = now.plus(later as u64);
        let movable = situation.movable.iter().zip(&mut wanted);
        let moved: Vec<f64> = movable
            .map(|(load, left)| run(load, left, interval))
            .collect();
        let quarter = situation.sun.and_then(|sun| sun.quarters().get(later));
        let sun = quarter.map_or(0.0, |quarter| quarter.middle);
        let load = situation.load.quarters()[later].middle + moved.iter().sum::<f64>();
        let span = spans.iter().find(|span| later < span.from + span.quarters);
        let kept = watt_hours(span.map_or(0.0, |span| span.reserve));
        let setpoint = situation.clock.setpoint(site, situation.prices, interval);
        let mut setpoint = setpoint.with_reserve(kept);
        // The timer would wait for the cheap hours, and leave a drained battery without a reserve.
        setpoint.fill_up_to = setpoint.fill_up_to.max(kept);
        if situation.full_until.is_some_and(|end| interval < end) {
            setpoint.fill_up_to = site.battery.capacity;
        }
        // The timer knows nothing of the neighbors' demand.
        if situation.sales.is_some() {
            setpoint.sell_down_to = Setpoint::IDLE.sell_down_to;
        }
        let due = draft.due[later];
        if due > 0.0 {
            setpoint.give_down_to = kept;
            exports::deliver(site, &mut setpoint, held, load - sun + due);
        }
        let limit = draft.limit.map(watt_hours);
        setpoint.import_most = setpoint.import_most.into_iter().chain(limit).min();
        let flow = site.follow(&setpoint, held, load, sun);
        let buy = yuan(rate.buy);
        let sell = yuan(rate.sell);
        bill += (buy * flow.bought - sell * flow.sold) / 1e3;
        bill_without += (buy * (load - sun).max(0.0) - sell * (sun - load).max(0.0)) / 1e3;
        let (reason, price) = match situation.deliveries {
            Some(orders) if due > 0.0 && flow.given > 0.0 => {
                (Reason::DeliversOrder, orders.price(interval))
            }
            _ => reason(&flow, held, site, &setpoint, *rate),
        };
        held = flow.held;
        steps.push(Step {
            from: interval,
            quarters: 1,
            charged: watt_hours(flow.charged),
            given: watt_hours(flow.given),
            held: watt_hours(held),
            bought: watt_hours(flow.bought),
            sold: watt_hours(flow.sold),
            moved: moved.into_iter().map(watt_hours).collect(),
            reason,
            price,
            setpoint,
        });
    }
    let exported = steps.iter().map(|it| it.sold.0 as f64);
    Plan {
        shortfalls: exports::shortfalls(situation.deliveries, &steps, exported),
        steps,
        bill: money(bill),
        bill_without: money(bill_without),
        trouble: Some(fallback_reason),
    }
}

/// A flexible load's energy in one interval, which is subtracted from `left`.
fn run(load: &FlexibleLoad, left: &mut f64, interval: DeliveryInterval) -> f64 {
    if interval < load.earliest || load.latest < interval {
        return 0.0;
    }
    let energy = left.min(f64::from(load.power_watts) / 4.0);
    *left -= energy;
    energy
}

fn reason(flow: &Flow, held: f64, site: &Site, setpoint: &Setpoint, rate: Rate) -> (Reason, Price) {
    let is_withheld = held <= setpoint.give_down_to.0 as f64;
    let is_charging = flow.charged > flow.given;
    if is_charging && flow.bought > 0.0 {
        (Reason::FillsInCheapHours, rate.buy)
    } else if is_charging {
        (Reason::StoresSun, rate.sell)
    } else if flow.given > 0.0 && is_withheld {
        (Reason::CutsPeak, rate.buy)
    } else if flow.given > 0.0 {
        (Reason::ServesDearHours, rate.buy)
    } else if held >= site.battery.capacity.0 as f64 {
        (Reason::Full, rate.buy)
    } else if held <= 0.0 {
        (Reason::Empty, rate.buy)
    } else {
        (Reason::WaitsForDearerHours, rate.buy)
    }
}
