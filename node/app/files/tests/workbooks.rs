//! XLSX workbooks, which the tests assemble from minimal parts.

use std::io::{Cursor, Read, Write};

use wattle_files::{ReadOptions, Reason, list, read, sheet};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use crate::other_tables::options;
use crate::tables::reading_lines;

/// A workbook of sheets, each with a name and its rows. A cell is a text, or a number with the
/// style of a date and time if it begins with `@`, or raw XML if it begins with `<`.
pub(crate) fn workbook(sheets: &[(&str, &[&[&str]])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let mut part = |name: &str, text: &str| {
        archive
            .start_file(name, SimpleFileOptions::default())
            .unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    };
    let main = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
    let relations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    part("[Content_Types].xml", "<Types/>");
    let package = "http://schemas.openxmlformats.org/package/2006/relationships";
    part(
        "_rels/.rels",
        &format!(
            "<Relationships xmlns=\"{package}\"><Relationship Id=\"w\" \
             Type=\"{relations}/officeDocument\" Target=\"xl/workbook.xml\"/></Relationships>"
        ),
    );
    let mut list = String::new();
    let mut links = String::new();
    for (place, (name, rows)) in sheets.iter().enumerate() {
        let id = place + 1;
        list += &format!("<sheet name=\"{name}\" sheetId=\"{id}\" r:id=\"r{id}\"/>");
        links += &format!(
            "<Relationship Id=\"r{id}\" Type=\"{relations}/worksheet\" \
             Target=\"worksheets/{id}.xml\"/>"
        );
        let cell = |text: &&str| match (text.strip_prefix('@'), text.parse::<f64>()) {
            _ if text.starts_with('<') => (*text).to_owned(),
            (Some(serial), _) => format!("<c s=\"1\"><v>{serial}</v></c>"),
            (None, Ok(number)) => format!("<c><v>{number}</v></c>"),
            (None, Err(_)) => format!("<c t=\"inlineStr\"><is><t>{text}</t></is></c>"),
        };
        let row = |cells: &&[&str]| {
            let cells: String = cells.iter().map(cell).collect();
            format!("<row>{cells}</row>")
        };
        let rows: String = rows.iter().map(row).collect();
        part(
            &format!("xl/worksheets/{id}.xml"),
            &format!("<worksheet xmlns=\"{main}\"><sheetData>{rows}</sheetData></worksheet>"),
        );
    }
    part(
        "xl/workbook.xml",
        &format!(
            "<workbook xmlns=\"{main}\" \
             xmlns:r=\"{relations}\"><sheets>{list}</sheets></workbook>"
        ),
    );
    part(
        "xl/_rels/workbook.xml.rels",
        &format!(
            "<Relationships xmlns=\"{package}\">{links}<Relationship Id=\"s\" \
             Type=\"{relations}/styles\" Target=\"styles.xml\"/></Relationships>"
        ),
    );
    part(
        "xl/styles.xml",
        &format!(
            "<styleSheet xmlns=\"{main}\"><cellXfs count=\"2\"><xf numFmtId=\"0\"/>\
             <xf numFmtId=\"22\"/></cellXfs></styleSheet>"
        ),
    );
    archive.finish().unwrap().into_inner()
}

const JUNE: &[&[&str]] = &[
    &["Lastgang Juni"],
    &["Teilnehmer", "Zeitpunkt", "Verbrauch (kWh)"],
    &["bakery", "@45446", "3"],
    &["bakery", "@45446.0104166667", "1.25"],
    &["bakery", "45446.0208333333", "0.30000000000000004"],
    &["Summe", "", "4.55"],
];

fn read_as(bytes: &[u8], words: &[&str]) -> Result<Vec<String>, String> {
    let mut options = ReadOptions::default();
    for word in words {
        options.add(word).unwrap();
    }
    let file = read(bytes, &options).map_err(|error| error.to_string())?;
    Ok(reading_lines(&file))
}

#[test]
fn the_sheet_with_readings_is_found_and_read() {
    let bytes = workbook(&[("Notizen", &[&["nur Text"]]), ("Juni", JUNE)]);
    let expected = [
        "load of bakery 2024-06-03 00:00+02:00 3000",
        "load of bakery 2024-06-03 00:15+02:00 1250",
        "load of bakery 2024-06-03 00:30+02:00 300",
    ];
    assert_eq!(read_as(&bytes, &["zone=Europe/Vienna"]).unwrap(), expected);
}

#[cfg(unix)]
#[test]
fn pasted_remedy_names_the_sheet_and_runs_nothing() {
    for name in ["June $(echo run)", "`echo run`", "it's June; echo"] {
        let bytes = workbook(&[("Juni", JUNE), (name, JUNE)]);
        let error = read_as(&bytes, &["zone=UTC"]).unwrap_err();
        let (_, pasted) = error.split_once(" or --as ").unwrap();

        let script = format!("printf %s {pasted}");
        let shell = std::process::Command::new("sh")
            .args(["-c", &script])
            .output();
        let option = String::from_utf8(shell.unwrap().stdout).unwrap();
        assert_eq!(option, format!("sheet={name}"));
        assert_eq!(read_as(&bytes, &["zone=UTC", &option]).unwrap().len(), 3);
    }
}

#[test]
fn workbook_with_readings_on_two_sheets_needs_the_sheet_option() {
    let bytes = workbook(&[("Juni", JUNE), ("Juli", JUNE)]);
    let error = read_as(&bytes, &["zone=UTC"]).unwrap_err();
    assert!(
        error.contains("2 sheets") && error.contains("--as sheet=Juli"),
        "{error}"
    );
    assert_eq!(
        read_as(&bytes, &["zone=UTC", "sheet=Juli"]).unwrap().len(),
        3
    );
    let error = read_as(&bytes, &["zone=UTC", "sheet=Mai"]).unwrap_err();
    assert!(
        error.contains("no such sheet") && error.contains("sheet=Juni"),
        "{error}"
    );
}

#[test]
fn an_error_names_the_sheet_and_the_row() {
    let rows: &[&[&str]] = &[JUNE[1], JUNE[2], &["bakery", "@45446.0104166667", "viel"]];
    let error = read_as(&workbook(&[("Juni", rows)]), &["zone=UTC"]).unwrap_err();
    assert!(
        error.starts_with("sheet \"Juni\", row 3: Verbrauch (kWh) \"viel\""),
        "{error}"
    );
}

/// The workbook with a text replaced in all of its parts.
pub(crate) fn edited(bytes: &[u8], from: &str, to: &str) -> Vec<u8> {
    repacked(bytes, str::to_owned, |text| text.replace(from, to))
}

fn repacked(bytes: &[u8], name: fn(&str) -> String, edit: impl Fn(&str) -> String) -> Vec<u8> {
    let mut old = zip::ZipArchive::new(Cursor::new(bytes)).unwrap();
    let mut new = ZipWriter::new(Cursor::new(Vec::new()));
    for index in 0..old.len() {
        let mut part = old.by_index(index).unwrap();
        let mut text = String::new();
        part.read_to_string(&mut text).unwrap();
        new.start_file(
            name(&String::from_utf8_lossy(part.name_raw())),
            SimpleFileOptions::default(),
        )
        .unwrap();
        new.write_all(edit(&text).as_bytes()).unwrap();
    }
    new.finish().unwrap().into_inner()
}

fn total(bytes: &[u8], words: &[&str]) -> Result<i64, Reason> {
    let file = read(bytes, &options(&[words, &["zone=UTC"]].concat()));
    file.map(|file| file.series[0].total().0)
        .map_err(|error| error.reason)
}

#[test]
fn hidden_sheets_are_read_only_by_name() {
    let bytes = workbook(&[("old", &JUNE[..4]), ("new", JUNE)]);
    let bytes = edited(&bytes, "name=\"old\"", "name=\"old\" state=\"hidden\"");
    assert_eq!(total(&bytes, &[]), Ok(4_550));
    assert_eq!(list(&bytes, &Default::default()).unwrap().len(), JUNE.len());
    assert_eq!(total(&bytes, &["sheet=old"]), Ok(4_250));
}

#[test]
fn workbook_with_uncalculated_formulas_is_rejected() {
    let with = |cell| workbook(&[("a", &[JUNE[1], JUNE[2], &["bakery", JUNE[3][1], cell]])]);
    assert_eq!(total(&with("<c><f>1+1</f><v>2</v></c>"), &[]), Ok(5_000));
    assert_eq!(
        total(&with("<c t=\"str\"><f>T(1)</f><v></v></c>"), &[]),
        Ok(3_000)
    );
    assert_eq!(
        total(&with("<c><f>1+1</f><v/></c>"), &[]),
        Err(Reason::Uncalculated)
    );
    let zero = with("<c><f>A9</f><v>0</v></c>");
    assert_eq!(total(&zero, &[]), Ok(3_000));
    let pending = edited(
        &zero,
        "</sheets>",
        "</sheets><calcPr fullCalcOnLoad=\"1\"/>",
    );
    assert_eq!(total(&pending, &[]), Err(Reason::Uncalculated));
    assert_eq!(total(&pending, &["cached-formulas"]), Ok(3_000));
}

#[test]
fn hidden_rows_and_pending_formulas_are_found_however_the_parts_are_named() {
    let with = |cell| {
        let rows: &[&[&str]] = &[&["租户", "上月读数", "本月读数"], &["mill", cell, "3000"]];
        let book = edited(&workbook(&[("a", rows)]), "<row>", "<row hidden=\"1\">");
        edited(
            &book,
            "</sheets>",
            "</sheets><calcPr fullCalcOnLoad = 'true'/>",
        )
    };
    let read = |bytes: &[u8]| sheet::read(bytes, &options(&[])).map_err(|error| error.reason);

    let packings = [
        <[u8]>::to_vec as fn(&[u8]) -> Vec<u8>,
        |bytes| repacked(bytes, |name| name.replace('/', "\\"), str::to_owned),
        |bytes| repacked(bytes, str::to_uppercase, str::to_owned),
        |bytes| {
            let moved = |text: &str| text.replace("xl/", "data/").replace("workbook.", "book.");
            repacked(bytes, moved, moved)
        },
    ];
    for pack in packings {
        assert!(read(&pack(&with("1000"))).unwrap().rows[0].is_hidden);
        let pending = pack(&with("<c><f>400+600</f><v>0</v></c>"));
        assert_eq!(read(&pending).unwrap_err(), Reason::Uncalculated);
    }
}

#[test]
fn merged_name_cells_apply_to_each_row_but_merged_energy_cells_are_rejected() {
    let merged = |row: &[&str], range: &str| {
        let end = format!("</sheetData><mergeCells><mergeCell ref=\"{range}\"/></mergeCells>");
        total(
            &edited(
                &workbook(&[("a", &[JUNE[1], JUNE[2], row])]),
                "</sheetData>",
                &end,
            ),
            &[],
        )
    };
    assert_eq!(merged(&["", JUNE[3][1], "2"], "A2:A3"), Ok(5_000));
    assert!(matches!(
        merged(&JUNE[3][..2], "C2:C3"),
        Err(Reason::Value { .. })
    ));
}

/// An XLS workbook whose first row holds these shared strings, and whose later rows hold numbers.
fn legacy(strings: &[&str], repeats: u16, rows: &[[f64; 2]]) -> Vec<u8> {
    let words = |words: &[u16]| {
        words
            .iter()
            .flat_map(|word| word.to_le_bytes())
            .collect::<Vec<u8>>()
    };
    let record = |kind: u16, data: &[u8]| [&words(&[kind, data.len() as u16]), data].concat();
    let begin = |kind| record(0x809, &words(&[0x600, kind, 0, 0, 0, 0, 0, 0]));
    let count = strings.len() as u16;
    let mut table = words(&[count, 0, count, 0]);
    for text in strings {
        table.extend([&words(&[text.len() as u16]), &[0][..], text.as_bytes()].concat());
    }
    let mut stream = [begin(5), record(0xFC, &table)].concat();
    let sheet = [words(&[stream.len() as u16 + 17, 0, 0, 1]), b"a".to_vec()].concat();
    stream.extend([record(0x85, &sheet), record(0x0A, &[]), begin(0x10)].concat());
    for at in 0..count * repeats {
        stream.extend(record(
            0xFD,
            &words(&[at / count, at % count, 0, at % count, 0]),
        ));
    }
    for (row, values) in (repeats..).zip(rows) {
        for (column, value) in (0..).zip(values) {
            stream.extend(record(
                0x203,
                &[&words(&[row, column, 0]), &value.to_le_bytes()[..]].concat(),
            ));
        }
    }
    stream.extend(record(0x0A, &[]));
    let mut file = cfb::CompoundFile::create(Cursor::new(Vec::new())).unwrap();
    file.create_stream("Workbook")
        .unwrap()
        .write_all(&stream)
        .unwrap();
    file.into_inner().into_inner()
}

#[test]
fn legacy_xls_workbooks_are_read() {
    let rows = [[45_446.5, 1.25], [45_446.5 + 1.0 / 96.0, 2.0]];
    assert_eq!(total(&legacy(&["time", "kWh"], 1, &rows), &[]), Ok(3_250));
}

#[test]
fn workbook_whose_cells_exceed_the_decoded_size_limit_is_rejected() {
    let long = "x".repeat(8_000);
    let far: Vec<String> = (1..200)
        .map(|row| format!("<c r=\"XFD{row}\"><v>1</v></c>"))
        .collect();
    let far: Vec<&str> = far.iter().map(String::as_str).collect();
    for bytes in [
        workbook(&[("a", &[&[long.as_str(); 70]])]),
        workbook(&[("a", &[&far])]),
        legacy(&[&long], 4_000, &[]),
    ] {
        assert_eq!(
            list(&bytes, &Default::default()).unwrap_err().reason,
            Reason::DecodesTooLarge
        );
    }
}
