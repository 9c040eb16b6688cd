//! `wattle park`: founds a park, and lists its registrations.

pub(crate) mod args;
mod init;
mod list;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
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
