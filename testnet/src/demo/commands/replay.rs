//! `wattle-testnet replay`: a park's days settled in this process.

use std::io::{self, Write};

use crate::demo::import::{self, Imported};
use crate::demo::storm::Storm;
use crate::harness::datasets;
use crate::harness::keyring::Keyring;
use crate::harness::profile::ParkProfile;
use crate::harness::record::record;
use crate::harness::replay::{ParkPrices, replay};
use crate::harness::script::ItemsPerEvent;
use anyhow::Context;
use wattle_words::shown;

use wattle_files::FlagKind;

use crate::demo::commands::{ProfileArgs, ReplayArgs, WeatherArg};
use crate::harness::command::{Failure, check_out, usage};

/// The most flags of one kind to print, because a large park can have thousands.
const FLAGS_SHOWN_MAX: usize = 10;

pub(crate) fn run(args: &ReplayArgs) -> Result<(), Failure> {
    let mut output = io::stdout().lock();
    let profile = load(&args.profile, &mut output)?;
    let prices = ParkPrices::bundled();
    writeln!(
        output,
        "{} tenants at {} points in {} buildings; {}",
        profile.participants.len(),
        profile.points.len(),
        profile.buildings.len(),
        profile.source
    )?;
    writeln!(output, "{}\n", prices_line(&prices))?;
    if let Some(out) = &args.out {
        check_out(out).map_err(Failure::Usage)?;
    }
    let report = replay(&profile, &prices).context("the replay failed")?;
    writeln!(output, "{}", report.render(&profile))?;
    if let Some(out) = &args.out {
        let keyring = Keyring::of_sample(&(&profile, &prices))
            .with_sorted_tenants(profile.participants.len());
        record(&profile, &prices, &keyring, ItemsPerEvent::default(), out)
            .context("the recording failed")?;
        let out = out.display();
        writeln!(
            output,
            "Recorded in {out}/export; verify it with\n  \
            wattle verify {out}/export --policy {out}/policy\n"
        )?;
    }
    writeln!(
        output,
        "PASS {} intervals settled, every invariant held",
        report.intervals
    )?;
    output.flush()?;
    Ok(())
}

/// Names the tariff and the prices of the default park.
pub(super) fn prices_line(prices: &ParkPrices) -> String {
    let tariff = wattle_defaults::park::tariff();
    format!(
        "Retail: {}, {} CNY/kWh flat; feed-in {}, export {}, wheeling {}",
        tariff.name,
        shown::average(tariff.flat),
        shown::average(prices.terms.feed_in),
        shown::average(prices.terms.export),
        shown::average(prices.terms.wheeling),
    )
}

/// Loads the requested profile from a data file or the bundled data.
pub(crate) fn load(args: &ProfileArgs, output: &mut impl Write) -> Result<ParkProfile, Failure> {
    if let Some(WeatherArg::Storm) = args.weather {
        let storm = Storm::new().map_err(|error| Failure::Failed(anyhow::anyhow!("{error}")))?;
        writeln!(output, "{}", storm.render())?;
        return Ok(storm.profile);
    }
    let Some(path) = &args.data else {
        return datasets::bundled(args.from, args.days.unwrap_or(1)).map_err(usage);
    };
    let options = args.options().map_err(usage)?;
    let mut imported = import::read_file(path, args.days, &options)
        .with_context(|| format!("{} cannot be used", path.display()))
        .map_err(Failure::Usage)?;
    if args.orders {
        imported.invent_orders();
    }
    show_flags(&imported, output)?;
    Ok(imported.profile)
}

/// Prints a data file's anomalies and how it was parsed. The parsing notes go to standard error, so
/// that standard output does not depend on the file's format.
fn show_flags(imported: &Imported, output: &mut impl Write) -> io::Result<()> {
    for line in &imported.how {
        eprintln!("read: {line}");
    }
    for together in imported.flags.chunk_by(|a, b| a.kind == b.kind) {
        for flag in together.iter().take(FLAGS_SHOWN_MAX) {
            match flag.kind {
                FlagKind::Gap => writeln!(output, "flag: {flag}; estimated")?,
                _ => writeln!(output, "flag: {flag}")?,
            }
        }
        if together.len() > FLAGS_SHOWN_MAX {
            let more = together.len() - FLAGS_SHOWN_MAX;
            writeln!(output, "flag: and {more} more meters like these")?;
        }
    }
    for note in &imported.notes {
        writeln!(output, "flag: {note}")?;
    }
    if imported.readings_cut_off > 0 {
        let count = imported.readings_cut_off;
        writeln!(
            output,
            "flag: skipped {count} reading(s) from an incomplete last day"
        )?;
    }
    Ok(())
}
