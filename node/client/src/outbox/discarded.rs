//! The events that a restore discarded and that are not back in the ledger yet.
//!
//! `discarded/KEY/SEQUENCE` holds each, until it is recorded again or dismissed. `renumbered.json`
//! has the new numbers of those that later events refer to.

use std::io;
use std::path::PathBuf;

use crate::retrying;
use serde::{Deserialize, Serialize};
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::hex;
use wattle_formats::keys::PublicKey;
use wattle_market::interval::Timestamp;

use super::journal::{names, reissued_at, renumber_orders};
use super::{Outbox, OutboxError};
use crate::durable;

/// An event that the park acknowledged, but that its backup lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Discarded {
    /// The event.
    pub event: SignedEvent,
    /// Its entry in the lost ledger, unless it had no outcome yet, or a journal from an earlier
    /// version lacks it.
    pub entry: Option<u64>,
    /// Whether signing it again can have the same effect.
    pub is_repeatable: bool,
}

#[derive(Serialize, Deserialize)]
struct DiscardedRecord {
    event: String,
    entry: Option<u64>,
    is_repeatable: bool,
}

/// The old and new sequence and entry numbers of a restored event.
#[derive(Serialize, Deserialize)]
struct EventRenumbering {
    key: PublicKey,
    sequences: (u64, u64),
    entries: (Option<u64>, u64),
}

impl Outbox {
    /// The listed events, in their original order.
    ///
    /// # Errors
    /// If the list cannot be read.
    pub fn discarded(&self) -> Result<Vec<Discarded>, OutboxError> {
        let files = self.discarded_files();
        let all = files.and_then(|files| files.iter().map(|(.., path)| read(path)).collect());
        let mut all: Vec<Discarded> = all.map_err(|error| self.failed(error))?;
        all.sort_by_key(|it| (it.entry.unwrap_or(u64::MAX), it.event.body().issued_at));
        Ok(all)
    }

    /// Removes an event from the list.
    ///
    /// # Errors
    /// If the list cannot be written.
    pub fn dismiss(&self, discarded: &Discarded) -> Result<(), OutboxError> {
        match retrying::remove_file(self.listing(&discarded.event)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(self.failed(error)),
            _ => Ok(()),
        }
    }

    /// The action and date to sign in place of a discarded event. `kept` is the number of entries
    /// that survived the restore. Returns `None` if the event refers to a later entry that was not
    /// restored from this computer.
    pub fn replacement(&self, discarded: &Discarded, kept: u64) -> Option<(Action, Timestamp)> {
        let body = discarded.event.body();
        let known = self.renumbered();
        let mut action = body.action.clone();
        renumber_orders(&mut action, |order| {
            let mut known = known.iter().filter(|it| it.key == order.key);
            Some(
                known
                    .find(|it| it.sequences.0 == order.sequence)?
                    .sequences
                    .1,
            )
        });
        for entry in referenced_entries(&mut action)
            .into_iter()
            .filter(|entry| **entry >= kept)
        {
            *entry = known
                .iter()
                .rfind(|it| it.entries.0 == Some(*entry))?
                .entries
                .1;
        }
        let issued_at = reissued_at(&action, body.issued_at);
        Some((action, issued_at))
    }

    pub(super) fn list(&self, discarded: &Discarded) -> io::Result<()> {
        let record = DiscardedRecord {
            event: hex::encode(discarded.event.bytes()),
            entry: discarded.entry,
            is_repeatable: discarded.is_repeatable,
        };
        let path = self.listing(&discarded.event);
        path.parent().map_or(Ok(()), durable::create_folder)?;
        durable::replace(&path, &serde_json::to_vec(&record)?)
    }

    /// Removes the listed event that a recorded one repeats, even if it was entered by hand.
    pub(super) fn note_restored(&self, event: &SignedEvent, entry: u64) -> io::Result<()> {
        let new = event.body();
        let folder = self.folder.join("discarded").join(new.author.to_string());
        for sequence in names::<u64>(&folder)? {
            let old = read(&folder.join(sequence.to_string()))?;
            if repeats(event, &old.event) {
                let mut known = self.renumbered();
                known.push(EventRenumbering {
                    key: new.author,
                    sequences: (sequence, new.sequence),
                    entries: (old.entry, entry),
                });
                durable::replace(&self.renumbering(), &serde_json::to_vec(&known)?)?;
                return retrying::remove_file(self.listing(&old.event));
            }
        }
        Ok(())
    }

    /// The file of each listed event, with its key and its sequence number.
    pub(super) fn discarded_files(&self) -> io::Result<Vec<(PublicKey, u64, PathBuf)>> {
        let mut files = Vec::new();
        for key in names::<PublicKey>(&self.folder.join("discarded"))? {
            let folder = self.folder.join("discarded").join(key.to_string());
            let sequences = names::<u64>(&folder)?.into_iter();
            files.extend(
                sequences.map(|sequence| (key, sequence, folder.join(sequence.to_string()))),
            );
        }
        Ok(files)
    }

    fn listing(&self, event: &SignedEvent) -> PathBuf {
        let body = event.body();
        self.folder
            .join(format!("discarded/{}/{}", body.author, body.sequence))
    }

    fn renumbering(&self) -> PathBuf {
        self.folder.join("discarded/renumbered.json")
    }

    fn renumbered(&self) -> Vec<EventRenumbering> {
        let bytes = retrying::read(self.renumbering()).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }
}

/// Whether an event does what an older one did, because it was signed or entered again.
pub fn repeats(new: &SignedEvent, old: &SignedEvent) -> bool {
    let new = new.body();
    let old = old.body();
    let is_wrapped = || {
        matches!(&new.action, Action::Backdate { reason, .. }
            if old.action.clone().backdate(reason) == new.action)
    };
    old.action == new.action
        || is_wrapped()
        || old.issued_at == new.issued_at
            && without_entry_and_sequence_numbers(&old.action)
                == without_entry_and_sequence_numbers(&new.action)
}

pub(super) fn read(path: &std::path::Path) -> io::Result<Discarded> {
    let DiscardedRecord {
        event,
        entry,
        is_repeatable,
    } = serde_json::from_slice(&retrying::read(path)?)?;
    let event = hex::decode(&event)
        .ok()
        .and_then(|bytes| SignedEvent::parse(&bytes).ok());
    let event = event.ok_or(io::ErrorKind::InvalidData)?;
    Ok(Discarded {
        event,
        entry,
        is_repeatable,
    })
}

/// The entry numbers by which an action names notes and contracts.
fn referenced_entries(action: &mut Action) -> Vec<&mut u64> {
    match action {
        Action::CountersignNotes(notes) => notes.iter_mut().collect(),
        Action::CancelNote { event: entry }
        | Action::Dispute {
            note: Some(entry), ..
        }
        | Action::AcceptSupply { contract: entry }
        | Action::EndSupply {
            contract: entry, ..
        } => vec![entry],
        _ => Vec::new(),
    }
}

/// An action without the numbers that a restore changes.
fn without_entry_and_sequence_numbers(action: &Action) -> Action {
    let mut action = action.clone();
    renumber_orders(&mut action, |_| Some(0));
    referenced_entries(&mut action)
        .into_iter()
        .for_each(|entry| *entry = 0);
    action
}
