//! `wattle-testnet bench`: benchmarks, compared with baselines.

mod system;

use std::io::{self, Write};
use std::path::PathBuf;

use crate::lab::bench::agent::{self, AgentBenchmark};
use crate::lab::bench::engine::{self, Engine, Refusals};
use crate::lab::bench::measured;
use crate::lab::bench::mix::{self, Mix};
use crate::lab::bench::traded::Traded;
use crate::lab::bench::workload::{OPERATIONS_MAX, Workload};
use crate::lab::verify_speed::measure;
use clap::{Args as ClapArgs, Subcommand};
use serde::Serialize;

use crate::harness::command::{Failure, usage};

/// What is measured.
#[derive(Debug, ClapArgs)]
pub(crate) struct BenchArgs {
    #[command(subcommand)]
    command: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    /// Generate a workload file for matching engines
    Workload(WorkloadArgs),
    /// Run a workload through the continuous matching engine
    Match(MatchArgs),
    /// Compare the battery optimizer with baseline strategies and perfect foresight
    Agent {
        /// Benchmarks to run [default: all]
        #[arg(value_enum)]
        judged: Vec<AgentBenchmark>,
    },
    /// Evaluate battery dispatch and efficiency analysis on measured sites
    Measured(measured::Args),
    /// Record an export of a large park in this process
    Record(system::RecordArgs),
    /// Measure the memory, CPU time and pauses of real nodes across month closes
    Size(system::SizeArgs),
    /// Compare export verification with checking only its signatures
    Verify(VerifyArgs),
}

#[derive(Debug, ClapArgs)]
struct VerifyArgs {
    /// Export directory, containing `checkpoint` and `tile/`
    #[arg(long, value_name = "DIR")]
    export: PathBuf,

    /// The policy to trust
    #[arg(long, value_name = "FILE")]
    policy: PathBuf,

    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    runs: PassesArgs,
}

#[derive(Debug, ClapArgs)]
struct WorkloadArgs {
    /// Which mix of operations
    #[arg(long, value_enum)]
    mix: Mix,

    /// Output file
    #[arg(long, value_name = "FILE")]
    out: PathBuf,

    /// How many operations are timed
    #[arg(long, value_name = "N", default_value_t = 3_000_000,
        value_parser = clap::value_parser!(u32).range(1..=(OPERATIONS_MAX / 2) as i64))]
    ops: u32,

    /// Spacing between adjacent price levels
    #[arg(long, value_name = "N", default_value_t = 1,
        value_parser = clap::value_parser!(u32).range(1..=4_000))]
    tick: u32,

    /// Random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
}

#[derive(Debug, ClapArgs)]
struct MatchArgs {
    /// Workload file
    #[arg(long, value_name = "FILE")]
    ops: PathBuf,

    /// Print the results as JSON
    #[arg(long, conflicts_with_all = ["with_floor", "with_naive"])]
    json: bool,

    /// Also measure the minimal order book, in alternating runs
    #[arg(long)]
    with_floor: bool,

    /// Also measure the naive order book, in alternating runs, and compare the trades
    #[arg(long)]
    with_naive: bool,

    #[command(flatten)]
    runs: PassesArgs,
}

#[derive(Debug, ClapArgs)]
struct PassesArgs {
    /// Number of runs; the median is reported
    #[arg(long, value_name = "N", default_value_t = 5,
        value_parser = clap::value_parser!(u8).range(1..=99))]
    passes: u8,
}

#[derive(Debug, ClapArgs)]
struct Output {
    /// Print each result as one line of JSON
    #[arg(long)]
    json: bool,
}

impl Output {
    fn print(&self, figures: &impl Serialize, text: &str) -> Result<(), Failure> {
        if self.json {
            print_json(figures)
        } else {
            Ok(writeln!(io::stdout(), "{text}")?)
        }
    }
}

pub(crate) fn run(args: &BenchArgs) -> Result<(), Failure> {
    match &args.command {
        BenchCommand::Workload(args) => make_workload(args),
        BenchCommand::Match(args) => match_orders(args),
        BenchCommand::Measured(args) => print_tables(|out| measured::run(args, out)),
        BenchCommand::Agent { judged } => print_tables(|out| agent::run(judged, out)),
        BenchCommand::Record(args) => system::record(args),
        BenchCommand::Size(args) => system::size(args),
        BenchCommand::Verify(args) => verify(args),
    }
}

