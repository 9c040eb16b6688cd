//! Tells the other nodes this node's faults and the addresses that it knows, and hears theirs.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use wattle_formats::registration::NodeId;

use super::faults::{self, Health};
use super::{Api, addresses};

const PERIOD: Duration = Duration::from_secs(2);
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
    pub(super) seen: Instant,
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
}

impl Api {
    /// Gossips until the event loop ends.
    pub(crate) fn start_gossip(&self, p2p_listen: SocketAddr, api_listen: SocketAddr) {
        self.gossip.listen.get_or_init(|| [p2p_listen, api_listen]);
        tokio::spawn(self.clone().send_gossip());
        tokio::spawn(self.clone().receive_gossip());
    }

    async fn send_gossip(self) {
        while let Ok((members, removed)) = self.ask(addresses::members).await
            && let Ok(health) = faults::of_this_node(&self).await
        {
            let (book, connected) = (self.network.addresses(), self.network.connected());
            for id in members.iter().map(|it| it.id).filter(|id| *id != self.node) {
                let (mut peers, seen) = (self.gossip.peers(), Instant::now());
                let peer = peers.entry(id).or_insert(Peer {
                    health: Health::default(),
                    seen,
                });
                if connected.contains(&id) {
                    peer.seen = seen;
                }
            }
            let removed = Vec::from_iter(removed.iter().map(|it| it.id));
            self.gossip.peers().retain(|id, _| !removed.contains(id));
            book.maintain(&removed, &connected).await;
            let message = Message {
                addresses: book.records(),
                health,
            };
            let bytes = serde_json::to_vec(&message).expect("gossip is plain JSON");
            self.network.gossip().broadcast(connected, &bytes).await;
            // Every node tells every other, so a large park does it less often.
            tokio::time::sleep(PERIOD * (1 + members.len() as u32 / 8)).await;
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
                    },
                );
            }
            self.network.gossip().respond(call, Vec::new());
        }
    }
}
