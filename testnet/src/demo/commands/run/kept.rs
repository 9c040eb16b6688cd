//! A park that `run --keep` leaves running: its keys, the commands for a first trade, and
//! `run --resume`, which fast-forwards it to that trade's settlement.

use std::fs;
use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};
use wattle_client::Client;
use wattle_formats::event::{Action, Reading};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;

use super::{Run, page};
use crate::harness::command::this_program;
use crate::harness::drive::{STEP_TIMEOUT, Submitter, Tally, in_parallel};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{NodeProcess, Park, wait_for};
use crate::harness::profile::park_time;
use crate::harness::profile::{MeterKind, ParkProfile};
use crate::harness::script::{Step, meter_id};

const METERS_FILE: &str = "meters.json";
/// At 14:00, the hour after noon is settled.
const RESUMED_QUARTER: u8 = 14 * 4;
const NOON: u64 = DeliveryInterval::PER_DAY / 2;

/// What the simulated meters need in order to continue.
#[derive(Serialize, Deserialize)]
struct Meters {
    seed: [u8; 32],
    /// Each meter's energy on the first day, which it repeats.
    days: Vec<Vec<WattHours>>,
}

/// Saves the keys and the meters.
pub(super) fn save(run: &Run<'_>, seed: [u8; 32], folder: &Path) -> anyhow::Result<()> {
    let days = run.profile.meters.iter().map(|meter| {
        let day = (0..DeliveryInterval::PER_DAY).map(|it| run.profile.first_interval.plus(it));
        day.map(|at| meter.energy.get(&at).copied().unwrap_or_default())
            .collect()
    });
    let meters = Meters {
        seed,
        days: days.collect(),
    };
    fs::write(folder.join(METERS_FILE), serde_json::to_vec(&meters)?)?;
    write_keys(run, folder)
}

/// The commands to copy. The tenant tutorial has the same ones.
pub(super) fn instructions(park: &Park, profile: &ParkProfile) -> anyhow::Result<String> {
    let program = this_program()?;
    let programs = program.parent().context("a program is in a directory")?;
    let (folder, url) = (park.folder().display().to_string(), page(park));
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
        format!("  export WATTLE_URL={url} WATTLE_DATA_DIR=\"$PWD/client\""),
        format!("  wattle --url {url} node status"),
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
        "  wattle --key keys/regulator.pem log export --out audit".to_owned(),
        "  wattle verify audit --policy policy".to_owned(),
        "End the park with:".to_owned(),
        format!("  kill {}", processes.join(" ")),
    ]);
    Ok(lines.join("\n"))
}

/// Advances by the hour, so that every reading arrives before its initial settlement.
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
    let (keyring, offset) = (
        Keyring::from_seed(meters.seed),
        park.genesis().body().utc_offset_minutes,
    );
    let mut now = DeliveryInterval::containing(park.now());
    loop {
        let days = meters.days.iter().enumerate();
        let sent = in_parallel(days, |(place, day)| report(&park, &keyring, place, day));
        sent.into_iter().collect::<anyhow::Result<()>>()?;
        now = now.plus((4 - LocalQuarter::of(now, offset).quarter_of_day % 4).into());
        park.advance_to(now.start())?;
        wait_for("the settlement to be sealed", STEP_TIMEOUT, || {
            let status = client.status()?;
            let is_sealed = status.sealed.is_some_and(|it| it.size == status.tree_size);
            Ok((is_sealed && status.next_settlement.settlement_due() > now.start()).then_some(()))
        })?;
        if LocalQuarter::of(now, offset).quarter_of_day == RESUMED_QUARTER {
            break;
        }
    }
    park.release_clock()?;
    Ok(format!(
        "Park time is now {}, and deliveries until 13:00 are settled.",
        park_time(now)
    ))
}

/// Sends a meter's readings since its last one, for at most a day.
fn report(park: &Park, keyring: &Keyring, place: usize, day: &[WattHours]) -> anyhow::Result<()> {
    let (signer, now) = (
        Signer::Meter(place),
        DeliveryInterval::containing(park.now()),
    );
    let client = park.client_as(keyring.key(&signer), &park.urls_from(BuildingId(1)))?;
    let mut reading: Reading = client.registers(meter_id(place), now, now)?.latest;
    let mut readings = Vec::new();
    while reading.interval.next() < now && readings.len() < day.len() {
        reading.interval = reading.interval.next();
        let elapsed = usize::try_from(reading.interval.0 - park.genesis().body().first_interval.0)?;
        reading.register.0 += day[elapsed % day.len()].0;
        readings.push(reading);
    }
    if readings.is_empty() {
        return Ok(());
    }
    let step = Step {
        at: park.now(),
        signer,
        action: Action::SubmitReadings(readings),
    };
    Submitter::new(park, keyring, BuildingId(1))?.submit(step, &Tally::default())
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
            let energy = meter.energy.get(&noon).map_or(0, |it| it.0);
            match meter.meter {
                MeterKind::Pv | MeterKind::Discharge => energy,
                MeterKind::Load | MeterKind::Charge => -energy,
            }
        });
        (flows.sum::<i64>(), &point.participant)
    });
    let (seller, buyer) = surpluses.clone().max().zip(surpluses.min())?;
    (seller.0.min(-buyer.0) >= 5_000)
        .then(|| [seller.1, buyer.1].map(|name| quoted(&format!("keys/{name}.pem"))))
}

/// One word for a shell.
fn quoted(text: &str) -> String {
    match text
        .chars()
        .all(|it| it.is_alphanumeric() || "/._-".contains(it))
    {
        true => text.to_owned(),
        false => format!("'{}'", text.replace('\'', "'\\''")),
    }
}

/// Key files with which a person can go on in a park that was left running.
fn write_keys(run: &Run<'_>, folder: &Path) -> anyhow::Result<()> {
    let keys = folder.join("keys");
    fs::create_dir_all(&keys)?;
    let mut signers = vec![
        ("registrar".to_owned(), Signer::Registrar),
        ("treasurer".to_owned(), Signer::Treasurer),
        ("regulator".to_owned(), Signer::Regulator),
    ];
    for (place, participant) in run.profile.participants.iter().enumerate() {
        signers.push((participant.name.clone(), Signer::Tenant(place)));
    }
    for (name, signer) in signers {
        let path = keys.join(format!("{name}.pem"));
        wattle_client::keyfile::write(&path, &run.keyring.seed(&signer), None)?;
    }
    Ok(())
}
