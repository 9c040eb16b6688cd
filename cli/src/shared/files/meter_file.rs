//! Reads tables from disk with the user's `--as` options and profiles.

use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

use tr::tr;
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{FileError, MeterFile, ReadOptions, Reason};
use wattle_words::text::printable;

use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};

/// Replaces each `profile=FILE` with the options in that file, one per line.
pub(crate) fn expand(words: &[String]) -> Result<Vec<String>, Failure> {
    let mut all = Vec::new();
    for word in words {
        let Some(path) = word.strip_prefix("profile=") else {
            all.push(word.clone());
            continue;
        };
        let text = folder::read_text(Path::new(path))?;
        let lines = text.lines().map(str::trim);
        all.extend(
            lines
                .filter(|line| !line.is_empty() && !line.starts_with('#'))
                .map(str::to_owned),
        );
    }
    Ok(all)
}

/// Parses `--as` options. The `map:` lines of a profile concern only `reading import`.
pub(crate) fn options(words: &[String]) -> Result<ReadOptions, Failure> {
    let mut options = ReadOptions::default();
    for word in expand(words)?
        .iter()
        .filter(|word| !word.starts_with("map:"))
    {
        let added = options.add(word);
        added.map_err(|error| Failure::of(Exit::Usage, &error, tr!("correct the --as option")))?;
    }
    Ok(options)
}

/// Reads meter readings. An open question stops it, after showing the interpretation so far.
pub(crate) fn read(path: &Path, options: &ReadOptions) -> Result<MeterFile, Failure> {
    let file = wattle_files::read(&bytes(path, FILE_BYTES_MAX)?, options).map_err(failure)?;
    if let Err(question) = file.check() {
        show(&file.how);
        return Err(failure(question));
    }
    Ok(file)
}

/// Prints notes about a table to standard error.
pub(crate) fn show(lines: &[String]) {
    for line in lines {
        inform!("{}", printable(line));
    }
}

pub(crate) fn failure(error: FileError) -> Failure {
    Failure::of(
        Exit::Usage,
        &error,
        tr!("correct the file, or describe it with --as"),
    )
}

/// Reads at most one byte more than the limit, which is enough for the reader to reject the file.
/// A file that no reader accepts is not loaded at all.
pub(crate) fn bytes(path: &Path, bytes_max: usize) -> Result<Vec<u8>, Failure> {
    let failed = |error| Failure::file("read", path, &error);
    if fs::metadata(path).map_err(failed)?.len() > FILE_BYTES_MAX as u64 {
        return Err(failure(Reason::TooLarge.into()));
    }
    let mut bytes = Vec::new();
    let mut file = File::open(path).map_err(failed)?.take(bytes_max as u64 + 1);
    file.read_to_end(&mut bytes).map_err(failed)?;
    Ok(bytes)
}
