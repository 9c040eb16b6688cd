//! Makes glibc return memory to the system.
//!
//! Drafts, snapshots and reads run on short-lived threads. By default each gets an arena that keeps
//! its peak, which doubles a node's resident memory. Without unsafe code, only the environment at
//! the start of a process can change that.

use std::os::unix::process::CommandExt as _;
use std::process::Command;

/// Fixed thresholds stop glibc from raising them to 32 MiB. They leave room for one meter's month,
/// so that a draft does not return and fault in the same pages for every meter.
const SETTINGS: [(&str, &str); 3] = [
    ("MALLOC_ARENA_MAX", "2"),
    ("MALLOC_MMAP_THRESHOLD_", "1048576"),
    ("MALLOC_TRIM_THRESHOLD_", "4194304"),
];

/// Executes this process again, with the same ID and arguments, and with the allocator's settings.
/// It returns if the environment has any of them, or if that fails. Call it first in `main`.
pub fn tune_allocator() {
    let is_set = SETTINGS
        .iter()
        .any(|(name, _)| std::env::var_os(name).is_some());
    let mut arguments = std::env::args_os();
    if cfg!(target_env = "gnu")
        && !is_set
        && let (Ok(program), Some(name)) = (std::env::current_exe(), arguments.next())
    {
        let _ = Command::new(program)
            .arg0(name)
            .args(arguments)
            .envs(SETTINGS)
            .exec();
    }
}
