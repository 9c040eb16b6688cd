//! Windows, where a new file inherits the access rights of its directory.

use std::ffi::OsString;
use std::fs::{self, File, Metadata};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;
use std::time::{Duration, Instant};
use std::{env, io, panic, thread};

use tr::tr;

use super::Readers;

/// Whether a node or a gateway can run on this computer.
pub const CAN_RUN_NODES: bool = false;

/// Whether the shell replaces `*.csv` with the names of files.
pub const SHELL_EXPANDS_PATTERNS: bool = false;
const STACK_BYTES: usize = 8 << 20;

/// Creates a file that must not exist yet.
///
/// # Errors
/// `AlreadyExists`, or any other I/O error.
pub fn create_new(path: &Path, _: Readers) -> io::Result<File> {
    File::create_new(path)
}

pub(crate) fn create_private_directory(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)
}

/// Windows has no modes.
pub(crate) fn has_fixed_mode(_path: &Path) -> bool {
    false
}

/// Whether an existing file is in the user's profile, from which Windows keeps other users.
pub fn is_private(path: &Path) -> bool {
    let Ok(path) = path.canonicalize() else {
        return false;
    };
    ["USERPROFILE", "LOCALAPPDATA"]
        .into_iter()
        .filter_map(|name| fs::canonicalize(env::var_os(name)?).ok())
        .any(|profile| path.starts_with(profile))
}

/// Windows has no permission bits.
pub fn mode_of(_: &Metadata) -> Option<u32> {
    None
}

/// Windows does not number its users.
pub fn owner_of(_: &Metadata) -> Option<u32> {
    None
}

/// Windows does not show the numbers of its files.
pub fn inode_of(_: &Metadata) -> Option<u64> {
    None
}

/// A path's drive letter or network share.
pub fn disk_of(path: &Path) -> Option<impl Eq + use<>> {
    let path = path.canonicalize().ok()?;
    Some(path.components().next()?.as_os_str().to_owned())
}

/// Only checks that the directory exists. It cannot be opened as a file, and NTFS journals its
/// entries.
///
/// # Errors
/// If it does not exist.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    fs::metadata(path).map(drop)
}

/// Waits for the lock on a file in the directory, because Windows cannot lock a directory.
///
/// # Errors
/// Any I/O error.
pub fn lock_directory(path: &Path) -> io::Result<File> {
    let lock = File::create(path.join(".lock"))?;
    lock.lock()?;
    Ok(lock)
}

/// The part of the profile that does not roam, so that keys stay on this computer.
pub fn data_home(variable: impl Fn(&str) -> Option<OsString>) -> Option<PathBuf> {
    variable("LOCALAPPDATA").map(PathBuf::from)
}

/// Windows has no `sudo`.
pub fn sudo_data_home() -> Option<PathBuf> {
    None
}

/// Windows has no numbered users.
pub fn current_user() -> Option<u32> {
    None
}

/// Windows has no `sudo`.
pub fn sudo_user() -> Option<u32> {
    None
}

/// Makes the console interpret escape codes, and returns whether it does.
pub fn enable_escape_codes() -> bool {
    anstyle_query::windows::enable_ansi_colors() == Some(true)
}

/// Whether the program's window closes when it exits, as after a double click. In a shell's window,
/// the typed command has moved the cursor.
pub fn has_own_console() -> bool {
    let screen = winapi_util::console::screen_buffer_info(winapi_util::HandleRef::stdout());
    screen.is_ok_and(|it| it.cursor_position() == (0, 0))
}

/// Whether an error can mean that another program has the file open.
pub(crate) fn is_held(error: &io::Error) -> bool {
    const ACCESS_DENIED: i32 = 5;
    const SHARING_VIOLATION: i32 = 32;
    const LOCK_VIOLATION: i32 = 33;
    matches!(
        error.raw_os_error(),
        Some(ACCESS_DENIED | SHARING_VIOLATION | LOCK_VIOLATION)
    )
}

/// Runs a program's work on a stack of 8 MB. The main thread may have only one.
///
/// # Panics
/// If the work panics, or the system cannot start a thread.
pub fn with_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn_scoped(scope, work)
            .expect("a new process can start a thread")
            .join()
            .unwrap_or_else(|cause| panic::resume_unwind(cause))
    })
}

/// Windows treats no process differently for being the first.
pub fn exit_on_signals_as_init() {}

/// Windows cannot replace a process.
pub fn replace_process(_: &mut Command) -> io::Error {
    needs_linux()
}

/// A clock that is never stepped. Here it starts at the first call.
pub fn uptime_ms() -> u64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    u64::try_from(START.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// A program outlives the one that started it.
pub fn detach(_: &mut Command) {}

/// No node runs here, so there is none to stop.
///
/// # Errors
/// Always `Unsupported`.
pub fn terminate(_: u32) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Only `wattle setup` needs this, and it does not run here.
pub fn discard_typed_input() {}

pub(crate) fn connect_local(_: &Path, _: Duration) -> io::Result<File> {
    Err(needs_linux())
}

/// Windows has no root user.
///
/// # Errors
/// None.
pub fn copy_owner(_: &Path, _: &Path) -> io::Result<()> {
    Ok(())
}

/// Windows has no root user.
///
/// # Errors
/// None.
pub fn return_root_files(_: &Path, _: &[&str]) -> io::Result<()> {
    Ok(())
}

fn needs_linux() -> io::Error {
    io::Error::new(io::ErrorKind::Unsupported, tr!("this needs Linux"))
}
