//! `wattle treasurer …`: records payments, credit limits and utility bills.

pub(crate) mod args;
mod bill_lines;
mod deposits;
mod month;
mod transfer;
mod utility_bill;

use serde::Serialize;
use tr::tr;
use wattle_client::api::EventOutcome;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::units::Money;
use wattle_office::plan::utility_bill::UtilityBillRequest;
use wattle_office::plan::{Plan, credit, payment, payout};
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_words::shown;
use wattle_words::text::printable;

use crate::shared::arguments::participant;
use crate::shared::changes::replacement::{Extent, ReplaceArgs};
use crate::shared::changes::review::{self, Consent, Gate};
use crate::shared::client::accounts;
use crate::shared::client::park::Park;
use crate::shared::client::records::with_records;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{BillCommand, DefaultCommand, TreasurerCommand, TreasurerMonthCommand};
use transfer::Treasury;

/// An outcome, and the account that it affects.
#[derive(Serialize)]
struct AccountOutcome<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    /// `None` if no participant's account is affected.
    participant: Option<ParticipantLabel>,
}

/// Actions to sign, with a description of the last one.
pub(super) struct Posting {
    pub(super) plan: Plan,
    pub(super) consent: Consent,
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
        return deposits::run(command, &park, &registry, output);
    }
    let treasury = Treasury::open(&park, &registry)?;
    if let TreasurerCommand::Month(TreasurerMonthCommand::Bill(BillCommand::Record(args))) = command
        && let request = utility_bill::request(args, park.office(&registry))?
        && utility_bill::enter_again(request, args.replace, args.consent, &treasury, output)?
    {
        return Ok(());
    }
    if let TreasurerCommand::Credit {
        all: true,
        limit,
        consent,
        ..
    } = command
    {
        return grant_credit_to_all(*limit, *consent, &treasury, output);
    }
    let Posting {
        plan,
        consent,
        description,
        participant,
    } = posting(command, &treasury)?;
    let gate = Gate::with_key(&park, &registry, consent, treasury.key.clone());
    let confirmed = gate.confirm(plan, output)?;
    if let (
        TreasurerCommand::Withdraw {
            args,
            allow_unbilled,
        },
        Some(payee),
    ) = (command, participant)
    {
        treasury.check_payout(payee, args.amount, *allow_unbilled || consent.yes.is_bare())?;
    }
    let Some(actions) = confirmed else {
        return review::print_unsigned(output);
    };
    let recorded = treasury
        .sign_all(actions)?
        .expect("every command signs an action");
    if let TreasurerCommand::Month(TreasurerMonthCommand::Default(DefaultCommand::Declare {
        month,
        ..
    })) = command
        && let Some(participant) =
            participant.filter(|_| registry.billing.is_none() && recorded.check().is_ok())
    {
        inform!(
            "{}",
            month::describe_default(&treasury.client, participant, *month)?
        );
    }
    let participant = participant.map(|id| ParticipantLabel::of(&registry, id));
    let account = participant
        .as_ref()
        .map_or_else(|| tr!("park account"), |it| printable(&it.to_string()));
    let moved = AccountOutcome {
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
    recorded
        .check()
        .map_err(|failure| match &recorded.event.body().action {
            Action::RecordUtilityBill { .. }
                if recorded
                    .outcome
                    .first_refusal()
                    .is_some_and(|it| it.1.code == Rejection::MonthBilled.code()) =>
            {
                failure.with_next(tr!("if this bill is right, add --replace"))
            }
            _ => failure,
        })
}

/// Records a utility bill, and issues the notes for the closed month that it changes.
pub(crate) fn correct_utility_bill(
    request: UtilityBillRequest,
    consent: Consent,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let treasury = Treasury::open(park, &registry)?;
    let replace = ReplaceArgs {
        replace: Some(Extent::New),
    };
    let is_entered = utility_bill::enter_again(request, replace, consent, &treasury, output)?;
    is_entered
        .then_some(())
        .ok_or_else(|| Rejection::MonthNotClosed.into())
}

fn grant_credit_to_all(
    limit: Option<Money>,
    consent: Consent,
    treasury: &Treasury<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = treasury.park;
    let registry = treasury.registry;
    let plan = with_records(park, registry, &treasury.key, |records| {
        credit::grant_all(limit, park.office(registry), records)
    })?;
    let done = tr!("Credit limits changed: {}", plan.actions.len());
    Gate::with_key(park, registry, consent, treasury.key.clone())
        .with_question(tr!("Sign this change?"))
        .run_saying(plan, &done, output)
}

fn posting(command: &TreasurerCommand, treasury: &Treasury<'_>) -> Result<Posting, Failure> {
    let find = |name: &str| participant::find(treasury.registry, name);
    let office = treasury.park.office(treasury.registry);
    let (plan, consent, description, name) = match command {
        TreasurerCommand::Deposit(args) => (
            payment::receive(&treasury.request(args, true)?, office)?,
            args.consent,
            tr!("deposit of {}", shown::amount(args.amount)),
            &args.participant,
        ),
        TreasurerCommand::Withdraw { args, .. } => (
            payout::pay(&treasury.request(args, false)?, office)?,
            args.consent,
            tr!("withdrawal of {}", shown::amount(args.amount)),
            &args.participant,
        ),
        TreasurerCommand::Credit {
            participant: Some(name),
            limit,
            consent,
            ..
        } => {
            let participant = find(name)?;
            let limit = match *limit {
                Some(limit) => limit,
                None => credit::cycle_limit(
                    &accounts::customer(&treasury.client, participant, office)?,
                    office,
                ),
            };
            (
                Plan::of([Action::SetCreditLimit { participant, limit }]),
                *consent,
                tr!("credit limit of {}", shown::amount(limit)),
                name,
            )
        }
        TreasurerCommand::Month(command) => return month::posting(command, treasury),
        TreasurerCommand::Deposits(_) | TreasurerCommand::Credit { .. } => {
            unreachable!("these commands sign their own actions")
        }
    };
    Ok(Posting {
        plan,
        consent,
        description,
        participant: Some(find(name)?),
    })
}
