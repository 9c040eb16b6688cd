//! A park that `run --keep` leaves running: its keys, the commands for a first trade, and
//! `run --resume`, which fast-forwards it to that trade's settlement.

use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use wattle_client::Client;
use wattle_client::api::Sealed;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::BuildingId;

use super::Run;
use crate::demo::repeating_meters::RepeatingMeters;
use crate::harness::command::this_program;
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::keyring::Keyring;
use crate::harness::park::{NodeProcess, Park, wait_for};
use crate::harness::profile::ParkProfile;
use crate::harness::profile::park_time;

const METERS_FILE: &str = "meters.json";
/// At 14:00, the hour after noon is settled.
const RESUMED_QUARTER: u8 = 14 * 4;
const NOON: u64 = DeliveryInterval::PER_DAY / 2;

/// What the simulated meters need in order to continue.
#[derive(Serialize, Deserialize)]
struct Meters {
    seed: [u8; 32],
    days: RepeatingMeters,
}

/// Saves the keys and the meters.
pub(super) fn save(run: &Run<'_>, seed: [u8; 32], folder: &Path) -> anyhow::Result<()> {
    let days = RepeatingMeters::new(run.profile);
    fs::write(
        folder.join(METERS_FILE),
        serde_json::to_vec(&Meters { seed, days })?,
    )?;
    run.keyring.write_files(run.profile, &folder.join("keys"))
}

/// The commands to copy.
pub(super) fn instructions(park: &Park, profile: &ParkProfile) -> anyhow::Result<String> {
    let program = this_program()?;
    let programs = program.parent().context("a program is in a directory")?;
    let folder = park.folder().display().to_string();
    let urls = park.urls_from(BuildingId(1)).join(",");
    let mut lines = vec![
        format!("The park is left running in {folder}. Its keys have no passphrases."),
        "Prepare a terminal:".to_owned(),
    ];
    if !programs.join("wattle").exists() {
        let profile = if cfg!(debug_assertions) {
            ""
        } else {
            " --release"
        };
        lines.push(format!("  cargo build{profile} --bin wattle"));
    }
    lines.extend([
        format!(
            "  export PATH={}:\"$PATH\"",
            quoted(&programs.display().to_string())
        ),
        format!("  cd {}", quoted(&folder)),
        format!("  export WATTLE_URL={urls} WATTLE_DATA_DIR=\"$PWD/client\""),
        "  wattle node status".to_owned(),
    ]);
    if let Some([seller, buyer]) = traders(profile) {
        lines.extend([
            "Sell as one tenant, and buy as another:".to_owned(),
            format!("  wattle --key {seller} sell 5kWh --price pool --at 12:00"),
            format!("  wattle --key {buyer} buy 5kWh --price pool --at 12:00"),
            "Fast-forward to the afternoon, and see the fill and its settlement:".to_owned(),
            "  wattle-testnet run --resume .".to_owned(),
            format!("  wattle --key {buyer} status"),
            format!("  wattle --key {seller} statement explain --at 12:00"),
        ]);
    }
    let processes = park.nodes().iter().filter_map(NodeProcess::pid);
    let processes: Vec<String> = processes.map(|pid| pid.to_string()).collect();
    lines.extend([
        "Export the ledger, and verify it offline:".to_owned(),
        "  wattle --key keys/regulator.pem export --out audit".to_owned(),
        "  wattle verify audit --policy policy".to_owned(),
        "End the park with:".to_owned(),
        format!("  kill {}", processes.join(" ")),
    ]);
    Ok(lines.join("\n"))
}

/// Advances the park to the next 14:00.
pub(super) fn resume(folder: &Path) -> anyhow::Result<String> {
    let saved = fs::read(folder.join(METERS_FILE)).with_context(|| {
        format!(
            "{} is not the directory that `run --keep` printed",
            folder.display()
        )
    })?;
    let meters: Meters = serde_json::from_slice(&saved)?;
    let park = Park::reopen(&folder.canonicalize()?, &this_program()?)?;
    let client = Client::new(&park.urls_from(BuildingId(1)))?;
    client
        .status()
        .context("the park is not running; start a new one with `run --keep`")?;
    let keyring = Keyring::from_seed(meters.seed);
    let offset = park.genesis().body().utc_offset_minutes;
    let mut now = DeliveryInterval::containing(park.now()).next();
    while LocalQuarter::of(now, offset).quarter_of_day != RESUMED_QUARTER {
        now = now.next();
    }
    meters.days.advance(&park, &keyring, now)?;
    wait_for("the settlement to be sealed", STEP_TIMEOUT, || {
        let status = client.status()?;
        let is_settled = |sealed: &Sealed| sealed.time_ms >= now.start();
        Ok(status.sealed.filter(is_settled))
    })?;
    park.release_clock()?;
    Ok(format!(
        "Park time is now {}, and deliveries until 13:00 are settled.",
        park_time(now)
    ))
}

/// The key files of the tenants with one point that have the most surplus and demand at noon.
fn traders(profile: &ParkProfile) -> Option<[String; 2]> {
    let noon = profile.first_interval.plus(NOON);
    let has_one_point = |name: &str| {
        profile
            .points
            .iter()
            .filter(|it| it.participant == name)
            .count()
            == 1
    };
    let points = profile
        .points
        .iter()
        .filter(|it| has_one_point(&it.participant));
    let surpluses = points.map(|point| {
        let flows = profile.meters_of(point.point).iter().map(|meter| {
            let energy = meter.energy.get(&noon).copied().unwrap_or_default();
            meter.meter.net_wh(energy)
        });
        (flows.sum::<i64>(), &point.participant)
    });
    let (seller, buyer) = surpluses.clone().max().zip(surpluses.min())?;
    (seller.0.min(-buyer.0) >= 5_000)
        .then(|| [seller.1, buyer.1].map(|name| quoted(&format!("keys/{name}.pem"))))
}

/// Quotes `text` as one shell word.
fn quoted(text: &str) -> String {
    if text
        .chars()
        .all(|it| it.is_alphanumeric() || "/._-".contains(it))
    {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', "'\\''"))
    }
}
