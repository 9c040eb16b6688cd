//! The regulator's own archives, as a source of tiles.

use crate::Error;
use crate::manifest::{Manifest, Segment};
use crate::store::Store;
use std::io::Cursor;
use wattle_archive::Archive;
use wattle_formats::export::tile_bytes;
use wattle_formats::log::TilePath;
use wattle_formats::log::tiles::truncate;
use wattle_verify::start::path_in_log;

type InMemoryArchive = Archive<Cursor<Vec<u8>>>;

pub(super) struct StoredSegments<'a> {
    store: &'a Store,
    /// The current history, then abandoned ones, with which it shares a prefix.
    pub(super) histories: Vec<Vec<Segment>>,
    /// The last archive read: its history, its end and its content.
    open: Option<(usize, u64, InMemoryArchive)>,
    /// Segments that must be downloaded again.
    pub(super) damaged: Vec<Segment>,
    /// A failure of the store itself, which must not be blamed on the park.
    pub(super) error: Option<Error>,
}

impl<'a> StoredSegments<'a> {
    pub(super) fn new(store: &'a Store, manifest: &Manifest) -> StoredSegments<'a> {
        let histories = [&manifest.segments]
            .into_iter()
            .chain(manifest.abandoned.iter().rev());
        StoredSegments {
            store,
            histories: histories.cloned().collect(),
            open: None,
            damaged: Vec::new(),
            error: None,
        }
    }

    pub(super) fn read(&mut self, history: usize, path: TilePath) -> Option<Vec<u8>> {
        let from_open = |stored: &StoredSegments<'_>| {
            let (_, to, archive) = stored.open.as_ref().filter(|open| open.0 == history)?;
            let own = path_in_log(path.kind(), path.index(), *to).ok()?;
            truncate(tile_bytes(archive, own).ok()?.1, &path)
        };
        if let Some(bytes) = from_open(self) {
            return Some(bytes);
        }
        let last = path.leaves().end - 1;
        let segment = self.histories[history]
            .iter()
            .find(|it| (it.from..it.to).contains(&last) && !self.damaged.contains(it))?;
        match unpack(self.store, segment) {
            Ok(archive) => self.open = Some((history, segment.to, archive)),
            Err(Error::Damaged(_)) => self.damaged.push(segment.clone()),
            Err(error) => self.error = Some(error),
        }
        from_open(self)
    }
}

/// A segment that ends before a signed checkpoint has only tiles.
pub(super) fn unpack(store: &Store, segment: &Segment) -> Result<InMemoryArchive, Error> {
    Archive::at_top(Cursor::new(segment.archive.read(store)?))
        .map_err(|_| Error::Damaged(segment.archive.key.clone()))
}
