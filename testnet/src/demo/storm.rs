//! Five days of bad weather, with little sun, a failure of the largest inverter and an overnight
//! grid outage.
//!
//! The bundled park's batteries are run by the agent, which keeps a reserve for critical loads. The
//! same days under the fixed dispatch rule serve as a baseline.
//!
//! During the outage there is no sun and all other loads are off. The batteries supply the critical
//! loads in order of priority.

use jiff::civil::{Date, date};
use wattle_agent::clock::Clock;
use wattle_agent::prelude::*;

use crate::harness::datasets::park::{TENANTS, Tenant};
use crate::harness::datasets::simbench::year::{QUARTERS, Year};
use crate::harness::datasets::{self, park, simbench};
use crate::harness::dispatch::Dispatch;
use crate::harness::profile::{MeterKind, PARK_UTC_OFFSET_MINUTES, ParkProfile, first_interval_of};
use crate::harness::replay::ParkPrices;
use crate::table::ruled_table;

/// How many days it lasts.
const DAYS: usize = 5;
/// A Monday in November.
const FIRST_DAY: Date = date(2016, 11, 14);
/// Solar output as a percentage of normal.
const SUN_PER_CENT: i64 = 15;
/// The tenant whose inverter fails, which is the park's largest.
const FAILED_INVERTER_TENANT: &str = "logistics-hall";
/// The grid outage, in intervals from the storm's start: 17:00 on the third day to 01:00.
const OUTAGE_INTERVALS: std::ops::Range<usize> = 2 * 96 + 68..2 * 96 + 100;
/// Critical loads in order of priority, in thousandths of each tenant's load.
const CRITICAL: [(&str, i64); 3] = [
    ("telecom-site", 1_000),
    ("cold-store", 300),
    ("data-centre", 200),
];
/// The park's two batteries together. The smaller one has a sixth of it.
const CAPACITY: WattHours = WattHours(1_800_000);
const POWER_WATTS: u32 = 600_000;
const CHARGE_EFFICIENCY: f64 = 0.9;

/// A critical load, and how long it was supplied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SuppliedLoad {
    /// The tenant's name.
    pub name: &'static str,
    /// Its demand during the outage.
    pub needed: WattHours,
    /// Minutes supplied with the agent.
    pub minutes: u64,
    /// Minutes supplied with the fixed dispatch rule.
    pub minutes_by_rule: u64,
}

/// The storm's profile, and the results for the critical loads.
#[derive(Debug, Clone)]
pub(crate) struct Storm {
    /// The park with the agent.
    pub profile: ParkProfile,
    /// The critical loads, in order of priority.
    pub served: Vec<SuppliedLoad>,
}

/// A tenant's load and generation for the year, with the storm applied.
struct TenantSeries {
    tenant: &'static Tenant,
    load: Vec<i64>,
    sun: Vec<i64>,
}

/// What the batteries do in the storm, in watt-hours at the connection.
#[derive(Clone, Copy, Default)]
struct Flow {
    charge: i64,
    discharge: i64,
}

impl Storm {
    /// Simulates the storm.
    ///
    /// # Errors
    /// If the agent cannot make a plan.
    pub(crate) fn new() -> Result<Storm, Box<dyn std::error::Error>> {
        let year = Year::bundled();
        let begin = (usize::try_from(FIRST_DAY.day_of_year())? - 1) * 96;
        let mut behind: Vec<TenantSeries> = TENANTS
            .iter()
            .map(|tenant| TenantSeries::read(&year, tenant, begin))
            .collect();
        let held = held_by_rule(&behind, begin);
        let by_rule = serve(&behind, begin, held).1;
        let (flows, minutes) = run_agent(&behind, begin)?;
        for one in &mut behind {
            one.switch_off(begin, &minutes);
        }
        let served = CRITICAL.iter().zip(minutes).zip(by_rule);
        let served = served.map(|((critical, minutes), minutes_by_rule)| SuppliedLoad {
            name: critical.0,
            needed: WattHours(minutes.1),
            minutes: minutes.0,
            minutes_by_rule: minutes_by_rule.0,
        });
        Ok(Storm {
            served: served.collect(),
            profile: profile(&behind, begin, &flows),
        })
    }

