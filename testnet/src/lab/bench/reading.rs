//! Measures a reading's latency from signing to sealing, in a park of real processes.
//!
//! The bundled day is skipped first, so that there are past intervals to report. Park time then
//! runs in real time. All processes share one machine and one disk.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use serde::Serialize;
use wattle_client::{Outbox, Sender};
use wattle_formats::event::{Action, Reading};
use wattle_formats::limits::SEAL_INTERVAL_MS;
use wattle_formats::registration::Meter;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;

use crate::harness::datasets;
use crate::harness::drive::in_parallel;
use crate::harness::drive::{self, Tally};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, client, wait_for};
use crate::harness::replay::ParkPrices;
use crate::harness::script::Script;
use crate::lab::measure::quantiles;

/// The polling interval for seals.
const POLL: Duration = Duration::from_millis(5);
/// The timeout for an entry to be sealed.
const SEALED_MAX: Duration = Duration::from_secs(300);

/// How long readings took.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ReadingFigures {
    /// Nodes.
    pub nodes: u64,
    /// Readings, each signed and sent by itself.
    pub readings: usize,
    /// The median time to sign, store and commit a reading, in microseconds.
    pub committed_p50_us: u64,
    /// The slowest.
    pub committed_max_us: u64,
    /// The median time until a reading is sealed, in milliseconds.
    pub sealed_p50_ms: u64,
    /// The slowest.
    pub sealed_max_ms: u64,
}

/// One reading's start time, commit time and leaf index.
struct ReadingTimes {
    begun: Instant,
    committed: Instant,
    leaf: u64,
}

/// Starts a park in `folder` and sends it readings, spread over the time between two seals.
///
/// # Errors
/// If the park does not start, or a reading is rejected.
pub fn measure(
    folder: &Path,
    program: &Path,
    nodes: u64,
    readings: usize,
) -> anyhow::Result<ReadingFigures> {
    let profile = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 1)?;
    let prices = ParkPrices::bundled();
    let keyring = Keyring::from_seed([0; 32]);
    let script = Script::new(&profile, &prices, &keyring);
    let park = Park::stepped(&folder.join("park"), &script, program, nodes, 1)?;
    park.start()?;
    drive::register(&park, &script, &keyring, &Tally::default())?;
    let meters = client(&park.urls_from(BuildingId(1)))?.registry()?.meters;
    park.advance_to(script.end())?;
    park.wait_until_sealed(profile.first_interval.plus(profile.intervals), SEALED_MAX)?;
    park.release_clock()?;

    let outbox = Outbox::open(&folder.join("outbox"))?;
    let over = AtomicBool::new(false);
    let (ways, seals) = thread::scope(|scope| {
        let seals = scope.spawn(|| watch_seals(&park, &over));
        let between = Duration::from_millis(SEAL_INTERVAL_MS) / u32::try_from(readings)?;
        let senders = (0..readings).zip(meters.iter().enumerate().cycle());
        let ways = in_parallel(senders, |(place, meter)| {
            thread::sleep(between * u32::try_from(place)?);
            send(&park, &outbox, &keyring, meter, place / meters.len())
        });
        let ways: anyhow::Result<Vec<ReadingTimes>> = ways.into_iter().collect();
        let last = ways.iter().flatten().map(|way| way.leaf).max();
        let sealed = last.map(|last| {
            wait_for("the last seal", SEALED_MAX, || {
                let sealed = park.nodes()[0].status()?.sealed;
                Ok(sealed.filter(|sealed| sealed.size > last))
            })
        });
        over.store(true, Ordering::Relaxed);
        let seals = seals.join().expect("the thread that looks does not panic");
        sealed.transpose()?;
        anyhow::Ok((ways?, seals))
    })?;
    park.stop()?;
    figures(nodes, &ways, &seals)
}

/// Signs, stores and sends a meter's register at the end of one of its first intervals.
fn send(
    park: &Park,
    outbox: &Outbox,
    keyring: &Keyring,
    (place, meter): (usize, &Meter),
    round: usize,
) -> anyhow::Result<ReadingTimes> {
    let client = client(&park.urls_from(BuildingId(1)))?;
    let key = keyring.key(&Signer::Meter(place));
    let reading = Reading {
        interval: meter.from.plus(round as u64),
        register: WattHours(meter.register.0 + i64::try_from(round)?),
    };
    let begun = Instant::now();
    let sender = Sender::new(&client, outbox, park.genesis().park());
    let sent = sender.submit(&key, Action::SubmitReadings(vec![reading]), park.now())?;
    if let Some((_, refused)) = sent.outcome.first_refusal() {
        bail!("a reading was rejected: {}", refused.sentence);
    }
    Ok(ReadingTimes {
        begun,
        committed: Instant::now(),
        leaf: sent.outcome.leaf,
    })
}

/// Each new seal's size, with the time at which the first node had it.
fn watch_seals(park: &Park, over: &AtomicBool) -> Vec<(Instant, u64)> {
    let mut seals: Vec<(Instant, u64)> = Vec::new();
    loop {
        // Read the flag first, so that the last seal is still recorded.
        let is_over = over.load(Ordering::Relaxed);
        let status = park.nodes()[0].status();
        let size = status.ok().and_then(|status| status.sealed);
        let size = size.map_or(0, |sealed| sealed.size);
        if seals.last().is_none_or(|(_, last)| *last < size) {
            seals.push((Instant::now(), size));
        }
        if is_over {
            return seals;
        }
        thread::sleep(POLL);
    }
}

fn figures(
    nodes: u64,
    ways: &[ReadingTimes],
    seals: &[(Instant, u64)],
) -> anyhow::Result<ReadingFigures> {
    let committed: Vec<Duration> = ways.iter().map(|way| way.committed - way.begun).collect();
    let sealed = ways.iter().map(|way| {
        let seal = seals.iter().find(|(_, size)| *size > way.leaf);
        let (time, _) = seal.context("an entry was not sealed")?;
        Ok(time.saturating_duration_since(way.begun))
    });
    let [sealed_p50, sealed_max] = quantiles(sealed.collect::<anyhow::Result<_>>()?, [500, 1_000]);
    let [committed_p50, committed_max] = quantiles(committed, [500, 1_000]);
    Ok(ReadingFigures {
        nodes,
        readings: ways.len(),
        committed_p50_us: u64::try_from(committed_p50.as_micros())?,
        committed_max_us: u64::try_from(committed_max.as_micros())?,
        sealed_p50_ms: u64::try_from(sealed_p50.as_millis())?,
        sealed_max_ms: u64::try_from(sealed_max.as_millis())?,
    })
}
