//! `wattle export`, `wattle verify` and `wattle log`: copy, verify and inspect the ledger.

pub(crate) mod args;
mod compare;
mod cut;
pub(crate) mod export;
mod policy;
mod tables;
mod tail;
mod verifier;
pub(crate) mod verify;
mod view;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::LogCommand;

pub(crate) fn run(
    command: &LogCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        LogCommand::Verifier { out } => verifier::run(out, output),
        LogCommand::Compare(args) => compare::run(args, settings, output),
        LogCommand::View(args) => view::run(args, settings, output),
        LogCommand::Tables(args) => tables::run(args, settings, output),
        LogCommand::Tail(args) => tail::run(args, settings, output),
        LogCommand::Cut(args) => cut::run(args, output),
        LogCommand::NextPolicy(args) => policy::next(args, settings, output),
        LogCommand::Policy { genesis, witnesses } => policy::run(genesis, witnesses, output),
    }
}
