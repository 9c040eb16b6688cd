//! Reads or simulates a device. `device read ADDRESS [PROFILE]` prints a snapshot as JSON, and
//! `device serve PROFILE` runs a simulated device until standard input is closed.
//!
//! ```sh
//! cargo run -p wattle-devices --features simulated --example device -- read tcp://10.0.0.7:502/1
//! ```

use std::error::Error;

use tokio::io::AsyncReadExt;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Device, DeviceAddress, Direction, Identity, Register, Snapshot};
use wattle_market::units::WattHours;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        ["read", at] => read(DeviceAddress::new(at)).await,
        ["read", at, profile] => read(DeviceAddress::new(at).with_profile(profile)).await,
        ["serve", profile] => serve(profile).await,
        _ => Err("type read ADDRESS [PROFILE], or serve PROFILE".into()),
    }
}

async fn read(address: DeviceAddress) -> Result<(), Box<dyn Error>> {
    let snapshot = Device::open(&address).await?.read().await?;
    println!("{}", serde_json::to_string_pretty(&snapshot)?);
    Ok(())
}

async fn serve(profile: &str) -> Result<(), Box<dyn Error>> {
    let device = Simulated::profile(profile, Quirks::default(), shown).await?;
    println!("{}", device.address());
    // The parent process stops this program by closing its standard input.
    tokio::io::stdin().read_to_end(&mut Vec::new()).await?;
    Ok(())
}

/// An inverter on a sunny day, with its grid meter and battery.
fn shown() -> Snapshot {
    let mut snapshot = Snapshot {
        identity: Identity::new("Huawei", "SUN2000-100KTL-M1", "GR1234567890"),
        power_w: Some(-73_512),
        clock: Some(1_782_880_215),
        state: Some("feeding in".to_owned()),
        ..Snapshot::default()
    };
    let totals = [
        (Direction::Generation, 123_456_780),
        (Direction::Import, 5_000_010),
        (Direction::Export, 700_120),
        (Direction::Charge, 81_230),
        (Direction::Discharge, 76_540),
    ];
    for (direction, energy) in totals {
        snapshot
            .registers
            .push(Register::new(direction, WattHours(energy)));
    }
    snapshot
}
