//! Where a verification begins: at the genesis, at the seal that a cut export begins with, or
//! where an earlier verification ended.
//!
//! A snapshot is authenticated before anything is replayed on it. Its tree must be a prefix of the
//! tree that the quorum signed, its last leaf must be the seal, and its rows must hash to the
//! seal's state root.

use crate::claim::{Claim, Findings, Unlinked};
use crate::reason::{Reason, reason};
use crate::resume::Resumed;
use bincode::{Decode, Encode};
use wattle_formats::codec;
use wattle_formats::entry::Entry;
use wattle_formats::export::{START_BYTES_MAX, START_FILE, is_cut};
use wattle_formats::export::{Source, tile_bytes};
use wattle_formats::hash::Hash;
use wattle_formats::limits::SNAPSHOT_BYTES_MAX;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::proof::{
    self, ProofError, ProveError, prove_consistency, prove_inclusion, verify_consistency,
    verify_inclusion,
};
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileHashes, TileKind, TilePath, TileReadError, files_of,
};
use wattle_formats::log::tree::leaf_hash;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::snapshot::Restoring;

/// Bytes of each piece of the snapshot but the last, which may be shorter.
pub(crate) const STATE_PIECE_BYTES: usize = 1 << 20;
/// What the start file holds: the seal that is the snapshot's last leaf, and the path from it to
/// the root of the snapshot's tree.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct StartProof {
    /// The seal's leaf.
    pub seal: Vec<u8>,
    /// RFC 6962's audit path.
    pub path: Vec<Hash>,
}

/// The path of a piece of the snapshot.
pub(crate) fn state_path(piece: u64) -> String {
    format!("state/{piece:05}")
}

/// Where the readers of an export begin.
#[derive(Debug)]
pub(super) enum Start {
    Genesis,
    /// After the ledger's last leaf.
    After(Box<Ledger>),
    /// The starting state could not be authenticated, so nothing is replayed.
    Unbound,
}

/// Earlier results that a verification can build on.
#[derive(Debug, Default)]
pub(super) struct PriorResults<'a> {
    /// A checkpoint that was verified before.
    pub(super) earlier: Option<&'a Checkpoint>,
    /// Where an earlier verification ended.
    pub(super) resumed: Option<Resumed>,
}

/// A failed check and its reason.
type Fault = (Claim, Reason);

/// Whether an older tree is a prefix of an export's.
pub(crate) enum Prefix {
    Proven,
    Contradicted(Reason),
    /// The export's hash tiles are missing or wrong.
    Unproven(Fault),
}

/// Chooses the starting point, and records authentication failures and skipped entries.
pub(super) fn find(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    known: PriorResults<'_>,
    findings: &mut Findings,
) -> Start {
    // An older export cannot be resumed, and reports rely on the opening state of a cut. Both are
    // verified from their own start, and then compared with the earlier verification.
    let mut resume = known.resumed;
    let compared = resume.take_if(|kept| {
        kept.ledger.genesis().origin() == checkpoint.origin()
            && (kept.ledger.size() > checkpoint.size() || is_cut(source).unwrap_or(true))
    });
    let compared = compared.map(|kept| (kept.ledger.checkpoint(), kept.unchecked));

    let is_whole = resume.is_some() || !is_cut(source).unwrap_or(true);
    let started = match resume {
        Some(known) => resumed(source, checkpoint, known, findings).map(Start::After),
        None => match is_cut(source) {
            Ok(true) if findings.has_failed() => {
                // Never load a state that the quorum has not signed, because anyone could have
                // crafted it.
                let reason = "the export's opening state cannot be authenticated";
                findings.stop(&[Claim::History], reason);
                return Start::Unbound;
            }
            Ok(true) => cut(source, checkpoint, findings).map(Start::After),
            Ok(false) => Ok(Start::Genesis),
            Err(error) => Err((
                Claim::Form,
                reason!("cannot read `{0}`: {1}", START_FILE, error),
            )),
        },
    };

    let started = started.and_then(|start| {
        let first = if is_whole { 0 } else { findings.from };
        let compared = compared
            .as_ref()
            .map(|(kept, unchecked)| (kept, *unchecked));
        for (earlier, unchecked) in compared
            .into_iter()
            .chain(known.earlier.map(|kept| (kept, 0)))
        {
            match continues(source, checkpoint, first, earlier, unchecked, findings) {
                // Only a replay shows whether voters that the policy lacks are the park's own.
                Err((Claim::History, reason)) if findings.has_failed() && is_whole => {
                    findings.fail(Claim::History, None, reason);
                }
                linked => linked?,
            }
        }
        Ok(start)
    });
    started.unwrap_or_else(|(claim, reason)| {
        findings.fail(claim, None, reason);
        Start::Unbound
    })
}

