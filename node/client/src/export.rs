//! A copy of the log as a directory in the C2SP tlog-tiles format, over HTTP.
//!
//! The checkpoint is fetched first and written last, by rename, so a directory with a `checkpoint`
//! has every file for that tree size. Checkpoints from before a membership change go into
//! `checkpoints/`, if the node has retained them. The copy must still be verified with
//! `wattle_verify`. An earlier export in the directory is extended.

mod backups;
mod earlier;
mod file_source;
mod older;
mod origin;
pub mod tail;

pub use backups::{BACKUP_PREFIX, Backup, locate};
pub use earlier::revert;
pub use file_source::FileSource;
pub use origin::{Origin, Sink};

use crate::client::{Client, ClientError};
use crate::durable;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io};
use tr::tr;
use wattle_formats::export::gzip;
use wattle_formats::log::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::tiles::{TilePath, files_of, partials_of};

/// How long to retry fetching a log file during an outage.
const RETRY_PERIOD: Duration = Duration::from_secs(60);
/// The delay between retries.
const PAUSE: Duration = Duration::from_secs(1);

/// What was copied.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exported {
    /// The checkpoint that the copy ends with; its signatures are not checked yet.
    pub checkpoint: Checkpoint,
    /// Files in the copy, the checkpoint included. [`Origin`] counts only the new part.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The size of the earlier export that was extended, or 0.
    pub previous: u64,
    /// The bytes of log files that were transferred, before compression.
    pub transferred: u64,
}

/// Why no copy was made. What was fetched so far is left in place and not fetched again.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ExportError {
    /// No node returned a valid response.
    #[error("{}", tr!("cannot download ledger file {0}", path))]
    Fetch {
        /// Path below the log's address.
        path: String,
        /// What happened.
        #[source]
        source: ClientError,
    },
    /// The checkpoint is malformed.
    #[error("{}", tr!("the node's checkpoint is malformed ({0}); try another node", reason))]
    Checkpoint {
        /// What is wrong.
        reason: String,
    },
    /// A file cannot be written.
    #[error("{}", tr!("cannot write {0}; check the directory, its permissions and free disk space", path.display()))]
    Write {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// A file of the origin cannot be read.
    #[error("{}", tr!("cannot read {0}; check the directory and its permissions", path.display()))]
    Read {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        #[source]
        source: io::Error,
    },
    /// A file that the checkpoint calls for is not there.
    #[error("{}", tr!("{0} is missing and no earlier checkpoint is complete; copy the directory \
         again, starting with `checkpoint`", path))]
    Missing {
        /// Its path below the log's folder or address.
        path: String,
    },
    /// The ledger does not continue the export in the directory, which is unchanged.
    #[error("{}", tr!("the ledger does not continue the earlier export of {0} entries; keep that export, export \
         to a new directory, and compare them: wattle log compare EXPORT OTHER-EXPORT --policy \
         FILE", size))]
    Diverged {
        /// The size of the earlier export.
        size: u64,
    },
    /// The directory holds a partial export, a view or an export of another park.
    #[error("{}", tr!("{0} already exists; export to an empty directory", path.display()))]
    NotEmpty {
        /// The checkpoint in it.
        path: PathBuf,
    },
}

/// Copies the log up to its last checkpoint into a folder. Entry bundles are private: the client
/// needs the credentials of a node, registrar, treasurer or regulator. `progress` receives the
/// number of files copied and the total.
///
/// # Errors
/// Any [`ExportError`].
pub fn export(
    client: &Client,
    folder: &Path,
    progress: impl FnMut(u64, u64),
) -> Result<Exported, ExportError> {
    let note = fetch("checkpoint", client.checkpoint())?;
    export_of(client, &note, folder, progress)
}

/// Copies the log up to a given checkpoint, such as one with witness cosignatures.
///
/// # Errors
/// Any [`ExportError`].
pub fn export_of(
    client: &Client,
    note: &str,
    folder: &Path,
    progress: impl FnMut(u64, u64),
) -> Result<Exported, ExportError> {
    copy(
        Origin::Node(client),
        note,
        folder,
        Options::default(),
        progress,
    )
}

/// Copies the log from a file server or a folder, which a node may still be writing. It needs
/// neither credentials nor a node's API.
///
/// # Errors
/// Any [`ExportError`].
pub fn export_plain(
    source: &FileSource,
    folder: &Path,
    progress: impl FnMut(u64, u64),
) -> Result<Exported, ExportError> {
    let note = source.checkpoint()?;
    copy(
        Origin::Plain(source),
        &note,
        folder,
        Options::default(),
        progress,
    )
}

/// Reads a file of the log.
type ReadTile<'a> = dyn Fn(&TilePath) -> Result<Vec<u8>, ExportError> + 'a;

/// How a directory is written.
#[derive(Debug, Clone, Copy, Default)]
pub struct Options {
    /// Whether new full entry bundles are stored in gzip format, which only Wattle reads in place.
    pub compresses: bool,
    /// Whether the files of the earlier export are left alone. Otherwise missing ones are fetched.
    pub skips_older: bool,
    /// Whether the earlier export's checkpoint is retained only if the voters have changed since.
    /// A directory that is extended at every seal would otherwise gain a file each time.
    pub replaces_checkpoint: bool,
}

