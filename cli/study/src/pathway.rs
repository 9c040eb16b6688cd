//! The way to zero carbon: today, three sizes of solar with and without the battery, and the green
//! power that remains to be bought. It covers electricity, at the main meter and per year.

use serde::Serialize;
use wattle_market::interval::LocalQuarter;
use wattle_market::units::{Money, Price};
use wattle_verdict::reports::green::indicator::Figure;
use wattle_words::shown::share;

use super::accounts::Accounts;
use super::battery::{Dispatch, Simulation};
use super::connection::{Connection, connection_readings};
use super::coverage::Coverage;
use super::finance::Terms;
use super::investment::{self, Proposal};
use super::locality::Locality;
use super::park::{LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;
use super::solar::{self, Yield};
use super::utility::{self, Exchange};
use crate::Request;
use crate::StudyError;

#[derive(Debug, Serialize)]
pub(super) struct Pathway {
    /// Today first, and then by rising size.
    pub(super) scenarios: Vec<Scenario>,
    /// Their tonnes add up to today's emissions.
    pub(super) steps: Vec<Step>,
    pub(super) solar_cost_per_kw: i128,
    pub(super) solar_terms: Terms,
    pub(super) battery_cost: i128,
    pub(super) battery_terms: Terms,
    pub(super) green_premium: Price,
}

#[derive(Debug, Serialize)]
pub(super) struct Scenario {
    pub(super) new_solar_w: u32,
    pub(super) has_battery: bool,
    pub(super) bill: i128,
    pub(super) export_revenue: i128,
    /// The grid's energy, which would have to be bought as green power.
    pub(super) imported: i128,
    pub(super) co2_kg: i128,
    /// The share of the park's use that it generates itself. Null, like the indicators, if the
    /// generation of an existing plant is unknown.
    pub(super) green_share_bp: Option<i128>,
    pub(super) indicators: [Figure; 4],
}

#[derive(Debug, Serialize)]
pub(super) struct Step {
    #[serde(flatten)]
    pub(super) kind: StepKind,
    pub(super) removed_kg: i128,
    /// Over its life. That of green power covers the life of solar.
    pub(super) net_present_value: i128,
    /// The same if exports earn nothing.
    pub(super) net_present_value_without_exports: i128,
    /// Only the JSON has it. It is negative if the step pays, and null if it removes nothing.
    cost_per_tonne: Option<i128>,
}

#[derive(Debug, Clone, Copy, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(super) enum StepKind {
    Solar { total_w: u32 },
    Battery,
    GreenPower,
}

/// The year against which new equipment is judged.
pub(super) struct Baseline<'a> {
    pub(super) park: &'a Park,
    /// The files' own period, from which that year is made.
    pub(super) measured: &'a Park,
    pub(super) coverage: Coverage,
    pub(super) accounts: &'a Accounts,
    pub(super) prices: &'a Prices,
    pub(super) local: &'a Locality,
}

/// The sizes of solar that are compared, before the battery is run beside each of them.
pub(super) struct Sizes {
    plant: Yield,
    /// Today's first.
    watts: [u32; 4],
    connection: Connection,
}

impl Sizes {
    pub(super) fn new(
        request: &Request,
        proposed: Option<&Proposal>,
        base: &Baseline<'_>,
    ) -> Sizes {
        let plant = request.investment.solar.filter(|it| *it > 0);
        let middle_w = plant.unwrap_or_else(|| base.usual_size());
        // A tenant's connection limit is not the park's.
        let stated_w = proposed
            .filter(|it| it.point.party == LANDLORD)
            .and_then(|it| it.connection.stated_w);

        Sizes {
            plant: base.new_plant(),
            watts: [0, middle_w / 2, middle_w, middle_w.saturating_mul(2)],
            connection: base.main_connection(stated_w),
        }
    }

