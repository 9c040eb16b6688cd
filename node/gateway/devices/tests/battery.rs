//! Battery status, and the writes that charge, discharge and release a battery.

use std::time::Duration;

use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{
    Battery, BatteryOrder, Device, DeviceAddress, DeviceError, GridState, Snapshot,
};
use wattle_market::units::WattHours;

/// An inverter whose battery is at 57% and discharges 4 kW, with 1.5 kW of grid import.
fn shown() -> Snapshot {
    let mut battery = Battery::new(57);
    battery.capacity = Some(WattHours(200_000));
    battery.power_w = Some(-4_000);
    Snapshot {
        grid_w: Some(1_500),
        battery: Some(battery),
        ..Snapshot::default()
    }
}

fn with_short_timeouts(device: &Simulated) -> DeviceAddress {
    let at = device.address().at;
    DeviceAddress::new(&format!("{at}?timeout_ms=300&pause_ms=5&settle_ms=0"))
}

fn order(watts: i64, seconds: u16) -> Option<BatteryOrder> {
    Some(BatteryOrder { watts, seconds })
}

/// A SunSpec model whose other registers are zero.
fn model(id: u16, length: u16, points: &[(usize, &[u16])]) -> Vec<u16> {
    let mut words = vec![id, length];
    words.resize(usize::from(length) + 2, 0);
    for (at, value) in points {
        words[*at..*at + value.len()].copy_from_slice(value);
    }
    words
}

async fn read_registers(profile: &str, runs: &[(u16, &[u16])]) -> Snapshot {
    let simulated = Simulated::registers(1, runs, Quirks::default());
    let simulated = simulated.await.unwrap();
    let address = with_short_timeouts(&simulated).with_profile(profile);
    Device::open(&address).await.unwrap().read().await.unwrap()
}

#[tokio::test]
async fn huawei_reports_an_outage_by_its_state_or_its_alarm_and_shows_its_backup_level() {
    for (state, alarms, expected) in [
        (0x0200, 0, GridState::Connected),
        (0x0200, 0x0004, GridState::Connected),
        (0x0203, 0, GridState::OffGrid),
        (0x0302, 0, GridState::OffGrid),
        (0x0A00, 0, GridState::OffGrid),
        (0x0300, 0x0080, GridState::OffGrid),
        (0x0300, 0, GridState::Unknown),
        (0xA000, 0, GridState::Unknown),
    ] {
        let runs: [(u16, &[u16]); 7] = [
            (30_000, &[0; 25]),
            (32_008, &[alarms]),
            (32_080, &[0; 28]),
            (32_089, &[state]),
            (37_758, &[0; 26]),
            (37_759, &[10_000, 570]),
            (47_102, &[350]),
        ];
        let snapshot = read_registers("huawei-sun2000", &runs).await;
        assert_eq!(snapshot.grid_state, Some(expected), "{state:#06x}");
        assert_eq!(snapshot.battery.unwrap().backup_level, Some(35));

        let flagged = [&runs[..], &[(32_003, &[0, 1])]].concat();
        let snapshot = read_registers("huawei-sun2000", &flagged).await;
        assert_eq!(
            snapshot.grid_state,
            Some(GridState::OffGrid),
            "{state:#06x}"
        );
    }
}

