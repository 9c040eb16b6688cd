//! Outages of the grid, on a stepped clock and without a reachable node.

use super::failures::start;
use super::*;
use serde_json::Value;
use std::sync::Mutex;
use std::time::Instant;
use wattle_client::battery::{BatteryError, BatteryState, Order, ask};
use wattle_client::clock::ClockSettings;
use wattle_devices::GridState;
use wattle_market::interval::Timestamp;

use crate::patience::PATIENCE;

/// 2026-07-01 00:00 in China.
const MIDNIGHT: Timestamp = Timestamp(1_782_835_200_000);
const POLL_S: u64 = 10;
const HOUR_S: u64 = 3_600;
const OUTAGES: u64 = 8;
/// The mode register of model 124, after models 1, 103 and 122.
const SUNSPEC_MODE: u16 = 40_002 + 68 + 52 + 46 + 5;

/// What the simulated inverter is doing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Condition {
    OnGrid,
    Asleep,
    Island,
    /// The grid is down, and the inverter has stopped too.
    Dark,
}

/// A gateway that controls one simulated battery.
struct Site {
    gateway: Option<GatewayProcess>,
    device: Simulated,
    _meter: Option<Simulated>,
    condition: Arc<Mutex<Condition>>,
    mode_register: u16,
    config: String,
    clock: ClockSettings,
    second: u64,
    folder: tempfile::TempDir,
    _runtime: Runtime,
}

fn snapshot(condition: Condition, is_sunspec: bool) -> Snapshot {
    let resting = if is_sunspec {
        GridState::Disconnected
    } else {
        GridState::Unknown
    };
    let (grid_state, power_w, grid_w) = match condition {
        Condition::OnGrid => (GridState::Connected, -7_500, 12_000),
        Condition::Asleep => (resting, 40, 12_000),
        Condition::Island => (GridState::OffGrid, -20_000, 0),
        Condition::Dark => (resting, 0, 0),
    };

    let mut battery = Battery::new(60);
    battery.capacity = Some(WattHours(200_000));
    battery.power_w = Some(power_w);
    battery.backup_level = Some(35);

    let mut snapshot = roof();
    snapshot.battery = Some(battery);
    snapshot.grid_state = Some(grid_state);
    snapshot.grid_w = Some(grid_w);
    snapshot.power_w = Some(power_w);
    snapshot
}

