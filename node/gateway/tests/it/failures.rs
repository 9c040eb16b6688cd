//! Crashes, dead meters, hybrids and migration.

use super::*;
use std::io::Read as _;
use std::sync::Mutex;
use wattle_client::clock::ClockSettings;
use wattle_devices::dlt645::Frame;
use wattle_market::interval::Timestamp;

pub(super) fn start(folder: &Path, rest: &str) -> GatewayProcess {
    let node = closed_port::url();
    let config = format!("nodes = ['{node}']\ndata_dir = '.'\nlisten = '127.0.0.1:0'\n{rest}");
    std::fs::write(folder.join("gateway.toml"), config).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_wattle-gateway"));
    command
        .args(["run", "--config", "gateway.toml"])
        .current_dir(folder)
        .stderr(Stdio::null());
    GatewayProcess(command.spawn().unwrap())
}

#[track_caller]
fn eventually(condition: impl Fn() -> bool) {
    assert!((0..600).any(|_| {
        std::thread::sleep(Duration::from_millis(100));
        condition()
    }));
}

#[test]
fn a_forced_battery_is_released_after_a_crash_even_if_unreachable_or_removed() {
    let (_runtime, device) = battery(Arc::new(AtomicU8::new(57)));
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let config = format!(
        "[[device]]\nat = '{}?settle_ms=0&pause_ms=0'\nprofile = 'huawei-sun2000'\nevery_s = 1\n\
         battery = {{ name = 'b', charge_w = 9000, discharge_w = 9000 }}",
        device.address()
    );
    let state = || wattle_client::battery::ask(folder, &Question::default()).ok();
    for after in [config.as_str(), ""] {
        let gateway = start(folder, &config);
        eventually(|| state().is_some_and(|state| state.level.is_some() && !state.releasing));
        ended(
            &run(folder, "battery --config gateway.toml --watts -9000"),
            0,
            &[],
        );
        drop(gateway);
        device.sleep(true);
        assert_eq!(device.written(47_100, 1), Some(vec![2]));
        let _gateway = start(folder, after);
        if !after.is_empty() {
            eventually(|| state().is_some_and(|state| state.releasing));
            ended(
                &run(folder, "battery --config gateway.toml --release"),
                1,
                &[],
            );
        }
        device.sleep(false);
        eventually(|| device.written(47_100, 1) == Some(vec![0]));
    }
}

#[test]
fn hybrid_inverter_needs_its_solar_counter_and_migration_omits_node_keys() {
    let (_runtime, device) = battery(Arc::new(AtomicU8::new(57)));
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    std::fs::write(
        folder.join("own.toml"),
        run(folder, "profile huawei-sun2000").stdout,
    )
    .unwrap();
    let at = device.address();
    let node = closed_port::url();
    let add = format!("add {at}?settle_ms=0 --meter generation=4 --config old.toml --node {node}");
    ended(&run(folder, &add), 1, &[]);
    ended(
        &run(folder, &format!("{add} --profile own.toml+pv-input")),
        0,
        &["1234560Wh"],
    );
    std::fs::rename(folder.join("own.toml"), folder.join("gateway/node.pem")).unwrap();
    ended(
        &run(folder, "migrate --config old.toml --to new/gateway.toml"),
        0,
        &[],
    );
    let files = [
        "new/gateway/meter-4.pem",
        "new/gateway/node.pem",
        "gateway/meter-4.pem",
    ];
    assert_eq!(
        files.map(|file| folder.join(file).exists()),
        [true, false, false]
    );
    std::fs::remove_dir_all(folder.join("gateway")).unwrap();
    ended(
        &run(folder, "check --config new/gateway.toml"),
        0,
        &["1234.560"],
    );
}

/// 2026-07-01 00:00 in China.
const MIDNIGHT: Timestamp = Timestamp(1_782_835_200_000);

/// A meter that counts 10 Wh a second from midnight on, and freezes its total every hour.
fn meter_value(item: &[u8], second: u64) -> Option<Vec<u8>> {
    let total = |steps: u64| vec![steps, steps / 100, steps / 10_000, 0];
    let hour = |index: u8| (second / 3_600 + 1).checked_sub(index.into());
    let pairs = match *item {
        [0, 0, 1, 0] => total(second),
        [1, 1, 0, 4] => vec![3, 1, 7, 26],
        [2, 1, 0, 4] => vec![second % 60, second / 60 % 60, second / 3_600],
        [index, 0, 4, 5] => vec![0, hour(index)?, 1, 7, 26],
        [index, 1, 4, 5] => total(hour(index)? * 3_600),
        _ => return None,
    };
    let digits = pairs
        .iter()
        .map(|pair| (pair / 10 % 10 * 16 + pair % 10) as u8);
    Some(item.iter().copied().chain(digits).collect())
}

