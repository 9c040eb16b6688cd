//! `wattled restore`: builds a new node's data from a backup and a signed plan.
//!
//! Every new voter replays the backup and appends the same recovery entry. The result becomes its
//! snapshot at Raft index 1, so the new cluster shares no Raft state with the old one.

mod locate;
pub(crate) mod replay;

pub(crate) use locate::snapshot_from_history;

use crate::config::Config;
use crate::history::History;
use crate::lock_states::LockStates;
use crate::storage::{Identity, Storage};
use crate::{folder, snapshots};
use anyhow::{Context as _, anyhow, bail, ensure};
use replay::Replay;
use std::fs;
use std::path::{Path, PathBuf};
use wattle_archive::Archive;
use wattle_client::export::Origin;
use wattle_client::export::tail;
use wattle_client::local;
use wattle_formats::admission::Admission;
use wattle_formats::export::{Source as _, unsealed};
use wattle_formats::log::{Checkpoint, Note};
use wattle_formats::recovery::Request;
use wattle_replica::LockDetector;
use wattle_replica::output::{EntryId, StoredHardState, WriteBatch};

/// The Raft index that stands for the restored ledger.
const FIRST_INDEX: u64 = 1;
/// The data is built here, so that an interrupted restore can be repeated.
const STAGING: &str = "restoring";
/// What is moved into place. The node does not start without the last.
const PARTS: [&str; 3] = ["history", "snapshots", "wal"];

/// A node of a recovery plan was started without its data.
#[derive(Debug, thiserror::Error)]
#[error("this node has not been restored yet; run: wattled restore --config FILE --from BACKUP")]
pub(crate) struct NotRestored;

/// Restores the node of a configuration file from a backup or an export.
///
/// # Errors
/// If the node already has data, the plan is not authorized, or the backup does not match it.
pub fn run(config: &Path, from: &Path) -> anyhow::Result<()> {
    let config = Config::load(config).context("cannot restore the node")?;
    let from = &wattle_client::export::locate(from);
    let is_named = |plan: &Admission| plan.nodes().contains(&config.record);
    let Some(Admission::Restored(plan)) = config.admission().filter(is_named) else {
        bail!(
            "the node's registration is not a recovery plan that names it; create a node with \
             `wattle node init --join` and use the file from `wattle recovery plan`"
        );
    };
    let data = &config.data_dir;
    let staging = config.data_dir.join(STAGING);
    let is_interrupted = staging.join("wal").exists() && !data.join("wal").exists();
    ensure!(
        !config.used_mark().exists()
            && (is_interrupted || PARTS.iter().all(|part| !data.join(part).exists())),
        "{} already holds a node's data; start that node, or restore a new one",
        data.display()
    );
    // Once a part has been moved, the others are complete.
    if !data.join(PARTS[0]).exists() {
        if staging.exists() {
            fs::remove_dir_all(&staging)?;
        }
        unpacked(from, &staging)
            .and_then(|from| build(&config, &plan, &from, &staging))
            .with_context(|| format!("cannot restore from {}", from.display()))?;
    }
    for part in PARTS.iter().filter(|part| staging.join(part).exists()) {
        fs::rename(staging.join(part), data.join(part))?;
        folder::sync(data)?;
    }
    fs::remove_dir_all(&staging)?;
    local::copy_records(&from.join(local::BACKUP_FOLDER), data)?;
    local::return_to_owner(data)?;
    tracing::info!(id = %plan.id(), "restored; start the node with wattled run");
    Ok(())
}

/// Keeps a node from using up its keys on an empty ledger.
pub(crate) fn check_done(config: &Config) -> Result<(), NotRestored> {
    let has_data = config.used_mark().exists() || config.data_dir.join("wal").exists();
    match config.admission() {
        Some(Admission::Restored(_)) if !has_data => Err(NotRestored),
        _ => Ok(()),
    }
}

/// The directory of a backup. A ZIP file is extracted below `staging`.
fn unpacked(from: &Path, staging: &Path) -> anyhow::Result<PathBuf> {
    if !from.is_file() {
        return Ok(from.to_owned());
    }
    let archive = Archive::new(fs::File::open(from)?)?;
    let directory = staging.join("backup");
    let origin = Origin::Files(&archive);
    origin.extend(&origin.checkpoint()?, &directory, |_, _| {})?;
    if let Some(tail) = tail::joined(|name| archive.read(name, usize::MAX))? {
        fs::write(directory.join(unsealed::FILE), tail)?;
    }
    Ok(directory)
}

fn build(config: &Config, plan: &Request, from: &Path, staging: &Path) -> anyhow::Result<()> {
    let restore = plan
        .operation
        .restore()
        .context("the plan is not a restore")?;
    let note = fs::read(from.join("checkpoint")).context("cannot read its checkpoint")?;
    let sealed = Checkpoint::parse(Note::parse(&note)?.text())?.size();
    let tail = match tail::joined(|name| folder::read_if_there(&from.join(name)))?
        .filter(|_| sealed < restore.size)
    {
        Some(bytes) => {
            unsealed::decode(&bytes, sealed).context("its `unsealed` file is damaged")?
        }
        None => Vec::new(),
    };
    let leaves = replay::leaves(from)
        .take(usize::try_from(sealed)?)
        .chain(tail.into_iter().map(Ok));
    let mut history = History::open(&staging.join("history"))?;
    history.append(0, &[config.genesis.leaf()])?;
    let mut replay = Replay::new(&config.genesis);
    let mut locks = LockDetector::default();
    for batch in replay::batches(leaves.take(usize::try_from(restore.size)?)) {
        let batch = batch?;
        replay.apply(&batch)?;
        if locks.observe(&replay.ledger).is_some() {
            LockStates::new(&config.data_dir).save(replay.ledger.clone())?;
        }
        history.append(history.size(), &batch)?;
    }
    ensure!(
        (replay.ledger.size(), replay.ledger.root()) == (restore.size, restore.root),
        "it does not contain the {} entries that the plan names; use the backup that the plan was made from",
        restore.size
    );
    let applied = replay
        .ledger
        .recover(plan)
        .map_err(|rejection| anyhow!("{}: {}", rejection.name(), rejection.sentence()))?;
    history.append(applied.first, &applied.leaves)?;
    replay.record(&applied);

    let mut notes = vec![(sealed, note)];
    for file in fs::read_dir(from.join("checkpoints")).into_iter().flatten() {
        let file = file?;
        if let Some(size) = file.file_name().to_str().and_then(|name| name.parse().ok()) {
            notes.push((size, fs::read(file.path())?));
        }
    }
    notes.retain(|(size, _)| *size <= restore.size);
    history.inherit(&notes)?;

    let term = replay.ledger.state().clock().term + 1;
    let entry = EntryId {
        index: FIRST_INDEX,
        term,
    };
    snapshots::write(&staging.join("snapshots"), &replay.snapshot(entry))?;
    let identity = Identity {
        park: config.genesis.park(),
        node: config.record.id,
    };
    let (mut storage, _) = Storage::open(staging, identity)?;
    storage.write(WriteBatch {
        restarted: Some(entry),
        hard_state: Some(StoredHardState {
            term,
            vote: 0,
            commit: FIRST_INDEX,
        }),
        ..WriteBatch::default()
    });
    Ok(storage.sync()?)
}
