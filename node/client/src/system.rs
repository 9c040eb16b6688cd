//! Everything that `wattle` does differently on Linux, macOS and Windows.
//!
//! No other module of that program names an operating system's interface, which
//! `testnet/tests/tidy` checks. The node and the gateway need a Unix, and call it directly.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::Path;

#[cfg(unix)]
use unix as native;
#[cfg(windows)]
use windows as native;

pub use native::{
    CAN_RUN_NODES, SHELL_EXPANDS_PATTERNS, copy_owner, create_new, current_user, data_home, detach,
    discard_typed_input, disk_of, enable_escape_codes, exit_on_signals_as_init, has_own_console,
    inode_of, is_private, lock_directory, mode_of, owner_of, replace_process, return_root_files,
    sudo_data_home, sudo_user, sync_directory, terminate, uptime_ms, with_large_stack,
};
pub(crate) use native::{connect_local, create_private_directory, has_fixed_mode, is_held};

/// Who may read a new file. On Windows, it inherits the access rights of its directory instead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Readers {
    /// Only the user who creates it.
    Owner,
    /// Every user of the computer.
    Everyone,
}

/// Creates a file for its owner alone.
///
/// # Errors
/// `AlreadyExists`, or any other I/O error.
pub fn create_private(path: &Path) -> io::Result<File> {
    create_new(path, Readers::Owner)
}

/// A file's permission bits, if they give other users any access.
pub fn shared_mode(metadata: &fs::Metadata) -> Option<u32> {
    mode_of(metadata).filter(|mode| mode & 0o077 != 0)
}

/// Makes a file's creation or renaming durable.
///
/// # Errors
/// Those of [`sync_directory`].
pub fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty());
    sync_directory(parent.unwrap_or(Path::new(".")))
}

/// An environment variable. Outside Linux, `LANG` defaults to the user's display language.
pub fn variable(name: &str) -> Option<OsString> {
    let value = std::env::var_os(name);
    if value.is_none() && name == "LANG" && !cfg!(target_os = "linux") {
        return sys_locale::get_locale().map(OsString::from);
    }
    value
}

/// Opens an address in the user's browser, without waiting for it.
///
/// # Errors
/// If the system has no program for that.
pub fn open_browser(url: &str) -> io::Result<()> {
    open::that_detached(url)
}

/// The text that clears a terminal's current line.
pub fn line_eraser() -> String {
    if enable_escape_codes() {
        "\r\x1b[2K".to_owned()
    } else {
        format!("\r{:79}\r", "")
    }
}

/// A process's peak resident memory in bytes, which is known only on Linux.
pub fn peak_memory(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kibibytes = status.split_once("VmHWM:")?.1.split_whitespace().next()?;
    Some(kibibytes.parse::<u64>().ok()? * 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Linux answers `EINVAL` when a directory of `/proc` is synced.
    #[cfg(target_os = "linux")]
    #[test]
    fn directory_sync_succeeds_if_the_file_system_does_not_support_it() {
        assert!(File::open("/proc/self").unwrap().sync_all().is_err());
        sync_parent(Path::new("/proc/self/status")).unwrap();
        assert!(sync_parent(Path::new("/proc/self/missing/file")).is_err());
    }

    #[cfg(unix)]
    #[test]
    fn new_file_is_private_until_its_group_may_read_it() {
        use std::os::unix::fs::PermissionsExt as _;

        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("密钥.pem");
        create_private(&path).unwrap();
        assert!(is_private(&path));

        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
        assert!(!is_private(&path));
    }
}
