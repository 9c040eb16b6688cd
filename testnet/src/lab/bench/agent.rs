//! Compares the battery agent with two simple rules and perfect foresight, at various sites on
//! SimBench's year.
//!
//! Its models were selected on the months before September, and are evaluated on the rest.

mod together;

use std::io::Write;
use std::time::Instant;

use anyhow::{Context as _, Result};
use wattle_agent::prelude::*;
use wattle_market::calendar::{Calendar, CalendarDay, DayKind};
use wattle_market::tariff::CalendarTariff;
use wattle_market::tariff::calendar::PriceRange;

use crate::harness::datasets::simbench::year::{ONE_PER_UNIT, QUARTERS, Year};
use crate::harness::drive::in_parallel;

const HOURS_AHEAD_OF_UTC: u64 = 8;
/// 2016-01-01 00:00 in Shanghai.
const FIRST: DeliveryInterval = DeliveryInterval(1_451_606_400 / 900 - HOURS_AHEAD_OF_UTC * 4);
/// Days of the year on which March, September, and the next year begin.
const MARCH: u64 = 60;
const SEPTEMBER: u64 = 244;
const END: u64 = 366;

/// Columns of the year, each with its rated kilowatts.
type Parts = &'static [(&'static str, i64)];

/// All tenants of the bundled park.
const PARK: Parts = &[
    ("load.G3-M", 1_800),
    ("load.G3-H", 800),
    ("load.BL-H", 150),
    ("load.G1-A", 500),
    ("load.G5-A", 150),
    ("load.G1-B", 500),
    ("load.G2-A", 450),
    ("load.G4-A", 400),
    ("load.G4-H", 350),
    ("load.G3-A", 60),
];
const PARK_SUN: Parts = &[("pv.PV2", 2_200), ("pv.PV5", 2_880), ("pv.PV8", 2_950)];
const MILL: Parts = &[("load.G3-M", 1_800)];
const OFFICES: Parts = &[("load.G1-A", 500)];
const LOGISTICS: Parts = &[("load.G4-A", 400)];
const COLD_STORE: Parts = &[("load.G4-H", 350)];
const DEPOT: Parts = &[("load.G2-A", 450)];

#[derive(Clone, Copy)]
enum Tariff {
    /// Shanghai's prices of October 2026 at 10 kV. Its hours follow the month.
    Shanghai,
    /// Cheap at noon and expensive in the evening.
    Noon,
    /// Hourly wholesale prices that fall with solar output, known a day ahead.
    Spot,
    /// The same prices, known only after delivery and forecast from history until then.
    Afterwards,
}

struct Case {
    name: &'static str,
    load: Parts,
    sun: Parts,
    /// Kilowatt-hours and kilowatts.
    battery: (i64, u32),
    tariff: Tariff,
    /// Share of the load that is critical.
    critical: f64,
}

const BASE: Case = Case {
    name: "park",
    load: PARK,
    sun: PARK_SUN,
    battery: (1_900, 600),
    tariff: Tariff::Shanghai,
    critical: 0.05,
};

const CASES: [Case; 9] = [
    BASE,
    Case {
        name: "park, large battery",
        battery: (8_000, 2_500),
        critical: 0.2,
        ..BASE
    },
    Case {
        name: "mill, some sun",
        load: MILL,
        sun: &[("pv.PV2", 1_000)],
        battery: (1_000, 500),
        critical: 0.1,
        ..BASE
    },
    Case {
        name: "offices, no sun",
        load: OFFICES,
        sun: &[],
        battery: (300, 150),
        critical: 0.2,
        ..BASE
    },
    Case {
        name: "logistics, much sun",
        load: LOGISTICS,
        sun: &[("pv.PV5", 2_400)],
        battery: (1_000, 500),
        critical: 0.3,
        ..BASE
    },
    Case {
        name: "cold store, sun",
        load: COLD_STORE,
        sun: &[("pv.PV8", 700)],
        battery: (400, 100),
        critical: 0.3,
        ..BASE
    },
    Case {
        name: "park, noon tariff",
        tariff: Tariff::Noon,
        ..BASE
    },
    Case {
        name: "park, spot prices",
        tariff: Tariff::Spot,
        ..BASE
    },
    Case {
        name: "park, prices afterwards",
        tariff: Tariff::Afterwards,
        ..BASE
    },
];

