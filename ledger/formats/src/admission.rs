//! The `registration` file of a node that is not in the genesis.

use crate::codec;
use crate::event::{Action, SignedEvent};
use crate::hash::Hash;
use crate::nodes::NodeRecord;
use crate::recovery::Request;

/// Prefix of a registration that also lists the park's members.
const MEMBERS_DOMAIN: &[u8] = b"wattle/registration/v0\n";

/// A node's proof of membership in a park. The node trusts this file as it trusts its genesis file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Admission {
    /// The registrar added the node.
    Registered {
        /// The `RegisterNode` event, which the node presents to peers that do not know it.
        event: Box<SignedEvent>,
        /// The members at that time. Without the ledger, a new node cannot check the registrar keys
        /// that registered them.
        members: Vec<NodeRecord>,
    },
    /// A restore names the node as a voter.
    Restored(Request),
}

impl Admission {
    /// Parses a file. Returns `None` if it is malformed or belongs to another park.
    pub fn parse(bytes: &[u8], park: &Hash) -> Option<Admission> {
        if let Some(request) = Request::from_file(bytes) {
            request.operation.restore()?;
            return (request.park == *park).then_some(Admission::Restored(request));
        }
        let (event, members) = match bytes.strip_prefix(MEMBERS_DOMAIN) {
            Some(rest) => codec::decode(rest).ok()?,
            None => (bytes.to_vec(), Vec::new()),
        };
        let event = Box::new(SignedEvent::parse(&event).ok()?);
        event.verify(park).ok()?;
        let is_registration = matches!(event.body().action, Action::RegisterNode(_));
        is_registration.then_some(Admission::Registered { event, members })
    }

    /// Encodes the file. Without members it is the bare event, which released nodes also read.
    pub fn to_file(&self) -> Vec<u8> {
        match self {
            Admission::Registered { event, members } if members.is_empty() => {
                event.bytes().to_vec()
            }
            Admission::Registered { event, members } => {
                [MEMBERS_DOMAIN, &codec::encode(&(event.bytes(), members))].concat()
            }
            Admission::Restored(request) => request.to_file(),
        }
    }

    /// The nodes that may start with this file.
    pub fn nodes(&self) -> &[NodeRecord] {
        match self {
            Admission::Registered { event, .. } => match &event.body().action {
                Action::RegisterNode(record) => std::slice::from_ref(record),
                _ => &[],
            },
            Admission::Restored(request) => request
                .operation
                .restore()
                .map_or(&[], |restore| &restore.voters),
        }
    }
}
