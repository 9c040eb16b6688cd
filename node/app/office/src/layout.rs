//! The questions about a file's layout, which a terminal and a page both ask together.

use wattle_files::{Answer, FileError, MeterFile, ReadOptions, Unit};

use crate::upload::options::fill;

/// Later questions are found by reading the file again, so this bounds the size of such a file.
const LOOKAHEAD_BYTES_MAX: usize = 4 << 20;
const LOOKAHEAD_READS_MAX: usize = 16;
/// Options that describe one file and not its layout.
const PER_FILE: [&str; 17] = [
    "building",
    "ignore-bands",
    "owner",
    "per-day",
    "per-month",
    "name",
    "one-meter",
    "separate-meters",
    "year",
    "date",
    "since",
    "first",
    "last",
    "skip",
    "ignore-ratio",
    "multiplier",
    "cached-formulas",
];

/// The result of reading a file with some options.
#[derive(Debug)]
pub struct Attempt<T> {
    /// How each sheet and column was used.
    pub how: Vec<String>,
    /// What was read.
    pub content: T,
    /// What must be resolved before it is used.
    pub unresolved: Vec<FileError>,
}

impl<T> Attempt<T> {
    /// Content that needs no answer.
    pub fn new(how: Vec<String>, content: T) -> Self {
        Attempt {
            how,
            content,
            unresolved: Vec::new(),
        }
    }
}

impl From<MeterFile> for Attempt<MeterFile> {
    fn from(file: MeterFile) -> Self {
        Attempt {
            how: file.how.clone(),
            unresolved: file.unresolved(),
            content: file,
        }
    }
}

/// Whether an option is worth remembering for the next file with the same header row.
pub fn is_lasting(option: &str) -> bool {
    match option
        .strip_prefix("row:")
        .and_then(|it| it.rsplit_once('='))
    {
        Some((_, answer)) => crate::billing_sheet::is_lasting_answer(answer),
        None => !PER_FILE.contains(&option.split('=').next().unwrap_or_default()),
    }
}

/// Reads a file of `size` bytes. If it cannot be used, also finds the questions behind the first,
/// by reading it again with provisional answers. Those answers never produce content.
///
/// # Errors
/// How the file was read so far, and every open question.
pub fn read<T>(
    size: usize,
    options: &ReadOptions,
    read: impl Fn(&ReadOptions) -> Result<Attempt<T>, FileError>,
) -> Result<Attempt<T>, (Vec<String>, Vec<FileError>)> {
    let (how, mut open) = match read(options) {
        Ok(attempt) if attempt.unresolved.is_empty() => return Ok(attempt),
        Ok(attempt) => (attempt.how, attempt.unresolved),
        Err(error) => (Vec::new(), vec![error]),
    };
    let mut assumed = options.clone();
    let mut answered = 0;
    for _ in (0..LOOKAHEAD_READS_MAX).filter(|_| size <= LOOKAHEAD_BYTES_MAX) {
        let answers: Option<Vec<String>> = open[answered..].iter().map(provisional).collect();
        let is_usable = |all: &Vec<String>| !all.is_empty();
        let Some(answers) = answers.filter(is_usable) else {
            break;
        };
        if answers.iter().any(|answer| assumed.add(answer).is_err()) {
            break;
        }
        answered = open.len();
        let next = read(&assumed).map_or_else(|error| vec![error], |attempt| attempt.unresolved);
        // Any other error may only be the consequence of a provisional answer.
        for question in next.into_iter().filter(|it| !it.answers.is_empty()) {
            if !open.contains(&question) {
                open.push(question);
            }
        }
    }
    Err((how, open))
}

/// The first answer that a question offers, if it does not change which columns are read. A unit is
/// the usual one, because later questions show amounts in it.
fn provisional(error: &FileError) -> Option<String> {
    let usual = Answer::Unit(Unit::KilowattHours);
    let answer = error.answers.iter().min_by_key(|it| **it != usual)?;
    match answer {
        Answer::Setting("date", _) => Some("date=2001-01-01".to_owned()),
        Answer::Column(_, role) if role != "ignore" => None,
        Answer::Sheet(_) | Answer::Setting("main", _) => None,
        _ => Some(answer.option()).filter(|it| fill(it, "").is_none()),
    }
}
