//! Days of 92 and 100 quarters of an hour.

use std::fmt::Write;

use wattle_files::{MeterFile, read};

use crate::tables::{read_as, reading_lines, refused};

/// A day of local 15-minute timestamps in the given order. Each energy is 1,000 plus its row index.
fn day(date: &str, quarters: &[u32]) -> String {
    let mut text = "time;load (Wh)\n".to_owned();
    for (place, quarter) in quarters.iter().enumerate() {
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        writeln!(text, "{date} {hour:02}:{minute:02};{}", 1_000 + place).unwrap();
    }
    text
}

/// The quarters of an October night, with those from 02:00 to 03:00 twice.
fn october() -> Vec<u32> {
    (0..12).chain(8..96).collect()
}

fn check_october(file: &MeterFile) {
    let lines = reading_lines(file);
    assert_eq!(lines.len(), 100);
    assert_eq!(lines[8], "load 2024-10-27 02:00+02:00 1008");
    assert_eq!(lines[12], "load 2024-10-27 02:00+01:00 1012");
    assert_eq!(lines[99], "load 2024-10-27 23:45+01:00 1099");
    let start = file.period().start;
    assert_eq!(file.clock.next_day(start), file.period().end);
    assert_eq!(file.gaps(file.period()), []);
}

#[test]
fn the_repeated_october_hour_is_resolved_by_row_order() {
    let text = day("2024-10-27", &october());
    check_october(&read_as(&text, &["zone=Europe/Vienna"]).unwrap());
    // Many portals put the newest line first.
    let (header, rows) = text.split_once('\n').unwrap();
    let mut falling = vec![header];
    falling.extend(rows.lines().rev());
    check_october(&read_as(&falling.join("\n"), &["zone=Europe/Vienna"]).unwrap());
}

#[test]
fn interval_ends_in_the_repeated_dst_hour_are_read_in_both_notations() {
    // As the clock shows them: the second 02:00 ends the first hour.
    let by_clock: Vec<u32> = (1..12).chain(8..97).collect();
    // As a start and a quarter: 03:00 ends both hours.
    let by_start: Vec<u32> = (1..13).chain(9..97).collect();
    for quarters in [by_clock, by_start] {
        assert_eq!(quarters.len(), 100);
        let text = day("2024-10-27", &quarters);
        check_october(&read_as(&text, &["zone=Europe/Vienna", "end"]).unwrap());
        // The whole day from 00:15 to 24:00 shows that the times are ends.
        check_october(&read_as(&text, &["zone=Europe/Vienna"]).unwrap());
    }
}

#[test]
fn hour_skipped_by_daylight_saving_time_is_not_a_gap() {
    let quarters: Vec<u32> = (0..8).chain(12..96).collect();
    let text = day("2024-03-31", &quarters);
    let file = read_as(&text, &["zone=Europe/Vienna"]).unwrap();
    assert_eq!(reading_lines(&file).len(), 92);
    assert_eq!(file.gaps(file.period()), []);
    assert_eq!(file.clock.next_day(file.period().start), file.period().end);
}

#[test]
fn a_skipped_local_time_is_refused_with_a_remedy() {
    let all: Vec<u32> = (0..96).collect();
    let text = day("2024-03-31", &all);
    let parts = ["line 10", "does not exist", "--as zone=+01:00"];
    refused(&text, &["zone=Europe/Vienna"], &parts);
    // A meter that keeps winter time has no such hour.
    assert_eq!(
        reading_lines(&read_as(&text, &["zone=+01:00"]).unwrap()).len(),
        96
    );
}

#[test]
fn file_with_utc_offsets_is_read_across_a_dst_change_without_a_zone_option() {
    let mut text = "time,load (Wh)\n".to_owned();
    for place in 0..100_u32 {
        let (quarter, offset) = if place < 12 {
            (place, 2)
        } else {
            (place - 4, 1)
        };
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        let energy = 1_000 + place;
        writeln!(
            text,
            "2024-10-27T{hour:02}:{minute:02}+0{offset}:00,{energy}"
        )
        .unwrap();
    }
    check_october(&read(text.as_bytes(), &wattle_files::ReadOptions::default()).unwrap());
}
