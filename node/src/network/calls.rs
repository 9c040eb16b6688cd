//! Requests between nodes that bypass the replica, for webhook leases and for gossip.
//! Each has its own protocol.

use std::io;
use std::time::Duration;

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::request_response::{
    self, Message, OutboundFailure, OutboundRequestId, ProtocolSupport, ResponseChannel,
};
use libp2p::{PeerId, StreamProtocol};
use tokio::sync::{Mutex, Semaphore, mpsc, oneshot};
use wattle_formats::limits::MEMBERS_MAX;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

use super::{FRAME_TIMEOUT, Outbound};

pub(super) const WEBHOOKS: StreamProtocol = StreamProtocol::new("/wattle/webhooks/0");
pub(super) const GOSSIP: StreamProtocol = StreamProtocol::new("/wattle/gossip/0");
/// A longer request or response is dropped. It holds about 70,000 deliveries.
const BYTES_MAX: u64 = 4 << 20;
/// Further broadcasts wait for their turn.
const BROADCASTS_MAX: usize = 8;
/// A slower peer counts as unreachable.
const TIMEOUT: Duration = FRAME_TIMEOUT;

pub(super) type Behaviour = request_response::Behaviour<Codec>;
type Reply = Vec<u8>;

/// A peer's request.
#[derive(Debug)]
pub(crate) struct Call {
    pub(crate) from: NodeId,
    pub(crate) bytes: Vec<u8>,
    channel: ResponseChannel<Vec<u8>>,
}

pub(super) enum Command {
    Request(NodeId, Vec<u8>, oneshot::Sender<Reply>),
    Respond(Call, Vec<u8>),
}

/// The queues between the node and the network's driver.
#[derive(Debug)]
pub(crate) struct Calls {
    commands: Queue<Command>,
    incoming: Queue<Call>,
    turns: Semaphore,
}

type Queue<T> = (mpsc::Sender<T>, Mutex<mpsc::Receiver<T>>);

/// A call that finds the queue full fails like a lost one.
fn queue<T>() -> Queue<T> {
    let (sender, receiver) = mpsc::channel(2 * BROADCASTS_MAX * MEMBERS_MAX);
    (sender, Mutex::new(receiver))
}

impl Default for Calls {
    fn default() -> Calls {
        Calls {
            commands: queue(),
            incoming: queue(),
            turns: Semaphore::new(BROADCASTS_MAX),
        }
    }
}

impl Calls {
    /// Sends a request to the peers, and returns the replies that arrive in time.
    pub(crate) async fn broadcast(&self, peers: Vec<NodeId>, bytes: &[u8]) -> Vec<(NodeId, Reply)> {
        let _turn = self.turns.acquire().await;
        let calls = peers.into_iter().map(|peer| async move {
            let (sender, reply) = oneshot::channel();
            self.commands
                .0
                .try_send(Command::Request(peer, bytes.to_vec(), sender))
                .ok()?;
            Some((peer, tokio::time::timeout(TIMEOUT, reply).await.ok()?.ok()?))
        });
        futures::future::join_all(calls)
            .await
            .into_iter()
            .flatten()
            .collect()
    }

    pub(crate) async fn next(&self) -> Option<Call> {
        self.incoming.1.lock().await.recv().await
    }

    pub(crate) fn respond(&self, call: Call, bytes: Vec<u8>) {
        let _ = self.commands.0.try_send(Command::Respond(call, bytes));
    }

    pub(super) async fn command(&self) -> Option<Command> {
        self.commands.1.lock().await.recv().await
    }
}

/// The driver's requests that await a reply.
#[derive(Default)]
pub(super) struct InFlight(Map<OutboundRequestId, oneshot::Sender<Reply>>);

impl InFlight {
    pub(super) fn perform(
        &mut self,
        command: Command,
        behaviour: &mut Behaviour,
        peer_of: impl FnOnce(NodeId) -> Option<PeerId>,
    ) {
        match command {
            Command::Request(node, bytes, reply) => {
                if let Some(peer) = peer_of(node).filter(|peer| behaviour.is_connected(peer)) {
                    self.0.insert(behaviour.send_request(&peer, bytes), reply);
                }
            }
            Command::Respond(call, bytes) => drop(behaviour.send_response(call.channel, bytes)),
        }
    }

    pub(super) fn on_event(
        &mut self,
        event: request_response::Event<Vec<u8>, Vec<u8>>,
        calls: &Calls,
        outbound: &Outbound,
        member: impl FnOnce(&PeerId) -> Option<NodeId>,
    ) {
        let (id, reply) = match event {
            request_response::Event::Message { peer, message, .. } => match message {
                Message::Request {
                    request: bytes,
                    channel,
                    ..
                } => {
                    if let Some(from) = member(&peer) {
                        let _ = calls.incoming.0.try_send(Call {
                            from,
                            bytes,
                            channel,
                        });
                    }
                    return;
                }
                Message::Response {
                    request_id,
                    response,
                } => (request_id, Some(response)),
            },
            request_response::Event::OutboundFailure {
                peer,
                request_id,
                error,
                ..
            } => {
                if matches!(error, OutboundFailure::UnsupportedProtocols)
                    && let Some(node) = member(&peer)
                {
                    outbound.report_incompatible(node);
                }
                (request_id, None)
            }
            _ => return,
        };
        if let Some((sender, reply)) = self.0.remove(&id).zip(reply) {
            let _ = sender.send(reply);
        }
    }
}

pub(super) fn behaviour(protocol: StreamProtocol) -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(3 * BROADCASTS_MAX);
    Behaviour::with_codec(Codec, [(protocol, ProtocolSupport::Full)], config)
}

/// Each message is the whole content of its stream.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Codec;

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Vec<u8>;
    type Response = Vec<u8>;

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        match io.take(BYTES_MAX).read_to_end(&mut bytes).await? as u64 {
            BYTES_MAX => Err(io::ErrorKind::InvalidData.into()),
            _ => Ok(bytes),
        }
    }

    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        protocol: &StreamProtocol,
        io: &mut T,
    ) -> io::Result<Vec<u8>> {
        self.read_request(protocol, io).await
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        bytes: Vec<u8>,
    ) -> io::Result<()> {
        io.write_all(&bytes).await
    }

    async fn write_response<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        io: &mut T,
        bytes: Vec<u8>,
    ) -> io::Result<()> {
        io.write_all(&bytes).await
    }
}
