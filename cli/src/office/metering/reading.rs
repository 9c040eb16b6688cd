//! `wattle reading …`: imports meter readings from files.

pub(crate) mod args;
mod demand;
mod differences;
mod import;
mod meters;
mod profile;
mod remedy;
mod watch;

use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::MeterReadingCommand;

pub(crate) fn run(
    command: &MeterReadingCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        MeterReadingCommand::Import(args) => import::run(args, &Park::open(settings)?, output),
        MeterReadingCommand::Watch(args) => watch::run(args, settings),
    }
}
