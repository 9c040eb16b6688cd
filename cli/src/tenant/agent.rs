//! `wattle agent …`: backtests, two-day plans, and live or simulated control of a battery.

pub(crate) mod args;
mod backtest;
mod history;
mod journal;
mod main_meter;
mod months;
mod movable;
mod plan;
mod report;
pub(crate) mod run;
mod settled;
mod shifting;
mod site;
mod steer;
mod trade;
mod weather;

use tr::tr;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use args::AgentCommand;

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
            operation,
            gateway,
            trade,
            weather,
            movable,
            once,
        } => {
            let way = run::RunOptions {
                battery: steer::GatewayBattery::new(gateway, battery.battery),
                serves: operation.serves.map(Into::into),
                full_until: site::full_until(operation, settings)?,
                trades: *trade,
                movable: movable.clone(),
                weather: weather.clone(),
                once: *once,
            };
            run::run(point, &site::options(battery)?, way, settings)
        }
        AgentCommand::Report(args) => report::report(args, settings, output),
    }
}

/// Converts an error of the agent library into a command failure.
fn agent_failure(error: &dyn std::error::Error) -> Failure {
    let next = tr!("provide more readings, or correct the existing ones");
    Failure::of(Exit::Failure, error, next)
}
