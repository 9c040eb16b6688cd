//! The entries of an export in order, one bundle in memory at a time.

use crate::codec::CodecError;
use crate::entry::Entry;
use crate::export::{Source, checkpoint, is_cut, tile_bytes};
use crate::genesis::{Genesis, GenesisError};
use crate::log::checkpoint::Checkpoint;
use crate::log::tiles::{TILE_WIDTH, TileKind, TilePath, parse_bundle};
use thiserror::Error;

/// An entry with its index in the log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IndexedEntry {
    /// Index of the leaf.
    pub index: u64,
    /// The decoded leaf.
    pub entry: Entry,
}

/// Why an export cannot be read to its end.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum EntriesError {
    /// There is no usable checkpoint.
    #[error("the export has no valid checkpoint: {reason}; export the ledger again")]
    Checkpoint {
        /// What is wrong with it.
        reason: String,
    },
    /// A bundle is missing, unreadable or malformed.
    #[error("cannot read entries starting at {first}: {reason}; export the ledger again")]
    Bundle {
        /// Its first entry.
        first: u64,
        /// What is wrong with it.
        reason: String,
    },
    /// The leaves of a view cannot be read.
    #[error("cannot read the participant view: {reason}; request a new copy")]
    View {
        /// What is wrong with it.
        reason: String,
    },
    /// A leaf does not decode.
    #[error("entry {index} is malformed; export the ledger again")]
    Leaf {
        /// Index of the leaf.
        index: u64,
        /// Why.
        #[source]
        source: CodecError,
    },
    /// The export omits the start of its log.
    #[error("this export is partial, but the operation needs the full ledger; use a full export")]
    Cut,
    /// Leaf 0 is not a genesis.
    #[error("entry 0 is not a genesis record; export the ledger again")]
    NoGenesis,
    /// Leaf 0 holds a genesis that cannot be used.
    #[error("the genesis record in entry 0 is invalid; export the ledger again")]
    Genesis(#[source] GenesisError),
}

/// The entries that an export's checkpoint covers, in order. After an error there are no more.
pub struct Entries<'a> {
    source: &'a dyn Source,
    checkpoint: Checkpoint,
    bundle: std::vec::IntoIter<Vec<u8>>,
    next: u64,
    is_broken: bool,
}

impl<'a> Entries<'a> {
    /// Reads the checkpoint; the entries are read as they are asked for.
    ///
    /// # Errors
    /// [`EntriesError::Checkpoint`] and [`EntriesError::Cut`].
    pub fn open(source: &'a dyn Source) -> Result<Entries<'a>, EntriesError> {
        if is_cut(source).unwrap_or(false) {
            return Err(EntriesError::Cut);
        }
        Entries::open_partial(source)
    }

    /// Also accepts a cut export, which can only be read with [`Entries::starting_at`].
    ///
    /// # Errors
    /// [`EntriesError::Checkpoint`].
    pub fn open_partial(source: &'a dyn Source) -> Result<Entries<'a>, EntriesError> {
        let checkpoint = checkpoint(source);
        let (_, checkpoint) = checkpoint.map_err(|reason| EntriesError::Checkpoint { reason })?;
        Ok(Entries {
            source,
            checkpoint,
            bundle: Vec::new().into_iter(),
            next: 0,
            is_broken: false,
        })
    }

    /// The export's checkpoint, which has not been verified.
    pub fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Iterates from the entry at `index`.
    pub fn starting_at(
        mut self,
        index: u64,
    ) -> impl Iterator<Item = Result<IndexedEntry, EntriesError>> + use<'a> {
        self.next = index - index % u64::from(TILE_WIDTH);
        self.bundle = Vec::new().into_iter();
        self.filter(move |entry| entry.as_ref().map_or(true, |entry| entry.index >= index))
    }

    fn read_bundle(&mut self) -> Result<(), EntriesError> {
        let first = self.next;
        let failed = |reason: String| EntriesError::Bundle { first, reason };
        let width = u64::from(TILE_WIDTH);
        let wanted = u16::try_from((self.checkpoint.size() - first).min(width))
            .expect("a bundle is at most 256 leaves wide");
        let path = TilePath::new(TileKind::Entries, first / width, wanted)
            .map_err(|error| failed(error.to_string()))?;
        let (path, bytes) = tile_bytes(self.source, path).map_err(failed)?;
        let leaves = parse_bundle(&bytes, path.width())
            .map_err(|error| failed(format!("{path}: {error}")))?;
        let leaves: Vec<Vec<u8>> = leaves
            .into_iter()
            .take(usize::from(wanted))
            .map(<[u8]>::to_vec)
            .collect();
        self.bundle = leaves.into_iter();
        Ok(())
    }

    fn read_next(&mut self) -> Result<IndexedEntry, EntriesError> {
        if self.bundle.len() == 0 {
            self.read_bundle()?;
        }
        let index = self.next;
        let bytes = self
            .bundle
            .next()
            .expect("a bundle that was read has leaves");
        let entry = Entry::decode(&bytes).map_err(|source| EntriesError::Leaf { index, source })?;
        self.next += 1;
        Ok(IndexedEntry { index, entry })
    }
}

impl Iterator for Entries<'_> {
    type Item = Result<IndexedEntry, EntriesError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_broken || self.next >= self.checkpoint.size() {
            return None;
        }
        let read = self.read_next();
        self.is_broken = read.is_err();
        Some(read)
    }
}

/// The genesis that an export begins with.
///
/// # Errors
/// [`EntriesError`].
pub fn genesis(source: &dyn Source) -> Result<Genesis, EntriesError> {
    let first = Entries::open(source)?.next();
    let first = first.transpose()?.map(|first| first.entry);
    let Some(Entry::Genesis(signed)) = first else {
        return Err(EntriesError::NoGenesis);
    };
    Genesis::parse(&signed).map_err(EntriesError::Genesis)
}
