//! Serial ports, simulated by a pseudo-terminal with a simulated device at its other end.

use std::fs::File;

use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio_serial::{SerialPort, SerialStream};
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Device, DeviceAddress, Direction, Register, ScanTarget, Snapshot, scan};
use wattle_market::units::WattHours;

fn shown() -> Snapshot {
    Snapshot {
        registers: vec![Register::new(Direction::Import, WattHours(98_760))],
        ..Snapshot::default()
    }
}

/// A serial port with a device at it, until it is dropped.
struct Port {
    path: String,
    /// Keeps the terminal open, because its other end fails once no process has it open.
    _open: File,
    _device: Simulated,
    wire: JoinHandle<()>,
}

impl Drop for Port {
    fn drop(&mut self) {
        self.wire.abort();
    }
}

async fn port(device: Simulated) -> Port {
    let (mut far, mut near) = SerialStream::pair().unwrap();
    near.set_exclusive(false).unwrap();
    let path = near.name().unwrap();
    let open = File::open(&path).unwrap();
    // Release the lock that the driver under test needs.
    drop(near);
    let mut stream = TcpStream::connect(device.socket()).await.unwrap();
    let wire = tokio::spawn(async move {
        // The wire ends with the test.
        let _ended = tokio::io::copy_bidirectional(&mut far, &mut stream).await;
    });
    Port {
        path,
        _open: open,
        _device: device,
        wire,
    }
}

async fn energy(at: &str, profile: Option<&str>) -> WattHours {
    let profile = profile.map(str::to_owned);
    let address = DeviceAddress {
        at: at.to_owned(),
        profile,
    };
    let snapshot = Device::open(&address).await.unwrap().read().await.unwrap();
    snapshot.register(Direction::Import).unwrap().energy
}

#[tokio::test]
async fn a_modbus_meter_is_read_at_a_serial_port() {
    let quirks = Quirks {
        rtu: true,
        ..Quirks::default()
    };
    let port = port(
        Simulated::profile("generic-integer", quirks, shown)
            .await
            .unwrap(),
    )
    .await;
    let at = format!("rtu://{}?baud=9600&parity=even/1", port.path);
    assert_eq!(
        energy(&at, Some("generic-integer")).await,
        WattHours(98_760)
    );
}

#[tokio::test]
async fn dlt645_meter_is_read_and_discovered_on_a_serial_port() {
    let quirks = Quirks::default();
    let port = port(
        Simulated::dlt645("000012345678", quirks, shown)
            .await
            .unwrap(),
    )
    .await;
    let at = format!("dlt645://{}/000012345678", port.path);
    assert_eq!(energy(&at, None).await, WattHours(98_760));

    let mut all = Vec::new();
    let target: ScanTarget = port.path.parse().unwrap();
    let target = target.with_units([]);
    scan(&target, |found| all.push(found)).await.unwrap();
    assert_eq!(all.len(), 1);
    assert!(
        all[0].address.at.starts_with("dlt645:///dev/"),
        "{}",
        all[0].address
    );
}
