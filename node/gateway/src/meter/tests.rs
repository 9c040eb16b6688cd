//! Validation from sample to signature, against a simulated meter and ledger.

mod profiles;

use super::ledger::View;
use super::*;
use crate::counter::tests::{START, seen};
use proptest::prelude::*;
use wattle_client::api::RegisterSegment;
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

fn open(folder: &Path, seed: u8) -> Meter {
    let key = SigningKey::from_seed(&[seed; 32]);
    Meter::open(folder, (MeterId(3), "tcp://a/1"), key).unwrap()
}

#[test]
fn meter_resumes_from_its_saved_state() {
    let folder = tempfile::tempdir().unwrap();
    let mut meter = open(folder.path(), 1);
    assert_eq!(meter.sample(&seen(800, 100), "A1", 10).unwrap(), 0);
    assert_eq!(meter.sample(&seen(901, 110), "A1", 10).unwrap(), 0);
    let mut meter = open(folder.path(), 1);
    assert_eq!(meter.sample(&seen(950, 111), "A1", 10).unwrap(), 1);
    let due = meter.due().to_vec();
    drop(meter);
    let mut meter = open(folder.path(), 1);
    assert_eq!(meter.due(), due);
    // A further sample yields no second reading for the same boundary.
    assert_eq!(meter.sample(&seen(999, 111), "A1", 10).unwrap(), 0);
    meter.discard(|reading| *reading == due[0].reading);
    meter.save().unwrap();
    assert_eq!(open(folder.path(), 1).due(), []);
}

#[test]
fn replaced_device_is_rejected_until_the_meter_has_a_new_key() {
    let folder = tempfile::tempdir().unwrap();
    let mut meter = open(folder.path(), 1);
    meter.sample(&seen(800, 100), "A1", 10).unwrap();
    let error = meter
        .sample(&seen(901, 110), "B2", 10)
        .unwrap_err()
        .to_string();
    assert!(
        error.contains("B2") && error.contains("meter add"),
        "{error}"
    );
    let mut replaced = open(folder.path(), 2);
    assert_eq!(replaced.sample(&seen(901, 110), "B2", 10).unwrap(), 0);
    assert_eq!(replaced.sample(&seen(950, 111), "B2", 10).unwrap(), 1);
}

const RANGE: i64 = 1_000_000_000;
const REGISTRATION: Registration = Registration {
    from: START,
    rated_w: 100_000,
    ratio: Ratio::ONE,
    is_load_metered: true,
    is_load: true,
    billing_from: None,
    has_windows: false,
    utc_offset_minutes: 480,
};

/// A registered meter, and a ledger that records whatever is signed.
struct Bench {
    folder: tempfile::TempDir,
    meter: Meter,
    ledger: View,
}

impl Bench {
    fn new(opening: i64) -> Bench {
        let folder = tempfile::tempdir().unwrap();
        let mut meter = open(folder.path(), 1);
        meter.register(REGISTRATION);
        meter.save().unwrap();
        let mut bench = Bench {
            folder,
            meter,
            ledger: View::default(),
        };
        bench
            .ledger
            .registers
            .insert(START.minus(1), WattHours(opening));
        bench.ledger.open_from = START;
        bench.reset(START.minus(1), 0, 0);
        bench
    }

    fn reset(&mut self, from: DeliveryInterval, last: i64, start: i64) {
        let last = WattHours(last);
        let start = WattHours(start);
        self.ledger.segments.push(RegisterSegment {
            from,
            last,
            start,
            numerator: 1,
            denominator: 1,
        });
    }

