//! New equipment at one metering point, and that point's readings with it.

use serde::Serialize;
use tr::tr;
use wattle_market::units::{Money, WattHours};
use wattle_office::plan::Doubt;
use wattle_office::plan::prices::review_cost;

use super::args::InvestmentArgs;
use super::park::{self, LANDLORD, Park, Point};
use super::prices::Prices;
use super::{battery, solar};
use crate::client::failure::Failure;

const SOLAR_LIFE_YEARS: u8 = 20;
const BATTERY_LIFE_YEARS: u8 = 10;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Investment {
    /// An index into the study's parties.
    pub(super) owner: usize,
    pub(super) solar: Option<Plant>,
    pub(super) battery: Option<Battery>,
    pub(super) cost: Money,
    pub(super) life_years: u8,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Plant {
    pub(super) power_w: u32,
    pub(super) yield_kwh_per_kw: u16,
    /// The months in which the file has no plant to follow.
    pub(super) modeled_months: usize,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Battery {
    pub(super) capacity: WattHours,
    pub(super) power_w: u32,
    /// The round-trip efficiency, in basis points.
    pub(super) efficiency_bp: u16,
}

impl Investment {
    /// The investment that the arguments describe, if any, and its point.
    pub(super) fn of(
        args: &InvestmentArgs,
        park: &Park,
        prices: &Prices,
    ) -> Result<Option<(Investment, Point)>, Failure> {
        let Some(cost) = args.cost else {
            return Ok(None);
        };
        let mut point = site(args.at.as_deref(), park)?;
        let solar = args.solar.map(|power_w| Plant {
            power_w,
            yield_kwh_per_kw: args.solar_yield,
            modeled_months: solar::add(&mut point, (power_w, args.solar_yield), park, prices),
        });
        let battery = args.battery.zip(args.power);
        let battery = battery.map(|(capacity, power_w)| Battery {
            capacity,
            power_w,
            efficiency_bp: args.efficiency,
        });
        if let Some(battery) = battery {
            battery::add(&mut point, battery, park, prices)?;
        }
        let usual_life = battery.map_or(SOLAR_LIFE_YEARS, |_| BATTERY_LIFE_YEARS);
        let investment = Investment {
            owner: point.party,
            solar,
            battery,
            cost,
            life_years: args.life.unwrap_or(usual_life),
        };
        Ok(Some((investment, point)))
    }

    /// The cost spread evenly over the service life, in nano-yuan.
    pub(super) fn annual_cost(&self) -> i128 {
        i128::from(self.cost.0) / i128::from(self.life_years)
    }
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
        [] if party == Some(LANDLORD) => Ok(Point::empty(LANDLORD, name, park.len())),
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
