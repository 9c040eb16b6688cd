//! Modbus devices: decoding by profiles and SunSpec models, and the quirks of real devices.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use tokio::task::JoinSet;
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Device, DeviceAddress, DeviceError, Direction, Identity, Register, Snapshot};
use wattle_market::units::WattHours;

/// What most simulated devices here show.
fn shown() -> Snapshot {
    let mut snapshot = Snapshot {
        identity: Identity::new("Huawei", "SUN2000-100KTL-M1", "GR1234567890"),
        power_w: Some(-73_512),
        clock: Some(1_780_000_000),
        state: Some("feeding in".to_owned()),
        ..Snapshot::default()
    };
    let registers = [
        (Direction::Generation, 123_456_780),
        (Direction::Import, 5_000_010),
        (Direction::Export, 700_120),
    ];
    for (direction, energy) in registers {
        snapshot
            .registers
            .push(Register::new(direction, WattHours(energy)));
    }
    snapshot
}

/// The address with short waits, so that a test of a silent device ends soon.
fn with_short_timeouts(device: &Simulated) -> DeviceAddress {
    let at = device.address().at;
    DeviceAddress::new(&format!("{at}?timeout_ms=300&pause_ms=5&settle_ms=0"))
}

fn energy(snapshot: &Snapshot, direction: Direction) -> Option<i64> {
    snapshot
        .register(direction)
        .map(|register| register.energy.0)
}

#[tokio::test]
async fn inverter_registers_are_decoded_as_documented() {
    // 73,512 W, 123,456.78 kWh, a meter that feeds in with 15,230 W and has exported 7,001.20 kWh.
    let mut model = [0; 25];
    model[..4].copy_from_slice(&[0x5355, 0x4E32, 0x3030, 0x3000]);
    model[15] = 0x4752;
    let mut middle = [0; 28];
    middle[..2].copy_from_slice(&[0x0001, 0x1F28]);
    middle[9] = 0x0200;
    middle[26..].copy_from_slice(&[0x00BC, 0x614E]);
    let mut meter = [0; 23];
    meter[0] = 1;
    meter[13..15].copy_from_slice(&[0x0000, 0x3B7E]);
    meter[19..21].copy_from_slice(&[0xFFF5, 0x5128]);
    meter[21..].copy_from_slice(&[0x0000, 0x0001]);
    let runs: [(u16, &[u16]); 3] = [(30_000, &model), (32_080, &middle), (37_100, &meter)];
    let device = Simulated::registers(1, &runs, Quirks::default())
        .await
        .unwrap();

    let address = with_short_timeouts(&device).with_profile("huawei-sun2000");
    let snapshot = Device::open(&address).await.unwrap().read().await.unwrap();
    assert_eq!(snapshot.identity, Identity::new("Huawei", "SUN2000", "GR"));
    assert_eq!(snapshot.power_w, Some(-73_512));
    assert_eq!(snapshot.state.as_deref(), Some("feeding in"));
    assert_eq!(energy(&snapshot, Direction::Generation), Some(123_456_780));
    assert_eq!(energy(&snapshot, Direction::Export), Some(7_001_200));
    assert_eq!(energy(&snapshot, Direction::Import), Some(10));
    let generation = snapshot.register(Direction::Generation).unwrap();
    assert_eq!(generation.resolution_wh, 10);
    assert_eq!(generation.wraps_at, Some(42_949_672_960));
    // The inverter has no battery, and refuses its registers.
    assert_eq!(energy(&snapshot, Direction::Charge), None);
}

#[tokio::test]
async fn inverter_is_detected_and_reports_all_values() {
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), shown)
        .await
        .unwrap();
    let mut found = Device::open(&with_short_timeouts(&device)).await.unwrap();
    assert_eq!(found.address().profile.as_deref(), Some("huawei-sun2000"));
    let snapshot = found.read().await.unwrap();
    assert_eq!(snapshot.identity, shown().identity);
    assert_eq!(snapshot.clock, shown().clock);
    assert_eq!(snapshot.state, shown().state);
    for register in shown().registers {
        assert_eq!(
            energy(&snapshot, register.direction),
            Some(register.energy.0)
        );
    }
}

