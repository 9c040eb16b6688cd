//! A cell, and what it can say besides its value. Every reader follows these rules.
//!
//! * A ditto mark stands for the value above it.
//! * A merged cell repeats a name, a ratio or a price in each of its rows. A quantity counts once,
//!   and is rejected if its rows are those of different tenants or times.
//! * A dash is a blank.
//! * The marks that keep digits as text in a spreadsheet are no part of the value.

use std::borrow::Cow;

use crate::error::Reason;
use crate::words;

/// The text of a formula cell without a result. It is an error wherever its value is needed.
pub(crate) const UNCALCULATED: &str = "#UNCALCULATED!";
/// No name or number is longer, and a ditto mark must not multiply a long text.
const REPEATED_BYTES_MAX: usize = 1_024;

/// One cell.
#[derive(Debug, Clone, Default)]
pub(crate) struct Cell<'a> {
    pub(crate) text: Cow<'a, str>,
    pub(crate) mark: Mark,
}

/// Where a cell's text comes from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Mark {
    /// The workbook stored it as a number or date. Its text then has a known format: a decimal
    /// point, or year, month and day.
    pub(crate) is_typed: bool,
    /// It repeats the merged cell above it.
    pub(crate) is_merged: bool,
    /// It has replaced a ditto mark.
    pub(crate) is_ditto: bool,
}

impl<'a> Cell<'a> {
    pub(crate) fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self {
            text: text.into(),
            mark: Mark::default(),
        }
    }

    pub(crate) fn typed(text: String) -> Self {
        let mut cell = Cell::text(text);
        cell.mark.is_typed = true;
        cell
    }

    /// Without blanks and text marks around it.
    pub(crate) fn trimmed(&self) -> &str {
        let is_plain = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_alphanumeric);
        // Nearly every cell begins and ends with a letter or a digit.
        if is_plain(self.text.as_bytes().first()) && is_plain(self.text.as_bytes().last()) {
            return &self.text;
        }

        let is_space = |sign: char| sign.is_whitespace() || sign == '\u{feff}';
        let is_guarded = |sign: char| sign.is_ascii_digit() || "=+-@".contains(sign);
        let text = self.text.trim_matches(is_space);
        let inner = match text.split_at_checked(1) {
            Some(("=", rest)) => rest
                .strip_prefix('"')
                .and_then(|rest| rest.strip_suffix('"')),
            Some(("`", rest)) if !rest.contains('`') => Some(rest),
            Some(("'", rest)) if rest.is_empty() || rest.starts_with(is_guarded) => Some(rest),
            _ => None,
        };
        inner.map_or(text, str::trim)
    }
}

/// The previous row of a table, which ditto marks refer to.
#[derive(Default)]
pub(crate) struct RowAbove(Vec<Cell<'static>>);

impl RowAbove {
    /// Replaces the next row's ditto marks, and remembers that row. A mark below an empty cell or
    /// the name of a total stays, for [`check`] to reject.
    pub(crate) fn resolve(&mut self, cells: &mut [Cell<'_>]) {
        self.0.resize_with(cells.len(), Cell::default);
        for (cell, above) in cells.iter_mut().zip(&mut self.0) {
            if is_ditto(cell.trimmed()) && is_repeatable(above.trimmed()) {
                cell.text = above.text.clone();
                cell.mark.is_typed = above.mark.is_typed;
                cell.mark.is_ditto = true;
                continue;
            }

            above.mark = cell.mark;
            above.text.to_mut().clear();
            if cell.text.len() <= REPEATED_BYTES_MAX {
                above.text.to_mut().push_str(&cell.text);
            }
        }
    }
}

fn is_ditto(text: &str) -> bool {
    matches!(
        text,
        "〃" | "″" | "\"" | "＂" | "“" | "”" | "''" | "同上" | "同前" | "-do-" | "ditto" | "Ditto"
    )
}

fn is_repeatable(text: &str) -> bool {
    !text.is_empty() && !words::is_only_total(text) && !words::names_subtotal(text)
}

/// Whether a cell says that there is nothing. An accounting format shows zero as `¥ -`.
pub(crate) fn is_blank(text: &str) -> bool {
    text == "无" || text.chars().all(|sign| "-‐–—―─－−/／\\¥￥ ".contains(sign))
}

/// Rejects a cell whose value is needed, but which only refers to one.
pub(crate) fn check(header: &str, text: &str) -> Result<(), Reason> {
    if text == UNCALCULATED {
        return Err(Reason::Uncalculated);
    }
    if is_ditto(text) {
        let problem = "is a ditto mark without a value above it; write the value";
        return Err(Reason::value(header, text, problem));
    }
    Ok(())
}

/// Why a merged quantity cannot be counted once.
pub(crate) fn merged_quantity(header: &str, text: &str) -> Reason {
    let problem = "is merged across rows; give each row its own value";
    Reason::value(header, text, problem)
}
