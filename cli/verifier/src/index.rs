//! An index from IDs to the entries that mention them, built on first use.

use std::collections::BTreeMap;

use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::export::Source;
use wattle_market::interval::Timestamp;

use crate::leaves::{Leaves, content};
use crate::tree;

/// The page of all seals.
pub(crate) const SEALS: &str = "seals";

/// Entry indices by page address.
#[derive(Debug, Default)]
pub(crate) struct Index {
    by_address: BTreeMap<String, Vec<u64>>,
    /// First entries of batches, with their times.
    batches: Vec<(u64, Timestamp)>,
}

impl Index {
    /// Indexes the entries from `from` onward.
    pub(crate) fn of(source: &dyn Source, leaves: &Leaves, from: u64) -> Index {
        let mut index = Index::default();
        for place in from..leaves.size() {
            // The verdict already reports an unreadable leaf.
            let Ok(leaf) = leaves.leaf(source, place) else {
                break;
            };
            if let Ok(entry) = Entry::decode(&leaf) {
                index.take(place, &entry);
            }
        }
        index
    }

    fn take(&mut self, place: u64, entry: &Entry) {
        let mut addresses = Vec::new();
        match entry {
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    self.batches.push((place, header.body().time));
                }
            }
            Entry::Seal { .. } => addresses.push(SEALS.to_owned()),
            Entry::Event { signed, .. } => {
                if let Ok(event) = SignedEvent::parse(signed) {
                    let body = event.body();
                    addresses.push(format!("event/{}-{}", body.author, body.sequence));
                }
            }
            Entry::Derived {
                participant: Some(participant),
                ..
            } => addresses.push(format!("participant/{participant}")),
            _ => {}
        }
        tree::read(&content(entry)).addresses(&mut addresses);
        addresses.sort_unstable();
        addresses.dedup();
        for address in addresses {
            self.by_address.entry(address).or_default().push(place);
        }
    }

    /// The entries listed at an address, in order.
    pub(crate) fn entries(&self, address: &str) -> &[u64] {
        self.by_address.get(address).map_or(&[], Vec::as_slice)
    }

    /// When an entry was recorded, or `None` if its batch header precedes the export.
    pub(crate) fn time(&self, entry: u64) -> Option<Timestamp> {
        let behind = self.batches.partition_point(|(first, _)| *first <= entry);
        let (_, time) = self.batches.get(behind.checked_sub(1)?)?;
        Some(*time)
    }
}
