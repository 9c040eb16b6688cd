//! Linux and macOS.

use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, lchown};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::{SigSet, Signal, kill};
use nix::sys::termios::{FlushArg, tcflush};
use nix::time::{ClockId, clock_gettime};
use nix::unistd::{Pid, Uid, User, geteuid};

use super::Readers;

/// Whether a node or a gateway can run on this computer.
pub const CAN_RUN_NODES: bool = true;

/// Creates a file that must not exist yet.
///
/// # Errors
/// `AlreadyExists`, or any other I/O error.
pub fn create_new(path: &Path, readers: Readers) -> io::Result<File> {
    let mode = match readers {
        Readers::Owner => 0o600,
        Readers::Everyone => 0o644,
    };
    File::options()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path)
}

/// Whether the shell replaces `*.csv` with the names of files.
pub const SHELL_EXPANDS_PATTERNS: bool = true;

/// Whether the program's window closes when it exits.
pub fn has_own_console() -> bool {
    false
}

/// An open file can be renamed and deleted.
pub(crate) fn is_held(_: &io::Error) -> bool {
    false
}

pub(crate) fn create_private_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Whether other users are kept from an existing file. Most USB sticks ignore permissions.
pub fn is_private(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|it| super::shared_mode(&it).is_none())
}

/// Whether a file is on FAT, exFAT or NTFS, whose permissions are fixed when they are mounted.
#[cfg(target_os = "linux")]
pub(crate) fn has_fixed_mode(path: &Path) -> bool {
    // The last is FUSE, through which many desktops mount the others.
    const TYPES: [i128; 5] = [0x4d44, 0x2011_bab0, 0x5346_544e, 0x7366_746e, 0x6573_5546];

    let disk = nix::sys::statfs::statfs(path);
    disk.is_ok_and(|disk| TYPES.contains(&disk.filesystem_type().0.into()))
}

/// macOS shows the files of such disks as private.
#[cfg(not(target_os = "linux"))]
pub(crate) fn has_fixed_mode(_path: &Path) -> bool {
    false
}

/// A file's permission bits, where the system has them.
pub fn mode_of(metadata: &Metadata) -> Option<u32> {
    Some(metadata.mode() & 0o777)
}

/// The number of a file's owner, where the system has one.
pub fn owner_of(metadata: &Metadata) -> Option<u32> {
    Some(metadata.uid())
}

/// A file's number on its disk, where the system has one.
pub fn inode_of(metadata: &Metadata) -> Option<u64> {
    Some(metadata.ino())
}

/// A value that is equal for the paths of one disk.
pub fn disk_of(path: &Path) -> Option<impl Eq + use<>> {
    fs::metadata(path).ok().map(|it| it.dev())
}

/// Makes a directory's entries durable, unless its file system cannot, as with older SMB clients.
///
/// # Errors
/// Any other I/O error.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    let unsupported = [ErrorKind::InvalidInput, ErrorKind::Unsupported];
    match File::open(path)?.sync_all() {
        Err(error) if unsupported.contains(&error.kind()) => Ok(()),
        synced => synced,
    }
}

/// Waits for a directory's lock, which lasts until the returned file is dropped.
///
/// # Errors
/// Any I/O error.
pub fn lock_directory(path: &Path) -> io::Result<File> {
    let lock = File::open(path)?;
    lock.lock()?;
    Ok(lock)
}

/// The directory below which a user's programs keep their data, given the environment.
pub fn data_home(variable: impl Fn(&str) -> Option<OsString>) -> Option<PathBuf> {
    // The XDG base directory specification treats a relative path as unset.
    let chosen = variable("XDG_DATA_HOME").map(PathBuf::from);
    chosen
        .filter(|path| path.is_absolute())
        .or_else(|| Some(PathBuf::from(variable("HOME")?).join(".local/share")))
}

/// The number of the user who runs this process, where the system has one.
pub fn current_user() -> Option<u32> {
    Some(geteuid().as_raw())
}

/// Under `sudo`, the number of the user who typed the command.
pub fn sudo_user() -> Option<u32> {
    let id = std::env::var("SUDO_UID").ok()?.parse().ok()?;
    (geteuid().is_root() && id != 0).then_some(id)
}

/// Under `sudo`, the default [`data_home`] of the user who typed the command.
pub fn sudo_data_home() -> Option<PathBuf> {
    let home = User::from_uid(Uid::from_raw(sudo_user()?)).ok()??.dir;
    data_home(|name| (name == "HOME").then(|| home.clone().into()))
}

