//! Repairs the recent files that a node must read before it can start.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::watch;
use wattle_formats::nodes::NodeRecord;
use wattle_state::ledger::Ledger;

use super::{BUNDLE_PAUSE, Checker, PeerHistory, PieceInbox};
use crate::config::Config;
use crate::history::{History, HistoryError};
use crate::index::{Index, IndexError};
use crate::network::{self, NetworkEvent};

/// How long the peers get to connect and supply a file. After a power cut they start together.
const PEER_WAIT: Duration = Duration::from_secs(30);
/// How long the network gets to release its port.
const CLOSE_WAIT: Duration = Duration::from_secs(5);

/// No peer has supplied a damaged file, but one may at the next start.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct NotRepaired(IndexError);

/// Opens the index, which reads the end of the history, and repairs what is damaged there. The
/// members of `ledger` are the peers.
pub(crate) fn open_index(
    config: &Config,
    history: &History,
    ledger: Option<&Ledger>,
) -> anyhow::Result<Index> {
    let peers = ledger.map_or_else(Vec::new, |it| peers_in(it, config));
    let mut connection: Option<Connection> = None;
    loop {
        let error = match Index::open(&config.data_dir.join("index"), history) {
            Ok(index) => return Ok(index),
            Err(error) => error,
        };
        let mut files = history.full_files();
        let IndexError::History(HistoryError::Damaged { path, .. }) = &error else {
            return Err(error.into());
        };
        let Some(first) = files.name_of(path).and_then(|it| files.bundle_below(&it)) else {
            return Err(error.into());
        };
        let checker = match &mut connection {
            Some(connection) => &mut connection.checker,
            None => &mut connection.insert(Connection::open(config, &peers)?).checker,
        };
        let repaired = history.repaired();
        for bundle in first..files.bundles() {
            checker.check(&mut files, bundle);
            let deadline = Instant::now() + PEER_WAIT;
            while checker.scrub.damaged() > 0 {
                if peers.is_empty() {
                    return Err(error.into());
                } else if deadline < Instant::now() {
                    return Err(NotRepaired(error).into());
                }
                std::thread::sleep(BUNDLE_PAUSE);
                checker.retry(&mut files);
            }
            history.suspects().remove(bundle);
        }
        // Without progress, the next attempt would fail in the same way.
        if history.repaired() == repaired {
            return Err(error.into());
        }
    }
}

fn peers_in(ledger: &Ledger, config: &Config) -> Vec<NodeRecord> {
    let members = ledger.members();
    let is_peer = |it: &&NodeRecord| members.is_in(it.id) && it.id != config.record.id;
    members.records().filter(is_peer).cloned().collect()
}

/// A network without a replica, which ignores every message but the pieces that it has asked for.
struct Connection {
    checker: Checker,
    stop: watch::Sender<bool>,
    address: SocketAddr,
}

impl Connection {
    fn open(config: &Config, peers: &[NodeRecord]) -> anyhow::Result<Connection> {
        let inbox = Arc::new(PieceInbox::default());
        let (stop, stopped) = watch::channel(false);
        let receiver = Arc::clone(&inbox);
        let deliver = move |event| {
            if let NetworkEvent::Message { bytes, .. } = event {
                receiver.offer(&bytes);
            }
        };
        let start = async {
            let (network, _) = network::start(config, deliver, stopped).await?;
            network.addresses.maintain(&[], &[]).await;
            anyhow::Ok(network)
        };
        let runtime = tokio::runtime::Handle::current();
        let network = tokio::task::block_in_place(|| runtime.block_on(start))?;
        network.set_peers(peers.to_vec());
        Ok(Connection {
            checker: Checker::new(PeerHistory::new(network, inbox)),
            stop,
            address: config.p2p_listen,
        })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        let _ = self.stop.send(true);
        let deadline = Instant::now() + CLOSE_WAIT;
        while TcpListener::bind(self.address).is_err() && Instant::now() < deadline {
            std::thread::sleep(BUNDLE_PAUSE);
        }
    }
}
