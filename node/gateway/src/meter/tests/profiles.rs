//! Every fault of a counter, through every shipped profile, from the device to the ledger.

use std::sync::Arc;

use serde_json::json;
use wattle_devices::simulated::{Quirks, Simulated, published};
use wattle_devices::{Device, DeviceAddress, Direction, Profiles, Register, Snapshot};

use super::*;

const OPENING: i64 = 900_000;
/// Samples come every five minutes.
const MINUTES: i64 = 240;

/// By minute: the counter's advance, that of the opposite counter, and the power in its direction.
type Behavior = fn(i64) -> [i64; 3];

/// The energy of a steady 24 kW.
fn used(minute: i64) -> i64 {
    400 * minute
}

const HEALTHY: [(&str, Behavior); 5] = [
    ("steady", |it| [used(it), 0, 24_000]),
    ("steps of 10 kWh", |it| {
        [used(it) / 10_000 * 10_000, 0, 24_000]
    }),
    ("bursts that most samples miss", |it| {
        [used(it) / 4, 0, if it % 45 == 40 { 30_000 } else { 1_200 }]
    }),
    ("bursts that most samples hit", |it| {
        [used(it) / 4, 0, if it % 30 == 25 { 0 } else { 30_000 }]
    }),
    ("idle", |_| [0; 3]),
];

const FAULTS: [(&str, Behavior); 6] = [
    ("stuck", |_| [0, 0, 24_000]),
    ("ten times", |it| [10 * used(it), 0, 24_000]),
    ("a tenth", |it| [used(it) / 10, 0, 24_000]),
    ("wrong sign", |it| [used(it), 0, -24_000]),
    ("swapped counters", |it| [0, used(it), 24_000]),
    ("reversed transformers", |it| [0, used(it), -24_000]),
];

/// What a meter with this profile would publish.
fn messages(
    profile: &str,
    [import, export, watts]: [i64; 3],
) -> Option<Vec<(&'static str, String)>> {
    let [kwh, out, kw] = [import, export, watts].map(|it| it as f64 / 1e3);
    let points = [(13, kw), (28, kwh), (29, out)].map(|(id, val)| json!({"id": id, "val": val}));
    let payload = match profile {
        "acrel-flat" => json!({"wh": kwh, "wl": out, "p": kw, "ct": 1, "pt": 1}),
        "acrel-nested" => json!({"reported": {"0_1": {"EPI": kwh, "EPE": out, "P": kw}}}),
        "acrel-points" => json!({"data": [{"point": points}]}),
        "evcc" => {
            return Some(vec![
                ("meter/energy", kwh.to_string()),
                ("meter/power", watts.to_string()),
            ]);
        }
        "home-assistant" => json!(kwh),
        "tasmota" => json!({"ENERGY": {"Total": kwh, "Power": watts}}),
        "zigbee2mqtt" => json!({"energy": kwh, "power": watts}),
        _ => return None,
    };
    Some(vec![("meter", payload.to_string())])
}

fn state(direction: Direction, [own, opposite, watts]: [i64; 3]) -> Snapshot {
    let (totals, power, grid) = match direction {
        Direction::Import => ([own, opposite, OPENING], watts, watts),
        Direction::Export => ([opposite, own, OPENING], -watts, -watts),
        _ => ([OPENING, OPENING, own], -watts, 1),
    };
    let mut snapshot = Snapshot::default();
    let directions = [Direction::Import, Direction::Export, Direction::Generation];
    snapshot.registers.extend(
        directions
            .into_iter()
            .zip(totals)
            .map(|(it, wh)| Register::new(it, WattHours(wh))),
    );
    (snapshot.power_w, snapshot.grid_w) = (Some(power), Some(grid));
    snapshot
}

/// What the profile reads at each sample.
async fn read(profile: &str, direction: Direction, behavior: Behavior) -> Vec<Snapshot> {
    let values = (0..=MINUTES + 5).step_by(5).map(behavior);
    let states =
        values.map(|[own, other, watts]| state(direction, [OPENING + own, OPENING + other, watts]));
    if messages(profile, [0; 3]).is_some() {
        let sent = states.map(|state| {
            [
                state.registers[0].energy.0,
                state.registers[1].energy.0,
                state.power_w.unwrap(),
            ]
        });
        return sent
            .map(|state| {
                published(profile, &messages(profile, state).unwrap())
                    .unwrap()
                    .unwrap()
            })
            .collect();
    }
    let current = Arc::new(Mutex::new(state(direction, [OPENING; 3])));
    let quirks = Quirks::default();
    let shared = current.clone();
    let shown = move || shared.lock().unwrap().clone();
    let simulated = match (profile, direction) {
        ("dlt645", _) => Simulated::dlt645("000000000001", quirks, shown).await,
        ("sunspec", Direction::Generation) => Simulated::sunspec(&[103], quirks, shown).await,
        ("sunspec", _) => Simulated::sunspec(&[203], quirks, shown).await,
        _ => Simulated::profile(profile, quirks, shown).await,
    }
    .unwrap();
    let address = DeviceAddress::new(&format!(
        "{}?settle_ms=0&pause_ms=0",
        simulated.address().at
    ));
    let mut device = Device::open(&address.with_profile(profile)).await.unwrap();
    let mut all = Vec::new();
    for state in states {
        *current.lock().unwrap() = state;
        all.push(device.read().await.unwrap());
    }
    all
}

