//! `wattle treasurer …`: money that came and went.

pub(crate) mod args;
mod deposits;
mod month;
mod transfer;

use serde::Serialize;
use tr::tr;
use wattle_checks::participant::Whose;
use wattle_client::api::EventOutcome;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_words::shown;
use wattle_words::text::printable;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, TREASURER_KEY};
use crate::client::participant;
use crate::client::settings::Settings;
use args::{DefaultCommand, TreasurerCommand, TreasurerMonthCommand};
use transfer::Treasury;

/// What was recorded, and whose account it was.
#[derive(Serialize)]
struct Moved<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    /// None where no participant's account is touched.
    participant: Option<Whose>,
}

/// Actions to sign, with a description of the last one.
pub(super) struct Posting {
    pub(super) actions: Vec<Action>,
    pub(super) description: String,
    /// `None` for the park's own account.
    pub(super) participant: Option<ParticipantId>,
}

pub(crate) fn run(
    command: &TreasurerCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    if let TreasurerCommand::Deposits(command) = command {
        return deposits::run(command, settings, (&park, &registry), output);
    }
    let key = park.key(TREASURER_KEY)?;
    let client = park.private_client(key.clone())?;
    let treasury = Treasury {
        park: &park,
        registry: &registry,
        key,
        client,
    };
    let Posting {
        mut actions,
        description,
        participant,
    } = posting(command, &treasury, output)?;
    let last = actions.pop().expect("every command signs an action");
    for action in actions {
        park.submit(&treasury.key, action)?.check()?;
    }
    let recorded = park.submit(&treasury.key, last)?;
    if let TreasurerCommand::Month(TreasurerMonthCommand::Default(DefaultCommand::Declare {
        month,
        ..
    })) = command
        && let Some(participant) =
            participant.filter(|_| registry.billing.is_none() && recorded.check().is_ok())
    {
        eprintln!("{}", month::covered(&treasury.client, participant, *month)?);
    }
    let participant = participant.map(|id| Whose::of(&registry, id));
    let account = participant
        .as_ref()
        .map_or_else(|| tr!("park account"), |it| printable(&it.to_string()));
    let moved = Moved {
        outcome: &recorded.outcome,
        participant,
    };
    output.print(&moved, |writer| {
        writeln!(
            writer,
            "{}: {description}, {account}",
            recorded.staged_text()
        )
    })?;
    recorded.check()
}

fn posting(
    command: &TreasurerCommand,
    treasury: &Treasury<'_>,
    output: &mut Output<'_>,
) -> Result<Posting, Failure> {
    let find = |name: &str| participant::find(treasury.registry, name);
    let (actions, description, name) = match command {
        TreasurerCommand::Deposit(args) => (
            treasury.deposit(args, output)?.actions,
            tr!("deposit of {}", shown::amount(args.amount)),
            &args.participant,
        ),
        TreasurerCommand::Withdraw {
            args,
            allow_unbilled,
        } => {
            let plan = treasury.payout(args, *allow_unbilled, output)?;
            (
                plan.actions,
                tr!("withdrawal of {}", shown::amount(args.amount)),
                &args.participant,
            )
        }
        TreasurerCommand::Credit { participant, limit } => {
            let action = Action::SetCreditLimit {
                participant: find(participant)?,
                limit: *limit,
            };
            (
                vec![action],
                tr!("credit limit of {}", shown::amount(*limit)),
                participant,
            )
        }
        TreasurerCommand::Month(command) => {
            return month::posting(command, treasury, output);
        }
        TreasurerCommand::Deposits(_) => unreachable!("these commands sign their own actions"),
    };
    Ok(Posting {
        actions,
        description,
        participant: Some(find(name)?),
    })
}
