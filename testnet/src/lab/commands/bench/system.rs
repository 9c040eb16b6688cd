//! The `bench` commands that measure files, recordings and real processes.

use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use clap::Args as ClapArgs;
use jiff::civil::date;

use super::{Output, Timing};
use crate::harness::command::nodes;
use crate::harness::command::{Failure, in_park_folder, this_program, usage};
use crate::harness::crowd::crowd;
use crate::harness::keyring::Keyring;
use crate::harness::replay::ParkPrices;
use crate::harness::script::ItemsPerEvent;
use crate::harness::{datasets, record};
use crate::lab::bench::files::{self, Form};
use crate::lab::bench::{gateway, reading, replay, size};
use crate::lab::node_start::{self, Source};

/// The bundled days that are repeated: two weeks of July, except the first day.
const BASE_DAYS: u64 = 13;
/// A fixed, public key seed for recordings.
const SEED: [u8; 32] = [9; 32];
/// How long a node idles before its memory is measured.
const IDLE: Duration = Duration::from_secs(3);

#[derive(Debug, ClapArgs)]
pub(super) struct FilesArgs {
    /// File layout
    #[arg(long, value_enum, default_value_t = Form::Long)]
    form: Form,

    /// Number of meters
    #[arg(long, value_name = "N", default_value_t = 300,
        value_parser = clap::value_parser!(u32).range(1..=5_000))]
    meters: u32,

    /// How many days
    #[arg(long, value_name = "N", default_value_t = 365,
        value_parser = clap::value_parser!(u32).range(1..=400))]
    days: u32,

    #[command(flatten)]
    timing: Timing,
}

pub(super) fn files(args: &FilesArgs) -> Result<(), Failure> {
    let figures = files::measure(
        args.form,
        args.meters,
        args.days,
        args.timing.passes.count(),
    )
    .map_err(usage)?;
    let text = format!(
        "{} readings in {} MB: {:.0} ms ({:.0} ns each), splitting cells only {:.0} ms, read / \
         split = {:.2}; peak memory {} MB",
        figures.readings,
        figures.bytes / 1_000_000,
        figures.read_ms,
        figures.read_ns_each,
        figures.cut_ms,
        figures.ratio,
        figures.peak_memory_kb / 1_024
    );
    args.timing.output.print(&figures, &text)
}

#[derive(Debug, ClapArgs)]
pub(super) struct GatewayArgs {
    /// Number of meters, each a separate device
    #[arg(long, value_name = "N", default_value_t = 100,
        value_parser = clap::value_parser!(u16).range(1..=500))]
    meters: u16,

    /// Number of 15-minute intervals; each takes 15 seconds
    #[arg(long, value_name = "N", default_value_t = 8,
        value_parser = clap::value_parser!(u64).range(1..=90))]
    intervals: u64,

    #[command(flatten)]
    output: Output,
}

pub(super) fn gateway(args: &GatewayArgs) -> Result<(), Failure> {
    let amount = (usize::from(args.meters), args.intervals);
    let figures = in_park_folder(|folder| gateway::measure(folder, &this_program()?, amount))?;
    let text = format!(
        "{} meters, {} intervals: {} ms of CPU time each, peak memory {:.1} MB; all readings \
         recorded after {} ms, worst case {} ms",
        figures.meters,
        figures.intervals,
        figures.processor_ms,
        figures.peak_memory_kb as f64 / 1024.0,
        figures.recorded_p50_ms,
        figures.recorded_max_ms,
    );
    args.output.print(&figures, &text)
}

#[derive(Debug, ClapArgs)]
pub(super) struct ReadingArgs {
    /// Number of node processes
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = nodes)]
    nodes: u64,

    /// How many readings, spread over a minute
    #[arg(long, value_name = "N", default_value_t = 60,
        value_parser = clap::value_parser!(u16).range(1..=1_000))]
    readings: u16,

    #[command(flatten)]
    output: Output,
}

pub(super) fn reading(args: &ReadingArgs) -> Result<(), Failure> {
    let figures = in_park_folder(|folder| {
        reading::measure(folder, &this_program()?, args.nodes, args.readings.into())
    })?;
    let text = format!(
        "{} readings, {} nodes: committed after {:.1} ms, the slowest after {:.1} ms; sealed after \
         {:.1} s, the slowest after {:.1} s",
        figures.readings,
        figures.nodes,
        figures.committed_p50_us as f64 / 1e3,
        figures.committed_max_us as f64 / 1e3,
        figures.sealed_p50_ms as f64 / 1e3,
        figures.sealed_max_ms as f64 / 1e3,
    );
    args.output.print(&figures, &text)
}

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
pub(super) struct ReplayArgs {
    /// Directory written by `bench record --out`
    #[arg(long, value_name = "DIR")]
    recording: PathBuf,

    #[command(flatten)]
    timing: Timing,
}

pub(super) fn replay(args: &ReplayArgs) -> Result<(), Failure> {
    let keyring = Keyring::from_seed(SEED);
    let figures = replay::measure(&args.recording, &keyring, args.timing.passes.count())?;
    let text = format!(
        "{} entries: local replay {:.0} ns per entry, {:.0} per second; rebuilding and comparing \
         each leaf {:.0} ns, local / compared = {:.2}; reading and hashing only {:.0} ns; \
         snapshot of {:.1} MB in {:.1} ms",
        figures.entries,
        figures.own_ns,
        figures.own_per_second,
        figures.compared_ns,
        figures.own_ns / figures.compared_ns,
        figures.hashed_ns,
        figures.snapshot_bytes as f64 / 1e6,
        figures.snapshot_ms,
    );
    args.timing.output.print(&figures, &text)
}

#[derive(Debug, ClapArgs)]
pub(super) struct StartArgs {
    /// Directory written by `bench record --out`
    #[arg(long, value_name = "DIR")]
    recording: PathBuf,

    /// Where the node's state comes from
    #[arg(long, value_enum, default_value_t = Source::Snapshot)]
    from: Source,

    /// Number of node starts
    #[arg(long, value_name = "N", default_value_t = 3,
        value_parser = clap::value_parser!(u8).range(1..=99))]
    passes: u8,

    #[command(flatten)]
    output: Output,
}

pub(super) fn start(args: &StartArgs) -> Result<(), Failure> {
    let recording = (args.recording.as_path(), &Keyring::from_seed(SEED));
    let passes = (usize::from(args.passes), IDLE);
    let figures = in_park_folder(|folder| {
        node_start::measure(recording, folder, &this_program()?, args.from, passes)
    })?;
    let with = match figures.source {
        Source::Snapshot => format!(
            "a snapshot of {} MB, which would block the event loop for {} ms",
            figures.snapshot_bytes / 1_000_000,
            figures.snapshot_stall_us / 1_000
        ),
        Source::History => "from its own history".to_owned(),
        Source::Entries => "from Raft's entries".to_owned(),
    };
    let text = format!(
        "{} entries in {} batches, {with}: listening after {} ms, {} ms of CPU time; peak {} MB, \
         idle {} MB",
        figures.entries,
        figures.batches,
        figures.listening_ms,
        figures.processor_ms,
        figures.peak_memory_kb / 1_024,
        figures.idle_memory_kb / 1_024,
    );
    args.output.print(&figures, &text)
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
