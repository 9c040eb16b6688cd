//! Pruning of old state. Every test with a [`Park`] also checks that a restored ledger prunes the
//! same rows.

use crate::it::park::{FIRST, METERS, Park};
use crate::it::runs::{activate, catch_up, read, refused};
use wattle_formats::event::{Action, Reading};
use wattle_formats::limits::{READING_AGE_INTERVALS_MAX, RETENTION_INTERVALS};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_state::table_number;

const DAY: u64 = DeliveryInterval::PER_DAY;

fn register(park: &Park, meter: u32, interval: DeliveryInterval) -> Option<i64> {
    let readings = &park.ledger.state().readings;
    let register = readings.register(MeterId(meter), interval);
    register.map(|register| register.0)
}

/// Reads a meter at the end of each of some days: 1 kWh a day, in one event.
fn read_days(park: &mut Park, meter: usize, days: std::ops::Range<u64>) {
    let reading = |day: u64| Reading {
        interval: FIRST.plus(day * DAY + DAY - 1),
        register: WattHours(i64::try_from(day + 1).unwrap() * 1_000),
    };
    let readings: Vec<Reading> = days.map(reading).collect();
    let count = readings.len();
    let outcome = park.submit(METERS[meter], Action::SubmitReadings(readings));
    assert_eq!(outcome, vec![0; count]);
}

/// Runs for `days` days, submitting one meter's readings every five days, before any of them is due
/// for final settlement.
fn live(park: &mut Park, meter: usize, days: u64) {
    for from in (0..days).step_by(5) {
        catch_up(park, FIRST.plus((from + 5) * DAY).end());
        read_days(park, meter, from..from + 5);
    }
}

fn records(park: &Park, table: u8) -> u64 {
    park.ledger.state().by_number()[&table].count()
}

#[test]
fn old_readings_are_pruned_except_each_meters_latest() {
    let mut park = Park::legacy();
    park.advance_to(FIRST.end());
    assert_eq!(read(&mut park, 0, FIRST, 700), [0]);
    live(&mut park, 3, 90);
    let now = DeliveryInterval::containing(park.now);
    let horizon = now.minus(READING_AGE_INTERVALS_MAX + RETENTION_INTERVALS);
    let of_day = |day: u64| FIRST.plus(day * DAY + DAY - 1);
    let kept: Vec<u64> = (0..90)
        .filter(|day| register(&park, 4, of_day(*day)).is_some())
        .collect();
    let oldest = of_day(kept[0]);
    assert_eq!(kept, (kept[0]..90).collect::<Vec<_>>(), "without a gap");
    // One day before the horizon stays for the comparison with what comes next.
    assert!(oldest < horizon && horizon.0 - oldest.0 <= 2 * DAY);
    // A non-reporting meter keeps its last reading, however old.
    assert_eq!(register(&park, 1, FIRST), Some(700));
    let lower = read(&mut park, 0, now.minus(2), 699);
    assert_eq!(lower, refused(Rejection::RegisterRunsBackwards));
    assert_eq!(read(&mut park, 0, now.minus(2), 701), [0]);
    assert_eq!(register(&park, 1, FIRST), Some(700), "until the next day");
    let mut later = now.next();
    while register(&park, 1, FIRST).is_some() {
        later = later.next();
        catch_up(&mut park, later.end());
        assert!(later.0 - now.0 < 80 * DAY, "it is never let go of");
    }
    assert_eq!(register(&park, 1, now.minus(2)), Some(701));
}

#[test]
fn readings_are_retained_until_their_final_settlement() {
    let mut park = Park::legacy();
    assert_eq!(activate(&mut park, FIRST), [0]);
    live(&mut park, 3, 110);
    let course = *park.ledger.state().runs.course().unwrap();
    // The opening reading of the next month to be finalized is kept.
    let month = register(&park, 4, course.month.minus(1));
    assert!(month.is_some(), "the month from {} begins", course.month.0);
    assert_eq!(register(&park, 4, FIRST.plus(DAY - 1)), None);
}

#[test]
fn old_certificates_and_pinned_terms_are_pruned() {
    let mut park = Park::legacy();
    park.advance_to(FIRST.gate_closure());
    park.read_all(FIRST, [5_000, 0, 1_000, 9_000]);
    park.advance_to(FIRST.settlement_due());
    let issued = |park: &Park| {
        let certificates = &park.ledger.state().certificates;
        certificates.get(FIRST, PointId(2)).is_some()
    };
    assert!(issued(&park));
    assert!(park.ledger.state().pins.park(FIRST).is_none(), "settled");
    assert!(park.ledger.state().pins.park(FIRST.plus(2)).is_some());
    let age = READING_AGE_INTERVALS_MAX + RETENTION_INTERVALS;
    catch_up(&mut park, FIRST.plus(age).start());
    assert!(issued(&park), "its horizon is not past it yet");
    catch_up(&mut park, FIRST.plus(age + 8).settlement_due());
    assert!(!issued(&park));
}

/// The state's size depends on the retention period, not on the park's age.
#[test]
fn the_state_does_not_grow_with_the_log() {
    let mut park = Park::legacy();
    live(&mut park, 3, 80);
    let tables = [
        table_number::READINGS,
        table_number::POINT_PINS,
        table_number::CERTIFICATES,
        table_number::OUTCOMES,
    ];
    let early = tables.map(|table| records(&park, table));
    for from in (80..110).step_by(10) {
        catch_up(&mut park, FIRST.plus((from + 10) * DAY).end());
        read_days(&mut park, 3, from..from + 10);
    }
    let late = tables.map(|table| records(&park, table));
    for (early, late) in early.into_iter().zip(late) {
        assert!(late <= early + 2, "{early} records, then {late}");
    }
}