    /// The proposed battery at the main meter, beside each size of new solar.
    pub(super) fn simulations(
        &self,
        proposed: Option<&Proposal>,
        base: &Baseline<'_>,
    ) -> Result<Vec<Simulation>, StudyError> {
        let Some(battery) = proposed
            .and_then(|it| it.battery)
            .filter(|_| base.park.has_curve)
        else {
            return Ok(Vec::new());
        };

        let today = connection_readings(&Point::default(), base.park);
        let beside = |watts: &u32| {
            let served = with_plant(&today, self.plant.of(*watts));
            battery.behind(&self.connection, &served, base.park, base.prices)
        };
        self.watts
            .iter()
            .filter(|it| **it > 0)
            .map(beside)
            .collect()
    }

    fn scenarios(&self, dispatches: Vec<Dispatch>, base: &Baseline<'_>) -> Vec<Scenario> {
        let mut dispatches = dispatches.into_iter();
        let mut all = Vec::new();
        for watts in self.watts {
            let outputs = Vec::from_iter(self.plant.of(watts));
            all.push(base.scenario(watts, &outputs, None, &self.connection));
            if watts > 0
                && let Some(dispatch) = dispatches.next()
            {
                all.push(base.scenario(watts, &outputs, Some(&dispatch.flows), &self.connection));
            }
        }
        all
    }
}

/// The readings with a new plant's output.
pub(super) fn with_plant(readings: &[Reading], outputs: impl Iterator<Item = i64>) -> Vec<Reading> {
    let add = |(reading, output): (&Reading, i64)| Reading {
        generation: reading.generation + output,
        ..*reading
    };
    readings.iter().zip(outputs).map(add).collect()
}

/// A step's annual cost per tonne that it removes, if it removes any.
pub(super) fn per_tonne(annual_cost: i128, removed_kg: i128) -> Option<i128> {
    (removed_kg > 0).then(|| 1_000 * annual_cost / removed_kg)
}

impl Pathway {
    /// `dispatches` are the results of the simulations of `sizes`.
    pub(super) fn new(
        request: &Request,
        proposed: Option<&Proposal>,
        sizes: &Sizes,
        dispatches: Vec<Dispatch>,
        base: &Baseline<'_>,
    ) -> Pathway {
        let cost = proposed.map_or(0, |it| i128::from(it.cost.0));
        let plant = request.investment.solar.filter(|it| *it > 0);
        let battery_cost = (cost as f64 * investment::battery_share(&request.investment)) as i128;
        let usual = i128::from(request.investment.solar_price) * i128::from(Money::YUAN.0);
        let mut pathway = Pathway {
            scenarios: sizes.scenarios(dispatches, base),
            steps: Vec::new(),
            solar_cost_per_kw: plant.map_or(usual, |watts| {
                1_000 * (cost - battery_cost) / i128::from(watts)
            }),
            solar_terms: Terms::new(&request.investment, 0.0),
            battery_cost,
            battery_terms: Terms::new(&request.investment, 1.0),
            green_premium: request.green_premium,
        };
        pathway.steps = pathway.steps();
        pathway
    }

    /// Solar grows to the largest size, and the battery comes after it.
    fn steps(&self) -> Vec<Step> {
        let last = &self.scenarios[self.scenarios.len() - 1];
        let stages = Vec::from_iter(
            self.scenarios
                .iter()
                .filter(|it| !it.has_battery || it.new_solar_w == last.new_solar_w),
        );
        let built = stages.iter().zip(&stages[1..]).map(|(before, after)| {
            let added = i128::from(after.new_solar_w - before.new_solar_w);
            let (kind, cost, terms) = if after.has_battery {
                (StepKind::Battery, self.battery_cost, self.battery_terms)
            } else {
                (
                    StepKind::Solar {
                        total_w: after.new_solar_w,
                    },
                    added * self.solar_cost_per_kw / 1_000,
                    self.solar_terms,
                )
            };
            let gain = before.bill - after.bill;
            let export_revenue = after.export_revenue - before.export_revenue;
            let value = |gain| terms.evaluate(cost, gain).net_present_value;
            let removed_kg = before.co2_kg - after.co2_kg;
            let annual_cost = terms.net_annual_cost(terms.evaluate(cost, gain)) as i128;
            Step {
                kind,
                removed_kg,
                cost_per_tonne: per_tonne(annual_cost, removed_kg),
                net_present_value: value(gain),
                net_present_value_without_exports: value(gain - export_revenue),
            }
        });
        let annual_premium = last.imported * i128::from(self.green_premium.0);
        let premium = self.solar_terms.annuity(annual_premium);
        let green_power = Step {
            kind: StepKind::GreenPower,
            removed_kg: last.co2_kg,
            cost_per_tonne: per_tonne(annual_premium, last.co2_kg),
            net_present_value: -premium,
            net_present_value_without_exports: -premium,
        };
        built.chain([green_power]).collect()
    }
}