#[tokio::test]
async fn each_sunspec_model_reports_energy_and_power() {
    let generation = Direction::Generation;
    let import = Direction::Import;
    let cases = [
        (103, generation),
        (113, generation),
        (701, generation),
        (203, import),
        (213, import),
    ];
    for (model, direction) in cases {
        let show = move || {
            let mut snapshot = shown();
            // A 32-bit float has 24 bits of precision.
            snapshot.registers = vec![Register::new(direction, WattHours(12_345_678))];
            snapshot
        };
        let device = Simulated::sunspec(&[model], Quirks::default(), show)
            .await
            .unwrap();
        let mut found = Device::open(&with_short_timeouts(&device)).await.unwrap();
        assert_eq!(
            found.address().profile.as_deref(),
            Some("sunspec"),
            "{model}"
        );
        let snapshot = found.read().await.unwrap();
        assert_eq!(snapshot.identity, shown().identity, "{model}");
        assert_eq!(energy(&snapshot, direction), Some(12_345_678), "{model}");
        // Models with 16 bits for the power have it in steps of 10 W.
        let power = snapshot.power_w.unwrap();
        assert!((power + 73_512).abs() < 10, "{model}: {power}");
    }
}

#[tokio::test]
async fn sunspec_counter_reports_its_wrap_value() {
    let total = (1 << 32) + 250;
    let show = move || Snapshot {
        registers: vec![Register::new(Direction::Generation, WattHours(total))],
        ..Snapshot::default()
    };
    let device = Simulated::sunspec(&[103], Quirks::default(), show)
        .await
        .unwrap();
    let snapshot = Device::open(&with_short_timeouts(&device))
        .await
        .unwrap()
        .read()
        .await
        .unwrap();
    let register = snapshot.register(Direction::Generation).unwrap();
    assert_eq!(
        (register.energy, register.wraps_at),
        (WattHours(250), Some(1 << 32))
    );
}

/// Checks that a device with these quirks still reads correctly.
async fn reads_despite(quirks: Quirks) {
    let device = Simulated::profile("huawei-sun2000", quirks, shown)
        .await
        .unwrap();
    let address = with_short_timeouts(&device).with_profile("huawei-sun2000");
    let mut found = Device::open(&address).await.unwrap();
    for _ in 0..3 {
        let snapshot = found.read().await.unwrap();
        assert_eq!(energy(&snapshot, Direction::Generation), Some(123_456_780));
    }
}

#[tokio::test]
async fn device_quirks_are_tolerated() {
    let quirks = Quirks::default;
    let mut habits = vec![quirks(); 9];
    habits[0].settles = Duration::from_millis(150);
    habits[1].swallows_first = true;
    habits[2].busy_every = 3;
    habits[3].breaks_every = 7;
    habits[4].one_client = true;
    habits[5].rtu = true;
    habits[6].first_late = Duration::from_millis(330);
    habits[7].rtu = true;
    habits[7].damages_every = 3;
    habits[8].rtu = true;
    habits[8].first_late = Duration::from_millis(330);
    let mut readers = JoinSet::new();
    for habit in habits {
        readers.spawn(async move {
            println!("{habit:?}");
            reads_despite(habit).await;
        });
    }
    readers.join_all().await;
}

#[tokio::test]
async fn configured_pause_between_requests_avoids_retries() {
    let quirks = Quirks {
        pause: Duration::from_millis(30),
        ..Quirks::default()
    };
    let device = Simulated::profile("huawei-sun2000", quirks, shown)
        .await
        .unwrap();
    let at = device.address().at;
    let at = format!("{at}?timeout_ms=1000&pause_ms=40&settle_ms=0");
    let address = DeviceAddress::new(&at).with_profile("huawei-sun2000");
    let mut found = Device::open(&address).await.unwrap();
    let before = device.requests();
    found.read().await.unwrap();
    // Eight requests read everything, none of them twice.
    assert_eq!(device.requests() - before, 8);
}