    /// Takes a sample on a clock that is `ahead` seconds off, and signs if a node `is_online`.
    fn poll(&mut self, seconds: u64, shown: i64, ahead: i64, is_online: bool) {
        let offset_ms = ahead * 1_000;
        let at = Timestamp(seen(seconds, 0).at.0.saturating_add_signed(offset_ms));
        let agreement = match (is_online, ahead) {
            (false, _) => Agreement::Unknown,
            (true, 0) => Agreement::Agrees,
            (true, _) => Agreement::Differs(ahead),
        };
        let now = ClockReading {
            at,
            epoch: Epoch {
                boot: String::new(),
                offset_ms,
            },
            agreement,
        };
        if self.meter.check_clock(&now) {
            let sample = RegisterSample {
                at,
                wraps_at: Some(WattHours(RANGE)),
                ..seen(0, shown)
            };
            let _doubted = self.meter.sample(&sample, "A1", 10);
        }
        self.sign(now);
    }

    fn sign(&mut self, now: ClockReading) {
        let at = now.at;
        self.meter.check_opening(&self.ledger);
        let batch = self
            .meter
            .signable(&self.ledger, START.minus(1)..=START.plus(999_999), &now);
        for Reading { interval, register } in &batch.readings {
            assert_eq!(self.ledger.registers.insert(*interval, *register), None);
        }
        self.meter
            .record_outcome(batch.readings.iter().map(|one| (*one, 0)), &self.ledger, at);
    }

    /// Polls once a minute.
    fn run(&mut self, minutes: std::ops::Range<u64>, shown: impl Fn(i64) -> i64) {
        for minute in minutes {
            self.poll(minute * 60, shown(minute.cast_signed()), 0, true);
        }
    }

    fn signed(&self) -> Vec<(u64, i64)> {
        let signed = self.ledger.registers.range(START..);
        signed
            .map(|(interval, register)| ((interval.next().0 - START.0) * 15, register.0))
            .collect()
    }
}

#[test]
fn readings_after_a_counter_reset_are_held_until_the_reset_is_recorded() {
    let mut bench = Bench::new(5_000);
    bench.run(0..20, |minute| 5_000 + minute);
    bench.run(20..62, |minute| minute);
    assert_eq!(bench.signed(), [(15, 5_015)]);
    bench.reset(START.plus(1), 5_020, 0);
    bench.run(62..63, |minute| minute);
    assert_eq!(bench.signed(), [(15, 5_015), (45, 45), (60, 60)]);
}

#[test]
fn readings_after_a_counter_restart_or_jump_are_held_until_a_reset_is_recorded() {
    // The first passes the old register within the hour, and the second fits the rating by then.
    for start in [0, 60_000] {
        let mut bench = Bench::new(5_000);
        bench.run(0..20, |minute| 5_000 + minute);
        bench.run(20..240, |minute| start + 500 * (minute - 19));
        assert_eq!(bench.signed(), [(15, 5_015)]);
        bench.reset(START.plus(1), 5_020, start);
        bench.run(240..242, |minute| start + 500 * (minute - 19));
        assert_eq!(
            bench.signed()[1..3],
            [(45, start + 13_000), (60, start + 20_500)]
        );
        assert_eq!(bench.meter.kept.held_from, None);
    }
}

#[test]
fn inexact_reset_ends_no_hold_however_much_time_passes() {
    let shown = |minute| 5_000_000 + 400 * (minute - 19);
    // It is recorded for the time of the fall, or for a later one.
    for interval in [1, 9] {
        let mut bench = Bench::new(5_242_000);
        bench.run(0..20, |minute| 5_242_000 + minute);
        bench.run(20..180, shown);
        bench.reset(START.plus(interval), 5_242_020, 0);
        bench.poll(3 * 86_400, shown(3 * 1_440), 0, true);
        bench.run(3 * 1_440 + 1..3 * 1_440 + 32, shown);
        assert_eq!(bench.signed(), [(15, 5_242_015)]);
    }
}

#[test]
fn total_that_loses_one_step_is_unchanged() {
    let mut bench = Bench::new(5_010);
    bench.run(0..20, |_| 5_010);
    bench.run(20..47, |_| 5_000);
    assert_eq!(bench.signed(), [(15, 5_010), (30, 5_010), (45, 5_010)]);
}

