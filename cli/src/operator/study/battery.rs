//! The flows of a new battery, which the agent runs from forecasts, as `wattle agent run` does.
//!
//! A tenant's battery serves its own point. The landlord's serves the main meter.

use std::error::Error;

use serde::Serialize;
use tr::tr;
use wattle_agent::controller::{Controller, History};
use wattle_agent::limits::HORIZON;
use wattle_agent::plan;
use wattle_agent::prelude::{self as agent, Money, Price, Rate, Series, Site, WattHours};
use wattle_agent::setpoint::Setpoint;
use wattle_market::interval::DeliveryInterval;

use super::park::Park;
use super::point::Reading;
use super::prices::Prices;
use super::progress::Progress;
use crate::client::failure::{Exit, Failure};

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Battery {
    pub(super) capacity: WattHours,
    pub(super) power_w: u32,
    /// The round-trip efficiency, in basis points.
    pub(super) efficiency_bp: u16,
}

impl Battery {
    pub(super) fn minutes(self, charge: WattHours, load_w: u32) -> i64 {
        let usable = charge.0 as f64 * (f64::from(self.efficiency_bp) / 1e4).sqrt();
        if load_w > self.power_w {
            0
        } else {
            (60.0 * usable / f64::from(load_w.max(1))).round() as i64
        }
    }
}

/// What a battery does.
pub(super) struct Dispatch {
    /// The energy that it takes in each interval, which is negative while it discharges.
    pub(super) flows: Vec<i64>,
    pub(super) mean_charge: WattHours,
}

/// Runs a battery behind a meter with these readings and this demand price. It starts empty, and is
/// idle on the first day, from which it learns.
pub(super) fn run(
    battery: Battery,
    served: &[Reading],
    demand: Price,
    park: &Park,
    prices: &Prices,
) -> Result<Dispatch, Failure> {
    let site = site(battery, demand)?;
    let [taken, given] = [Reading::taken, Reading::given]
        .map(|energy| Vec::from_iter(served.iter().map(|it| WattHours(energy(it)))));
    let series = |energies: &[WattHours]| {
        let energies = energies.iter().copied().map(Some).collect();
        Series::new(park.period.start, energies).map_err(failure)
    };
    let (load, sun) = (series(&taken)?, series(&given)?);
    let rate = |at| {
        let (buy, sell) = (prices.retail(at), prices.terms.feed_in);
        Some(Rate { buy, sell })
    };
    let end = park.period.end.plus(HORIZON as u64);
    let rates = agent::Prices::by(park.period.start, end, rate).map_err(failure)?;
    let history = History {
        load: &load,
        sun: given.iter().any(|it| it.0 > 0).then_some(&sun),
        weather: None,
        prices: &rates,
        days: &prices.days,
    };
    let mut controller = Controller::new(&site, history);
    let mut progress = Progress::new(Some(tr!("Planning the battery:")), park.len());
    let (mut held, mut peak) = (WattHours::ZERO, WattHours::ZERO);
    let (mut planned, mut flows, mut charge) = (Vec::new().into_iter(), Vec::new(), 0);
    for (index, at) in park.intervals().enumerate() {
        if prices.days.month(at) != prices.days.month(at.minus(1)) {
            (peak, planned) = Default::default();
        }
        // A new peak makes the plan's import limit obsolete.
        let is_current = |setpoint: &Setpoint| {
            let limit = site.demand_charge.and(setpoint.import_most);
            limit.is_none_or(|limit| peak <= limit)
        };
        let mut setpoint = planned.next().filter(is_current);
        if setpoint.is_none() && index as u64 >= DeliveryInterval::PER_DAY {
            let outlook = controller.outlook(at).map_err(failure)?;
            planned = plan::setpoints(&site, &outlook.situation(held, peak))
                .map_err(failure)?
                .into_iter();
            setpoint = planned.next();
        }
        let (setpoint, net) = (
            setpoint.unwrap_or(Setpoint::IDLE),
            taken[index].0 - given[index].0,
        );
        let flow = site.planned_power(&setpoint, held, 4 * net) / 4;
        held = site.held_after(&setpoint, held, (taken[index], given[index]));
        peak = peak.max(WattHours(net + flow));
        flows.push(flow);
        charge += held.0;
        progress.done(index);
    }
    Ok(Dispatch {
        flows,
        mean_charge: WattHours(charge / park.len() as i64),
    })
}

/// Half of the losses fall on the way in.
fn site(battery: Battery, demand: Price) -> Result<Site, Failure> {
    let one_way = (f64::from(battery.efficiency_bp) / 1e4).sqrt();
    let mut site = Site::new(agent::Battery {
        capacity: battery.capacity,
        power_watts: battery.power_w,
        charge_efficiency: one_way,
        discharge_efficiency: one_way,
        wear: Price::ZERO,
    });
    site.demand_charge = (demand.0 > 0).then_some(Money(demand.0 * 1_000));
    site.check().map_err(failure)?;
    Ok(site)
}

fn failure(error: impl Error) -> Failure {
    Failure::of(Exit::Usage, &error, tr!("check the battery parameters"))
}
