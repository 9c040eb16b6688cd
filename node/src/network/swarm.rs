//! The task that drives libp2p.

use super::calls::{self, Command, InFlight};
use super::frame::{FrameAck, FrameCodec, PROTOCOL};
use super::kept::{self, EventCallback, STREAM_PROTOCOL};
use super::outbound::Outbound;
use super::reach::{Cause, ConnectionChurn, DisconnectLogging, NoConnection};
use super::{FRAME_TIMEOUT, NetworkError, NetworkEvent};
use behaviour::{Behaviour, BehaviourEvent};
use futures::StreamExt as _;
use libp2p::connection_limits::{self, ConnectionLimits};
use libp2p::core::upgrade::Version;
use libp2p::identity::{self, Keypair};
use libp2p::multiaddr::{Multiaddr, Protocol};
use libp2p::pnet::{PnetConfig, PreSharedKey};
use libp2p::request_response::{self, Message, OutboundRequestId, ProtocolSupport};
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, NetworkBehaviour, SwarmEvent};
use libp2p::{PeerId, Stream, Swarm, SwarmBuilder, Transport as _, noise, tcp, yamux};
use libp2p_stream::{Control, IncomingStreams};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::{Duration, Instant};
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};
use tokio::sync::watch;
use tokio::task::JoinSet;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::MEMBERS_MAX;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;
use zeroize::Zeroizing;

/// Handshakes that may be under way; more are closed unanswered.
const PENDING_INCOMING_MAX: u32 = 16;
/// Connections to one peer: each side may have dialed, and an old one may still be closing.
const ESTABLISHED_PER_PEER_MAX: u32 = 4;
/// The total connection limit, for members and unknown peers.
const ESTABLISHED_MAX: u32 = (MEMBERS_MAX + UNKNOWN_PEERS_MAX) as u32 * ESTABLISHED_PER_PEER_MAX;
/// The most unknown peers connected at once.
const UNKNOWN_PEERS_MAX: usize = 8;
/// A peer that is still unknown after this time is disconnected.
const UNKNOWN_PEER_TIMEOUT: Duration = Duration::from_secs(10);
/// A stranger's message is at most this long; a registration is far shorter.
const STRANGER_BYTES_MAX: usize = 4 * 1024;
/// Handshakes take at most this long.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The redial delay starts at the minimum and doubles up to the maximum.
const DIAL_PAUSE_MIN: Duration = Duration::from_millis(100);
const DIAL_PAUSE_MAX: Duration = Duration::from_secs(3);
/// The node with the higher ID delays its dial, so that usually only one connection is made.
const HIGHER_ID_WAITS: Duration = Duration::from_secs(1);
/// The redial delay for a node known only by its address, which doubles up to the maximum. It
/// outlasts a connection on which no registration arrives.
const UNKNOWN_PAUSE_MIN: Duration = Duration::from_secs(15);
const UNKNOWN_PAUSE_MAX: Duration = Duration::from_secs(60);

#[expect(
    unreachable_code,
    reason = "the derive forwards events that `limits` never has"
)]
mod behaviour {
    use super::{FrameCodec, NetworkBehaviour, calls, connection_limits, request_response};

    #[derive(NetworkBehaviour)]
    pub(super) struct Behaviour {
        pub(super) limits: connection_limits::Behaviour,
        pub(super) frames: request_response::Behaviour<FrameCodec>,
        pub(super) streams: libp2p_stream::Behaviour,
        pub(super) calls: calls::Behaviour,
        pub(super) gossip: calls::Behaviour,
    }
}

/// One other node of the park.
struct Peer {
    node: NodeId,
    /// Its listen address. Without one, the peer has to dial this node.
    address: Option<Multiaddr>,
    /// This node's introduction, until it is answered. No other message is sent before that.
    introducing: Option<OutboundRequestId>,
    /// The stream tasks for this peer, which are aborted when it is dropped.
    sender: JoinSet<()>,
    receivers: JoinSet<()>,
    dial_at: Instant,
    dial_pause: Duration,
    /// Dials alternate between the learned and the configured address, as either may be outdated.
    prefers_learned: bool,
    churn: ConnectionChurn,
}

