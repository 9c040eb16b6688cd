//! Runs the command group that a command line names.

use tr::tr;
use wattle_client::system;
use wattle_market::order::Side;

use super::{Command, catalog, steps};
use crate::office::metering::{self, reading};
use crate::office::{billing, browser_keys, invite, months, sign, treasurer};
use crate::operator::node::args::NodeCommand;
use crate::operator::node::{connect, reminders, setup};
use crate::operator::recovery;
use crate::operator::registrar::args::RegistrarCommand;
use crate::operator::{doctor, gateway, registrar};
use crate::operator::{node, park};
use crate::owner::study;
use crate::regulator::carbon;
use crate::regulator::log;
use crate::regulator::{checkpoint, evidence, region, surveillance, what_if, witness};
use crate::shared::client::park::Park;
use crate::shared::exports::backup;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::tenant::account::{balance, login, open, status};
use crate::tenant::market::{book, price_index, prices, trades};
use crate::tenant::order::args::OrderCommand;
use crate::tenant::pool;
use crate::tenant::{
    agent, bill, bundle, certificate, delegate, efficiency, key, order, outbox, receipt, statement,
    usage,
};

/// Runs a command, by default `status`.
pub(crate) fn run(
    command: Option<&Command>,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if !system::CAN_RUN_NODES && command.is_some_and(manages_this_machine) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("this command sets up a node or a gateway on this computer, which needs Linux"),
            tr!("run it on the building's Linux machine"),
        ));
    }

    match command.unwrap_or(&Command::Status) {
        Command::Status => status::run(settings, output),
        Command::Login(args) => login::run(args, settings, output),
        Command::Buy(args) => order::trade(Side::Buy, args, settings, output),
        Command::Sell(args) => order::trade(Side::Sell, args, settings, output),
        Command::Orders(args) => order::list(args, &Park::open(settings)?, output),
        Command::Cancel(args) => order::cancel(args, &Park::open(settings)?, output),
        Command::Commands { topic, all } => catalog::run(topic.as_deref(), *all, output),
        Command::Export(args) => log::export::run(args, settings, output),
        Command::Contract(command) => billing::run_contract(command, settings, output),
        Command::Study(args) => study::run(args, settings, output),
        Command::Setup(args) => setup::run(args, settings, steps::for_setup, output),
        Command::Park(command) => park::run(command, settings, output),
        Command::Doctor => doctor::run(reminders::for_doctor, settings, output),
        Command::Backup(args) => backup::run(args, settings, output),
        Command::Recovery(command) => recovery::run(command, settings, output),
        Command::Region(command) => region::run(command, settings, output),
        Command::Open { print } => open::run(*print, settings, output),
        Command::Invite(args) => invite::run(args, settings, output),
        Command::Node(command) => node::run(command, settings, output),
        Command::Registrar(command @ RegistrarCommand::Import(args))
            if !args.yes.is_given() && !args.dry_run && !output.is_json() =>
        {
            registrar::run(command, settings, output)?;
            connect::offer(settings)
        }
        Command::Registrar(command) => registrar::run(command, settings, output),
        Command::Treasurer(command) => treasurer::run(command, settings, output),
        Command::Key(command) => key::run(command, settings, output),
        Command::Order(OrderCommand::Change(args)) => {
            order::change(args, &Park::open(settings)?, output)
        }
        Command::Bundle(command) => bundle::run(command, settings, output),
        Command::BrowserKey(command) => browser_keys::run(command, settings, output),
        Command::Delegate(command) => delegate::run(command, settings, output),
        Command::Agent(command) => agent::run(command, settings, output),
        Command::Efficiency(command) => efficiency::run(command, settings, output),
        Command::Meter { arguments } => Err(gateway::run(arguments)),
        Command::Reading(command) => reading::run(command, settings, output),
        Command::Metering(command) => metering::run(command, settings, output),
        Command::Billing(command) => billing::run(command, settings, output),
        Command::Correct(command) => billing::correct::run(command, settings, output),
        Command::Sign(args) => sign::run(args, settings, steps::for_sign, output),
        Command::Book(args) => book::run(args, settings, output),
        Command::Trades(args) => trades::run(args, settings, output),
        Command::Statement(args) => statement::run(args, settings, output),
        Command::WhatIf(args) => what_if::run(args, settings, output),
        Command::Bill(args) => bill::run(args, settings, output),
        Command::Months(args) => months::run(args, settings, output),
        Command::Surveillance(args) => surveillance::run(args, settings, output),
        Command::Balance(args) => balance::run(args, settings, output),
        Command::Pool(command) => pool::run(command, settings, output),
        Command::Certificate(command) => certificate::run(command, settings, output),
        Command::Carbon(command) => carbon::run(command, settings, output),
        Command::PriceIndex(args) => price_index::run(args, settings, output),
        Command::Usage(args) => usage::run(args, settings, output),
        Command::Prices(args) => prices::run(args, settings, output),
        Command::Log(command) => log::run(command, settings, output),
        Command::Verify(args) => log::verify::run(args, settings, output),
        Command::Witness(command) => witness::run(command, settings, output),
        Command::Checkpoint(command) => checkpoint::run(command, settings, output),
        Command::Receipt(command) => receipt::run(command, settings, output),
        Command::Evidence(command) => evidence::run(command, settings, output),
        Command::Outbox(command) => outbox::run(command, settings, output),
    }
}

fn manages_this_machine(command: &Command) -> bool {
    matches!(
        command,
        Command::Meter { .. }
            | Command::Setup(_)
            | Command::Node(NodeCommand::Init(_) | NodeCommand::Join(_) | NodeCommand::Request(_))
    )
}

/// Sentences that reports have in JSON too, where they stay English.
#[cfg(test)]
pub(crate) fn sentences() -> Vec<&'static str> {
    use wattle_verdict::reports::{carbon, green, matched};
    let mut all = vec![
        carbon::SCOPE,
        carbon::LIMITS,
        what_if::UNKNOWN,
        matched::MEANING,
    ];
    all.extend(green::sentences());
    all
}
