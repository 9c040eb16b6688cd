//! An event with its author's signature, as bytes.

use std::sync::{Arc, OnceLock};

use super::{EVENT_DOMAIN, EVENT_VERSION, EventBody};
use crate::codec;
use crate::hash::{Hash, sha256};
use crate::keys::{PublicKey, Signature, SigningKey};
use crate::limits::EVENT_BYTES_MAX;
use crate::rejection::Rejection;

/// An event whose bytes decode; its signature is checked by [`SignedEvent::verify`].
///
/// Clones share the content, and its hash is computed at most once.
#[derive(Debug, Clone)]
pub struct SignedEvent(Arc<Content>);

#[derive(Debug)]
struct Content {
    body: EventBody,
    signature: Signature,
    bytes: Vec<u8>,
    hash: OnceLock<Hash>,
}

impl PartialEq for SignedEvent {
    fn eq(&self, other: &SignedEvent) -> bool {
        self.bytes() == other.bytes()
    }
}

impl Eq for SignedEvent {}

impl SignedEvent {
    /// Signs a body for a park.
    ///
    /// # Panics
    /// If the event exceeds the size limit. The caller must bound its lists.
    pub fn sign(park: &Hash, body: &EventBody, key: &SigningKey) -> SignedEvent {
        let mut bytes = codec::encode(body);
        let signature = key.sign(&message(park, &bytes));
        bytes.extend_from_slice(&signature.0);
        SignedEvent::parse(&bytes).expect("an event that was just encoded decodes")
    }

    /// Reads bytes; the signature is not checked yet.
    pub fn parse(bytes: &[u8]) -> Result<SignedEvent, Rejection> {
        let (body, signature) = decode(bytes)?;
        Ok(SignedEvent(Arc::new(Content {
            body,
            signature,
            bytes: bytes.to_vec(),
            hash: OnceLock::new(),
        })))
    }

    /// The content of an event's bytes, for a reader that does not need the event itself.
    pub fn parse_body(bytes: &[u8]) -> Result<EventBody, Rejection> {
        decode(bytes).map(|(body, _)| body)
    }

    /// Checks the author's signature for a park.
    pub fn verify(&self, park: &Hash) -> Result<(), Rejection> {
        verify(&self.body().author, &self.message(park), self.signature())
    }

    /// What the author signed for a park.
    pub fn message(&self, park: &Hash) -> Vec<u8> {
        message(park, &self.bytes()[..self.bytes().len() - 64])
    }

    /// The signed content.
    pub fn body(&self) -> &EventBody {
        &self.0.body
    }

    /// The author's signature.
    pub fn signature(&self) -> &Signature {
        &self.0.signature
    }

    /// Body and signature, exactly as they came.
    pub fn bytes(&self) -> &[u8] {
        &self.0.bytes
    }

    /// SHA-256 of the bytes, which identifies the event outside the log.
    pub fn hash(&self) -> Hash {
        *self.0.hash.get_or_init(|| event_hash(self.bytes()))
    }
}

pub(crate) fn decode(bytes: &[u8]) -> Result<(EventBody, Signature), Rejection> {
    if bytes.len() > EVENT_BYTES_MAX {
        return Err(Rejection::EventTooLarge);
    }
    let (signed, signature) = bytes
        .split_last_chunk::<64>()
        .ok_or(Rejection::MalformedEvent)?;
    let body: EventBody = codec::decode(signed).map_err(|_| Rejection::MalformedEvent)?;
    if body.version != EVENT_VERSION {
        return Err(Rejection::MalformedEvent);
    }
    Ok((body, Signature(*signature)))
}

pub(crate) fn verify(
    author: &PublicKey,
    message: &[u8],
    signature: &Signature,
) -> Result<(), Rejection> {
    let verified = author.verify(message, signature);
    verified.map_err(|_| Rejection::BadSignature)
}

/// SHA-256 of an event's bytes.
pub fn event_hash(bytes: &[u8]) -> Hash {
    sha256(&[bytes])
}

pub(crate) fn message(park: &Hash, body: &[u8]) -> Vec<u8> {
    [EVENT_DOMAIN, &park.0, body].concat()
}
