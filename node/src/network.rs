//! Transport between the park's nodes. This is the only module that uses libp2p.
//!
//! The stack is TCP, a private-network key, Noise and Yamux. The replica supplies the accepted
//! peers from the registry, and each message is attributed to the node that owns the connection's
//! key. An unknown peer with the network key may send one message, its registration, and is then
//! accepted or disconnected. Messages are opaque here. They may be lost, but those from one peer
//! arrive in order.

mod addresses;
mod calls;
mod frame;
mod kept;
mod names;
mod outbound;
mod reach;
mod swarm;

pub(crate) use calls::Call;
pub use outbound::Outbound;
pub use reach::Cause;

use crate::config::Config;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;
use swarm::Settings;
use tokio::sync::watch;
use wattle_formats::admission::Admission;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::NodeId;
use wattle_replica::message::PeerMessage;

/// A message of a peer is at most this long; a longer one is not sent and not read.
pub(crate) const MESSAGE_BYTES_MAX: usize = 256 * 1024;
/// A frame that a peer has not read within this time is lost, and the connection is renewed.
const FRAME_TIMEOUT: Duration = Duration::from_secs(5);

/// An event that the network delivers to the node.
#[derive(Debug, PartialEq, Eq)]
pub enum NetworkEvent {
    /// A peer's message.
    Message {
        /// The node that the connection is bound to.
        from: NodeId,
        /// The message.
        bytes: Vec<u8>,
    },
    /// The first message from an unknown peer.
    Stranger {
        /// The key of the connection.
        key: PublicKey,
        /// The message.
        bytes: Vec<u8>,
    },
    /// The connection to a peer broke, or a message to it was lost.
    Unreachable(NodeId),
}

/// Why the network does not start.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// The address cannot be listened on.
    #[error(
        "cannot listen for peers on {address}; change p2p_listen, to 0.0.0.0 if the machine's \
         address has changed, or stop the process using the port"
    )]
    Listen {
        /// The address.
        address: SocketAddr,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// libp2p did not start.
    #[error("cannot start the peer network: {0}")]
    Start(String),
}

/// Starts the network on the present tokio runtime. `deliver` must not block; it drops what it
/// cannot queue. The network ends when `stop` becomes true.
///
/// # Errors
/// Any [`NetworkError`].
pub async fn start(
    config: &Config,
    deliver: impl Fn(NetworkEvent) + Send + Sync + 'static,
    stop: watch::Receiver<bool>,
) -> Result<(Outbound, SocketAddr), NetworkError> {
    check_free(config.p2p_listen)?;
    let settings = Settings {
        transport_seed: config.secrets.transport_seed.clone(),
        network_key: config.network_key,
        listen: config.p2p_listen,
        own: config.record.id,
        introduction: match config.admission() {
            Some(Admission::Registered { event, .. }) => {
                let registration = event.bytes().to_vec();
                Some(PeerMessage::Introduction { registration }.encode())
            }
            _ => None,
        },
        addresses: config.peers.clone(),
        names: config.peer_names.clone(),
    };
    let (outbound, address) = swarm::start(settings, Arc::new(deliver), stop).await?;
    outbound.addresses.open(config);
    Ok((outbound, address))
}

/// libp2p lets two processes share a port, so check that no other process has it.
fn check_free(address: SocketAddr) -> Result<(), NetworkError> {
    match TcpListener::bind(address) {
        Ok(_) => Ok(()),
        Err(source) => Err(NetworkError::Listen { address, source }),
    }
}
