//! `wattle-gateway add`: reads a device, and puts it into the configuration, in the place of any
//! other that had its meters' IDs.

mod earlier;
mod entry;
mod offer;

use crate::config::Config;
use crate::device_output::{DeviceOutput, label, name};
use crate::files::Store;
use crate::meter::{MeterError, lacks_pairing};
use crate::power::own_power;
use anyhow::{Context as _, bail, ensure};
use clap::Args;
use entry::Entry;
use offer::{Offer, stored_registers};
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::time::timeout;
use tr::tr;
use wattle_client::api::{GATEWAY_CONFIG, GATEWAY_OFFER, GatewayMeter};
use wattle_client::{durable, system};
use wattle_devices::{Basis, Device, DeviceAddress, DeviceError, Direction, Pace, Snapshot};
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_formats::saved_text;
use wattle_words::shown;

pub(crate) use offer::OFFER_FILE;

/// A meter that reports every 15 minutes is heard within this time.
const REPORT_WAIT: Duration = Duration::from_secs(16 * 60);

/// A plant's own meter has counted this many times more in the direction of the plant's output.
const DOMINANT_FACTOR: i64 = 10;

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
    /// Correct a mistyped ID: stop reporting the meter that had this register.
    #[arg(long, value_name = "ID")]
    instead_of: Vec<u32>,
    /// Give the meters new keys, after the office has revoked this gateway's.
    #[arg(long)]
    new_key: bool,
    /// Accept a load that exports or a differing ratio, and turn that check off for the device.
    /// Also accept a register that is another meter already, or replace a device that answers.
    #[arg(long)]
    force: bool,
    /// Print no further steps, because the calling command takes them.
    #[arg(long, hide = true)]
    listed: bool,
}

/// A device's register that is one of the park's meters.
#[derive(Debug, Clone, Copy)]
struct Mapping {
    meter: MeterId,
    register: Direction,
    kind: MeterKind,
    /// Whether another register was this meter until now.
    is_replaced: bool,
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
    let direction = total.parse().map_err(|_| odd())?;
    let id = id
        .parse()
        .map_err(|_| tr!("invalid meter ID {id}", id = format!("{id:?}")))?;
    Ok((direction, id))
}

pub(crate) async fn run(args: &AddArgs) -> anyhow::Result<()> {
    let text = configuration(args)?;
    let existing = Config::parse(&args.config, &text)?;
    let mut address = DeviceAddress::new(&args.address);
    address.profile.clone_from(&args.profile);
    let mut device = Device::prepare(&address, &existing.profiles, Pace::Configured).await?;
    let snapshot = first_reading(&mut device).await?;
    let address = device.address().clone();
    let stored = stored_registers(&mut device, &snapshot, &existing).await;
    // The earlier device may share its serial port.
    drop(device);
    let device_output = DeviceOutput {
        address: &address,
        snapshot: Some(&snapshot),
    };
    print!("{device_output}");

    let mut mappings = mappings(args, &snapshot)?;
    for mapping in &mappings {
        check_total(&snapshot, mapping.register, args.allow_hybrid_generation)?;
        warn_of_counter(&snapshot, mapping.register);
    }
    warn_of_pairing(&address);
    let mut settings = check_installation(args, &snapshot, &mappings)?;
    settings.extend(
        args.allow_hybrid_generation
            .then_some(("allow_hybrid_generation", true)),
    );

    let mut offer = Offer::read(&existing)?;
    let new = earlier::NewDevice {
        address: &address,
        serial: &snapshot.identity.serial,
    };
    let section = new.check(&mut mappings, args, &existing, &offer).await?;

    let store = Store::new(Path::new(""), &args.config, &existing.data_dir);
    let profile = address.profile.as_deref();
    let entry = Entry {
        at: store.address(&args.address)?,
        profile: profile.map(|profile| store.profile(profile)).transpose()?,
        mappings: &mappings,
        dropped: &args.instead_of,
        settings,
        section,
    };
    let text = entry.put_into(&text)?;
    let config = Config::parse(&args.config, &text)?;

    // A running gateway starts again when the offer changes, so that is written last.
    let add = |mapping: &Mapping| offer.add(*mapping, &snapshot, &stored, args, &config);
    let meters: Vec<GatewayMeter> = mappings.iter().map(add).collect::<anyhow::Result<_>>()?;
    let written = durable::replace(&args.config, text.as_bytes());
    written.with_context(|| tr!("cannot write {}", args.config.display()))?;
    let file = offer.write(&config)?;

    if args.listed {
        return offer::publish(&file).with_context(|| tr!("cannot write {}", GATEWAY_OFFER));
    }
    let is_new = |meter: &GatewayMeter| !existing.has_meter(meter.meter);
    print_steps(args, &file, meters.iter().any(is_new))?;
    let new_meters = Vec::from_iter(meters.into_iter().filter(is_new));
    print_registrations(args, &new_meters, &snapshot)
}

