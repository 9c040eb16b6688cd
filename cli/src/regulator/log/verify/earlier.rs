//! `wattle verify --earlier`: opens the earlier export or checkpoint.

use std::path::Path;

use tr::tr;
use wattle_formats::export::checkpoint_bytes;
use wattle_region::archive::Files;
use wattle_verdict::earlier::EarlierCopy;

use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};

/// Opens an export, or a checkpoint file, which may still be inside its export.
pub(super) fn open(path: &Path) -> Result<EarlierCopy, Failure> {
    let copy = if verified::is_export(path) {
        EarlierCopy::of_export(Box::new(verified::open_any(path, [])?))
    } else {
        let bytes = folder::read(path)?;
        let parent = path.parent().and_then(|parent| Files::open(parent).ok());
        match parent.filter(|files| checkpoint_bytes(files).is_ok_and(|own| own == bytes)) {
            Some(export) => EarlierCopy::of_export(Box::new(export)),
            None => EarlierCopy::of_checkpoint(&bytes),
        }
    };
    copy.map_err(|reason| invalid(path, &reason))
}

pub(super) fn invalid(path: &Path, reason: &str) -> Failure {
    let next = tr!("set --earlier to the `checkpoint` file of an export that you verified");
    Failure::new(Exit::Failure, format!("{}: {reason}", path.display()), next)
}
