//! Reads an export at an earlier size. Its partial tiles are prefixes of the later tiles.

use crate::start::path_in_log;
use std::io;
use wattle_formats::export::Source;
use wattle_formats::log::tiles::{TilePath, truncate};

/// An export of `size` entries that also serves the partial tiles of earlier sizes.
pub(super) struct EarlierTileSource<'a> {
    pub(super) source: &'a dyn Source,
    pub(super) size: u64,
}

impl Source for EarlierTileSource<'_> {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        if let Some(bytes) = self.source.read(path, bytes_max)? {
            return Ok(Some(bytes));
        }
        let Some(partial) = path.parse::<TilePath>().ok().filter(|path| !path.is_full()) else {
            return Ok(None);
        };
        let wider = path_in_log(partial.kind(), partial.index(), self.size);
        let wider = wider.map_err(io::Error::other)?;
        let bytes = self.source.read(&wider.to_string(), bytes_max)?;
        Ok(bytes.and_then(|bytes| truncate(bytes, &partial)))
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.source.list()
    }
}
