//! The flows of a new battery, which the agent runs from forecasts, as `wattle agent run` does.
//!
//! A tenant's battery serves its own point. The landlord's serves the main meter.

use std::error::Error;

use tr::tr;
use wattle_agent::controller::{Controller, History};
use wattle_agent::limits::HORIZON;
use wattle_agent::prelude::{self as agent, Money, Plan, Rate, Series, Site, WattHours};
use wattle_agent::setpoint::Setpoint;
use wattle_market::interval::DeliveryInterval;

use super::investment::Battery;
use super::park::{LANDLORD, Park, Point, Reading};
use super::prices::Prices;
use super::progress::Progress;
use crate::client::failure::{Exit, Failure};

/// How many intervals a plan is followed. Planning in each, as a live agent does, is too slow here.
const PLAN_INTERVALS: u64 = 4 * DeliveryInterval::PER_HOUR;

/// Adds a battery that starts empty, and is idle on the first day, from which it learns.
pub(super) fn add(
    point: &mut Point,
    battery: Battery,
    park: &Park,
    prices: &Prices,
) -> Result<(), Failure> {
    let site = site(battery, point.party, prices)?;
    let (taken, given) = (
        served(point, park, Reading::taken),
        served(point, park, Reading::given),
    );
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
    let mut plan: Option<Plan> = None;
    for (index, at) in park.intervals().enumerate() {
        if prices.days.month(at) != prices.days.month(at.minus(1)) {
            (peak, plan) = (WattHours::ZERO, None);
        }
        // A new peak makes the plan's import limit obsolete.
        let is_current = |setpoint: &Setpoint| {
            let limit = site.demand_charge.and(setpoint.import_most);
            !at.0.is_multiple_of(PLAN_INTERVALS) && limit.is_none_or(|limit| peak <= limit)
        };
        let mut setpoint = plan
            .as_ref()
            .and_then(|it| it.setpoint(at))
            .filter(is_current);
        if setpoint.is_none() && index as u64 >= DeliveryInterval::PER_DAY {
            let outlook = controller.outlook(at).map_err(failure)?;
            let new = Plan::make(&site, &outlook.situation(held, peak)).map_err(failure)?;
            setpoint = plan.insert(new).setpoint(at);
        }
        let (setpoint, net) = (
            setpoint.unwrap_or(Setpoint::IDLE),
            taken[index].0 - given[index].0,
        );
        let flow = site.planned_power(&setpoint, held, 4 * net) / 4;
        held = site.held_after(&setpoint, held, (taken[index], given[index]));
        peak = peak.max(WattHours(net + flow));
        point.readings[index].charge += flow.max(0);
        point.readings[index].discharge -= flow.min(0);
        progress.done(index);
    }
    Ok(())
}

/// Half of the losses fall on the way in.
fn site(battery: Battery, owner: usize, prices: &Prices) -> Result<Site, Failure> {
    let one_way = (f64::from(battery.efficiency_bp) / 1e4).sqrt();
    let mut site = Site::new(agent::Battery {
        capacity: battery.capacity,
        power_watts: battery.power_w,
        charge_efficiency: one_way,
        discharge_efficiency: one_way,
        wear: agent::Price::ZERO,
    });
    let demand = match owner {
        LANDLORD => prices.demand,
        _ => prices.tenant_demand,
    };
    site.demand_charge = (demand.0 > 0).then_some(Money(demand.0 * 1_000));
    site.check().map_err(failure)?;
    Ok(site)
}

/// One direction of the energy behind the meter that the battery serves.
fn served(point: &Point, park: &Park, energy: fn(&Reading) -> i64) -> Vec<WattHours> {
    let is_other = |it: &&Point| (it.party, &it.building) != (point.party, &point.building);
    let others = park.points.iter().filter(is_other);
    let mut sums = vec![WattHours::ZERO; park.len()];
    for served in others.filter(|_| point.party == LANDLORD).chain([point]) {
        for (sum, reading) in sums.iter_mut().zip(&served.readings) {
            sum.0 += energy(reading);
        }
    }
    sums
}

fn failure(error: impl Error) -> Failure {
    Failure::of(Exit::Usage, &error, tr!("check the battery parameters"))
}
