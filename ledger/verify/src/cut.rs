//! Creates cut exports, which start partway through the log, such as one month out of years.
//!
//! The source export is verified while it is cut, so only verified data is passed on. A cut starts
//! at a seal. It holds the state snapshot at that seal, the seal with its inclusion proof, the
//! subsequent bundles and hash tiles, and a signed checkpoint.

mod earlier;

use crate::claim::Report;
use crate::start::{STATE_PIECE_BYTES, files_from, prove_last, state_path};
use crate::voters::{sizes_after, trusted_checkpoint_at};
use crate::{Options, verify_with};
use earlier::EarlierTileSource;
use std::io;
use wattle_formats::batch::SignedHeader;
use wattle_formats::codec;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, EntriesError, Progress, START_FILE, Source, tile_bytes};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_state::ledger::Ledger;

/// Where a cut starts: at the last seal up to this position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CutAt {
    /// At a number of entries.
    Size(u64),
    /// Before a park time.
    Before(Timestamp),
}

/// The seal that a cut export begins with.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealAt {
    /// Entries up to and including it.
    pub size: u64,
    /// Time of its batch.
    pub time: Timestamp,
    leaf: Vec<u8>,
}

/// The part of a log needed to compute a month's figures.
#[derive(Debug, Clone)]
pub struct MonthPart {
    /// The last seal before orders for the month could be placed. `None` if the log starts later.
    pub begin: Option<SealAt>,
    /// The first checkpoint after the month's last settlement that the policy accepts. If `None`,
    /// the part extends to the end of the export.
    pub end: Option<(Note, Checkpoint)>,
    /// Whether the log has the month's last settlement.
    pub is_over: bool,
    /// Whether it has the final settlement of all the month's intervals.
    pub is_final: bool,
}

/// Why an export was not cut.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CutError {
    /// It cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// The log has no seal at or before the requested position.
    #[error("the ledger has no seal that early; choose a later starting point")]
    NoSeal,
    /// The month has no settlements.
    #[error("the export has no settlements for this month; choose another month")]
    EmptyMonth,
    /// A check failed or could not be completed.
    #[error("cannot create a partial export because the source failed verification")]
    NotVerified(Box<Report>),
    /// The source's tiles are missing or invalid.
    #[error("{0}; export the ledger again")]
    Tiles(String),
    /// A file of the new export cannot be written.
    #[error("cannot write a file in the new export")]
    Write(#[source] io::Error),
}

/// Receives the path and content of each file of the new export.
pub type Sink<'a> = dyn FnMut(&str, &[u8]) -> io::Result<()> + 'a;

/// Finds the seal that an export is to begin with.
///
/// # Errors
/// [`CutError::Entries`] and [`CutError::NoSeal`].
pub fn find_seal(source: &dyn Source, at: CutAt) -> Result<SealAt, CutError> {
    let mut time = Timestamp(0);
    let mut found = None;
    for entry in Entries::open(source)? {
        let indexed = entry?;
        let size = indexed.index + 1;
        if matches!(at, CutAt::Size(most) if size > most) {
            break;
        }
        match &indexed.entry {
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    time = header.body().time;
                }
                if matches!(at, CutAt::Before(until) if time >= until) {
                    break;
                }
            }
            Entry::Seal { .. } => {
                let leaf = indexed.entry.encode();
                found = Some(SealAt { size, time, leaf });
            }
            _ => {}
        }
    }
    found.ok_or(CutError::NoSeal)
}

/// Finds the part of a log that a local month needs, from its first interval to its last.
///
/// # Errors
/// [`CutError::Entries`] and [`CutError::EmptyMonth`].
pub fn find_month(
    source: &dyn Source,
    policy: &Policy,
    (first, last): (DeliveryInterval, DeliveryInterval),
) -> Result<MonthPart, CutError> {
    let entries = Entries::open(source)?;
    let checkpoint = entries.checkpoint().clone();

    let mut time = Timestamp(0);
    let mut begin = None;
    let mut settled = false;
    let mut over = None;
    let mut closed = None;

    for entry in entries {
        let indexed = entry?;
        match &indexed.entry {
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    time = header.body().time;
                }
            }
            Entry::Seal { .. } if time < first.minus(ORDER_HORIZON_INTERVALS).start() => {
                let size = indexed.index + 1;
                let leaf = indexed.entry.encode();
                begin = Some(SealAt { size, time, leaf });
            }
            Entry::Derived { fact, .. } => match fact {
                Fact::IntervalSettled { interval, .. } | Fact::SettlementHeld { interval, .. }
                    if (first..=last).contains(interval) =>
                {
                    settled = true;
                    if *interval == last {
                        over = Some(indexed.index);
                    }
                }
                Fact::MonthClosed { last: closing, .. } if *closing == last => {
                    closed = Some(indexed.index);
                    // A month that was entered after its end has only a final settlement.
                    (settled, over) = (true, over.or(closed));
                }
                _ => {}
            },
            _ => {}
        }
    }

    if !settled {
        return Err(CutError::EmptyMonth);
    }
    let end = closed.or(over).and_then(|done| {
        let mut sizes = sizes_after(source, done).into_iter();
        sizes.find_map(|size| trusted_checkpoint_at(source, &checkpoint, policy, size))
    });
    Ok(MonthPart {
        begin,
        end,
        is_over: over.is_some(),
        is_final: closed.is_some(),
    })
}

