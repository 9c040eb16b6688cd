//! `wattle-testnet tamper`: forgeries that the verifier must find.

use std::io::{self, Write};

use crate::lab::doctor::Forger;

use crate::harness::command::Failure;
use crate::lab::commands::DoctorArgs;

/// Views are mutated only once per this many seeds, because they cost as much as an export and have
/// fewer classes of forgeries.
const VIEWS_EVERY: u64 = 4;

pub(crate) fn run(args: &DoctorArgs) -> Result<(), Failure> {
    let forger = Forger::prepare()?;
    let mut output = io::stdout().lock();
    let mut undetected = 0u64;
    let mut unchanged = 0u64;
    let mut passed = 0u64;
    for seed in args.seed..args.seed.saturating_add(args.mutations) {
        for (kind, doctored) in [
            ("whole", forger.forge(seed)),
            ("part", forger.forge_part(seed)),
        ] {
            match doctored {
                None => unchanged += 1,
                Some(doctored) if !forger.is_found(&doctored) => {
                    undetected += 1;
                    writeln!(output, "UNDETECTED {kind}, seed {seed}: {}", doctored.what)?;
                }
                Some(_) => {}
            }
        }
        // Not all of these are detectable, but none may crash the verifier.
        if let Some(doctored) = forger.forge_rows(seed) {
            passed += u64::from(forger.judge(&doctored.files).is_ok());
        }
        if seed % VIEWS_EVERY != 0 {
            continue;
        }
        match forger.forge_view(seed) {
            Some(view) if !forger.is_view_found(&view) => {
                undetected += 1;
                writeln!(
                    output,
                    "UNDETECTED view, seed {seed}: {}",
                    view.doctored.what
                )?;
            }
            _ => {}
        }
    }
    let verdict = if undetected == 0 { "PASS" } else { "FAIL" };
    writeln!(
        output,
        "{verdict} {} mutations of an export of {} leaves, as many of a cut and its opening \
         state, and a quarter as many of views: {undetected} undetected, {unchanged} changed \
         nothing, {passed} fabricated opening states passed",
        args.mutations,
        forger.leaves(),
    )?;
    output.flush()?;
    if undetected == 0 {
        Ok(())
    } else {
        Err(Failure::Told)
    }
}