struct Driver {
    swarm: Swarm<Behaviour>,
    own: NodeId,
    /// This node's registration, which is sent to each peer first.
    introduction: Option<Vec<u8>>,
    /// Where nodes listen, by the configuration.
    addresses: Map<NodeId, Multiaddr>,
    resolved: mpsc::Receiver<(NodeId, SocketAddr)>,
    peers: Map<PeerId, Peer>,
    /// When to dial nodes known only by their address. `None` until the first peer list arrives.
    unknown_at: Option<Instant>,
    unknown_pause: Duration,
    /// The last dials of such nodes.
    unknown_dials: Vec<ConnectionId>,
    /// Connected unknown peers, with their disconnect deadlines.
    strangers: Map<PeerId, Instant>,
    outbound: Outbound,
    callback: EventCallback,
    control: Control,
    calls: InFlight,
    gossip: InFlight,
    /// Incoming persistent streams.
    incoming: IncomingStreams,
    /// Reports the peers that have stopped reading their persistent stream.
    report_silent: UnboundedSender<PeerId>,
    silent: UnboundedReceiver<PeerId>,
}

/// What the network of one node needs to know.
pub(super) struct Settings {
    pub(super) transport_seed: Zeroizing<[u8; 32]>,
    pub(super) network_key: [u8; 32],
    pub(super) listen: SocketAddr,
    pub(super) own: NodeId,
    /// This node's registration, which is sent to each peer first.
    pub(super) introduction: Option<Vec<u8>>,
    /// Where nodes listen.
    pub(super) addresses: Map<NodeId, SocketAddr>,
    /// The host names and ports of the others.
    pub(super) names: Map<NodeId, String>,
}

pub(super) async fn start(
    settings: Settings,
    callback: EventCallback,
    stop: watch::Receiver<bool>,
) -> Result<(Outbound, SocketAddr), NetworkError> {
    let mut swarm = build(&settings)?;
    let listen = |reason: String| NetworkError::Listen {
        address: settings.listen,
        source: io::Error::other(reason),
    };
    swarm
        .listen_on(multiaddr(settings.listen))
        .map_err(|error| listen(error.to_string()))?;
    let address = loop {
        match swarm.select_next_some().await {
            SwarmEvent::NewListenAddr { address, .. } => break address,
            SwarmEvent::ListenerError { error, .. } => return Err(listen(error.to_string())),
            SwarmEvent::ListenerClosed { .. } => return Err(listen("closed".to_owned())),
            _ => {}
        }
    };
    let address = socket_address(&address)
        .ok_or_else(|| listen(format!("{address} is not a TCP address")))?;
    if settings.listen.ip() == Ipv6Addr::UNSPECIFIED {
        // libp2p's IPv6 sockets are IPv6-only, unlike the API's, so listen on IPv4 too.
        let all = SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port()));
        swarm
            .listen_on(multiaddr(all))
            .map_err(|error| listen(error.to_string()))?;
    }
    let outbound = Outbound::new();
    let mut control = swarm.behaviour().streams.new_control();
    let incoming = control
        .accept(STREAM_PROTOCOL)
        .map_err(|error| NetworkError::Start(error.to_string()))?;
    let (report_silent, silent) = mpsc::unbounded_channel();
    let addresses = settings.addresses.iter();
    let driver = Driver {
        swarm,
        own: settings.own,
        introduction: settings.introduction,
        addresses: addresses
            .map(|(node, address)| (*node, multiaddr(*address)))
            .collect(),
        resolved: super::names::resolve(&settings.names),
        peers: Map::new(),
        unknown_at: None,
        unknown_pause: UNKNOWN_PAUSE_MIN,
        unknown_dials: Vec::new(),
        strangers: Map::new(),
        outbound: outbound.clone(),
        callback,
        control,
        calls: InFlight::default(),
        gossip: InFlight::default(),
        incoming,
        report_silent,
        silent,
    };
    tokio::spawn(driver.run(stop));
    Ok((outbound, address))
}