fn day(day: u64) -> DeliveryInterval {
    FIRST.plus(day * DeliveryInterval::PER_DAY)
}

fn series(year: &Year, parts: &[(&str, i64)]) -> Result<Series> {
    let mut sum = vec![Some(0); QUARTERS];
    for (name, kilowatts) in parts {
        let column = year.column(name).context("the year has no such column")?;
        for (sum, value) in sum.iter_mut().zip(column) {
            let added = |(sum, value)| sum + value * kilowatts * 250 / ONE_PER_UNIT;
            *sum = sum.zip(value).map(added);
        }
    }
    let energies = sum.into_iter().map(|energy| energy.map(WattHours));
    Ok(Series::new(FIRST, energies.collect())?)
}

/// The German holidays of 2016, which apply to the measured loads.
fn days() -> Result<Days> {
    let holidays = [
        (1, 1),
        (3, 25),
        (3, 28),
        (5, 1),
        (5, 5),
        (5, 16),
        (10, 3),
        (12, 25),
        (12, 26),
    ];
    let calendar = Calendar {
        year: 2016,
        holidays: holidays
            .map(|(month, day)| CalendarDay { month, day })
            .into(),
        worked: Vec::new(),
    };
    Ok(Days::new(HOURS_AHEAD_OF_UTC as i16 * 60, vec![calendar])?)
}

fn prices(tariff: Tariff, days: &Days, sun: &Series) -> Result<Prices> {
    let shanghai = &wattle_defaults::park::tariff().prices;
    let noon = [
        (24, 450),
        (40, 650),
        (60, 250),
        (68, 650),
        (88, 1_050),
        (96, 450),
    ];
    let noon = CalendarTariff {
        months: [[0; 12]; 4],
        days: vec![
            noon.map(|(until_quarter, price)| PriceRange {
                until_quarter,
                price: Price(price * 1_000),
            })
            .into(),
        ],
    };
    let by_hour = [
        300, 280, 270, 270, 290, 340, 450, 560, 600, 560, 500, 460, 440, 430, 440, 480, 560, 680,
        760, 740, 640, 520, 420, 340,
    ];
    let rate = |interval: DeliveryInterval| {
        let kind = days.kind(interval);
        let offset = days.utc_offset_minutes();
        let buy = match tariff {
            Tariff::Shanghai => shanghai.price(interval, offset, kind),
            Tariff::Noon => noon.price(interval, offset, kind),
            Tariff::Spot | Tariff::Afterwards => {
                let hour = (interval.0 / 4 + HOURS_AHEAD_OF_UTC) % 24;
                let sunny = sun.get(interval).map_or(0, |energy| energy.0 / 3);
                let quiet = if kind == DayKind::Workday { 0 } else { 150_000 };
                let market = Price(by_hour[hour as usize] * 1_000 - sunny - quiet);
                let buy = Price(market.0 + 150_000);
                return Some(Rate { buy, sell: market });
            }
        };
        let sell = Price(415_500);
        Some(Rate { buy, sell })
    };
    Ok(Prices::by(FIRST, day(END), rate)?)
}

fn site((kilowatt_hours, kilowatts): (i64, u32)) -> Site {
    Site::new(Battery {
        capacity: WattHours(kilowatt_hours * 1_000),
        power_watts: kilowatts * 1_000,
        charge_efficiency: 0.95,
        discharge_efficiency: 0.95,
        wear: Price(0),
    })
}