/// The ledger at the seal that a cut export begins with.
fn cut(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    findings: &mut Findings,
) -> Result<Box<Ledger>, Fault> {
    let form = |reason: Reason| (Claim::Form, reason);
    let mut ledger = read_state(source).map_err(form)?;
    let size = ledger.size();
    if ledger.genesis().origin() != checkpoint.origin() {
        let origin = ledger.genesis().origin();
        let reason = reason!(
            "the opening state belongs to {0}, which is not the checkpoint's ledger",
            origin
        );
        return Err(form(reason));
    }

    let root = ledger.root();
    match prefix(source, size, &root, checkpoint) {
        Prefix::Proven => {}
        Prefix::Contradicted(reason) => return Err((Claim::BytesToRoot, reason)),
        Prefix::Unproven(fault) => return Err(fault),
    }

    let proof = read_proof(source).map_err(form)?;
    let leaf = leaf_hash(&proof.seal);
    let last = size.saturating_sub(1);
    verify_inclusion(last, size, &leaf, &proof.path, &root).map_err(|error| {
        let reason = reason!(
            "the seal in `{0}` does not match entry {1}: {2}",
            START_FILE,
            last,
            error
        );
        (Claim::BytesToRoot, reason)
    })?;

    let Ok(Entry::Seal { state_root }) = Entry::decode(&proof.seal) else {
        let reason = reason!("the export starts at entry {0}, which is not a seal", last);
        return Err((Claim::Replay, reason));
    };
    let rows = ledger.root_in_seal();
    if rows != state_root {
        let reason = reason!(
            "the opening state has root {0}, but the seal in entry {1} records {2}",
            rows,
            last,
            state_root
        );
        return Err((Claim::Replay, reason));
    }

    findings.begin_after(
        size,
        size,
        reason!(
            "entries 0 to {0} are not in this export, so the opening state relies on the \
             quorum's signatures",
            last
        ),
    );
    Ok(Box::new(ledger))
}

/// The ledger of an earlier verification, if the export's log continues its tree.
fn resumed(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    Resumed { ledger, unchecked }: Resumed,
    findings: &mut Findings,
) -> Result<Box<Ledger>, Fault> {
    let history = |reason: Reason| (Claim::History, reason);
    let size = ledger.size();
    let root = ledger.root();

    let origin = ledger.genesis().origin();
    if origin != checkpoint.origin() {
        findings.is_mismatched = true;
        let reason = reason!(
            "the previous verification was of a different ledger, {0}",
            origin
        );
        return Err(history(reason));
    }

    match prefix(source, size, &root, checkpoint) {
        Prefix::Proven => {}
        Prefix::Contradicted(reason) => {
            let reason = reason!(
                "{0}: the ledger has been rewritten; keep both exports as evidence",
                reason
            );
            return Err(history(reason));
        }
        Prefix::Unproven(fault) => return Err(fault),
    }

    if unchecked == 0 {
        let reason = reason!(
            "entries before {0} were verified previously and skipped",
            size
        );
        findings.vouch(size, reason);
    } else {
        let reason = reason!(
            "entries {0} to {1} were verified previously and skipped, and entries before {2} \
             have never been verified",
            unchecked,
            size,
            unchecked
        );
        findings.begin_after(size, unchecked, reason);
    }
    Ok(ledger)
}

