//! One file per command; each prints its result and leaves errors to the caller.

mod agent;
mod backup;
mod balance;
mod billing;
mod book;
mod browser_keys;
mod bundle;
mod carbon;
mod certificate;
mod checkpoint;
mod days;
mod delegate;
mod deposits;
mod doctor;
mod documents;
mod efficiency;
mod evidence;
mod green;
mod identifiers;
mod invite;
mod invoice;
mod key;
mod log_compare;
mod log_cut;
mod log_export;
mod log_policy;
mod log_tables;
mod log_verifier;
pub(crate) mod log_verify;
mod log_view;
mod login;
mod meter;
mod metering;
mod months;
mod node_certificate;
mod node_init;
mod node_members;
mod node_request;
mod node_status;
mod node_time;
mod open;
mod order;
mod outbox;
mod overview;
mod park_init;
mod park_list;
mod pool;
mod pool_schedule;
mod pool_show;
mod price_index;
mod prices;
mod reading;
mod receipt;
mod recovery;
mod region;
mod registrar;
mod registrar_capacity;
mod registrar_import;
mod registrar_rules;
mod registrar_spot;
mod registrar_start;
mod statement;
mod surveillance;
mod trades;
mod transfer;
mod treasurer;
mod treasurer_month;
mod typed_reading;
mod what_if;
mod witness;

use crate::args::{Command, LogCommand, NodeCommand, ParkCommand, PoolCommand, help};
use crate::failure::Failure;
use crate::output::Output;
use crate::park::Park;
use crate::settings::Settings;
use wattle_formats::nodes::NodeStanding;
use wattle_market::order::Side;

/// Runs a command, by default `status`.
pub(crate) fn run(
    command: Option<&Command>,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command.unwrap_or(&Command::Status) {
        Command::Status => overview::run(settings, output),
        Command::Login { addresses } => login::run(addresses, settings, output),
        Command::Buy(args) => order::trade(Side::Buy, args, settings, output),
        Command::Sell(args) => order::trade(Side::Sell, args, settings, output),
        Command::Orders(args) => order::list(args, &Park::open(settings)?, output),
        Command::Cancel(args) => order::cancel(args, &Park::open(settings)?, output),
        Command::Commands => list(output),
        Command::Park(ParkCommand::Init(args)) => park_init::run(args, settings, output),
        Command::Doctor => doctor::run(settings, output),
        Command::Backup(args) => backup::run(&args.out, settings, output),
        Command::Recovery(command) => recovery::run(command, settings, output),
        Command::Region(command) => region::run(command, settings, output),
        Command::Open { print } => open::run(*print, settings, output),
        Command::Invite(args) => invite::run(args, settings, output),
        Command::Node(command) => node(command, settings, output),
        Command::Park(ParkCommand::List(args)) => park_list::run(args, settings, output),
        Command::Registrar(command) => registrar::run(command, settings, output),
        Command::Treasurer(command) => treasurer::run(command, settings, output),
        Command::Key(command) => key::run(command, settings, output),
        Command::Order(command) => order::run(command, settings, output),
        Command::Bundle(command) => bundle::run(command, settings, output),
        Command::BrowserKey(command) => browser_keys::run(command, settings, output),
        Command::Delegate(command) => delegate::run(command, settings, output),
        Command::Agent(command) => agent::run(command, settings, output),
        Command::Efficiency(command) => efficiency::run(command, settings, output),
        Command::Meter { arguments } => Err(meter::run(arguments)),
        Command::Reading(command) => reading::run(command, settings, output),
        Command::Metering(command) => metering::run(command, settings, output),
        Command::Billing(command) => billing::run(command, settings, output),
        Command::Book(args) => book::run(args, settings, output),
        Command::Trades(args) => trades::run(args, settings, output),
        Command::Statement(args) => statement::run(args, settings, output),
        Command::WhatIf(args) => what_if::run(args, output),
        Command::Bill(args) | Command::Invoice(args) => invoice::run(args, settings, output),
        Command::Months => months::run(settings, output),
        Command::Surveillance(args) => surveillance::run(args, output),
        Command::Balance(args) => balance::run(args, settings, output),
        Command::Pool(PoolCommand::Show(args)) => pool_show::run(args, settings, output),
        Command::Pool(PoolCommand::Set(args)) => pool::run(args, settings, output),
        Command::Pool(PoolCommand::Schedule(args)) => pool_schedule::run(args, settings, output),
        Command::Certificate(command) => certificate::run(command, settings, output),
        Command::Carbon(command) => carbon::run(command, settings, output),
        Command::PriceIndex(args) => price_index::run(args, settings, output),
        Command::Usage(args) | Command::Days(args) => days::run(args, settings, output),
        Command::Prices(args) => prices::run(args, settings, output),
        Command::Log(LogCommand::Export {
            out,
            from,
            witnessed,
            since,
        }) => log_export::run(
            (out, since.as_deref()),
            from.as_deref(),
            *witnessed,
            settings,
            output,
        ),
        Command::Log(LogCommand::Verifier { out }) => log_verifier::run(out, output),
        Command::Verify(args) | Command::Log(LogCommand::Verify(args)) => {
            log_verify::run(args, output)
        }
        Command::Log(LogCommand::Compare(args)) => log_compare::run(args, settings, output),
        Command::Log(LogCommand::View(args)) => log_view::run(args, output),
        Command::Log(LogCommand::Tables(args)) => log_tables::run(args, output),
        Command::Log(LogCommand::Cut(args)) => log_cut::run(args, output),
        Command::Log(LogCommand::NextPolicy(args)) => log_policy::next(args, output),
        Command::Log(LogCommand::Policy { genesis, witnesses }) => {
            log_policy::run(genesis, witnesses, output)
        }
        Command::Witness(command) => witness::run(command, settings, output),
        Command::Checkpoint(command) => checkpoint::run(command, settings, output),
        Command::Receipt(command) => receipt::run(command, settings, output),
        Command::Evidence(command) => evidence::run(command, settings, output),
        Command::Outbox(command) => outbox::run(command, settings, output),
    }
}

fn node(
    command: &NodeCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        NodeCommand::Init(args) => node_init::run(args, settings, output),
        NodeCommand::Status => node_status::run(settings, output),
        NodeCommand::ConfirmTime(args) => node_time::run(args, settings, output),
        NodeCommand::Register(args) => node_members::register(args, settings, output),
        NodeCommand::Request(args) => node_request::run(args, settings, output),
        NodeCommand::Certificate(args) => node_certificate::run(args, settings, output),
        NodeCommand::FinishUpgrade => node_members::finish_upgrade(settings, output),
        NodeCommand::Promote(args) => {
            node_members::set(args, NodeStanding::Voter, settings, output)
        }
        NodeCommand::Demote(args) => {
            node_members::set(args, NodeStanding::Learner, settings, output)
        }
        NodeCommand::Remove(args) => {
            node_members::set(args, NodeStanding::Removed, settings, output)
        }
    }
}

fn list(output: &mut Output<'_>) -> Result<(), Failure> {
    let root = help::tree();
    let commands = help::descendants(&root);
    let paths: Vec<&String> = commands.iter().map(|(path, _)| path).collect();
    output.print(&paths, |writer| help::write_all(&root, writer))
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
