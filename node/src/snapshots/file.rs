//! The bytes of a snapshot's file.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read, Seek as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::str::FromStr as _;
use wattle_formats::codec;
use wattle_formats::hash::{RunningHash, sha256};
use wattle_formats::log::tiles::{TileFile, TilePath};
use wattle_replica::snapshot::{Snapshot, SnapshotHead};
use wattle_state::ledger::Ledger;

const DOMAIN: &[u8] = b"wattle/node-snapshot/v0\n";
const PLACE_DOMAIN: &[u8] = b"wattle/node-snapshot-place/v0\n";

/// A snapshot is synced in steps, so that the write-ahead log never waits behind all of it.
const SYNC_BYTES: usize = 8 * 1024 * 1024;

/// The contents of a snapshot file: the replica's snapshot and the history's partial files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotFile {
    /// The replica's snapshot.
    pub snapshot: Snapshot,
    /// Partial tiles and bundle of its size.
    pub partials: Vec<TileFile>,
}

/// Why a snapshot or position file is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotFileError {
    /// The domain prefix is wrong.
    #[error("unrecognized node snapshot format")]
    NoSnapshot,
    /// The checksum does not match.
    #[error("checksum mismatch: the file is truncated or damaged")]
    Digest,
    /// The checksum matches, but the content cannot be decoded.
    #[error("unsupported snapshot layout")]
    Form,
}

/// A snapshot's position: its file's contents without the ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotPosition {
    /// The Raft entry and ledger head that the snapshot covers.
    pub head: SnapshotHead,
    /// Partial tiles and bundle of its size.
    pub partials: Vec<TileFile>,
}

impl SnapshotFile {
    /// The file's bytes.
    pub fn encode(&self) -> Vec<u8> {
        let Snapshot { head, ledger } = &self.snapshot;
        encode(DOMAIN, head, &self.partials, ledger)
    }

    /// The snapshot's position.
    pub fn place(&self) -> SnapshotPosition {
        SnapshotPosition {
            head: self.snapshot.head.clone(),
            partials: self.partials.clone(),
        }
    }
}

impl SnapshotPosition {
    /// The file's bytes.
    pub fn encode(&self) -> Vec<u8> {
        encode(PLACE_DOMAIN, &self.head, &self.partials, &[])
    }

    /// Reads a file.
    ///
    /// # Errors
    /// Any [`SnapshotFileError`].
    pub fn decode(bytes: &[u8]) -> Result<SnapshotPosition, SnapshotFileError> {
        match decode(PLACE_DOMAIN, bytes)? {
            (place, []) => Ok(place),
            _ => Err(SnapshotFileError::Form),
        }
    }
}

fn encode(domain: &[u8], head: &SnapshotHead, partials: &[TileFile], ledger: &[u8]) -> Vec<u8> {
    let mut bytes = [domain, &[0; 32][..]].concat();
    push(&mut bytes, &codec::encode(head));
    bytes.extend(length(partials.len()));
    for file in partials {
        push(&mut bytes, file.path.to_string().as_bytes());
        push(&mut bytes, &file.bytes);
    }
    bytes.extend_from_slice(ledger);
    let rest = domain.len() + 32;
    let hash = sha256(&[&bytes[rest..]]);
    bytes[domain.len()..rest].copy_from_slice(&hash.0);
    bytes
}

/// Returns the position and the remaining bytes.
fn decode<'a>(
    domain: &[u8],
    bytes: &'a [u8],
) -> Result<(SnapshotPosition, &'a [u8]), SnapshotFileError> {
    let rest = bytes
        .strip_prefix(domain)
        .ok_or(SnapshotFileError::NoSnapshot)?;
    let (hash, rest) = rest
        .split_first_chunk::<32>()
        .ok_or(SnapshotFileError::Digest)?;
    if sha256(&[rest]).0 != *hash {
        return Err(SnapshotFileError::Digest);
    }
    let mut rest = rest;
    let place = read(&mut rest).ok_or(SnapshotFileError::Form)?;
    Ok((place, rest))
}

/// Writes what [`SnapshotFile::encode`] would, piece by piece.
pub(super) fn stream(
    out: &mut File,
    position: &SnapshotPosition,
    ledger: &mut Ledger,
) -> io::Result<()> {
    let header = encode(DOMAIN, &position.head, &position.partials, &[]);
    out.write_all(&header)?;
    let mut hash = RunningHash::default();
    let mut unsynced = 0;
    hash.update(&header[DOMAIN.len() + 32..]);
    ledger.snapshot().write(&mut |piece| {
        hash.update(piece);
        unsynced += piece.len();
        if unsynced > SYNC_BYTES {
            unsynced = 0;
            out.sync_data()?;
        }
        out.write_all(piece)
    })?;
    out.write_all_at(&hash.finish().0, DOMAIN.len() as u64)
}

/// A snapshot file with a valid checksum, positioned at the ledger's bytes.
pub(super) struct VerifiedSnapshot {
    pub(super) position: SnapshotPosition,
    pub(super) ledger: BufReader<File>,
    pub(super) bytes: u64,
}

/// Checks a snapshot file without holding it in memory.
pub(super) fn open(path: &Path) -> io::Result<Result<VerifiedSnapshot, SnapshotFileError>> {
    let mut file = BufReader::with_capacity(256 * 1024, File::open(path)?);
    let mut header = Vec::new();
    let start = DOMAIN.len() as u64 + 32;
    file.by_ref().take(start).read_to_end(&mut header)?;
    let Some(checksum) = header.strip_prefix(DOMAIN) else {
        return Ok(Err(SnapshotFileError::NoSnapshot));
    };
    let mut hash = RunningHash::default();
    while !file.fill_buf()?.is_empty() {
        hash.update(file.buffer());
        file.consume(file.buffer().len());
    }
    if hash.finish().0 != checksum {
        return Ok(Err(SnapshotFileError::Digest));
    }
    let bytes = file.stream_position()?;
    file.seek(io::SeekFrom::Start(start))?;
    let place = read(&mut file).ok_or(SnapshotFileError::Form);
    Ok(place.map(|place| VerifiedSnapshot {
        position: place,
        ledger: file,
        bytes,
    }))
}

fn read(rest: &mut dyn Read) -> Option<SnapshotPosition> {
    let head: SnapshotHead = codec::decode(&take(rest)?).ok()?;
    let mut partials = Vec::new();
    for _ in 0..take_length(rest)? {
        let path = String::from_utf8(take(rest)?).ok()?;
        partials.push(TileFile {
            path: TilePath::from_str(&path).ok()?,
            bytes: take(rest)?,
        });
    }
    Some(SnapshotPosition { head, partials })
}

fn length(length: usize) -> [u8; 4] {
    u32::try_from(length)
        .expect("an open bundle has less than 16 MiB, a head and a path far less")
        .to_le_bytes()
}

fn push(bytes: &mut Vec<u8>, part: &[u8]) {
    bytes.extend(length(part.len()));
    bytes.extend_from_slice(part);
}

fn take_length(rest: &mut dyn Read) -> Option<u64> {
    let mut length = [0; 4];
    rest.read_exact(&mut length).ok()?;
    Some(u32::from_le_bytes(length).into())
}

fn take(rest: &mut dyn Read) -> Option<Vec<u8>> {
    let length = take_length(rest)?;
    let mut part = Vec::new();
    rest.take(length).read_to_end(&mut part).ok()?;
    (part.len() as u64 == length).then_some(part)
}
