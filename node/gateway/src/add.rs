//! `wattle-gateway add`: reads a device, creates keys for its meters and adds it to the
//! configuration.

use crate::config::Config;
use crate::device_output::{DeviceOutput, label, name};
use crate::files::Store;
use crate::meter::{MeterError, lacks_pairing};
use crate::power::own_power;
use anyhow::{Context as _, bail, ensure};
use clap::Args;
use std::fmt::Write as _;
use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tr::tr;
use wattle_client::api::{GATEWAY_CONFIG, GATEWAY_OFFER, GatewayMeter};
use wattle_client::clock::wall_ms;
use wattle_client::{durable, keyfile, system};
use wattle_devices::{Basis, Device, DeviceAddress, DeviceError, Direction, Pace, Snapshot};
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_formats::saved_text;
use wattle_market::interval::Timestamp;
use wattle_words::shown;

/// A meter that reports every 15 minutes is heard within this time.
const REPORT_WAIT: Duration = Duration::from_secs(16 * 60);

/// The file in the data directory that lists the public keys and registers of the meters.
const OFFER_FILE: &str = "adopt.json";

/// The packaged gateway starts with its own machine's node, from which it learns of the others.
const OWN_NODE: &str = "https://127.0.0.1:8080";

/// Arguments for adding a device.
#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    /// Device address, such as tcp://10.0.0.7/1 (see docs/reference/devices.md for all formats).
    address: String,
    /// Device profile; detected automatically if omitted.
    #[arg(long)]
    profile: Option<String>,
    /// Map an energy register to a meter ID, such as import=3; repeat for each meter.
    #[arg(long = "meter", value_name = "TOTAL=ID", required = true, value_parser = pair)]
    meters: Vec<(Direction, u32)>,
    /// The configuration file; created if it is missing and --node is given.
    #[arg(long, value_name = "FILE", default_value = GATEWAY_CONFIG)]
    config: PathBuf,
    /// Node URL, such as https://10.0.0.2:8080; the packaged gateway uses this machine's node.
    #[arg(long = "node", value_name = "URL")]
    nodes: Vec<String>,
    /// Accept generation that includes battery flows, if the battery was detected in error.
    #[arg(long)]
    allow_hybrid_generation: bool,
    /// Ratio of the installed transformers, such as 80; defaults to the device's setting.
    #[arg(long, value_parser = clap::value_parser!(i64).range(1..))]
    ratio: Option<i64>,
    /// Accept a load that exports, a differing ratio or a register that is another meter already,
    /// and turn that check off for the device.
    #[arg(long)]
    force: bool,
}

/// Repeating the command with a corrected ID would bill one register to two meters.
fn check_unmapped(args: &AddArgs, address: &str, existing: &Config) -> anyhow::Result<()> {
    let same = existing
        .devices
        .iter()
        .filter(|device| device.at == address);
    for (direction, old) in same.flat_map(|device| &device.meters) {
        let is_remapped =
            |(new_direction, new): &(Direction, u32)| new_direction == direction && new != old;
        if !args.force && args.meters.iter().any(is_remapped) {
            bail!(tr!(
                "this register is already meter {0}. To correct that, delete the device's section \
                 in {1}, and repeat this command. --force reports it as both meters",
                old,
                shown::path(&args.config)
            ));
        }
    }
    Ok(())
}

fn pair(text: &str) -> Result<(Direction, u32), String> {
    let (total, id) = text
        .split_once('=')
        .ok_or_else(|| tr!("expected TOTAL=ID, such as import=3"))?;
    let odd = || {
        tr!(
            "unknown energy register {total}; use import, export, generation, charge or \
             discharge",
            total = format!("{total:?}")
        )
    };
    let direction = total.parse().map_err(|()| odd())?;
    let id = id
        .parse()
        .map_err(|_| tr!("invalid meter ID {id}", id = format!("{id:?}")))?;
    Ok((direction, id))
}

