//! `wattle-testnet replay` as a program: output and exit codes.

use std::path::PathBuf;
use std::process::{Command, Output};

use crate::wording;

fn run(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_wattle-testnet"))
        .args(arguments)
        .output()
        .unwrap()
}

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).unwrap()
}

/// A file of this test binary's own folder, with this content.
fn data_file(name: &str, content: &str) -> PathBuf {
    let path = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, content).unwrap();
    path
}

#[test]
fn replay_of_the_bundled_day_prints_pass() {
    let output = run(&["replay"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let shown = text(&output.stdout);
    wording::assert_values(shown, "rolling-mill");
    wording::check(wording::paragraph_with(shown, "kg/kWh"));
    let last = shown.lines().last().unwrap();
    wording::check_with(last, "PASS 96");
}

#[test]
fn replay_output_is_deterministic() {
    let arguments = ["replay", "--from", "2016-01-12", "--days", "2"];
    let first = run(&arguments);
    let second = run(&arguments);
    assert_eq!(first.status.code(), Some(0));
    assert_eq!(first.stdout, second.stdout);
}

#[test]
fn invalid_replay_arguments_are_a_usage_error_with_a_remedy() {
    let malformed = data_file(
        "malformed.csv",
        "participant,building,meter,interval_start,watt_hours\n\
         mill,North,load,2016-07-08T00:00:00+08:00,1000\n\
         mill,North,load,2016-07-08T00:15:00+08:00,about 1\n",
    );
    let malformed = malformed.to_str().unwrap();
    let rows: [(&[&str], &str); 10] = [
        (&["replay", "--data", malformed], "3 watt_hours about"),
        (
            &["replay", "--data", "no-such-file.csv"],
            "no-such-file.csv",
        ),
        (
            &["replay", "--data", malformed, "--as", "ends"],
            "ends start end",
        ),
        (&["replay", "--as", "end"], "--data"),
        (&["replay", "--days", "0"], "--days"),
        (&["replay", "--days", "9"], "2016-01-12 2016-01-17"),
        (&["replay", "--from", "2016-07-01"], "2016-01-12 2016-01-17"),
        (&["replay", "--from", "yesterday"], "--from"),
        (&["replay", "--unknown"], "--unknown"),
        (&[], "Usage"),
    ];
    for (arguments, values) in rows {
        let output = run(arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        wording::check_with(text(&output.stderr), values);
        assert_eq!(text(&output.stdout), "", "{arguments:?} starts nothing");
    }
}

#[test]
fn replay_flags_invalid_readings_in_a_data_file_and_still_passes() {
    let mut content = "participant,building,meter,interval_start,watt_hours\r\n".to_owned();
    for day in [8, 9] {
        for quarter in 0..96 {
            let hour = quarter / 4;
            let minute = quarter % 4 * 15;
            let at = format!("2016-07-{day:02}T{hour:02}:{minute:02}:00+08:00");
            let sun = if (28..68).contains(&quarter) {
                9_000
            } else {
                -3
            };
            content += &format!("mill,North,load,{at},7000\r\nroof,South,pv,{at},{sun}\r\n");
        }
    }
    content += "mill,North,load,2016-07-09T10:00:00+08:00,1\r\n";
    let path = data_file("flaws.csv", &content);
    let output = run(&["replay", "--data", path.to_str().unwrap()]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let shown = text(&output.stdout);
    // One line for each kind and meter, in the clock of the file.
    for (flag, values) in [
        ("386 load mill North --as last 2016-07-09 10:00", "386 1"),
        ("pv roof South 2016-07-08 00:00", "3 112"),
    ] {
        wording::check_with(&wording::lines_with(shown, flag).join("\n\n"), values);
    }
    let prefix = wording::lines_with(shown, "386 --as")[0]
        .split(' ')
        .next()
        .unwrap();
    assert_eq!(
        shown
            .lines()
            .filter(|line| line.starts_with(prefix))
            .count(),
        2,
        "{shown}"
    );
    wording::check_with(text(&output.stderr), "Wh 15");
    wording::assert_values(wording::last_line(shown), "PASS 96");

    let ordered = run(&["replay", "--orders", "--data", path.to_str().unwrap()]);
    let has_note = |shown: &str| shown.contains("wattle study");
    assert!(has_note(text(&ordered.stdout)) && !has_note(shown));
}
