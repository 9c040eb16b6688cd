//! Entries of an export by their number, one bundle in memory at a time.

use std::cell::RefCell;

use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::export::{Source, tile_bytes};
use wattle_formats::genesis::Genesis;
use wattle_formats::log::tiles::{TILE_WIDTH, TileKind, TilePath, parse_bundle};
use wattle_words::language::translated;

/// A bundle's index and its leaves.
type Bundle = (u64, Vec<Vec<u8>>);

/// The entries of a log of some size.
pub(crate) struct Leaves {
    size: u64,
    last: RefCell<Option<Bundle>>,
}

impl Leaves {
    pub(crate) fn new(size: u64) -> Leaves {
        Leaves {
            size,
            last: RefCell::new(None),
        }
    }

    /// The number of entries.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// The bytes of a leaf, or why there are none.
    pub(crate) fn leaf(&self, source: &dyn Source, index: u64) -> Result<Vec<u8>, String> {
        let width = u64::from(TILE_WIDTH);
        let bundle = index / width;
        let place = (index % width) as usize;
        let mut last = self.last.borrow_mut();
        if last.as_ref().is_none_or(|(known, _)| *known != bundle) {
            *last = Some((bundle, self.read(source, bundle)?));
        }
        let leaves = last.as_ref().map(|(_, leaves)| leaves);
        let leaf = leaves.and_then(|leaves| leaves.get(place));
        leaf.cloned()
            .ok_or_else(|| format!("the log has no entry {index}"))
    }

    fn read(&self, source: &dyn Source, bundle: u64) -> Result<Vec<Vec<u8>>, String> {
        let width = u64::from(TILE_WIDTH);
        let wanted = self.size.saturating_sub(bundle * width).min(width);
        let wanted = u16::try_from(wanted).unwrap_or(TILE_WIDTH);
        let path = TilePath::new(TileKind::Entries, bundle, wanted);
        let path = path.map_err(|error| error.to_string())?;
        let (path, bytes) = tile_bytes(source, path)?;
        let leaves = parse_bundle(&bytes, path.width()).map_err(|error| error.to_string())?;
        let leaves = leaves.into_iter().take(usize::from(wanted));
        Ok(leaves.map(<[u8]>::to_vec).collect())
    }

    /// An entry, or why there is none.
    pub(crate) fn entry(&self, source: &dyn Source, index: u64) -> Result<Entry, String> {
        Entry::decode(&self.leaf(source, index)?).map_err(|error| error.to_string())
    }
}

/// An entry's `Debug` text, with its signed bytes decoded.
pub(crate) fn content(entry: &Entry) -> String {
    match entry {
        Entry::Genesis(signed) => match Genesis::parse(signed) {
            Ok(genesis) => format!("{:?}", genesis.body()),
            Err(error) => error.to_string(),
        },
        Entry::Batch { header, dropped } => match SignedHeader::parse(header) {
            Ok(header) if dropped.is_empty() => format!("{:?}", header.body()),
            Ok(header) => format!("({:?}, {dropped:?})", header.body()),
            Err(error) => error.to_string(),
        },
        Entry::Event { signed, .. } => match SignedEvent::parse(signed) {
            Ok(event) => format!("{:?}", event.body()),
            Err(rule) => rule.sentence().to_owned(),
        },
        Entry::Derived { fact, .. } => format!("{fact:?}"),
        other => format!("{other:?}"),
    }
}

/// The translated name of an entry's action, fact or kind.
pub(crate) fn name(entry: &Entry) -> String {
    let name = match entry {
        Entry::Event { signed, .. } => match SignedEvent::parse(signed) {
            Ok(event) => event.body().action.name(),
            Err(_) => "event",
        },
        Entry::Derived { fact, .. } => fact.name(),
        other => other.kind(),
    };
    translated(name).replace('_', " ")
}
