//! Rebuilds a snapshot when `snapshots/` is gone, and with it the record of which Raft entry
//! corresponds to which ledger size. A batch that is in both the WAL and the history links them.

use super::FIRST_INDEX;
use super::replay::{self, Replay};
use crate::config::Config;
use crate::snapshots::{self, SnapshotFile, StoredSnapshot};
use anyhow::bail;
use wattle_formats::admission::Admission;
use wattle_formats::batch::Batch;
use wattle_formats::change::ChangeBatch;
use wattle_formats::entry::Entry;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;
use wattle_replica::output::{Durable, EntryId};

/// Replays the history up to an entry of the WAL, and stores the result. Logs why if it cannot.
pub(crate) fn snapshot_from_history(
    config: &Config,
    durable: &Durable,
) -> anyhow::Result<Option<(SnapshotFile, StoredSnapshot)>> {
    tracing::warn!("the snapshots are missing; replaying the local history");
    match locate(config, durable) {
        Ok(file) => {
            let written = snapshots::write(&config.data_dir.join("snapshots"), &file)?;
            tracing::info!(
                index = written.index,
                leaves = file.snapshot.head.size,
                "state rebuilt"
            );
            Ok(Some((file, written)))
        }
        Err(error) => {
            tracing::error!(error = format!("{error:#}"), "cannot replay the history");
            Ok(None)
        }
    }
}

fn locate(config: &Config, durable: &Durable) -> anyhow::Result<SnapshotFile> {
    let anchors = anchors(durable);
    let plan = match config.admission() {
        Some(Admission::Restored(plan)) if durable.start.index == FIRST_INDEX => Some(plan.id()),
        _ => None,
    };
    let mut replay = Replay::new(&config.genesis);
    for batch in replay::batches(replay::leaves(&config.data_dir.join("history"))) {
        let batch = batch?;
        let first = Entry::decode(&batch[0])?;
        if let Entry::Batch { header, .. } = &first
            && let Some(before) = anchors.get(header)
        {
            return Ok(replay.snapshot(*before));
        }
        replay.apply(&batch)?;
        if matches!(first, Entry::Recovery(request) if Some(request.id()) == plan) {
            return Ok(replay.snapshot(durable.start));
        }
    }
    bail!(
        "the history ends before the WAL begins; copy history/ from another node, or restore the \
         park (docs/guides/operator/backup-and-recovery.md)"
    )
}

/// Headers that first occur in the WAL, each with the Raft entry before it. Empty batches of the
/// same term and millisecond have equal headers, so those may also have occurred earlier.
fn anchors(durable: &Durable) -> Map<Vec<u8>, EntryId> {
    let mut anchors = Map::new();
    let mut before = durable.start;
    let mut last = (durable.start.term, Timestamp(u64::MAX));
    for entry in &durable.entries {
        let batch =
            Batch::decode(&entry.data).map(|batch| (batch.header, !batch.events.is_empty()));
        let step = |_| ChangeBatch::decode(&entry.data).map(|step| (step.header, false));
        if let Ok((header, has_events)) = batch.or_else(step) {
            let moment = (entry.term, header.body().time);
            if has_events || moment > last {
                anchors.entry(header.bytes().to_vec()).or_insert(before);
            }
            last = moment;
        }
        before = EntryId {
            index: entry.index,
            term: entry.term,
        };
    }
    anchors
}