/// Makes the terminal interpret escape codes, and returns whether it does.
pub fn enable_escape_codes() -> bool {
    true
}

/// Runs a program's work on a stack of 8 MB, which the main thread already has here.
pub fn with_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    work()
}

/// Lets SIGTERM and SIGINT end a container's first process, for which the kernel discards every
/// signal that it does not wait for. It must be called before any thread starts.
pub fn exit_on_signals_as_init() {
    if std::process::id() != 1 || stop_signals().thread_block().is_err() {
        return;
    }
    std::thread::spawn(|| {
        if let Ok(signal) = stop_signals().wait() {
            // A shell reports this code for any other process that the signal ends.
            std::process::exit(128 + signal as i32);
        }
    });
}

fn stop_signals() -> SigSet {
    SigSet::from_iter([Signal::SIGTERM, Signal::SIGINT])
}

/// Replaces this process with another program, and returns only if that fails.
pub fn replace_process(command: &mut Command) -> io::Error {
    // The new program would inherit the signals that `exit_on_signals_as_init` has blocked.
    if let Err(error) = stop_signals().thread_unblock() {
        return error.into();
    }
    command.exec()
}

/// A clock that is never stepped, and keeps counting while the computer sleeps. Here it starts at
/// the boot.
///
/// # Panics
/// If the kernel lacks that clock, as Linux did before 2.6.39.
pub fn uptime_ms() -> u64 {
    #[cfg(target_os = "linux")]
    let clock = ClockId::CLOCK_BOOTTIME;
    #[cfg(not(target_os = "linux"))]
    let clock = ClockId::CLOCK_MONOTONIC;

    let uptime = Duration::from(clock_gettime(clock).expect("the kernel has this clock"));
    u64::try_from(uptime.as_millis()).unwrap_or(u64::MAX)
}

/// Keeps the terminal's signals from a program, so that it outlives this one.
pub fn detach(command: &mut Command) {
    command.process_group(0);
}

/// Asks a process to shut down, and resumes it if it is paused.
///
/// # Errors
/// If there is no such process, or it is another user's.
pub fn terminate(process: u32) -> io::Result<()> {
    // Zero would stand for this process's whole group.
    let id = i32::try_from(process).ok().filter(|it| *it > 0);
    let id = Pid::from_raw(id.ok_or(ErrorKind::InvalidInput)?);
    kill(id, Signal::SIGTERM)?;

    // It may have ended already.
    let _ = kill(id, Signal::SIGCONT);
    Ok(())
}

/// Discards what was typed at the terminal and not read yet, so that it answers no later question.
pub fn discard_typed_input() {
    // This fails only without a terminal.
    let _ = tcflush(io::stdin(), FlushArg::TCIFLUSH);
}

pub(crate) fn connect_local(socket: &Path, timeout: Duration) -> io::Result<UnixStream> {
    let stream = UnixStream::connect(socket)?;
    stream.set_read_timeout(Some(timeout))?;
    Ok(stream)
}

/// If this process is root's, gives a file to the owner of another.
///
/// # Errors
/// Any I/O error.
pub fn copy_owner(from: &Path, to: &Path) -> io::Result<()> {
    let owner = fs::metadata(from)?;
    if geteuid().is_root() {
        lchown(to, Some(owner.uid()), Some(owner.gid()))?;
    }
    Ok(())
}

/// If this process is root's, gives root's files in a directory to that directory's owner. The
/// `skipped` subdirectories are entered only if root owns them.
///
/// # Errors
/// If root cannot change an owner.
pub fn return_root_files(directory: &Path, skipped: &[&str]) -> io::Result<()> {
    let is_root = fs::metadata("/proc/self").is_ok_and(|own| own.uid() == 0);
    match fs::metadata(directory) {
        Ok(owner) if is_root && owner.uid() != 0 => chown_root_files(directory, &owner, skipped),
        _ => Ok(()),
    }
}

fn chown_root_files(directory: &Path, owner: &Metadata, skipped: &[&str]) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        // A running node replaces its files. Links are skipped, because they may point to another
        // user's file.
        let Ok(file) = entry.metadata() else { continue };
        let is_roots = file.uid() == 0 && (file.is_dir() || file.is_file() && file.nlink() == 1);

        if file.is_dir() && (is_roots || !skipped.iter().any(|name| entry.file_name() == *name)) {
            chown_root_files(&entry.path(), owner, skipped)?;
        }
        if is_roots {
            lchown(entry.path(), Some(owner.uid()), Some(owner.gid()))?;
        }
    }
    Ok(())
}
