//! `wattle meter …`: replaces this process with `wattle-gateway`, which reads the devices. The CLI
//! therefore needs no serial or device protocol code.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::process::Command;

use tr::tr;

use crate::shared::machines::gateway::{PROGRAM, locale, program};
use crate::shared::terminal::failure::{Exit, Failure};

pub(crate) fn run(arguments: &[OsString]) -> Failure {
    let mut command = Command::new(program());
    command.args(arguments).env("LC_ALL", locale());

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
