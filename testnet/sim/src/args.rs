//! The command line.

use clap::{Parser, value_parser};
use std::ops::Range;

/// How the program is called.
pub const USAGE: &str = "\
usage: wattle-sim --seeds A..B [--nodes N] [--ticks T]
       wattle-sim --seed S [--nodes N] [--ticks T] [--trace]

Runs the seeds A to B-1, or one seed. Exit codes: 0 all well, 1 something wrong was done, 2 this
usage, 3 nothing wrong was done but too little happened after all faults had ended.";

/// The parsed arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Args {
    /// The seeds to run.
    pub seeds: Range<u64>,
    /// The number of replicas, 1 to 7. Random if `None`.
    pub nodes: Option<u64>,
    /// Overrides the number of ticks in the fault phase.
    pub ticks: Option<u64>,
    /// Whether everything that happens is printed.
    pub trace: bool,
}

impl Args {
    /// Reads the arguments after the program's name.
    ///
    /// # Errors
    /// A message if they are invalid.
    pub fn parse(words: impl IntoIterator<Item = String>) -> Result<Args, String> {
        let words = std::iter::once("wattle-sim".to_owned()).chain(words);
        // Only clap's first line, because the caller prints `USAGE`.
        let flags = Flags::try_parse_from(words)
            .map_err(|error| error.to_string().lines().take(1).collect::<String>())?;
        Ok(Args {
            seeds: flags
                .seeds
                .or(flags.seed.map(|seed| seed..seed + 1))
                .ok_or("expected --seed or --seeds")?,
            nodes: flags.nodes,
            ticks: flags.ticks,
            trace: flags.trace,
        })
    }
}

/// The flags in [`USAGE`]. If one is repeated, the last value applies.
#[derive(Parser)]
#[command(args_override_self = true, disable_help_flag = true)]
struct Flags {
    #[arg(long, overrides_with = "seeds", value_parser = value_parser!(u64).range(..u64::MAX))]
    seed: Option<u64>,
    #[arg(long, value_parser = seed_range)]
    seeds: Option<Range<u64>>,
    #[arg(long, value_parser = value_parser!(u64).range(1..=7))]
    nodes: Option<u64>,
    #[arg(long, value_parser = value_parser!(u64).range(1..=1_000_000))]
    ticks: Option<u64>,
    #[arg(long)]
    trace: bool,
}

fn seed_range(text: &str) -> Result<Range<u64>, &'static str> {
    text.split_once("..")
        .and_then(|(first, end)| Some(first.parse().ok()?..end.parse().ok()?))
        .filter(|seeds| !seeds.is_empty())
        .ok_or("expected A..B with A less than B")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Args, String> {
        Args::parse(line.split_whitespace().map(str::to_owned))
    }

    #[test]
    fn arguments_accept_one_seed_or_a_seed_range() {
        let args = Args {
            seeds: 7..8,
            nodes: None,
            ticks: None,
            trace: true,
        };
        assert_eq!(parse("--seed 7 --trace"), Ok(args));
        let args = Args {
            seeds: 0..200,
            nodes: Some(3),
            ticks: Some(50),
            trace: false,
        };
        assert_eq!(parse("--seeds 0..200 --nodes 3 --ticks 50"), Ok(args));
    }

    #[test]
    fn the_last_of_repeated_flags_applies() {
        assert_eq!(parse("--seeds 1..5 --seed 9").unwrap().seeds, 9..10);
        assert_eq!(parse("--seed 9 --seeds 1..5").unwrap().seeds, 1..5);
        assert_eq!(parse("--seed 1 --seed 2").unwrap().seeds, 2..3);
    }

    #[test]
    fn invalid_arguments_are_rejected() {
        for line in [
            "",
            "--seed",
            "--seed x",
            "--seeds 5",
            "--seeds 5..5",
            "--seed 1 --nodes 0",
            "--seed 1 --nodes 8",
            "--seed 1 --ticks 0",
            "--seed 1 --fast yes",
            "--trace",
            "--seed 18446744073709551615",
        ] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
