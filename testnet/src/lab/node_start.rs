//! Measures node startup by running a real process on a data directory built from a recording.
//!
//! The history is the recording's unchanged export. The other files determine where the state comes
//! from ([`Source`]).

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use serde::Serialize;
use wattle_client::keyfile;
use wattle_formats::batch::{Batch, SignedHeader};
use wattle_formats::entry::Entry;
use wattle_formats::log::TileBuilder;
use wattle_formats::registration::NodeId;
use wattle_node::clock::{ClockSettings, wall_ms};
use wattle_node::setup;
use wattle_node::snapshots::{SnapshotFile, Snapshots};
use wattle_node::storage::{Identity, Storage};
use wattle_replica::output::{EntryId, SignedHead, StoredEntry, StoredHardState, WriteBatch};
use wattle_replica::snapshot::{Roster, Snapshot, SnapshotHead};
use wattle_state::ledger::Ledger;

use crate::harness::export::{Export, copy_tree};
use crate::harness::keyring::{Keyring, NodeKey};
use crate::harness::park::{NodeProcess, node_config};
use crate::lab::measure::median;

/// The one node of a recording.
const NODE: NodeId = NodeId(1);
/// The timeout for a node to start listening, which allows for a long history.
const READY_MAX: Duration = Duration::from_secs(1_800);
/// Entries that are stored at a time.
const ENTRIES_TOGETHER: usize = 1_000;

/// Where a started node's state comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A snapshot of the last leaf.
    Snapshot,
    /// The node's history, replayed up to a missing snapshot.
    History,
    /// All Raft entries, without a snapshot.
    Entries,
}

/// What was measured.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StartFigures {
    /// Leaves of the history.
    pub entries: u64,
    /// Batches, which are Raft's entries.
    pub batches: u64,
    /// Where the state came from.
    pub source: Source,
    /// The size of the snapshot file, or 0 if the state came from entries.
    pub snapshot_bytes: u64,
    /// The time to serialize the state in microseconds, which is the only part of a snapshot that
    /// blocks the event loop.
    pub snapshot_stall_us: u64,
    /// Wall time from the process's start until it listens, in milliseconds: the median.
    pub listening_ms: u64,
    /// Processor time of it, in milliseconds: the median.
    pub processor_ms: u64,
    /// Peak memory during startup, in kilobytes.
    pub peak_memory_kb: u64,
    /// Its memory some seconds later, in kilobytes.
    pub idle_memory_kb: u64,
}

/// A data folder that is ready for a start, and what is known of it.
struct PreparedNode {
    node: NodeProcess,
    entries: u64,
    batches: u64,
    snapshot_bytes: u64,
    stall: Duration,
}

/// Builds a data directory in `folder` from a recording, and starts a node on it `passes` times.
/// The node idles for `idle_for` before its memory is measured.
///
/// # Errors
/// If the recording has other keys, a file cannot be written, or the node does not start.
pub fn measure(
    (recording, keyring): (&Path, &Keyring),
    folder: &Path,
    program: &Path,
    source: Source,
    (passes, idle_for): (usize, Duration),
) -> anyhow::Result<StartFigures> {
    let prepared = prepare(recording, keyring, folder, program, source)?;
    let mut walls = Vec::new();
    let mut processor = Vec::new();
    let mut peak = 0;
    let mut idle = 0;
    for _ in 0..passes {
        if source == Source::History {
            remove_snapshots(&folder.join("data/snapshots"))?;
        }
        let began = Instant::now();
        prepared.node.start()?;
        prepared.node.wait_until_ready(READY_MAX)?;
        walls.push(began.elapsed());
        processor.extend(prepared.node.processor_time());
        peak = peak.max(prepared.node.peak_memory_kb().unwrap_or(0));
        std::thread::sleep(idle_for);
        idle = idle.max(prepared.node.memory_kb().unwrap_or(0));
        // As after a power cut; the node gets no chance to write what would help the next start.
        prepared.node.kill()?;
    }
    Ok(StartFigures {
        entries: prepared.entries,
        batches: prepared.batches,
        source,
        snapshot_bytes: prepared.snapshot_bytes,
        snapshot_stall_us: u64::try_from(prepared.stall.as_micros())?,
        listening_ms: u64::try_from(median(walls).as_millis())?,
        processor_ms: u64::try_from(median(processor).as_millis())?,
        peak_memory_kb: peak,
        idle_memory_kb: idle,
    })
}

