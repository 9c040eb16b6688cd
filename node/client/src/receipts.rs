//! Stores each submitted event with its receipt, a node's signed promise to have it recorded.

use crate::durable;
use std::path::{Path, PathBuf};
use std::{fs, io};
use wattle_formats::event::SignedEvent;
use wattle_formats::hex;
use wattle_formats::receipt::{Promise, Receipt};

/// The extension of receipt files.
pub(crate) const ENDING: &str = "promise";

/// A folder of files `<key>-<sequence>.promise`, which is made once there is a receipt.
#[derive(Debug, Clone)]
pub struct Receipts {
    folder: PathBuf,
}

impl Receipts {
    /// Receipts in a folder.
    pub fn new(folder: &Path) -> Receipts {
        Receipts {
            folder: folder.to_owned(),
        }
    }

    /// Saves a node's receipt for an event, unless one is saved already. Returns `false` if the
    /// receipt is malformed or belongs to another event; the event itself is safe in the outbox.
    ///
    /// # Errors
    /// If the folder or the file cannot be written.
    pub fn keep(&self, event: &SignedEvent, receipt: &str) -> io::Result<bool> {
        let parsed = hex::decode(receipt)
            .ok()
            .and_then(|bytes| Receipt::parse(&bytes).ok())
            .filter(|receipt| receipt.body().event == event.hash());
        let Some(receipt) = parsed else {
            return Ok(false);
        };
        durable::create_folder(&self.folder)?;
        let body = event.body();
        let name = format!("{}-{}.{ENDING}", body.author, body.sequence);
        let promise = Promise {
            event: event.clone(),
            receipts: vec![receipt],
        };
        match durable::create(&self.folder.join(name), &promise.encode()) {
            // Kept before, perhaps by another terminal that sent the same event.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(true),
            written => written.map(|()| true),
        }
    }

    /// The files, by name.
    ///
    /// # Errors
    /// If the folder cannot be read.
    pub fn files(&self) -> io::Result<Vec<PathBuf>> {
        if !self.folder.exists() {
            return Ok(Vec::new());
        }
        let mut paths = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let path = entry?.path();
            if path.extension().is_some_and(|ending| ending == ENDING) {
                paths.push(path);
            }
        }
        paths.sort();
        Ok(paths)
    }

    /// The folder.
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}
