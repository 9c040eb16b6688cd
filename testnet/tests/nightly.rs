//! Runs a few of the nightly random days in every test run.

use std::process::Command;

use wattle_testnet::nightly::CampaignTotals;

use crate::wording;

#[test]
fn random_days_satisfy_all_invariants() {
    let mut totals = CampaignTotals::default();
    for seed in 0..16 {
        if let Err(broken) = totals.simulate_day(seed) {
            panic!("{broken}");
        }
    }
    assert_eq!(totals.days, 16);
    assert!(totals.settled >= 40, "{totals:?}");
    assert!(
        totals.adjusted >= 40 && totals.substituted >= 40,
        "{totals:?}"
    );
    assert!(
        totals.traded >= 4 && totals.auctions > 16 * 20,
        "{totals:?}"
    );
}

/// Regression: final settlement gets a reading that equals the initial estimate, so the point is
/// not adjusted and its only leaf still lists the estimate.
#[test]
fn seed_1029_with_a_reading_equal_to_its_estimate_satisfies_all_invariants() {
    if let Err(broken) = CampaignTotals::default().simulate_day(1_029) {
        panic!("{broken}");
    }
}

#[test]
fn a_seed_reproduces_the_same_day() {
    let live = |seed| {
        let mut totals = CampaignTotals::default();
        totals.simulate_day(seed).map(|()| totals)
    };
    assert_eq!(live(5), live(5));
    assert_ne!(live(5), live(6));
}

#[test]
fn nightly_command_prints_a_summary_with_the_day_count_and_seed() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_wattle-testnet"));
    let output = command
        .args(["nightly", "--days", "2", "--seed", "40"])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.starts_with("PASS "), "{text}");
    wording::assert_values(text.lines().next().unwrap(), "2 40");
}
