//! The command line of `wattle-testnet`.
//!
//! Exit codes: 0 done and all checks held, 1 failed, 2 wrong usage or unusable data, before
//! anything was started.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::demo::commands as demo;
use crate::harness::command::Failure;
use crate::lab::chaos::ChaosArgs;
use crate::lab::commands as lab;
use crate::lab::district;

/// Simulate, test and benchmark a Wattle park on one machine.
#[derive(Debug, Parser)]
#[command(version, about)]
struct Args {
    #[command(subcommand)]
    command: Command,
}

/// What to do.
#[derive(Debug, Subcommand)]
enum Command {
    /// Show what Wattle does, on a park of five real nodes
    Demo(demo::tour::DemoArgs),
    /// Simulate trading days on a local cluster, then audit its ledger
    Run(demo::RunArgs),
    /// Bill a park for three months and compare the bills with an independent calculation
    Billing(demo::billing::BillingArgs),
    /// Build a district of parks with planted faults, and check what the regulator finds
    District(district::Settings),
    /// Measure how many signed events a local cluster commits per second
    Load(lab::LoadArgs),
    /// Inject node, network and disk faults under load, and check consistency
    Chaos(ChaosArgs),
    /// Settle a park's days in a single process and print the results
    Replay(demo::ReplayArgs),
    /// Print a year of the bundled park's meter readings as CSV (docs/guides/study.md)
    Readings,
    /// Run scenario files and check their expected results (docs/internals/scenarios.md)
    Scenario(demo::ScenarioArgs),
    /// Simulate random days and check all invariants
    Nightly(lab::NightlyArgs),
    /// Tamper with exports and check that the verifier detects every change
    Tamper(lab::DoctorArgs),
    /// Verify an export offline and print its totals
    Audit(demo::AuditArgs),
    /// Simulate meters and inverters, with realistic faults, to test a gateway
    /// (docs/guides/integrator/add-a-device.md)
    Devices(demo::devices::DevicesArgs),
    /// Run benchmarks against reference baselines
    Bench(lab::bench::BenchArgs),
}

/// Runs the command line of this process. `--version` prints `version`.
pub fn main(version: &'static str) -> ExitCode {
    // `run` starts this program again for each node and gateway: one binary is a whole park.
    // The demo links it as `wattle`, so that `cargo run` has to build only this binary.
    let name = std::env::args_os().next().map(PathBuf::from);
    if name.is_some_and(|path| path.ends_with("wattle")) {
        return wattle_cli::main(version);
    }
    let rest = || std::env::args_os().skip(1);
    match std::env::args_os().nth(1) {
        Some(first) if first == "node" => {
            wattle_node::daemon::tune_allocator();
            return wattle_node::daemon::main(version, rest());
        }
        Some(first) if first == "gateway" => return wattle_gateway::program::main(version, rest()),
        _ => {}
    }
    let args: Args = match wattle_program::parse(version, std::env::args_os()) {
        Ok(args) => args,
        Err(code) => return code,
    };
    let result = match args.command {
        Command::Demo(args) => demo::tour::run(&args),
        Command::Run(args) => demo::run::run(&args),
        Command::Billing(args) => demo::billing::run(&args),
        Command::District(args) => district::run(&args),
        Command::Load(args) => lab::load::run(&args),
        Command::Chaos(args) => lab::chaos::run(&args),
        Command::Replay(args) => demo::replay::run(&args),
        Command::Readings => demo::readings::run(),
        Command::Nightly(args) => lab::nightly::run(&args),
        Command::Scenario(args) => demo::scenario::run(&args),
        Command::Tamper(args) => lab::doctor::run(&args),
        Command::Audit(args) => demo::audit::run(&args),
        Command::Devices(args) => demo::devices::run(&args),
        Command::Bench(args) => lab::bench::run(&args),
    };
    let (error, code) = match result {
        // A closed pipe, as with `| head`, is not an error.
        Ok(()) | Err(Failure::BrokenPipe) => return ExitCode::SUCCESS,
        Err(Failure::Told) => return ExitCode::FAILURE,
        Err(Failure::Failed(error)) => (error, 1),
        Err(Failure::Usage(error)) => (error, 2),
    };
    eprintln!("error: {error:#}");
    ExitCode::from(code)
}
