//! Stored events that no longer have their signature.
//!
//! Such an event must never be sent or signed again, and must not hold up the others. Its file
//! moves to `damaged/`, where it stays listed until it is dismissed.

use std::path::{Path, PathBuf};
use std::{fs, io};

use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::EVENT_BYTES_MAX;

use super::journal::names;
use super::{Outbox, OutboxError, discarded, named};
use crate::{durable, given, retrying};

/// The extension for an event that a restore discarded. Any other was still queued.
const DISCARDED: &str = "discarded";

/// An event whose content is lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Damaged {
    /// Its key.
    pub key: PublicKey,
    /// Its sequence number.
    pub sequence: u64,
    /// Whether a restore discarded it. Otherwise it may or may not have reached the park.
    pub is_discarded: bool,
}

impl Outbox {
    /// Verifies the stored events of one key, or of all, and returns those that it has set aside.
    /// It also completes any signing that a power cut interrupted.
    ///
    /// # Errors
    /// [`OutboxError::File`].
    pub fn check(&self, park: Hash, only: Option<&PublicKey>) -> Result<Vec<Damaged>, OutboxError> {
        let is_wanted = |key: &PublicKey| only.is_none_or(|only| only == key);
        let failed = |source| self.failed(source);
        let mut damaged = Vec::new();
        for queue in [self, &self.copies()] {
            for name in names::<PathBuf>(&queue.folder).map_err(failed)? {
                let path = queue.folder.join(name);
                let is_event = path.extension().is_some_and(|ending| ending == "event");
                let Some((key, sequence)) = named(&path).filter(|_| is_event) else {
                    continue;
                };
                let is_in_order = || read(&path, park).is_some_and(|it| queue.path(&it) == path);
                if !is_wanted(&key) || is_in_order() {
                    continue;
                }

                // Another process may be signing it again.
                let _lock = self.lock()?;
                match read(&path, park) {
                    Some(event) => retrying::rename(&path, queue.path(&event)).map_err(failed)?,
                    None if is_damaged(&path) => {
                        damaged.push(self.set_aside(&path, key, sequence, false)?);
                    }
                    None => {}
                }
            }
        }

        for (key, sequence, path) in self.discarded_files().map_err(failed)? {
            let is_sound = || match discarded::read(&path) {
                Ok(listed) => listed.event.verify(&park).is_ok(),
                Err(_) => !is_damaged(&path),
            };
            if is_wanted(&key) && !is_sound() {
                damaged.push(self.set_aside(&path, key, sequence, true)?);
            }
        }
        Ok(damaged)
    }

    /// The events that were set aside.
    ///
    /// # Errors
    /// [`OutboxError::File`].
    pub fn damaged(&self) -> Result<Vec<Damaged>, OutboxError> {
        let names = names::<PathBuf>(&self.damaged_folder());
        let names = names.map_err(|source| self.failed(source))?;
        let damaged = names.iter().filter_map(|name| {
            let (key, sequence) = named(name)?;
            Some(Damaged {
                key,
                sequence,
                is_discarded: name.extension()? == DISCARDED,
            })
        });
        Ok(damaged.collect())
    }

    /// Stops listing them.
    ///
    /// # Errors
    /// [`OutboxError::File`].
    pub fn dismiss_damaged(&self) -> Result<(), OutboxError> {
        match fs::remove_dir_all(self.damaged_folder()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(self.failed(error)),
            _ => Ok(()),
        }
    }

    /// Lists a discarded event whose line in the journal is damaged.
    pub(super) fn list_unreadable(&self, key: PublicKey, sequence: u64) -> io::Result<()> {
        durable::create_folder(&self.damaged_folder())?;
        let name = format!("{key}-{sequence}.{DISCARDED}");
        durable::replace(&self.damaged_folder().join(name), b"")
    }

    fn set_aside(
        &self,
        path: &Path,
        key: PublicKey,
        sequence: u64,
        is_discarded: bool,
    ) -> Result<Damaged, OutboxError> {
        let folder = self.damaged_folder();
        let extension = if is_discarded { DISCARDED } else { "queued" };
        durable::create_folder(&folder)
            .and_then(|()| {
                retrying::rename(path, folder.join(format!("{key}-{sequence}.{extension}")))
            })
            .map_err(|source| self.failed(source))?;
        Ok(Damaged {
            key,
            sequence,
            is_discarded,
        })
    }

    fn damaged_folder(&self) -> PathBuf {
        self.folder.join("damaged")
    }
}

/// The event in a file, if it is signed for this park.
fn read(path: &Path, park: Hash) -> Option<SignedEvent> {
    let event = SignedEvent::parse(&given::read(path, EVENT_BYTES_MAX as u64).ok()?).ok()?;
    event.verify(&park).is_ok().then_some(event)
}

/// A file without an event may also have just been sent, or be closed to this user.
fn is_damaged(path: &Path) -> bool {
    fs::File::open(path).is_ok()
}
