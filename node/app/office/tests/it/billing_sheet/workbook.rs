//! Writes the smallest workbook that can be read.

use std::io::{Cursor, Write as _};

/// A workbook with a tab for each text, named `tab 0` and so on. A row that starts with `!` is
/// hidden, and `merged` is a range.
pub(crate) fn workbook(tabs: &[String], merged: Option<&str>) -> Vec<u8> {
    let relation = |id: usize, kind: &str, target: &str| {
        let kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
        format!("<Relationship Id=\"r{id}\" Type=\"{kinds}/{kind}\" Target=\"{target}\"/>")
    };
    let mut files = Vec::new();
    let mut names = String::new();
    let mut relations = String::new();
    for (id, text) in tabs.iter().enumerate() {
        let target = format!("worksheets/{id}.xml");
        names += &format!("<sheet name=\"tab {id}\" r:id=\"r{id}\"/>");
        relations += &relation(id, "worksheet", &target);
        files.push((format!("xl/{target}"), worksheet(text, merged)));
    }

    let list = |relations: String| format!("<Relationships>{relations}</Relationships>");
    let root = relation(0, "officeDocument", "xl/workbook.xml");
    let book = format!("<workbook><sheets>{names}</sheets></workbook>");
    files.push(("_rels/.rels".to_owned(), list(root)));
    files.push(("xl/workbook.xml".to_owned(), book));
    files.push(("xl/_rels/workbook.xml.rels".to_owned(), list(relations)));

    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, text) in files {
        archive
            .start_file(name, zip::write::SimpleFileOptions::default())
            .unwrap();
        archive.write_all(text.as_bytes()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

fn worksheet(text: &str, merged: Option<&str>) -> String {
    let cell = |cell: &str| match cell.parse::<f64>() {
        Ok(_) => format!("<c><v>{cell}</v></c>"),
        Err(_) => format!("<c t=\"inlineStr\"><is><t>{cell}</t></is></c>"),
    };
    let rows = text.lines().zip(1..).map(|(line, number)| {
        let cells = String::from_iter(line.trim_start_matches('!').split(',').map(cell));
        format!(
            "<row r=\"{number}\" hidden=\"{}\">{cells}</row>",
            line.starts_with('!')
        )
    });

    let merged =
        merged.map(|range| format!("<mergeCells><mergeCell ref=\"{range}\"/></mergeCells>"));
    format!(
        "<worksheet><sheetData>{}</sheetData>{}</worksheet>",
        String::from_iter(rows),
        merged.unwrap_or_default()
    )
}
