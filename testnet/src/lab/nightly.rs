//! Checks the property tests' invariants on thousands of random days.
//!
//! A seed determines a day: a park of a few points, prices, orders with minimums, changes and
//! cancellations, and meters whose readings are missing, late, corrected, contradictory or reset.
//! The real ledger runs it through the month's final settlement. All invariants are then checked,
//! and a failure reports its seed.

mod auctions;
mod day;
mod outcome;

use thiserror::Error;
use wattle_fuzz::mutate::Mutator;

/// Random auctions compared with the reference each day, in addition to the park's own.
const AUCTIONS_A_DAY: usize = 20;

/// Totals over all simulated days.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CampaignTotals {
    /// Days.
    pub days: u64,
    /// Entries of all logs, each verified from the genesis on.
    pub entries: u64,
    /// Settled intervals.
    pub settled: u64,
    /// Point-intervals that final settlement adjusted.
    pub adjusted: u64,
    /// Gates that traded something.
    pub traded: u64,
    /// Point-intervals initially settled on an estimate.
    pub substituted: u64,
    /// Auctions that were compared with the reference.
    pub auctions: u64,
}

/// A day that violates an invariant.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("seed {seed}: {what}; reproduce with: wattle-testnet nightly --days 1 --seed {seed}")]
pub struct InvariantViolation {
    /// The day's seed.
    pub seed: u64,
    /// The violation.
    pub what: String,
}

impl CampaignTotals {
    /// Simulates and checks the day for a seed.
    ///
    /// # Errors
    /// [`InvariantViolation`] with the violated invariant.
    pub fn simulate_day(&mut self, seed: u64) -> Result<(), InvariantViolation> {
        let broken = |what: String| InvariantViolation { seed, what };
        let mut rng = Mutator::new(seed);
        for _ in 0..AUCTIONS_A_DAY {
            auctions::compare(&mut rng).map_err(broken)?;
            self.auctions += 1;
        }
        let day = day::Day::random(&mut rng);
        let lived = day.live(day::ReadingArrivals::BitByBit).map_err(broken)?;
        lived.check(&mut rng).map_err(broken)?;
        let at_once = day.live(day::ReadingArrivals::AtOnce).map_err(broken)?;
        lived.compare(&at_once).map_err(broken)?;
        self.days += 1;
        self.entries += lived.totals.entries + at_once.totals.entries;
        self.settled += lived.totals.settled;
        self.adjusted += lived.totals.adjusted;
        self.traded += lived.totals.traded;
        self.substituted += lived.totals.substituted;
        self.auctions += lived.totals.auctions;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use day::{Day, ReadingArrivals};

    fn random_day_outcome(seed: u64, arrivals: ReadingArrivals) -> outcome::DayOutcome {
        let day = Day::random(&mut Mutator::new(seed));
        day.live(arrivals).unwrap()
    }

    #[test]
    fn final_settlement_comparison_passes_for_the_same_day_and_fails_for_another() {
        let one = random_day_outcome(1, ReadingArrivals::BitByBit);
        let at_once = random_day_outcome(1, ReadingArrivals::AtOnce);
        assert_eq!(one.compare(&at_once), Ok(()));
        assert!(one.totals.adjusted > 0 && at_once.totals.adjusted == 0);
        let difference = one
            .compare(&random_day_outcome(2, ReadingArrivals::AtOnce))
            .unwrap_err();
        assert!(
            difference.contains("differs from a single settlement"),
            "{difference}"
        );
    }

    #[test]
    fn posting_that_is_one_nano_yuan_off_is_detected() {
        let mut lived = random_day_outcome(1, ReadingArrivals::BitByBit);
        assert_eq!(lived.check(&mut Mutator::new(9)), Ok(()));
        lived.tamper();
        let found = lived.check(&mut Mutator::new(9)).unwrap_err();
        assert!(found.contains("sum to 1"), "{found}");
    }

    #[test]
    fn failure_message_has_the_command_to_reproduce_it() {
        let violation = InvariantViolation {
            seed: 77,
            what: "it rained".to_owned(),
        };
        let text = violation.to_string();
        assert!(text.ends_with("nightly --days 1 --seed 77"), "{text}");
    }
}