/// Compares an export whose entries start at `first` with a checkpoint that was verified before,
/// except for its first `unchecked` entries.
fn continues(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    first: u64,
    earlier: &Checkpoint,
    unchecked: u64,
    findings: &mut Findings,
) -> Result<(), Fault> {
    let history = |reason: Reason| Err((Claim::History, reason));
    if earlier.origin() != checkpoint.origin() {
        findings.is_mismatched = true;
        return history(reason!(
            "the earlier checkpoint belongs to {0}",
            earlier.origin()
        ));
    }

    let size = earlier.size();
    let last = checkpoint.size();
    if size > last {
        let reason = reason!(
            "this export is an older copy: {0} entries were verified previously, but it has only \
             {1}",
            size,
            last
        );
        findings.unlink(Unlinked::Older, reason);
        return Ok(());
    }
    if size < first {
        let reason = reason!(
            "the previous verification ended at entry {0}, but this export starts at entry {1}",
            size,
            first
        );
        findings.unlink(Unlinked::Gap, reason);
        return Ok(());
    }

    match prefix(source, size, earlier.root(), checkpoint) {
        Prefix::Proven => {}
        Prefix::Contradicted(reason) => return history(reason),
        Prefix::Unproven(fault) => return Err(fault),
    }

    if findings.unlinked.is_some() || size < findings.unchecked {
        return Ok(());
    }
    findings.unchecked = findings.unchecked.min(unchecked);
    if findings.unchecked == 0 {
        let reason = reason!(
            "the ledger extends the earlier checkpoint of {0} entries",
            size
        );
        findings.vouch(findings.from, reason);
    }
    Ok(())
}

/// Checks that a tree is a prefix of the checkpoint's, using the export's hash tiles, which the
/// checkpoint's root authenticates.
pub(crate) fn prefix(
    source: &dyn Source,
    size: u64,
    root: &Hash,
    checkpoint: &Checkpoint,
) -> Prefix {
    let mut hashes = tile_hashes(source, checkpoint.size());
    let path = match prove_consistency(&mut hashes, size, checkpoint.size()) {
        Ok(path) => path,
        Err(ProveError::Request(error)) => return Prefix::Contradicted(error.to_string().into()),
        Err(error) => return Prefix::Unproven((Claim::Form, reason_of(&error).into())),
    };

    let new = checkpoint.size();
    let new_root = checkpoint.root();
    // A proof for a power of two starts from the old root, and cannot tell which root is wrong.
    let mut are_tiles_sound = || {
        let own = proof::root(&mut hashes, size);
        own.is_ok_and(|own| verify_consistency(size, &own, new, new_root, &path).is_ok())
    };

    match verify_consistency(size, root, new, new_root, &path) {
        Ok(()) => Prefix::Proven,
        Err(error) if matches!(error, ProofError::OldRoot) || are_tiles_sound() => {
            let reason = reason!(
                "the ledger's first {0} entries do not match root {1}",
                size,
                root
            );
            Prefix::Contradicted(reason)
        }
        Err(_) => {
            let reason = "the hash tiles do not match the checkpoint's root".into();
            Prefix::Unproven((Claim::Tiles, reason))
        }
    }
}

/// Reads the hashes of a log of `size` entries from an export's tiles.
fn tile_hashes(
    source: &dyn Source,
    size: u64,
) -> TileHashes<impl FnMut(&TilePath) -> Result<Vec<u8>, String>> {
    TileHashes::new(size, move |path: &TilePath| {
        tile_bytes(source, *path).map(|(_, bytes)| bytes)
    })
}

