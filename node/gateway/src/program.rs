//! The `wattle-gateway` command line.

use crate::add::{self, AddArgs};
use crate::config::Config;
use crate::device_output::{DeviceOutput, PrintedBattery, backup_lines};
use crate::gateway::Gateway;
use crate::{migrate, registrar};
use anyhow::Context as _;
use clap::{Parser, Subcommand};
use serde::Serialize;
use std::ffi::OsString;
use std::io::{self, IsTerminal as _, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, SystemTime};
use tokio::signal::unix::{SignalKind, signal};
use tr::tr;
use tracing_subscriber::EnvFilter;
use wattle_client::battery::{self, BatteryState, Order, Question};
use wattle_client::durable;
use wattle_devices::{Device, DeviceAddress, Profiles, ScanTarget, scan};
use wattle_words::language::{self, CatalogTranslator, Language};

/// The file in the data directory that gives a running gateway's listening address.
const READY_FILE: &str = "gateway.json";

/// Read a building's meters and inverters and submit signed readings to the park.
#[derive(Debug, Parser)]
#[command(name = "wattle-gateway", version, about)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
    /// Output language; JSON is not translated [default: from the locale]
    #[arg(long, global = true, value_name = "LANGUAGE", value_parser = ["en", "zh"])]
    lang: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Poll all configured devices until stopped by SIGTERM or SIGINT.
    Run {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Also create the battery control socket here, accessible to its group.
        #[arg(long, value_name = "DIR")]
        control_dir: Option<PathBuf>,
    },
    /// Read each configured device once without submitting readings.
    Check {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Discover devices on the specified host, network or serial port only.
    Scan {
        /// Scan target, such as 10.0.0.7, 10.0.0.0/24, 10.0.0.10-40 or /dev/ttyUSB0.
        target: ScanTarget,
        /// Modbus unit IDs, such as 1-5; defaults to 1 and 0, or 1 to 3 on a serial port.
        #[arg(long, value_name = "FIRST-LAST", value_parser = units)]
        units: Option<Units>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Show a device's current readings.
    Test {
        /// Device address, such as tcp://10.0.0.7/1 (see docs/reference/devices.md for all
        /// formats).
        address: String,
        /// Device profile; detected automatically if omitted.
        #[arg(long)]
        profile: Option<String>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// List the built-in profiles, or print one to use as a template.
    Profile {
        /// The profile to print.
        name: Option<String>,
    },
    /// Add a device to the configuration and create keys for its meters.
    Add(AddArgs),
    /// Print the registrar's commands that set new meters' measured opening registers.
    Opening {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Print time-of-use and maximum-demand registers as CSV for `wattle reading import`.
    Billing {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The day at whose start they were read; defaults to the latest first of a month.
        #[arg(long, value_name = "YYYY-MM-DD")]
        date: Option<String>,
    },
    /// Move a stopped gateway's configuration, keys and state to another directory.
    Migrate {
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// The new configuration file.
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Show or control a battery through the running gateway (experimental).
    Battery {
        /// Battery name in the configuration; optional if there is only one.
        name: Option<String>,
        /// The configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Power setpoint: positive to charge, negative to discharge.
        #[arg(long, value_name = "WATTS", allow_negative_numbers = true)]
        watts: Option<i64>,
        /// Setpoint duration, 10 to 900 seconds; control then returns to the device.
        #[arg(
            long,
            value_name = "SECONDS",
            default_value_t = 300,
            requires = "watts"
        )]
        seconds: u16,
        /// Return control to the device immediately.
        #[arg(long, conflicts_with = "watts")]
        release: bool,
    },
}

type Units = Vec<u8>;

fn units(text: &str) -> Result<Units, String> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let unit = |text: &str| text.trim().parse::<u8>().ok().filter(|unit| *unit <= 247);
    let range = unit(first)
        .zip(unit(last))
        .map(|(first, last)| first..=last);
    let units: Units = range.into_iter().flatten().collect();
    if units.is_empty() {
        Err(tr!("expected unit IDs from 0 to 247, such as 3 or 1-5"))
    } else {
        Ok(units)
    }
}

/// Runs the program. The first argument is its name, and `version` is printed by `--version`. The
/// exit code is 0 for success or a requested stop, 1 for a failure and 2 for a usage error.
pub fn main(version: &'static str, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let typed: Vec<OsString> = arguments.into_iter().collect();
    let chosen = Language::chosen(&typed, |name| std::env::var_os(name));
    wattle_client::set_translator(CatalogTranslator);
    wattle_devices::set_translator(CatalogTranslator);
    wattle_words::enable_translation();
    tr::set_translator!(CatalogTranslator);
    let parsed = language::within(chosen, || match chosen {
        Language::English => wattle_program::parse(version, typed),
        Language::Chinese => wattle_program::parse_in(version, typed, &language::translated),
    });
    let arguments: Arguments = match parsed {
        Ok(arguments) => arguments,
        Err(code) => return code,
    };
    // The service's messages go to logs, monitors and nodes, whatever the machine's locale.
    if !matches!(arguments.command, Command::Run { .. }) {
        language::set_language(chosen);
    }
    log_to_stderr();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build();
    let result = runtime
        .with_context(|| tr!("cannot start the runtime"))
        .and_then(|runtime| runtime.block_on(arguments.command.run()));
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("wattle-gateway: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn log_to_stderr() {
    let filter = EnvFilter::try_from_env("WATTLE_LOG").unwrap_or_else(|_| EnvFilter::new("info"));
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(io::stderr)
        .with_ansi(io::stderr().is_terminal());
    // It fails only where a test in this process has set one already.
    let _ = subscriber.try_init();
}

impl Command {
    async fn run(self) -> anyhow::Result<()> {
        match self {
            Command::Run {
                config,
                control_dir,
            } => run(&config, control_dir).await,
            Command::Opening { config } => registrar::opening(&config),
            Command::Billing { config, date } => registrar::billing(&config, date.as_deref()),
            Command::Migrate { config, to } => migrate::run(&config, &to),
            Command::Check { config } => check(&config).await,
            Command::Scan {
                target,
                units,
                json,
            } => {
                let target = match units {
                    Some(units) => target.with_units(units),
                    None => target,
                };
                run_scan(&target, json).await
            }
            Command::Test {
                address,
                profile,
                json,
            } => {
                let mut address = DeviceAddress::new(&address);
                address.profile = profile;
                let mut device = Device::open(&address).await?;
                let snapshot = device.read().await?;
                let output = DeviceOutput {
                    address: device.address(),
                    snapshot: Some(&snapshot),
                };
                print(&[output], json)
            }
            Command::Profile { name } => print_profile(name.as_deref()),
            Command::Add(args) => add::run(&args).await,
            Command::Battery {
                name,
                config,
                watts,
                seconds,
                release,
            } => {
                let order = match (watts, release) {
                    (Some(watts), _) => Some(Order::Power { watts, seconds }),
                    (None, true) => Some(Order::Release),
                    (None, false) => None,
                };
                let question = Question {
                    battery: name,
                    order,
                };
                let folder = Config::load(&config)?.data_dir;
                let state = battery::ask(&folder, &question)?;
                println!("{}", PrintedBattery(&state));
                if order.is_none() {
                    println!("{}", backup_lines(&state).join("\n"));
                }
                warn_without_detection(&state);
                Ok(())
            }
        }
    }
}

fn warn_without_detection(state: &BatteryState) {
    if let Some(text) = state.detection_warning() {
        eprintln!("{}", tr!("warning: {}", text));
    }
}

fn print_profile(name: Option<&str>) -> anyhow::Result<()> {
    let mut output = io::stdout().lock();
    let Some(name) = name else {
        for (name, text) in Profiles::files() {
            let title = text.lines().find_map(|line| line.strip_prefix("title = "));
            let title = title.unwrap_or_default().trim_matches('"');
            writeln!(output, "{name:<25} {}", language::translated(title))?;
        }
        return Ok(());
    };
    let found = Profiles::files().find(|(known, _)| *known == name);
    let (_, text) = found.with_context(|| {
        let names: Vec<&str> = Profiles::files().map(|(name, _)| name).collect();
        tr!(
            "unknown profile {name}; choose one of: {}",
            names.join(", "),
            name = format!("{name:?}")
        )
    })?;
    output.write_all(text.as_bytes())?;
    Ok(())
}

/// How often a running gateway looks whether a device was added.
const OFFER_CHECK_PERIOD: Duration = Duration::from_secs(1);

/// `DATA/gateway.json`.
#[derive(Debug, Serialize)]
struct ReadyFile {
    listen: SocketAddr,
    pid: u32,
}

/// Runs the gateway, and starts it again whenever `add` has changed its devices.
async fn run(file: &Path, control_dir: Option<PathBuf>) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("cannot listen for SIGTERM")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("cannot listen for SIGINT")?;
    let mut is_outdated = true;
    while std::mem::take(&mut is_outdated) {
        let offer = Config::load(file)?.data_dir.join(add::OFFER_FILE);
        let offered = modified(&offer);
        let gateway = open(file, control_dir.clone()).await?;

        let has_changed = async {
            while modified(&offer) == offered {
                tokio::time::sleep(OFFER_CHECK_PERIOD).await;
            }
        };
        let stop = async {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
                () = has_changed => is_outdated = true,
            }
        };
        gateway.run(stop).await?;
    }
    Ok(())
}

fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|known| known.modified()).ok()
}

async fn open(file: &Path, control_dir: Option<PathBuf>) -> anyhow::Result<Gateway> {
    let config = Config {
        control_dir,
        ..Config::load(file)?
    };
    let ready_file = config.data_dir.join(READY_FILE);
    let gateway = Gateway::open(config).await?;

    let listen = gateway.address()?;
    let pid = std::process::id();
    durable::replace(
        &ready_file,
        &serde_json::to_vec(&ReadyFile { listen, pid })?,
    )?;
    tracing::info!(%listen, "the gateway runs");
    Ok(gateway)
}

async fn check(file: &Path) -> anyhow::Result<()> {
    let config = Config::load(file)?;
    let mut failed = 0;
    for configured in &config.devices {
        let opened = Device::open_among(&configured.address(), &config.profiles).await;
        let read = match opened {
            Ok(mut device) => device.read().await.map(|snapshot| (device, snapshot)),
            Err(error) => Err(error),
        };
        match read {
            Ok((device, snapshot)) => {
                let output = DeviceOutput {
                    address: device.address(),
                    snapshot: Some(&snapshot),
                };
                print(&[output], false)?;
                if let Some(battery) = &configured.battery {
                    let mut state = BatteryState::new(&battery.name);
                    state.detects_outages = Some(snapshot.grid_state.is_some());
                    warn_without_detection(&state);
                }
                for (direction, meter) in &configured.meters {
                    let is_allowed = configured.allow_hybrid_generation;
                    if let Err(error) = add::check_total(&snapshot, *direction, is_allowed) {
                        failed += 1;
                        eprintln!("{}", tr!("meter {meter}: {error}", meter, error));
                    }
                }
            }
            Err(error) => {
                failed += 1;
                eprintln!("{error}");
            }
        }
    }
    anyhow::ensure!(
        failed == 0,
        tr!(
            "cannot read {failed} of the configured devices or meters",
            failed
        )
    );
    Ok(())
}

async fn run_scan(target: &ScanTarget, json: bool) -> anyhow::Result<()> {
    let mut found = Vec::new();
    let mut printing = Ok(());
    let count = scan(target, |one| {
        // Text output shows each device as soon as it responds.
        if !json && printing.is_ok() {
            printing = print(&[DeviceOutput::from(&one)], false);
        }
        found.push(one);
    });
    let count = count.await?;
    printing?;
    anyhow::ensure!(
        count > 0,
        tr!("no devices responded; check the power, cabling, address and serial settings")
    );
    if json {
        let output: Vec<DeviceOutput<'_>> = found.iter().map(DeviceOutput::from).collect();
        print(&output, true)?;
    }
    Ok(())
}

fn print(devices: &[DeviceOutput<'_>], json: bool) -> anyhow::Result<()> {
    let mut output = io::stdout().lock();
    if json {
        serde_json::to_writer_pretty(&mut output, devices)?;
        writeln!(output)?;
    } else {
        for device in devices {
            write!(output, "{device}")?;
        }
    }
    output.flush()?;
    Ok(())
}
