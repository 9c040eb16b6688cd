//! `wattle treasurer …`: money that came and went.

use serde::Serialize;
use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::{EventOutcome, Referenced, Registry};
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_reports::payment;

use super::documents::{check_date, payout};
use super::treasurer_month;
use crate::args::TreasurerCommand;
use crate::failure::Failure;
use crate::output::{Output, printable};
use crate::park::{Park, TREASURER_KEY};
use crate::participant::{self, Whose};
use crate::question;
use crate::settings::Settings;

/// What was recorded, and whose account it was.
#[derive(Serialize)]
struct Moved<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    /// None where no participant's account is touched.
    participant: Option<Whose>,
}

pub(super) fn run(
    command: &TreasurerCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.client.registry()?;
    if let TreasurerCommand::Deposits(command) = command {
        return super::deposits::run(command, settings, (&park, &registry), output);
    }
    let action = action(command, &registry)?;
    if let TreasurerCommand::Month(command) = command {
        super::billing::utility_bill::prepare(command, &action, (&park, &registry))?;
    }
    let declared = match &action {
        Action::DeclareDefault { participant, month } if registry.billing.is_none() => {
            Some((*participant, *month))
        }
        _ => None,
    };
    let key = park.key(TREASURER_KEY)?;
    if let TreasurerCommand::Deposit(args) | TreasurerCommand::Withdraw { args, .. } = command {
        check_date(args.date, &park)?;
        if !args.again {
            check_reference(&park, settings, &key, (&action, &registry))?;
        }
    }
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let (what, whose) = told(&action, &registry, now);
    if let (Action::Withdraw { amount, .. } | Action::MoveResidue { amount, .. }, Some(payee)) =
        (&action, &whose)
    {
        if matches!(
            command,
            TreasurerCommand::Withdraw {
                allow_unbilled: false,
                ..
            }
        ) {
            payout::check_unbilled(&park, &key, (payee.id, *amount))?;
        }
        payout::warn_of_prepayments(&park, &key, (payee.id, *amount));
    }
    let recorded = park.submit(&key, action)?;
    if let (Some((participant, month)), true) = (declared, recorded.check().is_ok()) {
        // Who declares it should hear what it came to; the order is recorded in any case.
        let client = park.private_client(key)?;
        eprintln!("{}", treasurer_month::covered(&client, participant, month)?);
    }
    let staged = recorded.staged_text();
    let whom = whose.as_ref().map_or_else(
        || "park account".to_owned(),
        |whose| printable(&whose.to_string()),
    );
    let moved = Moved {
        outcome: &recorded.outcome,
        participant: whose,
    };
    output.print(&moved, |writer| {
        writeln!(writer, "{staged}: {what}, {whom}")
    })?;
    recorded.check()
}

fn action(command: &TreasurerCommand, registry: &Registry) -> Result<Action, Failure> {
    let whose = |text: &str| participant::find(registry, text);
    Ok(match command {
        TreasurerCommand::Deposit(args) => Action::Deposit {
            participant: whose(&args.participant)?,
            amount: args.amount,
            reference: payment::reference(&args.reference, args.date),
        },
        TreasurerCommand::Withdraw { args, .. } => Action::Withdraw {
            participant: whose(&args.participant)?,
            amount: args.amount,
            reference: payment::reference(&args.reference, args.date),
        },
        TreasurerCommand::Deposits(_) => unreachable!("these commands build their own actions"),
        TreasurerCommand::Credit { participant, limit } => Action::SetCreditLimit {
            participant: whose(participant)?,
            limit: *limit,
        },
        TreasurerCommand::Month(command) => treasurer_month::action(command, registry)?,
    })
}