fn build(settings: &Settings) -> Result<Swarm<Behaviour>, NetworkError> {
    let failed = |error: &dyn std::fmt::Display| NetworkError::Start(error.to_string());
    let mut seed = *settings.transport_seed;
    let keypair = Keypair::ed25519_from_bytes(&mut seed).map_err(|error| failed(&error))?;
    let network_key = PreSharedKey::new(settings.network_key);
    let limits = ConnectionLimits::default()
        .with_max_pending_incoming(Some(PENDING_INCOMING_MAX))
        .with_max_established_per_peer(Some(ESTABLISHED_PER_PEER_MAX))
        .with_max_established(Some(ESTABLISHED_MAX));
    let protocols = [(PROTOCOL, ProtocolSupport::Full)];
    let settings = request_response::Config::default()
        .with_request_timeout(FRAME_TIMEOUT)
        .with_max_concurrent_streams(8);
    let behaviour = Behaviour {
        limits: connection_limits::Behaviour::new(limits),
        frames: request_response::Behaviour::with_codec(FrameCodec, protocols, settings),
        streams: libp2p_stream::Behaviour::new(),
        calls: calls::behaviour(calls::WEBHOOKS),
        gossip: calls::behaviour(calls::GOSSIP),
    };
    let swarm = SwarmBuilder::with_existing_identity(keypair)
        .with_tokio()
        .with_other_transport(|key| {
            let noise = noise::Config::new(key)?;
            let tcp = tcp::tokio::Transport::new(tcp::Config::default().nodelay(true));
            let private =
                tcp.and_then(move |socket, _| PnetConfig::new(network_key).handshake(socket));
            let upgraded = private
                .map_err(|error| NoConnection(error.either(|error| error, io::Error::other)))
                .upgrade(Version::V1Lazy)
                .authenticate(noise)
                .multiplex(yamux::Config::default())
                .timeout(HANDSHAKE_TIMEOUT);
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>(upgraded)
        })
        .map_err(|error| failed(&error))?
        .with_behaviour(|_| behaviour)
        .map_err(|error| failed(&error))?
        .with_swarm_config(|swarm| {
            // The leader's heartbeats keep connections busy, so one that is idle for an hour is
            // dead.
            swarm.with_idle_connection_timeout(Duration::from_secs(3_600))
        })
        .build();
    Ok(swarm)
}

impl Driver {
    async fn run(mut self, mut stop: watch::Receiver<bool>) {
        let outbound = self.outbound.clone();
        let mut dial = tokio::time::interval(DIAL_PAUSE_MIN);
        loop {
            tokio::select! {
                event = self.swarm.select_next_some() => self.on_event(event),
                Some((id, stream)) = self.incoming.next() => self.on_stream(&id, stream),
                Some(id) = self.silent.recv() => self.on_silent(&id),
                Some((node, address)) = self.resolved.recv() => self.on_address(node, address),
                Some(command) = outbound.calls.command() => self.on_command(command),
                Some(command) = outbound.gossip.command() => self.on_gossip(command),
                () = outbound.peers_changed() => self.apply_peer_list(),
                _ = dial.tick() => {
                    self.dial();
                    self.dial_unknown();
                    self.disconnect_unknown_peers();
                }
                _ = stop.changed() => return,
            }
        }
    }

    /// Applies the latest list of accepted peers.
    fn apply_peer_list(&mut self) {
        let Some(records) = self.outbound.take_peers() else {
            return;
        };
        self.unknown_at
            .get_or_insert_with(|| Instant::now() + HIGHER_ID_WAITS);
        let mut ids = Map::new();
        for record in records {
            match peer_id(&record.transport) {
                Ok(id) => {
                    ids.insert(id, record.id);
                }
                Err(error) => {
                    tracing::error!(node = %record.id, error, "invalid transport key");
                }
            }
        }
        let gone: Vec<PeerId> = self.peers.keys().copied().collect();
        for id in gone.iter().filter(|id| !ids.contains_key(*id)) {
            self.remove_peer(id);
        }
        for (id, node) in ids {
            if self.peers.contains_key(&id) {
                continue;
            }
            let peer = self.peer(node);
            self.peers.insert(id, peer);
            self.strangers.remove(&id);
            if self.swarm.is_connected(&id) {
                self.on_connected(&id);
            }
        }
    }

    /// Sends a removed node its queued messages, which tell it of the removal, and then treats it
    /// as unknown.
    fn remove_peer(&mut self, id: &PeerId) {
        let Some(peer) = self.peers.remove(id) else {
            return;
        };
        let farewell = self.outbound.take_farewell(peer.node);
        if !self.swarm.is_connected(id) {
            return;
        }
        if !farewell.is_empty() {
            let frames = &mut self.swarm.behaviour_mut().frames;
            frames.send_request(id, farewell);
        }
        self.strangers
            .insert(*id, Instant::now() + UNKNOWN_PEER_TIMEOUT);
    }

