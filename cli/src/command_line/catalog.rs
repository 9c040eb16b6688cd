//! `wattle commands`: the usual commands of each role, and the spellings that others supersede.

use std::io::{self, Write};

use clap::Command;
use tr::tr;
use wattle_words::language::translated;

use super::help::{descendants, settings, successor, summary, tree};
use crate::client::failure::Failure;
use crate::client::output::Output;

const TENANT: &str = "\
    login, status, balance, usage, bill, statement, statement explain, open, \
    pool show, pool set, billing contract offer, billing contract accept, billing contract end, \
    billing contract list, buy, sell, orders, trades, prices, cancel, order change, \
    billing corrections, billing dispute, certificate list, \
    certificate transfer, certificate cancel, carbon own, efficiency report, \
    efficiency record, agent plan, agent run, key new, key rotate, \
    delegate add, outbox resend";
const OFFICE: &str = "\
    reading import, reading watch, metering read, metering demand, metering losses, \
    treasurer bill record, treasurer bill reverse, registrar lease price, billing status, \
    billing draft, billing approve, billing withdraw, billing bills, billing vouchers, \
    months, billing bank, treasurer deposit, treasurer withdraw, \
    treasurer credit, sign, treasurer deposits list, billing payment list, \
    billing payment correct, billing payment reverse, billing receivables, \
    billing closing, correct, billing note issue, billing note countersign, invite, \
    browser-key revoke";
const OPERATOR: &str = "\
    study, node init, park init, registrar start, registrar import, park list, doctor, \
    registrar participant, registrar point, registrar point-end, registrar key add, \
    registrar key revoke, registrar lease set, registrar lease list, \
    registrar tariff set, registrar calendar, \
    registrar month-close set, billing terms, metering install, metering amend, \
    metering list, registrar meter-replace, registrar meter-ratio, \
    registrar meter-assign, meter, node status, node register, node promote, \
    node remove, node certificate, node confirm-time, node finish-upgrade, backup, \
    recovery key, recovery replace, recovery plan, recovery finish";
const REGULATOR: &str = "\
    log export, verify, log verifier, log compare, log cut, log tables, log next-policy, \
    correct check, evidence verify, carbon report, carbon green, certificate match, \
    surveillance, what-if, region sync, region status, region publish";

/// Each role with its commands, in the order in which it needs them.
pub(super) fn roles() -> [(String, Vec<&'static str>); 4] {
    [
        (tr!("Tenant:"), TENANT),
        (tr!("Billing office:"), OFFICE),
        (tr!("Operator:"), OPERATOR),
        (tr!("Regulator:"), REGULATOR),
    ]
    .map(|(role, paths)| (role, paths.split(", ").collect()))
}

/// The JSON output always has every command.
pub(super) fn run(all: bool, output: &mut Output<'_>) -> Result<(), Failure> {
    let root = tree();
    let commands = descendants(&root);
    let paths: Vec<&String> = commands.iter().map(|(path, _)| path).collect();
    output.print(&paths, |writer| {
        write_commands(&commands, all, writer)?;
        write_options(&root, writer)
    })
}

/// One line per command, so that the output can be searched.
fn write_commands(
    commands: &[(String, &Command)],
    all: bool,
    writer: &mut dyn Write,
) -> io::Result<()> {
    let mut rest: Vec<_> = commands.iter().collect();
    for (role, paths) in roles() {
        writeln!(writer, "{role}")?;
        for path in paths {
            let index = rest.iter().position(|(other, _)| other == path);
            let (_, command) = rest.remove(index.expect("a test prints the list"));
            writeln!(writer, "{path:<30}  {}", summary(command))?;
        }
        writeln!(writer)?;
    }
    if !all {
        return writeln!(
            writer,
            "{}",
            tr!("Specialist and superseded commands: wattle commands --all")
        );
    }
    writeln!(writer, "{}", tr!("Specialist and superseded commands:"))?;
    rest.retain(|(_, it)| !it.is_subcommand_required_set());
    for (path, command) in rest {
        writeln!(
            writer,
            "{path:<30}  {}",
            successor(path).unwrap_or_else(|| summary(command))
        )?;
    }
    Ok(())
}

fn write_options(root: &Command, writer: &mut dyn Write) -> io::Result<()> {
    writeln!(writer, "\n{}", tr!("Global options"))?;
    for option in root.get_arguments() {
        let help = option.get_help().cloned().unwrap_or_default().to_string();
        writeln!(
            writer,
            "  {:<28}  {}",
            option.to_string(),
            translated(&help)
        )?;
    }
    writeln!(writer, "\n{}", settings())
}
