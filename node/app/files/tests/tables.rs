//! The same few readings in each common table layout.

use wattle_files::{FileError, MeterFile, ReadOptions, Values, read};

/// Reads a text with the given options.
pub(crate) fn read_as(text: &str, words: &[&str]) -> Result<MeterFile, FileError> {
    let mut options = ReadOptions::default();
    for word in words {
        options.add(word).unwrap();
    }
    read(text.as_bytes(), &options)
}

/// Every reading: names, kind, start as the file shows it, and watt-hours.
pub(crate) fn reading_lines(file: &MeterFile) -> Vec<String> {
    let mut lines = Vec::new();
    for series in &file.series {
        let Values::Energy(readings) = &series.values else {
            panic!("{} has registers", series.title());
        };
        for (interval, energy) in readings.iter() {
            let time = file.clock.time(interval);
            let offset = file.clock.offset(interval);
            lines.push(format!("{} {time}{offset} {}", series.title(), energy.0));
        }
    }
    lines
}

#[track_caller]
pub(crate) fn check(text: &str, words: &[&str], expected: &[&str]) {
    match read_as(text, words) {
        Ok(file) => assert_eq!(reading_lines(&file), expected, "{text}"),
        Err(error) => panic!("{error}\n{text}"),
    }
}

/// A form must offer every option that the message names.
#[track_caller]
pub(crate) fn assert_offers_its_flags(error: &wattle_files::FileError) {
    let answers = error.answers.iter();
    let rest = answers.fold(error.to_string(), |text, it| {
        text.replace(&it.to_string(), "")
    });
    assert!(!rest.contains("--as "), "{error:?}");
}

#[track_caller]
pub(crate) fn refused(text: &str, words: &[&str], parts: &[&str]) {
    let error = match read_as(text, words) {
        Ok(file) => panic!("read: {:#?}\n{text}", reading_lines(&file)),
        Err(error) => error,
    };
    assert_offers_its_flags(&error);

    let error = error.to_string();
    for part in parts {
        assert!(error.contains(part), "{error}\nlacks {part:?}\n{text}");
    }
}

const HALL: [&str; 4] = [
    "load of bakery in Hall 2 2024-06-03 00:00+08:00 3000",
    "load of bakery in Hall 2 2024-06-03 00:15+08:00 3250",
    "pv of bakery in Hall 2 2024-06-03 00:00+08:00 0",
    "pv of bakery in Hall 2 2024-06-03 00:15+08:00 1500",
];

const PLAIN: &str = "participant,building,meter,interval_start,watt_hours
bakery,Hall 2,load,2024-06-03T00:00:00+08:00,3000
bakery,Hall 2,pv,2024-06-03T00:00:00+08:00,0
bakery,Hall 2,load,2024-06-03T00:15:00+08:00,3250
bakery,Hall 2,pv,2024-06-03T00:15:00+08:00,1500
";

#[test]
fn table_with_a_row_per_reading_is_read_in_english_german_and_chinese() {
    check(PLAIN, &[], &HALL);
    let german = "Teilnehmer;Gebäude;Zählerart;Zeit von;Verbrauch [kWh]
bakery;Hall 2;Verbrauch;03.06.2024 00:00;3,000
bakery;Hall 2;Erzeugung;03.06.2024 00:00;0,0
bakery;Hall 2;Verbrauch;03.06.2024 00:15;3,25
bakery;Hall 2;Erzeugung;03.06.2024 00:15;1,5
";
    check(german, &["zone=+08:00"], &HALL);
    let chinese = "租户,楼宇,电表类型,开始时间,电量（千瓦时）
bakery,Hall 2,用电,2024年6月3日 0:00,3
bakery,Hall 2,光伏,2024年6月3日 0:00,0
bakery,Hall 2,用电,2024年6月3日 0:15,3.25
bakery,Hall 2,光伏,2024年6月3日 0:15,1.5
";
    // A Chinese header says which clock it is.
    check(chinese, &[], &HALL);
}

