//! `wattle checkpoint …`: lists and records the checkpoints of other parks' logs.

use clap::Subcommand;
use tr::tr;
use wattle_client::api::FollowedLogs;
use wattle_client::follow::{FollowError, PollOutcome, poll};
use wattle_words::table::Table;

use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// `wattle checkpoint …`.
#[derive(Debug, Subcommand)]
pub(crate) enum CheckpointCommand {
    /// List the followed ledgers and their recorded checkpoints
    List,
    /// Record a followed ledger's checkpoint, signed with a node key (--key)
    ///
    /// Fetches the checkpoint and the tiles for a consistency proof from the other park's node. A
    /// node configured with `event_key` and `[[follow]]` does this automatically every hour.
    Record {
        /// Address of a node in the other park, such as http://10.1.0.2:8080
        #[arg(long, value_name = "URL")]
        from: String,
    },
}

pub(crate) fn run(
    command: &CheckpointCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    match command {
        CheckpointCommand::List => {
            let logs = park.client.logs()?;
            let if_empty = tr!("this park does not monitor another park's ledger");
            output.listing(&logs, &table(&logs, park.offset()), &if_empty, &logs.log)
        }
        CheckpointCommand::Record { from } => record(&park, from, output),
    }
}

fn table(followed: &FollowedLogs, offset: i16) -> Table {
    let mut table = Table::of([
        tr!("log"),
        tr!(">size"),
        tr!("time" => "recorded"),
        tr!(">entry"),
        tr!("stage"),
        tr!(">by node"),
        tr!("state"),
    ]);
    for log in &followed.logs {
        let state = match &log.contradiction {
            None if log.latest.is_none() => "-".to_owned(),
            None => tr!("consistent"),
            Some(found) => tr!(
                "CONFLICT at size {0}: entries {1} and {2}",
                found.size,
                found.leaf,
                found.other_leaf
            ),
        };
        let mut row = vec![log.origin.clone()];
        match &log.latest {
            Some(latest) => row.extend([
                latest.size.to_string(),
                wattle_words::moment::time_text(latest.recorded_at_ms, offset),
                latest.leaf.to_string(),
                followed.log.stage(latest.leaf).name().to_owned(),
                latest.node.to_string(),
            ]),
            None => row.extend(["-", &tr!("never"), "-", "-", "-"].map(str::to_owned)),
        }
        row.push(state);
        table.row(row);
    }
    table
}

fn record(park: &Park<'_>, from: &str, output: &mut Output<'_>) -> Result<(), Failure> {
    let other = park.settings.external_client(from)?;
    match poll(&other, &park.client.logs()?.logs).map_err(failure)? {
        PollOutcome::NothingNew { origin, size } => Err(Failure::new(
            Exit::Failure,
            tr!(
                "{origin} has no new checkpoint: size {size} is already recorded",
                origin,
                size
            ),
            tr!("try again after the other park seals more entries"),
        )),
        PollOutcome::Checkpoint {
            size,
            contradicts,
            action,
            ..
        } => {
            if contradicts {
                inform!(
                    "{}",
                    tr!(
                        "The other park signed conflicting checkpoints at size {size}. Recording \
                         the conflict.",
                        size
                    )
                );
            }
            park.submit_plain(&park.key(TENANT_KEY)?, action)?
                .print(output)
        }
    }
}

fn failure(error: FollowError) -> Failure {
    match error {
        FollowError::Fetch { what, source } => Failure::from(source)
            .with_context(tr!("cannot fetch the other ledger's {what}", what))
            .with_next(tr!("check --from")),
        FollowError::Refused { .. } => Failure::of(
            Exit::Verification,
            &error,
            tr!("keep that checkpoint, try another node of that park, and contact its operator"),
        ),
        other => Failure::of(Exit::Failure, &other, tr!("try another node of that park")),
    }
}
