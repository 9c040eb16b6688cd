//! End-to-end tests of the program, with simulated devices on local sockets.

#![allow(clippy::unwrap_used, reason = "a test may stop where it stands")]

#[path = "../../tests/it/closed_port.rs"]
mod closed_port;
#[path = "../../tests/it/patience.rs"]
mod patience;
#[path = "../../tests/it/wording.rs"]
mod wording;

#[path = "it/failures.rs"]
mod failures;
#[path = "it/outages.rs"]
mod outages;
#[path = "it/replacement.rs"]
mod replacement;

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use tokio::runtime::Runtime;
use wattle_client::battery::{Limit, Question};
use wattle_devices::simulated::{Quirks, Simulated};
use wattle_devices::{Battery, Direction, Identity, Register, Snapshot};
use wattle_gateway::config::Config;
use wattle_gateway::gateway::Gateway;
use wattle_market::units::WattHours;

/// A solar inverter with a total of 1,234.56 kWh and an output of 7.5 kW.
fn roof() -> Snapshot {
    let mut snapshot = Snapshot {
        identity: Identity::new("Huawei", "SUN2000-8KTL", "GR1"),
        power_w: Some(-7_500),
        ..Snapshot::default()
    };
    let total = Register::new(Direction::Generation, WattHours(1_234_560));
    snapshot.registers.push(total);
    snapshot
}

/// An inverter, and the runtime that it answers on.
fn inverter() -> (Runtime, Simulated) {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), roof);
    let device = runtime.block_on(device).unwrap();
    (runtime, device)
}

fn run(folder: &Path, line: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_wattle-gateway"))
        .args(line.split_whitespace())
        .current_dir(folder)
        .output()
        .unwrap()
}