#[track_caller]
fn wait_for(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

impl Site {
    /// Without SunSpec models, the inverter is a Huawei. Without 203, the meter is separate.
    fn new(models: &[u16]) -> Site {
        let runtime = Runtime::new().unwrap();
        let is_sunspec = !models.is_empty();
        let condition = Arc::new(Mutex::new(Condition::OnGrid));
        let shared = condition.clone();
        let shown = move || snapshot(*shared.lock().unwrap(), is_sunspec);
        let (profile, mode_register, device) = if is_sunspec {
            let device = Simulated::sunspec(models, Quirks::default(), shown);
            ("sunspec", SUNSPEC_MODE, runtime.block_on(device))
        } else {
            let device = Simulated::profile("huawei-sun2000", Quirks::default(), shown);
            ("huawei-sun2000", 47_100, runtime.block_on(device))
        };
        let device = device.unwrap();

        let shared = condition.clone();
        let measured = move || Snapshot {
            power_w: snapshot(*shared.lock().unwrap(), true).grid_w,
            ..Snapshot::default()
        };
        let is_separate = is_sunspec && !models.contains(&203);
        let meter = is_separate.then(|| Simulated::sunspec(&[203], Quirks::default(), measured));
        let meter = meter.map(|meter| runtime.block_on(meter).unwrap());

        let folder = tempfile::tempdir().unwrap();
        let clock = ClockSettings::stepped(&folder.path().join("clock"), MIDNIGHT, 50).unwrap();
        let mut config = format!(
            "[clock]\n{}[[device]]\nat = '{}?settle_ms=0&pause_ms=0'\nprofile = '{profile}'\n\
             [device.battery]\nname = 'hall'\ncharge_w = 9000\ndischarge_w = 9000\n",
            toml::to_string(&clock).unwrap(),
            device.address()
        );
        if let Some(meter) = &meter {
            let at = format!("'{}?pause_ms=0'", meter.address());
            config += &format!("grid = {at}\n[[device]]\nat = {at}\nprofile = 'sunspec'\n");
        }

        let mut site = Site {
            _meter: meter,
            gateway: None,
            device,
            condition,
            mode_register,
            config,
            clock,
            second: 0,
            folder,
            _runtime: runtime,
        };
        site.restart();
        site.poll(POLL_S);
        site
    }

    fn restart(&mut self) {
        self.gateway = None;
        self.gateway = Some(start(self.folder.path(), &self.config));
    }

    fn set(&self, condition: Condition) {
        *self.condition.lock().unwrap() = condition;
    }

    fn get(&self, path: &str) -> Option<String> {
        let ready = std::fs::read(self.folder.path().join("gateway.json")).ok()?;
        let ready: Value = serde_json::from_slice(&ready).ok()?;
        if ready["pid"] != self.gateway.as_ref()?.0.id() {
            return None;
        }

        let mut stream = TcpStream::connect(ready["listen"].as_str()?).ok()?;
        write!(stream, "GET {path} HTTP/1.0\r\n\r\n").ok()?;
        let response = std::io::read_to_string(stream).ok()?;
        Some(response.split_once("\r\n\r\n")?.1.to_owned())
    }

    fn step(&mut self, seconds: u64) -> Timestamp {
        self.second += seconds;
        let now = MIDNIGHT.plus_millis(self.second * 1_000);
        self.clock.step_file.as_ref().unwrap().set(now).unwrap();
        now
    }

    /// Lets time pass, and waits for the one poll that follows.
    fn poll(&mut self, seconds: u64) {
        let now = self.step(seconds);
        wait_for("a poll", || {
            let status = self.get("/status").unwrap_or_default();
            let status: Value = serde_json::from_str(&status).unwrap_or_default();
            let is_read = |device: &Value| device["shown"]["at_ms"] == now.0;
            status["devices"]
                .as_array()
                .is_some_and(|all| all.iter().all(is_read))
        });
    }

    fn ask(&self, order: Option<Order>) -> Result<BatteryState, BatteryError> {
        let question = Question {
            battery: None,
            order,
        };
        ask(self.folder.path(), &question)
    }

    fn command(&self, watts: i64) -> Result<BatteryState, BatteryError> {
        let seconds = 900;
        self.ask(Some(Order::Power { watts, seconds }))
    }

    fn is_commanded(&self) -> bool {
        self.device.written(self.mode_register, 1) != Some(vec![0])
    }

    #[track_caller]
    fn assert_refuses(&self, watts: i64) {
        let refusal = self.command(watts).unwrap_err().to_string();
        assert!(refusal.contains("off the grid"), "{refusal}");
        assert!(!self.is_commanded(), "at second {}", self.second);
    }

    fn wait_until_released(&self) {
        wait_for("the release", || {
            let state = self.ask(None);
            state.is_ok_and(|state| state.told_w.is_none() && !state.releasing)
        });
        assert!(!self.is_commanded(), "at second {}", self.second);
    }
}

fn cut_the_grid_at_random(mut site: Site, mut seed: u64) {
    let mut below = |bound: u64| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (seed >> 33) % bound
    };
    for round in 0..OUTAGES {
        // The outages alternate between the six hours around noon and those around midnight.
        let is_night = round % 2 == 1;
        let normal = if is_night {
            Condition::Asleep
        } else {
            Condition::OnGrid
        };
        let watts = [9_000, 0, -4_000][below(3) as usize];
        site.set(normal);
        site.poll((9 + 12 * round) * HOUR_S + below(6 * HOUR_S) - site.second);
        site.command(watts).unwrap();
        assert!(site.is_commanded());

        // The gateway is down when the grid fails in two of the rounds.
        if round % 3 == 2 {
            site.gateway = None;
        }
        site.set(Condition::Island);
        if site.gateway.is_none() {
            site.restart();
        }
        site.poll(POLL_S);
        site.wait_until_released();

        // Each round has all of these events, from a random one on.
        let first = below(4);
        for event in first..first + 4 {
            match event % 4 {
                0 => site.set(Condition::Dark),
                1 => site.restart(),
                2 => {
                    site.set(normal);
                    site.poll(POLL_S);
                    site.poll(POLL_S + below(280));
                    site.assert_refuses(watts);
                    site.set(Condition::Island);
                }
                _ => {
                    site.device.sleep(true);
                    site.step(600);
                    let is_silent = |text: String| text.contains("devices_silent 1");
                    wait_for("a failed poll", || {
                        site.get("/metrics").is_some_and(is_silent)
                    });
                    site.assert_refuses(watts);
                    site.device.sleep(false);
                    site.poll(POLL_S);
                }
            }
            site.poll(POLL_S + below(600));
            site.wait_until_released();
            site.assert_refuses(watts);
        }

        site.set(normal);
        for seconds in [POLL_S, 290] {
            site.poll(seconds);
            site.assert_refuses(watts);
        }
        site.poll(POLL_S);
        assert_eq!(site.command(watts).unwrap().outage, None);
    }
}

