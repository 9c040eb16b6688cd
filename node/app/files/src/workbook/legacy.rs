//! Excel 97-2003 workbooks (XLS).

use std::collections::BTreeSet;
use std::io::{Cursor, Read};

use calamine::{Data, DataRef, Reader, Xls, XlsError, XlsOptions};
use tr::tr;

use super::{Assembler, broken, shown_cell};
use crate::cell::{Cell, UNCALCULATED};
use crate::error::{FileError, Reason};
use crate::limits::{DECODED_BYTES_MAX, LIST_BYTES_MAX, XLS_CELLS_MAX};

// Record types of [MS-XLS].
const SHARED_STRINGS: usize = 0xFC;
const CONTINUE: usize = 0x3C;
const SHARED_STRING_CELL: usize = 0xFD;
const SHEET: usize = 0x85;
const ROW: usize = 0x208;
const END_OF_SHEET: usize = 0x0A;
/// The byte of a row's record that has its flags, and the flag that hides it.
const ROW_FLAGS: usize = 12;
const HIDDEN: u8 = 0x20;

/// calamine decodes every sheet at once and copies a shared string for each cell that uses it, so
/// the decoded size is checked beforehand.
pub(super) fn open(bytes: &[u8]) -> Result<Xls<Cursor<&[u8]>>, FileError> {
    let stream = stream(bytes)?;
    if stream.len() > LIST_BYTES_MAX || text_bytes(&stream) > DECODED_BYTES_MAX {
        return Err(Reason::DecodesTooLarge.into());
    }
    drop(stream);
    let mut options = XlsOptions::default();
    options.max_cells = XLS_CELLS_MAX;
    Xls::new_with_options(Cursor::new(bytes), options).map_err(|error| match error {
        XlsError::CellLimitExceeded { .. } => Reason::DecodesTooLarge.into(),
        error => broken(error),
    })
}

/// The workbook's records, up to one byte beyond their limit.
fn stream(bytes: &[u8]) -> Result<Vec<u8>, FileError> {
    let mut file = cfb::CompoundFile::open(Cursor::new(bytes)).map_err(broken)?;
    if file.is_stream("EncryptedPackage") {
        return Err(broken(tr!("it is password-protected")));
    }
    let stream = file
        .open_stream("Workbook")
        .or_else(|_| file.open_stream("Book"));
    let mut stream = stream.map_err(broken)?.take(LIST_BYTES_MAX as u64 + 1);
    let mut records = Vec::new();
    stream.read_to_end(&mut records).map_err(broken)?;
    Ok(records)
}

/// The type and the data of each record.
fn records(mut stream: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    std::iter::from_fn(move || {
        let kind = number(&mut stream, 2)?;
        let length = number(&mut stream, 2)?;
        Some((kind, stream.split_off(..length)?))
    })
}

/// The numbers of the hidden rows in the sheet at `index`.
pub(super) fn hidden_rows(bytes: &[u8], index: usize) -> Option<BTreeSet<u64>> {
    let stream = stream(bytes).ok()?;
    let mut sheets = records(&stream).filter(|(kind, _)| *kind == SHEET);
    let start = number(&mut sheets.nth(index)?.1, 4)?;

    let own = records(stream.get(start..)?).take_while(|(kind, _)| *kind != END_OF_SHEET);
    let hidden = own.filter_map(|(kind, mut data)| {
        let is_hidden = kind == ROW && data.get(ROW_FLAGS)? & HIDDEN != 0;
        is_hidden.then_some(number(&mut data, 2)? as u64 + 1)
    });
    Some(hidden.collect())
}

pub(super) fn read_sheet_rows(
    book: &mut Xls<Cursor<&[u8]>>,
    sheet: &str,
    trusts_cache: bool,
    mut rows: Assembler<'_, '_>,
) -> Result<(), FileError> {
    let values = book.worksheet_range(sheet).map_err(broken)?;
    let formulas = book.worksheet_formula(sheet).map_err(broken)?;
    let (top, left) = values.start().unwrap_or_default();
    let cells = || {
        values
            .used_cells()
            .map(|(row, column, value)| ((top + row as u32, left + column as u32), cell(value)))
    };
    let is_formula = |at| formulas.get_value(at).is_some_and(|text| !text.is_empty());
    // Programs that do not calculate store an empty text or 0 for every formula.
    let is_calculated = trusts_cache
        || formulas.is_empty()
        || cells().any(|(at, cell)| is_formula(at) && !matches!(&*cell.text, "" | "0"));
    for (at, mut cell) in cells() {
        if !is_calculated && is_formula(at) {
            cell = Cell::text(UNCALCULATED);
        }
        if !rows.add(at, cell)? {
            return Ok(());
        }
    }
    rows.flush().map(drop)
}

fn cell(value: &Data) -> Cell<'static> {
    match value {
        Data::Int(_) | Data::Float(_) => Cell::typed(value.to_string()),
        Data::DateTime(time) => shown_cell(&DataRef::DateTime(*time)),
        _ => Cell::text(value.to_string()),
    }
}

/// Takes a little-endian number from the front of a slice.
fn number(bytes: &mut &[u8], width: usize) -> Option<usize> {
    let digits = bytes.split_off(..width)?.iter().rev();
    Some(digits.fold(0, |sum, byte| sum << 8 | usize::from(*byte)))
}

/// An upper bound on the UTF-8 size of all cells that refer to shared strings.
fn text_bytes(stream: &[u8]) -> usize {
    let mut records = records(stream).peekable();
    let mut lengths = Vec::new();
    let mut sum = 0_usize;
    while let Some((kind, data)) = records.next() {
        if kind == SHARED_STRINGS {
            let mut more = || {
                records
                    .next_if(|(kind, _)| *kind == CONTINUE)
                    .map(|(_, data)| data)
            };
            let mut data = data.get(8..).unwrap_or_default();
            lengths = std::iter::from_fn(|| skip_string(&mut data, &mut more)).collect();
        } else if kind == SHARED_STRING_CELL {
            let index = data.get(6..).and_then(|mut index| number(&mut index, 4));
            let length = index.and_then(|index| lengths.get(index).copied());
            sum = sum.saturating_add(3 * length.unwrap_or(u16::MAX.into()));
        }
    }
    sum
}

/// Skips one shared string, which may continue in further records, and returns its length.
fn skip_string<'a>(
    data: &mut &'a [u8],
    more: &mut dyn FnMut() -> Option<&'a [u8]>,
) -> Option<usize> {
    if data.is_empty() {
        *data = more()?;
    }
    let length = number(data, 2)?;
    let mut flags = number(data, 1)?;
    let runs = number(data, if flags & 8 == 0 { 0 } else { 2 })?;
    let mut formatting = 4 * runs + number(data, flags & 4)?;
    let mut left = length;
    while data.split_off(..left << (flags & 1)).is_none() {
        left -= data.len() >> (flags & 1);
        *data = more()?;
        flags = number(data, 1)?;
    }
    while data.split_off(..formatting).is_none() {
        formatting -= data.len();
        *data = more()?;
    }
    Some(length)
}