fn is_packaged(args: &AddArgs) -> bool {
    args.config == Path::new(GATEWAY_CONFIG)
}

/// The text of the configuration, or of a new one.
fn configuration(args: &AddArgs) -> anyhow::Result<String> {
    let mut nodes = args.nodes.clone();
    if is_packaged(args) {
        check_packaged_user()?;
        nodes.extend(nodes.is_empty().then(|| OWN_NODE.to_owned()));
    }

    match fs::read(&args.config).and_then(saved_text::decode) {
        Ok(text) => Ok(text),
        Err(error) if error.kind() == io::ErrorKind::NotFound && !nodes.is_empty() => {
            let nodes = toml::Value::from(nodes);
            Ok(format!("nodes = {nodes}\ndata_dir = \"gateway\"\n"))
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
    }
}

fn mappings(args: &AddArgs, snapshot: &Snapshot) -> anyhow::Result<Vec<Mapping>> {
    // If the device also meters export or generation, its import is not the whole load.
    let mut directions = args.meters.iter().map(|(direction, _)| direction);
    let is_at_grid = directions.any(|one| matches!(one, Direction::Export | Direction::Generation));

    let mapping = |&(direction, id): &(Direction, u32)| {
        let kind = match direction {
            Direction::Import if !is_at_grid => MeterKind::Load,
            Direction::Export => MeterKind::Export,
            Direction::Generation => MeterKind::Generation,
            Direction::Charge => MeterKind::Charge,
            Direction::Discharge => MeterKind::Discharge,
            _ => MeterKind::Import,
        };
        let is_plants_meter = kind == MeterKind::Generation
            && args.meters.len() == 1
            && snapshot.register(direction).is_none();
        let register = if is_plants_meter {
            output_register(snapshot, id)?
        } else {
            direction
        };
        Ok(Mapping {
            meter: MeterId(id),
            register,
            kind,
            is_replaced: false,
        })
    };
    args.meters.iter().map(mapping).collect()
}

/// The register in which an ordinary meter counts the output of the plant behind it.
fn output_register(snapshot: &Snapshot, id: u32) -> anyhow::Result<Direction> {
    let total = |direction| Some(snapshot.register(direction)?.energy.0);
    let dominates = |own: i64, other: i64| own / DOMINANT_FACTOR > other;
    let direction = match (total(Direction::Import), total(Direction::Export)) {
        (None, None) => return Ok(Direction::Generation),
        (Some(_), None) => Direction::Import,
        (None, Some(_)) => Direction::Export,
        (Some(import), Some(export)) if dominates(import, export) => Direction::Import,
        (Some(import), Some(export)) if dominates(export, import) => Direction::Export,
        _ => bail!(tr!(
            "the plant's output could be in either register. Watch which one advances in \
             sunshine, and use --meter import={0} or --meter export={0}",
            id
        )),
    };

    let note = tr!(
        "note: this meter counts the plant's output as {}",
        label(direction)
    );
    eprintln!("{note}");
    Ok(direction)
}

fn warn_of_counter(snapshot: &Snapshot, direction: Direction) {
    if own_power(snapshot, direction).is_none() {
        eprintln!(
            "{}",
            tr!(
                "warning: the device shows no power for {}, so a stuck or wrongly scaled \
                 counter goes unnoticed",
                label(direction)
            )
        );
    }

    let is_zero = snapshot
        .register(direction)
        .is_some_and(|it| it.energy.0 == 0);
    if is_zero && own_power(snapshot, direction).is_some_and(|watts| watts > 0) {
        eprintln!(
            "{}",
            tr!(
                "warning: the {} counter is zero although power flows; compare it with the \
                 display, because a counter that does not move is never billed",
                label(direction)
            )
        );
    }
}

fn warn_of_pairing(address: &DeviceAddress) {
    if lacks_pairing(address.profile.as_deref()) {
        eprintln!(
            "{}",
            tr!(
                "warning: add +positive-import to the profile if the logger shows positive power \
                 while the site buys energy, and otherwise +positive-export"
            )
        );
    }
}

/// Says how the offer reaches the office.
fn print_steps(args: &AddArgs, offer: &Path, has_new_meter: bool) -> io::Result<()> {
    let mut output = io::stdout().lock();
    let is_published = is_packaged(args) && offer::publish(offer).is_ok();
    match (is_published, has_new_meter) {
        (true, true) => {
            let steps = tr!(
                "add this machine's other devices. Then join it to the park with --gateway, or on \
                 the office's own computer run:"
            );
            let start = "sudo systemctl enable --now wattle-gateway";
            writeln!(output, "{steps}\n  {start}\n  wattle metering adopt")
        }
        (true, false) => {
            let advice = tr!(
                "the office must adopt this change. Give it a copy of {}, which holds no secret. \
                 It runs this, without the file if the gateway is on its own computer:",
                GATEWAY_OFFER
            );
            writeln!(output, "{advice}\n  wattle metering adopt adopt.json")
        }
        (false, _) => {
            let file = shown::path(&args.config);
            let start = tr!("once all devices are added, start the gateway unless it is running:");
            writeln!(output, "{start}\n  wattle-gateway run --config {file}")?;
            let advice = tr!("if the office has listed these meters, give it a copy of this file:");
            let offer = shown::path(offer);
            writeln!(output, "{advice}\n  wattle metering adopt {offer}")
        }
    }
}

/// Says what to do with new meters that the office has not listed.
fn print_registrations(
    args: &AddArgs,
    meters: &[GatewayMeter],
    snapshot: &Snapshot,
) -> anyhow::Result<()> {
    if meters.is_empty() {
        return Ok(());
    }
    let mut output = io::stdout().lock();
    for meter in meters {
        let ratio = meter.ratio.filter(|ratio| *ratio > 1);
        let option = ratio.map(|ratio| format!(" --ratio {ratio}"));
        writeln!(
            output,
            "{}{}",
            registration(meter),
            option.unwrap_or_default()
        )?;
    }

    let is_before_losses = |(direction, _): &(Direction, u32)| {
        let register = snapshot.register(*direction);
        register.is_some_and(|register| register.basis == Basis::PvInput)
    };
    let is_at_grid = meters.iter().any(|meter| meter.kind == MeterKind::Import);
    if is_at_grid || args.meters.iter().any(is_before_losses) {
        let text = tr!("these meters need a point that is registered with --metering connection");
        writeln!(output, "{text}")?;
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
    mappings: &[Mapping],
) -> anyhow::Result<Vec<(&'static str, bool)>> {
    let mut overrides = Vec::new();
    let is_load = mappings.iter().any(|one| one.kind == MeterKind::Load);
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
        overrides.push(("check_power", false));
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
        overrides.push(("check_ratio", false));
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
