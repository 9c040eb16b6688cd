//! Why a file cannot be read, and what to do about it.

use std::fmt;

use thiserror::Error;
use tr::tr;
use wattle_words::language::translated;

use crate::answer::{Answer, alternatives};
use crate::limits::{
    COLUMNS_MAX, FILE_BYTES_MAX, LIST_BYTES_MAX, METERS_MAX, READINGS_MAX, UNPACKED_BYTES_MAX,
    WATT_HOURS_MAX,
};

/// Why a file cannot be read. Its text names the place, the value and what to do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileError {
    /// The location, if the error has a single one.
    pub place: Option<FileLocation>,
    /// What is wrong.
    pub reason: Reason,
    /// The options that would resolve it. There are none if the file itself must be corrected.
    pub answers: Box<[Answer]>,
}

impl FileError {
    /// The same error with the options that would resolve it.
    #[must_use]
    pub fn offering(self, answers: impl IntoIterator<Item = Answer>) -> Self {
        let answers = answers.into_iter().collect();
        Self { answers, ..self }
    }

    /// The error at a line. The sheet's name is added where the workbook is opened.
    pub(crate) fn at(self, line: u64) -> Self {
        let place = Some(FileLocation { sheet: None, line });
        Self { place, ..self }
    }
}

impl std::error::Error for FileError {}

impl fmt::Display for FileError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reason = &self.reason;
        match &self.place {
            Some(place) => write!(formatter, "{place}: {reason}"),
            None => write!(formatter, "{reason}"),
        }
    }
}

impl From<Reason> for FileError {
    fn from(reason: Reason) -> Self {
        let (reason, answers) = match reason {
            Reason::Answerable(reason, answers) => (*reason, answers),
            Reason::Enormous { .. } => (reason, vec![Answer::Register]),
            Reason::Uncalculated => (reason, vec![Answer::CachedFormulas]),
            _ => (reason, Vec::new()),
        };
        Self {
            place: None,
            reason,
            answers: answers.into(),
        }
    }
}

/// A place in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileLocation {
    /// The sheet of a workbook.
    pub sheet: Option<String>,
    /// The line or row, counted from 1.
    pub line: u64,
}

impl fmt::Display for FileLocation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&match &self.sheet {
            Some(sheet) => tr!("sheet {0}, row {1}", format!("{sheet:?}"), self.line),
            None => tr!("line {}", self.line),
        })
    }
}

