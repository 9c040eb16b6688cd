//! Register selection, sample by sample.

use super::*;
use proptest::prelude::*;
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

pub(crate) const START: DeliveryInterval = DeliveryInterval(1_980_960);

/// A sample taken `seconds` after the start.
pub(crate) fn seen(seconds: u64, total: i64) -> RegisterSample {
    RegisterSample {
        at: START.start().plus_millis(seconds * 1_000),
        total: WattHours(total),
        wraps_at: None,
        frozen: None,
    }
}

/// The limits of a meter that counts whole kWh.
fn limits(rated_w: Option<u32>) -> Limits {
    Limits {
        rated_w,
        resolution_wh: 1_000,
        confirm_ms: CONFIRM_MS,
    }
}

/// The registers that a 100 kW meter's samples yield, by interval number.
fn registers(counter: &mut Counter, samples: &[(u64, i64)]) -> Vec<(u64, i64)> {
    let mut readings = Vec::new();
    for (seconds, total) in samples {
        let sample = RegisterSample {
            wraps_at: Some(WattHours(1_000_000)),
            ..seen(*seconds, *total)
        };
        readings.extend(
            counter
                .sample(&sample, limits(Some(100_000)))
                .unwrap_or_default(),
        );
    }
    readings
        .iter()
        .map(|one| (one.interval.0 - START.0, one.register.0))
        .collect()
}

#[test]
fn sample_near_an_interval_end_becomes_the_reading_once_the_next_confirms_it() {
    let counter = &mut Counter::default();
    assert_eq!(registers(counter, &[(60, 100), (910, 150), (915, 151)]), []);
    assert_eq!(registers(counter, &[(1_831, 200)]), [(0, 150)]);
    assert_eq!(
        registers(counter, &[(2_700, 250), (2_745, 251)]),
        [(2, 250)]
    );
    assert_eq!(counter.gap_from(START), Some(START.plus(1)));
}

#[test]
fn frozen_register_is_preferred_to_live_samples_and_may_arrive_late() {
    let counter = &mut Counter::default();
    assert_eq!(
        registers(counter, &[(880, 100), (1_000, 120), (1_100, 125)]),
        []
    );
    let mut take = |seconds, total, frozen| {
        let seen = seen(seconds, total);
        let frozen = Some((ended(seen.at).end(), WattHours(frozen)));
        let readings = counter
            .sample(&RegisterSample { frozen, ..seen }, limits(None))
            .unwrap();
        readings.iter().map(|one| one.register.0).sum::<i64>()
    };
    assert_eq!(take(1_200, 130, 102), 102);
    assert_eq!([take(1_801, 140, 999), take(1_860, 141, 999)], [0, 140]);
    assert_eq!([take(2_720, 150, 149), take(2_780, 151, 149)], [0, 149]);
}

#[test]
fn spurious_zero_samples_are_replaced_by_the_total_if_it_is_unchanged_afterwards() {
    let night = [
        (100, 500),
        (200, 500),
        (900, 0),
        (1_800, 0),
        (2_700, 0),
        (3_000, 500),
        (3_060, 501),
    ];
    assert_eq!(
        registers(&mut Counter::default(), &night),
        [(0, 500), (1, 500), (2, 500)]
    );
}

#[test]
fn counter_rollover_is_counted_once_despite_spurious_zeros() {
    let counter = &mut Counter::default();
    registers(
        counter,
        &[
            (700, 999_900),
            (760, 999_950),
            (770, 0),
            (830, 0),
            (880, 999_990),
        ],
    );
    let samples = [
        (901, 20),
        (960, 25),
        (1_000, 0),
        (2_600, 0),
        (2_701, 50),
        (2_760, 51),
    ];
    assert_eq!(
        registers(counter, &samples),
        [(0, 1_000_020), (2, 1_000_050)]
    );
}

#[test]
fn transient_low_sample_near_the_counter_limit_is_not_a_rollover() {
    let samples = [
        (840, 999_000),
        (900, 1),
        (960, 999_100),
        (1_800, 50),
        (1_860, 60),
    ];
    assert_eq!(
        registers(&mut Counter::default(), &samples),
        [(1, 1_000_050)]
    );
}

#[test]
fn spike_within_the_meter_rating_is_discarded_in_favor_of_a_later_sample() {
    let samples = [
        (780, 100),
        (840, 110),
        (900, 2_000),
        (910, 121),
        (912, 122),
        (960, 130),
    ];
    assert_eq!(registers(&mut Counter::default(), &samples), [(0, 122)]);
}

#[test]
fn counter_reset_becomes_the_baseline_once_later_samples_confirm_it() {
    let counter = &mut Counter::default();
    registers(counter, &[(700, 5_000), (760, 5_000)]);
    let from = WattHours(5_000);
    let to = WattHours(1);
    assert_eq!(
        counter.sample(&seen(800, 1), limits(None)),
        Err(Doubt::Fell { from, to })
    );
    let samples = [(900, 2), (1_000, 3), (1_700, 7), (1_800, 9), (1_860, 9)];
    assert_eq!(registers(counter, &samples), [(1, 9)]);
}

#[test]
fn backfilled_totals_must_lie_between_adjacent_readings_across_a_rollover() {
    let counter = &mut Counter::default();
    registers(counter, &[(100, 999_000), (3_000, 700), (3_060, 710)]);
    let mut fill = |place, shown| {
        Some(
            counter
                .fill(START.plus(place), WattHours(shown))?
                .register
                .0,
        )
    };
    assert_eq!(
        [fill(1, 0), fill(1, 701), fill(1, 300)],
        [None, None, Some(1_000_300)]
    );
    assert_eq!(
        [fill(1, 300), fill(2, 299), fill(0, 999_500)],
        [None, None, Some(999_500)]
    );
}

properties! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    /// For any consumption and sampling times, each interval gets at most one register, which the
    /// device showed within 30 seconds after the interval's end.
    #[test]
    fn each_reading_matches_the_device_total_within_30_seconds_of_the_interval_end(
        steps in prop::collection::vec((1_u64..1_200, 0_i64..50), 1..200),
    ) {
        let mut counter = Counter::default();
        // What the device shows from each moment on.
        let mut course = vec![(0, 1_000)];
        let mut readings: Vec<Reading> = Vec::new();
        for (seconds, energy) in steps {
            let (at, total) = course[course.len() - 1];
            course.push((at + seconds, total + energy));
            let sample = seen(at + seconds, total + energy);
            readings.extend(counter.sample(&sample, limits(None)).unwrap());
        }
        let shown = |at: u64| course.iter().rfind(|(since, _)| *since <= at).unwrap().1;
        occurs("several readings", readings.len() > 1);
        prop_assert!(readings.windows(2).all(|two| two[0].interval < two[1].interval));
        for one in readings {
            let end = (one.interval.0 + 1 - START.0) * 900;
            prop_assert!((shown(end)..=shown(end + 30)).contains(&one.register.0));
        }
    }
}