#[tokio::test]
async fn late_response_is_not_mistaken_for_the_next() {
    // Power and both energies have two registers each, so their RTU responses look alike.
    let quirks = Quirks {
        rtu: true,
        slow: Duration::from_millis(260),
        ..Quirks::default()
    };
    let device = Simulated::profile("chint-dtsu666", quirks, shown)
        .await
        .unwrap();
    let at = format!("{}?timeout_ms=200&pause_ms=5", device.address().at);
    let address = DeviceAddress::new(&at).with_profile("chint-dtsu666");
    let snapshot = Device::open(&address).await.unwrap().read().await.unwrap();
    assert_eq!(energy(&snapshot, Direction::Import), Some(5_000_010));
    assert_eq!(energy(&snapshot, Direction::Export), Some(700_120));
    assert_eq!(snapshot.power_w, Some(-73_512));
}

#[tokio::test]
async fn multi_register_energy_total_is_read_atomically() {
    // The register changes in both halves between any two requests.
    let low = 0x1_FFFF * 10;
    let high = 0x2_0000 * 10;
    let total = Arc::new(AtomicI64::new(low));
    let show = move || {
        let energy = WattHours(total.fetch_xor(low ^ high, Ordering::SeqCst));
        let mut snapshot = shown();
        snapshot.registers = vec![Register::new(Direction::Generation, energy)];
        snapshot
    };
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), show)
        .await
        .unwrap();
    let address = with_short_timeouts(&device).with_profile("huawei-sun2000");
    let mut found = Device::open(&address).await.unwrap();
    for _ in 0..4 {
        let read = energy(&found.read().await.unwrap(), Direction::Generation).unwrap();
        assert!([low, high].contains(&read), "{read:#x}");
    }
}

#[tokio::test]
async fn a_sleeping_device_is_an_error_until_it_wakes() {
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), shown)
        .await
        .unwrap();
    let mut found = Device::open(&with_short_timeouts(&device)).await.unwrap();
    device.sleep(true);
    let error = found.read().await.unwrap_err();
    assert!(matches!(error, DeviceError::Closed { .. }), "{error}");
    device.sleep(false);
    assert_eq!(found.read().await.unwrap().identity, shown().identity);
}

#[tokio::test]
async fn sleeping_inverter_reports_its_state_without_energy_or_power() {
    let show = || Snapshot {
        state: Some("asleep".to_owned()),
        ..Snapshot::default()
    };
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), show)
        .await
        .unwrap();
    let snapshot = Device::open(&with_short_timeouts(&device))
        .await
        .unwrap()
        .read()
        .await
        .unwrap();
    assert_eq!((snapshot.registers.len(), snapshot.power_w), (0, None));
    assert_eq!(snapshot.state.as_deref(), Some("asleep"));
}

#[tokio::test]
async fn concurrent_readers_share_a_single_connection_device() {
    let quirks = Quirks {
        one_client: true,
        ..Quirks::default()
    };
    let device = Simulated::sunspec(&[103], quirks, shown).await.unwrap();
    let mut readers = JoinSet::new();
    for _ in 0..4 {
        let address = with_short_timeouts(&device);
        readers.spawn(async move {
            let mut found = Device::open(&address).await.unwrap();
            found.read().await.unwrap();
            found.read().await.unwrap()
        });
    }
    for snapshot in readers.join_all().await {
        assert_eq!(snapshot.identity, shown().identity);
    }
}

#[tokio::test]
async fn replaced_sunspec_device_is_rediscovered() {
    let device = Simulated::sunspec(&[103, 203], Quirks::default(), shown)
        .await
        .unwrap();
    let mut found = Device::open(&with_short_timeouts(&device)).await.unwrap();
    assert_eq!(found.read().await.unwrap().registers.len(), 3);
    device.replace(&[213]).unwrap();
    let snapshot = found.read().await.unwrap();
    assert_eq!(energy(&snapshot, Direction::Generation), None);
    assert_eq!(energy(&snapshot, Direction::Import), Some(5_000_010));
}

