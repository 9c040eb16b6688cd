//! The events whose signatures are verified, until they are applied.
//!
//! A node verifies an event's signature at admission and applies the same bytes shortly afterwards.
//! The result depends only on the bytes and the park, so it can be reused, and so can the parsed
//! event with its hash. The cache is not replicated state, and an evicted event is verified again.
//!
//! Events that arrive together are verified together, which gives the same results in less time
//! (docs/internals/decisions/0026-signatures-checked-together.md).

use wattle_formats::batch::SignedHeader;
use wattle_formats::event::SignedEvent;
use wattle_formats::hash::Hash;
use wattle_formats::keys::judge::SignatureVerifier;
use wattle_formats::keys::together::{Check, verify_batch};
use wattle_formats::keys::{KeyCache, PublicKey, Signature};
use wattle_ordered::Map;

/// The cache starts over at this many events, which exceeds what can be pending at a leader.
const EVENTS_MAX: usize = 16_384;
/// It also starts over beyond this many bytes of events.
const BYTES_MAX: usize = 4 * 1024 * 1024;

#[derive(Debug, Clone, Default)]
pub(super) struct SignatureCache {
    events: Map<Signature, SignedEvent>,
    bytes: usize,
    keys: KeyCache,
    /// The header that this node signed last.
    pub(super) own_header: Option<SignedHeader>,
    pub(super) verifier: SignatureVerifier,
}

impl SignatureCache {
    /// The verified event that has exactly these bytes.
    pub(super) fn get(&self, bytes: &[u8]) -> Option<&SignedEvent> {
        let event = self.events.get(&Signature(*bytes.last_chunk()?))?;
        (event.bytes() == bytes).then_some(event)
    }

    /// Forgets an event, and returns whether it was verified.
    pub(super) fn take(&mut self, event: &SignedEvent) -> bool {
        let removed = self.events.remove(event.signature());
        self.bytes -= removed.as_ref().map_or(0, |event| event.bytes().len());
        removed.as_ref() == Some(event)
    }

    /// Verifies signatures and caches the valid ones. Callers pass only registered authors, so that
    /// unknown keys cannot fill the cache.
    pub(super) fn check(&mut self, park: &Hash, events: &[SignedEvent]) {
        let claims = events.iter().map(|event| Claim {
            key: &event.body().author,
            message: event.message(park),
            signature: event.signature(),
        });
        let verdicts = self.verify(&Vec::from_iter(claims));

        for (event, _) in events.iter().zip(verdicts).filter(|(_, holds)| *holds) {
            self.insert(event);
        }
    }

    /// Whether `key` signed a header.
    pub(super) fn check_header(&mut self, header: &SignedHeader, key: &PublicKey) -> bool {
        self.own_header.as_ref() == Some(header)
            || self.verify(&[Claim {
                key,
                message: header.message(),
                signature: header.signature(),
            }]) == [true]
    }

    fn verify(&mut self, claims: &[Claim<'_>]) -> Vec<bool> {
        if claims.is_empty() || self.verifier.is_sharing() {
            // Verify individually, to reuse the results of other nodes in this process.
            let verify = |claim: &Claim<'_>| {
                self.verifier
                    .verify(claim.key, &claim.message, claim.signature)
            };
            return claims.iter().map(|claim| verify(claim).is_ok()).collect();
        }

        let keys = Vec::from_iter(claims.iter().map(|claim| self.keys.get(claim.key)));
        verify_batch(claims.iter().zip(&keys).map(|(claim, key)| Check {
            key,
            message: &claim.message,
            signature: claim.signature,
        }))
    }

    fn insert(&mut self, event: &SignedEvent) {
        if self.events.len() == EVENTS_MAX || self.bytes + event.bytes().len() > BYTES_MAX {
            self.events = Map::new();
            self.bytes = 0;
        }

        let replaced = self.events.insert(*event.signature(), event.clone());
        self.bytes += event.bytes().len();
        self.bytes -= replaced.map_or(0, |event| event.bytes().len());
    }
}

/// That a key signed a message.
struct Claim<'a> {
    key: &'a PublicKey,
    message: Vec<u8>,
    signature: &'a Signature,
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::codec;
    use wattle_formats::event::{Action, EventBody};
    use wattle_formats::record::{Audience, Record};
    use wattle_market::interval::Timestamp;

    /// An event with `size` bytes of content, whose signature depends only on `number`.
    fn event(number: u64, size: usize) -> SignedEvent {
        let body = EventBody {
            version: 0,
            author: PublicKey([1; 32]),
            sequence: 1,
            issued_at: Timestamp(0),
            action: Action::Record(Record {
                audience: Audience::Office,
                kind: 0,
                content: vec![0; size],
            }),
        };
        SignedEvent::parse(&[codec::encode(&body), number.to_le_bytes().repeat(8)].concat())
            .unwrap()
    }

    #[test]
    fn cache_stays_within_its_limits_and_keeps_the_newest_event() {
        for (count, size) in [(EVENTS_MAX as u64 + 2, 1), (300, 30_000)] {
            let mut cache = SignatureCache::default();
            for event in (0..2 * count).map(|index| event(index / 2, size)) {
                cache.insert(&event);
                assert_eq!(cache.get(event.bytes()), Some(&event));
                assert_eq!(cache.bytes, cache.events.len() * event.bytes().len());
                assert!(cache.events.len() <= EVENTS_MAX && cache.bytes <= BYTES_MAX);
            }
        }
    }

    #[test]
    fn verified_signature_does_not_vouch_for_another_body() {
        let mut cache = SignatureCache::default();
        cache.insert(&event(1, 1));
        assert_eq!(cache.get(event(1, 2).bytes()), None);
        assert!(!cache.take(&event(1, 2)));
    }
}
