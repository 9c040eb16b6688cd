//! Rows of cells, whatever they come from.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Read as _;

use tr::tr;

use crate::cell::{Cell, RowAbove};
use crate::error::{FileError, Reason};
use crate::limits::COLUMNS_MAX;
use crate::options::DecimalSign;

/// Whether to go on with the next row.
pub(crate) type ContinueResult = Result<bool, FileError>;

/// A callback for each row. It receives the 1-based line or row number and the cells.
pub(crate) type Visitor<'v> = dyn FnMut(u64, &[Cell<'_>]) -> ContinueResult + 'v;

/// The rows of a workbook's selected sheet.
pub(crate) trait Rows {
    /// Visits every row that is not empty.
    fn each(&mut self, visit: &mut Visitor<'_>) -> Result<(), FileError>;

    /// The numbers of the rows that the workbook hides.
    fn hidden(&self) -> Result<BTreeSet<u64>, FileError>;

    /// The number formats that an XLSX workbook defines, which can show a unit beside a number.
    fn number_formats(&self) -> Result<Vec<String>, FileError> {
        Ok(Vec::new())
    }
}

/// The trimmed text of a cell, or nothing if the row ends before it.
pub(crate) fn text<'c>(cells: &'c [Cell<'_>], column: usize) -> &'c str {
    cells.get(column).map_or("", Cell::trimmed)
}

/// Rows that can be gone through several times.
pub(crate) enum Table<'a> {
    /// Lines of text with a separator.
    Lines { text: Cow<'a, str>, separator: u8 },
    /// A sheet of a workbook.
    Sheet(&'a mut dyn Rows),
}

impl<'a> Table<'a> {
    /// A table of delimited text. The delimiter is detected.
    pub(crate) fn of_text(text: &'a str) -> Self {
        let separator = separator(text);

        // The CSV reader takes a quotation mark after a blank for an ordinary character.
        let mut text = Cow::Borrowed(text);
        for start in [char::from(separator), '\n'] {
            for blank in [' ', '\t']
                .into_iter()
                .filter(|blank| *blank != char::from(separator))
            {
                let padded = format!("{start}{blank}\"");
                if text.contains(&padded) {
                    text = text.replace(&padded, &format!("{start}\"")).into();
                }
            }
        }
        Table::Lines { text, separator }
    }

    /// Visits every row that is not empty.
    pub(crate) fn each(&mut self, visit: &mut Visitor<'_>) -> Result<(), FileError> {
        match self {
            Table::Lines { text, separator } => each_line(text, *separator, visit),
            Table::Sheet(sheet) => sheet.each(visit),
        }
    }

    /// The numbers of the rows that a workbook hides.
    pub(crate) fn hidden(&self) -> Result<BTreeSet<u64>, FileError> {
        match self {
            Table::Lines { .. } => Ok(BTreeSet::new()),
            Table::Sheet(sheet) => sheet.hidden(),
        }
    }

    pub(crate) fn number_formats(&self) -> Result<Vec<String>, FileError> {
        match self {
            Table::Sheet(sheet) => sheet.number_formats(),
            Table::Lines { .. } => Ok(Vec::new()),
        }
    }

    /// The decimal separator of the locales that use this delimiter, if it implies one.
    pub(crate) fn usual_sign(&self) -> Option<DecimalSign> {
        match self {
            Table::Lines {
                separator: b',', ..
            } => Some(DecimalSign::Point),
            Table::Lines {
                separator: b';', ..
            } => Some(DecimalSign::Comma),
            _ => None,
        }
    }

    /// The table's format, for messages.
    pub(crate) fn form(&self) -> String {
        match self {
            Table::Lines { separator, .. } => match separator {
                b'\t' => tr!("tab-separated"),
                b';' => tr!("semicolon-separated"),
                b'|' => tr!("bar-separated"),
                _ => tr!("comma-separated"),
            },
            Table::Sheet(_) => tr!("workbook"),
        }
    }
}

/// Lines that are looked at to find the separator.
const SAMPLE_LINES: usize = 40;

/// The first delimiter that splits most lines into the same number of columns. The comma is tried
/// last, because it also occurs in numbers.
fn separator(text: &str) -> u8 {
    let first = text.lines().next().unwrap_or("").trim().trim_matches('"');
    if let Some(sign) = first.to_lowercase().strip_prefix("sep=") {
        return sign.bytes().next().unwrap_or(b'\t');
    }
    let lines = text
        .split(['\n', '\r'])
        .filter(|line| !line.trim().is_empty());
    let lines: Vec<&str> = lines.take(SAMPLE_LINES).collect();
    let share = |sign: u8| {
        let mut counts: Vec<usize> = lines
            .iter()
            .map(|line| count_unquoted(line, sign))
            .collect();
        counts.sort_unstable();
        let usual = counts.get(counts.len() / 2).copied().unwrap_or(0);
        let alike = counts.iter().filter(|count| **count == usual).count();
        (usual > 0).then_some(alike * 10 >= counts.len() * 6)
    };
    let padded = lines.iter().filter(|line| !has_separating_tab(line));
    let is_padding = padded.count() * 2 > lines.len();
    let clear = (*b"\t;|,").into_iter();
    let clear = clear.skip(usize::from(is_padding));
    clear
        .clone()
        .find(|sign| share(*sign) == Some(true))
        .or_else(|| clear.clone().find(|sign| share(*sign).is_some()))
        .unwrap_or(b',')
}

/// Banks put a tab beside a long number, so that spreadsheets keep it as text. Such a tab touches
/// the real separator or an end of the line.
fn has_separating_tab(line: &str) -> bool {
    let parts = line.split('\t').map(|part| part.trim_matches([' ', '"']));
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    let signs = [',', ';', '|'];
    let mut pairs = parts.windows(2);
    !line.contains(signs)
        || pairs.any(|pair| !pair[0].ends_with(signs) && !pair[1].starts_with(signs))
}

fn count_unquoted(line: &str, sign: u8) -> usize {
    let mut is_quoted = false;
    let mut count = 0;
    for byte in line.bytes() {
        match byte {
            b'"' => is_quoted = !is_quoted,
            byte if byte == sign && !is_quoted => count += 1,
            _ => {}
        }
    }
    count
}

/// Visits the cells of each line. Line numbers match an editor's.
fn each_line(text: &str, separator: u8, visit: &mut Visitor<'_>) -> Result<(), FileError> {
    // Only a field whose quotation mark is never closed takes in both of the added line ends.
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes().chain(&b"\n\n"[..]));
    let mut record = csv::StringRecord::new();
    let mut above = RowAbove::default();
    let mut line = 1;
    let mut start = 0;
    let mut end = 0;

    while reader.read_record(&mut record).expect("the text is UTF-8") {
        let next = text.len() - text[end..].trim_start_matches(['\r', '\n']).len();
        line += line_ends(&text[start..next]);
        start = next;
        end = reader.position().byte() as usize;
        if end == text.len() + 2 {
            let field = record.iter().next_back().unwrap_or_default();
            let first = format!("\"{}", field.lines().next().unwrap_or_default());
            let problem = tr!("has an unclosed quotation mark; close or remove it");
            return Err(Reason::value(&tr!("the field"), &first, problem).at(line));
        }
        if record.len() > COLUMNS_MAX {
            return Err(Reason::TooManyColumns.at(line));
        }

        let mut cells = Vec::from_iter(record.iter().map(Cell::text));
        if cells.iter().all(|cell| cell.trimmed().is_empty()) {
            continue;
        }
        above.resolve(&mut cells);
        if !visit(line, &cells)? {
            break;
        }
    }
    Ok(())
}

/// How many lines end in a text, whether in LF, CRLF or CR.
pub(crate) fn line_ends(text: &str) -> u64 {
    let returns = text.split('\r').skip(1);
    let alone = returns.filter(|rest| !rest.starts_with('\n'));
    (text.matches('\n').count() + alone.count()) as u64
}
