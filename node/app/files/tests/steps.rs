//! Readings with steps other than 15 minutes, in other units, and as registers.

use std::fmt::Write;

use wattle_files::{FlagKind, MeterFile, Values};

use crate::tables::{read_as, reading_lines, refused};

/// A column of values from midnight on, so many minutes apart.
fn column(header: &str, step: u32, values: &[&str]) -> String {
    let mut text = format!("time;{header}\n");
    for (place, value) in values.iter().enumerate() {
        let minute = place as u32 * step;
        let hour = minute / 60;
        let minute = minute % 60;
        writeln!(text, "2024-06-03T{hour:02}:{minute:02}Z;{value}").unwrap();
    }
    text
}

fn energies(file: &MeterFile) -> Vec<i64> {
    let readings = file.series[0].values.readings();
    readings.iter().map(|(_, energy)| energy.0).collect()
}

#[test]
fn readings_shorter_than_15_minutes_are_summed_into_intervals() {
    let minutes: Vec<String> = (1..=30).map(|minute| minute.to_string()).collect();
    let minutes: Vec<&str> = minutes.iter().map(|minute| &minute[..]).collect();
    let text = column("load (Wh)", 1, &minutes);
    assert_eq!(energies(&read_as(&text, &["start"]).unwrap()), [120, 345]);
    let text = column("load (Wh)", 5, &["100", "200", "300", "1", "2", "3"]);
    assert_eq!(energies(&read_as(&text, &["start"]).unwrap()), [600, 6]);
    // An interval with a missing part is left as a gap.
    let text = column(
        "load (Wh)",
        5,
        &["100", "", "300", "1", "2", "3", "4", "5", "6"],
    );
    assert_eq!(energies(&read_as(&text, &["start"]).unwrap()), [6, 15]);
}

#[test]
fn readings_longer_than_15_minutes_need_the_spread_option() {
    let half_hours = column("load (Wh)", 30, &["1001", "2000", "3000", "4000"]);
    let parts = ["line 2: load has a reading every 30 minutes", "--as spread"];
    refused(&half_hours, &["start"], &parts);
    let spread = read_as(&half_hours, &["start", "spread"]).unwrap();
    assert_eq!(
        energies(&spread),
        [501, 500, 1_000, 1_000, 1_500, 1_500, 2_000, 2_000]
    );
    let hours = column("load (kWh)", 60, &["1", "2", "3", "4"]);
    refused(&hours, &["start"], &["every 60 minutes", "--as spread"]);
    assert_eq!(
        energies(&read_as(&hours, &["start", "spread"]).unwrap())[..5],
        [250, 250, 250, 250, 500]
    );
    // Three days are enough to know a reading a day.
    let days: String = (3..6)
        .map(|day| format!("2024-06-0{day}T00:00Z;3000\n"))
        .collect();
    refused(
        &format!("time;load (Wh)\n{days}"),
        &["start"],
        &["one reading a day"],
    );
    let tens = column("load (Wh)", 10, &["1", "2", "3", "4", "5", "6"]);
    refused(
        &tens,
        &["start"],
        &["every 10 minutes", "cannot be converted"],
    );
}

#[test]
fn error_names_the_meter_whose_reading_interval_differs() {
    let mut text = "participant,time,kWh\n".to_owned();
    for quarter in 0..16 {
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        writeln!(text, "bakery,2024-06-03T{hour:02}:{minute:02}Z,1").unwrap();
        if quarter % 2 == 0 {
            writeln!(text, "joinery,2024-06-03T{hour:02}:{minute:02}Z,2").unwrap();
        }
    }
    refused(
        &text,
        &["start"],
        &["of joinery has a reading every 30 minutes"],
    );
}

/// A utility that changes from hours to quarters of an hour within a file.
#[test]
fn change_of_reading_interval_within_a_file_is_rejected_and_not_read_as_gaps() {
    let mut text = "time;load (kWh)\n".to_owned();
    for hour in 0..10 {
        writeln!(text, "2024-06-03T{hour:02}:00Z;4").unwrap();
    }
    for quarter in 40..96 {
        let hour = quarter / 4;
        let minute = quarter % 4 * 15;
        writeln!(text, "2024-06-03T{hour:02}:{minute:02}Z;1").unwrap();
    }
    let parts = ["every 15 minutes, but every 60 minutes", "split the file"];
    refused(&text, &["start"], &parts);
}

#[test]
fn average_power_is_converted_to_interval_energy() {
    let text = column("load (kW)", 15, &["4", "0,4", "0,002"]);
    assert_eq!(
        energies(&read_as(&text, &["start"]).unwrap()),
        [1_000, 100, 1]
    );
    let text = column("load", 15, &["4000", "400", "4"]);
    assert_eq!(
        energies(&read_as(&text, &["start", "W"]).unwrap()),
        [1_000, 100, 1]
    );
    refused(
        &text,
        &["start"],
        &["line 2: column \"load\" has no unit; use --as Wh"],
    );
}

