//! Atomic and durable file and directory operations.

use crate::watchdog;
use rustix::io::Errno;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

/// The suffix for damaged files.
const SET_ASIDE: &str = ".damaged";

/// Makes the entries of a folder durable.
///
/// # Errors
/// Any I/O error. After a failed sync, the state on disk is unknown.
pub(crate) fn sync(folder: &Path) -> io::Result<()> {
    let _watched = watchdog::watch();
    File::open(folder)?.sync_all()
}

/// Free bytes on the directory's file system, if available.
pub(crate) fn free_bytes(folder: &Path) -> Option<u64> {
    let _watched = watchdog::watch();
    let space = rustix::fs::statvfs(folder).ok()?;
    Some(space.f_bavail.saturating_mul(space.f_frsize))
}

/// Durably creates a directory with owner-only access, and its parents. An existing directory is
/// left unchanged.
pub(crate) fn create_private(folder: &Path) -> io::Result<()> {
    create_with(folder, 0o700)
}

/// Durably creates a directory and its parents.
pub(crate) fn create(folder: &Path) -> io::Result<()> {
    create_with(folder, 0o777)
}

fn create_with(folder: &Path, mode: u32) -> io::Result<()> {
    let _watched = watchdog::watch();
    if folder.is_dir() {
        return Ok(());
    }
    let parent = folder
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty());
    if let Some(parent) = parent {
        create(parent)?;
    }
    match DirBuilder::new().mode(mode).create(folder) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    sync(parent.unwrap_or(Path::new(".")))
}

/// Writes or replaces a file: temporary, sync, rename, sync of the folder.
pub(crate) fn write_durably(path: &Path, bytes: &[u8]) -> io::Result<()> {
    stream_durably(path, &mut |file| file.write_all(bytes))
}

/// Writes a new file's content.
pub(crate) type Fill<'a> = dyn FnMut(&mut File) -> io::Result<()> + 'a;

/// Like [`write_durably`], for content that is too large to hold in memory.
pub(crate) fn stream_durably(path: &Path, fill: &mut Fill) -> io::Result<()> {
    write_by_rename(path, fill, true)
}

/// Writes or replaces a file atomically but without syncing. Use it only for files that are
/// recreated at startup.
pub(crate) fn write_whole(path: &Path, bytes: &[u8]) -> io::Result<()> {
    write_by_rename(path, &mut |file| file.write_all(bytes), false)
}

fn write_by_rename(path: &Path, fill: &mut Fill, durably: bool) -> io::Result<()> {
    let _watched = watchdog::watch();
    let parent = path
        .parent()
        .filter(|parent| !parent.as_os_str().is_empty());
    let parent = parent.unwrap_or(Path::new("."));
    create(parent)?;
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".tmp");
    let temporary = path.with_file_name(name);
    let mut file = File::create(&temporary)?;
    fill(&mut file)?;
    if durably {
        file.sync_all()?;
    }
    fs::rename(&temporary, path)?;
    if durably { sync(parent) } else { Ok(()) }
}

/// Reads a file that may be missing.
pub(crate) fn read_if_there(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let _watched = watchdog::watch();
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Whether a read error indicates damage reported by the disk or a checksumming file system.
/// Missing files, denied access and exhausted memory or descriptors do not count.
pub(crate) fn is_damage(error: &io::Error) -> bool {
    const OTHERS: [Errno; 7] = [
        Errno::NOENT,
        Errno::ACCESS,
        Errno::PERM,
        Errno::MFILE,
        Errno::NFILE,
        Errno::NOMEM,
        Errno::INTR,
    ];
    Errno::from_io_error(error).is_some_and(|errno| !OTHERS.contains(&errno))
}

/// Whether a file is missing, cut short, unreadable or wrong. A lack of descriptors or memory
/// passes.
pub(crate) fn is_lasting(error: &io::Error) -> bool {
    use io::ErrorKind::{InvalidData, InvalidInput, NotFound, PermissionDenied, UnexpectedEof};

    let is_of_content = matches!(error.kind(), InvalidData | InvalidInput | UnexpectedEof);
    is_of_content || matches!(error.kind(), NotFound | PermissionDenied) || is_damage(error)
}

/// Renames a damaged file, so that it can be inspected but is never used. A missing file is not an
/// error.
pub(crate) fn set_aside(path: &Path) -> io::Result<()> {
    let _watched = watchdog::watch();
    let mut aside = path.as_os_str().to_owned();
    aside.push(SET_ASIDE);
    match fs::rename(path, &aside) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
        Ok(()) => sync(path.parent().unwrap_or(Path::new("."))),
    }
}

/// Files of a folder whose names have an extension, in the order of their names.
pub(crate) fn with_extension(folder: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    let _watched = watchdog::watch();
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|found| found == extension) {
            paths.push(path);
        }
    }
    paths.sort();
    Ok(paths)
}
