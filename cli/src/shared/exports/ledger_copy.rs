//! The sealed and unsealed entries of a running park, a backup or a stopped node, unverified.

use std::path::PathBuf;

use tr::tr;
use wattle_client::export::tail;
use wattle_client::{Client, retrying};
use wattle_formats::entry::Entry;
use wattle_formats::export::{self, Entries, Source as _, unsealed};
use wattle_formats::hash::Hash;
use wattle_formats::log::{Checkpoint, Note, TileHashes, proof};
use wattle_region::archive::Files;

use crate::shared::exports::verified;
use crate::shared::terminal::failure::{Exit, Failure};

/// A node's own copy of the sealed ledger.
pub(crate) const HISTORY: &str = "history";

pub(crate) enum LedgerCopy {
    /// Read with an office key.
    Running(Box<Client>),
    Backup(Files),
    /// A node's directory and its history. `wattled` has saved its unsealed entries.
    Node(PathBuf, Files),
}

type EntryList<'a> = Box<dyn Iterator<Item = Result<Entry, Failure>> + 'a>;

impl LedgerCopy {
    pub(crate) fn of_node(directory: PathBuf) -> Result<LedgerCopy, Failure> {
        let history = verified::open(&directory.join(HISTORY), [])?;
        Ok(LedgerCopy::Node(directory, history))
    }

    /// The entries from `from` on.
    pub(crate) fn entries(&self, from: u64) -> Result<EntryList<'_>, Failure> {
        let (files, tail) = match self {
            LedgerCopy::Running(client) => return pages(client, from),
            LedgerCopy::Backup(files) => (files, tail::joined(|name| files.read(name, usize::MAX))),
            LedgerCopy::Node(directory, files) => {
                let read = |name: &str| Ok(retrying::read(directory.join(name)).ok());
                (files, tail::joined(read))
            }
        };

        let tail = tail.ok().flatten().unwrap_or_default();
        let start = tail.first_chunk().map(|first| u64::from_le_bytes(*first));
        let start = start.filter(|start| *start <= self.sealed());
        let sealed = start.unwrap_or_else(|| self.sealed());
        let unsealed = unsealed::decode(&tail, from.max(sealed)).unwrap_or_default();
        let unsealed = unsealed.into_iter().map(|leaf| decode(&leaf));
        if from >= sealed {
            return Ok(Box::new(unsealed));
        }

        let entries = Entries::open_partial(files)?.starting_at(from);
        let entries = entries.take((sealed - from) as usize);
        Ok(Box::new(
            entries.map(|read| Ok(read?.entry)).chain(unsealed),
        ))
    }

    /// The roots at its last checkpoint, and at sizes that are ever further below that.
    pub(crate) fn roots(&self) -> Vec<(u64, Hash)> {
        let sealed = self.sealed();
        let distances = std::iter::once(0).chain((0..u64::BITS).map(|power| 1 << power));
        let sizes = distances.map_while(|distance| sealed.checked_sub(distance));
        sizes
            .filter_map(|size| Some((size, self.root_at(size, sealed)?)))
            .collect()
    }

    /// The greatest of another copy's [`roots`](LedgerCopy::roots) that this one shares.
    pub(crate) fn common_size(&self, roots: &[(u64, Hash)]) -> u64 {
        let sealed = self.sealed();
        let mut roots = roots.iter().take(u64::BITS as usize);
        let shared = roots
            .find(|(size, root)| *size <= sealed && self.root_at(*size, sealed) == Some(*root));
        shared.map_or(0, |(size, _)| *size)
    }

    fn sealed(&self) -> u64 {
        let checkpoint = match self {
            LedgerCopy::Running(client) => client
                .checkpoint()
                .ok()
                .and_then(|note| Checkpoint::parse(Note::parse(note.as_bytes()).ok()?.text()).ok()),
            LedgerCopy::Backup(files) | LedgerCopy::Node(_, files) => export::checkpoint(files)
                .ok()
                .map(|(_, checkpoint)| checkpoint),
        };
        checkpoint.map_or(0, |checkpoint| checkpoint.size())
    }

    fn root_at(&self, size: u64, sealed: u64) -> Option<Hash> {
        let mut hashes = TileHashes::new(sealed, |path| match self {
            LedgerCopy::Running(client) => client.tile(path).map_err(|error| error.to_string()),
            LedgerCopy::Backup(files) | LedgerCopy::Node(_, files) => {
                export::tile_bytes(files, *path).map(|(_, bytes)| bytes)
            }
        });
        proof::root(&mut hashes, size).ok()
    }
}

fn pages(client: &Client, mut next: u64) -> Result<EntryList<'_>, Failure> {
    let size = client.status()?.tree_size;
    let pages = std::iter::from_fn(move || {
        let page = (next < size).then(|| client.leaves(next, size - next))?;
        next = match &page {
            Ok(leaves) if !leaves.is_empty() => next + leaves.len() as u64,
            _ => size,
        };
        Some(match page {
            Ok(leaves) => leaves.iter().map(|leaf| decode(leaf)).collect(),
            Err(error) => vec![Err(error.into())],
        })
    });
    Ok(Box::new(pages.flatten()))
}

fn decode(leaf: &[u8]) -> Result<Entry, Failure> {
    Entry::decode(leaf)
        .map_err(|error| Failure::of(Exit::Verification, &error, tr!("use another backup")))
}