    /// A table of how long each critical load was supplied.
    #[must_use]
    pub(crate) fn render(&self) -> String {
        let hours = |minutes: u64| format!("{}:{:02}", minutes / 60, minutes % 60);
        let away = hours(OUTAGE_INTERVALS.len() as u64 * 15);
        let mut table = ruled_table(&[
            "Critical load",
            ">Demand, kWh",
            ">With optimizer",
            ">Without",
        ]);
        for one in &self.served {
            let needed = format!("{:.1}", one.needed.0 as f64 / 1e3);
            let [with, without] = [one.minutes, one.minutes_by_rule].map(hours);
            table.row(vec![one.name.to_owned(), needed, with, without]);
        }
        format!(
            "{DAYS} days at {SUN_PER_CENT}% of normal solar output, with an inverter failure at \
             {FAILED_INVERTER_TENANT} and a grid outage of {away} hours.\nCritical loads and hours \
             supplied:\n{table}",
        )
    }
}

impl TenantSeries {
    fn read(year: &Year, tenant: &'static Tenant, begin: usize) -> TenantSeries {
        let column = |scaled: park::Scaled| -> Vec<i64> {
            let values = year.column(scaled.column);
            let values = values.expect("the park names columns of the year");
            let watts = i64::from(scaled.rated_kilowatts) * 1_000;
            let energy = |value: Option<i64>| simbench::energy(value.unwrap_or(0), watts).0;
            values.into_iter().map(energy).collect()
        };
        let mut sun = tenant.pv.map_or(vec![0; QUARTERS], column);
        for value in &mut sun[begin..begin + DAYS * 96] {
            *value = if tenant.name == FAILED_INVERTER_TENANT {
                0
            } else {
                *value * SUN_PER_CENT / 100
            };
        }
        let load = column(tenant.load);
        TenantSeries { tenant, load, sun }
    }

    /// The critical part of the load, in thousandths.
    fn critical(&self) -> i64 {
        let mut named = CRITICAL.iter();
        let named = named.find(|(name, _)| *name == self.tenant.name);
        named.map_or(0, |(_, share)| *share)
    }

    /// Reduces the load during the outage to what the batteries supplied.
    fn switch_off(&mut self, begin: usize, minutes: &[(u64, i64)]) {
        let place = CRITICAL
            .iter()
            .position(|(name, _)| *name == self.tenant.name);
        let served = place.map_or(0, |place| minutes[place].0 / 15);
        let share = self.critical();
        for (later, value) in
            (0..).zip(&mut self.load[begin + OUTAGE_INTERVALS.start..begin + OUTAGE_INTERVALS.end])
        {
            *value = if later < served {
                *value * share / 1_000
            } else {
                0
            };
        }
    }
}

/// The energy in both batteries at the start of the outage, under the fixed dispatch rule.
fn held_by_rule(behind: &[TenantSeries], begin: usize) -> i64 {
    let batteries = behind
        .iter()
        .filter_map(|one| Some((one, one.tenant.battery?)));
    let held = batteries.map(|(one, battery)| {
        let mut dispatch = Dispatch::new(battery);
        for place in begin - 96..begin + OUTAGE_INTERVALS.start {
            let sun = WattHours(one.sun[place]);
            let load = WattHours(one.load[place]);
            dispatch.step(interval(begin, place), sun, load);
        }
        dispatch.held().0
    });
    held.sum()
}

