//! Measures a gateway's resource use with many meters, and the delay until readings are recorded.
//!
//! The meters are simulated on local sockets. Park time is accelerated, so the gateway does an
//! interval's work in seconds. Its CPU time is reported per interval.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context;
use serde::Serialize;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;

use crate::harness::crowd::crowd;
use crate::harness::datasets;
use crate::harness::drive::{self, Tally};
use crate::harness::keyring::Keyring;
use crate::harness::metered::MeteredBuilding;
use crate::harness::park::{Park, ParkSettings, wait_for};
use crate::harness::profile::ParkProfile;
use crate::harness::replay::ParkPrices;
use crate::harness::script::Script;
use crate::lab::measure::quantiles;

/// Seconds of park time per second, so an interval takes 15 seconds.
const SPEED: u32 = 60;
/// For registrations, before the first gate.
const HEAD_START: Duration = Duration::from_secs(20);
/// The timeout for readings to be recorded.
const RECORDED_MAX: Duration = Duration::from_secs(60);
const BUILDING: BuildingId = BuildingId(1);

/// What was measured.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct GatewayFigures {
    /// Meters, each a device of its own.
    pub meters: usize,
    /// Quarters of an hour.
    pub intervals: u64,
    /// The gateway's processor time for one of them, in milliseconds.
    pub processor_ms: u64,
    /// Its peak memory, in kilobytes.
    pub peak_memory_kb: u64,
    /// The median real time from an interval's end until all its readings are recorded, in
    /// milliseconds.
    pub recorded_p50_ms: u64,
    /// The slowest.
    pub recorded_max_ms: u64,
}

/// Runs a one-node park in `folder`, and a gateway that reads about `meters` meters.
///
/// # Errors
/// If the park does not start, or the gateway does not read every meter.
pub fn measure(
    folder: &Path,
    program: &Path,
    (meters, intervals): (usize, u64),
) -> anyhow::Result<GatewayFigures> {
    let profile = metered_profile(meters)?;
    let prices = ParkPrices::bundled();
    let keyring = Keyring::from_seed([0; 32]);
    let script = Script::new(&profile, &prices, &keyring);
    let settings = ParkSettings {
        program: program.to_owned(),
        nodes: 1,
        speed: SPEED,
        head_start: HEAD_START,
    };
    let first_gate = profile.first_interval.gate_closure();
    let park = Park::found(&folder.join("park"), &script, first_gate, &settings)?;
    park.start()?;
    drive::register(&park, &script, &keyring, &Tally::default())?;
    let whose = (BUILDING, program.to_owned());
    let mut metered = MeteredBuilding::new(&park, &script, &keyring, whose)?;
    metered.start()?;
    let mut recorded = Vec::new();
    // The first interval is not measured, because the gateway starts partway through it.
    let first = DeliveryInterval::containing(park.now()).max(profile.first_interval);
    let mut begun = Duration::ZERO;
    for interval in (0..=intervals).map(|place| first.plus(place)) {
        wait_for("the end of an interval", RECORDED_MAX, || {
            Ok((park.now() >= interval.end()).then_some(()))
        })?;
        let since = Instant::now();
        wait_for("all registers", RECORDED_MAX, || {
            let all = metered.recorded(&park, &keyring, (interval, interval))?;
            Ok(all
                .iter()
                .all(|meter| !meter.registers.is_empty())
                .then_some(()))
        })?;
        let spent = metered.processor_time().context("the gateway runs")?;
        if interval == first {
            begun = spent;
        } else {
            recorded.push(since.elapsed())
        }
    }
    let spent = metered.processor_time().context("the gateway runs")? - begun;
    let [median, slowest] = quantiles(recorded, [500, 1_000]);
    let milliseconds = |time: Duration| u64::try_from(time.as_millis());
    let figures = GatewayFigures {
        meters: metered.places().count(),
        intervals,
        processor_ms: milliseconds(spent)? / intervals,
        peak_memory_kb: metered.peak_memory_kb().context("the gateway runs")?,
        recorded_p50_ms: milliseconds(median)?,
        recorded_max_ms: milliseconds(slowest)?,
    };
    drop(metered);
    park.stop()?;
    Ok(figures)
}

/// A park with `meters` meters, all in one building.
fn metered_profile(meters: usize) -> anyhow::Result<ParkProfile> {
    let base = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 1)?;
    let per_tenant = base.meters.len() / base.participants.len();
    let mut profile = crowd(&base, meters.div_ceil(per_tenant.max(1)), 1);
    profile.meters.truncate(meters);
    for meter in &mut profile.meters {
        meter.building = BUILDING;
    }
    Ok(profile)
}
