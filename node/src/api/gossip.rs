//! Exchanges faults and known addresses with the other nodes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use wattle_formats::registration::NodeId;

use super::faults::{self, Health};
use super::{Api, addresses};

const PERIOD: Duration = Duration::from_secs(2);
/// How long a round can be held up by a peer that hangs.
const DELAY_MAX: Duration = Duration::from_secs(5);
/// A longer message is ignored.
const MESSAGE_BYTES_MAX: usize = 512 << 10;

#[derive(Default)]
pub(super) struct Gossip {
    /// Where this node listens for peers, and for clients.
    pub(super) listen: OnceLock<[SocketAddr; 2]>,
    peers: Mutex<BTreeMap<NodeId, Peer>>,
}

pub(super) struct Peer {
    /// Its last report. An older version sends none.
    pub(super) health: Health,
    /// When it was last connected, or else first missed.
    seen: Instant,
    /// When its last report on this connection arrived.
    heard: Option<Instant>,
}

/// The state of the connection to a member.
pub(super) enum Link {
    Up,
    /// It has been down for a while, although another node hears that member.
    Down,
    PeerMissing,
}

/// Every node tells every other, so a large park does it less often.
fn period(members: usize) -> Duration {
    PERIOD * (1 + members as u32 / 8)
}

/// The longest time between two reports of a running peer.
fn cycle(members: usize) -> Duration {
    period(members) + DELAY_MAX
}

#[derive(Serialize, Deserialize)]
struct Message {
    addresses: Vec<String>,
    health: Health,
}

impl Gossip {
    pub(super) fn peers(&self) -> MutexGuard<'_, BTreeMap<NodeId, Peer>> {
        self.peers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The peers whose latest report is not overdue.
    pub(super) fn responsive_peers(&self, members: usize) -> Vec<NodeId> {
        let is_recent = |at: Instant| at.elapsed() < cycle(members) + PERIOD;
        let peers = self.peers();
        let heard = peers
            .iter()
            .filter(|(_, it)| it.heard.is_some_and(is_recent));
        heard.map(|(id, _)| *id).collect()
    }
}

impl Api {
    /// A member that hangs keeps its connection, but no longer reports.
    pub(super) fn link_to(&self, id: NodeId, members: usize) -> Link {
        let connected = self.network.connected();
        let peers = self.gossip.peers();
        let is_up = |id: &NodeId| {
            let heard = peers.get(id).and_then(|it| it.heard);
            connected.contains(id) && heard.is_none_or(|at| at.elapsed() < 5 * cycle(members))
        };
        // The other nodes' reports lag, so at first they still claim to hear a dead member.
        let has_lasted = (peers.get(&id)).is_some_and(|it| it.seen.elapsed() > 3 * cycle(members));
        let mut others = peers.iter().filter(|(other, _)| is_up(other));
        if is_up(&id) {
            Link::Up
        } else if has_lasted && others.any(|(_, it)| it.health.hears.contains(&id)) {
            Link::Down
        } else {
            Link::PeerMissing
        }
    }

    /// Gossips until the event loop ends.
    pub(crate) fn start_gossip(&self, p2p_listen: SocketAddr, api_listen: SocketAddr) {
        self.gossip.listen.get_or_init(|| [p2p_listen, api_listen]);
        tokio::spawn(self.clone().send_gossip());
        tokio::spawn(self.clone().receive_gossip());
    }

    async fn send_gossip(self) {
        while let Ok((members, removed)) = self.ask(addresses::members).await
            && let Ok(own) = faults::of_this_node(&self).await
        {
            let book = self.network.addresses();
            let connected = self.network.connected();
            for id in members.iter().map(|it| it.id).filter(|id| *id != self.node) {
                let mut peers = self.gossip.peers();
                let seen = Instant::now();
                let peer = peers.entry(id).or_insert(Peer {
                    health: Health::default(),
                    seen,
                    heard: None,
                });
                if connected.contains(&id) {
                    peer.seen = seen;
                } else {
                    (peer.health, peer.heard) = (Health::default(), None);
                }
            }
            let removed = Vec::from_iter(removed.iter().map(|it| it.id));
            self.gossip.peers().retain(|id, _| !removed.contains(id));
            book.maintain(&removed, &connected).await;
            let message = Message {
                addresses: book.records(),
                health: own.health,
            };
            let bytes = serde_json::to_vec(&message).expect("gossip is plain JSON");
            self.network.gossip().broadcast(connected, &bytes).await;
            tokio::time::sleep(period(members.len())).await;
        }
    }

    async fn receive_gossip(self) {
        while let Some(call) = self.network.gossip().next().await
            && let Ok((members, _)) = self.ask(addresses::members).await
        {
            if call.bytes.len() <= MESSAGE_BYTES_MAX
                && let Ok(Message { addresses, health }) = serde_json::from_slice(&call.bytes)
            {
                self.network.addresses().learn(
                    call.from,
                    &addresses,
                    &members,
                    &self.network.connected(),
                );
                self.gossip.peers().insert(
                    call.from,
                    Peer {
                        health,
                        seen: Instant::now(),
                        heard: Some(Instant::now()),
                    },
                );
            }
            self.network.gossip().respond(call, Vec::new());
        }
    }
}
