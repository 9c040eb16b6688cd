//! Atomic file writes that survive a power cut.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

/// Creates a folder and any missing parents, accessible only to their owner.
///
/// # Errors
/// Any I/O error.
pub fn create_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Writes a file that must not exist yet, readable by its owner alone.
///
/// # Errors
/// `AlreadyExists` if the file exists, in which case it is unchanged.
pub fn create(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    // Unlike a rename, a link never replaces what is there.
    let linked = match fs::hard_link(&temporary, path) {
        Err(error) if has_no_links(&error) => reserve_and_rename(&temporary, path),
        linked => linked,
    };
    let _ = fs::remove_file(&temporary);
    linked?;
    sync_folder_of(path)
}

/// Whether the error suggests a file system without hard links, as on most USB sticks.
fn has_no_links(error: &io::Error) -> bool {
    let kinds = [io::ErrorKind::PermissionDenied, io::ErrorKind::Unsupported];
    kinds.contains(&error.kind())
}

/// Reserves `path` by creating it exclusively, then renames the temporary file over it.
fn reserve_and_rename(temporary: &Path, path: &Path) -> io::Result<()> {
    let mut options = OpenOptions::new();
    options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?;
    fs::rename(temporary, path)
}

/// Writes or replaces a file by syncing a temporary file, renaming it and syncing the folder.
///
/// # Errors
/// Any I/O error. The file then has either its old or its new content in full.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    fs::rename(&temporary, path)?;
    sync_folder_of(path)
}

fn write_temporary(path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".tmp-{}", std::process::id()));
    let temporary = path.with_file_name(name);
    let _ = fs::remove_file(&temporary);
    let mut options = OpenOptions::new();
    let mut file = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(temporary)
}

fn sync_folder_of(path: &Path) -> io::Result<()> {
    let folder = path
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty());
    match File::open(folder.unwrap_or(Path::new(".")))?.sync_all() {
        Err(error) if cannot_sync_folders(&error) => Ok(()),
        synced => synced,
    }
}

/// Whether the file system has no such operation, as with older SMB clients.
fn cannot_sync_folders(error: &io::Error) -> bool {
    [io::ErrorKind::InvalidInput, io::ErrorKind::Unsupported].contains(&error.kind())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Linux answers `EINVAL` when a directory of `/proc` is synced.
    #[cfg(target_os = "linux")]
    #[test]
    fn directory_sync_succeeds_if_the_file_system_does_not_support_it() {
        assert!(File::open("/proc/self").unwrap().sync_all().is_err());
        sync_folder_of(Path::new("/proc/self/status")).unwrap();
        assert!(sync_folder_of(Path::new("/proc/self/missing/file")).is_err());
    }

    #[test]
    fn file_creation_without_hard_links_never_overwrites() {
        let folder = tempfile::tempdir().unwrap();
        let (temporary, path) = (folder.path().join("new"), folder.path().join("key"));
        fs::write(&temporary, "first").unwrap();
        reserve_and_rename(&temporary, &path).unwrap();
        fs::write(&temporary, "second").unwrap();
        let error = reserve_and_rename(&temporary, &path).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&path).unwrap(), "first");
    }
}
