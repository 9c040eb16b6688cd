//! The files that keep a node from starting again after it has given way to a clone or a restore.

use std::io;
use std::path::Path;

use anyhow::Context as _;
use wattle_client::local::REPLACED_FILE;
use wattle_formats::hash::Hash;

use super::ClonePair;
use crate::config::Config;
use crate::folder;
use crate::replacement::Replacement;

const CLONE_FILE: &str = "stopped-clone";
/// Has the ID of each restore after which the node was reinstated, one on each line.
const IGNORED_FILE: &str = "ignored-restores";

/// The node has given way to another machine, as the text describes.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Stopped {
    #[error(
        "{0}; to join again as a new node, run wattle node join here with a new token; wattled \
         reinstate with this --config helps only if the other machine is permanently off and has \
         recorded nothing that this one lacks"
    )]
    Cloned(String),
    #[error(
        "{0}; use the computer on which the park was restored; wattled reinstate with this \
         --config is right only if that restore was a rehearsal"
    )]
    Replaced(String),
}

impl Stopped {
    pub(crate) fn by_clone(pair: &ClonePair) -> Stopped {
        Stopped::Cloned(format!(
            "this node, at {}, has stopped because the machine at {} was running with the same \
             keys and with data that is no older",
            pair.stopping, pair.continuing
        ))
    }

    /// The text ends with the restore's ID, which `wattled reinstate` reads.
    pub(crate) fn by_restore(replacement: &Replacement) -> Stopped {
        Stopped::Replaced(format!(
            "this node has stopped because the node at {} has shown that it was replaced by the \
             restore {}",
            replacement.shown_by, replacement.restore
        ))
    }
}

/// Records that this node has stopped, and returns the error with which it exits.
pub(crate) fn write(data_dir: &Path, stopped: Stopped) -> anyhow::Error {
    let (name, text) = match &stopped {
        Stopped::Cloned(text) => (CLONE_FILE, text),
        Stopped::Replaced(text) => (REPLACED_FILE, text),
    };
    let path = data_dir.join(name);
    if let Err(error) = folder::write_durably(&path, format!("{text}\n").as_bytes()) {
        tracing::error!(path = %path.display(), %error, "cannot record the stop; disable this node");
    }
    stopped.into()
}

/// Fails if the node has given way.
pub(crate) fn check(data_dir: &Path) -> anyhow::Result<()> {
    let cloned = read(data_dir, CLONE_FILE)?.map(Stopped::Cloned);
    let replaced = read(data_dir, REPLACED_FILE)?.map(Stopped::Replaced);
    cloned
        .or(replaced)
        .map_or(Ok(()), |stopped| Err(stopped.into()))
}

/// The restores that must not stop this node again.
pub(crate) fn ignored_restores(data_dir: &Path) -> anyhow::Result<Vec<Hash>> {
    let text = read(data_dir, IGNORED_FILE)?.unwrap_or_default();
    Ok(Vec::from_iter(
        text.lines().filter_map(|id| id.parse().ok()),
    ))
}

/// `wattled reinstate`.
pub(crate) fn remove(config: &Path) -> anyhow::Result<()> {
    let data_dir = Config::load(config)?.data_dir;
    if let Some(text) = read(&data_dir, REPLACED_FILE)? {
        let earlier = read(&data_dir, IGNORED_FILE)?.unwrap_or_default();
        let id = text.rsplit(' ').next().unwrap_or_default();
        let path = data_dir.join(IGNORED_FILE);
        folder::write_durably(&path, format!("{id}\n{earlier}").as_bytes())
            .and_then(|()| wattle_client::local::return_to_owner(&data_dir))
            .with_context(|| format!("cannot write {}", path.display()))?;
    }

    let mut was_stopped = false;
    for path in [CLONE_FILE, REPLACED_FILE].map(|name| data_dir.join(name)) {
        match std::fs::remove_file(&path).and_then(|()| folder::sync(&data_dir)) {
            Ok(()) => was_stopped = true,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => {
                return Err(error).with_context(|| format!("cannot remove {}", path.display()));
            }
        }
    }

    if was_stopped {
        println!("The node may start again. Keep the other machine's copy switched off.");
    } else {
        println!("This node had not stopped itself, so nothing has changed.");
    }
    Ok(())
}

fn read(data_dir: &Path, name: &str) -> anyhow::Result<Option<String>> {
    let path = data_dir.join(name);
    let stored = folder::read_if_there(&path);
    let stored = stored.with_context(|| format!("cannot read {}", path.display()))?;
    Ok(stored.map(|bytes| String::from_utf8_lossy(&bytes).trim().to_owned()))
}