#[tokio::test]
async fn sunspec_tells_an_island_from_a_sleeping_inverter_and_shows_its_backup_level() {
    let hundredths = -2_i16 as u16;
    for (connection, state, centihertz, expected) in [
        (1, 4, 5_020, Some(GridState::Connected)),
        (1, 4, 5_998, Some(GridState::Connected)),
        (1, 4, 5_300, Some(GridState::OffGrid)),
        (0, 4, 5_000, Some(GridState::OffGrid)),
        (0, 2, 0, Some(GridState::Disconnected)),
        (0xFFFF, 4, 5_000, None),
    ] {
        let words = [
            vec![0x5375, 0x6E53],
            model(103, 50, &[(16, &[centihertz, hundredths]), (38, &[state])]),
            model(122, 44, &[(4, &[connection])]),
            model(
                124,
                24,
                &[(2, &[9_000]), (7, &[3_500, 57]), (21, &[hundredths])],
            ),
            vec![0xFFFF, 0],
        ];
        let snapshot = read_registers("sunspec", &[(40_000, &words.concat())]).await;
        assert_eq!(snapshot.grid_state, expected, "{connection} {centihertz}");
        assert_eq!(snapshot.battery.unwrap().backup_level, Some(35));
    }
}

#[tokio::test]
async fn huawei_setpoint_writes_power_duration_and_mode() {
    let simulated = Simulated::profile("huawei-sun2000", Quirks::default(), shown)
        .await
        .unwrap();
    let address = with_short_timeouts(&simulated).with_profile("huawei-sun2000");
    let mut device = Device::open(&address).await.unwrap();
    let snapshot = device.read().await.unwrap();
    assert_eq!(snapshot.battery, shown().battery);
    assert_eq!(snapshot.grid_w, Some(1_500));

    device
        .control(order(70_000, 61), Default::default())
        .await
        .unwrap();
    let written = |first, count| simulated.written(first, count);
    // 70,000 W, with the duration rounded up to whole minutes.
    assert_eq!(written(47_247, 2), Some(vec![1, 4_464]));
    assert_eq!(written(47_083, 1), Some(vec![2]));
    assert_eq!(written(47_246, 1), Some(vec![0]));
    assert_eq!(written(47_100, 1), Some(vec![1]));
    device
        .control(order(-5_000, 300), Default::default())
        .await
        .unwrap();
    assert_eq!(written(47_249, 2), Some(vec![0, 5_000]));
    assert_eq!(written(47_100, 1), Some(vec![2]));
    device.control(None, Default::default()).await.unwrap();
    assert_eq!(written(47_100, 1), Some(vec![0]));
}

#[tokio::test]
async fn sunspec_battery_setpoint_writes_both_charge_and_discharge_limits() {
    let quirks = Quirks::default();
    let simulated = Simulated::sunspec(&[103, 124], quirks, shown)
        .await
        .unwrap();
    let mut device = Device::open(&with_short_timeouts(&simulated))
        .await
        .unwrap();
    let snapshot = device.read().await.unwrap();
    assert_eq!(snapshot.battery.map(|battery| battery.level), Some(57));

    // Model 124 follows models 1 and 103.
    let model = 40_002 + 68 + 52;
    let written = |at: u16| {
        simulated
            .written(model + at, 1)
            .map(|words| words[0] as i16)
    };
    device
        .control(order(5_000, 90), Default::default())
        .await
        .unwrap();
    // A quarter of its 20 kW, in hundredths of a percent.
    assert_eq!((written(13), written(12)), (Some(2_500), Some(-2_500)));
    assert_eq!((written(15), written(5)), (Some(90), Some(3)));
    // A setpoint above the rated power is clamped.
    device
        .control(order(-90_000, 90), Default::default())
        .await
        .unwrap();
    assert_eq!((written(12), written(13)), (Some(10_000), Some(-10_000)));
    device.control(None, Default::default()).await.unwrap();
    assert_eq!((written(5), written(12)), (Some(0), Some(10_000)));
}