    fn peer(&self, node: NodeId) -> Peer {
        let wait = if self.own > node {
            HIGHER_ID_WAITS
        } else {
            Duration::ZERO
        };
        Peer {
            node,
            address: self.addresses.get(&node).cloned(),
            introducing: None,
            sender: JoinSet::new(),
            receivers: JoinSet::new(),
            dial_at: Instant::now() + wait,
            dial_pause: DIAL_PAUSE_MIN,
            prefers_learned: true,
            churn: ConnectionChurn::default(),
        }
    }

    fn disconnect_unknown_peers(&mut self) {
        let now = Instant::now();
        let late = self.strangers.iter().filter(|(_, until)| **until < now);
        let late: Vec<PeerId> = late.map(|(id, _)| *id).collect();
        for id in late {
            tracing::debug!(peer = %id, "disconnected an unknown peer");
            self.strangers.remove(&id);
            let _ = self.swarm.disconnect_peer_id(id);
        }
    }

    fn on_address(&mut self, node: NodeId, address: SocketAddr) {
        let address = multiaddr(address);
        if self.addresses.insert(node, address.clone()).as_ref() == Some(&address) {
            return;
        }
        for (_, peer) in self.peers.iter_mut().filter(|(_, peer)| peer.node == node) {
            (peer.address, peer.dial_at) = (Some(address.clone()), Instant::now());
        }
    }

    fn dial(&mut self) {
        let now = Instant::now();
        for (id, peer) in &mut self.peers {
            if self.swarm.is_connected(id) || now < peer.dial_at {
                continue;
            }
            let learned = if peer.prefers_learned || peer.address.is_none() {
                self.outbound.addresses.resolved(peer.node)
            } else {
                None
            };
            let Some(address) = learned.map(multiaddr).or(peer.address.clone()) else {
                peer.dial_at = now + DIAL_PAUSE_MAX;
                self.outbound.set_unreached(peer.node, Cause::NoAddress);
                continue;
            };
            peer.dial_at = now + peer.dial_pause;
            peer.dial_pause = (peer.dial_pause * 2).min(DIAL_PAUSE_MAX);
            let options = DialOpts::peer_id(*id)
                .condition(PeerCondition::DisconnectedAndNotDialing)
                .addresses(vec![address])
                // Dialing from the listen port would connect the node to itself if another node
                // uses the same port on another address of this machine.
                .allocate_new_port()
                .build();
            // An error here means that a dial is in progress. Connection errors arrive as events.
            peer.prefers_learned ^= self.swarm.dial(options).is_ok();
        }
    }

    /// Dials nodes known only by their address. A node that joined after the genesis sends its
    /// registration once connected. If only such nodes lead the park, a new node must dial them
    /// first.
    fn dial_unknown(&mut self) {
        let now = Instant::now();
        if self.unknown_at.is_none_or(|at| now < at) {
            return;
        }
        self.unknown_at = Some(now + self.unknown_pause);
        self.unknown_pause = (self.unknown_pause * 2).min(UNKNOWN_PAUSE_MAX);
        self.unknown_dials.clear();
        let known: Vec<NodeId> = self.peers.values().map(|peer| peer.node).collect();
        for (node, address) in &self.addresses {
            if !known.contains(node) {
                let options = DialOpts::unknown_peer_id().address(address.clone());
                let options = options.allocate_new_port().build();
                self.unknown_dials.push(options.connection_id());
                // Failed dials are retried.
                let _ = self.swarm.dial(options);
            }
        }
    }