struct Outcome {
    bench: Bench,
    was_reported: bool,
}

impl Outcome {
    fn of(snapshots: &[Snapshot], direction: Direction) -> Outcome {
        Outcome::configured(snapshots, direction, "")
    }

    fn configured(snapshots: &[Snapshot], direction: Direction, settings: &str) -> Outcome {
        Outcome::sampled(snapshots, 300, direction, settings)
    }

    fn sampled(
        snapshots: &[Snapshot],
        step_s: usize,
        direction: Direction,
        settings: &str,
    ) -> Outcome {
        let mut bench = Bench::new(OPENING);
        let mut was_reported = false;
        bench.meter.register(Registration {
            rated_w: 500_000,
            is_load: direction == Direction::Import,
            ..REGISTRATION
        });
        let config = toml::from_str(&format!("at = 'tcp://meter/1'\n{settings}")).unwrap();
        for (snapshot, second) in snapshots.iter().zip((0..).step_by(step_s)) {
            let register = snapshot.register(direction).unwrap();
            let seen = seen(second, register.energy.0);
            if let Some(seen) = bench.meter.cross_check(seen, register, snapshot, &config) {
                bench
                    .meter
                    .sample(&seen, "", register.resolution_wh)
                    .unwrap();
            }
            bench.meter.save().unwrap();
            was_reported |= bench.meter.contradiction().is_some();
            bench.sign(moment(seen.at));
        }
        Outcome {
            bench,
            was_reported,
        }
    }

    /// The minute and advance of each signed reading.
    fn signed(&self) -> Vec<(i64, i64)> {
        let registers = self.bench.ledger.registers.range(START..);
        registers
            .map(|(at, wh)| (15 * (at.0 - START.0 + 1) as i64, wh.0 - OPENING))
            .collect()
    }
}

fn moment(at: Timestamp) -> ClockReading {
    ClockReading {
        at,
        epoch: Epoch {
            boot: String::new(),
            offset_ms: 0,
        },
        agreement: Agreement::Agrees,
    }
}

async fn check(profile: &str, direction: Direction) {
    let run = async |behavior| Outcome::of(&read(profile, direction, behavior).await, direction);
    for (name, behavior) in HEALTHY {
        let outcome = run(behavior).await;
        assert!(
            !outcome.was_reported && outcome.signed().len() >= 15,
            "{profile} {direction:?}, {name}: {:?}",
            outcome.signed()
        );
    }
    // Only a load is known never to run the other way.
    for (name, behavior) in &FAULTS[..5 + usize::from(direction == Direction::Import)] {
        let outcome = run(*behavior).await;
        let stored = open(outcome.bench.folder.path(), 1);
        assert!(
            stored.contradiction().is_some() && outcome.signed().is_empty(),
            "{profile} {direction:?}, {name}: {:?}",
            outcome.signed()
        );
    }
    let caught_up = run(|minute| {
        [
            used(if (60..120).contains(&minute) {
                60
            } else {
                minute
            }),
            0,
            24_000,
        ]
    })
    .await
    .signed();
    assert_eq!(
        caught_up.last(),
        Some(&(MINUTES, used(MINUTES))),
        "{profile}"
    );
    assert!(
        caught_up.iter().all(|(minute, wh)| *wh == used(*minute)),
        "{profile}: {caught_up:?}"
    );
}

#[tokio::test]
async fn every_profile_holds_back_faulty_readings_or_is_documented_as_unchecked() {
    let reference = include_str!("../../../../../docs/reference/devices.md");
    let unchecked = reference.split_once("cannot be checked").unwrap().1;
    let mut checks = tokio::task::JoinSet::new();
    for profile in Profiles::files()
        .map(|it| it.0)
        .chain(["sunspec", "dlt645"])
    {
        for direction in [Direction::Import, Direction::Export, Direction::Generation] {
            checks.spawn(async move {
                let first = &read(profile, direction, HEALTHY[0].1).await[0];
                let is_listed = unchecked.lines().any(|line| {
                    line.contains(&format!("`{profile}`"))
                        && line.contains(crate::device_output::name(direction))
                });
                if first.register(direction).is_some() {
                    assert_eq!(
                        crate::power::own_power(first, direction).is_none(),
                        is_listed,
                        "{profile} {direction:?}"
                    );
                    if !is_listed {
                        check(profile, direction).await;
                    }
                }
            });
        }
    }
    checks.join_all().await;
}

