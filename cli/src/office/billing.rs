//! `wattle billing`: the office's month-end work, and tenants' contracts and disputes.

pub(crate) mod args;
mod compare;
mod contract;
pub(crate) mod correct;
mod documents;
mod draft;
pub(crate) mod note;
mod notice;
mod payment_code;
mod sharing;
mod sheet;
mod terms;

use tr::tr;
use wattle_client::api::Registry;
use wattle_office::plan::dispute;
use wattle_reports::checks::billing::{stage, tasks};
use wattle_reports::labels::extent_text;
use wattle_verdict::corrections;
use wattle_words::document::{Block, Document};

use crate::shared::changes::billing_rules::{reader, rules};
use crate::shared::client::park::{Park, TENANT_KEY, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, PageFormat};
use args::{BillingCommand, ContractCommand};

pub(crate) fn run(
    command: &BillingCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let online = |run: &mut dyn FnMut(&Park<'_>, &Registry) -> Result<(), Failure>| {
        let park = Park::open(settings)?;
        let registry = park.registry()?;
        rules(&registry)?;
        run(&park, &registry)
    };
    match command {
        BillingCommand::Status => online(&mut |park, registry| status(park, registry, output)),
        BillingCommand::Sheet(args) => sheet::run(args, settings, output),
        BillingCommand::Draft(args) => match args.export.as_ref().zip(args.policy.as_ref()) {
            Some((export, policy)) => draft::offline(args, export, policy, settings, output),
            None => online(&mut |park, registry| draft::show(args, park, registry, output)),
        },
        BillingCommand::Approve {
            month,
            reasons,
            consent,
        } => online(&mut |park, _| draft::approve(*month, reasons, *consent, park, output)),
        BillingCommand::Withdraw { month } => {
            online(&mut |park, _| draft::withdraw(*month, park, output))
        }
        BillingCommand::Documents(command) => documents::run(command, settings, output),
        BillingCommand::Closing { who, format, yes } => {
            online(&mut |park, registry| draft::closing(who, *format, *yes, park, registry, output))
        }
        BillingCommand::Note(command) => {
            online(&mut |park, registry| note::run(command, park, registry, output))
        }
        BillingCommand::Corrections(who) => online(&mut |park, _| history(who, park, output)),
        BillingCommand::Dispute {
            month,
            note,
            answer,
            reason,
        } => online(&mut |park, _| {
            let (key, mut plan) = match (*month, *answer) {
                (Some(month), _) => (park.key(TENANT_KEY)?, dispute::file(month, *note, reason)?),
                (None, entry) => {
                    let key = park.key(crate::shared::client::park::TREASURER_KEY)?;
                    let all = park.private_client(key.clone()).disputes(None)?.disputes;
                    (
                        key,
                        dispute::answer(&all, entry.unwrap_or_default(), reason)?,
                    )
                }
            };
            park.submit_plain(&key, plan.actions.remove(0))?
                .print(output)
        }),
        BillingCommand::Terms(args) => {
            online(&mut |park, registry| terms::run(args, park, registry, output))
        }
        BillingCommand::PaymentCode(args) => {
            payment_code::run(args, &Park::open(settings)?, output)
        }
        BillingCommand::Share(args) => {
            online(&mut |park, registry| sharing::run(args, park, registry, output))
        }
        BillingCommand::Notice { month, format } => {
            online(&mut |park, registry| notice::run(*month, *format, park, registry, output))
        }
    }
}

/// Runs `wattle contract`.
pub(crate) fn run_contract(
    command: &ContractCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    rules(&registry)?;
    contract::run(command, &park, &registry, output)
}

fn status(park: &Park<'_>, registry: &Registry, output: &mut Output<'_>) -> Result<(), Failure> {
    let status = park.private_client(park.reader_key()?).billing(None)?;
    let from = rules(registry)?.from;
    let mut document = Document::new(tr!(
        "The billing rules apply from {}",
        park.interval_text(from)
    ));
    let tasks = tasks(&status, park.offset());
    for task in &tasks {
        document.heading(task.what.clone());
        document.push(Block::Command(format!("  {}", task.mend)));
    }
    let stages = status
        .months
        .iter()
        .map(|month| stage(month, park.offset()));
    document.notes(stages.filter(|stage| tasks.iter().all(|task| task.what != *stage)));
    document.notes([extent_text(&status.log)]);
    output.document(&status, &document, PageFormat::Text)
}

#[derive(serde::Serialize)]
struct History {
    #[serde(flatten)]
    all: wattle_client::api::Corrections,
    #[serde(rename = "answers", skip_serializing_if = "Vec::is_empty")]
    threads: Vec<wattle_client::api::DisputeThread>,
}

fn history(who: &WhoArgs, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let (client, participant) = reader(who, park)?;
    let all = client.corrections(participant)?;
    let rows = corrections::rows(
        &all.metering,
        &all.backdated,
        &all.notes,
        &all.disputes,
        park.offset(),
    );
    let mut document = Document::new(tr!("Corrections, notes and disputes: {}", rows.len()));
    document.push(Block::Fields(rows));
    let threads = client.disputes(participant)?.disputes;
    let answers = threads.iter().map(|thread| {
        let label = tr!(
            "Dispute {0} of {1}",
            thread.dispute.event,
            thread.dispute.month
        );
        if thread.answers.is_empty() {
            (label, tr!("Not answered"))
        } else {
            (label, thread.answers.join(" / "))
        }
    });
    if !threads.is_empty() {
        document.heading(tr!("The office's answers"));
        document.push(Block::Fields(answers.collect()));
    }
    document.notes([extent_text(&all.log)]);
    output.document(&History { all, threads }, &document, PageFormat::Text)
}
