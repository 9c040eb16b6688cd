//! `wattle treasurer deposits …`: confirms the deposits and credit notes that a browser signed,
//! or reverses such a deposit.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_checks::participant::ParticipantLabel;
use wattle_client::api::{Registry, UnconfirmedDeposits};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::Action;
use wattle_formats::limits::ITEMS_MAX;
use wattle_office::plan::Plan;
use wattle_office::plan::{self, payout};
use wattle_reports::labels::extent_text;
use wattle_reports::payment::{self, Date};
use wattle_words::shown;
use wattle_words::table::Table;

use super::args::DepositsCommand;
use crate::shared::changes::review::{self, Consent, Gate};
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, TREASURER_KEY};
use crate::shared::client::records::explain_missing_route;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, short};
use crate::shared::terminal::question;

#[derive(Serialize)]
struct UnconfirmedCredits<'a> {
    #[serde(flatten)]
    found: &'a UnconfirmedDeposits,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    notes: &'a [UnconfirmedDeposit],
}

pub(super) fn run(
    command: &DepositsCommand,
    settings: &Settings,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = match command {
        DepositsCommand::List => park.reader_key()?,
        _ => park.key(TREASURER_KEY)?,
    };
    let client = park.private_client(key.clone());
    let found = explain_missing_route(client.unconfirmed_deposits())?;
    let notes = accounts::unconfirmed_notes(&client)?;
    let steps: Vec<(Action, String)> = match command {
        DepositsCommand::List => {
            let all = UnconfirmedCredits {
                found: &found,
                notes: &notes,
            };
            return output.print(&all, |writer| {
                write(writer, &found.deposits, registry, park.offset())?;
                write_notes(writer, &notes, registry)?;
                writeln!(writer, "{}", extent_text(&found.log))
            });
        }
        DepositsCommand::Confirm { entries, all, yes } => {
            let credits = [&found.deposits[..], &notes].concat();
            let chosen = if *all {
                credits
            } else {
                select(credits, entries)?
            };
            let (notes, deposits): (Vec<_>, Vec<_>) =
                chosen.iter().cloned().partition(|it| notes.contains(it));
            if notes.is_empty() || !deposits.is_empty() {
                write(&mut io::stderr(), &deposits, registry, park.offset())?;
            }
            write_notes(&mut io::stderr(), &notes, registry)?;
            let question = if notes.is_empty() {
                tr!("Are all of these on the bank statement?")
            } else {
                tr!("Are all deposits on the bank statement, and all notes correct?")
            };
            if *all
                && !yes
                && !chosen.is_empty()
                && question::ask_yes_no(settings, &question) != Some(true)
            {
                return Err(Failure::usage(
                    tr!("no deposit was confirmed"),
                    tr!("check the bank statement, then name the entries or add --yes"),
                ));
            }
            chosen.chunks(ITEMS_MAX).map(confirmation).collect()
        }
        DepositsCommand::Reverse { entries, .. } => select(found.deposits, entries)?
            .iter()
            .map(|it| reversal(it, park.offset()))
            .collect(),
    };
    let mut outcomes = Vec::new();
    let mut lines = String::new();
    let consent = match command {
        DepositsCommand::Reverse { consent, .. } => *consent,
        _ => Consent::default(),
    };
    let (actions, texts): (Vec<_>, Vec<_>) = steps.into_iter().unzip();
    let gate = Gate::with_key(park, registry, consent, key.clone());
    let Some(actions) = gate.confirm(Plan::of(actions), output)? else {
        return review::print_unsigned(output);
    };
    for (action, text) in actions.into_iter().zip(texts) {
        let recorded = action.sign(&key, park)?;
        recorded.check()?;
        lines += &format!("{}: {text}\n", recorded.staged_text());
        outcomes.push(recorded.outcome);
    }
    output.print(&outcomes, |writer| write!(writer, "{lines}"))
}

fn select(
    mut deposits: Vec<UnconfirmedDeposit>,
    entries: &[u64],
) -> Result<Vec<UnconfirmedDeposit>, Failure> {
    deposits.retain(|it| entries.contains(&it.entry));
    match entries
        .iter()
        .find(|entry| deposits.iter().all(|it| it.entry != **entry))
    {
        Some(entry) => Err(Failure::usage(
            tr!("entry {} is not an unconfirmed deposit", entry),
            "wattle treasurer deposits list",
        )),
        None => Ok(deposits),
    }
}

fn confirmation(deposits: &[UnconfirmedDeposit]) -> (Action, String) {
    let action = Action::ConfirmDeposits(deposits.iter().map(UnconfirmedDeposit::id).collect());
    (
        action,
        tr!(
            "confirmed deposits of {}",
            shown::amount(payout::total(deposits))
        ),
    )
}

fn reversal(deposit: &UnconfirmedDeposit, offset: i16) -> (Action, String) {
    let UnconfirmedDeposit {
        entry,
        participant,
        amount,
        ..
    } = *deposit;
    if deposit.traded {
        inform!(
            "{}",
            tr!(
                "warning: entry {0} was used for orders; before the next payout, review: \
                 wattle trades --participant {1}",
                entry,
                participant
            )
        );
    }
    (
        plan::payment::reversal(participant, amount, entry, date(deposit, offset)),
        tr!("reversed {0} of entry {1}", shown::amount(amount), entry),
    )
}

fn date(deposit: &UnconfirmedDeposit, offset: i16) -> Date {
    payment::split(&deposit.reference)
        .1
        .unwrap_or_else(|| Date::of(deposit.time, offset))
}

fn write(
    writer: &mut dyn Write,
    deposits: &[UnconfirmedDeposit],
    registry: &Registry,
    offset: i16,
) -> io::Result<()> {
    let mut table = Table::of([
        tr!(">Entry"),
        tr!("Date"),
        tr!("Customer"),
        tr!(">CNY"),
        tr!("Bank reference"),
        tr!("Key"),
        tr!("Remark"),
    ]);
    for it in deposits {
        table.row([
            it.entry.to_string(),
            date(it, offset).to_string(),
            ParticipantLabel::of(registry, it.participant).to_string(),
            shown::yuan(it.amount.0.into()),
            payment::split(&it.reference).0.to_owned(),
            short(&it.key),
            if it.traded {
                tr!("used for orders")
            } else {
                String::new()
            },
        ]);
    }
    table.write(writer, &tr!("No deposits await confirmation."))
}

fn write_notes(
    writer: &mut dyn Write,
    notes: &[UnconfirmedDeposit],
    registry: &Registry,
) -> io::Result<()> {
    if notes.is_empty() {
        return Ok(());
    }
    let mut table = Table::of([
        tr!(">Entry"),
        tr!("Customer"),
        tr!(">CNY"),
        tr!("Credit note signed in a browser"),
    ]);
    for it in notes {
        table.row([
            it.entry.to_string(),
            ParticipantLabel::of(registry, it.participant).to_string(),
            shown::yuan(it.amount.0.into()),
            it.reference.clone(),
        ]);
    }
    table.write(writer, "")
}
