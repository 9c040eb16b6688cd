//! Resolves peers' host names again and again, so that a changed address needs no restart.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::sync::mpsc;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

const PAUSE: Duration = Duration::from_secs(10);

/// Each peer's current address, until the receiver is dropped.
pub(super) fn resolve(names: &Map<NodeId, String>) -> mpsc::Receiver<(NodeId, SocketAddr)> {
    let (sender, receiver) = mpsc::channel(names.len().max(1));
    for (node, name) in names.iter() {
        tokio::spawn(follow(*node, name.clone(), sender.clone()));
    }
    receiver
}

async fn follow(node: NodeId, name: String, sender: mpsc::Sender<(NodeId, SocketAddr)>) {
    let mut has_warned = false;
    while !sender.is_closed() {
        match lookup(&name).await {
            Some(address) => has_warned &= sender.send((node, address)).await.is_err(),
            _ if std::mem::replace(&mut has_warned, true) => {}
            _ => tracing::warn!(%node, name, "cannot resolve a peer's host name; check the DNS"),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// The address of a host and port. Nodes listen on IPv4 by default.
pub(super) async fn lookup(name: &str) -> Option<SocketAddr> {
    tokio::net::lookup_host(name)
        .await
        .ok()?
        .min_by_key(SocketAddr::is_ipv6)
}
