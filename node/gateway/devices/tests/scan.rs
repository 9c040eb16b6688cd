//! Looking for devices on sockets of this machine.

use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket};
use tokio::task::JoinSet;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Direction, DiscoveredDevice, Register, ScanTarget, Snapshot, scan};
use wattle_market::units::WattHours;

use crate::wording;

fn shown() -> Snapshot {
    let mut snapshot = Snapshot::default();
    snapshot.identity.serial = "GR1234567890".to_owned();
    for direction in [Direction::Import, Direction::Generation] {
        let total = Register::new(direction, WattHours(1_230));
        snapshot.registers.push(total);
    }
    snapshot
}

async fn found(target: &str) -> Vec<DiscoveredDevice> {
    let target: ScanTarget = target.parse().unwrap();
    let mut all = Vec::new();
    let target = target.with_patience(Duration::from_millis(300));
    let count = scan(&target, |found| all.push(found)).await.unwrap();
    assert_eq!(count, all.len());
    all
}

#[tokio::test]
async fn scan_identifies_each_kind_of_device() {
    let quirks = Quirks::default;
    let mut serial_server = quirks();
    serial_server.rtu = true;
    let devices = [
        (
            "sunspec",
            Simulated::sunspec(&[103], quirks(), shown).await.unwrap(),
        ),
        (
            "sunspec",
            Simulated::sunspec(&[203], serial_server, shown)
                .await
                .unwrap(),
        ),
        (
            "huawei-sun2000",
            Simulated::profile("huawei-sun2000", quirks(), shown)
                .await
                .unwrap(),
        ),
        (
            "huawei-emma",
            Simulated::profile("huawei-emma", quirks(), shown)
                .await
                .unwrap(),
        ),
        (
            "huawei-smartlogger",
            Simulated::profile("huawei-smartlogger", quirks(), shown)
                .await
                .unwrap(),
        ),
        (
            "dlt645",
            Simulated::dlt645("000012345678", quirks(), shown)
                .await
                .unwrap(),
        ),
    ];
    let mut scans = JoinSet::new();
    for (name, device) in devices {
        scans.spawn(async move {
            let all = found(&device.socket().to_string()).await;
            assert_eq!(all.len(), 1, "{name}");
            assert_eq!(all[0].address.profile.as_deref(), Some(name));
            let snapshot = all[0].snapshot.as_ref().unwrap();
            // A SmartLogger counts in tenths of a kilowatt-hour.
            let energy = if name == "huawei-smartlogger" {
                1_200
            } else {
                1_230
            };
            assert_eq!(snapshot.registers[0].energy, WattHours(energy), "{name}");
            // The reported address uses the device's actual protocol.
            let scheme = |at: &str| at.split(':').next().map(str::to_owned);
            assert_eq!(scheme(&all[0].address.at), scheme(&device.address().at));
        });
    }
    scans.join_all().await;
}

#[tokio::test]
async fn unrecognized_device_is_reported_without_a_profile() {
    let quirks = Quirks::default();
    let device = Simulated::profile("chint-dtsu666", quirks, shown)
        .await
        .unwrap();
    let all = found(&device.socket().to_string()).await;
    assert_eq!(all.len(), 1);
    assert_eq!(all[0].address, device.address());
    assert_eq!(all[0].snapshot, None);
}

#[tokio::test]
async fn range_scan_skips_unresponsive_hosts() {
    // Bind the device's port on two more loopback addresses: one never responds, and the other
    // refuses connections.
    let (device, _silent, _closed) = loop {
        let device = Simulated::sunspec(&[103], Quirks::default(), shown)
            .await
            .unwrap();
        let port = device.socket().port();
        let silent = TcpListener::bind(("127.0.0.2", port)).await;
        let closed = TcpSocket::new_v4().unwrap();
        let bound = closed.bind(([127, 0, 0, 3], port).into());
        if let (Ok(silent), Ok(())) = (silent, bound) {
            break (device, silent, closed);
        }
    };
    let all = found(&format!("127.0.0.1-3:{}", device.socket().port())).await;
    assert_eq!(all.len(), 1);
    assert_eq!(all[0].address.at, device.address().at);
}

#[test]
fn malformed_or_oversized_scan_targets_are_rejected() {
    let cases = [
        ("10.0.0.0/8", ""),
        ("10.0.0.9-3", ""),
        ("10.0.0.0/99", "0 32"),
        ("10.0.0.1:0", ""),
        ("", ""),
        ("all my meters", ""),
        ("http://10.0.0.1", "tcp://HOST"),
    ];
    for (text, values) in cases {
        let error = text.parse::<ScanTarget>().unwrap_err().to_string();
        wording::check_with(&error, values);
    }
}
