//! Looks up an entry with its time and the party that signed it or that it concerns.

use crate::opening::Opening;
use serde::Serialize;
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::export::{EntriesError, Source};
use wattle_formats::holders::Holders;
use wattle_formats::registration::{MeterId, NodeId, ParticipantId, Role};
use wattle_market::interval::Timestamp;

/// An entry with its time and party.
#[derive(Debug, Clone)]
pub struct AttributedEntry {
    /// Its index.
    pub index: u64,
    /// The entry.
    pub entry: Entry,
    /// The park time of its batch, or `None` if no batch header precedes it in the export.
    pub time: Option<Timestamp>,
    /// Who signed it or whom it concerns.
    pub whom: EntryParty,
}

/// Whom an entry concerns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryParty {
    /// A participant, with their name if the export has it.
    Participant(ParticipantId, String),
    /// A meter, and the owner of its point.
    Meter(MeterId, ParticipantId, String),
    /// An administrative role, or a meter without a point.
    Role(Role),
    /// The node that led the batch.
    Node(NodeId),
    /// The whole park.
    Park,
    /// A key that is not registered in the export.
    Unknown,
}

/// Finds the entry at `index`. Names are resolved from the preceding entries.
///
/// # Errors
/// [`EntriesError`].
pub fn attribute_entry(
    source: &dyn Source,
    index: u64,
) -> Result<Option<AttributedEntry>, EntriesError> {
    let opening = Opening::read(source)?;
    if index < opening.ledger.size() && index > 0 {
        return Ok(None);
    }
    if index == 0 {
        let entry = Entry::Genesis(opening.ledger.genesis().signed().to_vec());
        return Ok(Some(AttributedEntry {
            index,
            entry,
            time: None,
            whom: EntryParty::Park,
        }));
    }

    let mut holders = opening.holders();
    let mut time = None;
    for entry in opening.entries()? {
        let indexed = entry?;
        if let Entry::Batch { header, .. } = &indexed.entry {
            time = SignedHeader::parse(header)
                .ok()
                .map(|header| header.body().time);
        }

        if indexed.index < index {
            holders.gather(&indexed.entry);
            continue;
        }
        let party = entry_party(&indexed.entry, &holders);
        return Ok(Some(AttributedEntry {
            index,
            entry: indexed.entry,
            time,
            whom: party,
        }));
    }

    Ok(None)
}

fn entry_party(entry: &Entry, holders: &Holders) -> EntryParty {
    let participant = |id: ParticipantId| {
        EntryParty::Participant(id, holders.name(id).unwrap_or_default().to_owned())
    };

    match entry {
        Entry::Derived {
            participant: Some(id),
            ..
        } => participant(*id),
        Entry::Event { signed, .. } => {
            let event = SignedEvent::parse(signed).ok();
            let role = event.and_then(|event| holders.role(&event.body().author));
            match role {
                Some(Role::Tenant(id) | Role::Delegate(id)) => participant(id),
                Some(Role::Meter(meter)) => match holders.owners(meter).pop_last() {
                    Some(id) => {
                        let name = holders.name(id).unwrap_or_default();
                        EntryParty::Meter(meter, id, name.to_owned())
                    }
                    None => EntryParty::Role(Role::Meter(meter)),
                },
                Some(role) => EntryParty::Role(role),
                None => EntryParty::Unknown,
            }
        }
        Entry::Batch { header, .. } => match SignedHeader::parse(header) {
            Ok(header) => EntryParty::Node(header.body().node),
            Err(_) => EntryParty::Unknown,
        },
        _ => EntryParty::Park,
    }
}