#[test]
fn a_clock_that_is_set_back_during_an_outage_holds_no_readings() {
    let mut bench = Bench::new(0);
    bench.run(0..17, |minute| 1_000 * minute);
    for minute in 137..160 {
        bench.poll(minute * 60, 1_000 * minute.cast_signed(), -7_200, false);
    }
    assert!(bench.meter.kept.held_from.is_some());

    bench.meter = open(bench.folder.path(), 1);
    bench.run(160..182, |minute| 1_000 * minute);
    assert_eq!(
        bench.signed(),
        [(15, 15_000), (165, 165_000), (180, 180_000)]
    );
}

#[test]
fn a_true_jump_stays_held_after_an_outage() {
    // The jump comes before the wrong clock, or during an outage in which the clock is right.
    for (offline_from, ahead) in [(60, 3_600), (17, 0)] {
        let mut bench = Bench::new(0);
        bench.run(0..17, |minute| minute);
        bench.run(17..offline_from, |minute| 60_000 + minute);
        for minute in offline_from..90 {
            bench.poll(minute * 60, 60_000 + minute.cast_signed(), ahead, false);
        }

        bench.run(90..140, |minute| 60_000 + minute);
        assert_eq!(bench.signed(), [(15, 15)]);
    }
}

#[test]
fn stalled_counter_is_still_flagged_after_a_gateway_restart() {
    let mut bench = Bench::new(5_000);
    assert!(bench.meter.is_stalled(WattHours(5_000), true));
    bench.meter.save().unwrap();
    let mut meter = open(bench.folder.path(), 1);
    assert!(meter.is_stalled(WattHours(5_000), false));
    assert!(!meter.is_stalled(WattHours(5_001), false));
}

#[test]
fn a_stale_opening_register_is_reported_and_loses_no_reading() {
    // 84 kW on a 100 kW meter, registered with the total of 14 minutes before its start.
    let mut bench = Bench::new(0);
    let shown = |minute| 19_600 + 1_400 * minute;
    bench.run(0..62, shown);
    let registered = WattHours(0);
    let measured = WattHours(19_600);
    assert_eq!(
        bench.meter.kept.opening,
        Opening::Differs {
            registered,
            measured
        }
    );
    bench.reset(START, 0, 19_600);
    bench.run(62..63, shown);
    assert_eq!(bench.meter.kept.opening, Opening::Settled);
    assert_eq!(
        bench.signed(),
        [(15, 40_600), (30, 61_600), (45, 82_600), (60, 103_600)]
    );
}

#[test]
fn meter_recovers_from_corrupt_state_saved_by_the_first_release() {
    let mut bench = Bench::new(900_000_000);
    let due = |place| {
        let reading = Reading {
            interval: START.plus(place),
            register: WattHours(900_000_000),
        };
        Due {
            reading,
            refused_at: None,
        }
    };
    // A false rollover, and an unchanged total copied into the next day.
    let state = serde_json::json!({
        "key": bench.meter.key.public(), "serial": "A1", "due": [due(0), due(1), due(96)],
        "counter": {
            "next": START.plus(97), "turned": RANGE, "doubted_since": null,
            "last": {"at": START.plus(97).start(), "shown": 900_000_000},
        },
    });
    std::fs::write(&bench.meter.file, state.to_string()).unwrap();
    bench.meter = open(bench.folder.path(), 1);
    bench.meter.register(REGISTRATION);
    bench.run(20..47, |minute| 900_000_000 + minute);
    assert_eq!(bench.signed(), [(30, 900_000_030), (45, 900_000_045)]);
    assert_eq!(bench.meter.due(), []);
}

#[test]
fn a_reading_of_any_age_is_signed_while_its_month_is_open() {
    for (open_from, signed) in [(START.plus(960), vec![]), (START, vec![(15, 15)])] {
        let mut bench = Bench::new(0);
        bench.poll(900, 15, 0, false);
        bench.ledger.open_from = open_from;
        bench.poll(50 * 86_400 + 99, 99, 0, true);
        assert_eq!((bench.signed(), bench.meter.due()), (signed, &[][..]));
    }
}