#[test]
fn huawei_battery_takes_no_command_until_the_grid_has_been_back_for_five_minutes() {
    cut_the_grid_at_random(Site::new(&[]), 1);
}

#[test]
fn sunspec_battery_takes_no_command_until_the_grid_has_been_back_for_five_minutes() {
    cut_the_grid_at_random(Site::new(&[103, 122, 124, 203]), 2);
}

#[test]
fn separate_grid_meter_tells_a_sleeping_sunspec_inverter_from_an_outage() {
    let mut site = Site::new(&[103, 122, 124]);
    site.set(Condition::Asleep);
    site.poll(POLL_S);
    site.command(9_000).unwrap();

    // The two devices are read in any order, so only the second poll is certain to know both.
    site.set(Condition::Dark);
    site.poll(POLL_S);
    site.poll(POLL_S);
    site.wait_until_released();
    site.assert_refuses(9_000);
}

#[test]
fn outage_shows_the_hours_left_to_the_owner_and_no_charge_in_the_problems() {
    let mut site = Site::new(&[]);
    site.set(Condition::Island);
    site.poll(POLL_S);
    site.wait_until_released();

    let shown = run(site.folder.path(), "battery --config gateway.toml");
    wording::check_with(&ended(&shown, 0, &[]), "60 5.0 35");
    let problems = site.get("/readyz").unwrap();
    let outage = wording::lines_with(&problems, "battery hall")[0];
    assert!(outage.contains("off the grid") && !outage.contains("60"));
    assert!(
        site.get("/metrics")
            .unwrap()
            .contains("batteries_off_grid 1")
    );
    assert_eq!(site.device.written(47_102, 1), None);
}

#[test]
fn controlling_a_device_that_cannot_report_an_outage_warns() {
    for (models, warns) in [(&[103, 124][..], true), (&[103, 122, 124], false)] {
        let site = Site::new(models);
        for command in ["check", "battery --watts 500"] {
            let output = run(
                site.folder.path(),
                &format!("{command} --config gateway.toml"),
            );
            let text = ended(&output, 0, &[]);
            assert_eq!(text.contains("cannot report an outage"), warns, "{text}");
        }
    }
}

#[test]
fn battery_that_ignores_its_command_has_a_fault_until_it_follows() {
    // The simulated battery discharges 7.5 kW, whatever it is told.
    let mut site = Site::new(&[]);
    site.command(9_000).unwrap();
    site.poll(POLL_S);
    site.poll(220);
    assert_eq!(site.ask(None).unwrap().fault, None);

    site.poll(30);
    let has_fault = |site: &Site| site.ask(None).unwrap().fault.is_some();
    wait_for("the fault", || has_fault(&site));
    assert!(
        site.command(9_000)
            .unwrap()
            .fault
            .unwrap()
            .contains("from the grid")
    );
    wait_for("the problem", || {
        site.get("/readyz")
            .is_some_and(|it| it.contains("does not charge"))
    });

    site.command(-9_000).unwrap();
    site.poll(POLL_S);
    wait_for("the end of the fault", || !has_fault(&site));
}