fn prepare(
    recording: &Path,
    keyring: &Keyring,
    folder: &Path,
    program: &Path,
    source: Source,
) -> anyhow::Result<PreparedNode> {
    let export = Export::open(&recording.join("export"))?;
    let record = export.genesis().body().nodes.first();
    let record = record.context("the genesis has no node")?;
    if *record != keyring.node_record(NODE, record.building) {
        bail!("this benchmark needs a recording from `bench record`, whose keys are known");
    }
    let data = folder.join("data");
    fs::create_dir_all(&data).with_context(|| format!("cannot create {}", data.display()))?;
    write_keys(keyring, &data)?;
    copy_tree(export.folder(), &data.join("history"))?;
    let size = export.checkpoint().size();
    let published = data.join("history/checkpoints");
    fs::create_dir_all(&published)?;
    fs::write(published.join(size.to_string()), export.note())?;
    let mut ledger = export.replay()?;
    let mut last = EntryId { index: 0, term: 1 };
    let mut stored = Vec::new();
    export.batches(&mut |leaves| {
        last.index += 1;
        if source == Source::Entries {
            stored.push(raft_entry(leaves, last.index)?);
        }
        Ok(())
    })?;
    write_store(&data, &export, last, stored)?;
    let mut snapshot_bytes = 0;
    let mut stall = Duration::ZERO;
    if source != Source::Entries {
        let began = Instant::now();
        let bytes = ledger.snapshot().to_bytes();
        stall = began.elapsed();
        snapshot_bytes = write_snapshot(&data, &export, &ledger, last, bytes)?;
    }
    let node = write_config(folder, &data, &export, &ledger, program)?;
    Ok(PreparedNode {
        node,
        entries: size,
        batches: last.index,
        snapshot_bytes,
        stall,
    })
}

/// Deletes the snapshots, but keeps their position files.
fn remove_snapshots(folder: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|found| found == "snapshot") {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

fn write_keys(keyring: &Keyring, data: &Path) -> anyhow::Result<()> {
    let keys = data.join("keys");
    fs::create_dir_all(&keys)?;
    for (name, key) in [
        ("transport", NodeKey::Transport),
        ("log", NodeKey::Log),
        ("cosigner", NodeKey::Cosigner),
        ("batch", NodeKey::Batch),
        ("receipt", NodeKey::Receipt),
    ] {
        let seed = keyring.node_seed(NODE, key);
        keyfile::write(&keys.join(format!("{name}.pem")), &seed, None)?;
    }
    Ok(())
}

/// The Raft entry that a batch's leaves came from.
fn raft_entry(leaves: &[Vec<u8>], index: u64) -> anyhow::Result<StoredEntry> {
    let Entry::Batch { header, .. } = Entry::decode(&leaves[0])? else {
        bail!("a batch begins with its header");
    };
    let header = SignedHeader::parse(&header)?;
    let mut events = Vec::new();
    for leaf in leaves {
        if let Entry::Event { signed, .. } = Entry::decode(leaf)? {
            events.push(signed);
        }
    }
    let batch = Batch { header, events };
    Ok(StoredEntry {
        index,
        term: batch.header.body().term,
        data: batch.encode(),
    })
}

fn write_store(
    data: &Path,
    export: &Export,
    last: EntryId,
    stored: Vec<StoredEntry>,
) -> anyhow::Result<()> {
    let identity = Identity {
        park: export.genesis().park(),
        node: NODE,
    };
    let (mut storage, _) = Storage::open(data, identity)?;
    for entries in stored.chunks(ENTRIES_TOGETHER) {
        storage.write(WriteBatch {
            entries: entries.to_vec(),
            ..WriteBatch::default()
        });
        storage.sync()?;
    }
    storage.write(WriteBatch {
        restarted: stored.is_empty().then_some(last),
        hard_state: Some(StoredHardState {
            term: last.term,
            vote: NODE.0,
            commit: last.index,
        }),
        signed: Some(SignedHead {
            size: export.checkpoint().size(),
            root: *export.checkpoint().root(),
        }),
        ..WriteBatch::default()
    });
    Ok(storage.sync()?)
}

fn write_snapshot(
    data: &Path,
    export: &Export,
    ledger: &Ledger,
    entry: EntryId,
    bytes: Vec<u8>,
) -> anyhow::Result<u64> {
    let size = ledger.size();
    let root = ledger.root();
    let head = SnapshotHead {
        entry,
        roster: Roster {
            voters: vec![NODE],
            learners: Vec::new(),
        },
        size,
        root,
        time: ledger.state().clock().time,
        seals: vec![SignedHead { size, root }],
    };
    let mut builder = TileBuilder::new();
    builder.push(&export.genesis().leaf());
    export.batches(&mut |leaves| {
        for leaf in leaves {
            builder.push(leaf);
        }
        builder.take_full();
        Ok(())
    })?;
    let ledger = bytes;
    let file = SnapshotFile {
        snapshot: Snapshot { head, ledger },
        partials: builder.partials(),
    };
    let mut snapshots = Snapshots::start(&data.join("snapshots"), None)?;
    fs::create_dir_all(data.join("snapshots"))?;
    snapshots.write(file)?;
    loop {
        if let Some(written) = snapshots.next_written()? {
            return Ok(written.bytes);
        }
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn write_config(
    folder: &Path,
    data: &Path,
    export: &Export,
    ledger: &Ledger,
    program: &Path,
) -> anyhow::Result<NodeProcess> {
    fs::write(folder.join("genesis"), export.genesis().signed())?;
    setup::create_network_key(&folder.join("network.key"))?;
    let clock = ClockSettings {
        speed: 1,
        wall_base_ms: wall_ms(),
        base_ms: ledger.state().clock().time.0,
        ..ClockSettings::default()
    };
    let config = node_config(folder, NODE, data.to_owned(), clock)?;
    NodeProcess::create(program, folder.join("node.toml"), &config)
}
