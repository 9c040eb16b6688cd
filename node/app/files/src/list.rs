//! Reads any table as rows of uninterpreted text cells.

use crate::cell::{Mark, UNCALCULATED};
use crate::error::{FileError, Reason};
use crate::limits::{DECODED_BYTES_MAX, LIST_BYTES_MAX};
use crate::options::{DecimalSign, ReadOptions};
use crate::source::Source;
use crate::table::Table;

/// A row that is not empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListRow {
    /// Its line in the text or its row on the sheet, counted from 1.
    pub line: u64,
    /// Its cells without blanks around them.
    pub cells: Vec<String>,
    marks: Vec<Mark>,
}

impl ListRow {
    /// A row that was typed instead of read.
    #[must_use]
    pub fn new(line: u64, cells: Vec<String>) -> ListRow {
        let marks = Vec::new();
        ListRow { line, cells, marks }
    }

    pub(crate) fn mark(&self, column: usize) -> Mark {
        self.marks.get(column).copied().unwrap_or_default()
    }
}

/// Reads the rows of a text with separators, or of the first visible sheet that has any.
///
/// ```
/// let text = "name;key\nHalle 1; ab12\n";
/// let rows = wattle_files::list(text.as_bytes(), &Default::default())?;
/// assert_eq!(rows[1].cells, ["Halle 1", "ab12"]);
/// # Ok::<(), wattle_files::FileError>(())
/// ```
///
/// # Errors
/// [`FileError`], including for a file without rows.
pub fn list(bytes: &[u8], options: &ReadOptions) -> Result<Vec<ListRow>, FileError> {
    with_sign(bytes, options).map(|(rows, _)| rows)
}

/// The same, and the decimal separator that the table's delimiter implies.
pub(crate) fn with_sign(
    bytes: &[u8],
    options: &ReadOptions,
) -> Result<(Vec<ListRow>, Option<DecimalSign>), FileError> {
    open(bytes, options)?.read(options, &mut |_| Ok(false), |table, _| {
        let rows = rows(table)?;
        match rows
            .iter()
            .find(|row| row.cells.iter().any(|cell| cell == UNCALCULATED))
        {
            Some(row) => Err(Reason::Uncalculated.at(row.line)),
            None if rows.is_empty() => Err(Reason::NoRows.into()),
            None => Ok((rows, table.usual_sign())),
        }
    })
}

pub(crate) fn open<'a>(bytes: &'a [u8], options: &ReadOptions) -> Result<Source<'a>, FileError> {
    if bytes.len() > LIST_BYTES_MAX {
        Err(Reason::ListTooLarge.into())
    } else {
        Source::open(bytes, options)
    }
}

/// All rows of a table, within the limit on decoded size.
pub(crate) fn rows(table: &mut Table<'_>) -> Result<Vec<ListRow>, FileError> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    table.each(&mut |line, cells| {
        // A cell takes this much memory besides its text, and a row as much again.
        bytes += cells
            .iter()
            .fold(48, |sum, cell| sum + 48 + cell.text.len());
        if bytes > DECODED_BYTES_MAX {
            return Err(Reason::DecodesTooLarge.at(line));
        }
        rows.push(ListRow {
            line,
            cells: cells.iter().map(|cell| cell.trimmed().to_owned()).collect(),
            marks: cells.iter().map(|cell| cell.mark).collect(),
        });
        Ok(true)
    })?;
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_cells_are_returned_as_text_without_number_conversion() {
        let text = "\u{feff}租户,key\r\n\r\n\"钢厂, 一期\", 007 \r\n";
        let rows = list(text.as_bytes(), &Default::default()).unwrap();
        assert_eq!(rows.len(), 2);
        assert_eq!((rows[1].line, &rows[1].cells[0][..]), (3, "钢厂, 一期"));
        assert_eq!(rows[1].cells[1], "007", "a number is no number here");
    }

    #[test]
    fn a_file_that_is_not_a_table_is_rejected() {
        assert!(list(b"", &Default::default()).is_err());
        let error = list(b"%PDF-1.7", &Default::default())
            .unwrap_err()
            .to_string();
        assert!(error.contains("a PDF"), "{error}");
    }
}
