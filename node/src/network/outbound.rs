//! Outgoing messages, in one bounded queue per peer.

use super::addresses::AddressBook;
use super::calls::Calls;
use super::frame::FRAME_OVERHEAD_BYTES;
use super::{Cause, MESSAGE_BYTES_MAX};
use crate::panics::lock;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use tokio::sync::Notify;
use wattle_client::version::Version;
use wattle_formats::keys::PublicKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_ordered::{Map, Set};

/// The most messages queued per peer. Beyond this, the oldest is dropped.
const QUEUE_MESSAGES_MAX: usize = 1_024;
/// The most bytes queued per peer. Beyond this, the oldest messages are dropped.
const QUEUE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The event loop's handle for sending to peers.
#[derive(Debug, Clone, Default)]
pub struct Outbound {
    /// Nothing below the lock leaves a queue half changed, so a poisoned one is still sound.
    queues: Arc<Mutex<Map<NodeId, Queue>>>,
    /// The last queued messages for removed nodes, which tell them of their removal.
    farewells: Arc<Mutex<Map<NodeId, Vec<Vec<u8>>>>>,
    /// What removed nodes are told when they connect, by their transport keys.
    dismissals: Arc<Mutex<Map<PublicKey, Vec<u8>>>>,
    /// A new peer list that the driver has not applied yet.
    peers: Arc<Mutex<Option<Vec<NodeRecord>>>>,
    /// The peers whose version has been reported in the log.
    incompatible: Arc<Mutex<Set<NodeId>>>,
    wake: Arc<Notify>,
    pub(crate) calls: Arc<Calls>,
    pub(crate) gossip: Arc<Calls>,
    pub(crate) addresses: Arc<AddressBook>,
}

#[derive(Debug, Default)]
struct Queue {
    messages: VecDeque<Vec<u8>>,
    bytes: usize,
    connected: bool,
    /// Wakes the task that sends over a persistent stream. Messages wait until there is one.
    sender: Option<Arc<Notify>>,
    /// Why the last dial failed.
    unreached: Option<Cause>,
    dropped: u64,
}

impl Outbound {
    /// Creates a handle without peers.
    pub(super) fn new() -> Outbound {
        Outbound::default()
    }

    /// Replaces the list of accepted peers.
    pub fn set_peers(&self, peers: Vec<NodeRecord>) {
        let mut queues = lock(&self.queues);
        let mut farewells = lock(&self.farewells);
        queues.retain(|id, queue| {
            let stays = peers.iter().any(|peer| peer.id == *id);
            if !stays {
                farewells.insert(*id, queue.frame());
            }
            stays
        });
        drop(farewells);
        for peer in &peers {
            queues.entry(peer.id).or_default();
        }
        drop(queues);
        *lock(&self.peers) = Some(peers);
        self.wake.notify_one();
    }

    /// Sets what removed nodes are told when they connect.
    pub(crate) fn set_dismissals(&self, dismissals: Vec<(PublicKey, Vec<u8>)>) {
        *lock(&self.dismissals) = dismissals.into_iter().collect();
    }

    pub(super) fn dismissal(&self, key: &PublicKey) -> Option<Vec<u8>> {
        lock(&self.dismissals).get(key).cloned()
    }

    /// Takes the new peer list, if it has changed.
    pub(super) fn take_peers(&self) -> Option<Vec<NodeRecord>> {
        let mut peers = lock(&self.peers);
        peers.take()
    }

    /// Queues a message. Returns `false` if it or an older one was dropped, in which case the peer
    /// counts as unreachable. Nothing is queued for a disconnected peer, because it would be stale
    /// on arrival.
    pub fn send(&self, to: NodeId, bytes: Vec<u8>) -> bool {
        let is_complete = self.queue(to, bytes);
        self.flush();
        is_complete
    }

    /// Wakes the senders of all queued messages.
    pub(crate) fn flush(&self) {
        for queue in lock(&self.queues)
            .values()
            .filter(|queue| !queue.messages.is_empty())
        {
            queue.wake_sender();
        }
    }