pub(crate) async fn run(args: &AddArgs) -> anyhow::Result<()> {
    let is_packaged = args.config == Path::new(GATEWAY_CONFIG);
    let mut nodes = args.nodes.clone();
    if is_packaged {
        check_packaged_user()?;
        nodes.extend(nodes.is_empty().then(|| OWN_NODE.to_owned()));
    }

    let text = match fs::read(&args.config).and_then(saved_text::decode) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound && !nodes.is_empty() => {
            let nodes = toml::Value::from(nodes);
            format!("nodes = {nodes}\ndata_dir = \"gateway\"\n")
        }
        Err(error) => {
            let file = shown::path(&args.config);
            bail!(
                "{}",
                tr!(
                    "cannot read {file}: {error}; pass --node URL to create it",
                    file,
                    error
                )
            );
        }
    };
    let existing = Config::parse(&args.config, &text)?;
    let mut address = DeviceAddress::new(&args.address);
    address.profile.clone_from(&args.profile);
    let mut device = Device::prepare(&address, &existing.profiles, Pace::Configured).await?;
    let snapshot = first_reading(&mut device).await?;
    let device_output = DeviceOutput {
        address: device.address(),
        snapshot: Some(&snapshot),
    };
    print!("{device_output}");
    for (direction, _) in &args.meters {
        check_total(&snapshot, *direction, args.allow_hybrid_generation)?;
        if own_power(&snapshot, *direction).is_none() {
            eprintln!(
                "{}",
                tr!(
                    "warning: the device shows no power for {}, so a stuck or wrongly scaled \
                     counter goes unnoticed",
                    label(*direction)
                )
            );
        }
        let is_zero = snapshot
            .register(*direction)
            .is_some_and(|it| it.energy.0 == 0);
        if is_zero && own_power(&snapshot, *direction).is_some_and(|watts| watts > 0) {
            eprintln!(
                "{}",
                tr!(
                    "warning: the {} counter is zero although power flows; compare it with the \
                     display, because a counter that does not move is never billed",
                    label(*direction)
                )
            );
        }
    }
    if lacks_pairing(device.address().profile.as_deref()) {
        eprintln!(
            "{}",
            tr!(
                "warning: add +positive-import to the profile if the logger shows positive power \
                 while the site buys energy, and otherwise +positive-export"
            )
        );
    }
    // If the device also meters export or generation, its import is not the whole load.
    let is_at_grid = args
        .meters
        .iter()
        .any(|(direction, _)| matches!(direction, Direction::Export | Direction::Generation));
    let overrides = check_installation(args, &snapshot, is_at_grid)?;
    let store = Store::new(Path::new(""), &args.config, &existing.data_dir);
    let profile = device.address().profile.as_deref();
    let profile = profile.map(|profile| store.profile(profile)).transpose()?;
    let stored = store.address(&args.address)?;
    check_unmapped(args, &stored, &existing)?;
    let section = section(args, &stored, profile.as_deref());
    let config = write(&args.config, &(text + &section + &overrides))?;
    let mut output = io::stdout().lock();
    let meters = args.meters.iter().map(|(direction, id)| {
        gateway_meter(&config, *direction, MeterId(*id), is_at_grid, &snapshot)
    });
    let meters = meters.collect::<anyhow::Result<Vec<GatewayMeter>>>()?;
    let offer = offer(&config, &meters)?;
    if is_packaged && publish(&offer).is_ok() {
        let steps = tr!(
            "add this machine's other devices. Then join it to the park with --gateway, or on the \
             office's own computer run:"
        );
        let start = "sudo systemctl enable --now wattle-gateway";
        writeln!(output, "{steps}\n  {start}\n  wattle metering adopt")?;
        let restart = tr!("if the gateway is running already, restart it.");
        writeln!(output, "{restart}")?;
    } else {
        let file = shown::path(&args.config);
        let start = tr!("once all devices are added, start or restart the gateway:");
        writeln!(output, "{start}\n  wattle-gateway run --config {file}")?;
        let advice = tr!("if the office has listed these meters, give it a copy of this file:");
        let offer = shown::path(&offer);
        writeln!(output, "{advice}\n  wattle metering adopt {offer}")?;
    }

    for meter in &meters {
        let command = registration(meter);
        let ratio = args
            .ratio
            .or(snapshot.ratio)
            .filter(|it| *it > 1)
            .map(|it| format!(" --ratio {it}"));
        writeln!(output, "{command}{}", ratio.unwrap_or_default())?;
    }
    let needs_connection = args.meters.iter().any(|(direction, _)| {
        *direction == Direction::Import && is_at_grid
            || snapshot
                .register(*direction)
                .is_some_and(|one| one.basis == Basis::PvInput)
    });
    if needs_connection {
        writeln!(
            output,
            "{}",
            tr!("these meters need a point that is registered with --metering connection")
        )?;
    }
    let finish = tr!(
        "a meter that is registered in this way starts at the next boundary; two minutes later, \
         get its exact register:"
    );
    let file = shown::path(&args.config);
    writeln!(output, "{finish}\n  wattle meter opening --config {file}")?;
    Ok(())
}

