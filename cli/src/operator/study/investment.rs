//! New equipment at one metering point, and that point's readings with it.

use serde::Serialize;
use tr::tr;
use wattle_market::units::Money;
use wattle_office::plan::Doubt;
use wattle_office::plan::prices::review_cost;

use super::args::InvestmentArgs;
use super::battery::{self, Battery};
use super::finance::Terms;
use super::locality::Locality;
use super::park::{self, COMMON, LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;
use super::solar;
use crate::client::failure::Failure;

/// Assumed prices in CNY per W and per Wh. They divide a joint cost, and price unquoted solar.
pub(super) const SOLAR_PRICE: f64 = 3.0;
const BATTERY_PRICE: f64 = 0.9;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Investment {
    /// An index into the study's parties.
    pub(super) owner: usize,
    pub(super) solar: Option<Plant>,
    pub(super) battery: Option<Battery>,
    pub(super) cost: Money,
    #[serde(flatten)]
    pub(super) terms: Terms,
    /// Whether the battery was left idle, because its meter has no curve.
    pub(super) needs_curve: bool,
    pub(super) backup: Option<Backup>,
}

/// How long the battery alone supplies a critical load, if it can run as an island.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Backup {
    pub(super) critical_w: u32,
    /// Zero if the load exceeds its power.
    pub(super) minutes_when_full: i64,
    pub(super) minutes_at_mean_charge: Option<i64>,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Plant {
    pub(super) power_w: u32,
    pub(super) yield_kwh_per_kw: u16,
    /// The months in which the file has no plant to follow.
    pub(super) modeled_months: usize,
}

impl Investment {
    /// The investment that the arguments describe, if any, and its point.
    pub(super) fn of(
        args: &InvestmentArgs,
        local: &Locality,
        park: &Park,
        prices: &Prices,
    ) -> Result<Option<(Investment, Point)>, Failure> {
        let Some(cost) = args.cost else {
            return Ok(None);
        };
        let mut point = site(args.at.as_deref(), park)?;
        point.added = vec![Reading::default(); park.len()];
        let solar = args.solar.map(|power_w| {
            let plant = solar::new_plant(local.yield_kwh_per_kw, park, prices);
            point
                .added
                .iter_mut()
                .zip(plant.of(power_w))
                .for_each(|(it, energy)| it.generation = energy);
            Plant {
                power_w,
                yield_kwh_per_kw: local.yield_kwh_per_kw,
                modeled_months: plant.modeled_months,
            }
        });
        let battery = args.battery.zip(args.power);
        let battery = battery.map(|(capacity, power_w)| Battery {
            capacity,
            power_w,
            efficiency_bp: args.efficiency,
        });
        let (has_curve, demand) = match point.party {
            LANDLORD => (park.has_curve, prices.demand),
            _ => (point.has_curve(), prices.tenant_demand),
        };
        let mut backup = None;
        if let Some(battery) = battery {
            let served = served(&point, park);
            let dispatch = has_curve
                .then(|| battery::run(battery, &served, demand, park, prices))
                .transpose()?;
            for (reading, flow) in point
                .added
                .iter_mut()
                .zip(dispatch.iter().flat_map(|it| &it.flows))
            {
                (reading.charge, reading.discharge) = (*flow.max(&0), -flow.min(&0));
            }
            let mean_w = 4 * served.iter().map(|it| it.load).sum::<i64>() / park.len() as i64;
            let critical_w = args
                .critical_load
                .unwrap_or((mean_w / 5_000).max(1) as u32 * 1_000);
            backup = Some(Backup {
                critical_w,
                minutes_when_full: battery.minutes(battery.capacity, critical_w),
                minutes_at_mean_charge: dispatch
                    .map(|it| battery.minutes(it.mean_charge, critical_w)),
            });
        }
        let investment = Investment {
            owner: point.party,
            solar,
            battery,
            cost,
            terms: Terms::new(args, battery_share(args)),
            needs_curve: battery.is_some() && !has_curve,
            backup,
        };
        Ok(Some((investment, point)))
    }

    /// The cost spread evenly over the service life, in nano-yuan.
    pub(super) fn annual_cost(&self) -> i128 {
        let spent = i128::from(self.cost.0) * i128::from(10_000 + self.terms.renewal_bp) / 10_000;
        spent / i128::from(self.terms.life_years)
    }
}

/// The part of the cost that is the battery's.
pub(super) fn battery_share(args: &InvestmentArgs) -> f64 {
    let battery = BATTERY_PRICE * args.battery.unwrap_or_default().0 as f64;
    battery / (battery + SOLAR_PRICE * f64::from(args.solar.unwrap_or(0))).max(f64::MIN_POSITIVE)
}

/// The energy behind the meter that a battery at this point serves. The landlord's is the main one.
pub(super) fn served(point: &Point, park: &Park) -> Vec<Reading> {
    let mut sums = Vec::from_iter(point.readings(park.len()));
    let is_other = |it: &&Point| (it.party, &it.building) != (point.party, &point.building);
    for (index, sum) in sums
        .iter_mut()
        .enumerate()
        .filter(|_| point.party == LANDLORD)
    {
        for reading in park
            .points
            .iter()
            .filter(is_other)
            .map(|it| it.reading(index))
        {
            sum.load += reading.taken();
            sum.generation += reading.given();
        }
        sum.load = (sum.load - park.excess.reading(index).load).max(0);
    }
    sums
}

/// Checks the cost against the size of the equipment.
pub(super) fn doubt(args: &InvestmentArgs) -> Option<Doubt> {
    let (solar, battery) = (args.solar.unwrap_or(0), args.battery.unwrap_or_default());
    review_cost(args.cost?, battery.0.saturating_add(solar.into()))
}

/// A copy of the named point. A landlord without any meters gets a new one.
fn site(name: Option<&str>, park: &Park) -> Result<Point, Failure> {
    let name = name.unwrap_or(&park.parties[LANDLORD]);
    let full_name = |point: &Point| format!("{}/{}", park.parties[point.party], point.building);
    let party = park.party(name);
    let is_named = |point: &&Point| match party {
        Some(party) => point.party == party,
        None => full_name(point) == name,
    };
    match park.points.iter().filter(is_named).collect::<Vec<_>>()[..] {
        [point] => Ok(point.clone()),
        [.., common]
            if park.has_main_meter && party == Some(LANDLORD) && common.building == COMMON =>
        {
            Ok(common.clone())
        }
        [] if party == Some(LANDLORD) => Ok(Point {
            building: name.to_owned(),
            ..Point::default()
        }),
        [] => Err(park::unknown(name, &park.parties)),
        ref several => {
            let names: Vec<String> = several.iter().map(|point| full_name(point)).collect();
            Err(Failure::usage(
                tr!("{} has several metering points", name),
                tr!("choose one with --at: {}", names.join(", ")),
            ))
        }
    }
}
