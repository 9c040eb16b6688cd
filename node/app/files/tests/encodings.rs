//! Text in the encodings in which spreadsheets and portals save it.

use encoding_rs::{EUC_KR, Encoding, GB18030, WINDOWS_1252};
use wattle_files::{ReadOptions, read};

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
fn utf_16_is_read_in_both_byte_orders_with_and_without_a_bom() {
    for text in [GERMAN, CHINESE] {
        let expected = names(text.as_bytes(), &[]).unwrap();
        assert_eq!(expected.len(), 1);
        let marked = format!("\u{feff}{text}");
        for text in [text, &marked] {
            for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
                assert_eq!(names(&utf16(text, to_bytes), &[]).as_ref(), Ok(&expected));
            }
        }
    }
}

#[test]
fn windows_1252_and_gb18030_are_detected_from_the_text() {
    let expected = names(GERMAN.as_bytes(), &[]);
    assert_eq!(names(&encoded(GERMAN, WINDOWS_1252), &[]), expected);
    let expected = names(CHINESE.as_bytes(), &[]);
    assert_eq!(names(&encoded(CHINESE, GB18030), &[]), expected);
}

#[test]
fn file_with_an_ambiguous_encoding_needs_the_encoding_option() {
    let korean = "participant,time,kWh\n빌좨률 뱉줄,2024-06-03T00:00Z,1.5\n";
    let bytes = encoded(korean, EUC_KR);
    let error = names(&bytes, &[]).unwrap_err();
    assert!(
        error.starts_with("line 2: the text is not UTF-8"),
        "{error}"
    );
    assert!(error.contains("--as encoding=gb18030"), "{error}");
    let expected = names(korean.as_bytes(), &[]);
    assert_eq!(names(&bytes, &["encoding=euc-kr"]), expected);
}

#[test]
fn invalid_byte_in_a_utf_8_file_is_rejected_with_its_line_number() {
    let mut bytes = format!("{GERMAN}Müller & Söhne;2024-06-03T00:15Z;").into_bytes();
    bytes.extend(b"1,5\nM\xfcller & S\xc3\xb6hne;2024-06-03T00:30Z;1,5\n");
    let error = names(&bytes, &[]).unwrap_err();
    assert!(
        error.starts_with("line 4: ") && error.contains("retype the line"),
        "{error}"
    );
}

#[test]
fn decomposed_accents_in_names_are_normalized() {
    let apart = GERMAN.replace('ü', "u\u{308}").replace('ö', "o\u{308}");
    assert_eq!(names(apart.as_bytes(), &[]), names(GERMAN.as_bytes(), &[]));
}
