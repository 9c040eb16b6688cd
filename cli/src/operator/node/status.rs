//! `wattle node status`: the status that each node reports.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::{AskedWitness, EvidenceCounts, MeterNotice, Status};
use wattle_formats::registration::MeterId;
use wattle_ordered::Map;
use wattle_reports::checks::node::{is_left_running, stalled_sealing};
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::text::printable;

use super::members::lines;
use crate::shared::client::addresses;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// One node's answer.
#[derive(Debug, Serialize)]
struct Answer {
    url: String,
    status: Option<Status>,
    /// The witnesses that it asks to cosign sealed checkpoints.
    witnesses: Vec<AskedWitness>,
    error: Option<String>,
}

pub(super) fn run(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    let settings = &addresses::current(settings)?;
    let mut answers = Vec::new();
    let mut last_error = None;
    let mut members = Vec::new();
    let mut members_size = None;
    for url in settings.urls()? {
        let client = settings.client_of(std::slice::from_ref(url))?;
        let (status, error) = match client.status() {
            Ok(status) => (Some(status), None),
            Err(error) => {
                let text = error.to_string();
                last_error = Some(error);
                (None, Some(text))
            }
        };
        // A removed node never learns of later members, so the longest ledger counts.
        let size = status.as_ref().map(|status| status.tree_size);
        if size > members_size
            && let Ok(registry) = client.park()
        {
            members = lines(&registry);
            members_size = size;
        }
        let witnesses = match status {
            Some(_) => client.witnesses().unwrap_or_default(),
            None => Vec::new(),
        };
        answers.push(Answer {
            url: url.clone(),
            status,
            witnesses,
            error,
        });
    }
    let statuses = Vec::from_iter(answers.iter().filter_map(|answer| answer.status.as_ref()));
    let is_verbose = output.is_verbose();
    output.print(&answers, |writer| {
        table(&answers, is_verbose).write(writer, &tr!("no nodes"))?;
        for line in &members {
            writeln!(writer, "{line}")?;
        }
        if let Some(line) = edition_line(&statuses) {
            writeln!(writer, "{line}")?;
        }
        for status in &statuses {
            if let Some(sentence) = stalled_sealing(status) {
                writeln!(
                    writer,
                    "{}",
                    tr!("node {0}: {sentence}", status.node, sentence)
                )?;
            }
        }
        write_silent(writer, &statuses)?;
        write_notices(writer, &statuses)?;
        write_evidence(writer, &statuses)?;
        write_witnesses(writer, &answers)
    })?;
    require_leader(&statuses, last_error)
}

/// The park's edition, and a newer one if every node that answers supports it.
fn edition_line(statuses: &[&Status]) -> Option<String> {
    let editions = statuses.iter().map(|status| status.edition);
    let park = editions.clone().map(|edition| edition.park).max()?;

    let supported = editions.map(|edition| edition.node).min();
    Some(match supported.filter(|it| *it > park) {
        Some(newer) => tr!(
            "edition {0}; to record edition {1}, run: wattle node finish-upgrade",
            park,
            newer
        ),
        None => tr!("edition {}", park),
    })
}

/// Lists the non-reporting meters, according to the node with the longest log.
fn write_silent(writer: &mut dyn Write, statuses: &[&Status]) -> io::Result<()> {
    let Some(status) = statuses.iter().max_by_key(|status| status.tree_size) else {
        return Ok(());
    };
    if is_left_running(status) {
        return Ok(());
    }
    for silent in &status.silent.first {
        let since = wattle_words::moment::interval_text(silent.since, status.utc_offset_minutes);
        writeln!(
            writer,
            "{}",
            tr!(
                "meter {0} has not reported since {since}; its tenant is billed on estimates",
                silent.meter,
                since
            )
        )?;
    }
    let shown = status.silent.first.len() as u64;
    match status.silent.count.saturating_sub(shown) {
        0 => Ok(()),
        more => writeln!(
            writer,
            "{}",
            tr!("{more} more meters are not reporting", more)
        ),
    }
}

/// Lists the gateways' notices once per meter, since a gateway sends them to every node it knows.
fn write_notices(writer: &mut dyn Write, statuses: &[&Status]) -> io::Result<()> {
    let notices = statuses.iter().flat_map(|status| &status.notices.first);
    let notices: Map<MeterId, &MeterNotice> = notices.map(|one| (one.meter, one)).collect();
    for notice in notices.values() {
        writeln!(
            writer,
            "{}",
            tr!(
                "the gateway of meter {0} reports: {1}",
                notice.meter,
                printable(&notice.text)
            )
        )?;
    }
    Ok(())
}

/// A line for each node that keeps evidence, and one on what the log has recorded.
fn write_evidence(writer: &mut dyn Write, statuses: &[&Status]) -> io::Result<()> {
    for status in statuses {
        let EvidenceCounts {
            kept,
            kept_and_recorded: recorded,
            ..
        } = status.evidence;
        if kept > 0 {
            writeln!(
                writer,
                "{}",
                tr!(
                    "node {0} has {kept} proofs of double-signing, {recorded} of them in the \
                     ledger; run: wattle evidence list",
                    status.node,
                    kept,
                    recorded
                )
            )?;
        }
    }
    let newest = statuses
        .iter()
        .max_by_key(|status| (status.tree_size, status.node));
    let Some(all) = newest.map(|status| &status.evidence) else {
        return Ok(());
    };
    if all.convicted_sequences > 0 {
        writeln!(
            writer,
            "{}",
            tr!(
                "the ledger records {0} double-signed sequence numbers; {1} meter keys are frozen \
                 as a result",
                all.convicted_sequences,
                all.frozen_keys
            )
        )?;
    }
    for node in &all.convicted_nodes {
        writeln!(
            writer,
            "{}",
            tr!("node {node} signed two conflicting checkpoints", node)
        )?;
    }
    Ok(())
}

