//! Saves the entries that a stopped node has only in its write-ahead log and its snapshot.

use std::path::Path;

use anyhow::Context as _;
use wattle_client::export::tail::Tail;
use wattle_formats::log::tiles::TILE_WIDTH;
use wattle_replica::replica::Replica;

use super::{open_store, replica_config, resume};
use crate::config::Config;

/// Writes them into the data directory, in the form that a backup has. The node signs nothing.
pub(super) fn save(path: &Path) -> anyhow::Result<()> {
    let config = Config::load(path)?;
    let (_storage, mut durable) = open_store(&config)?;
    let (history, _snapshots, loaded) = resume(&config, &mut durable)?;
    // Another node may have confirmed an entry before this one learned of its commit.
    if let Some(last) = durable.entries.last() {
        durable.hard_state.commit = last.index;
    }

    // A power cut may have lost the partial bundle of the last checkpoint.
    let width = u64::from(TILE_WIDTH);
    let start = history.published() / width * width;
    let mut leaves: Vec<_> = history
        .full_files()
        .leaves_from(start)
        .collect::<Result<_, _>>()?;
    let replica = replica_config(&config, 1, 0);
    Replica::streaming(replica, durable, loaded, |first, replayed| {
        let skipped = start.saturating_sub(first) as usize;
        leaves.extend(replayed.iter().skip(skipped).cloned());
    })?;

    let saved = Tail::replace(&config.data_dir, start, leaves);
    saved.map(drop).context("cannot save the unsealed entries")
}
