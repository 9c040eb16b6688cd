//! A cache of verified signatures.
//!
//! A node verifies an event's signature at admission and applies the same bytes shortly afterwards.
//! The result depends only on the bytes and the park, so it can be reused. The cache is not
//! replicated state, and an evicted event is verified again.
//!
//! Events that arrive together are batch-verified, which gives the same results in two thirds of
//! the time (docs/internals/decisions/0026-signatures-checked-together.md).

use std::collections::VecDeque;
use wattle_formats::event::ReadEvent;
use wattle_formats::hash::Hash;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::keys::together::{Check, verify_batch};
use wattle_formats::keys::{DecodedKey, PublicKey};
use wattle_ordered::{Map, Set};

/// The cache capacity, which exceeds the number of events that can be pending at a leader.
const CACHED_SIGNATURES_MAX: usize = 16_384;

/// The cache of decoded public keys is cleared at this size. Each key takes 200 bytes.
const KEYS_MAX: usize = 4_096;

/// Hashes of events and batch headers with valid signatures, evicted oldest first.
#[derive(Debug, Clone, Default)]
pub(super) struct SignatureCache {
    events: Set<Hash>,
    order: VecDeque<Hash>,
    keys: Map<PublicKey, DecodedKey>,
    pub(super) verifier: SignatureVerifier,
}

impl SignatureCache {
    pub(super) fn insert(&mut self, event: Hash) {
        if !self.events.insert(event) {
            return;
        }
        self.order.push_back(event);
        if self.order.len() > CACHED_SIGNATURES_MAX
            && let Some(oldest) = self.order.pop_front()
        {
            self.events.remove(&oldest);
        }
    }

    /// Verifies signatures and caches the valid ones. Callers pass only registered authors, so that
    /// unknown keys cannot fill the cache.
    pub(super) fn check(&mut self, park: &Hash, events: &[ReadEvent<'_>]) {
        if self.verifier.is_sharing() {
            // Verify individually, to reuse the results of other nodes in this process.
            for event in events {
                let author = &event.body.author;
                let message = event.message(park);
                let verdict = self.verifier.verify(author, &message, &event.signature);
                if verdict.is_ok() {
                    self.insert(event.hash);
                }
            }
            return;
        }

        if self.keys.len() + events.len() > KEYS_MAX {
            self.keys = Map::new();
        }
        for event in events {
            let author = event.body.author;
            self.keys.entry(author).or_insert_with(|| author.decoded());
        }

        let messages: Vec<Vec<u8>> = events.iter().map(|event| event.message(park)).collect();
        let checks = events.iter().zip(&messages).filter_map(|(event, message)| {
            Some(Check {
                key: self.keys.get(&event.body.author)?,
                message,
                signature: &event.signature,
            })
        });

        let verdicts = verify_batch(checks);
        for (event, _) in events.iter().zip(verdicts).filter(|(_, holds)| *holds) {
            self.insert(event.hash);
        }
    }

    /// Whether the event's signature is cached as valid.
    pub(super) fn contains(&self, event: &Hash) -> bool {
        self.events.contains(event)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::hash::sha256;

    #[test]
    fn full_signature_cache_evicts_the_oldest_entries() {
        let hash = |number: usize| sha256(&[&number.to_le_bytes()]);
        let mut checked = SignatureCache::default();
        for number in 0..CACHED_SIGNATURES_MAX + 2 {
            checked.insert(hash(number));
            checked.insert(hash(number));
        }
        let known =
            (0..CACHED_SIGNATURES_MAX + 2).filter(|number| checked.contains(&hash(*number)));
        assert_eq!(
            known.collect::<Vec<_>>(),
            (2..CACHED_SIGNATURES_MAX + 2).collect::<Vec<_>>()
        );
        assert_eq!(
            (checked.events.len(), checked.order.len()),
            (CACHED_SIGNATURES_MAX, CACHED_SIGNATURES_MAX)
        );
    }
}