fn reason_of(error: &ProveError<TileReadError<String>>) -> String {
    match error {
        ProveError::Read(TileReadError::Read { error, .. }) => error.clone(),
        ProveError::Read(error) => error.to_string(),
        error => error.to_string(),
    }
}

fn read_proof(source: &dyn Source) -> Result<StartProof, Reason> {
    let bytes = source.read(START_FILE, START_BYTES_MAX);
    let bytes = bytes.map_err(|error| reason!("cannot read `{0}`: {1}", START_FILE, error))?;
    let bytes = bytes.ok_or_else(|| reason!("file `{0}` is missing", START_FILE))?;
    codec::decode(&bytes).map_err(|error| reason!("`{0}`: {1}", START_FILE, error))
}

/// Reads the opening state of a cut export. Only a verification shows that it is authentic.
///
/// # Errors
/// A description of the damaged or missing file.
pub fn read_state(source: &dyn Source) -> Result<Ledger, Reason> {
    // Author signatures are checked separately.
    let mut restoring = Restoring::new(SignatureCheck::AlreadyVerified);
    for piece in 0..SNAPSHOT_BYTES_MAX / STATE_PIECE_BYTES as u64 {
        let path = state_path(piece);
        let bytes = source.read(&path, STATE_PIECE_BYTES);
        let bytes = bytes.map_err(|error| reason!("cannot read `{0}`: {1}", path, error))?;
        let Some(bytes) = bytes else {
            break;
        };
        let pushed = restoring.push(&bytes);
        pushed.map_err(|error| reason!("`{0}`: {1}", path, error))?;
        if bytes.len() < STATE_PIECE_BYTES {
            break;
        }
    }
    let finished = restoring.finish();
    finished.map_err(|error| reason!("`state/`: {0}", error))
}

/// Proves that the last of the first `size` leaves is in the tree of that size, using the tiles of
/// a longer log.
///
/// # Errors
/// A description of the missing or invalid tile.
pub(crate) fn prove_last(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    seal: Vec<u8>,
    size: u64,
) -> Result<StartProof, String> {
    // Every complete subtree of the shorter tree is one of the longer.
    let mut hashes = tile_hashes(source, checkpoint.size());
    let path = prove_inclusion(&mut hashes, size.saturating_sub(1), size);
    let path = path.map_err(|error| reason_of(&error))?;
    Ok(StartProof { seal, path })
}

/// The files of an export that starts after `size` leaves: the bundles and hash tiles from those
/// that cover the next leaf onward. The earlier hashes in those tiles suffice to compute the root.
pub fn files_from(size: u64, checkpoint: &Checkpoint) -> impl Iterator<Item = TilePath> {
    let aligned = aligned(size);
    files_of(checkpoint.size()).filter(move |path| is_needed(*path, aligned))
}

/// The path of the full or partial tile at `index` in a log of `size` entries.
///
/// # Errors
/// If the log has no file there.
pub fn path_in_log(kind: TileKind, index: u64, size: u64) -> Result<TilePath, String> {
    let shift = match kind {
        TileKind::Entries => 0,
        TileKind::Hashes(level) => 8 * u32::from(level),
    };
    let width = u64::from(TILE_WIDTH);
    let left = (size >> shift).saturating_sub(index.saturating_mul(width));
    let wide = u16::try_from(left.min(width)).expect("a tile is at most 256 wide");
    TilePath::new(kind, index, wide).map_err(|error| error.to_string())
}

/// Rounds `size` down to a bundle boundary.
pub(super) fn aligned(size: u64) -> u64 {
    size - size % u64::from(TILE_WIDTH)
}

pub(super) fn is_needed(path: TilePath, aligned: u64) -> bool {
    let level = match path.kind() {
        TileKind::Entries => 0,
        TileKind::Hashes(level) => level,
    };
    path.index() >= aligned >> (8 * (u32::from(level) + 1))
}
