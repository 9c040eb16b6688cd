//! The inputs to a replica.

use wattle_formats::registration::NodeId;

/// An input to `Replica::handle`, which also receives the park time at which it occurred.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// One Raft tick of real time has passed.
    Tick,
    /// A peer's bytes, as the authenticated connection of `from` delivered them.
    PeerMessage {
        /// The node that the connection is bound to.
        from: NodeId,
        /// One encoded [`crate::message::PeerMessage`].
        bytes: Vec<u8>,
    },
    /// The connection to a peer broke or a message to it was dropped.
    PeerUnreachable {
        /// The peer.
        peer: NodeId,
    },
    /// A client wants a signed event recorded and waits for the answer.
    Submit {
        /// Identifies the waiting client in outputs. IDs are never reused.
        client: ClientId,
        /// Body and signature.
        event: Vec<u8>,
        /// Whether the client keeps a receipt. Signing one is a large part of a commit's cost.
        wants_receipt: bool,
    },
    /// The snapshot of the last [`crate::output::Output::Snapshot`] is durable.
    SnapshotStored {
        /// Its Raft index.
        index: u64,
    },
    /// An unknown peer has presented its registration, signed by the registrar.
    Introduced {
        /// Body and signature.
        registration: Vec<u8>,
    },
    /// An operator has confirmed that this node's time is correct.
    TimeConfirmed {
        /// Whether months stay open for another day, so that late readings can be submitted.
        hold_month_close: bool,
    },
    /// A client has disconnected. Its event stays pending.
    ClientGone {
        /// The client of an earlier [`Input::Submit`].
        client: ClientId,
    },
}

/// The bytes of an upcoming input, for batch verification of signatures.
#[derive(Debug, Clone, Copy)]
pub enum UpcomingInput<'a> {
    /// A client's event.
    Submission(&'a [u8]),
    /// A peer's message.
    PeerMessage(&'a [u8]),
}

/// A waiting client of this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);
