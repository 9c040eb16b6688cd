//! Warnings about files that are read successfully.

use std::fmt::Write;

use wattle_files::{FlagKind, MeterFile};
use wattle_formats::registration::MeterKind;

use crate::tables::{read_as, reading_lines, refused};

/// Two days of quarters of an hour; each column has a header and a value for each quarter.
fn two_days(columns: &[(&str, &dyn Fn(u32) -> i64)]) -> String {
    let mut text = "time".to_owned();
    for (header, _) in columns {
        write!(text, ",{header}").unwrap();
    }
    for quarter in 0..192 {
        let day = 3 + quarter / 96;
        let hour = quarter % 96 / 4;
        let minute = quarter % 4 * 15;
        write!(text, "\n2024-06-{day:02}T{hour:02}:{minute:02}+02:00").unwrap();
        for (_, value) in columns {
            write!(text, ",{}", value(quarter)).unwrap();
        }
    }
    text
}

fn kinds(file: &MeterFile) -> Vec<FlagKind> {
    file.flags.iter().map(|flag| flag.kind).collect()
}

fn load(quarter: u32) -> i64 {
    3_000 + i64::from(quarter * 37 % 1_000)
}

fn sun(quarter: u32) -> i64 {
    let from_noon = (i64::from(quarter % 96) - 48).abs();
    (24 - from_noon).max(0) * 500
}

#[test]
fn ordinary_meter_file_raises_no_warning() {
    let text = two_days(&[("load (Wh)", &load), ("pv (Wh)", &sun)]);
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(file.flags, []);
    assert_eq!(file.gaps(file.period()), []);
    let how = file.how.join("\n");
    for part in [
        "UTF-8",
        "Wh every 15 minutes",
        "the start",
        "(+02:00)",
        "pv with 48.0 kW",
    ] {
        assert!(how.contains(part), "{how}\nlacks {part}");
    }
}

#[test]
fn cumulative_readings_under_an_energy_header_need_the_register_or_energy_option() {
    let total = |quarter: u32| 11_795_000 + (0..=quarter).map(load).sum::<i64>();
    let text = two_days(&[("load (Wh)", &total)]);
    let parts = [
        "the values of load hardly ever fall",
        "--as register",
        "--as energy",
    ];
    refused(&text, &[], &parts);
    assert!(read_as(&text, &["energy"]).is_ok());
    // A new register that starts at 0 is also recognized.
    let young = |quarter: u32| (0..=quarter).map(load).sum::<i64>();
    refused(&two_days(&[("load (Wh)", &young)]), &[], &parts[..2]);
    // A slowly rising load is not mistaken for a register.
    let text = two_days(&[("load (Wh)", &|quarter| 10_000 + i64::from(quarter))]);
    assert!(read_as(&text, &[]).is_ok());
}

#[test]
fn a_spike_is_omitted_and_flagged() {
    let spiked = |quarter| {
        if quarter == 70 {
            64_000_000
        } else {
            load(quarter)
        }
    };
    let text = two_days(&[("load (Wh)", &spiked)]);
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Spike]);
    let flag = file.flags[0].to_string();
    assert!(
        flag.contains("load: 64000.0 kWh at 2024-06-03 17:30 (+02:00)"),
        "{flag}"
    );
    assert_eq!(reading_lines(&file).len(), 191);
    let gap = file.gaps(file.period())[0].to_string();
    assert!(
        gap.contains("no reading for 1 interval(s) from 2024-06-03 17:30"),
        "{gap}"
    );
    let kept = read_as(&text, &["spikes"]).unwrap();
    assert_eq!((reading_lines(&kept).len(), kept.flags.len()), (192, 0));
    // A peak that a rarely used machine could cause is flagged but kept.
    let rare = |quarter| if quarter == 70 { 40_000 } else { load(quarter) };
    let file = read_as(&two_days(&[("load (Wh)", &rare)]), &[]).unwrap();
    assert_eq!(
        (kinds(&file), reading_lines(&file).len()),
        (vec![FlagKind::Spike], 192)
    );
    assert!(file.flags[0].to_string().contains("kept"));
    // A car that charges for an hour is no spike.
    let car = |quarter| {
        if (70..74).contains(&quarter) {
            5_500
        } else {
            25
        }
    };
    let file = read_as(&two_days(&[("load (Wh)", &car)]), &[]).unwrap();
    assert_eq!(file.flags, []);
}

#[test]
fn battery_discharge_in_generation_is_flagged() {
    let battery = |quarter: u32| {
        if (76..84).contains(&(quarter % 96)) {
            2_000
        } else {
            0
        }
    };
    let yields = |quarter| sun(quarter) + battery(quarter);
    let text = two_days(&[("pv (Wh)", &yields), ("discharge (Wh)", &battery)]);
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Discharge]);
    let flag = file.flags[0].to_string();
    assert!(flag.contains("discharge in 16 of 16"), "{flag}");
    // Without the battery's own column its evenings still show.
    let file = read_as(&two_days(&[("pv (Wh)", &yields)]), &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Night]);
}

#[test]
fn watt_hour_values_small_enough_to_be_kilowatt_hours_are_flagged() {
    let text = two_days(&[("watt_hours", &|quarter| 3 + i64::from(quarter % 20))]);
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Unit]);
    assert!(file.flags[0].to_string().contains("--as kWh"));
    let file = read_as(&text, &["kWh"]).unwrap();
    assert_eq!(file.flags, []);
    assert_eq!(reading_lines(&file)[0], "meter 2024-06-03 00:00+02:00 3000");
    // No meter counts parts of a watt-hour.
    let text = text.replace(",3\n", ",3.25\n");
    refused(&text, &[], &["have decimals", "--as kWh"]);
    assert!(read_as(&text, &["Wh"]).is_ok());
}

