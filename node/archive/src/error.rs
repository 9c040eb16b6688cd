//! Why a ZIP file is rejected.

use std::io;

use wattle_words::message;
use wattle_words::text::one_line;

/// Why a ZIP file cannot be used as an export.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// It cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// It has another format.
    #[error("{}", message!("archive.not-zip"))]
    NotZip,
    /// Its end is missing.
    #[error("{}", message!("archive.truncated"))]
    Truncated,
    /// Its central directory is inconsistent.
    #[error("{}", message!("archive.damaged"))]
    Damaged,
    /// Its central directory is too large.
    #[error("{}", message!("archive.too-many"))]
    TooManyFiles,
    /// It expands far more than a ledger does.
    #[error("{}", message!("archive.bomb", packed, unpacked))]
    Bomb {
        /// Its size in bytes.
        packed: u64,
        /// The declared size of its content.
        unpacked: u64,
    },
    /// Two files have one name, so that programs could disagree about the content.
    #[error("{}", message!("archive.duplicate", one_line(name)))]
    Duplicate {
        /// The name.
        name: String,
    },
    /// It needs a password.
    #[error("{}", message!("archive.encrypted"))]
    Encrypted,
    /// A file is neither stored nor deflated.
    #[error("{}", message!("archive.method", method))]
    Method {
        /// The method's number in the ZIP specification.
        method: u64,
    },
    /// It has no `checkpoint`.
    #[error("{}", message!("archive.no-export"))]
    NoExport,
    /// It has exports side by side.
    #[error("{}", message!("archive.several"))]
    SeveralExports,
}
