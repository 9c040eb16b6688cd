//! All simulated nodes run the same version, so a node may report a peer as too old only while it
//! has not received that peer's edition on the current connection.

use crate::failure::Failure;
use wattle_formats::edition::EDITIONS;
use wattle_formats::registration::NodeId;
use wattle_ordered::Set;
use wattle_replica::Replica;
use wattle_replica::input::Input;
use wattle_replica::message::PeerMessage;

/// The edition announcements that each node has received.
#[derive(Debug)]
pub(crate) struct Editions {
    announcement: Vec<u8>,
    /// Receiver and sender.
    received: Set<(NodeId, NodeId)>,
}

impl Default for Editions {
    fn default() -> Editions {
        Editions {
            announcement: PeerMessage::edition(EDITIONS.newest()).encode(),
            received: Set::new(),
        }
    }
}

impl Editions {
    /// A node starts without any connection.
    pub(crate) fn on_start(&mut self, node: NodeId) {
        self.received.retain(|(receiver, _)| *receiver != node);
    }

    /// A replica is about to handle an input.
    pub(crate) fn on_input(&mut self, replica: &Replica, input: &Input) {
        match input {
            Input::PeerMessage { from, bytes }
                if *bytes == self.announcement && replica.ledger().members().is_in(*from) =>
            {
                self.received.insert((replica.node(), *from));
            }
            Input::PeerUnreachable { peer } => {
                self.received.remove(&(replica.node(), *peer));
            }
            _ => {}
        }
    }

    /// A node reports peers as too old.
    ///
    /// # Errors
    /// If it has received the edition of one of them.
    pub(crate) fn on_too_old(&self, node: NodeId, peers: &[NodeId]) -> Result<(), Failure> {
        match peers
            .iter()
            .find(|peer| self.received.contains(&(node, **peer)))
        {
            None => Ok(()),
            Some(peer) => Err(Failure::correctness(
                "editions",
                format!("node {node} reports node {peer} as too old but knows its edition"),
            )),
        }
    }
}