#[track_caller]
fn ended(output: &Output, code: i32, told: &[&str]) -> String {
    let stdout = String::from_utf8_lossy(&output.stdout);
    let text = format!("{stdout}{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(output.status.code(), Some(code), "{text}");
    for part in told {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
    text
}

#[test]
fn built_in_profile_can_be_printed_and_used_as_a_custom_profile() {
    let folder = tempfile::tempdir().unwrap();
    let listed = run(folder.path(), "profile");
    let listed = ended(&listed, 0, &["huawei-sun2000 ", "tasmota "]);
    wording::check(wording::lines_with(&listed, "tasmota")[0]);
    let printed = run(folder.path(), "profile huawei-sun2000");
    ended(&printed, 0, &["[battery]"]);
    let (_runtime, device) = inverter();
    std::fs::write(folder.path().join("own.toml"), printed.stdout).unwrap();
    let line = format!("test {} --profile own.toml", device.address());
    ended(&run(folder.path(), &line), 0, &["1234.560 kWh"]);
    ended(&run(folder.path(), "profile sun"), 1, &["acrel, "]);
}

#[test]
fn test_scan_add_and_check_commands_work_on_a_simulated_inverter() {
    let (_runtime, device) = inverter();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let at = device.address().at;
    let socket = device.socket();
    let shown = ["huawei-sun2000", "1234.560 kWh", "7.500 kW", "GR1"];
    let tested = ended(&run(folder, &format!("test {at}")), 0, &shown);
    wording::check_with(wording::lines_with(&tested, "7.500")[0], "7.500");
    let json = run(folder, &format!("scan {socket} --json"));
    let found: serde_json::Value = serde_json::from_slice(&json.stdout).unwrap();
    assert_eq!(found[0]["snapshot"]["registers"][0]["energy"], 1_234_560);
    assert_eq!(found[0]["snapshot"]["power_w"], -7_500);

    let add = format!("add {at} --meter generation=4 --config gateway.toml");
    ended(&run(folder, &add), 1, &["--node"]);
    let add = format!("{add} --node {}", closed_port::url());
    let registered = ["--id 4", "--kind generation", "--register 1234560Wh"];
    ended(&run(folder, &add), 0, &registered);
    assert!(folder.join("gateway/meter-4.pem").is_file());
    let key = std::fs::read(folder.join("gateway/meter-4.pem")).unwrap();
    ended(&run(folder, &add), 0, &[]);
    assert_eq!(
        std::fs::read(folder.join("gateway/meter-4.pem")).unwrap(),
        key
    );
    ended(&run(folder, "check --config gateway.toml"), 0, &shown);
}

#[test]
fn errors_name_the_invalid_meter_address_config_or_scan_target() {
    let (_runtime, device) = inverter();
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let at = device.address().at;
    let node = closed_port::url();
    let add = format!("add {at} --meter import=3 --config gateway.toml --node {node}");
    wording::check_with(&ended(&run(folder, &add), 1, &[]), "import");
    assert!(!folder.join("gateway.toml").exists());
    ended(
        &run(folder, &format!("test {}", device.socket())),
        1,
        &["tcp://HOST"],
    );
    wording::check(&ended(
        &run(folder, "run --config nothing.toml"),
        1,
        &["nothing.toml"],
    ));
    ended(&run(folder, "scan"), 2, &["<TARGET>"]);
    wording::check_with(&ended(&run(folder, "scan 127.0.0.1/99"), 2, &[]), "0 32");
}

/// A gateway that runs until it is dropped.
struct GatewayProcess(std::process::Child);

impl Drop for GatewayProcess {
    fn drop(&mut self) {
        let _ended = self.0.kill();
        let _status = self.0.wait();
    }
}

/// An inverter with an idle battery whose state of charge is `level`.
fn battery(level: Arc<AtomicU8>) -> (Runtime, Simulated) {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let shown = move || {
        let mut battery = Battery::new(level.load(Ordering::SeqCst));
        battery.capacity = Some(WattHours(200_000));
        battery.power_w = Some(0);
        let mut snapshot = roof();
        snapshot.grid_w = Some(12_000);
        snapshot.battery = Some(battery);
        snapshot
    };
    let device = Simulated::profile("huawei-sun2000", Quirks::default(), shown);
    let device = runtime.block_on(device).unwrap();
    (runtime, device)
}

#[test]
fn battery_command_is_clamped_to_limits_and_ends_on_expiry_or_shutdown() {
    let level = Arc::new(AtomicU8::new(57));
    let (_runtime, device) = battery(level.clone());
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let config = format!(
        "nodes = [\"{}\"]\ndata_dir = \"data\"\nlisten = \"127.0.0.1:0\"\n\
         [[device]]\nat = \"{}?settle_ms=0\"\nprofile = \"huawei-sun2000\"\nevery_s = 1\n\
         [device.battery]\nname = \"hall-3\"\ncharge_w = 60000\ndischarge_w = 50000\nmost = 90\n",
        closed_port::url(),
        device.address().at
    );
    std::fs::write(folder.join("gateway.toml"), config).unwrap();
    let ask = |more: &str| run(folder, &format!("battery --config gateway.toml {more}"));
    wording::check(&ended(&ask(""), 1, &[]));
    let gateway = Command::new(env!("CARGO_BIN_EXE_wattle-gateway"))
        .args(["run", "--config", "gateway.toml"])
        .current_dir(folder)
        .stderr(Stdio::null())
        .spawn();
    let mut gateway = GatewayProcess(gateway.unwrap());
    let shows = |more: &str, values: &str| wording::check_with(&ended(&ask(more), 0, &[]), values);
    let state = || {
        let state = wattle_client::battery::ask(&folder.join("data"), &Question::default()).ok()?;
        Some((state.level?, state.told_w, state.limit))
    };
    let reaches = |expected| {
        for _ in 0..300 {
            if state() == Some(expected) {
                break;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        assert_eq!(state(), Some(expected));
    };
    reaches((57, None, None));
    shows("", "hall-3 57 12.000");

    shows("hall-3 --watts -70000 --seconds 600", "50.000");
    assert_eq!(state(), Some((57, Some(-50_000), Some(Limit::Power))));
    assert_eq!(device.written(47_249, 2), Some(vec![0, 50_000]));
    assert_eq!(device.written(47_083, 1), Some(vec![10]));
    assert_eq!(device.written(47_100, 1), Some(vec![2]));
    ended(&ask("hall-4"), 1, &["hall-3"]);
    wording::check_with(&ended(&ask("--watts 5 --seconds 5"), 1, &[]), "10 900");

    // It charges up to the configured limit, and then idles.
    shows("--watts 20000", "20.000");
    assert_eq!(state(), Some((57, Some(20_000), None)));
    level.store(90, Ordering::SeqCst);
    reaches((90, Some(0), Some(Limit::Level)));
    shows("", "90");
    assert_eq!(device.written(47_247, 2), Some(vec![0, 0]));

    shows("--release", "90");
    assert_eq!(state(), Some((90, None, None)));
    assert_eq!(device.written(47_100, 1), Some(vec![0]));

    // A setpoint ends when it expires, and when the gateway stops.
    shows("--watts -1000 --seconds 10", "1.000");
    assert_eq!(device.written(47_100, 1), Some(vec![2]));
    reaches((90, None, None));
    assert_eq!(device.written(47_100, 1), Some(vec![0]));
    shows("--watts -1000", "1.000");
    let pid = rustix::process::Pid::from_child(&gateway.0);
    rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
    assert!(gateway.0.wait().unwrap().success());
    assert_eq!(device.written(47_100, 1), Some(vec![0]));
}

#[test]
fn a_gateway_is_unready_until_a_node_responds() {
    let (runtime, device) = inverter();
    let folder = tempfile::tempdir().unwrap();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let at = device.address().at;
    let node = silent.local_addr().unwrap();
    let add = format!("add {at} --meter generation=4 --config gateway.toml --node http://{node}");
    ended(&run(folder.path(), &add), 0, &[]);
    let mut config = Config::load(&folder.path().join("gateway.toml")).unwrap();
    config.listen = "127.0.0.1:0".parse().unwrap();
    let gateway = runtime.block_on(Gateway::open(config)).unwrap();
    let address = gateway.address().unwrap();
    runtime.spawn(gateway.run(std::future::pending()));
    let get = |path: &str| {
        let mut stream = TcpStream::connect(address).unwrap();
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n").unwrap();
        std::io::read_to_string(stream).unwrap()
    };
    assert_eq!(get("/readyz").split(' ').nth(1), Some("503"));
    assert!(get("/metrics").contains("\nwattle_gateway_park_unreachable 1\n"));
}
