//! `wattle pool`: automatic trading in the surplus pool.

pub(crate) mod args;
mod change;
mod show;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::settings::Settings;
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
