//! `wattle reading …`: registers that a person has read, and files of them.

mod demand;
mod import;
mod meters;
mod profile;
mod remedy;
mod watch;

use super::typed_reading;
use crate::args::MeterReadingCommand;
use crate::failure::Failure;
use crate::output::Output;
use crate::park::Park;
use crate::settings::Settings;

pub(super) fn run(
    command: &MeterReadingCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        MeterReadingCommand::Submit(args) => {
            typed_reading::submit(args, &Park::open(settings)?, output)
        }
        MeterReadingCommand::Import(args) => import::run(args, &Park::open(settings)?, output),
        MeterReadingCommand::Watch(args) => watch::run(args, settings),
    }
}
