//! Sheets of XLSX and XLS workbooks.

use std::collections::BTreeSet;
use std::io::{self, Cursor, Read};

use calamine::{
    CellErrorType, DataRef, Dimensions, ExcelDateTime, Reader, Sheet, SheetType, SheetVisible, Xls,
    Xlsx,
};
use tr::tr;
use zip::ZipArchive;

use crate::cell::{Cell, UNCALCULATED};
use crate::error::{FileError, Reason, truncate_value};
use crate::limits::{UNPACKED_BYTES_FREE, UNPACKED_BYTES_MAX, UNPACKED_TIMES_MAX};
use crate::options::ReadOptions;
use crate::table::{Rows, Visitor};

mod legacy;
mod parts;
mod rows;

use parts::Parts;
use rows::Assembler;

/// A workbook with one sheet selected.
pub(crate) struct Workbook<'a> {
    bytes: &'a [u8],
    format: Format<'a>,
    sheet: String,
    merges: Vec<Dimensions>,
    /// The decoded size that one sheet may have.
    budget_bytes: u64,
    /// Whether the writing program left calculation to Excel, so that a cached 0 means nothing.
    awaits_calculation: bool,
    trusts_cache: bool,
}

enum Format<'a> {
    Xlsx(Box<Xlsx<Cursor<&'a [u8]>>>),
    Xls(Box<Xls<Cursor<&'a [u8]>>>),
}

impl<'a> Workbook<'a> {
    /// Opens the bytes within the size limits, or returns `None` if they are not a workbook.
    pub(crate) fn open(bytes: &'a [u8], options: &ReadOptions) -> Result<Option<Self>, FileError> {
        let allowed = UNPACKED_BYTES_FREE + bytes.len() as u64 * UNPACKED_TIMES_MAX;
        let budget_bytes = allowed.min(UNPACKED_BYTES_MAX);
        let format = if bytes.starts_with(b"PK\x03\x04") {
            check_parts(bytes, budget_bytes)?;
            Format::Xlsx(Box::new(Xlsx::new(Cursor::new(bytes)).map_err(broken)?))
        } else if bytes.starts_with(b"\xd0\xcf\x11\xe0") {
            Format::Xls(Box::new(legacy::open(bytes)?))
        } else {
            return Ok(None);
        };
        Ok(Some(Self {
            awaits_calculation: matches!(format, Format::Xlsx(_))
                && Parts::open(bytes)?.awaits_calculation()?,
            bytes,
            format,
            sheet: String::new(),
            merges: Vec::new(),
            budget_bytes,
            trusts_cache: options.cached_formulas,
        }))
    }

    /// Each worksheet's name, and whether it is visible.
    pub(crate) fn sheets(&self) -> Vec<(String, bool)> {
        let all = match &self.format {
            Format::Xlsx(book) => book.sheets_metadata(),
            Format::Xls(book) => book.sheets_metadata(),
        };
        let tables = all.iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
        tables
            .map(|sheet| (sheet.name.clone(), sheet.visible == SheetVisible::Visible))
            .collect()
    }

    pub(crate) fn select(&mut self, name: &str) -> Result<(), FileError> {
        name.clone_into(&mut self.sheet);
        self.merges = match &mut self.format {
            Format::Xlsx(book) => book.merge_cells_by_sheet_name(name).map_err(broken)?,
            Format::Xls(book) => book.merge_cells_by_sheet_name(name).map_err(broken)?,
        };
        Ok(())
    }
}

/// Measures the unpacked size by decompressing every part, because the sizes that an archive
/// declares may be false.
fn check_parts(bytes: &[u8], most: u64) -> Result<(), FileError> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(broken)?;
    if archive.index_for_name("mimetype").is_some() {
        return Err(Reason::Foreign("an OpenDocument file").into());
    }
    if parts::find(&archive, parts::ROOT).is_none() {
        return Err(Reason::Foreign("an archive of files").into());
    }
    let mut left = most;
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(broken)?;
        let mut part = part.take(left + 1);
        let unpacked = io::copy(&mut part, &mut io::sink());
        let unpacked = unpacked.map_err(broken)?;
        if unpacked > left {
            return Err(Reason::UnpacksTooLarge.into());
        }
        left -= unpacked;
    }
    Ok(())
}

fn broken(error: impl ToString) -> FileError {
    Reason::Workbook(error.to_string()).into()
}

fn missing(part: &str) -> FileError {
    broken(tr!(
        "its part {} is missing",
        format!("{:?}", truncate_value(part))
    ))
}

