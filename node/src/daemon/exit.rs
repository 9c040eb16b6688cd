//! Exit codes, which tell a service manager whether a restart can help.

use crate::clones::marker::Stopped;
use crate::config::ConfigError;
use crate::event_loop::LoopError;
use crate::history::HistoryError;
use crate::index::IndexError;
use crate::storage::StorageError;
use wattle_formats::registration::NodeId;
use wattle_replica::config::StartError;

/// A failure that a restart may fix, such as a port in use or a full disk.
const FAILED: u8 = 1;
/// An operator must fix the configuration, keys or damaged file before restarting.
const EXIT_NEEDS_REPAIR: u8 = 3;
/// The node must not run with this data again until the cause is understood.
const MUST_NOT_RUN: u8 = 4;

/// The node's own log lists it as removed.
#[derive(Debug, thiserror::Error)]
#[error(
    "node {0} was removed from the park; disable its service, or rejoin with a new ID and new keys"
)]
pub(super) struct Removed(pub(super) NodeId);

/// The exit code for a fatal error.
pub(super) fn code(error: &anyhow::Error) -> u8 {
    if error.is::<ConfigError>()
        || error.is::<crate::memory::BehindBackup>()
        || error.is::<crate::restore::NotRestored>()
    {
        EXIT_NEEDS_REPAIR
    } else if error.is::<crate::scrub::NotRepaired>() {
        FAILED
    } else if error.is::<Removed>() || error.is::<Stopped>() {
        MUST_NOT_RUN
    } else if let Some(error) = error.downcast_ref() {
        of_start(error)
    } else if let Some(error) = error.downcast_ref() {
        of_storage(error)
    } else if let Some(error) = error.downcast_ref() {
        of_history(error)
    } else if let Some(error) = error.downcast_ref() {
        of_index(error)
    } else {
        error.downcast_ref().map_or(FAILED, of_loop)
    }
}

fn of_loop(error: &LoopError) -> u8 {
    match error {
        LoopError::Storage(error) => of_storage(error),
        LoopError::History(error) => of_history(error),
        LoopError::Index(error) => of_index(error),
        LoopError::Evidence(_) | LoopError::Snapshot(_) => FAILED,
        LoopError::Stopped { .. } => MUST_NOT_RUN,
    }
}

fn of_start(error: &StartError) -> u8 {
    match error {
        StartError::UnknownNode(_)
        | StartError::OtherKey { .. }
        | StartError::Ticks
        | StartError::Snapshot { .. } => EXIT_NEEDS_REPAIR,
        StartError::DurableInvalid { .. } => MUST_NOT_RUN,
        StartError::Raft(_) => FAILED,
    }
}

fn of_storage(error: &StorageError) -> u8 {
    match error {
        StorageError::OtherFormat { .. } | StorageError::OtherIdentity { .. } => EXIT_NEEDS_REPAIR,
        StorageError::Corrupt { .. } | StorageError::Forgotten { .. } => MUST_NOT_RUN,
        StorageError::Folder { .. } | StorageError::InUse { .. } | StorageError::Write { .. } => {
            FAILED
        }
    }
}

fn of_history(error: &HistoryError) -> u8 {
    match error {
        HistoryError::Snapshot { .. } | HistoryError::Damaged { .. } => EXIT_NEEDS_REPAIR,
        HistoryError::Differs { .. } => MUST_NOT_RUN,
        HistoryError::File { .. } => FAILED,
    }
}

fn of_index(error: &IndexError) -> u8 {
    match error {
        IndexError::History(error) => of_history(error),
        IndexError::File { .. } | IndexError::Thread => FAILED,
    }
}