#[test]
fn titles_footers_delimiters_and_row_order_do_not_change_the_readings() {
    let rows = PLAIN.split_once('\n').unwrap().1;
    let header = PLAIN.lines().next().unwrap();
    for text in [
        format!("Plant report June 2024,,,,\n{PLAIN}"),
        format!("Plant report June 2024\n\n{PLAIN}"),
        format!("Exported,2024-07-01\nRows,4\n\n{PLAIN}"),
        format!("sep=,\n{PLAIN}"),
        format!("{header}\n,,,,Wh\n{rows}"),
        format!("{header}\n{rows}\n\n,,,,\nTotal,,,,7750\n"),
        format!("{header}\n{rows}{header}\n"),
        format!("```csv\n{PLAIN}```\n"),
        format!("\u{feff}{PLAIN}").replace('\n', "\r\n"),
        PLAIN.replace('\n', "\r"),
        PLAIN.replace('\n', ",\n"),
        PLAIN.replace(',', ";"),
        PLAIN.replace(',', "\t"),
        PLAIN.replace(',', " , "),
        PLAIN
            .replace("bakery", "\"bakery\"")
            .replace("Hall 2", " \"Hall 2\""),
        PLAIN
            .to_uppercase()
            .replace("BAKERY", "bakery")
            .replace("HALL", "Hall"),
        PLAIN
            .replace("+08:00,", "+08:00,,")
            .replace("start,", "start,remark,"),
        PLAIN.replace("T00", " 00").replace(":00+08:00", "+0800"),
        PLAIN.replace("3000", "３０００").replace("3250", "3.25e3"),
    ] {
        check(&text, &[], &HALL);
    }
    let mut reversed: Vec<&str> = rows.lines().rev().collect();
    reversed.insert(0, header);
    check(&reversed.join("\n"), &[], &HALL);
}

#[test]
fn table_with_a_column_per_meter_takes_meter_names_from_its_headers() {
    for text in [
        "time,bakery/Hall 2/load,bakery/Hall 2/pv
2024-06-03T00:00+08:00,3000,0
2024-06-03T00:15+08:00,3250,1500
",
        "Load curves in Wh
,bakery,bakery
,Hall 2,Hall 2
time,load,pv
2024-06-03T00:00+08:00,3000,0
2024-06-03T00:15+08:00,3250,1500
",
        "Zeit;bakery - Hall 2 Verbrauch (Wh);bakery - Hall 2 PV (Wh);Temperatur (°C);Summe
2024-06-03T00:00+08:00;3000;0;18,5;3000
2024-06-03T00:15+08:00;3250;1500;18,5;4750
",
    ] {
        check(text, &["Wh"], &HALL);
    }
}

#[test]
fn row_number_column_is_not_read_as_a_meter() {
    let row = |place: u64| format!("{place},2024-06-03T00:{:02}Z,{}\n", place * 15, 250 + place);
    let text = format!(",time,bakery (Wh)\n{}", (0..4).map(row).collect::<String>());
    let file = read_as(&text, &[]).unwrap();
    assert_eq!(file.series.len(), 1);
    assert_eq!(
        reading_lines(&file)[3],
        "meter of bakery 2024-06-03 00:45+00:00 253"
    );
}

#[test]
fn table_with_a_row_per_day_and_a_column_per_time_is_read() {
    let text = "日期,用户,0:00,0:15,0:30\n2024-06-03,面包房,1,2.5,\n2024-06-04,面包房,3,4,5\n";
    let expected = [
        "meter of 面包房 2024-06-03 00:00+08:00 1000",
        "meter of 面包房 2024-06-03 00:15+08:00 2500",
        "meter of 面包房 2024-06-04 00:00+08:00 3000",
        "meter of 面包房 2024-06-04 00:15+08:00 4000",
        "meter of 面包房 2024-06-04 00:30+08:00 5000",
    ];
    check(text, &["kWh", "start"], &expected);
}

/// A load can be the same all day.
#[test]
fn a_constant_load_is_not_mistaken_for_a_contract_number() {
    let rows = (0..4).map(|quarter| {
        format!(
            "2024-06-03T00:{:02}Z,3000,{}\n",
            quarter * 15,
            900 - quarter
        )
    });
    let text = format!("time,bakery,joinery\n{}", rows.collect::<String>());
    assert_eq!(read_as(&text, &["Wh", "start"]).unwrap().series.len(), 2);
}

#[test]
fn portal_export_with_separate_date_and_time_columns_is_read() {
    let expected = [
        "load 2024-06-03 00:00+02:00 250",
        "load 2024-06-03 00:15+02:00 1125",
    ];
    for text in [
        "Datum;Zeit von;Zeit bis;Verbrauch [kWh];Status\n03.06.2024;00:00;00:15;0,25;OK\n\
         03.06.2024;00:15;00:30;1,125;OK\n",
        "Datum;Uhrzeit;Zählerstand (kWh);Verbrauch (kWh)\n03.06.2024;00:00;1.250,25;0,25\n\
         03.06.2024;00:15;1.251,375;1,125\n",
        "Datum;Zeitraum;kWh\n03.06.2024;00:00 - 00:15;0,25\n03.06.2024;00:15 - 00:30;1,125\n",
    ] {
        let file = read_as(text, &["zone=Europe/Vienna", "load"]).unwrap();
        assert_eq!(reading_lines(&file), expected, "{text}");
    }
}
