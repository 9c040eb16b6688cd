//! Atomic file writes that survive a power cut.

use crate::retrying;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use crate::system;

/// Creates a folder and any missing parents, accessible only to their owner.
///
/// # Errors
/// Any I/O error.
pub fn create_folder(path: &Path) -> io::Result<()> {
    system::create_private_directory(path)
}

/// Writes a file that must not exist yet, readable by its owner alone.
///
/// # Errors
/// `AlreadyExists` if the file exists, in which case it is unchanged.
pub fn create(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    // Unlike a rename, a link never replaces what is there.
    let linked = match fs::hard_link(&temporary, path) {
        // Most USB sticks have no hard links, and each system reports that differently.
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
            reserve_and_rename(&temporary, path)
        }
        linked => linked,
    };
    let _ = retrying::remove_file(&temporary);
    linked?;
    system::sync_parent(path)
}

/// Reserves `path` by creating it exclusively, then renames the temporary file over it.
fn reserve_and_rename(temporary: &Path, path: &Path) -> io::Result<()> {
    system::create_private(path)?;
    retrying::rename(temporary, path)
}

/// Writes or replaces a file by syncing a temporary file, renaming it and syncing the folder.
///
/// # Errors
/// Any I/O error. The file then has either its old or its new content in full.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = write_temporary(path, bytes)?;
    retrying::rename(&temporary, path)?;
    system::sync_parent(path)
}

/// Replaces a file by one line of text. It is written twice, so that damage is evident.
pub(crate) fn replace_line(path: &Path, line: &str) -> io::Result<()> {
    replace(path, format!("{line}\n{line}").as_bytes())
}

/// That line, unless the file is missing or damaged. Earlier versions wrote it once.
pub(crate) fn read_line(path: &Path) -> Option<String> {
    let text = retrying::read_to_string(path).ok()?;
    let mut lines = text.lines().map(str::trim);
    let first = lines.next()?;
    lines.all(|line| line == first).then(|| first.to_owned())
}

fn write_temporary(path: &Path, bytes: &[u8]) -> io::Result<PathBuf> {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(format!(".tmp-{}", std::process::id()));
    let temporary = path.with_file_name(name);
    let _ = retrying::remove_file(&temporary);
    let mut file = system::create_private(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(temporary)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_creation_without_hard_links_never_overwrites() {
        let folder = tempfile::tempdir().unwrap();
        let temporary = folder.path().join("new");
        let path = folder.path().join("key");
        fs::write(&temporary, "first").unwrap();
        reserve_and_rename(&temporary, &path).unwrap();
        fs::write(&temporary, "second").unwrap();
        let error = reserve_and_rename(&temporary, &path).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&path).unwrap(), "first");
    }
}
