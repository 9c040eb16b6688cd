//! What cannot be read, and what the messages say.

use proptest::prelude::*;
use wattle_files::{ReadOptions, limits, read};
use wattle_testkit::properties;
use wattle_testkit::property::occurs;

use crate::tables::refused;

const HEADER: &str = "participant,building,meter,interval_start,watt_hours";

/// Appends a line after valid ones, as line 4.
#[track_caller]
fn line(line: &str, part: &str) {
    let good = "bakery,Hall 2,load,2024-06-03T00:00+08:00,3000\n\
                bakery,Hall 2,load,2024-06-03T00:15+08:00,3000\n";
    refused(
        &format!("{HEADER}\n{good}{line}\n"),
        &[],
        &["line 4: ", part],
    );
}

#[test]
fn error_for_an_invalid_row_gives_the_line_the_value_and_a_remedy() {
    let at = "2024-06-03T00:30+08:00";
    line("garbage", "1 fields, expected 5; complete the line");
    line(&format!("bakery,Hall 2,load,{at}"), "4 fields, expected 5");
    line(
        &format!("bakery,Hall 2,load,{at},1,5"),
        "6 fields, expected 5",
    );
    line(
        &format!("bakery,Hall 2,wind,{at},1"),
        "\"wind\" is unknown; use load, pv",
    );
    line(
        &format!("bakery,Hall 2,load,{at},about 4"),
        "watt_hours \"about 4\" is not a number",
    );
    line(
        &format!("bakery,Hall 2,load,{at},250000001"),
        "check the unit",
    );
    line(
        &format!("bakery,Hall 2,load,{at},4294967296"),
        "check the unit",
    );
    line(
        &format!("bakery,Hall 2,load,{at},-1"),
        "(-0.001 kWh); use --as signed",
    );
    line(
        "bakery,Hall 2,load,soon,1",
        "interval_start \"soon\" is not a valid date",
    );
    line(
        "bakery,Hall 2,load,1970-01-01T00:00Z,1",
        "not within the years 2000 to 2100",
    );
    line("bakery,Hall 2,load,2024-06-03T00:30,1", "UTC offset");
    line(
        "bakery,Hall 2,load,2024-06-03T00:30:07+08:00,1",
        "is not on a full minute",
    );
    line(&format!(",Hall 2,load,{at},1"), "participant \"\" is empty");
    line(
        &format!("BAKERY,Hall 2,load,{at},1"),
        "is written \"bakery\" elsewhere",
    );
    line(
        &format!("\"bakery,Hall 2,load,{at},1"),
        "unclosed quotation mark",
    );
}

#[test]
fn participant_names_are_checked_for_length_and_control_characters() {
    let text = |name: &str| format!("{HEADER}\n{name},1#厂房,load,2024-06-03T00:00Z,3000\n");
    for name in [
        "Müller & Söhne",
        "O'Neill Ltd",
        "Halle 3/4",
        "Büro (EG)",
        "一号厂房",
        &"厂".repeat(21),
    ] {
        let file = read(text(name).as_bytes(), &ReadOptions::default()).unwrap();
        assert_eq!(file.series[0].participant.as_deref(), Some(name));
        assert_eq!(file.series[0].building.as_deref(), Some("1#厂房"));
    }
    refused(
        &text(&"厂".repeat(22)),
        &[],
        &["line 2: ", "has 66 bytes", "at most 64"],
    );
    refused(&text("a\u{1b}b"), &[], &["line 2: ", "control character"]);
    // Blanks have many forms.
    for name in [
        "Bakery\u{a0}North",
        "\"Bakery\nNorth\"",
        "Bakery\u{3000}North",
    ] {
        let file = read(text(name).as_bytes(), &ReadOptions::default()).unwrap();
        assert_eq!(file.series[0].participant.as_deref(), Some("Bakery North"));
    }
}