#[tokio::test]
async fn setpoint_for_an_inverter_without_a_battery_is_rejected() {
    let quirks = Quirks::default();
    let simulated = Simulated::sunspec(&[103], quirks, shown).await.unwrap();
    let mut device = Device::open(&with_short_timeouts(&simulated))
        .await
        .unwrap();
    let refused = device
        .control(order(5_000, 60), Default::default())
        .await
        .unwrap_err();
    assert!(
        matches!(refused, DeviceError::NoBattery { .. }),
        "{refused}"
    );

    // An inverter without one refuses the registers.
    let runs: [(u16, &[u16]); 3] = [(30_000, &[0; 25]), (32_080, &[0; 28]), (37_100, &[0; 23])];
    let simulated = Simulated::registers(1, &runs, Quirks::default())
        .await
        .unwrap();
    let address = with_short_timeouts(&simulated).with_profile("huawei-sun2000");
    let mut device = Device::open(&address).await.unwrap();
    assert_eq!(device.read().await.unwrap().battery, None);
    let refused = device
        .control(order(5_000, 60), Default::default())
        .await
        .unwrap_err();
    assert!(matches!(refused, DeviceError::Refused { .. }), "{refused}");
}

#[tokio::test]
async fn write_to_a_busy_device_is_retried() {
    let quirks = Quirks {
        busy_every: 3,
        settles: Duration::ZERO,
        ..Quirks::default()
    };
    let simulated = Simulated::profile("huawei-sun2000", quirks, shown)
        .await
        .unwrap();
    let address = with_short_timeouts(&simulated).with_profile("huawei-sun2000");
    let mut device = Device::open(&address).await.unwrap();
    device
        .control(order(1_000, 60), Default::default())
        .await
        .unwrap();
    assert_eq!(simulated.written(47_100, 1), Some(vec![1]));
}

#[tokio::test]
async fn battery_control_needs_a_revert_timer_and_writes_only_changes() {
    let timer = 40_137;
    let mode = 40_127;
    let mut quirks = Quirks {
        ignores: Some(timer),
        ..Quirks::default()
    };
    let simulated = Simulated::sunspec(&[103, 124], quirks.clone(), shown)
        .await
        .unwrap();
    let mut device = Device::open(&with_short_timeouts(&simulated))
        .await
        .unwrap();
    let refused = device.control(order(5_000, 60), Default::default()).await;
    assert!(matches!(refused, Err(DeviceError::NoRevertTimer { .. })));
    assert_eq!(simulated.written(mode, 1), None);
    let mut options = wattle_devices::Control::default();
    (options.allow_no_revert_timer, options.keep_timer) = (true, true);
    for (watts, is_written) in [(5_000, true), (5_000, false), (4_000, true)] {
        assert_eq!(
            device.control(order(watts, 60), options).await,
            Ok(is_written)
        );
    }

    quirks.ignores = Some(mode);
    let simulated = Simulated::sunspec(&[103, 124], quirks, shown)
        .await
        .unwrap();
    let mut device = Device::open(&with_short_timeouts(&simulated))
        .await
        .unwrap();
    let ignored = device.control(order(5_000, 60), Default::default()).await;
    assert!(matches!(
        ignored,
        Err(DeviceError::NotApplied {
            register: 40_127,
            ..
        })
    ));
}

#[tokio::test]
async fn a_sunspec_battery_reports_its_power_in_model_160_or_802() {
    // The modules are named StCha and StDisCha.
    let charge = [0x5374, 0x4368, 0x6100];
    let discharge = [0x5374, 0x4469, 0x7343, 0x6861];
    for source in [
        model(
            160,
            48,
            &[(4, &[1]), (11, &charge), (31, &discharge), (41, &[400])],
        ),
        model(802, 62, &[(16, &[3]), (47, &[400]), (63, &[1])]),
    ] {
        let storage = model(124, 24, &[(2, &[9_000]), (8, &[57])]);
        let words = [vec![0x5375, 0x6E53], source, storage, vec![0xFFFF, 0]].concat();
        let simulated = Simulated::registers(1, &[(4_096, &words)], Quirks::default())
            .await
            .unwrap();
        let snapshot = Device::open(&with_short_timeouts(&simulated))
            .await
            .unwrap()
            .read()
            .await
            .unwrap();
        assert_eq!(snapshot.battery.unwrap().power_w, Some(-4_000));
    }
}
