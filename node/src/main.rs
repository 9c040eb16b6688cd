//! `wattled`, the node of one building.

use std::process::ExitCode;

#[cfg(panic = "abort")]
compile_error!("wattled must unwind, or a bug in any page would stop the node");

const VERSION: &str = wattle_version::version!();

fn main() -> ExitCode {
    wattle_node::daemon::tune_allocator();
    wattle_node::daemon::main(VERSION, std::env::args_os())
}