impl Rows for Workbook<'_> {
    fn each(&mut self, visit: &mut Visitor<'_>) -> Result<(), FileError> {
        let mut rows = Assembler::new(&self.merges, self.budget_bytes, visit);
        let book = match &mut self.format {
            Format::Xlsx(book) => book,
            Format::Xls(book) => {
                return legacy::read_sheet_rows(book, &self.sheet, self.trusts_cache, rows);
            }
        };
        let mut reader = book.worksheet_cells_reader(&self.sheet).map_err(broken)?;
        while let Some(record) = reader.next_cell_with_formula_metadata().map_err(broken)? {
            let mut cell = shown_cell(&record.value);
            if record.formula.is_some() && !self.trusts_cache {
                let is_placeholder =
                    self.awaits_calculation && matches!(&*cell.text, "" | "0" | "00:00:00");
                if is_placeholder || record.value == DataRef::Empty {
                    cell = Cell::text(UNCALCULATED);
                }
            }
            if !rows.add(record.pos, cell)? {
                return Ok(());
            }
        }
        rows.flush().map(drop)
    }

    fn number_formats(&self) -> Result<Vec<String>, FileError> {
        match self.format {
            Format::Xlsx(_) => Parts::open(self.bytes)?.number_formats(),
            Format::Xls(_) => Ok(Vec::new()),
        }
    }

    fn hidden(&self) -> Result<BTreeSet<u64>, FileError> {
        let index = |all: &[Sheet]| {
            all.iter()
                .take_while(|sheet| sheet.name != self.sheet)
                .count()
        };
        match &self.format {
            Format::Xlsx(book) => {
                Parts::open(self.bytes)?.hidden_rows(index(book.sheets_metadata()))
            }
            Format::Xls(book) => legacy::hidden_rows(self.bytes, index(book.sheets_metadata()))
                .ok_or_else(|| missing(&self.sheet)),
        }
    }
}

/// A cell as a text that the rest of the reader understands.
fn shown_cell(value: &DataRef<'_>) -> Cell<'static> {
    match value {
        DataRef::Empty => Cell::text(""),
        DataRef::Int(number) => Cell::typed(number.to_string()),
        DataRef::Float(number) => Cell::typed(number.to_string()),
        DataRef::String(text) => Cell::text(text.clone()),
        DataRef::SharedString(text) => Cell::text((*text).to_owned()),
        DataRef::Bool(truth) => Cell::text(truth.to_string()),
        DataRef::DateTime(time) => Cell::typed(shown_time(time)),
        DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => Cell::typed(text.clone()),
        DataRef::Error(CellErrorType::NA) => Cell::text("n/a"),
        DataRef::Error(error) => Cell::text(error.to_string()),
    }
}

/// A date with its time of day, or a time of day alone.
fn shown_time(time: &ExcelDateTime) -> String {
    let of_day = |seconds: u32| {
        let hours = seconds / 3_600;
        let minutes = seconds / 60 % 60;
        format!("{hours:02}:{minutes:02}:{:02}", seconds % 60)
    };
    // Serial dates count days since 1900, so a value below 2 is a time of day.
    if time.as_f64() < 2.0 {
        return of_day((time.as_f64() * 86_400.0).round().clamp(0.0, 172_800.0) as u32);
    }
    let (year, month, day, hour, minute, second, milli) = time.to_ymd_hms_milli();
    // Round to the second, because a floating-point fraction of a day can fall just short.
    let seconds = u32::from(hour) * 3_600 + u32::from(minute) * 60 + u32::from(second);
    let seconds = seconds + u32::from(milli >= 500);
    format!("{year:04}-{month:02}-{day:02}T{}", of_day(seconds))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    #[test]
    fn workbook_that_decompresses_beyond_the_size_limit_is_rejected() {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for name in [parts::ROOT, "xl/worksheets/sheet1.xml"] {
            archive
                .start_file(name, SimpleFileOptions::default())
                .unwrap();
            archive.write_all(&[b' '; 100_000]).unwrap();
        }
        let bytes = archive.finish().unwrap().into_inner();
        assert!(bytes.len() < 2_000, "{}", bytes.len());
        assert_eq!(check_parts(&bytes, 200_000), Ok(()));
        let refused = check_parts(&bytes, 199_999).unwrap_err();
        assert_eq!(refused.reason, Reason::UnpacksTooLarge);
    }
}
