//! Prevents a client from using the former nodes of a restored park, which may still form a quorum.

use super::error::Failure;
use super::{Client, ClientError};
use crate::durable;
use std::path::{Path, PathBuf};
use tr::tr;
use wattle_formats::hash::Hash;

/// The newest restore seen of one park.
#[derive(Debug, Clone)]
pub(super) struct Fence {
    prefix: String,
    sequence: u64,
    file: PathBuf,
}

impl Client {
    /// Remembers the park's newest restore in `folder`, and from then on treats nodes that predate
    /// it as unreachable. A [`crate::Sender`] does this with its outbox.
    pub fn follow_restores(&self, park: Hash, folder: &Path) {
        let file = folder.join("restored");
        let prefix = format!("{park}:");
        let text = durable::read_line(&file).unwrap_or_default();
        let sequence = parse(&text, &prefix).max(self.restored());
        self.fence.replace(Some(Fence {
            prefix,
            sequence,
            file,
        }));
    }

    /// The sequence of the newest restore seen, or 0.
    pub(crate) fn restored(&self) -> u64 {
        self.fence
            .borrow()
            .as_ref()
            .map_or(0, |fence| fence.sequence)
    }

    pub(super) fn check_fence(&self, url: &str, header: &str) -> Result<(), Failure> {
        let mut fence = self.fence.borrow_mut();
        let Some(fence) = fence.as_mut() else {
            return Ok(());
        };
        let sequence = parse(header, &fence.prefix);
        if sequence < fence.sequence {
            let reason = tr!(
                "the node predates the restore recorded in {}",
                fence.file.display()
            );
            let tried = vec![(url.to_owned(), reason)];
            return Err(Failure::Elsewhere(ClientError::Unreachable { tried }));
        }
        if sequence > fence.sequence {
            fence.sequence = sequence;
            // A read-only directory must not prevent reading from the park.
            let _ = fence.file.parent().map(durable::create_folder);
            let _ = durable::replace_line(&fence.file, header);
        }
        Ok(())
    }
}

fn parse(text: &str, prefix: &str) -> u64 {
    text.strip_prefix(prefix)
        .and_then(|number| number.parse().ok())
        .unwrap_or(0)
}
