//! Text in the encodings in which spreadsheets and portals save it.

use encoding_rs::{EUC_KR, Encoding, GB18030, WINDOWS_1252};
use wattle_files::{ReadOptions, read};
use wattle_words::language::{self, Language};

use crate::tables::reading_lines;

const GERMAN: &str = "Teilnehmer;Zeit;Verbrauch (kWh)\nMüller & Söhne;2024-06-03T00:00Z;1,5\n";
const CHINESE: &str = "租户,时间,用电量(kWh)\n木工车间,2024-06-03T00:00+08:00,1.5\n";

fn names(bytes: &[u8], words: &[&str]) -> Result<Vec<String>, String> {
    let mut options = ReadOptions::default();
    for word in words {
        options.add(word).unwrap();
    }
    let file = read(bytes, &options).map_err(|error| error.to_string())?;
    Ok(reading_lines(&file))
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

fn encoded(text: &str, encoding: &'static Encoding) -> Vec<u8> {
    let (bytes, _, has_lost) = encoding.encode(text);
    assert!(!has_lost, "{text}");
    bytes.into_owned()
}

#[test]
fn utf_16_needs_a_byte_order_mark_or_the_option() {
    for text in [GERMAN, CHINESE] {
        let expected = names(text.as_bytes(), &[]);
        assert_eq!(expected.as_ref().unwrap().len(), 1);
        let orders = [
            (u16::to_le_bytes as fn(u16) -> [u8; 2], "encoding=utf-16le"),
            (u16::to_be_bytes, "encoding=utf-16be"),
        ];
        for (to_bytes, option) in orders {
            assert_eq!(
                names(&utf16(&format!("\u{feff}{text}"), to_bytes), &[]),
                expected
            );

            let unmarked = utf16(text, to_bytes);
            let error = names(&unmarked, &[]).unwrap_err();
            assert!(error.contains("--as encoding=NAME"), "{error}");
            assert_eq!(names(&unmarked, &[option]), expected);
        }
    }
}

#[test]
fn legacy_encodings_are_detected_without_any_particular_word() {
    let chinese = ["甲记五金", "张记面馆", "鑫源包装", "王建国", "东升模具"];
    let cases = chinese.map(|name| (name, GB18030)).into_iter().chain([
        ("Müller & Söhne", WINDOWS_1252),
        ("Café Noël", WINDOWS_1252),
        ("한국 전력 공사", EUC_KR),
    ]);
    for (name, encoding) in cases {
        let rows = (0..4).map(|quarter| format!("{name},2024-06-03T00:{:02}Z,1.5\n", quarter * 15));
        let text = format!("participant,time,kWh\n{}", String::from_iter(rows));
        let expected = names(text.as_bytes(), &[]).unwrap();
        assert_eq!(names(&encoded(&text, encoding), &[]), Ok(expected));
    }
}

#[test]
fn option_decides_between_two_encodings_in_which_the_bytes_are_common_letters() {
    let table = |name: &str| format!("participant,time,kWh\n{name},2024-06-03T00:00Z,1.5\n");
    let bytes = encoded(&table("木工车间"), GB18030);
    for (name, option) in [
        ("木工车间", "encoding=gbk"),
        ("컁묏났쇌", "encoding=euc-kr"),
    ] {
        let expected = names(table(name).as_bytes(), &[]).unwrap();
        assert_eq!(names(&bytes, &[option]), Ok(expected));
    }
}

#[test]
fn chinese_interface_prefers_gbk_for_a_few_ambiguous_characters() {
    for name in ["木工车间", "宏达", "面馆"] {
        let text = format!("participant,time,kWh\n{name},2024-06-03T00:00Z,1.5\n");
        let read =
            |bytes: &[u8]| language::within(Language::Chinese, || names(bytes, &[]).unwrap());
        assert_eq!(read(&encoded(&text, GB18030)), read(text.as_bytes()));
    }
}

#[test]
fn invalid_byte_in_a_known_encoding_is_rejected_with_its_line_number() {
    let mut bytes = format!("{GERMAN}Müller & Söhne;2024-06-03T00:15Z;").into_bytes();
    bytes.extend(b"1,5\nM\xfcller & S\xc3\xb6hne;2024-06-03T00:30Z;1,5\n");
    let marked = ["\u{feff}".as_bytes(), &bytes].concat();
    for result in [names(&bytes, &["encoding=utf-8"]), names(&marked, &[])] {
        let error = result.unwrap_err();
        assert!(error.starts_with("line 4: invalid UTF-8 text"), "{error}");
    }
}

#[test]
fn decomposed_accents_in_names_are_normalized() {
    let apart = GERMAN.replace('ü', "u\u{308}").replace('ö', "o\u{308}");
    assert_eq!(names(apart.as_bytes(), &[]), names(GERMAN.as_bytes(), &[]));
}