/// Verifies a whole export, and writes a cut export of one month to `sink`.
///
/// # Errors
/// [`CutError`]. Any files already written must be discarded.
pub fn cut_month(
    source: &dyn Source,
    policy: &Policy,
    part: &MonthPart,
    sink: &mut Sink<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Result<(Report, Checkpoint), CutError> {
    cut_part(
        source,
        policy,
        part.begin.as_ref(),
        part.end.as_ref(),
        sink,
        progress,
    )
}

/// Verifies a whole export, and writes a cut export that starts at `seal` to `sink`.
///
/// # Errors
/// [`CutError`]. Any files already written must be discarded.
pub fn cut(
    source: &dyn Source,
    policy: &Policy,
    seal: &SealAt,
    sink: &mut Sink<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Result<Report, CutError> {
    cut_part(source, policy, Some(seal), None, sink, progress).map(|(report, _)| report)
}

fn cut_part(
    source: &dyn Source,
    policy: &Policy,
    begin: Option<&SealAt>,
    end: Option<&(Note, Checkpoint)>,
    sink: &mut Sink<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Result<(Report, Checkpoint), CutError> {
    let mut written = Ok(());
    let mut take = |ledger: &mut Ledger| written = write_state(ledger, sink);
    let mut options = Options::default();
    if let Some(seal) = begin {
        options.at = Some((seal.size, &mut take));
    }
    let verified = verify_with(source, policy, options, progress);
    let Some(note) = verified.note else {
        return Err(CutError::NotVerified(Box::new(verified.report)));
    };
    written.map_err(CutError::Write)?;
    let last = Checkpoint::parse(note.text());
    let last = last.map_err(|error| CutError::Tiles(error.to_string()))?;
    let size = last.size();
    let own = (note, last);
    let (note, checkpoint) = end.unwrap_or(&own);
    write_log(
        &EarlierTileSource { source, size },
        note,
        checkpoint,
        begin,
        sink,
    )?;
    Ok((verified.report, checkpoint.clone()))
}

/// Writes the snapshot in pieces of `STATE_PIECE_BYTES`.
fn write_state(ledger: &mut Ledger, sink: &mut Sink<'_>) -> io::Result<()> {
    let mut waiting = Vec::new();
    let mut piece = 0;
    ledger.snapshot().write(&mut |bytes: &[u8]| {
        waiting.extend_from_slice(bytes);
        while waiting.len() >= STATE_PIECE_BYTES {
            sink(&state_path(piece), &waiting[..STATE_PIECE_BYTES])?;
            waiting.drain(..STATE_PIECE_BYTES);
            piece += 1;
        }
        Ok::<(), io::Error>(())
    })?;
    if waiting.is_empty() {
        return Ok(());
    }
    sink(&state_path(piece), &waiting)
}

/// Writes everything except the snapshot. As in any export, the checkpoint is written last.
fn write_log(
    source: &dyn Source,
    note: &Note,
    checkpoint: &Checkpoint,
    begin: Option<&SealAt>,
    sink: &mut Sink<'_>,
) -> Result<(), CutError> {
    if let Some(seal) = begin {
        let proof = prove_last(source, checkpoint, seal.leaf.clone(), seal.size);
        let proof = proof.map_err(CutError::Tiles)?;
        sink(START_FILE, &codec::encode(&proof)).map_err(CutError::Write)?;
    }
    for path in files_from(begin.map_or(0, |seal| seal.size), checkpoint) {
        let (path, bytes) = tile_bytes(source, path).map_err(CutError::Tiles)?;
        sink(&path.to_string(), &bytes).map_err(CutError::Write)?;
    }
    sink("checkpoint", note.to_string().as_bytes()).map_err(CutError::Write)
}
