//! The hidden rows of an XLSX sheet, which calamine does not report.

use std::collections::BTreeSet;
use std::io::{BufReader, Cursor};

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

/// The numbers of the hidden rows in the workbook's sheet at `index`.
pub(super) fn rows(bytes: &[u8], index: usize) -> Option<BTreeSet<u64>> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).ok()?;
    let ids = elements(&mut archive, "xl/workbook.xml", "sheet", |sheet| {
        attribute(sheet, "id")
    })?;
    let id = ids.get(index)?;
    let relations = "xl/_rels/workbook.xml.rels";
    let targets = elements(&mut archive, relations, "Relationship", |relation| {
        attribute(relation, "Target").filter(|_| attribute(relation, "Id").as_ref() == Some(id))
    })?;
    let target = targets.first()?.trim_start_matches('/');
    let part = format!("xl/{}", target.trim_start_matches("xl/"));

    // A row without a number follows the one before it.
    let mut number = 0;
    let hidden = elements(&mut archive, &part, "row", |row| {
        let stated = attribute(row, "r").and_then(|text| text.parse().ok());
        number = stated.unwrap_or(number + 1);
        matches!(&*attribute(row, "hidden")?, "1" | "true").then_some(number)
    })?;
    Some(hidden.into_iter().collect())
}

/// What `read` finds in each of a part's elements with this name.
fn elements<T>(
    archive: &mut Archive<'_>,
    part: &str,
    name: &str,
    mut read: impl FnMut(&BytesStart<'_>) -> Option<T>,
) -> Option<Vec<T>> {
    let mut reader = Reader::from_reader(BufReader::new(archive.by_name(part).ok()?));
    let mut buffer = Vec::new();
    let mut found = Vec::new();
    loop {
        match reader.read_event_into(&mut buffer).ok()? {
            Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == name => {
                found.extend(read(&tag));
            }
            Event::Eof => return Some(found),
            _ => {}
        }
        buffer.clear();
    }
}

fn attribute(tag: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut all = tag.attributes().flatten();
    let found = all.find(|attribute| attribute.key.local_name().as_ref() == name)?;
    Some(found.value.to_string())
}