/// Supplies the critical loads from the stored energy. Returns the discharge per interval, and each
/// load's minutes supplied and demand. A load that is shed stays off.
fn serve(behind: &[TenantSeries], begin: usize, mut held: i64) -> (Vec<i64>, Vec<(u64, i64)>) {
    let mut given = vec![0; OUTAGE_INTERVALS.len()];
    let mut minutes = Vec::new();
    for (name, share) in CRITICAL {
        let one = behind.iter().find(|one| one.tenant.name == name);
        let one = one.expect("critical loads are tenants'");
        let mut served = 0;
        let mut needed = 0;
        let mut is_on = true;
        for (given, place) in given
            .iter_mut()
            .zip(begin + OUTAGE_INTERVALS.start..begin + OUTAGE_INTERVALS.end)
        {
            let need = one.load[place] * share / 1_000;
            needed += need;
            is_on = is_on && need <= held && *given + need <= i64::from(POWER_WATTS) / 4;
            if is_on {
                held -= need;
                *given += need;
                served += 15;
            }
        }
        minutes.push((served, needed));
    }
    (given, minutes)
}

/// The battery flows, and each critical load's minutes supplied and demand.
type AgentRun = (Vec<Flow>, Vec<(u64, i64)>);

/// Lets the agent run both batteries as one, for the whole park.
fn run_agent(
    behind: &[TenantSeries],
    begin: usize,
) -> Result<AgentRun, Box<dyn std::error::Error>> {
    let sum = |of: fn(&TenantSeries) -> &Vec<i64>| {
        let energy = |place| Some(WattHours(behind.iter().map(|one| of(one)[place]).sum()));
        Series::new(interval(begin, 0), (0..QUARTERS).map(energy).collect())
    };
    let load = sum(|one| &one.load)?;
    let sun = sum(|one| &one.sun)?;
    let critical: i64 = behind
        .iter()
        .map(|one| one.load[begin - 96..begin].iter().sum::<i64>() * one.critical() / 1_000)
        .sum();
    let yesterday = (begin - 96..begin).filter_map(|place| load.get(interval(begin, place)));
    let yesterday: i64 = yesterday.map(|energy| energy.0).sum();
    let mut site = Site::new(Battery {
        capacity: CAPACITY,
        power_watts: POWER_WATTS,
        charge_efficiency: CHARGE_EFFICIENCY,
        discharge_efficiency: 1.0,
        wear: Price(0),
    });
    site.reserve = Some(Critical::new(critical as f64 / yesterday as f64));
    let days = Days::new(PARK_UTC_OFFSET_MINUTES, Vec::new())?;
    let parks = ParkPrices::bundled();
    let end = interval(begin, begin + (DAYS + 2) * 96);
    let prices = Prices::by(interval(begin, 0), end, |interval| {
        let buy = parks.retail(interval);
        let sell = parks.terms.feed_in;
        Some(Rate { buy, sell })
    })?;
    let clock = Clock::best(&site, &load, Some(&sun), &prices, interval(begin, begin));
    let mut held = WattHours(CAPACITY.0 / 2);
    let mut flows = vec![Flow::default(); DAYS * 96];
    let mut minutes = Vec::new();
    let mut plan: Option<Plan> = None;
    for later in 0..DAYS * 96 {
        let now = interval(begin, begin + later);
        if OUTAGE_INTERVALS.contains(&later) {
            if later == OUTAGE_INTERVALS.start {
                let (given, served) = serve(behind, begin, held.0);
                held.0 -= given.iter().sum::<i64>();
                for (flow, given) in flows[OUTAGE_INTERVALS].iter_mut().zip(given) {
                    flow.discharge = given;
                }
                minutes = served;
            }
            continue;
        }
        if plan.is_none() || later % 4 == 0 {
            let load = Forecast::load(&load, now, &days)?;
            let sun = Forecast::sun(&sun, None, now)?;
            let mut situation = Situation::new(&load, &prices, held);
            situation.sun = Some(&sun);
            situation.clock = clock;
            plan = Some(Plan::make(&site, &situation)?);
        }
        let setpoint = plan.as_ref().and_then(|plan| plan.setpoint(now));
        let setpoint = setpoint.ok_or("the plan ends before the next one is due")?;
        let energies = (load.get(now), sun.get(now));
        let energies = (
            energies.0.unwrap_or_default(),
            energies.1.unwrap_or_default(),
        );
        let then = site.held_after(&setpoint, held, energies);
        flows[later] = match then.0 - held.0 {
            gained @ 0.. => Flow {
                charge: (gained as f64 / CHARGE_EFFICIENCY).round() as i64,
                discharge: 0,
            },
            lost => Flow {
                charge: 0,
                discharge: -lost,
            },
        };
        held = then;
    }
    Ok((flows, minutes))
}

