//! Identifies a table's layout by its header row, so that answers about it can be remembered.

use wattle_formats::hash::sha256;

use crate::options::{DateOrder, ReadOptions};
use crate::source::Source;
use crate::table::Table;
use crate::workbook::Workbook;
use crate::{number, stamp};

/// The header is among this many first rows.
const ROWS_MAX: u64 = 40;

/// A short hash of the first row with the most words, or `None` if the file is not a table. Dates
/// and numbers are left out, so next month's file has the same key.
#[must_use]
pub fn layout_key(bytes: &[u8]) -> Option<String> {
    let options = ReadOptions::default();
    let source = Source::open(bytes, &options).ok()?;
    let header = source.read(&options, &mut |_| Ok(false), |table, _| header(table));
    let header = header.ok().filter(|header| !header.is_empty())?;
    Some(short_hash(&header))
}

/// A short hash of a workbook's sheet names, or `None` for any other file. The choice of a sheet
/// holds only while this stays the same.
#[must_use]
pub fn sheets_key(bytes: &[u8]) -> Option<String> {
    let workbook = Workbook::open(bytes, &ReadOptions::default()).ok()??;
    let names = Vec::from_iter(workbook.sheets().into_iter().map(|(name, _)| name));
    Some(short_hash(&names))
}

pub(crate) fn short_hash(words: &[String]) -> String {
    sha256(&[words.join("\n").as_bytes()]).to_string()[..16].to_owned()
}

fn header(table: &mut Table<'_>) -> Result<Vec<String>, crate::FileError> {
    let is_word = |cell: &&str| {
        number::parse(cell, None) == Err(number::NumberError::Other)
            && stamp::parse(cell, Some(DateOrder::DayFirst)).is_err()
    };
    let mut best = Vec::new();
    table.each(&mut |line, cells| {
        let words: Vec<&str> = cells
            .iter()
            .map(|cell| cell.trimmed())
            .filter(is_word)
            .collect();
        if words.len() > best.len() {
            best = words.into_iter().map(str::to_owned).collect();
        }
        Ok(line < ROWS_MAX)
    })?;
    Ok(best)
}
