//! Rows of cells, whatever they come from.

use std::borrow::Cow;
use std::collections::BTreeSet;

use tr::tr;

use crate::error::{FileError, Reason, truncate_value};
use crate::limits::COLUMNS_MAX;
use crate::options::DecimalSign;

/// The text of a formula cell without a result. It is an error wherever its value is needed.
pub(crate) const UNCALCULATED: &str = "#UNCALCULATED!";

/// One cell.
#[derive(Debug, Clone)]
pub(crate) struct Cell<'a> {
    pub(crate) text: Cow<'a, str>,
    /// Whether the workbook stored it as a number or date. Its text then has a known format: a
    /// decimal point, or year, month and day.
    pub(crate) is_typed: bool,
    /// Whether it repeats the merged cell above it.
    pub(crate) is_merged: bool,
}

impl<'a> Cell<'a> {
    pub(crate) fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self {
            text: text.into(),
            is_typed: false,
            is_merged: false,
        }
    }

    pub(crate) fn typed(text: String) -> Self {
        Self {
            text: Cow::Owned(text),
            is_typed: true,
            is_merged: false,
        }
    }

    /// Without blanks around it.
    pub(crate) fn trimmed(&self) -> &str {
        let text: &str = &self.text;
        let is_blank = |byte: Option<&u8>| byte.is_none_or(|byte| *byte <= b' ' || *byte >= 0x80);
        // Nearly every cell begins and ends with a letter or a digit.
        if is_blank(text.as_bytes().first()) || is_blank(text.as_bytes().last()) {
            return text.trim_matches(|sign: char| sign.is_whitespace() || sign == '\u{feff}');
        }
        text
    }
}

/// Whether to go on with the next row.
pub(crate) type ContinueResult = Result<bool, FileError>;

/// A callback for each row. It receives the 1-based line or row number and the cells.
pub(crate) type Visitor<'v> = dyn FnMut(u64, &[Cell<'_>]) -> ContinueResult + 'v;

/// The rows of a workbook's selected sheet.
pub(crate) trait Rows {
    /// Visits every row that is not empty.
    fn each(&mut self, visit: &mut Visitor<'_>) -> Result<(), FileError>;

    /// The numbers of the rows that the workbook hides.
    fn hidden(&self) -> Option<BTreeSet<u64>>;
}

/// The trimmed text of a cell, or nothing if the row ends before it.
pub(crate) fn text<'c>(cells: &'c [Cell<'_>], column: usize) -> &'c str {
    cells.get(column).map_or("", Cell::trimmed)
}

/// Rows that can be gone through several times.
pub(crate) enum Table<'a> {
    /// Lines of text with a separator.
    Lines { text: &'a str, separator: u8 },
    /// A sheet of a workbook.
    Sheet(&'a mut dyn Rows),
}

impl<'a> Table<'a> {
    /// A table of delimited text. The delimiter is detected.
    pub(crate) fn of_text(text: &'a str) -> Self {
        let separator = separator(text);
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
    pub(crate) fn hidden(&self) -> BTreeSet<u64> {
        match self {
            Table::Lines { .. } => BTreeSet::new(),
            Table::Sheet(sheet) => sheet.hidden().unwrap_or_default(),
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

/// Visits the cells of each line. Line numbers match an editor's, whether lines end in LF, CRLF or
/// CR.
fn each_line(text: &str, separator: u8, visit: &mut Visitor<'_>) -> Result<(), FileError> {
    let bytes = text.as_bytes();
    let mut cells: Vec<Cell<'_>> = Vec::new();
    let mut line = 1;
    let mut place = 0;
    while place < bytes.len() {
        let first_line = line;
        cells.clear();
        loop {
            let (cell, end) = match opening_quote(bytes, place, separator) {
                Some(quote) => quoted(text, quote, separator, &mut line)?,
                None => {
                    let rest = bytes[place..].iter();
                    let is_end = |byte: &u8| *byte == separator || matches!(byte, b'\n' | b'\r');
                    let end = place + rest.take_while(|byte| !is_end(byte)).count();
                    (Cell::text(&text[place..end]), end)
                }
            };
            if cells.len() == COLUMNS_MAX {
                return Err(Reason::TooManyColumns.at(line));
            }
            cells.push(cell);
            place = end + 1;
            if bytes.get(end) != Some(&separator) {
                if bytes.get(end) == Some(&b'\r') && bytes.get(end + 1) == Some(&b'\n') {
                    place += 1;
                }
                line += 1;
                break;
            }
        }
        let is_empty = cells.iter().all(|cell| cell.trimmed().is_empty());
        if !is_empty && !visit(first_line, &cells)? {
            break;
        }
    }
    Ok(())
}

/// The position of a field's opening quotation mark, if it has one after any leading blanks.
fn opening_quote(bytes: &[u8], place: usize, separator: u8) -> Option<usize> {
    let is_blank = |byte: &u8| *byte == b' ' || *byte == b'\t' && separator != b'\t';
    let blanks = bytes[place..]
        .iter()
        .take_while(|byte| is_blank(byte))
        .count();
    (bytes.get(place + blanks) == Some(&b'"')).then_some(place + blanks)
}

/// Parses a quoted field, and returns it with the position of the delimiter or line end after it.
fn quoted<'a>(
    text: &'a str,
    quote: usize,
    separator: u8,
    line: &mut u64,
) -> Result<(Cell<'a>, usize), FileError> {
    let bytes = text.as_bytes();
    let start = quote + 1;
    let mut end = start;
    let mut has_doubled = false;
    loop {
        match (bytes.get(end), bytes.get(end + 1)) {
            (Some(b'"'), Some(b'"')) => {
                has_doubled = true;
                end += 2;
            }
            (Some(b'"'), _) => break,
            (Some(_), _) => end += 1,
            (None, _) => {
                let first = text[quote..].lines().next().unwrap_or("");
                let reason = Reason::Value {
                    column: tr!("the field"),
                    value: truncate_value(first),
                    problem: tr!("has an unclosed quotation mark; close or remove it"),
                };
                return Err(reason.at(*line));
            }
        }
    }
    let inner = &text[start..end];
    *line += inner.lines().count().saturating_sub(1) as u64;
    let rest = bytes[end + 1..].iter();
    let is_end = |byte: &u8| *byte == separator || matches!(byte, b'\n' | b'\r');
    let after = end + 1 + rest.take_while(|byte| !is_end(byte)).count();
    let behind = text[end + 1..after].trim();
    let cell = match (has_doubled, behind.is_empty()) {
        (false, true) => Cell::text(inner),
        (_, true) => Cell::text(inner.replace("\"\"", "\"")),
        (..) => Cell::text(&text[quote..after]),
    };
    Ok((cell, after))
}
