//! `wattle treasurer deposits …`: confirms or reverses deposits that were entered in a browser.

use std::io::{self, Write};

use tr::tr;
use wattle_checks::participant::Whose;
use wattle_client::api::Registry;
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
use crate::client::failure::Failure;
use crate::client::output::{Output, short};
use crate::client::park::{Park, TREASURER_KEY};
use crate::client::question;
use crate::client::records::served;
use crate::client::review::{self, Consent, Gate};
use crate::client::settings::Settings;

pub(super) fn run(
    command: &DepositsCommand,
    settings: &Settings,
    (park, registry): (&Park<'_>, &Registry),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = match command {
        DepositsCommand::List => park.reader_key()?,
        _ => park.key(TREASURER_KEY)?,
    };
    let found = served(park.private_client(key.clone())?.unconfirmed_deposits())?;
    let steps: Vec<(Action, String)> = match command {
        DepositsCommand::List => {
            return output.print(&found, |writer| {
                write(writer, &found.deposits, registry, park.offset())?;
                writeln!(writer, "{}", extent_text(&found.log))
            });
        }
        DepositsCommand::Confirm { entries, all, yes } => {
            let chosen = if *all {
                found.deposits
            } else {
                select(found.deposits, entries)?
            };
            write(&mut io::stderr(), &chosen, registry, park.offset())?;
            let question = tr!("Are all of these on the bank statement?");
            if *all
                && !yes
                && !chosen.is_empty()
                && question::confirmed(settings, &question) != Some(true)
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
    let (mut outcomes, mut lines) = (Vec::new(), String::new());
    let consent = match command {
        DepositsCommand::Reverse { consent, .. } => *consent,
        _ => Consent::default(),
    };
    let (actions, texts): (Vec<_>, Vec<_>) = steps.into_iter().unzip();
    let gate = Gate::with_key((park, registry), consent, key.clone());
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
        eprintln!(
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
            Whose::of(registry, it.participant).to_string(),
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