/// The interval at index `place` of the year, given that the storm starts at index `begin`.
fn interval(begin: usize, place: usize) -> DeliveryInterval {
    let first = first_interval_of(FIRST_DAY).expect("the storm is after 1970");
    DeliveryInterval(first.0 + place as u64 - begin as u64)
}

/// The park's meters from the day before on. The smaller battery has a sixth of each flow.
fn profile(behind: &[TenantSeries], begin: usize, flows: &[Flow]) -> ParkProfile {
    let part = |tenant: &Tenant, energy: i64| match tenant.battery {
        Some(battery) if battery.power_watts < POWER_WATTS / 2 => energy / 6,
        Some(_) => energy - energy / 6,
        None => 0,
    };
    let meters = behind.iter().flat_map(|one| {
        let rows = begin - 96..begin + DAYS * 96;
        let energies = |values: &[i64]| values.iter().map(|value| WattHours(*value)).collect();
        let mut kinds = vec![(MeterKind::Load, energies(&one.load[rows.clone()]))];
        if one.tenant.pv.is_some() {
            kinds.push((MeterKind::Pv, energies(&one.sun[rows])));
        }
        if one.tenant.battery.is_some() {
            let of = |flow: fn(&Flow) -> i64| {
                let stormy = flows
                    .iter()
                    .map(|one_flow| part(one.tenant, flow(one_flow)));
                let energies = std::iter::repeat_n(0, 96).chain(stormy);
                energies.map(WattHours).collect()
            };
            kinds.push((MeterKind::Charge, of(|flow| flow.charge)));
            kinds.push((MeterKind::Discharge, of(|flow| flow.discharge)));
        }
        datasets::meters(one.tenant, kinds, interval(begin, begin - 96))
    });
    datasets::profile(meters.collect(), interval(begin, begin), DAYS as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserve_supplies_critical_loads_through_the_outage() {
        let storm = Storm::new().unwrap();
        for one in &storm.served {
            assert_eq!(one.minutes, 8 * 60, "{one:?}");
            assert!(one.minutes_by_rule < 8 * 60, "{one:?}");
        }
        assert!(storm.render().contains("8:00"), "{}", storm.render());
        // Discharge cannot exceed the initial charge plus the energy charged.
        let of = |kind| -> i64 {
            let meters = storm.profile.meters.iter();
            let energies = meters.filter(|meter| meter.meter == kind);
            energies
                .flat_map(|meter| meter.energy.values())
                .map(|energy| energy.0)
                .sum()
        };
        let charged = of(MeterKind::Charge);
        let given = of(MeterKind::Discharge);
        assert!(given > 0);
        assert!(
            given as f64 <= charged as f64 * CHARGE_EFFICIENCY + CAPACITY.0 as f64 / 2.0 + 500.0
        );
        // During the outage, the mill is off and the telecom site is supplied.
        let during = interval(0, OUTAGE_INTERVALS.start + 4);
        let load = |point: usize| storm.profile.meter(TENANTS[point].point, MeterKind::Load);
        assert_eq!(load(0).unwrap().energy[&during], WattHours(0));
        assert!(load(2).unwrap().energy[&during] > WattHours(0));
    }
}
