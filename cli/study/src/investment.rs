//! New equipment at one metering point, and that point's readings with it.

use serde::Serialize;
use wattle_market::units::Money;
use wattle_office::plan::Doubt;
use wattle_office::plan::prices::review_cost;

use super::battery::{Battery, Dispatch, Simulation};
use super::connection::{Connection, Peaks, connection_readings};
use super::finance::Terms;
use super::locality::Locality;
use super::park::{self, COMMON, LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;
use super::solar;
use crate::InvestmentRequest;
use crate::StudyError;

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
    pub(super) connection: Connection,
    /// The peaks at that connection with the investment. Null if it has no curve.
    pub(super) peaks: Option<Peaks>,
    /// The new plant's output that a stated connection limit cuts off, in Wh.
    pub(super) annual_curtailed: i128,
}

/// The points whose readings an investment changes.
pub(super) struct Equipment {
    /// The owner's point with the new flows.
    pub(super) point: Point,
    /// The landlord's battery has a point of its own, outside the pool.
    pub(super) main_battery: Option<Point>,
}

impl Equipment {
    /// The flows of all new equipment in an interval.
    pub(super) fn equipment_flows(&self, index: usize) -> Reading {
        let own = self.point.added[index];
        self.main_battery.as_ref().map_or(own, |battery| Reading {
            generation: own.generation,
            ..battery.added[index]
        })
    }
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

/// An investment before its battery is run.
pub(super) struct Proposal {
    pub(super) point: Point,
    pub(super) connection: Connection,
    pub(super) battery: Option<Battery>,
    pub(super) cost: Money,
    solar: Option<Plant>,
    has_curve: bool,
    served: Vec<Reading>,
}

impl Proposal {
    /// The investment that the arguments describe, if any, in the year `park`.
    pub(super) fn of(
        request: &InvestmentRequest,
        local: &Locality,
        measured: &Park,
        park: &Park,
        prices: &Prices,
    ) -> Result<Option<Proposal>, StudyError> {
        let Some(cost) = request.cost else {
            return Ok(None);
        };
        // A plan's equipment gets a point of its own.
        let site = |park| match request.goal {
            Some(_) => Ok(Point::default()),
            None => site(request.at.as_deref(), park),
        };
        let connection = Connection::of(&site(measured)?, request.connection, measured, prices);
        let mut point = site(park)?;
        point.added = vec![Reading::default(); park.len()];
        let solar = request.solar.map(|power_w| {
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
        let has_curve = match point.party {
            LANDLORD => park.has_curve,
            _ => point.has_curve(),
        };
        Ok(Some(Proposal {
            served: connection_readings(&point, park),
            point,
            connection,
            battery: Battery::of(request),
            cost,
            solar,
            has_curve,
        }))
    }

    /// Its battery, if it has one and the owner's meter has a curve.
    pub(super) fn simulation(
        &self,
        park: &Park,
        prices: &Prices,
    ) -> Result<Option<Simulation>, StudyError> {
        let battery = self.battery.filter(|_| self.has_curve);
        battery
            .map(|it| it.behind(&self.connection, &self.served, park, prices))
            .transpose()
    }

    /// The investment and its equipment, given the result of that simulation.
    pub(super) fn build(
        self,
        dispatch: Option<Dispatch>,
        request: &InvestmentRequest,
        park: &Park,
    ) -> (Investment, Equipment) {
        let Proposal {
            mut point,
            connection,
            battery,
            cost,
            solar,
            has_curve,
            served,
        } = self;

        let mut main_battery = battery.filter(|_| point.party == LANDLORD).map(|_| Point {
            added: vec![Reading::default(); park.len()],
            ..Point::default()
        });
        let mut imports = Vec::new();
        let mut curtailed = 0;
        for (index, reading) in served.iter().enumerate() {
            let flow = dispatch.as_ref().map_or(0, |it| it.flows[index]);
            let output = &mut point.added[index].generation;
            let lost = connection.curtailed(reading.net() + flow, *output);
            *output -= lost;
            curtailed += lost;
            imports.push(reading.net() + flow + lost);
            let own = &mut main_battery.as_mut().unwrap_or(&mut point).added[index];
            (own.charge, own.discharge) = (flow.max(0), -flow.min(0));
        }
        let investment = Investment {
            owner: point.party,
            solar,
            battery,
            cost,
            terms: Terms::new(request, battery_share(request)),
            needs_curve: battery.is_some() && !has_curve,
            backup: battery.map(|it| Backup::of(it, dispatch.as_ref(), &served, request)),
            connection,
            peaks: has_curve.then(|| Peaks::of(imports.into_iter())),
            annual_curtailed: park.per_year(curtailed),
        };
        let equipment = Equipment {
            point,
            main_battery,
        };
        (investment, equipment)
    }
}

impl Investment {
    /// The cost spread evenly over the service life, in nano-yuan.
    pub(super) fn annual_cost(&self) -> i128 {
        let spent = i128::from(self.cost.0) * i128::from(10_000 + self.terms.renewal_bp) / 10_000;
        spent / i128::from(self.terms.life_years)
    }
}

impl Backup {
    fn of(
        battery: Battery,
        dispatch: Option<&Dispatch>,
        served: &[Reading],
        request: &InvestmentRequest,
    ) -> Backup {
        let mean_w = 4 * served.iter().map(|it| it.load).sum::<i64>() / served.len() as i64;
        let critical_w = request
            .critical_load
            .unwrap_or((mean_w / 5_000).max(1) as u32 * 1_000);
        Backup {
            critical_w,
            minutes_when_full: battery.minutes(battery.usable_energy(), critical_w),
            minutes_at_mean_charge: dispatch.map(|it| battery.minutes(it.mean_charge, critical_w)),
        }
    }
}

/// The part of a joint cost that is the battery's, at the assumed prices of both.
pub(super) fn battery_share(request: &InvestmentRequest) -> f64 {
    let battery =
        f64::from(request.battery_price) / 1e3 * request.battery.unwrap_or_default().0 as f64;
    let solar = f64::from(request.solar_price) / 1e3 * f64::from(request.solar.unwrap_or(0));
    battery / (battery + solar).max(f64::MIN_POSITIVE)
}

/// Checks the cost against the size of the equipment.
pub fn check_cost(request: &InvestmentRequest) -> Option<Doubt> {
    let solar = request.solar.unwrap_or(0);
    let battery = request.battery.unwrap_or_default();
    review_cost(request.cost?, battery.0.saturating_add(solar.into()))
}

/// A copy of the named point. A landlord without any meters gets a new one.
fn site(name: Option<&str>, park: &Park) -> Result<Point, StudyError> {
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
            let names = several.iter().map(|point| full_name(point)).collect();
            Err(StudyError::SeveralPoints(name.to_owned(), names))
        }
    }
}
