//! `wattle-sim`: runs seeds and reports those that violate an invariant.

use std::collections::VecDeque;
use std::io::Write as _;
use std::process::ExitCode;
use std::thread::{self, JoinHandle};
use wattle_formats::hash::Hash;
use wattle_sim::args::{Args, USAGE};
use wattle_sim::coverage::Coverage;
use wattle_sim::failure::Failure;
use wattle_sim::options::Options;
use wattle_sim::simulation::run;

fn main() -> ExitCode {
    let args = match Args::parse(std::env::args().skip(1)) {
        Ok(args) => args,
        Err(problem) => {
            eprintln!("{problem}\n\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    let jobs = if args.trace {
        1
    } else {
        thread::available_parallelism().map_or(1, usize::from)
    };
    let mut worst = 0;
    let mut total = Coverage::default();
    let mut running = VecDeque::new();
    let mut seeds = args.seeds.clone();
    loop {
        while running.len() < jobs
            && let Some(seed) = seeds.next()
        {
            running.push_back(start(args.clone(), seed));
        }
        let Some(oldest) = running.pop_front() else {
            // A closed pipe must not hide a failure that was already found.
            let _ = writeln!(std::io::stdout(), "{total}");
            return ExitCode::from(worst);
        };
        // The panic message already shows the seed, which is the thread's name.
        let Ok((line, code, coverage)) = oldest.join() else {
            return ExitCode::from(101);
        };
        print(&line);
        total.merge(&coverage);
        worst = worse(worst, code);
    }
}

fn start(args: Args, seed: u64) -> JoinHandle<(String, u8, Coverage)> {
    thread::Builder::new()
        .name(format!("seed {seed}"))
        .spawn(move || run_seed(&args, seed))
        .expect("the system has room for a thread a core")
}

/// Runs one seed; returns its report, exit code and coverage.
fn run_seed(args: &Args, seed: u64) -> (String, u8, Coverage) {
    let options = Options::draw(seed, args.nodes, args.ticks);
    let trace = args.trace.then_some(print as fn(&str));
    let ending = run(&options, trace);
    let statistics = ending.statistics;
    let digest = ending.digest;
    match ending.failure {
        None => {
            let line = format!(
                "seed {seed}: ok  digest {digest:016x}  {} nodes, {} s, {} messages, {} crashes, \
                 {} terms, {} strays refused, {} leaves, {} acknowledged, {} published, \
                 {} trades, {} matched, {} settled, {} items refused, {} snapshots, \
                 {} caught up, {} steps, root {}",
                options.nodes,
                statistics.real_ms / 1_000,
                statistics.messages,
                statistics.crashes,
                statistics.terms,
                statistics.refused,
                statistics.leaves,
                statistics.acknowledged,
                statistics.published,
                statistics.trades,
                statistics.matched,
                statistics.settled,
                statistics.refusals,
                statistics.snapshots,
                statistics.caught_up,
                statistics.steps,
                ending.root.unwrap_or(Hash::ZERO),
            );
            (line, 0, ending.coverage)
        }
        Some(failure) => {
            let line =
                format!("seed {seed}: FAILED  digest {digest:016x}\n{failure}\n{options:#?}");
            match failure {
                Failure::Correctness { .. } => (line, 1, ending.coverage),
                Failure::Liveness { .. } => (line, 3, ending.coverage),
            }
        }
    }
}

/// A correctness failure outranks a liveness failure.
fn worse(a: u8, b: u8) -> u8 {
    match (a, b) {
        (1, _) | (_, 1) => 1,
        _ => a.max(b),
    }
}

/// Prints a line, and exits quietly if the output is closed.
fn print(line: &str) {
    let mut out = std::io::stdout();
    if writeln!(out, "{line}").and_then(|()| out.flush()).is_err() {
        std::process::exit(0);
    }
}
