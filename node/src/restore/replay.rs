//! Replays tile files from the genesis, checking every signature and derived entry.

use crate::history::HistoryReader;
use crate::snapshots::SnapshotFile;
use anyhow::ensure;
use std::path::Path;
use wattle_formats::edition::EDITIONS;
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tiles::{TILE_WIDTH, TileBuilder, TileKind, TilePath, parse_bundle};
use wattle_replica::limits::SEALS_KEPT_MAX;
use wattle_replica::output::{EntryId, SignedHead};
use wattle_replica::snapshot::{Roster, Snapshot, SnapshotHead};
use wattle_state::ledger::{Applied, Ledger, begins_batch};

type Leaf = Vec<u8>;

/// A ledger, and what else its snapshot needs.
pub(super) struct Replay {
    pub(super) ledger: Ledger,
    tiles: TileBuilder,
    seals: Vec<SignedHead>,
}

impl Replay {
    pub(super) fn new(genesis: &Genesis) -> Replay {
        let mut tiles = TileBuilder::new();
        tiles.push(&genesis.leaf());
        Replay {
            ledger: Ledger::found(genesis),
            tiles,
            seals: Vec::new(),
        }
    }

    pub(super) fn apply(&mut self, batch: &[Leaf]) -> anyhow::Result<()> {
        let applied = self.ledger.apply_leaves(batch)?;
        ensure!(
            self.ledger.members().edition() <= EDITIONS.newest(),
            "the ledger is too new for this binary; upgrade wattled"
        );
        self.record(&applied);
        Ok(())
    }

    pub(super) fn record(&mut self, applied: &Applied) {
        for leaf in &applied.leaves {
            self.tiles.push(leaf);
        }
        self.tiles.take_full();
        self.seals
            .extend(applied.sealed.iter().map(|seal| SignedHead {
                size: seal.size(),
                root: *seal.root(),
            }));
        self.seals
            .drain(..self.seals.len().saturating_sub(SEALS_KEPT_MAX));
    }

    pub(super) fn snapshot(mut self, entry: EntryId) -> SnapshotFile {
        let members = self.ledger.members().membership();
        let head = SnapshotHead {
            entry,
            roster: Roster {
                voters: members.voters,
                learners: members.learners,
            },
            size: self.ledger.size(),
            root: self.ledger.root(),
            time: self.ledger.state().clock().time,
            seals: self.seals,
        };
        let ledger = self.ledger.snapshot().to_bytes();
        SnapshotFile {
            snapshot: Snapshot { head, ledger },
            partials: self.tiles.partials(),
        }
    }
}

/// All entries in a directory, up to the end of the widest partial bundle.
pub(super) fn leaves(folder: &Path) -> impl Iterator<Item = anyhow::Result<Leaf>> + use<> {
    let files = HistoryReader::new(folder);
    let mut is_over = false;
    let bundles = (0..).map_while(move |index| {
        let leaves: Vec<_> = match (!is_over).then(|| bundle(&files, index))? {
            Ok(leaves) => leaves.into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        };
        is_over = leaves.len() < usize::from(TILE_WIDTH);
        Some(leaves)
    });
    bundles.flatten()
}

fn bundle(files: &HistoryReader, index: u64) -> anyhow::Result<Vec<Leaf>> {
    for width in (1..=TILE_WIDTH).rev() {
        let bytes = files.tile(&TilePath::new(TileKind::Entries, index, width)?)?;
        // A power cut can leave the newest partial file incomplete.
        if let Some(Ok(leaves)) = bytes.as_ref().map(|bytes| parse_bundle(bytes, width)) {
            return Ok(leaves.into_iter().map(<[u8]>::to_vec).collect());
        }
    }
    Ok(Vec::new())
}

/// Groups the entries after the first by batch.
pub(crate) fn batches(
    leaves: impl Iterator<Item = anyhow::Result<Leaf>>,
) -> impl Iterator<Item = anyhow::Result<Vec<Leaf>>> {
    let mut leaves = leaves.skip(1).peekable();
    std::iter::from_fn(move || {
        let first = leaves.next()?;
        let rest = std::iter::from_fn(|| {
            leaves.next_if(|leaf| !leaf.as_ref().is_ok_and(|leaf| begins_batch(leaf)))
        });
        Some(std::iter::once(first).chain(rest).collect())
    })
}