/// What is wrong with a file.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum Reason {
    /// It is too large.
    #[error("{}", tr!(
        "the file is larger than {} MiB; split it into shorter periods",
        FILE_BYTES_MAX >> 20
    ))]
    TooLarge,
    /// The workbook exceeds the limit on its unpacked size.
    #[error("{}", tr!(
        "the workbook expands to more than {} MiB or 100 times its size; save the sheet as CSV",
        UNPACKED_BYTES_MAX >> 20
    ))]
    UnpacksTooLarge,
    /// It is a workbook that cannot be opened.
    #[error("{}", tr!("the workbook cannot be read ({0}); save it again as XLSX or CSV", _0))]
    Workbook(String),
    /// A kind of file that is not read.
    #[error("{}", tr!("unsupported format: {0}; save the table as XLSX or CSV", translated(_0)))]
    Foreign(&'static str),
    /// The Green Button feed is malformed or unsupported.
    #[error("{}", tr!(
        "invalid Green Button file: {0}; export the readings again, preferably as CSV",
        _0
    ))]
    GreenButton(String),
    /// The text's encoding is not known.
    #[error("{0}")]
    Encoding(String),
    /// There are no readings.
    #[error("{}", tr!(
        "the file contains no readings; provide a header and one row per meter and interval"
    ))]
    Empty,
    /// It is a list without a row.
    #[error("{}", tr!("the file has no header row; put the column names in the first row"))]
    NoRows,
    /// It is a list that is too large.
    #[error("{}", tr!(
        "the table is larger than {} MiB; split it into several files",
        LIST_BYTES_MAX >> 20
    ))]
    ListTooLarge,
    /// No line names the columns.
    #[error("{0}")]
    Header(String),
    /// The file is ambiguous, and the user must choose an interpretation.
    #[error("{}", tr!("{0}; use {1}", question, words))]
    Choice {
        /// What is not clear.
        question: String,
        /// The options to choose from, such as `--as start or --as end`.
        words: String,
    },
    /// A value cannot be used.
    #[error("{column} {value:?} {problem}")]
    Value {
        /// The name of its column.
        column: String,
        /// The cell's text, truncated if it is long.
        value: String,
        /// What is wrong with it, and what to write instead.
        problem: String,
    },
    /// An interval's energy is implausibly large.
    #[error("{}", tr!(
        "{column} {value} exceeds {WATT_HOURS_MAX} Wh per interval; use --as register if it is a \
         lifetime counter, and otherwise check the unit",
        column,
        value = format!("{value:?}"),
        WATT_HOURS_MAX
    ))]
    Enormous {
        /// The name of its column.
        column: String,
        /// The cell's text.
        value: String,
    },
    /// A line has fields without a column.
    #[error("{}", tr!(
        "found {found} fields, expected {expected}; {hint}",
        found,
        expected,
        hint = translated(hint)
    ))]
    Fields {
        /// How many there are.
        found: usize,
        /// How many columns the header names.
        expected: usize,
        /// The likely cause.
        hint: &'static str,
    },
    /// The readings are too far apart.
    #[error("{0}")]
    Step(String),
    /// The table exceeds the limit on columns.
    #[error("{}", tr!(
        "the table has more than {COLUMNS_MAX} columns; remove empty columns, or use one row per \
         reading",
        COLUMNS_MAX
    ))]
    TooManyColumns,
    /// The file exceeds the limit on meters.
    #[error("{}", tr!("the file has more than {} meters; split it by meter", METERS_MAX))]
    TooManyMeters,
    /// The file exceeds the limit on readings.
    #[error("{}", tr!(
        "the file has more than {READINGS_MAX} readings; split it into shorter periods",
        READINGS_MAX
    ))]
    TooManyReadings,
    /// The cells exceed a limit on their decoded size.
    #[error("{}", tr!(
        "the table is too large once its cells are decoded; delete unused columns and long texts, \
         or split the file"
    ))]
    DecodesTooLarge,
    /// A formula has no stored result.
    #[error("{}", tr!(
        "a formula has not been calculated; recalculate and save the workbook in Excel or WPS, or \
         use --as cached-formulas if its stored results are correct"
    ))]
    Uncalculated,
    /// A warning must be resolved before the readings are signed.
    #[error("{1}")]
    Unresolved(crate::FlagKind, String),
    /// Carries a reason's answers to its [`FileError`], which never has this variant.
    #[error("{0}")]
    Answerable(Box<Reason>, Vec<Answer>),
}

impl Reason {
    /// A question whose answers need no explanation.
    pub(crate) fn question(
        text: impl Into<String>,
        answers: impl IntoIterator<Item = Answer>,
    ) -> Self {
        let answers = Vec::from_iter(answers);
        Reason::choice(text, alternatives(&answers)).offering(answers)
    }

    /// Attaches the answers that the text explains.
    pub(crate) fn offering(self, answers: impl IntoIterator<Item = Answer>) -> Self {
        match self {
            // It has replaced the reason that the answers were meant for.
            Reason::Uncalculated => self,
            _ => Reason::Answerable(Box::new(self), answers.into_iter().collect()),
        }
    }

    pub(crate) fn choice(question: impl Into<String>, words: impl Into<String>) -> Self {
        Reason::Choice {
            question: translated(&question.into()),
            words: words.into(),
        }
    }

    pub(crate) fn value(column: &str, value: &str, problem: impl Into<String>) -> Self {
        if value == crate::cell::UNCALCULATED {
            return Reason::Uncalculated;
        }
        Reason::Value {
            column: truncate_value(column),
            value: truncate_value(value),
            problem: translated(&problem.into()),
        }
    }

    pub(crate) fn at(self, line: impl Into<u64>) -> FileError {
        FileError::from(self).at(line.into())
    }
}

/// Truncates a value for an error message. An unclosed quotation mark could otherwise put the whole
/// file into it.
pub(crate) fn truncate_value(text: &str) -> String {
    const SHOWN_MAX: usize = 64;
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
