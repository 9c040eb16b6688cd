//! Failures on the regulator's side. What is wrong with a park is a [`crate::status::Condition`].

use std::fmt::Display;
use std::path::Path;
use tr::tr;

/// Why a regional command could not do its work.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An argument, the roster or the environment is invalid. The text includes the remedy.
    #[error("{0}")]
    Input(String),
    /// A file or object is inaccessible.
    #[error("{}", tr!("cannot access {0} ({1}); check the location, permissions and free space", place, reason))]
    Access {
        /// Its path or address, without credentials.
        place: String,
        /// The cause.
        reason: String,
    },
    /// The object with this key is not what was stored.
    #[error("{}", tr!("stored file {0} is missing or damaged; restore it from a backup, or run: wattle region \
         sync --rebuild --roster FILE --store LOCATION", _0))]
    Damaged(String),
    /// The manifest with this key cannot be parsed.
    #[error("{}", tr!("{0} is damaged or was written by a newer version; restore it from a backup, or upgrade Wattle", _0))]
    Manifest(String),
    /// Another job replaced the manifest first.
    #[error("{}", tr!("another job updated this park at the same time; run the command again"))]
    Conflict,
}

impl Error {
    pub(crate) fn access(place: impl AsRef<Path>, reason: impl Display) -> Error {
        Error::Access {
            place: place.as_ref().display().to_string(),
            reason: reason.to_string(),
        }
    }
}
