//! The state from which `statement explain` last replayed, cached beside a `--resume` file.

use std::path::{Path, PathBuf};

use wattle_client::durable;
use wattle_client::retrying;
use wattle_state::ledger::{Ledger, SignatureCheck};
use wattle_state::snapshot::Restoring;

fn path(resume: &Path) -> PathBuf {
    resume.with_added_extension("explain")
}

/// The cached state, unless it is missing or damaged.
pub(crate) fn read(resume: &Path) -> Option<Ledger> {
    let mut restoring = Restoring::new(SignatureCheck::AlreadyVerified);
    for piece in retrying::read(path(resume))
        .ok()?
        .chunks(super::PIECE_BYTES)
    {
        restoring.push(piece).ok()?;
    }
    restoring.finish().ok()
}

/// Replaces the cached state. A failure only makes the next explanation slower.
pub(crate) fn write(resume: &Path, mut ledger: Ledger) {
    let mut bytes = Vec::new();
    let written = ledger
        .snapshot()
        .write(&mut |piece: &[u8]| std::io::Write::write_all(&mut bytes, piece));
    let _ = written.and_then(|_| durable::replace(&path(resume), &bytes));
}
