//! The ledger as it was when each recent month was locked. Corrections start from it, and a closed
//! month's load curve is drafted from it.
//!
//! The files in `DATA/locks` follow from the log, and a missing one is rebuilt from it.

use std::io;
use std::path::{Path, PathBuf};

use wattle_formats::genesis::Genesis;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_replica::LockDetector;
use wattle_state::ledger::{Ledger, SignatureCheck};

use crate::folder;
use crate::history::FullFiles;
use crate::restore::replay::batches;

const DIRECTORY: &str = "locks";
const EXTENSION: &str = "state";

/// A month's latest lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MonthLock {
    pub(crate) month: LocalMonth,
    pub(crate) closes: Timestamp,
    /// The entry that recorded it.
    pub(crate) entry: u64,
}

/// A node's saved states.
#[derive(Debug, Clone)]
pub(crate) struct LockStates {
    data_dir: PathBuf,
}

impl LockStates {
    pub(crate) fn new(data_dir: &Path) -> LockStates {
        LockStates {
            data_dir: data_dir.to_owned(),
        }
    }

    fn path(&self, month: LocalMonth, closes: Timestamp) -> PathBuf {
        self.data_dir
            .join(DIRECTORY)
            .join(format!("{month}-{}.{EXTENSION}", closes.0))
    }

    pub(crate) fn has(&self, lock: MonthLock) -> bool {
        std::fs::File::open(self.path(lock.month, lock.closes)).is_ok()
    }

    /// A damaged file is removed, so that it is rebuilt.
    pub(crate) fn load(&self, lock: MonthLock, genesis: &Genesis) -> Option<Ledger> {
        let path = self.path(lock.month, lock.closes);
        let ledger = match std::fs::read(&path) {
            Ok(bytes) => Ledger::restore_of(genesis, &bytes, SignatureCheck::AlreadyVerified).ok(),
            Err(error) if folder::is_lasting(&error) => None,
            Err(_) => return None,
        };
        if ledger.is_none() && std::fs::remove_file(&path).is_ok() {
            tracing::warn!(file = %path.display(), "a month's state is damaged; check the disk");
        }
        ledger
    }

    /// Saves ledgers that have just locked a month, on another thread.
    pub(crate) fn save_in_background(&self, ledgers: Vec<Ledger>) {
        if ledgers.is_empty() {
            return;
        }
        let states = self.clone();
        let save = move || {
            if let Err(error) = ledgers.into_iter().try_for_each(|it| states.save(it)) {
                tracing::warn!(%error, "cannot save the state of a locked month");
            }
        };
        // If the thread cannot start, the states are rebuilt later.
        let _ = std::thread::Builder::new()
            .name("lock-state".to_owned())
            .spawn(save);
    }

    /// Saves a ledger that has just locked a month, and removes obsolete files.
    pub(crate) fn save(&self, mut ledger: Ledger) -> io::Result<()> {
        let entry = ledger.size();
        let lock = ledger
            .state()
            .next_close()
            .map(|(month, closes)| MonthLock {
                month,
                closes,
                entry,
            });
        let Some(lock) = lock.filter(|it| !self.has(*it)) else {
            return Ok(());
        };

        let directory = self.data_dir.join(DIRECTORY);
        folder::create_private(&directory)?;
        folder::write_durably(
            &self.path(lock.month, lock.closes),
            &ledger.snapshot().to_bytes(),
        )?;

        // A withdrawn approval leaves an earlier file for the same month.
        let files = folder::with_extension(&directory, EXTENSION)?;
        let month =
            |file: &PathBuf| Some(file.file_name()?.to_str()?.rsplit_once('-')?.0.to_owned());
        for (age, same) in files
            .chunk_by(|a, b| month(a) == month(b))
            .rev()
            .enumerate()
        {
            let obsolete = same.len() - usize::from(age < LockDetector::MONTHS_KEPT);
            same[..obsolete].iter().try_for_each(std::fs::remove_file)?;
        }
        Ok(())
    }

    /// Replays the history for the missing states of some locks, which are in order. It
    /// starts from the last state before them.
    pub(crate) fn rebuild(
        &self,
        locks: &[MonthLock],
        genesis: &Genesis,
        history: FullFiles,
    ) -> anyhow::Result<()> {
        let Some(last) = locks.iter().rfind(|it| !self.has(**it)) else {
            return Ok(());
        };
        let start = locks.iter().take_while(|it| self.has(**it)).last();
        let start = start.and_then(|it| self.load(*it, genesis));
        let mut ledger = start
            .unwrap_or_else(|| Ledger::with_signatures(genesis, SignatureCheck::AlreadyVerified));

        let mut detector = LockDetector::default();
        let leaves = history.leaves_from(ledger.size() - 1);
        for batch in batches(leaves.map(|leaf| Ok(leaf?))) {
            ledger.apply_leaves(&batch?)?;
            let lock = detector.observe(&ledger);
            if locks.iter().any(|it| Some((it.month, it.closes)) == lock) {
                self.save(ledger.clone())?;
            }
            if ledger.size() > last.entry {
                return Ok(());
            }
        }
        anyhow::bail!("the history ends before entry {}", last.entry)
    }
}
