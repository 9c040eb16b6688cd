//! The `wattle` binary. The code is in the library, because a library can compile in parallel with
//! its dependencies, whereas a binary waits for all of them.

use std::process::ExitCode;

const VERSION: &str = wattle_version::version!();

/// Verification decodes entries on one thread and frees them on another, which is slow with glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    wattle_cli::main(VERSION)
}
