//! `wattle meter …`: replaces this process with `wattle-gateway`, which reads the devices. The CLI
//! therefore needs no serial or device protocol code.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::Command;

use tr::tr;
use wattle_words::language::{self, Language};

use crate::shared::terminal::failure::{Exit, Failure};

const PROGRAM: &str = "wattle-gateway";

pub(crate) fn run(arguments: &[OsString]) -> Failure {
    // A locale passes on `--lang` without changing the arguments.
    let locale = match language::current_language() {
        Language::English => "C.UTF-8",
        Language::Chinese => "zh_CN.UTF-8",
    };
    let mut command = Command::new(program());
    command.args(arguments).env("LC_ALL", locale);

    let error = wattle_client::system::replace_process(&mut command);
    let next = match error.kind() {
        ErrorKind::NotFound => {
            tr!(
                "install it in the same directory as wattle, or on PATH: cargo install --path \
                 node/gateway"
            )
        }
        _ => tr!("check the binary and its permissions"),
    };
    Failure::new(
        Exit::Failure,
        tr!("cannot start {PROGRAM}: {error}", PROGRAM, error),
        next,
    )
}

/// The gateway binary next to this one, or else the one on `PATH`.
fn program() -> PathBuf {
    let own = std::env::current_exe().ok();
    let beside = own.map(|own| own.with_file_name(PROGRAM));
    let is_there = beside.filter(|path| path.is_file());
    is_there.unwrap_or_else(|| PROGRAM.into())
}
