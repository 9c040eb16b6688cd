//! Receipts: a node's signed promise that an event will be included in the log by a deadline.
//!
//! A node issues one for each event that it accepts from a client, after storing the event. The
//! leader issues one to the node that forwarded it. With the receipts and an export, anyone can
//! prove that a promise was broken, and by whom: see `wattle_verify::promise`. The formats are in
//! `docs/reference/formats.md`, section 12.

use crate::codec::{self, CodecError};
use crate::event::{Action, OrderItem, SignedEvent};
use crate::hash::Hash;
use crate::keys::{PublicKey, Signature, SigningKey};
use crate::nodes::NodeRecord;
use crate::registration::NodeId;
use crate::rejection::Rejection;
use bincode::{Decode, Encode};
use wattle_market::interval::Timestamp;

/// Prefix of what a node signs.
pub(crate) const RECEIPT_DOMAIN: &[u8] = b"wattle/receipt/v0\n";
/// The version of receipts this program reads and writes.
pub(crate) const RECEIPT_VERSION: u8 = 0;
/// The most receipts in one file: the accepting node's, and those of leaders that it forwarded to.
pub const RECEIPTS_MAX: usize = 16;

/// What a node promises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct ReceiptBody {
    /// `RECEIPT_VERSION`.
    pub version: u8,
    /// The park.
    pub park: Hash,
    /// Who promises.
    pub node: NodeId,
    /// SHA-256 of the event's bytes.
    pub event: Hash,
    /// The event's author.
    pub author: PublicKey,
    /// The event's sequence.
    pub sequence: u64,
    /// When the node took the event, in its park time.
    pub promised_at: Timestamp,
    /// The park time by which the event must be in the log.
    pub deadline: Timestamp,
}

/// A promise with its signature.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    body: ReceiptBody,
    signature: Signature,
    bytes: Vec<u8>,
}

impl Receipt {
    /// Signs a node's receipt for an event.
    pub fn sign(
        park: Hash,
        (node, key): (NodeId, &SigningKey),
        event: &SignedEvent,
        (promised_at, deadline): (Timestamp, Timestamp),
    ) -> Receipt {
        let body = ReceiptBody {
            version: RECEIPT_VERSION,
            park,
            node,
            event: event.hash(),
            author: event.body().author,
            sequence: event.body().sequence,
            promised_at,
            deadline,
        };
        let mut bytes = codec::encode(&body);
        let signature = key.sign(&message(&bytes));
        bytes.extend_from_slice(&signature.0);
        Receipt {
            body,
            signature,
            bytes,
        }
    }

    /// Reads `body ‖ signature`; the signature is not checked yet.
    ///
    /// # Errors
    /// [`CodecError`], also for another version.
    pub fn parse(bytes: &[u8]) -> Result<Receipt, CodecError> {
        let malformed = |reason: &str| CodecError::Malformed {
            reason: reason.to_owned(),
        };
        let (body, signature) = bytes
            .split_last_chunk::<64>()
            .ok_or_else(|| malformed("the receipt is too short to contain a signature"))?;
        let body: ReceiptBody = codec::decode(body)?;
        if body.version != RECEIPT_VERSION {
            return Err(malformed("unsupported receipt version: expected 0"));
        }
        Ok(Receipt {
            body,
            signature: Signature(*signature),
            bytes: bytes.to_vec(),
        })
    }

    /// What is promised.
    pub fn body(&self) -> &ReceiptBody {
        &self.body
    }

    /// Body and signature, exactly as they came.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Checks that a node of the park promised this event. `nodes` should include removed nodes,
    /// whose promises remain binding.
    ///
    /// # Errors
    /// The first [`ReceiptError`] that applies.
    pub fn verify<'a>(
        &self,
        park: Hash,
        nodes: impl IntoIterator<Item = &'a NodeRecord>,
        event: &SignedEvent,
    ) -> Result<(), ReceiptError> {
        let body = &self.body;
        if body.park != park {
            return Err(ReceiptError::OtherPark(body.park));
        }
        let named = (body.event, body.author, body.sequence);
        if named != (event.hash(), event.body().author, event.body().sequence) {
            return Err(ReceiptError::OtherEvent(body.event));
        }
        let node = nodes
            .into_iter()
            .find(|node| node.id == body.node)
            .ok_or(ReceiptError::UnknownNode(body.node))?;
        let signed = &self.bytes[..self.bytes.len() - 64];
        node.receipt
            .verify(&message(signed), &self.signature)
            .map_err(|_| ReceiptError::BadSignature(body.node))
    }
}

