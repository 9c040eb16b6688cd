//! Meters that speak DL/T 645-2007.

use std::time::Duration;

use tokio::task::JoinSet;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{
    Device, DeviceAddress, DeviceError, Direction, Frozen, Identity, Register, Snapshot,
};
use wattle_market::units::WattHours;

const NUMBER: &str = "012345678901";

fn shown() -> Snapshot {
    let mut snapshot = Snapshot {
        identity: Identity::new("", "DTSU666", NUMBER),
        power_w: Some(-15_230),
        clock: Some(1_782_880_215),
        ..Snapshot::default()
    };
    for (direction, energy) in [(Direction::Import, 123_456_780), (Direction::Export, 990)] {
        let mut register = Register::new(direction, WattHours(energy));
        register.resolution_wh = 10;
        register.wraps_at = Some(1_000_000_000);
        // The last midnight in China.
        register.frozen = Some(Frozen::new(1_782_835_200, WattHours(energy - 500)));
        snapshot.registers.push(register);
    }
    snapshot
}

fn with_short_timeouts(at: &str) -> DeviceAddress {
    DeviceAddress::new(&format!("{at}?timeout_ms=300&pause_ms=5"))
}

#[tokio::test]
async fn meter_reports_all_values() {
    let device = Simulated::dlt645(NUMBER, Quirks::default(), shown)
        .await
        .unwrap();
    let mut found = Device::open(&with_short_timeouts(&device.address().at))
        .await
        .unwrap();
    assert_eq!(found.address().profile.as_deref(), Some("dlt645"));
    assert_eq!(found.read().await.unwrap(), shown());
}

#[tokio::test]
async fn omitted_meter_address_is_discovered_from_the_only_meter_on_the_bus() {
    let device = Simulated::dlt645(NUMBER, Quirks::default(), shown)
        .await
        .unwrap();
    let at = format!("dlt645+tcp://{}", device.socket());
    let mut found = Device::open(&with_short_timeouts(&at)).await.unwrap();
    assert_eq!(found.read().await.unwrap().identity.serial, NUMBER);
}

#[tokio::test]
async fn request_to_a_wrong_meter_address_gets_no_response() {
    let device = Simulated::dlt645(NUMBER, Quirks::default(), shown)
        .await
        .unwrap();
    let at = format!("dlt645+tcp://{}/000000000001", device.socket());
    let error = Device::open(&with_short_timeouts(&at)).await.unwrap_err();
    assert!(matches!(error, DeviceError::Silent { .. }), "{error}");
}

#[tokio::test]
async fn unsupported_data_items_are_omitted_and_not_requested_again() {
    let show = || {
        let mut snapshot = Snapshot::default();
        let total = Register::new(Direction::Import, WattHours(50));
        snapshot.registers.push(total);
        snapshot
    };
    let device = Simulated::dlt645(NUMBER, Quirks::default(), show)
        .await
        .unwrap();
    let mut found = Device::open(&with_short_timeouts(&device.address().at))
        .await
        .unwrap();
    let before = device.requests();
    let snapshot = found.read().await.unwrap();
    assert_eq!(snapshot.registers.len(), 1);
    assert_eq!((snapshot.power_w, snapshot.clock), (None, None));
    assert_eq!(snapshot.registers[0].frozen, None);
    // Rejected items are not requested again, which leaves the total and the model name.
    assert_eq!(device.requests() - before, 2);
}

#[tokio::test]
async fn meter_is_read_despite_echoed_split_lost_late_or_corrupt_frames() {
    let mut habits = vec![Quirks::default(); 7];
    habits[0].echoes = true;
    habits[1].splits = true;
    habits[2].swallows_first = true;
    habits[3].breaks_every = 5;
    habits[4].one_client = true;
    habits[5].first_late = Duration::from_millis(330);
    habits[6].damages_every = 3;
    let mut readers = JoinSet::new();
    for habit in habits {
        readers.spawn(async move {
            println!("{habit:?}");
            let device = Simulated::dlt645(NUMBER, habit, shown).await.unwrap();
            let mut found = Device::open(&with_short_timeouts(&device.address().at))
                .await
                .unwrap();
            assert_eq!(found.read().await.unwrap(), shown());
        });
    }
    readers.join_all().await;
}
