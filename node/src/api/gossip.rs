//! Exchanges faults and known addresses with the other nodes, and what reveals a clone or a fork.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use wattle_client::api::FaultCode;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;

use super::failure::Failure;
use super::faults::{self, Health};
use super::{Api, addresses};
use crate::clones::{ClonePair, Detector, Precedence, Presence, Relay};
use crate::event_loop::View;
use crate::network::Call;
use crate::panics::{contain_future, lock};

const PERIOD: Duration = Duration::from_secs(2);
/// The period while another process with this node's keys may be running.
const HURRIED_PERIOD: Duration = Duration::from_millis(500);
/// How long a round can be held up by a peer that hangs.
const DELAY_MAX: Duration = Duration::from_secs(5);
/// A longer message is ignored.
const MESSAGE_BYTES_MAX: usize = 512 << 10;

#[derive(Default)]
pub(super) struct Gossip {
    /// Where this node listens for peers, and for clients.
    pub(super) listen: OnceLock<[SocketAddr; 2]>,
    pub(super) peers: Mutex<BTreeMap<NodeId, Peer>>,
    /// The peers whose ledger was not a prefix of this node's when they were last compared. They
    /// stay listed while they are offline, because a node can stop when it finds a conflict.
    pub(super) forked: watch::Sender<BTreeSet<NodeId>>,
    /// The clone that this node has recently outranked.
    pub(super) outranked: watch::Sender<Option<ClonePair>>,
}

pub(super) struct Peer {
    /// Its last report.
    pub(super) health: Health,
    /// When it was last connected, or else first missed.
    seen: Instant,
    /// When its last report on this connection arrived.
    heard: Option<Instant>,
    /// The digest of its address records in that report.
    address_digest: Option<Hash>,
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
    /// The signed address records, which are left out while every peer has the same ones.
    addresses: Vec<String>,
    address_digest: Hash,
    health: Health,
    presence: Presence,
    /// The size and the root of its ledger.
    head: (u64, Hash),
}