fn message(body: &[u8]) -> Vec<u8> {
    [RECEIPT_DOMAIN, body].concat()
}

/// The inclusion deadline for an event accepted at `now`: after `patience_ms`, or at the next gate
/// closure of one of its orders if that is earlier.
pub fn deadline(action: &Action, now: Timestamp, patience_ms: u64) -> Timestamp {
    let latest = now.plus_millis(patience_ms);
    let gates = orders(action)
        .map(|item| item.interval)
        // Skip huge interval numbers, whose gate closure time could overflow.
        .filter(|interval| interval.0 < u64::from(u32::MAX))
        .map(|interval| interval.gate_closure())
        .filter(|gate| *gate > now);
    gates.min().map_or(latest, |gate| latest.min(gate))
}

/// The orders that an action places, in the order of its items.
pub fn orders(action: &Action) -> Box<dyn Iterator<Item = OrderItem> + '_> {
    match action {
        Action::PlaceOrders(items) => Box::new(items.iter().copied()),
        Action::PlaceOrdersWith(items) | Action::PlaceImmediate(items) => {
            Box::new(items.iter().map(|item| item.order))
        }
        _ => Box::new(std::iter::empty()),
    }
}

/// Why a receipt is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReceiptError {
    /// It is of another park.
    #[error("the receipt belongs to park {0}; use that park's genesis file or export")]
    OtherPark(Hash),
    /// It is for another event.
    #[error("the receipt is for event {0}, which is not the attached event")]
    OtherEvent(Hash),
    /// The park has no such node.
    #[error("the receipt is from node {0}, which is not registered in the park")]
    UnknownNode(NodeId),
    /// The signature is not the node's.
    #[error("the receipt does not have a valid signature from node {0}")]
    BadSignature(NodeId),
}

/// An event with its receipts, which a tenant stores as proof of submission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Promise {
    /// The event.
    pub event: SignedEvent,
    /// The accepting node's receipt, then those of the leaders that it forwarded the event to.
    pub receipts: Vec<Receipt>,
}

/// Why bytes are not a promise.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PromiseError {
    /// They do not decode.
    #[error("invalid receipt file: {0}")]
    Malformed(#[from] CodecError),
    /// The embedded event is malformed.
    #[error("the file does not contain a valid signed event: {}", .0.sentence())]
    Event(Rejection),
    /// It has no receipt, or too many.
    #[error("the file contains {0} receipts, expected 1 to {RECEIPTS_MAX}")]
    Receipts(usize),
}

impl Promise {
    /// The file's bytes: `bytes` event, `list<bytes>` receipts.
    pub fn encode(&self) -> Vec<u8> {
        let receipts = self.receipts.iter().map(|receipt| receipt.bytes.clone());
        let receipts: Vec<Vec<u8>> = receipts.collect();
        codec::encode(&(self.event.bytes().to_vec(), receipts))
    }

    /// Reads a file; no signature is checked yet.
    ///
    /// # Errors
    /// Any [`PromiseError`].
    pub fn parse(bytes: &[u8]) -> Result<Promise, PromiseError> {
        let (event, receipts): (Vec<u8>, Vec<Vec<u8>>) = codec::decode(bytes)?;
        if !(1..=RECEIPTS_MAX).contains(&receipts.len()) {
            return Err(PromiseError::Receipts(receipts.len()));
        }
        let receipts = receipts.iter().map(|bytes| Receipt::parse(bytes));
        Ok(Promise {
            event: SignedEvent::parse(&event).map_err(PromiseError::Event)?,
            receipts: receipts.collect::<Result<_, _>>()?,
        })
    }

    /// Verifies the event's signature and every receipt.
    ///
    /// # Errors
    /// The first [`ReceiptError`]. An invalid event signature gives [`ReceiptError::OtherEvent`],
    /// since no node is obliged to record such an event.
    pub fn verify(&self, park: Hash, nodes: &[NodeRecord]) -> Result<(), ReceiptError> {
        let signed = self.event.verify(&park);
        signed.map_err(|_| ReceiptError::OtherEvent(self.event.hash()))?;
        self.receipts
            .iter()
            .try_for_each(|receipt| receipt.verify(park, nodes, &self.event))
    }
}
