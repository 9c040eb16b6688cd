//! A run: an immutable file with the sorted rows for a range of the log.
//!
//! ```text
//! "wattle/index/v5\n" ‖ first u64 ‖ end u64 ‖ places u64 ‖ results u64 ‖ SHA-256 of these
//! ‖ places, 32 bytes each ‖ results, 96 bytes each ‖ offsets, 8 bytes each       little-endian
//! ```
//!
//! Each of the three is a checked [`Table`]. A result is its key, the length of its value in a
//! byte, the value, and zeros. An offset is a [`StoredLeaf`]. Files of another version are removed
//! and made again.

use super::offsets::{STORED_LEAF_BYTES, StoredLeaf};
use super::row::{KEY_BYTES, Key, Span, VALUE_BYTES, leaf_of};
use super::segment::Segment;
use super::table::{BLOCK_ROWS, Table};
use crate::folder;
use crate::panics::lock;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use wattle_formats::hash::sha256;
use wattle_ordered::Map;

const DOMAIN: &[u8; 16] = b"wattle/index/v5\n";
const HEAD_BYTES: usize = 16 + 4 * 8;
const DIGEST_BYTES: usize = 32;
const RESULT_BYTES: usize = KEY_BYTES + VALUE_BYTES;
/// About this many keys of each table stay in memory.
const PIVOTS_MAX: u64 = 2_048;
/// The file extension.
const EXTENSION: &str = "run";

/// An open run.
#[derive(Debug)]
pub(super) struct Run {
    path: PathBuf,
    /// Index of its first leaf.
    pub(super) first: u64,
    /// Index after its last leaf.
    pub(super) end: u64,
    /// A rebuilt file takes the place of a damaged one for everyone who holds the run.
    content: Mutex<Arc<Content>>,
}

#[derive(Debug)]
struct Content {
    file: File,
    layout: Layout,
    /// The first keys of the blocks that the first steps of a search have read, by their offsets.
    pivots: Mutex<Map<u64, Key>>,
    is_damaged: AtomicBool,
}

#[derive(Debug, Clone, Copy)]
struct Layout {
    first: u64,
    places: Table<KEY_BYTES>,
    results: Table<RESULT_BYTES>,
    offsets: Table<STORED_LEAF_BYTES>,
}

/// A row as it is stored: a key, with a value or without.
type Row<const N: usize> = [u8; N];

impl Run {
    /// Opens a run without reading its rows. Returns `None` if its header or length is invalid.
    pub(super) fn open(path: &Path) -> io::Result<Option<Run>> {
        let _watched = crate::watchdog::watch();
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        let mut head = [0; HEAD_BYTES + DIGEST_BYTES];
        if length < head.len() as u64 {
            return Ok(None);
        }
        file.read_exact_at(&mut head, 0)?;
        let (head, digest) = head.split_at(HEAD_BYTES);
        let number = |place: usize| {
            let at = DOMAIN.len() + 8 * place;
            u64::from_le_bytes(head[at..at + 8].try_into().expect("eight bytes"))
        };
        if !head.starts_with(DOMAIN) || sha256(&[head]).0 != digest {
            return Ok(None);
        }

        let layout = Layout::new(number(0)..number(1), number(2), number(3));
        Ok((length == layout.offsets.end()).then(|| Run {
            path: path.to_owned(),
            first: number(0),
            end: number(1),
            content: Mutex::new(Arc::new(Content {
                file,
                layout,
                pivots: Mutex::default(),
                is_damaged: AtomicBool::new(false),
            })),
        }))
    }

    /// Writes a segment's run, durably.
    pub(super) fn write(folder: &Path, segment: &Segment, end: u64) -> io::Result<Run> {
        let places = segment.places.iter().copied();
        let results = segment.results.iter();
        let offsets = segment.offsets.iter().flat_map(|leaves| leaves.iter());
        let layout = Layout::new(
            segment.first..end,
            segment.places.len() as u64,
            segment.results.len() as u64,
        );
        layout.write(
            folder,
            places.map(Ok),
            results.map(|(key, value)| Ok(result_row(key, value))),
            offsets.map(|leaf| Ok(leaf.to_row())),
        )
    }