impl Gossip {
    /// The peers whose latest report is not overdue.
    pub(super) fn responsive_peers(&self, members: usize) -> Vec<NodeId> {
        let is_recent = |at: Instant| at.elapsed() < cycle(members) + PERIOD;
        let peers = lock(&self.peers);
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
        let peers = lock(&self.gossip.peers);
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

    /// Gossips until the task returns a clone to which this process must give way.
    pub(crate) fn start_gossip(
        &self,
        p2p_listen: SocketAddr,
        api_listen: SocketAddr,
        detector: Detector,
    ) -> JoinHandle<ClonePair> {
        self.gossip.listen.get_or_init(|| [p2p_listen, api_listen]);
        tokio::spawn(self.clone().receive_gossip());
        tokio::spawn(self.clone().send_gossip(detector))
    }

    async fn send_gossip(self, mut detector: Detector) -> ClonePair {
        let started = Instant::now();
        loop {
            let pause = match contain_future(self.gossip_round(&mut detector, started)).await {
                Ok(Ok(ControlFlow::Break(pair))) => return pair,
                Ok(Ok(ControlFlow::Continue(pause))) => pause,
                Ok(Err(_)) | Err(_) => PERIOD,
            };
            tokio::time::sleep(pause).await;
        }
    }

    /// Tells every peer, and returns a clone or else the pause before the next round.
    async fn gossip_round(
        &self,
        detector: &mut Detector,
        started: Instant,
    ) -> Result<ControlFlow<ClonePair, Duration>, Failure> {
        let (members, removed) = self.ask(addresses::members).await?;
        let health = faults::health(self, members.len()).await;
        let book = &self.network.addresses;
        let connected = self.network.connected();
        let removed = Vec::from_iter(removed.iter().map(|member| member.id));
        self.track_peers(&members, &removed, &connected);
        book.maintain(&removed, &connected).await;

        let has_moved = health.has(FaultCode::AddressChanged);
        let current = move |view: &View| precedence(view, has_moved);
        let address = addresses::of_machine(self, &members);
        let presence = detector.presence(
            self.ask(current).await?,
            address.unwrap_or_else(|| "unknown".to_owned()),
            elapsed_ms(started),
        );
        let head = self.ask(|view| (view.ledger().size(), view.ledger().root()));
        let (addresses, digest) = self.records_to_send(&connected);
        let message = Message {
            addresses,
            address_digest: digest,
            health,
            presence,
            head: head.await?,
        };
        let bytes = serde_json::to_vec(&message).expect("gossip is plain JSON");
        let replies = self.network.gossip.broadcast(connected, &bytes).await;

        let replies = replies
            .into_iter()
            .filter_map(|(_, reply)| serde_json::from_slice(&reply).ok());
        let replies = replies.collect();
        let precedence = self.ask(current).await?;
        let now_ms = elapsed_ms(started);
        if let Some(pair) = detector.review(replies, precedence, now_ms) {
            return Ok(ControlFlow::Break(pair));
        }
        let outranked = detector.outranked(now_ms).cloned();
        self.gossip.outranked.send_replace(outranked);

        Ok(ControlFlow::Continue(if detector.is_hurried(now_ms) {
            HURRIED_PERIOD
        } else {
            period(members.len())
        }))
    }

    /// The address records unless these peers all have them, and their digest. They would be a
    /// large part of an idle node's traffic.
    fn records_to_send(&self, connected: &[NodeId]) -> (Vec<String>, Hash) {
        let mut records = self.network.addresses.records();
        let digest = sha256(&[records.join(",").as_bytes()]);

        let peers = lock(&self.gossip.peers);
        let has_them = |id| {
            peers
                .get(id)
                .is_some_and(|it| it.address_digest == Some(digest))
        };
        if connected.iter().all(has_them) {
            records.clear();
        }
        (records, digest)
    }

    /// Notes which members are connected, and forgets the reports of the others.
    fn track_peers(&self, members: &[NodeRecord], removed: &[NodeId], connected: &[NodeId]) {
        let mut peers = lock(&self.gossip.peers);
        let seen = Instant::now();
        for id in members.iter().map(|it| it.id).filter(|id| *id != self.node) {
            let peer = peers.entry(id).or_insert(Peer {
                health: Health::default(),
                seen,
                heard: None,
                address_digest: None,
            });
            if connected.contains(&id) {
                peer.seen = seen;
            } else {
                peer.health = Health::default();
                peer.heard = None;
                peer.address_digest = None;
            }
        }
        peers.retain(|id, _| !removed.contains(id));
    }

    async fn receive_gossip(self) {
        let started = Instant::now();
        let mut relay = Relay::default();
        while let Some(call) = self.network.gossip.next().await {
            // The peer repeats its message in its next round.
            let _ = contain_future(self.answer_gossip(call, &mut relay, started)).await;
        }
    }

    async fn answer_gossip(
        &self,
        call: Call,
        relay: &mut Relay,
        started: Instant,
    ) -> Result<(), Failure> {
        let (members, _) = self.ask(addresses::members).await?;
        let from = call.from;
        let bytes = Some(&call.bytes).filter(|bytes| bytes.len() <= MESSAGE_BYTES_MAX);
        let message = bytes.map(|bytes| serde_json::from_slice::<Message>(bytes));
        let Some(Ok(message)) = message else {
            if message.is_some() {
                self.network.report_incompatible(from);
            }
            self.network.gossip.respond(call, Vec::new());
            return Ok(());
        };

        let connected = self.network.connected();
        let book = &self.network.addresses;
        book.learn(from, &message.addresses, &members, &connected);
        let peer = Peer {
            health: message.health,
            seen: Instant::now(),
            heard: Some(Instant::now()),
            address_digest: Some(message.address_digest),
        };
        lock(&self.gossip.peers).insert(from, peer);

        let others = relay.exchange(from, message.presence, elapsed_ms(started));
        let reply = serde_json::to_vec(&others);
        let reply = reply.expect("presences are plain JSON");
        self.network.gossip.respond(call, reply);

        let (size, root) = message.head;
        self.compare_ledger(from, size, root).await;
        Ok(())
    }

    /// Of two ledgers, the node with the longer one compares them, and the other hears its fault.
    async fn compare_ledger(&self, peer: NodeId, size: u64, root: Hash) {
        let own = self.ask(move |view| {
            let ledger = view.ledger();
            let is_comparable = size <= ledger.size() && ledger.size() == view.history.size();
            is_comparable.then(|| view.history.root_at(size, &ledger.root()))?
        });
        let Ok(Some(own)) = own.await else { return };

        self.gossip.forked.send_modify(|forked| {
            if own == root {
                forked.remove(&peer);
            } else {
                forked.insert(peer);
            }
        });
    }
}

fn precedence(view: &View, has_moved: bool) -> Precedence {
    let last = view.replica.last_entry();
    Precedence {
        last_term: last.term,
        last_index: last.index,
        term: view.replica.term(),
        has_certified_address: !has_moved,
    }
}

fn elapsed_ms(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX)
}
