//! `wattle agent …`: a battery's past, its next two days, and plans that it follows or that stay on
//! paper.

pub(crate) mod args;
mod backtest;
mod history;
mod journal;
mod months;
mod movable;
mod plan;
mod report;
pub(crate) mod run;
mod shifting;
mod steer;
mod trade;
mod weather;

use tr::tr;
use wattle_agent::prelude::*;

use crate::client::failure::{Exit, Failure};
use crate::client::output::Output;
use crate::client::settings::Settings;
use args::{AgentCommand, BatteryArgs};

pub(crate) fn run(
    command: &AgentCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        AgentCommand::Backtest(args) => backtest::run(args, output),
        AgentCommand::Plan(args) => plan::run(args, settings, output),
        AgentCommand::Run {
            point,
            battery,
            gateway,
            trade,
            weather,
            movable,
            once,
        } => {
            let way = run::Way {
                steered: steer::Steered::new(gateway),
                trades: *trade,
                movable: movable.clone(),
                weather: weather.clone(),
                once: *once,
            };
            run::run(point, &site(battery)?, way, settings)
        }
        AgentCommand::Report(args) => report::report(args, settings, output),
    }
}

/// The site that was typed. Half of the losses fall on the way in.
fn site(args: &BatteryArgs) -> Result<Site, Failure> {
    let half = (f64::from(args.battery_yield) / 1e4).sqrt();
    let mut site = Site::new(Battery {
        capacity: args.battery,
        power_watts: args.power,
        charge_efficiency: half,
        discharge_efficiency: half,
        wear: args.wear,
    });
    site.connection_watts = args.connection;
    site.demand_charge = args.demand_charge;
    let critical = args.critical.map(|share| f64::from(share) / 1e4);
    site.reserve = critical.map(Critical::new);
    let checked = site.check();
    checked
        .map_err(|error| Failure::of(Exit::Usage, &error, tr!("check the battery parameters")))?;
    Ok(site)
}

/// What the agent's library says, as a failure of the command.
fn told(error: &dyn std::error::Error) -> Failure {
    let next = tr!("provide more readings, or correct the existing ones");
    Failure::of(Exit::Failure, error, next)
}
