//! `wattle-testnet devices`: meters and inverters to try a gateway on, without hardware.

mod storage;

use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Context;
use clap::Args as ClapArgs;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{DeviceError, Direction, Frozen, Identity, Register, Snapshot};
use wattle_market::units::WattHours;

use crate::harness::command::Failure;
use storage::{Storage, Supply};

/// The first of the ports, one for each device.
const PORT: u16 = 15_020;
const QUARTER_S: i64 = 900;
const HOUR_S: i64 = 3_600;
/// How often the building's supply is checked for a change.
const SUPPLY_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, ClapArgs)]
pub(crate) struct DevicesArgs {
    /// First of the consecutive ports that the devices listen on
    #[arg(long, value_name = "PORT", default_value_t = PORT,
        value_parser = clap::value_parser!(u16).range(1_024..=65_000))]
    port: u16,

    /// Simulate ideal devices that respond immediately to every client
    #[arg(long)]
    easy: bool,

    /// Cut the grid of the inverter with the battery for as long as this file exists
    #[arg(long, value_name = "FILE")]
    outage_file: Option<PathBuf>,
}

/// A simulated register that rises at a constant power.
struct Counter {
    direction: Direction,
    /// Its total at the epoch of [`BASE_S`].
    base_wh: i64,
    power_w: i64,
}

/// 2026-01-01 00:00 UTC.
const BASE_S: i64 = 1_767_225_600;

pub(crate) fn run(args: &DevicesArgs) -> Result<(), Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(serve(args))
}

async fn serve(args: &DevicesArgs) -> Result<(), Failure> {
    let storage = Arc::new(Storage::new(args.outage_file.clone()));
    let devices = start(args, &storage)
        .await
        .context("cannot start a simulated device")?;
    let mut output = io::stdout().lock();
    for (device, what) in &devices {
        writeln!(output, "{:<48} {what}", device.address().at)?;
    }
    writeln!(
        output,
        "Try: wattle meter test {}\nThe devices run until you press Ctrl-C.",
        devices[0].0.address().at
    )?;
    output.flush()?;

    let mut stop = std::pin::pin!(tokio::signal::ctrl_c());
    let mut shown = Supply::Grid;
    loop {
        if let Ok(stopped) = tokio::time::timeout(SUPPLY_INTERVAL, &mut stop).await {
            return Ok(stopped?);
        }
        let supply = storage.supply();
        if std::mem::replace(&mut shown, supply) != supply {
            writeln!(output, "{}", supply.text())?;
        }
    }
}

async fn start(
    args: &DevicesArgs,
    storage: &Arc<Storage>,
) -> Result<Vec<(Simulated, &'static str)>, DeviceError> {
    let at = |place: u16| Quirks {
        port: args.port + place,
        ..Quirks::default()
    };
    let mut inverter = at(0);
    if !args.easy {
        // Like a SUN2000: one client at a time, silent for a second after connecting, often busy.
        inverter.one_client = true;
        inverter.settles = Duration::from_millis(1_000);
        inverter.pause = Duration::from_millis(40);
        inverter.busy_every = 7;
    }
    let mut meter = at(3);
    meter.echoes = !args.easy;
    meter.splits = !args.easy;
    let mut behind_server = at(4);
    behind_server.rtu = true;
    behind_server.damages_every = if args.easy { 0 } else { 11 };
    let roof = {
        let storage = storage.clone();
        move || {
            let mut shown = snapshot("Huawei", "SUN2000-100KTL-M1", "GR1234567890", &ROOF);
            storage.show(&mut shown);
            shown
        }
    };
    let other_roof = || snapshot("Fronius", "Symo 20.0-3", "30001234", &SMALL_ROOF);
    let hall = || snapshot("Wattle", "simulated meter", "M-1", &HALL);
    let number = || snapshot("", "DTZ341", "000000123456", &HALL);
    let inverter = Simulated::profile("huawei-sun2000", inverter, roof).await?;
    storage.follow_commands(inverter.writes());
    Ok(vec![
        (inverter, "an inverter with its grid meter and a battery"),
        (
            Simulated::sunspec(&[103], at(1), other_roof).await?,
            "a SunSpec inverter",
        ),
        (
            Simulated::sunspec(&[203], at(2), hall).await?,
            "a SunSpec meter",
        ),
        (
            Simulated::dlt645("000000123456", meter, number).await?,
            "a DL/T 645 meter",
        ),
        (
            Simulated::profile("chint-dtsu666", behind_server, hall).await?,
            "a meter behind a serial server; its profile is chint-dtsu666",
        ),
    ])
}

const ROOF: [Counter; 3] = [
    Counter {
        direction: Direction::Generation,
        base_wh: 412_345_670,
        power_w: -73_500,
    },
    Counter {
        direction: Direction::Import,
        base_wh: 51_200_010,
        power_w: 0,
    },
    Counter {
        direction: Direction::Export,
        base_wh: 7_001_200,
        power_w: 0,
    },
];
const SMALL_ROOF: [Counter; 1] = [Counter {
    direction: Direction::Generation,
    base_wh: 88_123_400,
    power_w: -14_800,
}];
const HALL: [Counter; 2] = [
    Counter {
        direction: Direction::Import,
        base_wh: 9_087_650,
        power_w: 42_100,
    },
    Counter {
        direction: Direction::Export,
        base_wh: 0,
        power_w: 0,
    },
];

/// The device's current values. Each register rises at its counter's power.
fn snapshot(maker: &str, model: &str, serial: &str, counters: &[Counter]) -> Snapshot {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    let now = since.map_or(0, |since| {
        i64::try_from(since.as_secs()).unwrap_or(i64::MAX)
    });
    let mut snapshot = Snapshot {
        identity: Identity::new(maker, model, serial),
        power_w: counters.first().map(|counter| counter.power_w),
        clock: Some(now),
        ..Snapshot::default()
    };
    for counter in counters {
        let at = |time: i64| {
            let counted = (time - BASE_S) * counter.power_w.abs() / HOUR_S;
            WattHours(counter.base_wh + counted.max(0))
        };
        let mut register = Register::new(counter.direction, at(now));
        let end = now / QUARTER_S * QUARTER_S;
        register.frozen = Some(Frozen::new(end, at(end)));
        snapshot.registers.push(register);
    }
    snapshot
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn registers_rise_at_the_configured_power() {
        let shown = snapshot("", "", "", &HALL);
        let import = shown.register(Direction::Import).unwrap();
        let frozen = import.frozen.unwrap();
        let seconds = shown.clock.unwrap() - frozen.at;
        let risen = import.energy.0 - frozen.energy.0;
        assert!((risen - 42_100 * seconds / 3_600).abs() <= 1, "{shown:?}");
    }
}
