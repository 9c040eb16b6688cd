//! Compares local replay with a replay that compares every leaf, and with only reading and hashing.
//! All three run on one thread, without checking signatures.

use std::fs;
use std::io;
use std::path::Path;

use anyhow::{Context, ensure};
use serde::Serialize;
use wattle_formats::log::Note;
use wattle_formats::log::tiles::{BoundTiles, TileFile, TilePath, partials_of};
use wattle_formats::registration::NodeId;
use wattle_state::ledger::{Ledger, OwnError, OwnHead};

use crate::harness::export::Export;
use crate::harness::keyring::{Keyring, NodeKey};
use crate::lab::measure::{median, timed};

/// The one node of a recording.
const NODE: NodeId = NodeId(1);

/// What was measured; times are processor time, medians over the passes.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Figures {
    /// Leaves.
    pub entries: u64,
    /// Own replay, nanoseconds an entry.
    pub own_ns: f64,
    /// Replay that rebuilds and compares every leaf, in nanoseconds per entry.
    pub compared_ns: f64,
    /// Reading and hashing alone, nanoseconds an entry.
    pub hashed_ns: f64,
    /// Own replay, entries a second.
    pub own_per_second: f64,
    /// The time to serialize the state for a snapshot, in milliseconds.
    pub snapshot_ms: f64,
    /// Its bytes.
    pub snapshot_bytes: usize,
}

/// Replays a recording.
///
/// # Errors
/// If it cannot be read, was signed with other keys, or the replays reach different states.
pub fn measure(recording: &Path, keyring: &Keyring, passes: usize) -> anyhow::Result<Figures> {
    let export = Export::open(&recording.join("export"))?;
    let folder = export.folder();
    let open = open_files(folder, export.checkpoint().size())?;
    let mut own = vec![];
    let mut compared = vec![];
    let mut hashed = vec![];
    let mut written = vec![];
    let mut snapshot_bytes = 0;
    for _ in 0..passes {
        let (ledger, ns) = timed(|| replay_own(&export, keyring, &open));
        own.push(ns);
        let (bytes, ns) = timed(|| ledger.map(|mut ledger| ledger.snapshot().to_bytes()));
        written.push(ns);
        let bytes = bytes?;
        let (ledger, ns) = timed(|| export.replay());
        compared.push(ns);
        ensure!(
            ledger?.snapshot().to_bytes() == bytes,
            "the two replays produced different states"
        );
        snapshot_bytes = bytes.len();
        let (read, ns) = timed(|| hash(folder, export.checkpoint().size(), &open));
        read?;
        hashed.push(ns);
    }
    let entries = export.checkpoint().size();
    let each = |times| median(times) / entries as f64;
    let own_ns = each(own);
    Ok(Figures {
        entries,
        own_ns,
        compared_ns: each(compared),
        hashed_ns: each(hashed),
        own_per_second: 1e9 / own_ns,
        snapshot_ms: median(written) / 1e6,
        snapshot_bytes,
    })
}

fn open_files(folder: &Path, size: u64) -> anyhow::Result<Vec<TileFile>> {
    let file = |path: TilePath| {
        let bytes = fs::read(folder.join(path.to_string()));
        let bytes = bytes.with_context(|| format!("{path} cannot be read"))?;
        Ok(TileFile { path, bytes })
    };
    partials_of(size).map(file).collect()
}

fn reader(folder: &Path) -> impl FnMut(&TilePath) -> io::Result<Option<Vec<u8>>> {
    |path: &TilePath| match fs::read(folder.join(path.to_string())) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => bytes.map(Some),
    }
}

fn replay_own(export: &Export, keyring: &Keyring, open: &[TileFile]) -> anyhow::Result<Ledger> {
    let note = Note::parse(export.note().as_bytes())?;
    let key = keyring.node_key(NODE, NodeKey::Log);
    let head: Result<OwnHead, OwnError<io::Error>> = OwnHead::check(&note, &key);
    Ok(head?.replay(open, reader(export.folder()))?)
}

fn hash(folder: &Path, size: u64, open: &[TileFile]) -> anyhow::Result<()> {
    let mut tiles = BoundTiles::new(size, open.to_vec(), reader(folder));
    for index in 0..tiles.full_bundles() {
        tiles.bundle(index)?;
    }
    Ok(())
}
