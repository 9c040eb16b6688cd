//! What calamine does not report of an XLSX workbook: hidden rows, number formats and a pending
//! calculation.

use std::collections::BTreeSet;
use std::io::{BufReader, Cursor};

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use zip::ZipArchive;

use super::{broken, missing};
use crate::error::FileError;

/// The part that leads to all others.
pub(super) const ROOT: &str = "_rels/.rels";

type Archive<'a> = ZipArchive<Cursor<&'a [u8]>>;

/// The parts of a workbook.
pub(super) struct Parts<'a> {
    archive: Archive<'a>,
    /// The main part, which is usually `xl/` and `workbook.xml`.
    directory: String,
    name: String,
}

impl<'a> Parts<'a> {
    pub(super) fn open(bytes: &'a [u8]) -> Result<Parts<'a>, FileError> {
        let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(broken)?;
        let mut targets = elements(&mut archive, ROOT, "Relationship", |relation| {
            let is_main = attribute(relation, "Type")?.ends_with("/officeDocument");
            attribute(relation, "Target").filter(|_| is_main)
        })?;

        let mut directory = targets.pop().ok_or_else(|| missing(ROOT))?;
        let name = directory.split_off(directory.rfind('/').map_or(0, |at| at + 1));
        Ok(Parts {
            archive,
            directory,
            name,
        })
    }

    /// Whether the writing program left calculation to Excel.
    pub(super) fn awaits_calculation(&mut self) -> Result<bool, FileError> {
        let flags = self.in_main("calcPr", "fullCalcOnLoad")?;
        Ok(flags.iter().any(|flag| is_true(flag)))
    }

    /// The numbers of the hidden rows in the sheet at `index`.
    pub(super) fn hidden_rows(&mut self, index: usize) -> Result<BTreeSet<u64>, FileError> {
        let id = self.in_main("sheet", "id")?.into_iter().nth(index);
        let relations = format!("{}_rels/{}.rels", self.directory, self.name);
        let mut targets = elements(&mut self.archive, &relations, "Relationship", |relation| {
            attribute(relation, "Target").filter(|_| attribute(relation, "Id") == id)
        })?;
        let mut part = targets.pop().ok_or_else(|| missing(&relations))?;
        if !part.starts_with('/') {
            part.insert_str(0, &self.directory);
        }

        // A row without a number follows the one before it.
        let mut number = 0;
        let hidden = elements(&mut self.archive, &part, "row", |row| {
            let stated = attribute(row, "r").and_then(|text| text.parse().ok());
            number = stated.unwrap_or(number + 1);
            is_true(&attribute(row, "hidden")?).then_some(number)
        })?;
        Ok(hidden.into_iter().collect())
    }

    /// The workbook's own number formats, such as `0 元/年`. It need not have any styles.
    pub(super) fn number_formats(&mut self) -> Result<Vec<String>, FileError> {
        let part = format!("{}styles.xml", self.directory);
        if find(&self.archive, &part).is_none() {
            return Ok(Vec::new());
        }
        elements(&mut self.archive, &part, "numFmt", |format| {
            Some(
                attribute(format, "formatCode")?
                    .replace("&quot;", " ")
                    .replace('\\', ""),
            )
        })
    }

    /// An attribute of each of the main part's elements with this name.
    fn in_main(&mut self, element: &str, name: &str) -> Result<Vec<String>, FileError> {
        let part = format!("{}{}", self.directory, self.name);
        elements(&mut self.archive, &part, element, |tag| {
            attribute(tag, name)
        })
    }
}

/// The index of a part. Like calamine, this ignores case and the kind of slash.
pub(super) fn find(archive: &Archive<'_>, part: &str) -> Option<usize> {
    let plain = |name: &str| {
        name.replace('\\', "/")
            .trim_start_matches('/')
            .to_ascii_lowercase()
    };
    let wanted = plain(part);
    let mut names = archive.file_names();
    names.position(|name| name.is_ok_and(|name| plain(&name) == wanted))
}

/// What `read` finds in each of a part's elements with this name.
fn elements<T>(
    archive: &mut Archive<'_>,
    part: &str,
    name: &str,
    mut read: impl FnMut(&BytesStart<'_>) -> Option<T>,
) -> Result<Vec<T>, FileError> {
    let index = find(archive, part).ok_or_else(|| missing(part))?;
    let mut reader = Reader::from_reader(BufReader::new(archive.by_index(index).map_err(broken)?));
    let mut buffer = Vec::new();
    let mut found = Vec::new();
    loop {
        match reader.read_event_into(&mut buffer).map_err(broken)? {
            Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == name => {
                found.extend(read(&tag));
            }
            Event::Eof => return Ok(found),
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

fn is_true(value: &str) -> bool {
    matches!(value, "1" | "true")
}
