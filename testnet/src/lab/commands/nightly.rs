//! `wattle-testnet nightly`: checks thousands of random days.

use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use crate::lab::nightly::CampaignTotals;
use indicatif::ProgressBar;

use crate::harness::command::Failure;
use crate::lab::commands::NightlyArgs;

/// The current day's seed, for the panic hook to report.
static SEED: AtomicU64 = AtomicU64::new(0);

pub(crate) fn run(args: &NightlyArgs) -> Result<(), Failure> {
    let told = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        let seed = SEED.load(Ordering::Relaxed);
        eprintln!(
            "FAIL seed {seed}; reproduce with: wattle-testnet nightly --days 1 --seed {seed}"
        );
        told(panic);
    }));
    let start = Instant::now();
    let mut totals = CampaignTotals::default();
    let mut broken = 0u64;
    let progress = ProgressBar::new(args.days);
    for seed in args.seed..args.seed.saturating_add(args.days) {
        SEED.store(seed, Ordering::Relaxed);
        if let Err(what) = totals.simulate_day(seed) {
            broken += 1;
            progress.suspend(|| writeln!(io::stdout(), "FAIL {what}"))?;
        }
        progress.inc(1);
    }
    progress.finish_and_clear();
    let _ = std::panic::take_hook();
    let verdict = if broken == 0 { "PASS" } else { "FAIL" };
    let CampaignTotals {
        entries,
        settled,
        adjusted,
        traded,
        substituted,
        auctions,
        ..
    } = totals;
    writeln!(
        io::stdout(),
        "{verdict} {} days from seed {} in {} s: {broken} failed; {entries} entries verified, \
         {settled} intervals settled, {substituted} lines estimated, {adjusted} adjusted, \
         {traded} intervals with trades, {auctions} auctions compared with the reference",
        args.days,
        args.seed,
        start.elapsed().as_secs(),
    )?;
    if broken == 0 {
        Ok(())
    } else {
        Err(Failure::Told)
    }
}