/// Copies the log up to its last checkpoint, like [`export`].
///
/// # Errors
/// Any [`ExportError`].
pub fn export_with(
    client: &Client,
    folder: &Path,
    options: Options,
) -> Result<Exported, ExportError> {
    let note = fetch("checkpoint", client.checkpoint())?;
    export_at(client, &note, folder, options)
}

/// Like `export_with`, but up to a checkpoint that the caller has fetched.
///
/// # Errors
/// Any [`ExportError`].
pub fn export_at(
    client: &Client,
    note: &str,
    folder: &Path,
    options: Options,
) -> Result<Exported, ExportError> {
    copy(Origin::Node(client), note, folder, options, |_, _| {})
}

/// The files in which a directory can have a tile or bundle: plain, and then compressed.
fn stored(folder: &Path, path: &TilePath) -> impl Iterator<Item = PathBuf> {
    let names = [Some(path.to_string()), gzip::path_of(path)];
    names.into_iter().flatten().map(|name| folder.join(name))
}

/// The tiles and bundles of a log of `size` entries that a reader of the first `after` needs.
fn files_after(after: u64, size: u64) -> Vec<TilePath> {
    files_of(size)
        .filter(|path| !path.is_full() || path.leaves().end > after)
        .collect()
}

fn copy(
    origin: Origin<'_>,
    note: &str,
    folder: &Path,
    options: Options,
    mut progress: impl FnMut(u64, u64),
) -> Result<Exported, ExportError> {
    let read = |path: &TilePath| origin.tile(path);
    let earlier = earlier::find(folder, &parse(note)?, &read)?;
    let previous = earlier.as_ref().map_or(0, |(_, size)| *size);
    // A lagging node never shortens an export.
    let note = match &earlier {
        Some((kept, size)) if *size > parse(note)?.size() => kept,
        _ => note,
    };
    let checkpoint = parse(note)?;
    let after = if options.skips_older { previous } else { 0 };
    let files = files_after(after, checkpoint.size());
    let total = files.len() as u64 + 1;
    let mut bytes = note.len() as u64;
    let mut transferred = 0;
    let local = FileSource::Folder(folder.to_owned());
    let either = |path: &TilePath| local.tile(path).or_else(|_| read(path));
    let mut scan = older::Scan::new(previous, checkpoint.size(), &either);
    scan.look_back(&|path| local.tile(path));
    for (done, path) in files.iter().enumerate() {
        progress(done as u64, total);
        let is_new = path.leaves().end > previous;
        // Beyond an earlier export, an interrupted run may have left files of a discarded branch.
        let is_settled = !is_new || earlier.is_none() && path.is_full();
        let existing = stored(folder, path).find_map(|file| fs::metadata(file).ok());
        if let Some(file) = existing.as_ref().filter(|_| is_settled) {
            bytes += file.len();
            if is_new {
                scan.file(path, &local.tile(path).unwrap_or_default());
            }
            continue;
        }
        let content = read(path)?;
        earlier::check_widened(folder, previous, path, &content)?;
        if is_new {
            scan.file(path, &content);
        }
        transferred += content.len() as u64;
        if existing.is_some() && path.is_full() {
            earlier::remove(folder, [*path].into_iter());
        }
        let (name, content) = match gzip::path_of(path).filter(|_| options.compresses) {
            Some(name) => (name, gzip::compress(&content)),
            None => (path.to_string(), content),
        };
        write(&folder.join(name), &content)?;
        bytes += content.len() as u64;
    }
    let retains_earlier = !options.replaces_checkpoint || scan.has_new_voters();
    let notes = scan.copy(origin, &mut |path, note| write(&folder.join(path), note))?;
    if let Some((kept, size)) = earlier
        .as_ref()
        .filter(|(_, size)| retains_earlier && *size < checkpoint.size())
    {
        write(&folder.join(format!("checkpoints/{size}")), kept.as_bytes())?;
    }
    write(&folder.join("checkpoint"), note.as_bytes())?;
    earlier::remove(
        folder,
        partials_of(previous).filter(|path| !files.contains(path)),
    );
    progress(total, total);
    Ok(Exported {
        checkpoint,
        files: total + notes,
        bytes,
        previous,
        transferred,
    })
}

/// Retries during an outage, so that a long export survives node restarts.
fn retry_during_outage<T>(ask: impl Fn() -> Result<T, ClientError>) -> Result<T, ClientError> {
    let start = Instant::now();
    loop {
        match ask() {
            Err(error) if error.is_outage() && start.elapsed() < RETRY_PERIOD => {
                std::thread::sleep(PAUSE);
            }
            result => return result,
        }
    }
}

fn fetch<T>(path: &str, result: Result<T, ClientError>) -> Result<T, ExportError> {
    result.map_err(|source| ExportError::Fetch {
        path: path.to_owned(),
        source,
    })
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), ExportError> {
    let failed = |source| ExportError::Write {
        path: path.to_owned(),
        source,
    };
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent).map_err(failed)?;
    }
    durable::replace(path, bytes).map_err(failed)
}

fn parse(note: &str) -> Result<Checkpoint, ExportError> {
    let failed = |reason: String| ExportError::Checkpoint { reason };
    let note = Note::parse(note.as_bytes()).map_err(|error| failed(error.to_string()))?;
    Checkpoint::parse(note.text()).map_err(|error| failed(error.to_string()))
}