/// The service could not read the files of any other user, not even root's.
fn check_packaged_user() -> anyhow::Result<()> {
    let directory = Path::new(GATEWAY_CONFIG).parent().map(fs::metadata);
    let Some(Ok(directory)) = directory else {
        bail!(tr!(
            "the gateway's package is not installed; install it, or add --config FILE --node URL"
        ));
    };
    let user = system::current_user();
    if system::owner_of(&directory) == user {
        return Ok(());
    }

    let advice =
        tr!("run this command as the gateway's user: sudo -u wattle-gateway wattle meter add");
    ensure!(user == Some(0), advice);
    eprintln!("{}", tr!("warning: {}", advice));
    Ok(())
}

/// Copies the offer to where the machine's other users can read it.
fn publish(offer: &Path) -> io::Result<()> {
    durable::replace(Path::new(GATEWAY_OFFER), &fs::read(offer)?)?;
    fs::set_permissions(GATEWAY_OFFER, fs::Permissions::from_mode(0o644))
}

/// Waits for a publishing meter's first report, and meanwhile prints any missing fields.
async fn first_reading(device: &mut Device) -> Result<Snapshot, DeviceError> {
    if device.address().bus().is_some() || device.address().at.contains("timeout_ms=") {
        return device.read().await;
    }
    eprintln!(
        "{}",
        tr!("waiting up to 16 minutes for the meter's next report")
    );
    let start = Instant::now();
    let tick = Duration::from_secs(1);
    let mut shown = Vec::new();
    loop {
        match timeout(tick, device.read()).await {
            Ok(result) if start.elapsed() > REPORT_WAIT => return result,
            Ok(Err(error @ DeviceError::MissingField { .. })) if !shown.contains(&error) => {
                eprintln!("{error}");
                shown.push(error);
            }
            Ok(Err(DeviceError::Unheard { .. } | DeviceError::MissingField { .. })) | Err(_) => {}
            Ok(result) => return result,
        }
        let _idle = timeout(tick, device.changed()).await;
    }
}

/// Rejects common installation mistakes. With `--force`, returns the settings that accept them.
fn check_installation(
    args: &AddArgs,
    snapshot: &Snapshot,
    is_at_grid: bool,
) -> anyhow::Result<String> {
    let mut overrides = String::new();
    let is_load = !is_at_grid && args.meters.iter().any(|it| it.0 == Direction::Import);
    let total = |direction| snapshot.register(direction).map_or(0, |it| it.energy.0);
    // While a load is idle, its counters still show which way it has run.
    let exports = match own_power(snapshot, Direction::Import).unwrap_or(0) {
        ..-5 => true,
        6.. => false,
        _ => total(Direction::Export) > total(Direction::Import).saturating_add(10_000),
    };
    if is_load && exports {
        ensure!(
            args.force,
            "{}",
            tr!(
                "this load exports energy, so its transformers are probably reversed; correct the \
                 wiring, add --meter export=ID if there is a plant behind it, or use --force"
            )
        );
        overrides += "check_power = false\n";
    }
    if let Some((stated, own)) = args
        .ratio
        .zip(snapshot.ratio)
        .filter(|(stated, own)| *own > 1 && stated != own)
    {
        ensure!(
            args.force,
            "{}",
            tr!(
                "the device is set to ratio {0}, not {1}; check the transformers' nameplates and \
                 correct one of them, or use --force",
                own,
                stated
            )
        );
        overrides += "check_ratio = false\n";
    }
    Ok(overrides)
}

/// Checks that a device has a total and that it can be billed.
pub(crate) fn check_total(
    snapshot: &Snapshot,
    direction: Direction,
    allow_hybrid_generation: bool,
) -> anyhow::Result<()> {
    let missing = || tr!("the device does not report {} energy", label(direction));
    let basis = snapshot.register(direction).with_context(missing)?.basis;
    ensure!(
        basis != Basis::IncludesBattery || allow_hybrid_generation,
        MeterError::IncludesBattery
    );
    Ok(())
}

