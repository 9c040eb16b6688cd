//! The program `wattle`. Everything stands in the library, which is compiled while other packages
//! still are: a program waits for all of them.

use std::process::ExitCode;

const VERSION: &str = wattle_version::version!();

/// A verification frees entries on another thread than it decodes them on, which glibc does slowly.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    wattle_cli::main(VERSION)
}