    fn on_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        match event {
            SwarmEvent::ConnectionEstablished {
                peer_id,
                num_established,
                ..
            } if num_established.get() == 1 => self.on_connected(&peer_id),
            // Another node has moved to that address, and is connected already.
            SwarmEvent::ConnectionEstablished { connection_id, .. }
                if self.unknown_dials.contains(&connection_id) =>
            {
                self.swarm.close_connection(connection_id);
            }
            SwarmEvent::ConnectionClosed {
                peer_id,
                num_established: 0,
                ..
            } => {
                self.on_disconnected(&peer_id);
            }
            SwarmEvent::IncomingConnectionError {
                send_back_addr,
                error,
                ..
            } => {
                tracing::debug!(from = %send_back_addr, %error, "connection rejected");
            }
            SwarmEvent::OutgoingConnectionError {
                peer_id: Some(id),
                error,
                ..
            } => {
                if let Some(peer) = self.peers.get(&id) {
                    tracing::debug!(node = %peer.node, %error, "cannot connect to a peer");
                    if let Some(cause) = Cause::of(&error) {
                        self.outbound.set_unreached(peer.node, cause);
                    }
                }
            }
            SwarmEvent::Behaviour(BehaviourEvent::Frames(event)) => self.on_frame(event),
            SwarmEvent::Behaviour(BehaviourEvent::Calls(event)) => {
                let member = |id: &PeerId| self.peers.get(id).map(|peer| peer.node);
                self.calls
                    .on_event(event, &self.outbound.calls, &self.outbound, member);
            }
            SwarmEvent::Behaviour(BehaviourEvent::Gossip(event)) => {
                let member = |id: &PeerId| self.peers.get(id).map(|peer| peer.node);
                self.gossip
                    .on_event(event, &self.outbound.gossip, &self.outbound, member);
            }
            _ => {}
        }
    }

    fn on_command(&mut self, command: Command) {
        let peer_of = |node| Some(*self.peers.iter().find(|(_, peer)| peer.node == node)?.0);
        self.calls
            .perform(command, &mut self.swarm.behaviour_mut().calls, peer_of);
    }

    fn on_gossip(&mut self, command: Command) {
        let peer_of = |node| Some(*self.peers.iter().find(|(_, peer)| peer.node == node)?.0);
        self.gossip
            .perform(command, &mut self.swarm.behaviour_mut().gossip, peer_of);
    }

    fn on_connected(&mut self, id: &PeerId) {
        let Some(peer) = self.peers.get_mut(id) else {
            if self.strangers.len() >= UNKNOWN_PEERS_MAX {
                let _ = self.swarm.disconnect_peer_id(*id);
            } else {
                let until = Instant::now() + UNKNOWN_PEER_TIMEOUT;
                self.strangers.insert(*id, until);
                if let Some(bytes) = key_of(id).and_then(|key| self.outbound.dismissal(&key)) {
                    self.swarm
                        .behaviour_mut()
                        .frames
                        .send_request(id, vec![bytes]);
                }
            }
            return;
        };
        if peer.churn.begin(Instant::now()) {
            tracing::info!(node = %peer.node, "connected");
        }
        self.outbound.set_connected(peer.node, true);
        match self.introduction.clone() {
            Some(bytes) => {
                let frames = &mut self.swarm.behaviour_mut().frames;
                peer.introducing = Some(frames.send_request(id, vec![bytes]));
            }
            None => self.keep(id),
        }
    }

    /// Starts a task that sends a peer's queue over a persistent stream.
    fn keep(&mut self, id: &PeerId) {
        let Some(peer) = self.peers.get_mut(id) else {
            return;
        };
        let control = self.control.clone();
        let outbound = self.outbound.clone();
        let sending = kept::send(control, *id, peer.node, outbound, self.callback.clone());
        let id = *id;
        let report_silent = self.report_silent.clone();
        peer.sender.abort_all();
        peer.sender.spawn(async move {
            sending.await;
            // The receiver is gone if the network is shutting down.
            let _ = report_silent.send(id);
        });
    }

    fn on_stream(&mut self, id: &PeerId, stream: Stream) {
        // An unknown peer's stream is dropped, and the peer reopens it once accepted.
        if let Some(peer) = self.peers.get_mut(id) {
            while peer.receivers.try_join_next().is_some() {}
            let receiving = kept::receive(stream, peer.node, self.callback.clone());
            peer.receivers.spawn(receiving);
            peer.dial_pause = DIAL_PAUSE_MIN;
        }
    }

    fn on_silent(&mut self, id: &PeerId) {
        if let Some(peer) = self.peers.get(id) {
            tracing::debug!(node = %peer.node, "peer is not reading messages");
            // The peer may have failed silently, which only reconnecting can reveal.
            let _ = self.swarm.disconnect_peer_id(*id);
        }
    }

    fn on_disconnected(&mut self, id: &PeerId) {
        self.strangers.remove(id);
        let Some(peer) = self.peers.get_mut(id) else {
            return;
        };
        match peer.churn.end(Instant::now()) {
            DisconnectLogging::Once => tracing::info!(node = %peer.node, "disconnected"),
            DisconnectLogging::AgainAndAgain => tracing::warn!(
                node = %peer.node,
                "a peer keeps disconnecting; run wattle node status against it, and stop this \
                 node if it is no longer listed"
            ),
            DisconnectLogging::AsBefore => {}
        }
        peer.introducing = None;
        peer.sender.abort_all();
        peer.receivers.abort_all();
        self.outbound.set_connected(peer.node, false);
        (self.callback)(NetworkEvent::Unreachable(peer.node));
    }

    fn on_frame(&mut self, event: request_response::Event<Vec<Vec<u8>>, FrameAck>) {
        match event {
            request_response::Event::Message { peer, message, .. } => match message {
                Message::Request {
                    request, channel, ..
                } => {
                    match self.peers.get(&peer).map(|peer| peer.node) {
                        Some(from) => {
                            for bytes in request {
                                (self.callback)(NetworkEvent::Message { from, bytes });
                            }
                        }
                        None => {
                            let first = request.into_iter().next();
                            let first = first.filter(|bytes| bytes.len() <= STRANGER_BYTES_MAX);
                            if let Some((bytes, key)) = first.zip(key_of(&peer)) {
                                (self.callback)(NetworkEvent::Stranger { key, bytes });
                            }
                        }
                    }
                    // It fails only if the connection broke, which comes as an event.
                    let _ = self
                        .swarm
                        .behaviour_mut()
                        .frames
                        .send_response(channel, FrameAck);
                }
                Message::Response { request_id, .. } => self.on_answered(&peer, request_id),
            },
            request_response::Event::OutboundFailure {
                peer,
                request_id,
                error,
                ..
            } => {
                self.on_lost(&peer, request_id, &error);
            }
            request_response::Event::InboundFailure { peer, error, .. } => {
                tracing::debug!(%peer, %error, "cannot read a frame");
            }
            request_response::Event::ResponseSent { .. } => {}
        }
    }

    fn on_answered(&mut self, id: &PeerId, request: OutboundRequestId) {
        if let Some(peer) = self.peers.get_mut(id)
            && peer.introducing == Some(request)
        {
            peer.introducing = None;
            // Only a response shows that the peer accepted this node: the dialer sees a connection
            // before the listener checks its allow list.
            peer.dial_pause = DIAL_PAUSE_MIN;
            self.keep(id);
        }
    }

    fn on_lost(
        &mut self,
        id: &PeerId,
        request: OutboundRequestId,
        error: &request_response::OutboundFailure,
    ) {
        let Some(peer) = self.peers.get_mut(id) else {
            return;
        };
        tracing::debug!(node = %peer.node, %error, "frame dropped");
        (self.callback)(NetworkEvent::Unreachable(peer.node));
        if peer.introducing == Some(request) {
            peer.introducing = None;
            self.keep(id);
        }
        if matches!(error, request_response::OutboundFailure::Timeout) {
            // The peer may have failed silently, which only reconnecting can reveal.
            let _ = self.swarm.disconnect_peer_id(*id);
        }
    }
}

fn peer_id(key: &PublicKey) -> Result<PeerId, String> {
    let key = identity::ed25519::PublicKey::try_from_bytes(&key.0);
    key.map(|key| identity::PublicKey::from(key).to_peer_id())
        .map_err(|error| error.to_string())
}

/// The Ed25519 public key embedded in a peer ID.
pub(super) fn key_of(id: &PeerId) -> Option<PublicKey> {
    let key = identity::PublicKey::try_decode_protobuf(id.as_ref().digest()).ok()?;
    Some(PublicKey(key.try_into_ed25519().ok()?.to_bytes()))
}

fn multiaddr(address: SocketAddr) -> Multiaddr {
    Multiaddr::from(address.ip()).with(Protocol::Tcp(address.port()))
}

fn socket_address(address: &Multiaddr) -> Option<SocketAddr> {
    let mut parts = address.iter();
    let ip = match parts.next()? {
        Protocol::Ip4(ip) => ip.into(),
        Protocol::Ip6(ip) => ip.into(),
        _ => return None,
    };
    match parts.next()? {
        Protocol::Tcp(port) => Some(SocketAddr::new(ip, port)),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
