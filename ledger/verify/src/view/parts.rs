//! The leaves of a view, in order, one part in memory at a time.

use crate::claim::Findings;
use crate::read_checkpoint;
use crate::reason::Reason;
use wattle_formats::entry::Entry;
use wattle_formats::export::{EntriesError, IndexedEntry, Source};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::view::{
    HEADER_BYTES_MAX, HEADER_PATH, Header, PART_BYTES_MAX, Record, parse_part, part_path,
};

/// A leaf with its index.
pub(super) type IndexedLeaf = (u64, Vec<u8>);

/// A format error in a view, and the entry at which it was detected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ViewFormatError {
    pub(super) entry: Option<u64>,
    pub(super) reason: Reason,
}

/// Reads a view's header. Returns `None` if the source is not a view.
pub(super) fn header(source: &dyn Source) -> Result<Option<Header>, String> {
    let bytes = match source.read(HEADER_PATH, HEADER_BYTES_MAX) {
        Ok(Some(bytes)) => bytes,
        Ok(None) => return Ok(None),
        Err(error) => return Err(format!("cannot read `{HEADER_PATH}`: {error}")),
    };
    let header = Header::parse(&bytes);
    header
        .map(Some)
        .map_err(|error| format!("`{HEADER_PATH}`: {error}"))
}

/// Reads the parts that a header declares. Iteration ends after an error.
pub(super) struct Parts<'a> {
    source: &'a dyn Source,
    header: Header,
    part: std::vec::IntoIter<IndexedLeaf>,
    /// The next part's number.
    next: u64,
    /// The size of the previous part, in bytes.
    bytes: usize,
    last: Option<u64>,
    read: u64,
    is_over: bool,
}

impl<'a> Parts<'a> {
    pub(super) fn new(source: &'a dyn Source, header: Header) -> Parts<'a> {
        Parts {
            source,
            header,
            part: Vec::new().into_iter(),
            next: 0,
            bytes: PART_BYTES_MAX,
            last: None,
            read: 0,
            is_over: false,
        }
    }

    fn read_part(&mut self) -> Result<(), String> {
        let path = part_path(self.next);
        let bytes = match self.source.read(&path, PART_BYTES_MAX) {
            Ok(Some(bytes)) => bytes,
            Ok(None) => return Err(format!("{path} is missing")),
            Err(error) => return Err(format!("cannot read {path}: {error}")),
        };
        let records = parse_part(&bytes).map_err(|error| format!("{path}: {error}"))?;
        let first: &Record<'_> = records.first().expect("a part that is read has a record");
        if self.last.is_some_and(|last| first.index <= last) {
            return Err(format!("{path} overlaps the previous part"));
        }
        if self.bytes + first.encoded_bytes() <= PART_BYTES_MAX {
            return Err(format!(
                "the first entry of {path} belongs in the previous part"
            ));
        }
        self.bytes = bytes.len();
        self.next += 1;
        let owned = |record: &Record<'_>| (record.index, record.leaf.to_vec());
        self.part = records.iter().map(owned).collect::<Vec<_>>().into_iter();
        Ok(())
    }

    fn read_next(&mut self) -> Result<Option<IndexedLeaf>, String> {
        if self.part.len() == 0 {
            if self.next == self.header.parts {
                let read = self.read;
                let leaves = self.header.leaves;
                return if read == leaves {
                    Ok(None)
                } else {
                    Err(format!(
                        "the view has {read} entries, but its header declares {leaves}"
                    ))
                };
            }
            self.read_part()?;
        }
        let next = self.part.next().expect("a part that was read has leaves");
        self.last = Some(next.0);
        self.read += 1;
        Ok(Some(next))
    }
}

impl Iterator for Parts<'_> {
    type Item = Result<IndexedLeaf, ViewFormatError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_over {
            return None;
        }
        let next = self.read_next().map_err(|reason| ViewFormatError {
            entry: self.last,
            reason: reason.into(),
        });
        self.is_over = !matches!(next, Ok(Some(_)));
        next.transpose()
    }
}

/// The entries of a view, in order. Only their format is checked, so call [`super::verify_view`]
/// first on an untrusted view.
pub struct ViewEntries<'a> {
    parts: Parts<'a>,
    checkpoint: Checkpoint,
}

impl<'a> ViewEntries<'a> {
    /// Reads the checkpoint and the header. Returns `None` if the source is not a view.
    ///
    /// # Errors
    /// [`EntriesError::Checkpoint`] and [`EntriesError::View`].
    pub fn open(source: &'a dyn Source) -> Result<Option<ViewEntries<'a>>, EntriesError> {
        let found = header(source).map_err(|reason| EntriesError::View { reason })?;
        let Some(header) = found else {
            return Ok(None);
        };
        let mut findings = Findings::default();
        let Some((_, checkpoint)) = read_checkpoint(source, &mut findings) else {
            let reason = "missing or unreadable".to_owned();
            return Err(EntriesError::Checkpoint { reason });
        };
        let parts = Parts::new(source, header);
        Ok(Some(ViewEntries { parts, checkpoint }))
    }

    /// The view's participant and size.
    pub fn header(&self) -> Header {
        self.parts.header
    }

    /// The view's unverified checkpoint.
    pub fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }
}

impl Iterator for ViewEntries<'_> {
    type Item = Result<IndexedEntry, EntriesError>;

    fn next(&mut self) -> Option<Self::Item> {
        let next = self.parts.next()?;
        Some(match next {
            Ok((index, leaf)) => Entry::decode(&leaf)
                .map(|entry| IndexedEntry { index, entry })
                .map_err(|source| EntriesError::Leaf { index, source }),
            Err(ViewFormatError { reason, .. }) => Err(EntriesError::View {
                reason: reason.to_string(),
            }),
        })
    }
}
