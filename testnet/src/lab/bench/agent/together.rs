//! The bundled park's energy cost without trading, with trading, and with a battery as well.

use std::io::Write;

use anyhow::Result;
use wattle_agent::prelude::*;

use super::{Backtest, END, PARK, PARK_SUN, Tariff, day, days, prices, series, site};
use crate::harness::datasets::park::TENANTS;
use crate::harness::datasets::simbench::year::Year;

/// January is used only for training.
const LEARNS_DAYS: u64 = 31;

/// Costs by month, in yuan.
type Costs = Vec<f64>;

/// Writes a row for each month, and a total. Trades are internal to the park, so together the
/// tenants pay what a single owner of all their meters would.
pub(super) fn write_monthly_results(year: &Year, out: &mut dyn Write) -> Result<()> {
    let days = days()?;
    let load = series(year, PARK)?;
    let sun = series(year, PARK_SUN)?;
    let prices = prices(Tariff::Shanghai, &days, &sun)?;
    let site = site((1_900, 600));
    let costs = |load: &Series, sun: Option<&Series>, strategy| -> Result<Costs> {
        let stretch = day(LEARNS_DAYS)..day(END);
        let mut test = Backtest::new(&site, load, &prices, &days, stretch);
        test.sun = sun;
        test.every = 1;
        let months = test.run(strategy)?;
        Ok(months
            .iter()
            .map(|month| month.cost().0 as f64 / 1e9)
            .collect())
    };
    let mut alone: Costs = Vec::new();
    for tenant in &TENANTS {
        let used = series(
            year,
            &[(tenant.load.column, tenant.load.rated_kilowatts.into())],
        )?;
        let roof = tenant.pv.map(|pv| [(pv.column, pv.rated_kilowatts.into())]);
        let roof = roof.map(|roof| series(year, &roof)).transpose()?;
        let own = costs(&used, roof.as_ref(), Strategy::Nothing)?;
        alone.resize(own.len(), 0.0);
        alone.iter_mut().zip(own).for_each(|(sum, own)| *sum += own);
    }
    let ways = [
        Strategy::Nothing,
        Strategy::Clock,
        Strategy::Agent,
        Strategy::Foresight,
    ];
    let ways = ways.map(|strategy| costs(&load, Some(&sun), strategy));
    let ways: Vec<Costs> = ways.into_iter().collect::<Result<_>>()?;
    writeln!(
        out,
        "| month | each alone with the grid, CNY | trading, % | and a clock, % | and the agent, % | \
         and foresight, % |\n|---|---|---|---|---|---|"
    )?;
    let mut row = |name: &str, of: &dyn Fn(&Costs) -> f64| {
        let alone = of(&alone);
        write!(out, "| {name} | {alone:.0} |")?;
        for way in &ways {
            write!(out, " {:+.1} |", (of(way) - alone) / alone * 100.0)?;
        }
        writeln!(out)
    };
    for place in 0..alone.len() {
        row(&format!("2016-{:02}", place + 2), &|costs| costs[place])?;
    }
    row("all", &|costs| costs.iter().sum())?;
    Ok(())
}