/// Each value alone would lose a third of a watt-hour.
#[test]
fn fractions_of_a_watt_hour_are_not_lost() {
    let text = column("load (kWh)", 15, &["0,0103"; 30]);
    let sum: i64 = energies(&read_as(&text, &["start"]).unwrap()).iter().sum();
    assert_eq!(sum, 309);
}

#[test]
fn register_reading_belongs_to_the_interval_that_ends_at_its_timestamp() {
    let text = column(
        "Zählerstand (kWh)",
        15,
        &["1.250,125", "1.251,5", "1.251,5"],
    );
    let file = read_as(&text, &[]).unwrap();
    let Values::Register(registers) = &file.series[0].values else {
        panic!("{file:?}");
    };
    let shown: Vec<_> = registers
        .iter()
        .map(|(interval, register)| (file.clock.time(interval.next()), register.0))
        .collect();
    let expected = [
        ("00:00", 1_250_125),
        ("00:15", 1_251_500),
        ("00:30", 1_251_500),
    ];
    let expected = expected.map(|(time, register)| (format!("2024-06-03 {time}"), register));
    assert_eq!(shown, expected);
}

#[test]
fn first_of_two_conflicting_readings_is_used_unless_the_last_is_requested() {
    let text = format!(
        "{}2024-06-03T00:15Z;9\n",
        column("load (Wh)", 15, &["5", "6", "7"])
    );
    let first = read_as(&text, &["start"]).unwrap();
    assert_eq!(energies(&first), [5, 6, 7]);
    let corrected = first
        .flags
        .iter()
        .find(|flag| flag.kind == FlagKind::Corrected);
    let flag = corrected.unwrap().to_string();
    assert!(
        flag.starts_with("line 5: load: 1 reading repeated with another value"),
        "{flag}"
    );
    assert!(
        flag.contains("2024-06-03 00:15 (+00:00)") && flag.contains("--as last"),
        "{flag}"
    );
    assert_eq!(
        energies(&read_as(&text, &["start", "last"]).unwrap()),
        [5, 9, 7]
    );
}

#[test]
fn ambiguous_dates_are_resolved_from_the_file_or_raise_a_question() {
    let text = |dates: &[&str]| {
        let rows = dates
            .iter()
            .map(|date| format!("{date} 00:00,1\n{date} 00:15,1\n"));
        format!("time,load (Wh)\n{}", rows.collect::<String>())
    };
    let first = |dates: &[&str], words: &[&str]| {
        let words = [words, &["zone=UTC", "start"]].concat();
        reading_lines(&read_as(&text(dates), &words).unwrap())[0].clone()
    };
    let third_of_june = "load 2024-06-03 00:00+00:00 1";
    assert_eq!(first(&["03/06/2024", "13/06/2024"], &[]), third_of_june);
    assert_eq!(first(&["06/03/2024", "06/13/2024"], &[]), third_of_june);
    // The order that makes the days consecutive is chosen.
    assert_eq!(
        first(&["03/06/2024", "04/06/2024", "05/06/2024"], &[]),
        third_of_june
    );
    assert_eq!(first(&["06/03/2024"], &["month-first"]), third_of_june);
    let parts = [
        "line 2: \"03/06/2024 00:00\" could be 2024-06-03 or 2024-03-06",
        "--as day-first if it is 2024-06-03",
    ];
    refused(&text(&["03/06/2024"]), &["zone=UTC"], &parts);
}

#[test]
fn ambiguous_numbers_are_resolved_from_the_file_or_raise_a_question() {
    let text = |values: &[&str]| column("load (Wh)", 15, values);
    let file = read_as(&text(&["1.250", "12,5", "3.000"]), &["start"]).unwrap();
    assert_eq!(energies(&file), [1_250, 13, 2_999 + 1]);
    // The description reports the decimal separator.
    assert!(file.how[0].ends_with("decimal comma"), "{:?}", file.how);
    for (value, words) in [
        (
            "4.250",
            [
                "--as decimal-point if it is 4.25",
                "--as decimal-comma if it is 4250",
            ],
        ),
        (
            "4,000",
            [
                "--as decimal-comma if it is 4",
                "--as decimal-point if it is 4000",
            ],
        ),
    ] {
        refused(&text(&[value; 3]), &["start"], &words);
    }
    // For kWh, the delimiter's usual decimal separator is assumed and flagged.
    let text = column("load (kWh)", 15, &["4,250"; 3]);
    let file = read_as(&text, &["start"]).unwrap();
    assert_eq!(energies(&file), [4_250; 3]);
    let flag = file.flags[0].to_string();
    assert!(
        flag.contains("read as 4.25; use --as decimal-point if it is 4250"),
        "{flag}"
    );
    refused(
        &text.replace("4,250", "4.250"),
        &["start"],
        &["--as decimal-point if it is 4.25"],
    );
}
