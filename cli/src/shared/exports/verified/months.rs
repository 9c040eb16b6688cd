//! The closed months, kept beside a `--resume` file so that a resumed verification still answers
//! for them.

use std::path::{Path, PathBuf};

use wattle_client::retrying;
use wattle_formats::codec;
use wattle_formats::hash::{Hash, sha256};
use wattle_state::ledger::Ledger;
use wattle_verify::collector::MonthCollector;
use wattle_verify::resume::Resumed;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Change the version with the books. A file of another version is ignored.
const DOMAIN: &[u8] = b"wattle/verified-months/v1\n";

fn path(resume: &Path) -> PathBuf {
    resume.with_added_extension("months")
}

/// Binds the content to the log that it was collected from.
fn digest(ledger: &Ledger, content: &[u8]) -> Hash {
    sha256(&[DOMAIN, &ledger.root().0, content])
}

/// The months that were collected up to a resume point. Without them, a verification reports only
/// the months that start later.
pub(crate) fn read(resume: Option<&Path>, resumed: Option<&Resumed>) -> Option<MonthCollector> {
    let bytes = retrying::read(path(resume?)).ok()?;
    let (hash, content) = bytes.split_first_chunk()?;
    let is_current = Hash(*hash) == digest(&resumed?.ledger, content);
    is_current.then(|| codec::decode_within::<_, { usize::MAX / 2 }>(content).ok())?
}

pub(super) fn write(
    resume: &Path,
    ledger: &Ledger,
    months: &MonthCollector,
) -> Result<(), Failure> {
    let path = path(resume);
    let content = codec::encode(months);
    let bytes = [&digest(ledger, &content).0[..], &content].concat();
    folder::replace(&path, &bytes)
}
