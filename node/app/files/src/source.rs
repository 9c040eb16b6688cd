//! Opens the table of a file, whatever it holds: decodes text or selects a workbook's sheet.

use tr::tr;
use wattle_formats::saved_text::SavedText;
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::options::ReadOptions;
use crate::table::Table;
use crate::text;
use crate::workbook::Workbook;

/// A question offers this many sheets, which covers three years of months.
const CHOICES_MAX: usize = 40;

/// An opened file.
pub(crate) enum Source<'a> {
    Text(SavedText<'a>),
    Workbook(Workbook<'a>),
}

/// Whether a sheet looks like the kind of table that is wanted.
pub(crate) type Probe<'p> = dyn FnMut(&mut Table<'_>) -> Result<bool, FileError> + 'p;

impl<'a> Source<'a> {
    pub(crate) fn open(bytes: &'a [u8], options: &ReadOptions) -> Result<Self, FileError> {
        if let Some(format) = unsupported_format(bytes) {
            return Err(Reason::Foreign(format).into());
        }
        match Workbook::open(bytes, options)? {
            Some(workbook) => Ok(Source::Workbook(workbook)),
            None => text::decode(bytes, options).map(Source::Text),
        }
    }

    /// Passes the table to `read`, with one line on its format and one on each sheet.
    pub(crate) fn read<T>(
        self,
        options: &ReadOptions,
        probe: &mut Probe<'_>,
        read: impl FnOnce(&mut Table<'_>, Vec<String>) -> Result<T, FileError>,
    ) -> Result<T, FileError> {
        match self {
            Source::Text(SavedText { text, encoding, .. }) => {
                match text.trim_start().as_bytes() {
                    [b'<', ..] => return Err(Reason::Foreign("a web page or XML file").into()),
                    [b'{', ..] | [b'[', b'{' | b'[' | b'"' | ..=b' ', ..] => {
                        return Err(Reason::Foreign("a JSON file").into());
                    }
                    _ => {}
                }
                let mut table = Table::of_text(&text);
                let how = vec![format!("{}, {}", table.form(), encoding.name())];
                read(&mut table, how)
            }
            Source::Workbook(mut workbook) => {
                let name = choose(&mut workbook, options, probe)?;
                workbook.select(&name)?;
                let sheets = workbook.sheets().into_iter().map(|(sheet, is_visible)| {
                    let state = match (sheet == name, is_visible) {
                        (true, true) => "read",
                        (true, false) => "read (hidden, but requested)",
                        (false, true) => "ignored",
                        (false, false) => "ignored (hidden)",
                    };
                    tr!(
                        "sheet {0}: {1}",
                        format!("{:?}", truncate_value(&sheet)),
                        translated(state)
                    )
                });
                let mut table = Table::Sheet(&mut workbook);
                let how = std::iter::once(table.form()).chain(sheets).collect();
                read(&mut table, how).map_err(|error| on_sheet(error, &name))
            }
        }
    }
}

/// The requested sheet, or the only visible one that passes the probe. If none does, the first one
/// with content, whose error then explains what is missing.
fn choose(
    workbook: &mut Workbook<'_>,
    options: &ReadOptions,
    probe: &mut Probe<'_>,
) -> Result<String, FileError> {
    let sheets = workbook.sheets();
    let all: Vec<&String> = sheets.iter().map(|(name, _)| name).collect();
    let ask = |question: String, names: &[&String]| {
        let answers = names
            .iter()
            .take(CHOICES_MAX)
            .map(|name| Answer::Sheet(truncate_value(name)));
        Err(Reason::question(question, answers).into())
    };
    match (&options.sheet, &sheets[..]) {
        (Some(name), _) if all.contains(&name) => return Ok(name.clone()),
        (Some(name), _) => {
            return ask(
                tr!("there is no such sheet as {0}", format!("{name:?}")),
                &all,
            );
        }
        (None, [(name, true)]) => return Ok(name.clone()),
        (None, _) => {}
    }
    let mut found = Vec::new();
    let mut first = None;
    for (name, _) in sheets.iter().filter(|(_, is_visible)| *is_visible) {
        workbook.select(name)?;
        let mut table = Table::Sheet(workbook);
        // A sheet that cannot be read may be the one that the user means.
        if probe(&mut table).unwrap_or(true) {
            found.push(name);
        } else if first.is_none() {
            table.each(&mut |_, _| {
                first = Some(name);
                Ok(false)
            })?;
        }
    }
    match (&found[..], first) {
        (&[name], _) | (&[], Some(name)) => Ok(name.clone()),
        ([], None) => ask(tr!("no visible sheet contains data"), &all),
        _ => ask(tr!("{0} sheets contain data", found.len()), &found),
    }
}

fn on_sheet(mut error: FileError, name: &str) -> FileError {
    if let Some(place) = &mut error.place {
        place.sheet = Some(name.to_owned());
    }
    error
}

/// Recognizes an unsupported file format by its first bytes.
fn unsupported_format(bytes: &[u8]) -> Option<&'static str> {
    let starts: [(&[u8], &str); 5] = [
        (b"%PDF", "a PDF"),
        (b"\x1f\x8b", "a compressed archive"),
        (b"7z\xbc\xaf", "a compressed archive"),
        (b"PAR1", "a Parquet file"),
        (b"100,NEM12", "a NEM12 file"),
    ];
    let found = starts.iter().find(|(start, _)| bytes.starts_with(start));
    found.map(|(_, name)| *name)
}
