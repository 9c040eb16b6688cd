//! Twin weeks of the bundled park, in which the battery operator's agent does and does not sell.
//!
//! The market's own settlement prices every interval, and the agent sees only its own lines.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use jiff::civil::{Date, date};
use wattle_agent::controller::{Controller, History};
use wattle_agent::plan::setpoints;
use wattle_agent::prelude::*;
use wattle_agent::sales::{Demand, Ratings, Sales};
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::{
    ForwardPosition, MeteredEnergy, ParkTerms, PointInput, PointTerms, PoolRule, Settlement, settle,
};

use super::bundled_year;
use crate::harness::profile::{MeterKind, ParkProfile, first_interval_of};
use crate::harness::replay::ParkPrices;

const OPERATOR: PointId = PointId(10);
const CAPACITY: WattHours = WattHours(1_500_000);
const ROUND_TRIP: f64 = 0.9;
const SUNNY: Date = date(2016, 5, 9);
const DARK: Date = date(2016, 12, 5);

/// One week of the park.
struct Week<'a> {
    profile: &'a ParkProfile,
    first: DeliveryInterval,
    terms: ParkTerms,
    /// In CNY per kW and month.
    demand_charge: Option<i64>,
}

/// Every week has the default tariff of the week from Monday, 10 May 2027.
fn retail(at: DeliveryInterval) -> Price {
    static WEEK: LazyLock<Vec<Price>> = LazyLock::new(|| {
        let prices = ParkPrices::bundled();
        let monday = first_interval_of(date(2027, 5, 10)).unwrap();
        let mut week = Vec::from_iter((0..672).map(|it| prices.retail(monday.plus(it))));
        week.rotate_right(monday.0 as usize % 672);
        week
    });
    WEEK[at.0 as usize % 672]
}