/// A line for each witness of each node: what it has cosigned, or why not.
fn write_witnesses(writer: &mut dyn Write, answers: &[Answer]) -> io::Result<()> {
    for answer in answers {
        let node = answer.status.as_ref().map(|status| status.node);
        for asked in &answer.witnesses {
            let node = node.map_or_else(|| "?".to_owned(), |node| node.to_string());
            let name = printable(&asked.name);
            match (asked.size, asked.cosigned_at) {
                (Some(size), Some(at)) => {
                    let time = wattle_words::moment::seconds_text(at);
                    write!(
                        writer,
                        "{}",
                        tr!(
                            "node {node}: {name} has cosigned {size} at {time}",
                            node,
                            name,
                            size,
                            time
                        )
                    )?;
                }
                _ => write!(
                    writer,
                    "{}",
                    tr!("node {node}: {name} has not cosigned yet", node, name)
                )?,
            }
            match &asked.error {
                Some(error) => writeln!(writer, "{}", tr!("; now: {}", printable(error)))?,
                None => writeln!(writer)?,
            }
        }
    }
    Ok(())
}

/// Without `is_verbose`, only the columns that fit a terminal.
fn table(answers: &[Answer], is_verbose: bool) -> Table {
    const BRIEF_COLUMNS: [usize; 6] = [0, 1, 2, 3, 6, 7];
    let select = |cells: Vec<String>| {
        let cells = cells.into_iter().enumerate();
        let shown = cells.filter(move |(column, _)| is_verbose || BRIEF_COLUMNS.contains(column));
        shown.map(|(_, cell)| cell)
    };
    let mut table = Table::of(select(vec![
        tr!("url"),
        tr!(">node"),
        tr!("role"),
        tr!(">leader"),
        tr!(">term"),
        tr!(">applied"),
        tr!(">entries"),
        tr!(">sealed"),
        tr!(">snapshot"),
        tr!(">age"),
        tr!("park time"),
    ]));
    for answer in answers {
        let mut row = vec![answer.url.clone()];
        if let Some(status) = &answer.status {
            let or_none = |number: Option<String>| number.unwrap_or_else(|| tr!("none"));
            row.extend([
                status.node.to_string(),
                match status.catches_up_to {
                    Some(size) => tr!("syncing to {size}", size),
                    None => translated(&status.role.to_string()),
                },
                or_none(status.leader.map(|leader| leader.to_string())),
                status.term.to_string(),
                status.applied.to_string(),
                status.tree_size.to_string(),
                or_none(status.sealed.as_ref().map(|sealed| sealed.size.to_string())),
                or_none(status.snapshot.map(|snapshot| snapshot.size.to_string())),
                or_none(age(status)),
                wattle_words::moment::time_text(status.park_time_ms, status.utc_offset_minutes),
            ]);
        } else {
            row.extend(["-".to_owned(), tr!("unreachable")]);
            row.extend(["-"; 8].map(str::to_owned));
        }
        table.row(select(row));
    }
    table
}

/// How old the last snapshot is, in park time.
fn age(status: &Status) -> Option<String> {
    let snapshot = status.snapshot?;
    let ms = status.park_time_ms.0.saturating_sub(snapshot.time_ms.0);
    let minutes = ms / 60_000;
    Some(match (minutes / (24 * 60), minutes / 60) {
        (0, 0) => tr!("{minutes} min", minutes),
        (0, hours) => tr!("{hours} h", hours),
        (days, _) => tr!("{days} d", days),
    })
}

/// Fails if no node answered, or if none of them knows a leader.
fn require_leader(statuses: &[&Status], last_error: Option<ClientError>) -> Result<(), Failure> {
    if statuses.is_empty() {
        return Err(last_error.map_or_else(
            || Failure::usage(tr!("no node address was specified"), tr!("specify --url")),
            Failure::from,
        ));
    }
    if statuses.iter().all(|status| status.leader.is_none()) {
        return Err(Failure::new(
            Exit::NoQuorum,
            tr!("the cluster has no leader"),
            tr!("start more nodes, or wait for the leader election to finish"),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use wattle_client::api::Edition;

    use super::*;
    use crate::shared::client::registry_fixture::status;

    /// The line for a park of edition 8, whose nodes support these editions.
    fn line(supported: &[u32]) -> Option<String> {
        let answer = |&node: &u32| Status {
            edition: Edition { park: 8, node },
            ..status(1)
        };
        let statuses = Vec::from_iter(supported.iter().map(answer));
        edition_line(&Vec::from_iter(&statuses))
    }

    #[test]
    fn newer_edition_is_offered_only_if_every_node_supports_it() {
        assert!(line(&[9, 9]).unwrap().contains("edition 9"));
        assert_eq!(line(&[9, 8]).unwrap(), "edition 8");
        assert_eq!(line(&[]), None);
    }
}
