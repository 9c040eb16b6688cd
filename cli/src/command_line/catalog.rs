//! `wattle commands`: the usual commands by topic, and on request all the others.

use std::io::{self, Write};

use clap::Command;
use tr::tr;
use wattle_words::language::translated;
use wattle_words::terminal::paragraph;

use super::help::{descendants, settings, summary, tree};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The topic that lists global options instead of commands.
const OPTIONS: &str = "options";

/// The commands for one kind of work, in the order in which it needs them.
pub(super) struct Topic {
    name: &'static str,
    title: fn() -> String,
    paths: &'static str,
}

pub(super) const TOPICS: [Topic; 14] = [
    Topic {
        name: "account",
        title: || tr!("Sign in, and see your usage and bills"),
        paths: "key new, login, status, balance, usage, bill, statement, statement explain, open, \
                billing corrections, billing dispute, key rotate, outbox resend",
    },
    Topic {
        name: "trading",
        title: || tr!("Trade through the pool, contracts and orders"),
        paths: "pool show, pool set, trades, contract offer, contract accept, contract end, \
                contract list, book, buy, sell, orders, prices, cancel, order change, \
                delegate add",
    },
    Topic {
        name: "energy",
        title: || tr!("Appraise solar, find waste and run a battery"),
        paths: "study, efficiency report, efficiency record, efficiency test, agent plan, \
                agent run",
    },
    Topic {
        name: "carbon",
        title: || tr!("Report emissions, and manage certificates"),
        paths: "carbon own, carbon report, carbon green, certificate list, certificate transfer, \
                certificate cancel, certificate match",
    },
    Topic {
        name: "tenants",
        title: || tr!("Register tenants, and invite their phones"),
        paths: "registrar import, park list, registrar participant, registrar point, \
                registrar point-end, registrar plant, registrar plant-set, registrar key add, \
                registrar key revoke, invite, browser-key revoke",
    },
    Topic {
        name: "prices",
        title: || tr!("Set tariffs, leases and fees"),
        paths: "registrar tariff set, registrar calendar, registrar lease set, \
                registrar lease list, registrar lease price, registrar month-close set, \
                registrar terms set, registrar grid set, billing terms, billing share",
    },
    Topic {
        name: "meters",
        title: || tr!("Install, read and replace meters"),
        paths: "reading import, reading watch, metering read, metering demand, metering losses, \
                metering install, metering adopt, metering amend, metering list, \
                registrar meter-replace, registrar meter-ratio, registrar meter-assign, meter",
    },
    Topic {
        name: "billing",
        title: || tr!("Close a month, and issue its bills"),
        paths: "billing status, billing sheet, treasurer bill record, treasurer bill reverse, \
                billing draft, billing approve, billing withdraw, billing bills, \
                billing vouchers, months, billing closing, billing notice, sign",
    },
    Topic {
        name: "payments",
        title: || tr!("Record payments and payouts"),
        paths: "billing bank, treasurer deposit, treasurer withdraw, treasurer credit, \
                treasurer deposits list, billing payment list, billing payment correct, \
                billing payment reverse, billing receivables, billing payment-code",
    },
    Topic {
        name: "corrections",
        title: || tr!("Correct a wrong reading, price or bill"),
        paths: "correct, billing note issue, sign",
    },
    Topic {
        name: "nodes",
        title: || tr!("Set up a park, and run its nodes"),
        paths: "setup, park init, node join, node init, registrar start, doctor, node status, \
                node register, node promote, node remove, node certificate, node confirm-time, \
                node finish-upgrade",
    },
    Topic {
        name: "recovery",
        title: || tr!("Back up and restore a park"),
        paths: "backup, recovery key, recovery replace, recovery plan, recovery finish",
    },
    Topic {
        name: "audit",
        title: || tr!("Export, verify and examine a ledger"),
        paths: "export, verify, log verifier, log compare, log cut, log tables, log tail, \
                log next-policy, \
                correct check, evidence verify, surveillance, what-if",
    },
    Topic {
        name: "district",
        title: || tr!("Monitor many parks"),
        paths: "region sync, region status, region publish",
    },
];

impl Topic {
    pub(super) fn paths(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.paths.split(", ")
    }
}

pub(super) fn topic_names() -> impl Iterator<Item = &'static str> {
    TOPICS.iter().map(|topic| topic.name).chain([OPTIONS])
}

/// The JSON output always has every command.
pub(super) fn run(topic: Option<&str>, all: bool, output: &mut Output<'_>) -> Result<(), Failure> {
    let root = tree();
    let commands = descendants(&root);
    let paths: Vec<&String> = commands.iter().map(|(path, _)| path).collect();
    let chosen = TOPICS.iter().find(|it| Some(it.name) == topic);
    output.print(&paths, |writer| match (chosen, topic) {
        (Some(topic), _) => write_topic(topic, &commands, writer),
        (None, Some(_)) => write_options(&root, writer),
        (None, None) if all => {
            write_all(&commands, writer)?;
            write_options(&root, writer)
        }
        (None, None) => write_topics(writer),
    })
}

fn write_topics(writer: &mut dyn Write) -> io::Result<()> {
    writeln!(
        writer,
        "{}",
        tr!("To list a topic's commands, run: wattle commands TOPIC")
    )?;
    for topic in &TOPICS {
        writeln!(writer, "  {:<13}{}", topic.name, (topic.title)())?;
    }
    writeln!(
        writer,
        "  {OPTIONS:<13}{}",
        tr!("Look up global options, settings and exit codes")
    )?;
    writeln!(
        writer,
        "{}",
        tr!("Specialist commands: wattle commands --all")
    )
}

/// One line per command, so that the output can be searched.
fn write_topic(
    topic: &Topic,
    commands: &[(String, &Command)],
    writer: &mut dyn Write,
) -> io::Result<()> {
    writeln!(writer, "{}", (topic.title)())?;
    let width = topic.paths().map(str::len).max().unwrap_or(0);
    for path in topic.paths() {
        let found = commands.iter().find(|(other, _)| other == path);
        let (_, command) = found.expect("a test prints the list");
        writeln!(writer, "{path:<width$}  {}", summary(command))?;
    }
    Ok(())
}

fn write_all(commands: &[(String, &Command)], writer: &mut dyn Write) -> io::Result<()> {
    for topic in &TOPICS {
        write_topic(topic, commands, writer)?;
        writeln!(writer)?;
    }
    writeln!(writer, "{}", tr!("Specialist commands:"))?;
    let is_listed = |path: &str| TOPICS.iter().flat_map(Topic::paths).any(|it| it == path);
    for (path, command) in commands {
        if !is_listed(path) && !command.is_subcommand_required_set() {
            writeln!(writer, "{path:<30}  {}", summary(command))?;
        }
    }
    writeln!(writer)
}

fn write_options(root: &Command, writer: &mut dyn Write) -> io::Result<()> {
    writeln!(writer, "{}", tr!("Global options"))?;
    for option in root.get_arguments() {
        let help = option.get_help().cloned().unwrap_or_default().to_string();
        writeln!(writer, "  {option}")?;
        paragraph(writer, &format!("      {}", translated(&help)))?;
    }
    writeln!(writer)?;
    paragraph(writer, &settings())
}