/// The bus advances the clock: 260 ms for a response at 2400 baud, and a second for a timeout.
#[test]
fn bus_with_dead_meters_still_delivers_every_reading_and_backfills_an_outage() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let clock = ClockSettings::stepped(&folder.join("clock"), MIDNIGHT, 2).unwrap();
    let file = clock.step_file.unwrap();
    let time = Arc::new(Mutex::new(0));
    let advance = move |to_ms: u64, by_ms: u64| {
        let mut time = time.lock().unwrap();
        *time = to_ms.max(*time + by_ms);
        file.set(MIDNIGHT.plus_millis(*time)).unwrap();
        *time / 1_000
    };
    let bus = TcpListener::bind("127.0.0.1:0").unwrap();
    let wire = advance.clone();
    let mut config = format!("[clock]\n{}", toml::to_string(&clock).unwrap());
    for id in 1..=32 {
        let at = bus.local_addr().unwrap();
        let options = if id <= 3 { "?timeout_ms=20" } else { "" };
        config += &format!("[[device]]\nat = 'dlt645+tcp://{at}/{id:012}{options}'\n");
        config += &format!("meters = {{ import = {id} }}\n");
        wattle_client::keyfile::generate(&folder.join(format!("meter-{id}.pem")), None).unwrap();
    }
    std::thread::spawn(move || {
        for mut stream in bus.incoming().flatten() {
            let mut bytes = [0; 64];
            while let Ok(count @ 1..) = stream.read(&mut bytes) {
                let (Frame { meter, data, .. }, _) = Frame::find(&bytes[..count]).unwrap();
                if meter[0] <= 3 {
                    wire(0, 1_000);
                    continue;
                }
                let value = meter_value(&data, wire(0, 260));
                let (control, data) = value.map_or((0xD1, vec![2]), |data| (0x91, data));
                let _closed = stream.write_all(
                    &Frame {
                        meter,
                        control,
                        data,
                    }
                    .bytes(),
                );
            }
        }
    });
    let register = |id: u32, second: u64| {
        let bytes = std::fs::read(folder.join(format!("meters/{id}.json"))).ok()?;
        let state: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
        let interval = MIDNIGHT.0 / 900_000 + second / 900 - 1;
        let mut readings = state["due"].as_array()?.iter().map(|due| &due["reading"]);
        readings.find(|one| one["interval"] == interval)?["register"].as_u64()
    };
    advance(900_000, 0);
    let _gateway = start(folder, &config);
    for (second, late) in [(900, 30), (1_800, 30), (8_100, 30), (7_200, 0), (3_600, 0)] {
        advance(second * 1_000, 0);
        eventually(|| (4..=32).all(|id| register(id, second).is_some()));
        let truth = second * 10..=(second + late) * 10;
        assert!((4..=32).all(|id| truth.contains(&register(id, second).unwrap())));
    }
}

#[test]
fn adding_a_meter_fails_on_reversed_power_or_a_mismatched_ratio() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    // A DTSU666 with ratio 40. The first words of the floats are ±8,192 tenths of a watt.
    for (power, flags, code, text) in [
        (0x4600, "", 0, "--ratio 40"),
        (0x4600, "--ratio 80", 1, "ratio 40, not 80"),
        (0x4600, "--ratio 80 --force", 0, "--ratio 80"),
        (0xC600, "", 1, "reversed"),
        (0xC600, "--meter export=2", 0, "--kind export"),
    ] {
        let runs: [(u16, &[u16]); 4] = [
            (6, &[40, 10]),
            (0x2012, &[power, 0]),
            (0x101E, &[0x4400, 0]),
            (0x1028, &[0, 0]),
        ];
        let device = runtime
            .block_on(Simulated::registers(1, &runs, Quirks::default()))
            .unwrap();
        let folder = tempfile::tempdir().unwrap();
        let at = device.address();
        let node = closed_port::url();
        let add = format!("add {at} --profile chint-dtsu666 --meter import=1 --config g.toml");
        let output = run(folder.path(), format!("{add} --node {node} {flags}").trim());
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(
            output.status.code() == Some(code) && printed.contains(text),
            "{flags}: {printed}"
        );
        assert_eq!(folder.path().join("g.toml").exists(), code == 0);
    }
}