impl Week<'_> {
    fn energy(&self, point: PointId, kind: MeterKind, at: DeliveryInterval) -> WattHours {
        let meter = self.profile.meter(point, kind);
        meter
            .and_then(|it| it.energy.get(&at).copied())
            .unwrap_or_default()
    }

    /// Settles an interval in which the operator's battery charges `taken` watt-hours.
    fn settle(&self, at: DeliveryInterval, taken: i64) -> Settlement {
        let terms = PointTerms {
            building: BuildingId(1),
            retail: retail(at),
            enrolled: true,
            ask_limit: Price::ZERO,
            bid_limit: None,
        };
        let input = |point: PointId| {
            let energy = |kind| self.energy(point, kind, at);
            let [charge, discharge] = match point {
                OPERATOR => [taken.max(0), (-taken).max(0)].map(WattHours),
                _ => [MeterKind::Charge, MeterKind::Discharge].map(energy),
            };
            let energy = MeteredEnergy {
                generation: energy(MeterKind::Pv),
                load: energy(MeterKind::Load),
                charge,
                discharge,
                connection: None,
                actual: true,
            };
            let position = ForwardPosition::default();
            (
                point,
                PointInput {
                    terms,
                    position,
                    energy,
                },
            )
        };

        let points = self.profile.points.iter().map(|it| input(it.point));
        let rule = PoolRule::Metered {
            has_one_connection: false,
        };
        let terms = self.terms.with_export_price_cap([terms.retail], false);
        settle(rule, &terms, &points.collect()).unwrap()
    }

    /// The operator's cost in CNY, after a week with an idle battery. `battery` returns an
    /// interval's charge. The week bears a quarter of the demand charge.
    fn cost(&self, mut battery: impl FnMut(DeliveryInterval, &Past) -> i64) -> f64 {
        let mut past = Past::default();
        let mut cost = 0.0;
        for at in (self.first.0 - 672..self.first.0 + 672).map(DeliveryInterval) {
            let taken = if at < self.first {
                0
            } else {
                battery(at, &past)
            };
            let settled = self.settle(at, taken);
            let line = &settled.points[&OPERATOR];
            past.demand
                .extend(Demand::of(line, settled.pool_price.is_some()).map(|it| (at, it)));
            if at >= self.first {
                cost -= line.credit.0 as f64 / 1e9;
                past.peak = past.peak.max(line.need);
            }
        }
        cost + (self.demand_charge.unwrap_or(0) * past.peak.0) as f64 / 1e3
    }

    /// Charges before 06:00, and sells from 18:00 to 21:00.
    fn cost_with_timer(&self) -> f64 {
        self.cost(|at, _| match (at.0 - self.first.0) % 96 / 4 {
            0..6 => (118_000.0 / ROUND_TRIP / 2.0) as i64,
            18..21 => -118_000,
            _ => 0,
        })
    }

    /// The agent plans every hour. The battery starts empty, and its rest has the night's price.
    fn cost_with_agent(&self, trades: bool) -> f64 {
        let series = |kind| {
            let readings = self.profile.meter(OPERATOR, kind).unwrap().energy.iter();
            Series::of_readings(&Vec::from_iter(readings.map(|(at, it)| (*at, *it)))).unwrap()
        };
        let [load, sun] = [MeterKind::Load, MeterKind::Pv].map(series);
        let days = Days::new(480, Vec::new()).unwrap();
        let sell = self.terms.feed_in;
        let rate = |at| {
            Some(Rate {
                buy: retail(at),
                sell,
            })
        };
        let prices = Prices::by(self.first.minus(9 * 672), self.first.plus(2 * 672), rate).unwrap();
        let history = History {
            load: &load,
            sun: Some(&sun),
            weather: None,
            prices: &prices,
            days: &days,
        };

        let one_way = ROUND_TRIP.sqrt();
        let mut site = Site::new(Battery {
            capacity: CAPACITY,
            power_watts: 500_000,
            charge_efficiency: one_way,
            discharge_efficiency: one_way,
            wear: Price::ZERO,
        });
        site.connection_watts = Some(560_000);
        site.demand_charge = self.demand_charge.map(|it| Money(it * Money::YUAN.0));
        let without_sales = site.clone();
        let mut controller = Controller::new(&without_sales, history);
        site.sells_stored = trades;

        let ratings = Ratings::new(1_400_000, Some(5_300_000));
        let stored = ParkTerms {
            feed_in: self.terms.export,
            ..self.terms
        };
        let mut held = WattHours::ZERO;
        let mut planned = Vec::new();
        let cost = self.cost(|at, past| {
            if at.0 % 4 == 0 {
                // An interval is settled an hour after its end.
                let demand = |it: DeliveryInterval| {
                    past.demand.get(&it).copied().filter(|_| it.plus(4) < at)
                };
                let sales = Sales::expect(
                    at,
                    &days,
                    ratings,
                    |it| stored.pool_price(retail(it)),
                    demand,
                );
                let outlook = controller.outlook(at).unwrap();
                let mut situation = outlook.situation(held, past.peak);
                situation.sales = trades.then_some(&sales);
                planned = setpoints(&site, &situation).unwrap();
            }

            let energies = (load.get(at).unwrap(), sun.get(at).unwrap());
            let after = site.held_after(&planned[at.0 as usize % 4], held, energies);
            let gain = (after.0 - std::mem::replace(&mut held, after).0) as f64;
            (if gain > 0.0 {
                gain / one_way
            } else {
                gain * one_way
            }) as i64
        });
        cost - (held.0 * retail(self.first).0) as f64 / 1e9
    }
}

/// What the operator knows from its own settlements.
#[derive(Default)]
struct Past {
    demand: BTreeMap<DeliveryInterval, Demand>,
    peak: WattHours,
}

#[test]
fn selling_stored_energy_never_costs_more_and_earns_most_of_what_a_timer_does() {
    let profile = bundled_year();
    let usual = ParkPrices::bundled().terms;
    let unpaid = ParkTerms {
        export: Price::ZERO,
        ..usual
    };
    for (day, terms, demand_charge) in [
        (SUNNY, usual, None),
        (SUNNY, usual, Some(40)),
        (DARK, usual, None),
        (DARK, usual, Some(40)),
        (SUNNY, unpaid, None),
    ] {
        let first = first_interval_of(day).unwrap();
        let week = Week {
            profile: &profile,
            first,
            terms,
            demand_charge,
        };
        let idle = week.cost(|_, _| 0);
        let timer = week.cost_with_timer();
        let [own, trading] = [false, true].map(|it| week.cost_with_agent(it));

        let gains = [timer, own, trading].map(|it| (idle - it).round());
        println!(
            "{day}, export at {}, demand {demand_charge:?}: {gains:?}",
            terms.export
        );
        assert!(trading <= own + own.abs() / 100.0, "{day}: {gains:?}");
        // The agent raises no peak for a sale, so a timer may beat it under a demand charge.
        assert!(
            demand_charge.is_some() || gains[2] >= 0.8 * gains[0],
            "{day}: {gains:?}"
        );
    }
}
