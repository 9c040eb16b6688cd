//! The program that runs a test park's nodes.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::wording;

pub fn wattled(config: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_wattled"));
    command
        .args(["run", "--config"])
        .arg(config)
        .env("WATTLE_LOG", "info,libp2p=warn");
    command.stdin(Stdio::null()).stdout(Stdio::null());
    command
}

/// Compares the error that ended a node with its snapshot, without the log before it.
#[track_caller]
pub fn check_fatal(stderr: &str, values: &str) {
    let (_, error) = stderr.rsplit_once("wattled: ").expect(stderr);
    wording::check_with(error, values);
}
