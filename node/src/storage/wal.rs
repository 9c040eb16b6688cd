//! The write-ahead log: numbered records in preallocated files.
//!
//! Each record is one write and one `fdatasync`, which completes before the next write. A power cut
//! can therefore tear only the last record, which was never acknowledged and is discarded. Any
//! other invalid record is corruption, and stops the node.
//!
//! Files are zero-filled in advance, so that a sync need not update the file length and unwritten
//! space can be distinguished from corruption (`record`). Each file's first record starts with the
//! full state except for the entries, so that a file can be deleted as soon as none of its entries
//! is needed.

use super::StorageError;
use super::error::{corrupt, failed};
use super::record::{self, ReadOutcome, SECTOR};
use crate::folder;
use crate::watchdog;
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};

/// Length of a log's first file, so that a new node starts fast.
const FIRST_FILE_BYTES: u64 = 512 * 1024;
/// Length of the others. A record that is longer makes its file longer.
const FILE_BYTES: u64 = 8 * 1024 * 1024;
/// The file extension.
const EXTENSION: &str = "wal";

/// The files, and where the next record goes.
#[derive(Debug)]
pub(super) struct Wal {
    folder: PathBuf,
    /// Number of the next record.
    next: u64,
    current: Segment,
    /// The next write offset, and the end of the preallocated space.
    place: u64,
    end: u64,
    file: File,
    /// Files before it that still have entries, oldest first.
    older: VecDeque<Segment>,
    /// The next file, once this one is half full.
    prepared: Option<JoinHandle<io::Result<File>>>,
}

/// One file.
#[derive(Debug, Clone, Copy)]
struct Segment {
    number: u64,
    /// The highest index of an entry in it.
    last_entry: u64,
}

impl Wal {
    /// Makes a log without records.
    pub(super) fn create(folder: &Path) -> Result<Wal, StorageError> {
        let number = 1;
        let path = path(folder, number);
        let file = prepare(&path, FIRST_FILE_BYTES).map_err(|error| failed(&path, error))?;
        Ok(Wal {
            folder: folder.to_owned(),
            next: 1,
            current: Segment {
                number,
                last_entry: 0,
            },
            place: 0,
            end: FIRST_FILE_BYTES,
            file,
            older: VecDeque::new(),
            prepared: None,
        })
    }

    /// Replays the log. `take` receives the records in order, and returns the highest entry index
    /// in each. Returns `None` if there is no intact record.
    pub(super) fn open(
        folder: &Path,
        mut take: impl FnMut(&[u8]) -> Result<u64, String>,
    ) -> Result<Option<Wal>, StorageError> {
        let corrupt = |reason: String| corrupt(folder, &reason);
        let mut next = None;
        // Each file with its next write offset and its length, unless it ends in a torn record.
        let mut used = VecDeque::new();
        let mut unused = Vec::new();
        for (number, path) in files(folder).map_err(|error| failed(folder, error))? {
            let bytes = read_from_disk(&path).map_err(|error| failed(&path, error))?;
            // A file gets its name only after its full length is durable.
            let expected = if number == 1 {
                FIRST_FILE_BYTES
            } else {
                FILE_BYTES
            };
            if (bytes.len() as u64) < expected {
                let path = path.display();
                let found = bytes.len();
                return Err(corrupt(format!(
                    "{path} has {found} bytes, expected at least {expected}"
                )));
            }
            let mut segment = Segment {
                number,
                last_entry: 0,
            };
            let mut place = 0;
            let is_whole = loop {
                match record::read(&bytes, place) {
                    ReadOutcome::Record(record) => {
                        if let Some(expected) = next.filter(|next| *next != record.number) {
                            return Err(corrupt(format!(
                                "{} has record {}, expected {expected}",
                                path.display(),
                                record.number
                            )));
                        }
                        let highest = take(&record.payload).map_err(corrupt)?;
                        segment.last_entry = segment.last_entry.max(highest);
                        next = Some(record.number + 1);
                        place = record.end;
                    }
                    ReadOutcome::CutOff if record::is_unwritten(&bytes, place) => break true,
                    ReadOutcome::CutOff if !record::is_followed(&bytes, place) => break false,
                    ReadOutcome::CutOff | ReadOutcome::Changed => {
                        return Err(corrupt(format!(
                            "{} is corrupt at byte {place}",
                            path.display()
                        )));
                    }
                    ReadOutcome::OtherFormat(found) => {
                        let path = folder.to_owned();
                        return Err(StorageError::OtherFormat { path, found });
                    }
                }
            };
            if place > 0 {
                let rest = is_whole.then_some((place as u64, bytes.len() as u64));
                used.push_back((segment, rest));
            } else {
                unused.push(path);
            }
        }
        for path in unused {
            fs::remove_file(&path).map_err(|error| failed(&path, error))?;
        }
        let (Some((current, rest)), Some(next)) = (used.pop_back(), next) else {
            return Ok(None);
        };
        let path = path(folder, current.number);
        let file = File::options().write(true).open(&path);
        // Nothing may follow a torn record, so the next one goes to a new file.
        let (place, end) = rest.unwrap_or((u64::MAX, 0));
        Ok(Some(Wal {
            folder: folder.to_owned(),
            next,
            current,
            place,
            end,
            file: file.map_err(|error| failed(&path, error))?,
            older: used.into_iter().map(|(segment, _)| segment).collect(),
            prepared: None,
        }))
    }

