//! Runs the seeds, the corpora and mutations of both, on any toolchain.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use wattle_fuzz::mutate::Mutator;
use wattle_fuzz::park::steps;
use wattle_fuzz::rows::change;
use wattle_fuzz::seeds::{sampled_states, seeds};
use wattle_fuzz::state::{encode, restore_and_run};
use wattle_fuzz::targets::{TARGETS, Target};
use wattle_testkit::campaign;

/// The fuzzer's directory, seen from the package that builds these tests.
const PACKAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fuzz");

/// The number of mutations of each valid input.
const CHANGES: u64 = 200;

/// Files of a target's corpus; a fresh target may have none.
fn corpus(target: &Target) -> Vec<(PathBuf, Vec<u8>)> {
    let folder = Path::new(PACKAGE).join("corpus").join(target.name);
    let Ok(entries) = fs::read_dir(&folder) else {
        return Vec::new();
    };
    let mut paths: Vec<PathBuf> = entries
        .map(|entry| entry.expect("a corpus can be listed").path())
        .collect();
    paths.sort();
    let read = |path: PathBuf| {
        let bytes = fs::read(&path).expect("a corpus can be read");
        (path, bytes)
    };
    paths.into_iter().map(read).collect()
}

#[test]
fn fuzz_seed_inputs_satisfy_all_properties() {
    for target in TARGETS {
        let seeds = seeds(target.name);
        assert!(!seeds.is_empty(), "{} has seeds", target.name);
        seeds.iter().for_each(|seed| (target.run)(seed));
    }
}

/// The seeds must pass validation, or the code behind it would never be fuzzed.
#[test]
fn ledger_accepts_most_actions_in_the_fuzz_seeds() {
    let outcomes = seeds("actions")
        .iter()
        .map(|seed| steps(seed))
        .collect::<Vec<_>>();
    let alone: Vec<&Vec<u16>> = outcomes
        .iter()
        .filter_map(|codes| match &codes[..] {
            [codes] => Some(codes),
            _ => None,
        })
        .collect();
    assert!(alone.len() > 50, "{} actions", alone.len());
    let performed = alone.iter().filter(|codes| codes.contains(&0)).count();
    assert!(
        performed * 2 > alone.len(),
        "{performed} of {}",
        alone.len()
    );
}

#[test]
fn corpora_satisfy_all_properties() {
    let mut files = 0;
    for target in TARGETS {
        for (path, bytes) in corpus(target) {
            println!("{}", path.display());
            (target.run)(&bytes);
            files += 1;
        }
    }
    assert!(
        files > 100,
        "the corpora are in the checkout: {files} files"
    );
}

#[test]
fn mutated_inputs_satisfy_all_properties() {
    for target in TARGETS {
        let mut inputs = seeds(target.name);
        inputs.extend(corpus(target).into_iter().map(|(_, bytes)| bytes));
        inputs.push(Vec::new());
        for (place, input) in inputs.iter().enumerate() {
            for change in campaign::seeds(0..CHANGES / (1 + inputs.len() as u64 / 20)) {
                let mut mutator = Mutator::new(place as u64 * 1_000_003 + change);
                (target.run)(&mutator.change(input));
            }
        }
    }
}

/// Every target of the list has a program for the fuzzer, and a corpus.
#[test]
fn every_target_can_be_fuzzed() {
    let folder = Path::new(PACKAGE);
    let manifest = fs::read_to_string(folder.join("libfuzzer/Cargo.toml")).expect("it is there");
    for target in TARGETS {
        let program = format!("name = \"{}\"", target.name);
        assert!(manifest.contains(&program), "libfuzzer has {program}");
        assert!(!corpus(target).is_empty(), "{} has a corpus", target.name);
    }
}

/// Valid states are restored. Mutated ones are rejected, or run without a panic.
#[test]
fn states_that_nobody_derived_are_rejected_or_run_without_a_panic() {
    let lived = sampled_states();
    let steps = seeds("actions");
    let honest = lived.iter().all(|rows| restore_and_run(&encode(rows, &[])));
    assert!(honest, "an honest state is read back");
    let tables: BTreeSet<u8> = lived.iter().flatten().map(|row| row.0[0]).collect();
    assert!(tables.len() > 40, "rows of tables {tables:?}");
    let cases = std::env::var("WATTLE_STATE_CASES").ok();
    let cases = cases.map_or(100, |cases| cases.parse().expect("a number of cases"));
    let mut followed = 0;
    let mut refused = 0;
    let mut stopped = Vec::new();
    for seed in 0..cases {
        let mut mutator = Mutator::new(0x57a7e ^ (seed << 16));
        let mut rows = lived[mutator.below(lived.len())].clone();
        let other = &lived[mutator.below(lived.len())];
        change(&mut mutator, &mut rows, other);
        let bytes = encode(&rows, &steps[mutator.below(steps.len())]);
        let outcome = std::panic::catch_unwind(|| restore_and_run(&bytes));
        match outcome {
            Ok(true) => followed += 1,
            Ok(false) => refused += 1,
            Err(_) => stopped.push(seed),
        }
    }
    println!("{followed} followed, {refused} refused");
    assert!(
        stopped.is_empty(),
        "the states of seeds {stopped:?} stop whoever goes on"
    );
    assert!(
        followed > cases / 10 && refused > cases / 10,
        "{followed} {refused}"
    );
}
