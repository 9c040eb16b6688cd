//! The `bench` commands that record a park or measure real processes.

use std::io::{self, Write};
use std::path::PathBuf;

use clap::Args as ClapArgs;
use jiff::civil::date;

use super::Output;
use crate::harness::command::{Failure, in_park_folder};
use crate::harness::crowd::crowd;
use crate::harness::keyring::Keyring;
use crate::harness::replay::ParkPrices;
use crate::harness::script::ItemsPerEvent;
use crate::harness::{datasets, record};
use crate::lab::bench::size;

/// The bundled days that are repeated: two weeks of July, except the first day.
const BASE_DAYS: u64 = 13;
/// A fixed, public key seed for recordings.
const SEED: [u8; 32] = [9; 32];

#[derive(Debug, ClapArgs)]
pub(super) struct RecordArgs {
    /// Output directory for DIR/export and DIR/policy
    #[arg(long, value_name = "DIR")]
    out: PathBuf,

    /// How many tenants
    #[arg(long, value_name = "N", default_value_t = 100,
        value_parser = clap::value_parser!(u32).range(1..=1_000))]
    tenants: u32,

    /// How many days
    #[arg(long, value_name = "N", default_value_t = 7,
        value_parser = clap::value_parser!(u32).range(1..=366))]
    days: u32,

    /// Orders per signed event, each for a different interval
    #[arg(long, value_name = "N", default_value_t = 96,
        value_parser = clap::value_parser!(u32).range(1..=192))]
    orders_together: u32,

    /// Readings per signed event
    #[arg(long, value_name = "N", default_value_t = 4,
        value_parser = clap::value_parser!(u32).range(1..=4))]
    readings_together: u32,
}

/// Records the park.
pub(super) fn record(args: &RecordArgs) -> Result<(), Failure> {
    let base = datasets::bundled(date(2016, 7, 2), BASE_DAYS).map_err(anyhow::Error::new)?;
    let profile = crowd(&base, args.tenants as usize, u64::from(args.days));
    let items_per_event = ItemsPerEvent {
        orders: u64::from(args.orders_together),
        readings: u64::from(args.readings_together),
    };
    let prices = ParkPrices::bundled();
    let keyring = Keyring::from_seed(SEED);
    let entries = record::record(&profile, &prices, &keyring, items_per_event, &args.out)
        .map_err(anyhow::Error::new)?;
    writeln!(
        io::stdout(),
        "{entries} entries for {} tenants with {} meters over {} days; saved in {}",
        profile.participants.len(),
        profile.meters.len(),
        args.days,
        args.out.display()
    )?;
    Ok(())
}

#[derive(Debug, ClapArgs)]
pub(super) struct SizeArgs {
    /// Park sizes; the first is the baseline for the others
    #[arg(long, value_name = "N,...", value_delimiter = ',', default_values_t = [10, 100],
        value_parser = clap::value_parser!(u16).range(1..=2_000))]
    tenants: Vec<u16>,

    #[command(flatten)]
    settings: size::Settings,

    #[command(flatten)]
    output: Output,
}

pub(super) fn size(args: &SizeArgs) -> Result<(), Failure> {
    let mut baseline = None;
    for tenants in &args.tenants {
        let figures = in_park_folder(|folder| size::measure(folder, *tenants, &args.settings))?;
        let baseline = baseline.get_or_insert_with(|| figures.clone());
        args.output.print(&figures, &figures.text(baseline))?;
    }
    Ok(())
}