/// Runs benchmarks that write their own tables, and tells a closed output from a failure.
fn print_tables(write: impl FnOnce(&mut dyn Write) -> anyhow::Result<()>) -> Result<(), Failure> {
    write(&mut io::stdout().lock()).map_err(|error| {
        error
            .downcast::<io::Error>()
            .map_or_else(Failure::Failed, Failure::from)
    })
}

fn make_workload(args: &WorkloadArgs) -> Result<(), Failure> {
    let mix = args.mix;
    let mut workload = mix::workload(mix, args.ops as usize, args.seed);
    for operation in &mut workload.operations {
        // No mix has prices above 25,000.
        operation.price *= args.tick;
    }
    workload.write(&args.out).map_err(usage)?;
    writeln!(
        io::stdout().lock(),
        "{mix}: {} operations after a prefill of {} in {}",
        args.ops,
        workload.prefill,
        args.out.display()
    )?;
    Ok(())
}

fn match_orders(args: &MatchArgs) -> Result<(), Failure> {
    let workload = Workload::read(&args.ops).map_err(usage)?;
    let mut engines = vec![Engine::Book];
    engines.extend(args.with_floor.then_some(Engine::Floor));
    engines.extend(args.with_naive.then_some(Engine::Naive));
    let measured = engine::compare(&engines, &workload, args.runs.passes.into()).map_err(usage)?;
    let (traded, ns) = measured[0];
    let (figures, refusals) = engine::figures(&workload, traded, ns);
    warn(refusals);
    if args.json {
        return print_json(&figures);
    }
    let mut output = io::stdout().lock();
    writeln!(
        output,
        "engine  {:8.1} ns per operation; {} trades, total quantity {}",
        ns, figures.trades, figures.quantity
    )?;
    writeln!(
        output,
        "        p50 {} ns, p99 {} ns, p99.9 {} ns wall time; {} bytes per resting order",
        figures.p50_ns, figures.p99_ns, figures.p999_ns, figures.bytes_per_resting_order
    )?;
    for (engine, other) in engines.iter().zip(&measured).skip(1) {
        print_other(&mut output, *engine, traded, ns, *other)?;
    }
    Ok(())
}

/// Warns about rejected operations, which make results hard to compare.
fn warn(refusals: Refusals) {
    if refusals.others > 0 {
        eprintln!(
            "warning: {} orders were rejected for a duplicate ID or an out-of-range price or \
             quantity; other engines may produce different trades",
            refusals.others
        );
    }
}

/// Prints another engine's figures relative to Wattle's, and fails if their trades differ.
fn print_other(
    output: &mut impl Write,
    engine: Engine,
    traded: Traded,
    ns: f64,
    (other, other_ns): (Traded, f64),
) -> Result<(), Failure> {
    let name = match engine {
        Engine::Book => "engine",
        Engine::Floor => "floor",
        Engine::Naive => "naive",
    };
    let ratio = ns / other_ns;
    writeln!(
        output,
        "{name:7} {other_ns:8.1} ns per operation; engine / {name} = {ratio:.2}"
    )?;
    if traded != other {
        let trades = other.trades;
        let quantity = other.quantity;
        writeln!(
            output,
            "FAIL {name} made {trades} trades, total quantity {quantity}"
        )?;
        return Err(Failure::Told);
    }
    Ok(())
}

fn verify(args: &VerifyArgs) -> Result<(), Failure> {
    let figures = measure(&args.export, &args.policy, args.runs.passes.into())?;
    let share = |per_mille: u64| format!("{}.{:03}", per_mille / 1_000, per_mille % 1_000);
    let text = format!(
        "{} entries with {} signatures verified in {} us: {} entries per second, peak {} \
         MB\nsignatures only, one thread: {} us; ratio to full verification: {} in CPU time, {} \
         in wall time (medians of {})",
        figures.entries,
        figures.signatures,
        figures.verify_wall_us,
        figures.entries_per_second,
        figures.peak_memory_kb / 1_024,
        figures.plain_wall_us,
        share(figures.ratio_cpu_per_mille),
        share(figures.ratio_wall_per_mille),
        figures.passes,
    );
    args.output.print(&figures, &text)
}

fn print_json(figures: &impl Serialize) -> Result<(), Failure> {
    let json = serde_json::to_string(figures).map_err(|error| Failure::Failed(error.into()))?;
    writeln!(io::stdout().lock(), "{json}")?;
    Ok(())
}