    /// Like [`Self::send`], but small messages may wait for [`Self::flush`] and share a frame.
    pub(crate) fn queue(&self, to: NodeId, bytes: Vec<u8>) -> bool {
        let mut queues = lock(&self.queues);
        let Some(queue) = queues.get_mut(&to) else {
            return false;
        };
        if !queue.connected || bytes.len() > MESSAGE_BYTES_MAX {
            queue.dropped += 1;
            return false;
        }
        queue.bytes += bytes.len();
        queue.messages.push_back(bytes);
        let mut complete = true;
        while queue.messages.len() > QUEUE_MESSAGES_MAX || queue.bytes > QUEUE_BYTES_MAX {
            complete = false;
            queue.pop();
            queue.dropped += 1;
        }
        if queue.messages.len() >= QUEUE_MESSAGES_MAX / 8 || queue.bytes >= QUEUE_BYTES_MAX / 8 {
            queue.wake_sender();
        }
        complete
    }

    /// Hands a peer's queue to a stream task, which the returned `Notify` wakes.
    pub(super) fn keep(&self, peer: NodeId) -> Arc<Notify> {
        let sender = Arc::new(Notify::new());
        if let Some(queue) = lock(&self.queues).get_mut(&peer) {
            queue.sender = Some(Arc::clone(&sender));
        }
        sender
    }

    /// Whether messages wait for a peer.
    pub(super) fn has_messages(&self, peer: NodeId) -> bool {
        let queues = lock(&self.queues);
        queues
            .get(&peer)
            .is_some_and(|queue| !queue.messages.is_empty())
    }

    /// Peers that are connected.
    pub(crate) fn connected(&self) -> Vec<NodeId> {
        let queues = lock(&self.queues);
        queues
            .iter()
            .filter(|(_, queue)| queue.connected)
            .map(|(peer, _)| *peer)
            .collect()
    }

    /// Peers that are not connected, each with the likely cause once a dial has failed.
    pub(crate) fn unreached(&self) -> Vec<(NodeId, Option<Cause>)> {
        let queues = lock(&self.queues);
        let missing = queues.iter().filter(|(_, queue)| !queue.connected);
        missing
            .map(|(peer, queue)| (*peer, queue.unreached))
            .collect()
    }

    /// A peer was not reached.
    pub(super) fn set_unreached(&self, peer: NodeId, cause: Cause) {
        if let Some(queue) = lock(&self.queues).get_mut(&peer) {
            queue.unreached = Some(cause);
        }
    }

    /// Logs once that a peer lacks a protocol, or uses it in a form that this node cannot read.
    /// Such a peer cannot state its version, so the message covers both sides.
    pub(crate) fn report_incompatible(&self, peer: NodeId) {
        let mut reported = lock(&self.incompatible);
        if reported.insert(peer) {
            tracing::error!(
                node = %peer,
                "a peer runs an incompatible version; upgrade that node if it is older than {}, or \
                 this node if that one is newer than {}",
                Version::OLDEST_NODE,
                Version::current()
            );
        }
    }

    #[cfg(test)]
    pub(super) fn is_incompatible(&self, peer: NodeId) -> bool {
        self.incompatible.lock().unwrap().contains(&peer)
    }

    /// The last frame for a removed node.
    pub(super) fn take_farewell(&self, node: NodeId) -> Vec<Vec<u8>> {
        lock(&self.farewells).remove(&node).unwrap_or_default()
    }

    /// Messages that were dropped so far.
    pub fn dropped(&self) -> u64 {
        lock(&self.queues).values().map(|queue| queue.dropped).sum()
    }

    /// Takes messages that together fit into one frame.
    pub(super) fn take_frame(&self, peer: NodeId) -> Vec<Vec<u8>> {
        let mut queues = lock(&self.queues);
        queues.get_mut(&peer).map(Queue::frame).unwrap_or_default()
    }

    /// Records a connect or disconnect, and drops the peer's queued messages.
    pub(super) fn set_connected(&self, peer: NodeId, connected: bool) {
        if let Some(queue) = lock(&self.queues).get_mut(&peer) {
            let dropped = queue.dropped + queue.messages.len() as u64;
            *queue = Queue {
                connected,
                dropped,
                ..Queue::default()
            };
        }
    }