fn judge_forecasts(year: &Year, out: &mut dyn Write) -> Result<()> {
    let days = days()?;
    writeln!(
        out,
        "| series | months | nMAE | last week's | yesterday's | pinball | last week's | below 10 % | above 90 % |"
    )?;
    writeln!(out, "|---|---|---|---|---|---|---|---|---|")?;
    for (name, subject, parts) in [
        ("park", Subject::Load, PARK),
        ("mill", Subject::Load, MILL),
        ("offices", Subject::Load, OFFICES),
        ("logistics", Subject::Load, LOGISTICS),
        ("cold store", Subject::Load, COLD_STORE),
        ("depot", Subject::Load, DEPOT),
        ("sun of the park", Subject::Sun, PARK_SUN),
        ("one roof", Subject::Sun, &[("pv.PV8", 1_000)]),
    ] {
        let series = series(year, parts)?;
        for (months, from, until) in [("Mar-Aug", MARCH, SEPTEMBER), ("Sep-Dec", SEPTEMBER, END)] {
            let score = Score::of(subject, &series, &days, day(from)..day(until), 53)?;
            writeln!(
                out,
                "| {name} | {months} | {:.3} | {:.3} | {:.3} | {:.4} | {:.4} | {:.2} | {:.2} |",
                score.error,
                score.error_of_last_week,
                score.error_of_yesterday,
                score.pinball,
                score.pinball_of_last_week,
                score.below_low,
                score.above_high,
            )?;
        }
    }
    Ok(())
}

/// How long forecasts and plans take.
fn time_plans(year: &Year, out: &mut dyn Write) -> Result<()> {
    const PLANS: u64 = 200;
    let days = days()?;
    let load = series(year, PARK)?;
    let sun = series(year, PARK_SUN)?;
    for (name, tariff) in [
        ("Shanghai", Tariff::Shanghai),
        ("spot prices", Tariff::Spot),
    ] {
        let prices = prices(tariff, &days, &sun)?;
        for has_limits in [false, true] {
            let mut site = site((1_900, 600));
            if has_limits {
                site.connection_watts = Some(2_000_000);
                site.demand_charge = Some(Money(40 * Money::YUAN.0));
                site.reserve = Some(Critical::new(0.05));
            }
            let mut forecasts = 0.0;
            let mut plans = 0.0;
            let mut slowest = 0.0_f64;
            for turn in 0..PLANS {
                let now = day(SEPTEMBER).plus(turn * 53);
                let begun = Instant::now();
                let load = Forecast::load(&load, now, &days)?;
                let sun = Forecast::sun(&sun, None, now)?;
                forecasts += begun.elapsed().as_secs_f64() * 1e3 / PLANS as f64;
                let begun = Instant::now();
                let mut situation = Situation::new(&load, &prices, WattHours(900_000));
                situation.sun = Some(&sun);
                Plan::make(&site, &situation)?;
                let took = begun.elapsed().as_secs_f64() * 1e3;
                plans += took / PLANS as f64;
                slowest = slowest.max(took);
            }
            let limits = if has_limits {
                "all limits"
            } else {
                "no limits"
            };
            writeln!(
                out,
                "{name}, {limits}: forecasts {forecasts:.1} ms, plan {plans:.1} ms, at most {slowest:.1} ms"
            )?;
        }
    }
    Ok(())
}

