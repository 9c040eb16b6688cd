//! Why a store cannot be used.

use super::Identity;
use std::io;
use std::path::{Path, PathBuf};

/// The remedy for a store that has lost data.
const REJOIN: &str = "keep the directory for inspection and rejoin under a new id, or restore the \
     park if this was its only voter, because a node that has lost its voting record cannot \
     restart safely";

/// Why a store cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The folder cannot be made, read or locked.
    #[error(
        "cannot access the store in {path}; check the directory, its permissions and free \
         disk space"
    )]
    Folder {
        /// The folder or a file in it.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// Another process has it open.
    #[error("the store in {path} is in use by another process; stop that node first")]
    InUse {
        /// The folder.
        path: PathBuf,
    },
    /// Another program version wrote it.
    #[error(
        "the store in {path} has format {found}, but this version supports up to format 1; \
         upgrade wattled"
    )]
    OtherFormat {
        /// The folder.
        path: PathBuf,
        /// Its format.
        found: u32,
    },
    /// It is another park's or node's.
    #[error(
        "the store in {path} belongs to node {} of park {}, but the configuration is for node {} \
         of park {}; use a separate data directory for each node",
        found.node, found.park, expected.node, expected.park
    )]
    OtherIdentity {
        /// The folder.
        path: PathBuf,
        /// The identity in the store.
        found: Identity,
        /// The identity in the configuration.
        expected: Identity,
    },
    /// Its contents are inconsistent.
    #[error("the store in {path} is damaged: {reason}; {REJOIN}")]
    Corrupt {
        /// The folder.
        path: PathBuf,
        /// The inconsistency.
        reason: String,
    },
    /// The node has run before, and its store is empty.
    #[error(
        "the store in {path} is missing or empty, but this node has run before and cannot vote \
         safely without it; put the original store back (not a backup), or rejoin under a new id \
         with new keys, or restore the park if this was its only voter"
    )]
    Forgotten {
        /// The folder.
        path: PathBuf,
    },
    /// A write or sync failed.
    #[error("cannot write to {path}; free up space or replace the disk, then restart")]
    Write {
        /// The file.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
}

pub(super) fn failed(path: &Path, source: io::Error) -> StorageError {
    let path = path.to_owned();
    StorageError::Folder { path, source }
}

pub(super) fn corrupt(folder: &Path, reason: &str) -> StorageError {
    StorageError::Corrupt {
        path: folder.to_owned(),
        reason: reason.to_owned(),
    }
}
