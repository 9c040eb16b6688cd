//! Each acknowledged event is in the log exactly once, at the leaf and with the outcome that the
//! client was given.

use crate::failure::Failure;
use wattle_formats::entry::Entry;
use wattle_formats::event::event_hash;
use wattle_formats::hash::Hash;
use wattle_formats::rejection::Rejection;
use wattle_ordered::{Map, Set};
use wattle_replica::output::Response;

/// The final responses that clients received.
#[derive(Debug, Default)]
pub(crate) struct Acknowledgements {
    committed: Map<Hash, (u64, Vec<u16>)>,
    refused: Set<Hash>,
}

fn fail(what: String) -> Result<(), Failure> {
    Err(Failure::correctness("acknowledgements", what))
}

impl Acknowledgements {
    /// Records a response to a client.
    ///
    /// # Errors
    /// If it contradicts an earlier response about the same event.
    pub(crate) fn observe(&mut self, event: Hash, response: &Response) -> Result<(), Failure> {
        match response {
            Response::Committed { leaf, outcome, .. } => {
                let told = (*leaf, outcome.clone());
                let before = self.committed.entry(event).or_insert_with(|| told.clone());
                if *before != told {
                    return fail(format!("event {event} was {before:?} and is now {told:?}"));
                }
            }
            Response::Refused(
                Rejection::SequenceUsed | Rejection::KeyRevoked | Rejection::KeyExpired,
            ) => {
                self.refused.insert(event);
            }
            _ => {}
        }
        if self.refused.contains(&event) && self.committed.contains_key(&event) {
            return fail(format!(
                "event {event} was refused for good and is committed"
            ));
        }
        Ok(())
    }

    /// How many events were acknowledged.
    pub(crate) fn count(&self) -> usize {
        self.committed.len()
    }

    /// Compares the responses with the final log.
    ///
    /// # Errors
    /// If an acknowledged event is missing or differs, any event appears twice, or a permanently
    /// rejected event appears.
    pub(crate) fn check_log(&self, leaves: &[Vec<u8>]) -> Result<(), Failure> {
        let mut recorded = Map::new();
        for (index, leaf) in (0u64..).zip(leaves) {
            let Ok(Entry::Event { signed, outcome }) = Entry::decode(leaf) else {
                continue;
            };
            let event = event_hash(&signed);
            if let Some((first, _)) = recorded.insert(event, (index, outcome)) {
                return fail(format!("event {event} is in leaves {first} and {index}"));
            }
            if self.refused.contains(&event) {
                return fail(format!(
                    "event {event} was refused for good and is leaf {index}"
                ));
            }
        }
        for (event, told) in &self.committed {
            let found = recorded.get(event);
            if found != Some(told) {
                return fail(format!(
                    "event {event} was acknowledged as {told:?}, found {found:?}"
                ));
            }
        }
        Ok(())
    }
}