#[test]
fn interval_ends_under_a_start_header_are_flagged() {
    let text = "interval_start,watt_hours\n".to_owned();
    let rows = (1..=96).map(|quarter| {
        let day = 3 + quarter / 96;
        let hour = quarter % 96 / 4;
        let minute = quarter % 4 * 15;
        format!(
            "2024-06-{day:02}T{hour:02}:{minute:02}Z,{}\n",
            load(quarter)
        )
    });
    let text = text + &rows.collect::<String>();
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Stamps]);
    assert!(file.flags[0].to_string().contains("--as end"));
    let file = read_as(&text, &["end"]).unwrap();
    assert_eq!(file.flags, []);
    assert!(reading_lines(&file)[0].starts_with("meter 2024-06-03 00:00"));
    // With a neutral header, the timestamps decide, whatever their UTC offset.
    let text = text.replace("interval_start", "time");
    for text in [&text, &text.replace("Z,", "+05:00,")] {
        let file = read_as(text, &[]).unwrap();
        assert!(reading_lines(&file)[0].starts_with("meter 2024-06-03 00:00"));
        assert_eq!(file.flags, []);
    }
    // A part of a day is only a hint.
    let part: Vec<&str> = text.lines().take(60).collect();
    let file = read_as(&part.join("\n"), &[]).unwrap();
    assert!(reading_lines(&file)[0].starts_with("meter 2024-06-03 00:00"));
    assert!(file.flags[0].to_string().contains("--as start"));
}

#[test]
fn time_24_00_marks_timestamps_as_interval_ends_despite_a_start_header() {
    let text = "interval_start,load (Wh)\n2024-06-03T23:45Z,3000\n2024-06-03T24:00Z,4000\n";
    let file = read_as(text, &[]).unwrap();
    let expected = [
        "load 2024-06-03 23:30+00:00 3000",
        "load 2024-06-03 23:45+00:00 4000",
    ];
    assert_eq!(
        (reading_lines(&file), kinds(&file)),
        (expected.map(str::to_owned).to_vec(), vec![FlagKind::Stamps])
    );
}

#[test]
fn an_empty_column_is_flagged() {
    let text = "time,load (Wh),pv (Wh)\n2024-06-03T00:00Z,3000,\n2024-06-03T00:15Z,3100,\n";
    let file = read_as(text, &["start"]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Empty]);
    assert!(file.flags[0].to_string().contains("\"pv (Wh)\""));
}

#[test]
fn zeros_that_a_registered_meter_explains_raise_no_warning() {
    let day = |quarter: u32| (32..64).contains(&(quarter % 96));
    let bought = |quarter: u32| if day(quarter) { 0 } else { load(quarter) };
    let sold = |quarter: u32| if day(quarter) { load(quarter) } else { 0 };
    let text = two_days(&[("a (Wh)", &bought), ("b (Wh)", &sold), ("c (Wh)", &bought)]);
    let flagged = |kinds: [MeterKind; 3]| {
        let mut file = read_as(&text, &[]).unwrap();
        let zeros = file.take_zeros();
        file.flags
            .extend(zeros.flags(&file.series, &kinds.map(Some)));
        let zeros = file
            .flags
            .iter()
            .filter(|flag| flag.kind == FlagKind::Zeros);
        Vec::from_iter(zeros.filter_map(|flag| flag.series))
    };

    use MeterKind::{Export, Import, Load};
    assert_eq!(flagged([Import, Export, Load]), [2]);
    assert_eq!(flagged([Import, Load, Load]), [0, 1, 2]);
}

#[test]
fn a_registered_plant_is_flagged_for_zeros_at_noon_but_not_at_night() {
    let warnings = |output: &dyn Fn(u32) -> i64| {
        let mut file = read_as(&two_days(&[("a (Wh)", output)]), &[]).unwrap();
        let zeros = file.take_zeros();
        file.flags
            .extend(zeros.flags(&file.series, &[Some(MeterKind::Generation)]));
        file.warnings()
    };
    let interrupted = |quarter: u32| match quarter % 96 {
        44..=51 => 0,
        _ => sun(quarter),
    };

    assert_eq!(warnings(&sun), Vec::<String>::new());
    let found = warnings(&interrupted).concat();
    assert!(found.contains("exactly 0 for 16 interval(s)"), "{found}");
}

#[test]
fn repeated_anomalies_raise_one_warning_per_meter_and_kind() {
    let night = |quarter: u32| match quarter % 96 {
        0..=23 => -30,
        _ => sun(quarter),
    };
    let quiet = |quarter: u32| match quarter % 96 {
        8..=15 => 0,
        _ => load(quarter),
    };
    let text = two_days(&[("load (Wh)", &quiet), ("pv (Wh)", &night)]);
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(kinds(&file), [FlagKind::Negative, FlagKind::Zeros]);
    let flags: Vec<String> = file.flags.iter().map(ToString::to_string).collect();
    assert!(
        flags[0].starts_with("line 2: pv: 48 readings below zero, counted as 0"),
        "{flags:?}"
    );
    assert!(
        flags[1].contains("exactly 0 for 16 interval(s) in 2 places"),
        "{flags:?}"
    );
}