impl Baseline<'_> {
    /// The plant that generates 30% of what the park imports, to two digits.
    fn usual_size(&self) -> u32 {
        let watts = self.park.per_year(self.accounts.imported()) * 3
            / 10
            / i128::from(self.local.yield_kwh_per_kw);
        let watts = watts.clamp(2_000, 1_000_000_000) as u32;
        watts - watts % 10_u32.pow(watts.ilog10() - 1).max(2_000)
    }

    /// Today's annual import, and the generation that stays in the park.
    pub(super) fn consumption(&self) -> i128 {
        let exported: i64 = self.accounts.utility.iter().map(|it| it.exported).sum();
        let own = (self.accounts.energy().generated - exported).max(0);
        self.park.per_year(self.accounts.imported()) + self.park.per_year(own)
    }

    pub(super) fn new_plant(&self) -> Yield {
        solar::new_plant(self.local.yield_kwh_per_kw, self.park, self.prices)
    }

    pub(super) fn main_connection(&self, stated_w: Option<u32>) -> Connection {
        Connection::of(&Point::default(), stated_w, self.measured, self.prices)
    }

    /// The year with a new plant's `outputs` and a battery's `flows` in each interval.
    fn scenario(
        &self,
        new_solar_w: u32,
        outputs: &[i64],
        flows: Option<&[i64]>,
        connection: &Connection,
    ) -> Scenario {
        let park = self.park;
        let mut generated = self.accounts.energy().generated;
        let mut exchanges: Vec<Exchange> = self.accounts.exchanges.clone();
        for (index, (exchange, output)) in exchanges.iter_mut().zip(outputs).enumerate() {
            exchange.import += flows.map_or(0, |it| it[index]);
            let output = output - connection.curtailed(exchange.import - output, *output);
            exchange.import -= output;
            exchange.solar += output;
            generated += output;
        }
        let months = utility::months(&exchanges, park, self.prices);
        let imported = park.per_year(months.iter().map(|it| it.imported).sum::<i64>());
        let exported = park.per_year(
            months
                .iter()
                .map(|it| it.exported)
                .sum::<i64>()
                .min(generated),
        );
        let generated = park.per_year(generated);
        let year = LocalQuarter::of(park.period.end, self.prices.offset()).year;
        let used = generated - exported;
        let share = |part, whole| share(part, whole).filter(|_| !self.coverage.has_unmetered_solar);
        let green_share_bp = share(used, used + imported);
        let indicators = [
            ("physical_share", green_share_bp),
            ("self_use_of_use", green_share_bp),
            ("self_use_of_generation", share(used, generated)),
            ("export_of_generation", share(exported, generated)),
        ];
        Scenario {
            new_solar_w,
            has_battery: flows.is_some(),
            bill: park.per_year(months.iter().map(|it| it.bill).sum::<i128>()),
            export_revenue: park.per_year(months.iter().map(|it| it.export_revenue).sum::<i128>()),
            imported,
            co2_kg: self.local.kilograms(imported),
            green_share_bp,
            indicators: indicators.map(|(name, value)| Figure::new(name, year as u32, value)),
        }
    }
}
