//! `wattle outbox …`: signed events that have no outcome yet.

use clap::Subcommand;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{EventOutcome, OpenOrder};
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::rejection::Rejection;
use wattle_words::language::translated;
use wattle_words::table::Table;

use crate::shared::changes::failed_orders;
use crate::shared::client::park::{self, Park};
use crate::shared::client::restore::{missing, replay};
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::stage::outcome_stage;
use crate::shared::terminal::trade_table::order_table;

/// `wattle outbox …`.
#[derive(Debug, Subcommand)]
pub(crate) enum OutboxCommand {
    /// List signed events that are awaiting confirmation
    List,
    /// Resend pending events; an event is never applied twice
    ///
    /// After a restore, this also signs the discarded events again in their original order, and
    /// lists those that it cannot restore.
    Resend {
        /// Afterwards, stop listing the events that are lost or damaged, and cannot be restored
        #[arg(long)]
        dismiss: bool,
    },
}

/// One waiting event.
#[derive(Debug, Serialize)]
struct PendingEvent {
    event: Hash,
    key: PublicKey,
    sequence: u64,
    action: &'static str,
    /// The orders that it places.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    orders: Vec<OpenOrder>,
}

/// One event that was sent again.
#[derive(Debug, Serialize)]
struct ResendOutcome {
    #[serde(flatten)]
    event: PendingEvent,
    outcome: Option<EventOutcome>,
    error: Option<String>,
}

pub(crate) fn run(
    command: &OutboxCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        OutboxCommand::List => list(settings, output),
        OutboxCommand::Resend { dismiss } => resend(*dismiss, settings, output),
    }
}

fn waiting(event: &SignedEvent) -> PendingEvent {
    let body = event.body();
    PendingEvent {
        event: event.hash(),
        key: body.author,
        sequence: body.sequence,
        action: body.action.name(),
        orders: failed_orders::orders(event),
    }
}

fn list(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let events = park::open_outbox(settings)?.waiting()?;
    let rows: Vec<PendingEvent> = events.iter().map(waiting).collect();
    let mut table = Table::new(&[
        &tr!("action"),
        &tr!(">sequence"),
        &tr!("key"),
        &tr!("event"),
    ]);
    for row in &rows {
        table.row(vec![
            translated(row.action),
            row.sequence.to_string(),
            row.key.to_string(),
            row.event.to_string(),
        ]);
    }

    let mut orders = Vec::new();
    if let Ok(genesis) = read_genesis(&settings.data_dir()?.join(GENESIS_FILE)) {
        let offset = genesis.body().utc_offset_minutes;
        output.show_times(offset);
        let placements = rows.iter().filter(|row| !row.orders.is_empty());
        orders.extend(placements.map(|row| order_table(&row.orders, &row.key, offset)));
    }

    output.print(&rows, |writer| {
        table.write(writer, &tr!("nothing is waiting to be sent"))?;
        orders.iter().try_for_each(|placed| {
            writeln!(writer)?;
            placed.write(writer, "")
        })
    })
}

/// The park would keep an event waiting for ever if one before it is lost. Only this needs a key.
fn fill_gap(event: &SignedEvent, park: &Park<'_>) -> Result<(), Failure> {
    let body = event.body();
    let status = park.client.key(&body.author);
    if !status.is_ok_and(|status| status.revoked.is_none() && status.next_sequence < body.sequence)
    {
        return Ok(());
    }

    let mut keys = replay::keys(park)?.into_iter();
    let key = keys
        .find(|key| key.public() == body.author)
        .ok_or_else(|| {
            Failure::usage(
                tr!("an earlier submission of key {} is missing", body.author),
                tr!("add --key FILE, and its passphrase if it has one"),
            )
        })?;
    park.fill_gap(&key)
}

/// Resends the pending events by key and sequence number. The first failure sets the exit code.
fn resend(dismiss: bool, settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let outbox = park.outbox()?;
    let replayed = replay::run(&park, dismiss).and_then(|done| done.check());
    let mut rows = Vec::new();
    let mut first_failure = replayed.err();
    let mut stuck: Option<PublicKey> = None;
    for event in outbox.waiting()? {
        let key = event.body().author;
        let result = match stuck {
            Some(stuck) if stuck == key => None,
            _ => Some(fill_gap(&event, &park).and_then(|()| park.send(&event))),
        };
        let (outcome, error) = match result {
            None => (
                None,
                Some(tr!("queued behind an earlier submission from the same key")),
            ),
            Some(Ok(outcome)) => (Some(outcome), None),
            Some(Err(failure)) => {
                stuck = outbox.waiting()?.contains(&event).then_some(key);
                let text = match &failure {
                    Failure::Described(told) => told.chain.join(": "),
                    Failure::BrokenPipe | Failure::Explained(_) => return Err(failure),
                };
                first_failure.get_or_insert(failure);
                (None, Some(text))
            }
        };
        let event = waiting(&event);
        rows.push(ResendOutcome {
            event,
            outcome,
            error,
        });
    }
    first_failure = first_failure.or(missing::check(&park, dismiss).err());

    let mut table = Table::new(&[
        &tr!("action"),
        &tr!(">sequence"),
        &tr!("outcome"),
        &tr!("state"),
    ]);
    for row in &rows {
        let told = match (&row.outcome, &row.error) {
            (Some(outcome), _) => match outcome.first_refusal() {
                Some((_, item)) if item.code == Rejection::DepositRepeated.code() => {
                    tr!("this deposit is already recorded")
                }
                Some((_, item)) => tr!("entry {0}, rejected: {1}", outcome.leaf, item.name),
                None => tr!("entry {}, accepted", outcome.leaf),
            },
            (None, error) => error.clone().unwrap_or_default(),
        };
        let state = row.outcome.as_ref().map(outcome_stage);
        table.row(vec![
            translated(row.event.action),
            row.event.sequence.to_string(),
            told,
            state.unwrap_or_else(|| "-".to_owned()),
        ]);
    }
    output.print(&rows, |writer| {
        if first_failure.is_some() && rows.is_empty() {
            Ok(())
        } else {
            table.write(writer, &tr!("nothing is waiting to be sent"))
        }
    })?;
    first_failure.map_or(Ok(()), Err)
}
