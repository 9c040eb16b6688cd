//! Rebuilds the ledger from the local history when no snapshot is readable.
//!
//! Up to the last seal before the snapshot's position, which the node has signed, the history is
//! replayed as its own log ([`OwnHead`]). Later leaves are applied and compared one by one.

use super::{SnapshotFile, SnapshotPosition};
use crate::history::HistoryReader;
use anyhow::{anyhow, ensure};
use std::io;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::Checkpoint;
use wattle_formats::log::tiles::{
    BoundTiles, TILE_WIDTH, TileFile, TileKind, TilePath, parse_bundle, partials_of, truncate,
};
use wattle_replica::output::SignedHead;
use wattle_replica::snapshot::Snapshot;
use wattle_state::ledger::{Ledger, OwnHead, begins_batch};

/// Rebuilds the snapshot at a position. `log` is the node's own log key.
///
/// # Errors
/// If a history file is missing or damaged, or the position belongs to another log.
pub(crate) fn rebuild(
    position: &SnapshotPosition,
    history: &HistoryReader,
    genesis: &Genesis,
    log: &SigningKey,
) -> anyhow::Result<SnapshotFile> {
    let head = &position.head;
    let mut ledger = match head.seals.last() {
        Some(seal) => {
            let own = own_head(seal, genesis, log)?;
            let open = open_files(position, history, seal.size)?;
            own.replay(&open, |path| history.tile(path))?
        }
        None => Ledger::found(genesis),
    };
    apply_rest(&mut ledger, position, history)?;
    let found = (ledger.size(), ledger.root());
    ensure!(
        found == (head.size, head.root),
        "the history's root at {} entries does not match the snapshot",
        head.size
    );
    Ok(SnapshotFile {
        snapshot: Snapshot {
            head: head.clone(),
            ledger: ledger.snapshot().to_bytes(),
        },
        partials: position.partials.clone(),
    })
}

/// Signs the seal's checkpoint again, as the node does at each start.
fn own_head(seal: &SignedHead, genesis: &Genesis, log: &SigningKey) -> anyhow::Result<OwnHead> {
    let checkpoint = Checkpoint::new(genesis.origin(), seal.size, seal.root)?;
    let mut note = checkpoint.to_note();
    note.add(checkpoint.sign(log))?;
    Ok(OwnHead::check::<io::Error>(&note, log)?)
}

/// The partial files for `size`, cut from the position's partial files if they cover the same
/// tiles, and otherwise from the history.
fn open_files(
    position: &SnapshotPosition,
    history: &HistoryReader,
    size: u64,
) -> anyhow::Result<Vec<TileFile>> {
    let file = |path: TilePath| {
        let wider = position.partials.iter().find(|file| {
            let found = file.path;
            (found.kind(), found.index()) == (path.kind(), path.index())
        });
        let bytes = match wider {
            Some(wider) => truncate(wider.bytes.clone(), &path),
            None => history.tile(&path)?,
        };
        let bytes = bytes.ok_or_else(|| anyhow!("history file {path} is missing"))?;
        Ok(TileFile { path, bytes })
    };
    partials_of(size).map(file).collect()
}

/// Applies and compares the leaves from the ledger's end up to the position.
fn apply_rest(
    ledger: &mut Ledger,
    position: &SnapshotPosition,
    history: &HistoryReader,
) -> anyhow::Result<()> {
    let from = ledger.size();
    let size = position.head.size;
    let width = u64::from(TILE_WIDTH);
    let read = |path: &TilePath| history.tile(path);
    let mut tiles = BoundTiles::new(size, position.partials.clone(), read);
    let mut leaves = Vec::new();
    for index in from / width..tiles.full_bundles() {
        let bundle = tiles.bundle(index)?;
        leaves.extend(bundle.leaves().map(<[u8]>::to_vec));
    }
    let is_bundle = |file: &&TileFile| file.path.kind() == TileKind::Entries;
    if let Some(open) = position.partials.iter().find(is_bundle) {
        let open = parse_bundle(&open.bytes, open.path.width())?;
        leaves.extend(open.into_iter().map(<[u8]>::to_vec));
    }
    let skipped = usize::try_from(from % width).expect("less than 256");
    let rest = leaves.get(skipped..).unwrap_or_default();
    for batch in rest.chunk_by(|_, next| !begins_batch(next)) {
        ledger.apply_leaves(batch)?;
    }
    Ok(())
}