/// The device's `[[device]]` section for the configuration file.
fn section(args: &AddArgs, at: &str, profile: Option<&str>) -> String {
    let meters = args
        .meters
        .iter()
        .map(|(direction, id)| format!("{} = {id}", name(*direction)));
    let meters: Vec<String> = meters.collect();
    let mut text = format!("\n[[device]]\nat = {}\n", toml::Value::from(at));
    if let Some(profile) = profile {
        let profile = toml::Value::from(profile);
        writeln!(text, "profile = {profile}").expect("writing to a String cannot fail");
    }
    if args.allow_hybrid_generation {
        text += "allow_hybrid_generation = true\n";
    }
    text + &format!("meters = {{ {} }}\n", meters.join(", "))
}

/// Replaces the configuration, if the new one can be used.
fn write(file: &Path, text: &str) -> anyhow::Result<Config> {
    let config = Config::parse(file, text)?;
    let written = durable::replace(file, text.as_bytes());
    written.with_context(|| tr!("cannot write {}", file.display()))?;
    Ok(config)
}

/// Creates a meter's key if it has none, and describes the meter for the office.
fn gateway_meter(
    config: &Config,
    direction: Direction,
    meter: MeterId,
    is_at_grid: bool,
    snapshot: &Snapshot,
) -> anyhow::Result<GatewayMeter> {
    durable::create_folder(&config.data_dir)?;
    let file = config.data_dir.join(format!("meter-{meter}.pem"));
    let passphrase = config.passphrase()?;
    let key = if file.exists() {
        keyfile::read(&file, passphrase.as_deref())?
    } else {
        keyfile::generate(&file, passphrase.as_deref())?
    };
    let kind = match direction {
        Direction::Import if !is_at_grid => MeterKind::Load,
        Direction::Export => MeterKind::Export,
        Direction::Generation => MeterKind::Generation,
        Direction::Charge => MeterKind::Charge,
        Direction::Discharge => MeterKind::Discharge,
        _ => MeterKind::Import,
    };

    let register = snapshot.register(direction).map(|it| it.energy);
    let now = Timestamp(wall_ms());
    Ok(GatewayMeter::new(
        meter,
        kind,
        key.public(),
        register.unwrap_or_default(),
        now,
    ))
}

/// Adds meters to the file for `wattle metering adopt`, and returns its path. Meters that are no
/// longer configured are left out.
fn offer(config: &Config, new: &[GatewayMeter]) -> anyhow::Result<PathBuf> {
    let file = config.data_dir.join(OFFER_FILE);
    let mut all: Vec<GatewayMeter> = match fs::read(&file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        bytes => bytes.and_then(|it| Ok(serde_json::from_slice(&it)?)),
    }
    .with_context(|| tr!("cannot read {}", file.display()))?;

    let is_configured = |id: MeterId| {
        let mut ids = config.devices.iter().flat_map(|it| it.meters.values());
        ids.any(|it| *it == id.0)
    };
    all.retain(|old| is_configured(old.meter) && new.iter().all(|it| it.meter != old.meter));
    all.extend(new);

    let written = durable::replace(&file, &serde_json::to_vec_pretty(&all)?);
    written.with_context(|| tr!("cannot write {}", file.display()))?;
    Ok(file)
}

/// The registrar's command for a meter that the office has not listed.
fn registration(meter: &GatewayMeter) -> String {
    let GatewayMeter {
        meter: id,
        key,
        register,
        ..
    } = meter;
    let kind = match meter.kind {
        MeterKind::Load => "load",
        MeterKind::Import => name(Direction::Import),
        MeterKind::Export => name(Direction::Export),
        MeterKind::Generation => name(Direction::Generation),
        MeterKind::Charge => name(Direction::Charge),
        MeterKind::Discharge => name(Direction::Discharge),
    };
    let advice = tr!(
        "if meter {} is not listed, the registrar registers it with its point and rating:",
        id
    );
    format!(
        "{advice}\n  wattle metering install --id {id} --point POINT --kind {kind} --rated \
         POWER --register {}Wh --meter-key {key}",
        register.0
    )
}
