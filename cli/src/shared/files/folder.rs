//! File operations that report their errors as a `Failure`.

use std::fs;
use std::io::{self, Write as _};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tr::tr;
use wattle_client::retrying;
use wattle_client::system::{self, Readers};
use wattle_client::{checked, durable, given};
use wattle_reports::sheet::Sheet;

use crate::shared::terminal::failure::{Exit, Failure};

/// The answers of `wattle setup`, which mark a data directory that has its own node.
pub(crate) const SETUP_FILE: &str = "setup.json";

/// The size limit for a policy, settings or evidence file, about fifty times their usual size.
const FILE_BYTES_MAX: u64 = 1 << 24;

/// Creates a directory and its parents. New directories are accessible only to their owner.
pub(crate) fn create(path: &Path) -> Result<(), Failure> {
    durable::create_folder(path)
        .map_err(|error| Failure::file("create the directory", path, &error))
}

/// Creates a file that only its owner can read, and the directories above it.
pub(crate) fn create_private(path: &Path) -> io::Result<fs::File> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    system::create_private(path)
}

/// Durably writes a file that must not exist yet. A private file is readable only by its owner.
pub(crate) fn write_new(path: &Path, bytes: &[u8], is_private: bool) -> Result<(), Failure> {
    let readers = if is_private {
        Readers::Owner
    } else {
        Readers::Everyone
    };
    let written = || -> io::Result<()> {
        let mut file = system::create_new(path, readers)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        system::sync_parent(path)
    };
    written().map_err(|error| Failure::file("write", path, &error))
}

/// Fails if any of the named files already exists.
pub(crate) fn must_be_new(folder: &Path, names: &[&str]) -> Result<(), Failure> {
    let check = |name: &&str| must_be_absent(&folder.join(name), tr!("choose another --data-dir"));
    names.iter().try_for_each(check)
}

/// Refuses to overwrite `path`, and suggests `next` instead.
pub(crate) fn must_be_absent(path: &Path, next: String) -> Result<(), Failure> {
    if !path.exists() {
        return Ok(());
    }
    let what = tr!(
        "{} already exists and will not be overwritten",
        path.display()
    );
    Err(Failure::new(Exit::Failure, what, next))
}

/// Reads a whole file.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    read_at_most(path, FILE_BYTES_MAX)
}

/// Reads a whole file of at most `bytes_max` bytes.
pub(crate) fn read_at_most(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Failure> {
    given::read(path, bytes_max).map_err(|error| Failure::file("read", path, &error))
}

/// Reads a whole file as text, replacing invalid UTF-8.
pub(crate) fn read_lossy(path: &Path) -> Result<String, Failure> {
    Ok(wattle_formats::saved_text::lossy(&read(path)?))
}

/// Reads a signed checkpoint that a person has saved, with its original line ends.
pub(crate) fn read_note(path: &Path) -> Result<Vec<u8>, Failure> {
    Ok(read_lossy(path)?.replace("\r\n", "\n").into_bytes())
}

/// Reads a whole file as text.
pub(crate) fn read_text(path: &Path) -> Result<String, Failure> {
    given::read_text(path, FILE_BYTES_MAX).map_err(|error| Failure::file("read", path, &error))
}

/// Writes a workbook, or CSV if the name says so. An existing file may be one that was filled in,
/// so it is kept.
pub(crate) fn write_sheet(path: &Path, sheet: &Sheet) -> Result<(), Failure> {
    let is_csv = path
        .extension()
        .is_some_and(|it| it.eq_ignore_ascii_case("csv"));
    let written = system::create_private(path).and_then(|mut file| {
        if is_csv {
            sheet.write_csv(&mut file)
        } else {
            std::io::Write::write_all(&mut file, &wattle_office::xlsx::workbook(sheet)?)
        }
    });
    written.map_err(|error| Failure::file("write", path, &error))
}

/// Writes a document with tenants' data. A new file is private, and an old one keeps its mode.
pub(crate) fn write_document(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written = match system::create_private(path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => fs::write(path, bytes),
        new => new.and_then(|mut file| file.write_all(bytes)),
    };
    written.map_err(|error| Failure::file("write", path, &error))
}

/// Atomically replaces a private file.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    durable::replace(path, bytes).map_err(|error| Failure::file("write", path, &error))
}

/// Saves a command's progress, so that it can be repeated after an interruption.
pub(crate) fn write_json(path: &Path, value: &impl Serialize) -> Result<(), Failure> {
    replace(
        path,
        &serde_json::to_vec_pretty(value).map_err(io::Error::from)?,
    )
}

/// What [`write_json`] saved, if anything.
pub(crate) fn read_json<T: DeserializeOwned>(path: &Path) -> Result<Option<T>, Failure> {
    let parse = || {
        serde_json::from_slice(&read(path)?)
            .map_err(|error| Failure::file("read", path, &error.into()))
    };
    path.exists().then(parse).transpose()
}

/// Like [`write_json`], for a struct whose every value matters. It gets a field with a checksum.
pub(crate) fn write_checked_json(path: &Path, value: &impl Serialize) -> Result<(), Failure> {
    replace(path, &checked::to_json(value)?)
}

/// What [`write_checked_json`] saved, if anything.
pub(crate) fn read_checked_json<T: DeserializeOwned>(path: &Path) -> Result<Option<T>, Failure> {
    let parse = || {
        checked::from_json(&read(path)?).map_err(|_| {
            let next = tr!("copy it back from the directory office-ID of the park's backup");
            Failure::new(Exit::Failure, tr!("{} is damaged", path.display()), next)
        })
    };
    path.exists().then(parse).transpose()
}

pub(crate) fn rename(from: &Path, to: &Path) -> Result<(), Failure> {
    retrying::rename(from, to).map_err(|error| Failure::file("rename", from, &error))
}

/// Deletes a file or a directory, if it exists.
pub(crate) fn remove(path: &Path) -> Result<(), Failure> {
    let removed = if path.is_dir() {
        fs::remove_dir_all(path)
    } else {
        retrying::remove_file(path)
    };
    match removed {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(Failure::file("write", path, &error))
        }
        _ => Ok(()),
    }
}