#[tokio::test]
async fn readings_stay_on_hold_after_a_faulty_counter_returns_to_normal() {
    let behavior: Behavior = |it| [used(it) + 9 * used(it.clamp(60, 150) - 60), 0, 24_000];
    let outcome = Outcome::of(
        &read("tasmota", Direction::Import, behavior).await,
        Direction::Import,
    );
    assert_eq!(outcome.signed().last(), Some(&(60, used(60))));
    assert!(outcome.bench.meter.kept.held_from.is_some());
}

#[test]
fn counter_that_advances_every_half_hour_or_hour_makes_no_peak() {
    const HOURS: i64 = 6;
    // The minute of the first step, and how much later every second one comes.
    let timings = [(0, 0), (0, 1), (7, 0), (14, 2), (20, 0)];
    for (period, kw) in [(30, 200), (30, 24), (60, 120), (60, 24)] {
        for (phase, delay) in timings {
            let counted_minutes = |minute: i64| {
                let steps = (minute + period - phase) / period;
                let is_late = steps % 2 == 0 && (minute + period - phase) % period < delay;
                period * (steps - i64::from(is_late) - i64::from(phase == 0))
            };
            let snapshots = (0..=60 * HOURS).map(|minute| {
                let total = OPENING + counted_minutes(minute) * kw * 1_000 / 60;
                state(Direction::Import, [total, OPENING, kw * 1_000])
            });
            let signed =
                Outcome::sampled(&Vec::from_iter(snapshots), 60, Direction::Import, "").signed();

            let case = format!("{kw} kW every {period} minutes from {phase}+{delay}: {signed:?}");
            assert!(signed.len() as i64 >= (HOURS - 2) * 60 / period, "{case}");
            for pair in signed.windows(2) {
                let watts = (pair[1].1 - pair[0].1) * 60 / (pair[1].0 - pair[0].0);
                assert!(watts <= kw * 1_000, "{watts} W for {case}");
            }
        }
    }
}

#[tokio::test]
async fn readings_wait_until_the_devices_ratio_is_registered() {
    let mut snapshots = read("acrel-flat", Direction::Import, |it| {
        [used(it) / 40, 0, 600]
    })
    .await;
    snapshots.iter_mut().for_each(|it| it.ratio = Some(40));
    let mut outcome = Outcome::of(&snapshots, Direction::Import);
    assert!(outcome.was_reported && outcome.signed().is_empty());
    outcome.bench.meter.register(Registration {
        ratio: Ratio {
            numerator: 200,
            denominator: 5,
        },
        ..REGISTRATION
    });
    outcome.bench.sign(moment(START.plus(20).end()));
    assert_eq!(outcome.signed().len(), 16);
}

#[tokio::test]
async fn stalled_counter_is_distinguished_from_swapped_counters() {
    let fault = async |behavior| {
        let snapshots = read("tasmota", Direction::Import, behavior).await;
        let with_export = snapshots
            .into_iter()
            .zip((0..).step_by(5))
            .map(|(mut it, minute)| {
                let export = WattHours(OPENING + behavior(minute)[1]);
                it.registers.push(Register::new(Direction::Export, export));
                it
            });
        let outcome = Outcome::of(&Vec::from_iter(with_export), Direction::Import);
        outcome.bench.meter.contradiction()
    };
    assert!(matches!(
        fault(FAULTS[0].1).await,
        Some(MeterError::Stalled)
    ));
    assert!(matches!(
        fault(FAULTS[4].1).await,
        Some(MeterError::OppositeCounter)
    ));
}

/// A site buys 24 kW. Positive power advances the counter at 32357, and negative the one at 32349.
#[test]
fn smartlogger_readings_are_signed_only_with_the_matching_sign_variant() {
    let words = |value: i64| [48, 32, 16, 0].map(|shift| (value >> shift) as u16);
    for (sign, right) in [(1, "+positive-import"), (-1, "+positive-export")] {
        for variant in [right, "", "+swapped"] {
            let name = format!("huawei-smartlogger-meter{variant}");
            let profile = Profiles::embedded().unwrap().find(&name).unwrap();
            let snapshots = (0..=MINUTES + 5).step_by(5).map(|minute| {
                let [moving, still] = [OPENING + used(minute), OPENING].map(|it| words(it / 10));
                let [positive, negative] = if sign > 0 {
                    [moving, still]
                } else {
                    [still, moving]
                };
                let power = words(sign * 24_000);
                let runs = [(32278, &power[2..]), (32357, &positive), (32349, &negative)];
                profile.snapshot(&runs).unwrap()
            });
            let settings = format!("profile = '{name}'");
            let outcome =
                Outcome::configured(&Vec::from_iter(snapshots), Direction::Import, &settings);
            if variant == right {
                assert!(!outcome.was_reported, "{name}");
                assert_eq!(outcome.signed().last(), Some(&(MINUTES, used(MINUTES))));
            } else {
                let advice = outcome.bench.meter.contradiction().unwrap().to_string();
                assert!(
                    advice.contains(right) && !advice.contains("check_power"),
                    "{advice}"
                );
                assert_eq!(outcome.signed(), [], "{name}");
            }
        }
    }
}
