//! `wattle node`: sets up, inspects, adds and removes nodes.

pub(crate) mod args;
mod certificate;
pub(crate) mod connect;
mod devices;
mod init;
mod join;
mod members;
mod next_step;
pub(crate) mod reminders;
mod request;
pub(crate) mod setup;
mod status;
mod time;

use wattle_formats::nodes::NodeStanding;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::NodeCommand;

pub(crate) fn run(
    command: &NodeCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        NodeCommand::Init(args) => init::run(args, settings, output),
        NodeCommand::Join(args) => join::run(args, settings, output),
        NodeCommand::Status => status::run(settings, output),
        NodeCommand::ConfirmTime(args) => time::run(args, settings, output),
        NodeCommand::Register(args) => members::register(args, settings, output),
        NodeCommand::Request(args) => request::run(args, settings, output),
        NodeCommand::Certificate(args) => certificate::run(args, settings, output),
        NodeCommand::FinishUpgrade(consent) => members::finish_upgrade(*consent, settings, output),
        NodeCommand::Promote(args) => members::set(args, NodeStanding::Voter, settings, output),
        NodeCommand::Demote(args) => members::set(args, NodeStanding::Learner, settings, output),
        NodeCommand::Remove { node, yes } => members::remove(node, *yes, settings, output),
    }
}
