//! Writes one sheet as an XLSX workbook (ECMA-376). It never contains formulas.

use std::io::{self, Cursor, Write as _};

use maud::{Markup, html};
use wattle_reports::payment::Date;
use wattle_reports::sheet::{Cell, Sheet};
use wattle_words::{shown, terminal, text::printable};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

const MAIN: &str = "http://schemas.openxmlformats.org/spreadsheetml/2006/main";
const PACKAGE: &str = "http://schemas.openxmlformats.org/package/2006";
const OFFICE: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
const MEDIA: &str = "application/vnd.openxmlformats";
/// The day before serial date 1, allowing for Excel's 29 February 1900.
const EPOCH: Date = Date(jiff::civil::date(1899, 12, 30));

/// Positions among the cell formats in [`styles`].
enum Style {
    General,
    Heading,
    Text,
    Date,
    Amount,
}

/// The bytes of a workbook with this sheet.
pub fn workbook(sheet: &Sheet) -> io::Result<Vec<u8>> {
    let kinds = [
        ("workbook", "sheet.main"),
        ("worksheets/sheet1", "worksheet"),
        ("styles", "styles"),
    ];
    let types = html! { Types xmlns={ (PACKAGE) "/content-types" } {
        Default Extension="rels" ContentType={ (MEDIA) "-package.relationships+xml" } {}
        Default Extension="xml" ContentType="application/xml" {}
        @for (part, kind) in kinds {
            Override PartName={ "/xl/" (part) ".xml" }
                ContentType={ (MEDIA) "-officedocument.spreadsheetml." (kind) "+xml" } {}
        }
    } };
    let book = html! { workbook xmlns=(MAIN) xmlns:r=(OFFICE) {
        sheets { sheet name=(sheet.title) sheetId="1" r:id="rId1" {} }
    } };
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, xml) in [
        ("[Content_Types].xml", types),
        (
            "_rels/.rels",
            links(&[("officeDocument", "xl/workbook.xml")]),
        ),
        ("xl/workbook.xml", book),
        (
            "xl/_rels/workbook.xml.rels",
            links(&[
                ("worksheet", "worksheets/sheet1.xml"),
                ("styles", "styles.xml"),
            ]),
        ),
        ("xl/styles.xml", styles()),
        ("xl/worksheets/sheet1.xml", worksheet(sheet)),
    ] {
        archive.start_file(name, SimpleFileOptions::default())?;
        write!(
            archive,
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}",
            xml.0
        )?;
    }
    Ok(archive.finish()?.into_inner())
}

fn links(targets: &[(&str, &str)]) -> Markup {
    html! { Relationships xmlns={ (PACKAGE) "/relationships" } {
        @for (id, (kind, target)) in (1..).zip(targets) {
            Relationship Id={ "rId" (id) } Type={ (OFFICE) "/" (kind) } Target=(target) {}
        }
    } }
}

fn styles() -> Markup {
    html! { styleSheet xmlns=(MAIN) {
        numFmts { numFmt numFmtId="164" formatCode="yyyy-mm-dd" {} }
        fonts { @for is_bold in [false, true] {
            font { @if is_bold { b {} } sz val="11" {} name val="Calibri" {} }
        } }
        fills { @for kind in ["none", "gray125"] { fill { patternFill patternType=(kind) {} } } }
        borders { border {} }
        cellStyleXfs { xf {} }
        cellXfs { @for (format, font) in [(0, 0), (49, 1), (49, 0), (164, 0), (4, 0)] {
            xf numFmtId=(format) fontId=(font) xfId="0" applyNumberFormat="1" applyFont="1" {}
        } }
        cellStyles { cellStyle name="Normal" xfId="0" builtinId="0" {} }
    } }
}

fn worksheet(sheet: &Sheet) -> Markup {
    assert!(sheet.header.len() <= 26, "columns have one letter");
    let header: Vec<Cell> = sheet
        .headings()
        .map(|name| Cell::Text(name.to_owned()))
        .collect();
    let rows = || [&header].into_iter().chain(&sheet.rows);
    let width = |column: usize| {
        rows()
            .map(|row| terminal::width(&row[column].shown()))
            .max()
    };
    html! { worksheet xmlns=(MAIN) {
        sheetViews { sheetView workbookViewId="0" {
            pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen" {}
        } }
        cols { @for at in 0..header.len() {
            @let width = width(at).unwrap_or(0).min(60) + 3;
            col min=(at + 1) max=(at + 1) width=(width) customWidth="1" {}
        } }
        sheetData { @for (line, cells) in (1..).zip(rows()) {
            row r=(line) { @for (column, value) in ('A'..).zip(cells) {
                (cell(value, column, line))
            } }
        } }
    } }
}

fn cell(value: &Cell, column: char, line: usize) -> Markup {
    let at = format!("{column}{line}");
    let (style, number) = match value {
        Cell::Text(text) if text.is_empty() => return html! {},
        Cell::Text(text) => {
            let style = if line == 1 {
                Style::Heading
            } else {
                Style::Text
            };
            let text = printable(text).replace(['\u{fffe}', '\u{ffff}'], "");
            return html! { c r=(at) s=(style as u8) t="inlineStr" { is { t { (text) } } } };
        }
        Cell::Date(date) => (Style::Date, date.since(EPOCH).to_string()),
        Cell::Number(value, 2) => (Style::Amount, shown::fixed(*value, 2)),
        Cell::Number(value, decimals) => (Style::General, shown::fixed(*value, *decimals)),
    };
    html! { c r=(at) s=(style as u8) { v { (number) } } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_and_formulas_stay_text_in_both_formats() {
        let texts = ["1100101020200000001", "007", "=1+1<&"];
        let mut row = texts.map(|text| Cell::Text(text.to_owned())).to_vec();
        row.extend([
            Cell::Number(-123_456, 2),
            Cell::Date("2027-01-05".parse().unwrap()),
        ]);
        let sheet = Sheet {
            title: "凭证".to_owned(),
            header: vec!["h".to_owned(); 5],
            rows: vec![row],
        };
        let read = wattle_files::list(&workbook(&sheet).unwrap()).unwrap();
        assert_eq!(read[1].cells[..3], texts);
        assert_eq!(
            (&read[1].cells[3][..], &read[1].cells[4][..10]),
            ("-1234.56", "2027-01-05")
        );
        let mut csv = Vec::new();
        sheet.write_csv(&mut csv).unwrap();
        assert!(csv.ends_with(b"1100101020200000001\t,007\t,'=1+1<&,-1234.56,2027-01-05\r\n"));
    }
}