#[test]
fn file_without_a_header_readings_or_time_zone_is_rejected_with_the_cause() {
    refused("", &[], &["no readings"]);
    refused("\n\n", &[], &["no readings"]);
    refused(HEADER, &[], &["no readings"]);
    refused("time,Hall 1 (kWh),Hall 2 (kWh)\n", &[], &["no readings"]);
    let row = "bakery,Hall 2,load,2024-06-03T00:00+08:00,3000\n";
    refused(&row.repeat(3), &[], &["line 1: ", "no header", HEADER]);
    let wall = format!("{HEADER}\nbakery,Hall 2,load,2024-06-03 00:00,3000\n");
    refused(
        &wall,
        &[],
        &[
            "line 2: interval_start \"2024-06-03 00:00\"",
            "--as zone=Asia/Shanghai",
        ],
    );
}

#[test]
fn error_for_an_unsupported_file_names_its_format() {
    for (bytes, part) in [
        (&b"%PDF-1.7"[..], "a PDF"),
        (b"\xd0\xcf\x11\xe0\xa1", "the workbook cannot be read"),
        (b"{\"a\": 1}", "a JSON file"),
        (b"<html><table>", "a web page"),
        (b"100,NEM12,202406050000,A,B\n", "a NEM12 file"),
        (b"PK\x03\x04 and nothing", "the workbook cannot be read"),
    ] {
        let error = read(bytes, &ReadOptions::default())
            .unwrap_err()
            .to_string();
        assert!(error.contains(part) && error.contains("CSV"), "{error}");
    }
}

#[test]
fn file_with_too_many_meters_is_rejected_at_the_first_excess_line() {
    let row = |number| format!("tenant {number},Hall,load,2024-06-03T00:00Z,3000\n");
    let rows: String = (0..limits::METERS_MAX).map(row).collect();
    let text = format!("{HEADER}\n{rows}");
    let file = read(text.as_bytes(), &ReadOptions::default()).unwrap();
    assert_eq!(file.series.len(), 5_000);
    refused(
        &format!("{text}{}", row(5_000)),
        &[],
        &["line 5002: the file has more than 5000 meters"],
    );
}

#[test]
fn file_with_too_many_columns_or_too_deep_nesting_is_rejected() {
    let wide = format!(
        "{HEADER}\nbakery,Hall 2,load,2024-06-03T00:00Z,3{}\n",
        ",".repeat(20_000)
    );
    refused(
        &wide,
        &[],
        &["line 2: the table has more than 16384 columns"],
    );
    let names: String = (0..=limits::METERS_MAX)
        .map(|meter| format!(",M{meter} (Wh)"))
        .collect();
    let values = ",3000".repeat(limits::METERS_MAX + 1);
    refused(
        &format!("time{names}\n2024-06-03T00:00Z{values}\n"),
        &[],
        &["the file has more than 5000 meters"],
    );
    let deep = format!(
        "<feed xmlns=\"http://naesb.org/espi\">{}",
        "<a>".repeat(100)
    );
    refused(&deep, &[], &["line 1: ", "too deep"]);
}

properties! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn reader_never_panics_on_arbitrary_bytes(
        start in 0_usize..6,
        bytes in prop::collection::vec(any::<u8>(), 0..300),
    ) {
        let starts = ["", HEADER, "time;kWh", "PK\u{3}\u{4}", "<feed espi>", "\u{feff}日期,0:00,0:15"];
        let mut file = starts[start].as_bytes().to_vec();
        file.push(b'\n');
        file.extend(bytes);
        occurs("a rejected file", read(&file, &ReadOptions::default()).is_err());
    }

    #[test]
    fn reader_never_panics_on_a_file_with_one_corrupted_byte(
        position in 0_usize..900,
        byte in any::<u8>(),
    ) {
        let row = |quarter| format!("bakery,Hall 2,load,2024-06-03T00:{:02}+08:00,3500\n", quarter * 15);
        let mut bytes = format!("{HEADER}\n{}", (0..4).map(row).collect::<String>()).into_bytes();
        prop_assert!(read(&bytes, &ReadOptions::default()).is_ok());
        let position = position % bytes.len();
        bytes[position] = byte;
        let outcome = read(&bytes, &ReadOptions::default());
        occurs("a file that is still read", outcome.is_ok());
        occurs("a rejected file", outcome.is_err());
    }
}
