//! Battery stocks at month ends, kept beside a `--resume` file.
//!
//! The ledger's state does not contain them, so a green report on a cut needs the verifier's own
//! earlier results. The resume file guarantees that the cut continues the same history.

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use wattle_analysis::green_trace::OpeningStocks;
use wattle_client::retrying;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

#[derive(Serialize, Deserialize)]
struct SavedStocks {
    log: String,
    stocks: OpeningStocks,
}

fn path(resume: &Path) -> PathBuf {
    resume.with_added_extension("stocks")
}

/// The stocks that were saved for `log`.
pub(crate) fn read(resume: &Path, log: &str) -> Result<OpeningStocks, Failure> {
    let path = path(resume);
    match retrying::read(&path).and_then(|bytes| Ok(serde_json::from_slice::<SavedStocks>(&bytes)?))
    {
        Ok(saved) if saved.log == log => Ok(saved.stocks),
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(Failure::file("read", &path, &error))
        }
        _ => Ok(OpeningStocks::new()),
    }
}

/// Replaces the saved stocks.
pub(crate) fn write(resume: &Path, log: &str, stocks: &OpeningStocks) -> Result<(), Failure> {
    let log = log.to_owned();
    let stocks = stocks.clone();
    let bytes = serde_json::to_vec(&SavedStocks { log, stocks }).map_err(io::Error::from)?;
    folder::replace(&path(resume), &bytes)
}

/// Removes stocks that a new resume file does not vouch for.
pub(super) fn discard(resume: &Path) -> Result<(), Failure> {
    let path = path(resume);
    match retrying::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(Failure::file("remove", &path, &error))
        }
        _ => Ok(()),
    }
}