    /// Resolves when the peer list has changed.
    pub(super) async fn peers_changed(&self) {
        self.wake.notified().await;
    }
}

impl Queue {
    fn wake_sender(&self) {
        if let Some(sender) = &self.sender {
            sender.notify_one();
        }
    }

    fn frame(&mut self) -> Vec<Vec<u8>> {
        let mut frame = Vec::new();
        let mut bytes = 0;
        while let Some(next) = self.messages.front() {
            bytes += next.len() + FRAME_OVERHEAD_BYTES;
            if !frame.is_empty() && bytes > MESSAGE_BYTES_MAX {
                break;
            }
            frame.extend(self.pop());
        }
        frame
    }

    fn pop(&mut self) -> Option<Vec<u8>> {
        let message = self.messages.pop_front()?;
        self.bytes -= message.len();
        Some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::keys::PublicKey;
    use wattle_market::point::BuildingId;

    const PEER: NodeId = NodeId(2);

    fn record(id: NodeId) -> NodeRecord {
        let key = |role| PublicKey([role; 32]);
        NodeRecord {
            id,
            building: BuildingId(1),
            transport: key(1),
            log: key(2),
            cosigner: key(3),
            batch: key(4),
            receipt: key(5),
        }
    }

    fn outbound() -> Outbound {
        let outbound = Outbound::new();
        outbound.set_peers(vec![record(PEER)]);
        outbound.set_connected(PEER, true);
        outbound
    }

    #[test]
    fn nothing_is_queued_for_a_disconnected_peer() {
        let outbound = Outbound::new();
        outbound.set_peers(vec![record(PEER)]);
        assert!(!outbound.send(PEER, vec![1]));
        assert!(!outbound.send(NodeId(9), vec![1]));
        outbound.set_connected(PEER, true);
        assert!(outbound.take_frame(PEER).is_empty());
        assert!(outbound.send(PEER, vec![1]));
        outbound.set_connected(PEER, false);
        outbound.set_connected(PEER, true);
        assert!(outbound.take_frame(PEER).is_empty());
        assert_eq!(outbound.dropped(), 2);
    }

    #[test]
    fn removed_peer_gets_only_messages_already_queued() {
        let outbound = outbound();
        assert_eq!(outbound.take_peers().map(|peers| peers.len()), Some(1));
        assert_eq!(outbound.take_peers(), None);
        assert!(outbound.send(PEER, vec![1]));
        outbound.set_peers(vec![record(NodeId(3))]);
        assert!(!outbound.send(PEER, vec![1]));
        assert!(outbound.take_frame(PEER).is_empty());
        assert_eq!(outbound.connected(), []);
        // Messages queued before the removal are still sent, once.
        assert_eq!(outbound.take_farewell(PEER), [vec![1]]);
        assert!(outbound.take_farewell(PEER).is_empty());
    }

    #[test]
    fn full_outbound_queue_drops_its_oldest_message() {
        let outbound = outbound();
        for number in 0..QUEUE_MESSAGES_MAX {
            assert!(outbound.send(PEER, number.to_be_bytes().to_vec()));
        }
        assert!(!outbound.send(PEER, vec![7]));
        let frame = outbound.take_frame(PEER);
        assert_eq!(frame.len(), QUEUE_MESSAGES_MAX);
        assert_eq!(frame.first(), Some(&1usize.to_be_bytes().to_vec()));
        assert_eq!(frame.last(), Some(&vec![7]));
    }

    #[test]
    fn outbound_queue_and_frames_are_limited_in_bytes() {
        let outbound = outbound();
        let long = vec![0; MESSAGE_BYTES_MAX];
        let fit = QUEUE_BYTES_MAX / MESSAGE_BYTES_MAX;
        for _ in 0..fit {
            assert!(outbound.send(PEER, long.clone()));
        }
        assert!(!outbound.send(PEER, long.clone()));
        assert!(!outbound.send(PEER, vec![0; MESSAGE_BYTES_MAX + 1]));
        assert_eq!(outbound.take_frame(PEER).len(), 1);
    }
}
