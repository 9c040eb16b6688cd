//! `wattle park`: founds a park, and lists its registrations.

pub(crate) mod args;
mod init;
mod list;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::settings::Settings;
use args::ParkCommand;

pub(crate) fn run(
    command: &ParkCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        ParkCommand::Init(args) => init::run(args, settings, output),
        ParkCommand::List(args) => list::run(args, settings, output),
    }
}