    /// Writes and syncs a record. `all` supplies the state that starts a new file, and `last_entry`
    /// is the highest entry index in the payload.
    ///
    /// After an error the process must exit: the kernel may have dropped the unwritten pages, and a
    /// retry would falsely report success.
    pub(super) fn append(
        &mut self,
        payload: &[u8],
        last_entry: u64,
        all: impl FnOnce() -> Vec<u8>,
    ) -> Result<(), StorageError> {
        let _watched = watchdog::watch();
        let mut bytes = record::encode(self.next, payload);
        let is_first = self.place == 0;
        if !is_first && self.place.saturating_add(bytes.len() as u64) > self.end {
            self.begin_file()?;
        }
        if self.place == 0 {
            let mut whole = all();
            whole.extend(payload);
            bytes = record::encode(self.next, &whole);
        }
        let written = self.file.write_all_at(&bytes, self.place);
        written
            .and_then(|()| self.file.sync_data())
            .and_then(|()| self.check_linked())
            .map_err(|source| StorageError::Write {
                path: path(&self.folder, self.current.number),
                source,
            })?;
        self.next += 1;
        self.place += bytes.len() as u64;
        self.current.last_entry = self.current.last_entry.max(last_entry);
        if self.place > self.end / 2 && self.prepared.is_none() {
            let path = path(&self.folder, self.current.number + 1);
            let prepare = thread::Builder::new()
                .name("wal".to_owned())
                .spawn(move || prepare(&path, FILE_BYTES));
            self.prepared = Some(prepare.map_err(|error| failed(&self.folder, error))?);
        }
        Ok(())
    }

    /// Writes to a deleted file succeed, but would be lost at the next start.
    fn check_linked(&self) -> io::Result<()> {
        match self.file.metadata()?.nlink() {
            0 => fs::metadata(path(&self.folder, self.current.number)).map(drop),
            _ => Ok(()),
        }
    }

    /// Removes files with no entry beyond `index`. Each removal is synced before the next, so that
    /// a power cut leaves no gap between files.
    pub(super) fn forget(&mut self, index: u64) -> Result<(), StorageError> {
        let _watched = watchdog::watch();
        while let Some(oldest) = self.older.front().filter(|old| old.last_entry <= index) {
            let path = path(&self.folder, oldest.number);
            fs::remove_file(&path)
                .and_then(|()| folder::sync(&self.folder))
                .map_err(|error| failed(&path, error))?;
            self.older.pop_front();
        }
        Ok(())
    }

    fn begin_file(&mut self) -> Result<(), StorageError> {
        let number = self.current.number + 1;
        let path = path(&self.folder, number);
        let made = match self.prepared.take() {
            Some(thread) => thread.join().unwrap_or_else(|_| {
                Err(io::Error::other("the file preallocation thread panicked"))
            }),
            None => prepare(&path, FILE_BYTES),
        };
        self.file = made.map_err(|error| failed(&path, error))?;
        self.older.push_back(self.current);
        self.current = Segment {
            number,
            last_entry: 0,
        };
        (self.place, self.end) = (0, FILE_BYTES);
        Ok(())
    }
}

impl Drop for Wal {
    /// Waits for the thread that makes the next file: the log may be opened again at once.
    fn drop(&mut self) {
        if let Some(thread) = self.prepared.take() {
            drop(thread.join());
        }
    }
}

fn path(folder: &Path, number: u64) -> PathBuf {
    folder.join(format!("{number:010}.{EXTENSION}"))
}

/// The log's files in order. Incomplete ones have another extension.
fn files(folder: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let paths = folder::with_extension(folder, EXTENSION)?;
    let numbered = paths.into_iter().filter_map(|path| {
        let number = path.file_stem()?.to_str()?.parse().ok()?;
        Some((number, path))
    });
    Ok(numbered.collect())
}

/// Makes a file of zeros that a record can be written to without a change of its length.
fn prepare(path: &Path, bytes: u64) -> io::Result<File> {
    let _watched = watchdog::watch();
    let zeros = vec![0; 128 * SECTOR];
    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    for _ in 0..bytes / zeros.len() as u64 {
        file.write_all(&zeros)?;
    }
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    folder::sync(path.parent().unwrap_or(Path::new(".")))?;
    Ok(file)
}

/// Reads a file from the disk rather than the page cache, which after a failed sync may hold data
/// that never reached the disk.
fn read_from_disk(path: &Path) -> io::Result<Vec<u8>> {
    let _watched = watchdog::watch();
    let file = File::options().read(true).write(true).open(path)?;
    file.sync_data()?;
    // macOS, which runs only the demo, cannot drop a file from its cache.
    #[cfg(target_os = "linux")]
    rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;
    let mut bytes = Vec::new();
    io::Read::read_to_end(&mut &file, &mut bytes)?;
    Ok(bytes)
}
