//! Fetches leaves from the peers, with the messages and proofs of a catch-up.

use std::sync::mpsc::{self, SyncSender};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use wattle_formats::hash::Hash;
use wattle_formats::log::tree::Tree;
use wattle_formats::registration::NodeId;
use wattle_replica::message::{PeerMessage, Piece};

use crate::network::Outbound;
use crate::panics::lock;

/// A peer that lacks the leaves does not reply.
const REPLY_TIMEOUT: Duration = Duration::from_secs(2);
/// Further pieces that arrive during one request are dropped.
const WAITING_MAX: usize = 8;

/// Receives the peers' pieces while a request is open. The replica ignores them.
#[derive(Debug, Default)]
pub(crate) struct PieceInbox(Mutex<Option<SyncSender<Piece>>>);

impl PieceInbox {
    /// Looks at a peer's message, without blocking.
    pub(crate) fn offer(&self, bytes: &[u8]) {
        if let Some(sender) = lock(&self.0).as_ref()
            && let Ok(PeerMessage::Leaves(piece)) = PeerMessage::decode(bytes)
        {
            let _ = sender.try_send(piece);
        }
    }
}

/// The history that the connected peers have.
pub(crate) struct PeerHistory {
    network: Outbound,
    inbox: Arc<PieceInbox>,
    /// The peer that supplied the last piece, which is asked first.
    preferred: Option<NodeId>,
}

impl PeerHistory {
    /// `inbox` must be offered every message that `network` delivers.
    pub(crate) fn new(network: Outbound, inbox: Arc<PieceInbox>) -> PeerHistory {
        PeerHistory {
            network,
            inbox,
            preferred: None,
        }
    }

    /// The leaves that follow `tree`, from the first peer that proves them against the node's own
    /// size and root.
    pub(super) fn fetch(&mut self, tree: &Tree, size: u64, root: &Hash) -> Option<Vec<Vec<u8>>> {
        let (sender, pieces) = mpsc::sync_channel::<Piece>(WAITING_MAX);
        *lock(&self.inbox.0) = Some(sender);
        let first = tree.size();
        let mut peers = self.network.connected();
        peers.sort_by_key(|peer| Some(*peer) != self.preferred);
        let leaves = peers.into_iter().find_map(|peer| {
            let request = PeerMessage::LeavesWanted { first, size };
            self.network.send(peer, request.encode());
            let deadline = Instant::now() + REPLY_TIMEOUT;
            let next = || {
                pieces
                    .recv_timeout(deadline.checked_duration_since(Instant::now())?)
                    .ok()
            };
            let piece = std::iter::from_fn(next).find(|it| (it.first, it.size) == (first, size))?;
            piece.prove(tree, size, root).ok()?;
            self.preferred = Some(peer);
            Some(piece.leaves)
        });
        *lock(&self.inbox.0) = None;
        leaves
    }
}