    /// Durably merges consecutive runs.
    pub(super) fn merge(folder: &Path, runs: &[Arc<Run>]) -> io::Result<Run> {
        let all = Vec::from_iter(runs.iter().map(|run| run.content()));
        let layout = Layout::new(
            runs[0].first..runs[runs.len() - 1].end,
            all.iter().map(|run| run.layout.places.rows).sum(),
            all.iter().map(|run| run.layout.results.rows).sum(),
        );
        layout.write(
            folder,
            merged(all.iter().map(|run| run.rows(run.layout.places))),
            merged(all.iter().map(|run| run.rows(run.layout.results))),
            all.iter().flat_map(|run| run.rows(run.layout.offsets)),
        )
    }

    /// Reads all of it.
    pub(super) fn check(&self) -> io::Result<()> {
        let run = self.content();
        run.check(run.layout.places)?;
        run.check(run.layout.results)?;
        run.check(run.layout.offsets)
    }

    /// Whether any read has found damage.
    pub(super) fn is_damaged(&self) -> bool {
        self.content().is_damaged.load(Ordering::Relaxed)
    }

    /// Continues with the file of a run that was built again from the same leaves.
    pub(super) fn replace_by(&self, rebuilt: &Run) -> io::Result<()> {
        fs::rename(&rebuilt.path, &self.path)?;
        *lock(&self.content) = rebuilt.content();
        folder::sync(self.path.parent().unwrap_or(Path::new(".")))
    }

    /// Its file.
    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Keys within a span, of leaves below `limit`.
    pub(super) fn places(&self, span: &Span, limit: u64, take: &mut Vec<Key>) -> io::Result<()> {
        let run = self.content();
        run.scan(run.layout.places, span, &mut |key, _| {
            if leaf_of(key) < limit {
                take.push(*key);
            }
            true
        })
    }

    /// A leaf of this run, and those after it up to `count`.
    pub(super) fn stored_leaves(&self, leaf: u64, count: usize) -> io::Result<Vec<StoredLeaf>> {
        let run = self.content();
        let first = leaf - self.first;
        let mut bytes = Vec::new();
        for block in first / BLOCK_ROWS..(first + count as u64).div_ceil(BLOCK_ROWS) {
            bytes.append(&mut run.block(run.layout.offsets, block)?);
        }

        let rows = &bytes.as_chunks().0[(first % BLOCK_ROWS) as usize..][..count];
        Ok(rows.iter().map(StoredLeaf::from_row).collect())
    }

    /// The first key within a span.
    pub(super) fn first_key_in(&self, span: &Span) -> io::Result<Option<Key>> {
        let mut first = None;
        let run = self.content();
        run.scan(run.layout.places, span, &mut |key, _| {
            first = Some(*key);
            false
        })?;
        Ok(first)
    }

    /// Rows with values within a span, of leaves below `limit`.
    pub(super) fn results(
        &self,
        span: &Span,
        limit: u64,
        take: &mut Vec<(Key, Vec<u8>)>,
    ) -> io::Result<()> {
        let run = self.content();
        run.scan(run.layout.results, span, &mut |key, rest| {
            if leaf_of(key) < limit {
                take.push((*key, rest[1..=usize::from(rest[0])].to_vec()));
            }
            true
        })
    }

    fn content(&self) -> Arc<Content> {
        Arc::clone(&lock(&self.content))
    }
}

impl Content {
    /// Every read of a row passes through here.
    fn block<const N: usize>(&self, table: Table<N>, block: u64) -> io::Result<Vec<u8>> {
        table.read(&self.file, block).inspect_err(|error| {
            if folder::is_lasting(error) {
                self.is_damaged.store(true, Ordering::Relaxed);
            }
        })
    }

    fn check<const N: usize>(&self, table: Table<N>) -> io::Result<()> {
        (0..table.blocks()).try_for_each(|block| self.block(table, block).map(drop))
    }

    fn rows<const N: usize>(&self, table: Table<N>) -> impl Iterator<Item = io::Result<Row<N>>> {
        (0..table.blocks()).flat_map(move |block| match self.block(table, block) {
            Ok(bytes) => bytes.as_chunks().0.iter().copied().map(Ok).collect(),
            Err(error) => vec![Err(error)],
        })
    }

