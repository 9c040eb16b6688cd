//! `wattle statement`: a participant's settlements and account movements.

pub(crate) mod args;
mod explain;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::Statement;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_office::Period;
use wattle_reports::estimates::Estimates;
use wattle_reports::statement::Account;

use crate::shared::client::accounts::{await_draft, current_lines, statements};
use crate::shared::client::park::{Park, parts};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, ReportFormat};
use args::{StatementArgs, StatementCommand};

/// How often to read a statement again if the balance changed meanwhile.
const ATTEMPTS: usize = 10;

pub(crate) fn run(
    args: &StatementArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if let Some(StatementCommand::Explain(args)) = &args.command {
        return explain::run(args, settings, output);
    }
    output.check_format(args.format != ReportFormat::Text)?;
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let period = park.period(&args.range.period)?;
    let (client, participant) = park.private_of(&args.range.who)?;
    let registry = park.registry()?;
    let known = registry
        .participants
        .into_iter()
        .find(|known| known.id == participant);
    let name = known.map(|known| known.name).unwrap_or_default();
    let names = (park.genesis.body().name.clone(), name);
    let (statement, closing) = fetch(&client, &park, participant, period)?;
    let mut account = Account::sum(statement, names, park.offset(), closing).ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("the node's postings do not add up to its totals"),
            tr!(
                "try another node with --url, and save an export as evidence: wattle export --out \
                 PATH"
            ),
        )
    })?;
    account.estimates = Estimates::of(&account.statement.lines, &registry.meters, park.offset());
    account.park_display_name = registry.display_name;
    if await_draft(&client, Some(participant), period.1)? {
        let life = (
            period.0.max(park.genesis.body().first_interval),
            period.1.min(park.status.next_gate),
        );
        account.add_draft(current_lines(&client, participant, life)?, &registry.meters);
    }
    if registry.billing.is_some() && args.format != ReportFormat::Csv {
        account.position = client.position(participant)?;
        account.add_true_ups(&client.invoices(participant)?.invoices);
    }
    if args.format != ReportFormat::Csv {
        let ask = |from, to| client.days(participant, from, to);
        let days = parts(period, ask, |all, more| all.days.extend(more.days))?.days;
        account.add_trading_effects(&days);
    }
    output.report(&account, args.format)
}

/// Fetches a period's statement and its closing balance.
fn fetch(
    client: &Client,
    park: &Park<'_>,
    participant: ParticipantId,
    (from, to): (DeliveryInterval, DeliveryInterval),
) -> Result<(Statement, i128), Failure> {
    let first = park.genesis.body().first_interval;
    for _ in 0..ATTEMPTS {
        let balance = client.balance(participant)?.balance;
        let now = DeliveryInterval::containing(client.status()?.park_time_ms).max(first);
        let mut statement = Statement::empty(participant, from, to);
        let join = |all: &mut Statement, more: Statement| {
            all.log = more.log;
            all.lines.extend(more.lines);
            all.funds.extend(more.funds);
            all.charges.extend(more.charges);
        };
        // Nothing is settled outside the park's life, so that is requested in larger parts.
        let outside = |all: &mut Statement, (from, to): Period| {
            if from <= to {
                let ask = |from, to| client.statement(participant, from, to);
                join(all, parts((from, to), ask, join)?);
            }
            Ok::<(), Failure>(())
        };
        outside(&mut statement, (from, to.min(first.minus(1))))?;
        let life = (from.max(first), to.min(now));
        statements(client, participant, life, |one| join(&mut statement, one))?;
        outside(&mut statement, (from.max(now.next()), to))?;
        let closing = client.closing_balance(participant, to)?.balance.0.into();
        if client.balance(participant)?.balance == balance {
            return Ok((statement, closing));
        }
    }
    let what = tr!("the balance kept changing while the statement was read");
    Err(Failure::new(Exit::Failure, what, tr!("try again")))
}