/// Table rows with each month's cost, relative to having no battery.
fn judge_site(year: &Year, case: &Case) -> Result<String> {
    let days = days()?;
    let load = series(year, case.load)?;
    let sun = series(year, case.sun)?;
    let prices = prices(case.tariff, &days, &series(year, PARK_SUN)?)?;
    let expected = Prices::by(day(MARCH), day(END), |interval| {
        // Plans reach two days ahead, so later prices would be unknown when planning.
        let known = interval.minus(2 * DeliveryInterval::PER_DAY);
        let usual = |price: fn(Rate) -> Price| {
            let known = |before| prices.at(before).filter(|_| before < known).map(price);
            expected_price(interval, &days, known)
        };
        let buy = usual(|rate| rate.buy)?;
        let sell = usual(|rate| rate.sell)?;
        Some(Rate { buy, sell })
    })?;
    let bare = site(case.battery);
    let mut test = Backtest::new(&bare, &load, &prices, &days, day(SEPTEMBER)..day(END));
    test.sun = (!case.sun.is_empty()).then_some(&sun);
    test.critical = Some(Critical::new(case.critical));
    // As `wattle agent run` does.
    test.every = 1;
    test.expected = matches!(case.tariff, Tariff::Afterwards).then_some(&expected);
    let nothing = test.run(Strategy::Nothing)?;
    let greedy = test.run(Strategy::Greedy)?;
    let clock = test.run(Strategy::Clock)?;
    let agent = test.run(Strategy::Agent)?;
    let foresight = test.run(Strategy::Foresight)?;
    let mut reserved = bare.clone();
    reserved.reserve = Some(Critical::new(case.critical));
    test.site = &reserved;
    let reserved = test.run(Strategy::Agent)?;

    let mut rows = String::new();
    for (place, month) in nothing.iter().enumerate() {
        let cost = |months: &[Month]| months[place].cost().0 as f64 / 1e9;
        let change =
            |months: &[Month]| (cost(months) - cost(&nothing)) / cost(&nothing).abs() * 100.0;
        let served = |months: &[Month]| {
            months[place]
                .outages
                .map_or(0.0, |outages| outages.share() * 100.0)
        };
        let simple = cost(&greedy).min(cost(&clock));
        let gained = [&agent, &foresight].map(|months| simple - cost(months));
        let [gained, most] = gained;
        rows += &format!(
            "| {} | {} | {:.0} | {:+.2} | {:+.2} | {:+.2} | {:+.2} | {gained:.0} | \
                 {most:.0} | {:.0} | {:+.2} | {:.0} |\n",
            case.name,
            month.month,
            cost(&nothing),
            change(&greedy),
            change(&clock),
            change(&agent),
            change(&foresight),
            served(&agent),
            change(&reserved),
            served(&reserved),
        );
    }
    Ok(rows)
}

/// Evaluates the sites in parallel, and prints them in the order of the list.
fn judge_sites(year: &Year, out: &mut dyn Write) -> Result<()> {
    writeln!(
        out,
        "| site | month | no battery, CNY | greedy, % | clock, % | agent, % | foresight, % | \
         agent beyond the simple rules, CNY | foresight | outages served, % | \
         with reserve, % | served, % |"
    )?;
    writeln!(out, "|---|---|---|---|---|---|---|---|---|---|---|---|")?;
    let judge = |case: &Case| {
        judge_site(year, case).unwrap_or_else(|error| format!("{}: {error}\n", case.name))
    };
    let rows: String = in_parallel(&CASES, judge).concat();
    write!(out, "{rows}")?;
    Ok(())
}

/// What is judged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum AgentBenchmark {
    /// Forecast accuracy compared with the same hour yesterday and last week
    Forecasts,
    /// How long forecasts and plans take
    Time,
    /// Monthly energy costs with a battery at sample sites
    Sites,
    /// Monthly park savings from trading and a battery, against the grid-only baseline
    Together,
}

/// Writes the tables of the named benchmarks, or of all if none is named.
///
/// # Errors
/// If the output cannot be written.
pub fn run(named: &[AgentBenchmark], out: &mut dyn Write) -> Result<()> {
    let year = Year::bundled();
    let asked = |what: AgentBenchmark| named.is_empty() || named.contains(&what);
    if asked(AgentBenchmark::Forecasts) {
        judge_forecasts(&year, out)?;
    }
    if asked(AgentBenchmark::Time) {
        time_plans(&year, out)?;
    }
    if asked(AgentBenchmark::Sites) {
        judge_sites(&year, out)?;
    }
    if asked(AgentBenchmark::Together) {
        together::write_monthly_results(&year, out)?;
    }
    Ok(())
}