/// What an action does, in words, and to whose account.
fn told(action: &Action, registry: &Registry, now: DeliveryInterval) -> (String, Option<Whose>) {
    let (what, participant) = match action {
        Action::Deposit {
            participant,
            amount,
            ..
        } => (format!("deposit of {amount}"), Some(*participant)),
        Action::Withdraw {
            participant,
            amount,
            ..
        } => (format!("withdrawal of {amount}"), Some(*participant)),
        Action::SetCreditLimit { participant, limit } => {
            (format!("credit limit of {limit}"), Some(*participant))
        }
        Action::DeclareDefault { participant, month } => {
            (format!("default for {month}"), Some(*participant))
        }
        Action::ClearDefault { participant } => (
            "default cleared, trading restored".to_owned(),
            Some(*participant),
        ),
        Action::MoveResidue { amount, .. } => {
            let terms = registry.month_terms.iter();
            let in_force = terms.filter(|terms| terms.from <= now);
            let owner = in_force.max_by_key(|terms| terms.from);
            let owner = owner.map(|terms| terms.terms.residue_owner);
            let what = match amount.0 {
                ..0 => format!(
                    "billing deficit of {} covered",
                    Money(amount.0.saturating_neg())
                ),
                _ => format!("billing surplus of {amount} paid out"),
            };
            (what, owner)
        }
        Action::RecordUtilityBill { month, bill } => {
            (format!("utility bill of {} for {month}", bill.amount), None)
        }
        Action::ReverseUtilityBill { month, .. } => {
            (format!("utility bill for {month} reversed"), None)
        }
        other => (other.name().to_owned(), None),
    };
    (what, participant.map(|id| Whose::of(registry, id)))
}

/// A transfer is booked once. The node knows the references of the whole log, and the outbox those
/// of what is signed here and has no outcome yet.
fn check_reference(
    park: &Park<'_>,
    settings: &Settings,
    key: &SigningKey,
    (action, registry): (&Action, &Registry),
) -> Result<(), Failure> {
    let (Action::Deposit { reference, .. } | Action::Withdraw { reference, .. }) = action else {
        return Ok(());
    };
    let (reference, _) = payment::split(reference);
    let is_deposit = matches!(action, Action::Deposit { .. });
    let client = park.private_client(key.clone())?;
    let mut booked = match client.references(reference) {
        Ok(known) => known.moved,
        Err(ClientError::Problem(problem)) if problem.status == 404 => {
            eprintln!(
                "{}",
                tr!("the node runs an older version and cannot check for a duplicate reference")
            );
            Vec::new()
        }
        // Who may not ask may not book either, which is the ledger's to say.
        Err(ClientError::Problem(problem)) if problem.status == 403 => Vec::new(),
        Err(error) => return Err(error.into()),
    };
    booked.retain(|moved| (moved.amount.0 >= 0) == is_deposit);
    let mut found: Vec<String> = booked
        .iter()
        .map(|moved| earlier(moved, registry))
        .collect();
    let waiting = park.outbox()?.waiting()?;
    let same = waiting.iter().filter(|event| match &event.body().action {
        Action::Deposit {
            reference: other, ..
        } => is_deposit && payment::split(other).0 == reference,
        Action::Withdraw {
            reference: other, ..
        } => !is_deposit && payment::split(other).0 == reference,
        _ => false,
    });
    found.extend(same.map(|event| {
        let sequence = event.body().sequence;
        tr!(
            "event {sequence} is pending in the outbox (send it with `wattle outbox resend`)",
            sequence
        )
    }));
    if found.is_empty() {
        return Ok(());
    }
    let found = found.join("; ");
    let what = tr!(
        "reference {reference} has already been used: {found}",
        reference = format!("{reference:?}"),
        found
    );
    match question::confirmed(settings, &tr!("{what}. Is this a separate transfer?", what)) {
        Some(true) => Ok(()),
        _ => Err(Failure::usage(
            what,
            tr!("check the bank statement, and add --again if this is a separate transfer"),
        )),
    }
}

fn earlier(moved: &Referenced, registry: &Registry) -> String {
    let whose = Whose::of(registry, moved.participant);
    let amount = Money(moved.amount.0.saturating_abs());
    format!("{amount}, {whose}, entry {}", moved.leaf)
}
