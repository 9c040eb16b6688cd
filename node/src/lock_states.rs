//! The ledger as it was when each recent month was locked, from which corrections start.
//!
//! The files in `DATA/locks` are a cache. Without one, a correction replays the log instead.

use crate::folder;
use std::io;
use std::path::{Path, PathBuf};
use wattle_formats::limits::LOCK_MS;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_state::ledger::Ledger;

/// The number of months whose states are kept.
const MONTHS_KEPT: usize = 13;
const DIRECTORY: &str = "locks";
const EXTENSION: &str = "state";

/// Saves the ledger once for each lock.
#[derive(Debug)]
pub(crate) struct LockStates {
    data_dir: PathBuf,
    latest: Option<(LocalMonth, Timestamp)>,
}

impl LockStates {
    pub(crate) fn new(data_dir: &Path) -> LockStates {
        LockStates {
            data_dir: data_dir.to_owned(),
            latest: None,
        }
    }

    /// Writes a copy on another thread, if a month has just been locked. A node that is catching up
    /// may be past that moment already, and then keeps no copy.
    pub(crate) fn observe(&mut self, ledger: &Ledger) {
        let closes = ledger.state().clock().time.plus_millis(LOCK_MS);
        let lock = ledger.state().next_close();
        let Some(lock) = lock.filter(|it| lock != self.latest && it.1 == closes) else {
            return;
        };
        self.latest = Some(lock);
        let (path, ledger) = (path(&self.data_dir, lock), ledger.clone());
        let save = move || {
            if let Err(error) = save(&path, ledger) {
                tracing::warn!("cannot write {}: {error}", path.display());
            }
        };
        // A thread that cannot start only leaves the cache incomplete.
        let _ = std::thread::Builder::new()
            .name("lock-state".to_owned())
            .spawn(save);
    }
}

/// The file for a month and the closing time that its lock set.
pub(crate) fn path(data_dir: &Path, (month, closes): (LocalMonth, Timestamp)) -> PathBuf {
    data_dir
        .join(DIRECTORY)
        .join(format!("{month}-{}.{EXTENSION}", closes.0))
}

fn save(path: &Path, mut ledger: Ledger) -> io::Result<()> {
    let Some(directory) = path.parent().filter(|_| !path.exists()) else {
        return Ok(());
    };
    folder::create_private(directory)?;
    folder::write_durably(path, &ledger.snapshot().to_bytes())?;
    let mut files = folder::with_extension(directory, EXTENSION)?;
    files.sort();
    // A withdrawn approval leaves an earlier file for the same month.
    let month = |file: &PathBuf| Some(file.file_name()?.to_str()?.rsplit_once('-')?.0.to_owned());
    for (age, same) in files
        .chunk_by(|a, b| month(a) == month(b))
        .rev()
        .enumerate()
    {
        let obsolete = same.len() - usize::from(age < MONTHS_KEPT);
        same[..obsolete].iter().try_for_each(std::fs::remove_file)?;
    }
    Ok(())
}