#[tokio::test]
async fn unrecognized_device_error_lists_the_profiles() {
    let device = Simulated::registers(1, &[(0, &[1, 2, 3])], Quirks::default())
        .await
        .unwrap();
    let error = Device::open(&with_short_timeouts(&device))
        .await
        .unwrap_err();
    assert!(matches!(error, DeviceError::Unrecognized { .. }), "{error}");
    assert!(error.to_string().contains("chint-dtsu666"), "{error}");
}

/// Modbus TCP has no checksum, so a corrupted response may yield a wrong value. It must never cause
/// a panic or a hang.
#[tokio::test]
async fn corrupt_responses_cause_no_panic_and_errors_give_a_remedy() {
    let quirks = Quirks {
        damages_every: 1,
        ..Quirks::default()
    };
    let device = Simulated::profile("huawei-sun2000", quirks, shown)
        .await
        .unwrap();
    let at = format!(
        "{}?timeout_ms=10&pause_ms=0&settle_ms=0&tries=1",
        device.address().at
    );
    let mut right = 0;
    let mut wrong = 0;
    for _ in 0..150 {
        let address = DeviceAddress::new(&at).with_profile("huawei-sun2000");
        match Device::open(&address).await {
            Ok(_) => right += 1,
            Err(error) => {
                assert!(error.to_string().contains(';'), "{error} says what to do");
                wrong += 1;
            }
        }
    }
    assert!(wrong > 25, "{right} readings and {wrong} errors");
}

#[tokio::test]
async fn stray_frame_does_not_misalign_later_responses() {
    let mut quirks = Quirks::default();
    (quirks.rtu, quirks.stray_first, quirks.slow) = (true, true, Duration::from_millis(100));
    let device = Simulated::profile("chint-dtsu666", quirks, shown)
        .await
        .unwrap();
    let address = with_short_timeouts(&device).with_profile("chint-dtsu666");
    let snapshot = Device::open(&address).await.unwrap().read().await.unwrap();
    assert_eq!(energy(&snapshot, Direction::Export), Some(700_120));
}

#[test]
fn vendor_registers_have_their_published_address_order_and_unit() {
    use Direction::{Charge, Discharge, Export, Generation, Import};
    let profiles = wattle_devices::Profiles::embedded().unwrap();
    // Each encodes 6,553.8 kWh.
    let check = |name, words: &[u16], addresses: &[u16], directions: &[Direction]| {
        for (at, direction) in addresses.iter().zip(directions) {
            let snapshot = profiles
                .find(name)
                .unwrap()
                .snapshot(&[(*at, words)])
                .unwrap();
            assert_eq!(
                energy(&snapshot, *direction),
                Some(6_553_800),
                "{name} {at}"
            );
        }
    };
    let all = [Generation, Charge, Discharge, Import, Export];
    check("sungrow-sg", &[2, 1], &[5_143], &all);
    check(
        "sungrow-sh",
        &[2, 1],
        &[13_002, 13_040, 13_026, 13_036, 13_045],
        &all,
    );
    check("goodwe-et", &[1, 2], &[35_191, 35_206, 35_209], &all);
    check("goodwe-et", &[0x4AC8, 0x0190], &[36_017, 36_015], &all[3..]);
    check("growatt", &[1, 2], &[55], &all);
    check(
        "growatt-sph",
        &[1, 2],
        &[91, 1_058, 1_054, 1_046, 1_050],
        &all,
    );
    check("schneider", &[0, 0, 100, 200], &[3_203, 3_207], &all[3..]);
    check(
        "huawei-sun2000+pv-input",
        &[10, 20],
        &[32_108, 37_780],
        &all,
    );
}

#[tokio::test]
async fn a_solaredge_meter_reports_import_as_positive_power() {
    let show = || {
        let mut snapshot = shown();
        snapshot.identity.manufacturer = "SolarEdge".to_owned();
        snapshot
    };
    let device = Simulated::sunspec(&[213], Quirks::default(), show)
        .await
        .unwrap();
    let snapshot = Device::open(&with_short_timeouts(&device))
        .await
        .unwrap()
        .read()
        .await
        .unwrap();
    assert_eq!(snapshot.power_w, Some(73_512));
}