    /// Passes the rows within a span to `take` until it returns false.
    fn scan<const N: usize>(
        &self,
        table: Table<N>,
        span: &Span,
        take: &mut dyn FnMut(&Key, &[u8]) -> bool,
    ) -> io::Result<()> {
        if span.is_empty() {
            return Ok(());
        }
        for block in self.search(table, &span.low)?..table.blocks() {
            for row in self.block(table, block)?.as_chunks::<N>().0 {
                let (key, rest) = split(row);
                if *key > span.high || *key >= span.low && !take(key, rest) {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// The last block that begins below `low`, or else the first.
    fn search<const N: usize>(&self, table: Table<N>, low: &Key) -> io::Result<u64> {
        let mut from = 0;
        let mut to = table.blocks();
        while to - from > 1 {
            let middle = from + (to - from) / 2;
            let is_pivot = to - from > table.blocks() / PIVOTS_MAX;
            if self.first_key(table, middle, is_pivot)? < *low {
                from = middle;
            } else {
                to = middle;
            }
        }
        Ok(from)
    }

    fn first_key<const N: usize>(
        &self,
        table: Table<N>,
        block: u64,
        is_pivot: bool,
    ) -> io::Result<Key> {
        let offset = table.offset_of(block);
        let pivots = || lock(&self.pivots);
        if let Some(key) = pivots().get(&offset) {
            return Ok(*key);
        }

        let key = *split(&self.block(table, block)?).0;
        if is_pivot {
            pivots().insert(offset, key);
        }
        Ok(key)
    }
}

impl Layout {
    fn new(leaves: std::ops::Range<u64>, places: u64, results: u64) -> Layout {
        let places = Table {
            start: (HEAD_BYTES + DIGEST_BYTES) as u64,
            rows: places,
        };
        let results = Table {
            start: places.end(),
            rows: results,
        };
        Layout {
            first: leaves.start,
            places,
            results,
            offsets: Table {
                start: results.end(),
                rows: leaves.end.saturating_sub(leaves.start),
            },
        }
    }

    /// Writes the run of these rows, durably.
    fn write(
        self,
        folder: &Path,
        places: impl Iterator<Item = io::Result<Key>>,
        results: impl Iterator<Item = io::Result<Row<RESULT_BYTES>>>,
        offsets: impl Iterator<Item = io::Result<Row<STORED_LEAF_BYTES>>>,
    ) -> io::Result<Run> {
        let end = self.first + self.offsets.rows;
        let mut head = DOMAIN.to_vec();
        for number in [self.first, end, self.places.rows, self.results.rows] {
            head.extend(number.to_le_bytes());
        }
        head.extend(sha256(&[&head]).0);

        let target = folder.join(format!("{:013}-{end:013}.{EXTENSION}", self.first));
        let temporary = target.with_extension("tmp");
        let watched = crate::watchdog::watch();
        let mut file = BufWriter::new(File::create(&temporary)?);
        file.write_all(&head)?;
        drop(watched);
        self.places.write(&mut file, places)?;
        self.results.write(&mut file, results)?;
        self.offsets.write(&mut file, offsets)?;

        let _watched = crate::watchdog::watch();
        file.into_inner()?.sync_all()?;
        fs::rename(&temporary, &target)?;
        folder::sync(folder)?;
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, "the file is incomplete");
        Run::open(&target)?.ok_or_else(invalid)
    }
}

fn split(row: &[u8]) -> (&Key, &[u8]) {
    row.split_first_chunk::<KEY_BYTES>()
        .expect("a row begins with its key")
}

fn result_row(key: &Key, value: &[u8]) -> Row<RESULT_BYTES> {
    let mut row = [0; RESULT_BYTES];
    row[..KEY_BYTES].copy_from_slice(key);
    row[KEY_BYTES] = u8::try_from(value.len()).expect("values are far shorter than their place");
    row[KEY_BYTES + 1..KEY_BYTES + 1 + value.len()].copy_from_slice(value);
    row
}

/// The rows of several runs in key order. An error comes as soon as it is met.
fn merged<const N: usize>(
    runs: impl Iterator<Item = impl Iterator<Item = io::Result<Row<N>>>>,
) -> impl Iterator<Item = io::Result<Row<N>>> {
    let mut runs = Vec::from_iter(runs.map(Iterator::peekable));
    std::iter::from_fn(move || {
        let heads = runs.iter_mut().enumerate();
        let heads = heads.filter_map(|(place, rows)| Some((rows.peek()?.as_ref().ok(), place)));
        let (_, least) = heads.min()?;
        runs[least].next()
    })
}

/// The run files in a directory, sorted by name.
pub(super) fn paths(folder: &Path) -> io::Result<Vec<PathBuf>> {
    folder::with_extension(folder, EXTENSION)
}
