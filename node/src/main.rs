//! `wattled`, the node of one building.

use std::process::ExitCode;

const VERSION: &str = wattle_version::version!();

fn main() -> ExitCode {
    wattle_node::daemon::tune_allocator();
    wattle_node::daemon::main(VERSION, std::env::args_os())
}
