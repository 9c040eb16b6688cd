//! The file that keeps a stopped clone from starting again.

use std::io;
use std::path::Path;

use anyhow::Context as _;

use super::ClonePair;
use crate::config::Config;
use crate::folder;

const FILE: &str = "stopped-clone";

/// The node has given way to another process with its keys, as the text describes.
#[derive(Debug, thiserror::Error)]
#[error(
    "{0}; to join again as a new node, run wattle node join here with a new token; wattled \
     reinstate with this --config helps only if the other machine is permanently off and has \
     recorded nothing that this one lacks"
)]
pub(crate) struct StoppedClone(String);

/// Records that this node has stopped, and returns the error with which it exits.
pub(crate) fn write(data_dir: &Path, pair: &ClonePair) -> anyhow::Error {
    let text = format!(
        "this node, at {}, has stopped because the machine at {} was running with the same keys \
         and with data that is no older",
        pair.stopping, pair.continuing
    );
    let path = data_dir.join(FILE);
    if let Err(error) = folder::write_durably(&path, format!("{text}\n").as_bytes()) {
        tracing::error!(path = %path.display(), %error, "cannot record the stop; disable this node");
    }
    StoppedClone(text).into()
}

/// Fails if the node has stopped as a clone.
pub(crate) fn check(data_dir: &Path) -> anyhow::Result<()> {
    let path = data_dir.join(FILE);
    let stored = folder::read_if_there(&path);
    match stored.with_context(|| format!("cannot read {}", path.display()))? {
        Some(text) => Err(StoppedClone(String::from_utf8_lossy(&text).trim().to_owned()).into()),
        None => Ok(()),
    }
}

/// `wattled reinstate`.
pub(crate) fn remove(config: &Path) -> anyhow::Result<()> {
    let data_dir = Config::load(config)?.data_dir;
    let path = data_dir.join(FILE);
    match std::fs::remove_file(&path).and_then(|()| folder::sync(&data_dir)) {
        Ok(()) => println!("The node may start again. Keep the other machine's copy switched off."),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            println!("This node was not stopped as a clone, so nothing has changed.");
        }
        Err(error) => {
            return Err(error).with_context(|| format!("cannot remove {}", path.display()));
        }
    }
    Ok(())
}
