//! The user's options for reading a file.

use wattle_files::{DuplicatePolicy, ReadOptions, Unit, UnknownWord, ValueKind, WORDS};

#[test]
fn every_listed_import_option_is_accepted() {
    let listed = WORDS.replace(" or ", ", ");
    let mut options = ReadOptions::default();
    for word in listed.split(", ") {
        let word = match word {
            "zone=NAME" => "zone=+05:30",
            "encoding=NAME" => "encoding=gbk",
            "sheet=NAME" => "sheet=June 2024",
            "multiplier=RATIO" => "multiplier=400/5",
            "header=LINE" => "header=3",
            "periods=COUNT" => "periods=96",
            "date=DATE" => "date=2026-07-01",
            "since=DATE" => "since=2026-06-01",
            word => word,
        };
        options.add(word).unwrap();
    }
    assert_eq!(options.values, Some(ValueKind::Register));
    assert_eq!(options.unit, Some(Unit::Megawatts));
    assert_eq!(options.repeated, DuplicatePolicy::Last);
    assert_eq!(options.encoding.as_deref(), Some("GBK"));
    assert_eq!(options.sheet.as_deref(), Some("June 2024"));
}

#[test]
fn units_may_be_lowercase_except_for_mega() {
    for (word, unit) in [
        ("kwh", Some(Unit::KilowattHours)),
        ("KW", Some(Unit::Kilowatts)),
        ("MWh", Some(Unit::MegawattHours)),
        ("mwh", None),
        ("mw", None),
    ] {
        let mut options = ReadOptions::default();
        assert_eq!(options.add(word).is_ok(), unit.is_some(), "{word}");
        assert_eq!(options.unit, unit, "{word}");
    }
}

#[test]
fn unknown_options_zones_and_encodings_have_distinct_errors() {
    let refused = |word: &str| ReadOptions::default().add(word).unwrap_err();
    assert!(matches!(refused("ends"), UnknownWord::Word { .. }));
    assert!(refused("ends").to_string().contains("start, end, energy"));
    assert!(
        refused("zone=Europe/Wien")
            .to_string()
            .contains("Europe/Vienna")
    );
    assert!(matches!(
        refused("encoding=x"),
        UnknownWord::Encoding { .. }
    ));
}