#[test]
fn a_switch_to_the_dc_counter_needs_a_connection_meter_and_a_recorded_reset() {
    let mut bench = Bench::new(0);
    bench.run(0..17, |minute| minute);
    let mixed = bench.meter.check_basis(Basis::IncludesBattery);
    assert!(matches!(mixed, Err(MeterError::IncludesBattery)));
    let lossy = bench.meter.check_basis(Basis::PvInput);
    assert!(matches!(lossy, Err(MeterError::NeedsConnectionMeter)));
    bench.meter.register(Registration {
        is_load_metered: false,
        ..REGISTRATION
    });
    bench.run(17..32, |minute| 900 + minute);
    assert_eq!(bench.signed(), [(15, 15)]);
    bench.reset(START.plus(1), 17, 917);
    bench.run(32..47, |minute| 900 + minute);
    assert_eq!(bench.signed(), [(15, 15), (30, 930), (45, 945)]);
}

#[derive(Debug, Clone, Copy)]
enum Fault {
    None,
    Silent,
    /// The device shows a constant.
    Stuck(i64),
    /// One sample, the first at a boundary if there is one, is off by this much.
    Spike(i64),
    /// The gateway's clock is off by this many seconds.
    Step(i64),
    Restart,
}

fn fault() -> impl Strategy<Value = Fault> {
    prop_oneof![
        Just(Fault::None),
        Just(Fault::Silent),
        Just(Fault::Restart),
        Just(Fault::Stuck(0)),
        Just(Fault::Stuck(RANGE / 2)),
        prop_oneof![1_001..30_000_i64, -30_000..-1_001_i64].prop_map(Fault::Spike),
        prop::sample::select(vec![-1_700_000_000, -7_200, -60, 60, 3_600, 86_400])
            .prop_map(Fault::Step),
    ]
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    /// The meter draws up to 60 kW and usually rolls over. Two sound samples precede each fault.
    #[test]
    fn signed_readings_match_the_true_register_under_random_faults(
        headroom in 1..150_000_i64,
        phases in prop::collection::vec(
            (fault(), 1..40_u64, prop_oneof![Just(0), 1..1_000_i64], any::<bool>()),
            1..16,
        ),
    ) {
        let mut truth = vec![RANGE - headroom];
        let mut bench = Bench::new(truth[0]);
        let recovery = (Fault::None, 60, 9, true);
        for (fault, minutes, rate, is_online) in phases.into_iter().chain([recovery]) {
            let start = truth.len() as u64 - 1;
            let end = start + 2 + minutes;
            let spike_at = (start + 2).next_multiple_of(15).min(end - 1);
            for minute in start..end {
                let total = truth[minute as usize];
                truth.push(total + rate);
                let (shown, ahead) = match fault {
                    _ if minute < start + 2 => (total, 0),
                    Fault::Silent => continue,
                    Fault::Stuck(shown) => (shown, 0),
                    Fault::Spike(error) if minute == spike_at => (total + error, 0),
                    Fault::Step(ahead) => (total, ahead),
                    Fault::Restart => {
                        bench.meter = open(bench.folder.path(), 1);
                        (total, 0)
                    }
                    _ => (total, 0),
                };
                bench.poll(minute * 60, shown % RANGE, ahead, is_online);
            }
        }
        let signed = bench.signed();
        occurs("a rollover", signed.iter().any(|it| it.1 > RANGE));
        for (minute, register) in &signed {
            prop_assert_eq!(*register, truth[*minute as usize], "minute {}", minute);
        }
        // No damage lasts: readings have resumed, and nothing is left to resend.
        let last_boundary = (truth.len() as u64 - 3) / 15 * 15;
        prop_assert_eq!(signed.last().map(|(minute, _)| *minute), Some(last_boundary));
        prop_assert_eq!(bench.meter.due(), []);
    }
}
