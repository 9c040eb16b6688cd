//! Makes glibc return memory to the system.
//!
//! Drafts, snapshots and reads run on short-lived threads. By default each gets an arena that keeps
//! its peak, which doubles a node's resident memory. Without unsafe code, only the environment at
//! the start of a process can change that.

use std::os::unix::process::CommandExt as _;
use std::process::Command;

/// A fixed threshold also stops glibc from raising it to 32 MiB.
const SETTINGS: [(&str, &str); 2] = [
    ("MALLOC_ARENA_MAX", "2"),
    ("MALLOC_MMAP_THRESHOLD_", "262144"),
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
