//! Lists the deposits and credit notes that a browser signed, or reverses such a deposit.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Registry, UnconfirmedDeposits};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::Action;
use wattle_office::plan::{self, Plan};
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_reports::labels::extent_text;
use wattle_reports::payment::{self};
use wattle_words::date::Date;
use wattle_words::shown;
use wattle_words::table::Table;

use super::args::DepositsCommand;
use crate::shared::changes::review::Gate;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, TREASURER_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, short};

#[derive(Serialize)]
struct UnconfirmedCredits<'a> {
    #[serde(flatten)]
    found: &'a UnconfirmedDeposits,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    notes: &'a [UnconfirmedDeposit],
}

pub(super) fn run(
    command: &DepositsCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        DepositsCommand::List => list(park, registry, output),
        DepositsCommand::Reverse { entries, consent } => {
            let key = park.key(TREASURER_KEY)?;
            let found = park.private_client(key.clone()).unconfirmed_deposits()?;
            let chosen = accounts::select_deposits(found.deposits, entries)?;
            let steps = chosen.iter().map(|it| reversal(it, park.offset()));
            let (actions, texts): (Vec<_>, Vec<_>) = steps.unzip();
            let gate = Gate::with_key(park, registry, *consent, key);
            gate.run_itemized(Plan::of(actions), texts, output)
        }
    }
}

fn list(park: &Park<'_>, registry: &Registry, output: &mut Output<'_>) -> Result<(), Failure> {
    let client = park.private_client(park.reader_key()?);
    let found = client.unconfirmed_deposits()?;
    let notes = accounts::unconfirmed_notes(&client)?;

    let all = UnconfirmedCredits {
        found: &found,
        notes: &notes,
    };
    output.print(&all, |writer| {
        write(writer, &found.deposits, registry, park.offset())?;
        write_notes(writer, &notes, registry)?;
        writeln!(writer, "{}", extent_text(&found.log))
    })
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
