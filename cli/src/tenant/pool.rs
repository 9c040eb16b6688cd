//! `wattle pool`: automatic trading in the surplus pool.

pub(crate) mod args;
mod change;
mod show;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::PoolCommand;

pub(crate) fn run(
    command: &PoolCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        PoolCommand::Show(args) => show::run(args, settings, output),
        PoolCommand::Set(args) => change::set(args, settings, output),
        PoolCommand::Schedule(args) => change::schedule(args, settings, output),
    }
}
