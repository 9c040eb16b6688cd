//! A client's copy of the nodes' address list, with which it finds them after they have moved.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::path::Path;

use serde::{Deserialize, Serialize};
use wattle_formats::registration::NodeId;

use crate::api::NodeAddress;
use crate::{Client, checked, durable};

const FILE: &str = "nodes.json";
/// In a node's data directory, the addresses that its operator has stated.
const STATED_FILE: &str = "stated-address.json";
/// The port for other nodes, where no other is known.
const P2P_PORT: u16 = 9080;

/// The nodes whose HTTPS address is known.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster(BTreeMap<u64, Endpoints>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Endpoints {
    api: String,
    p2p: String,
}

impl Roster {
    /// The copy in a data directory. A missing or damaged one is empty.
    pub fn read(directory: &Path) -> Roster {
        checked::from_json(&std::fs::read(directory.join(FILE)).unwrap_or_default())
            .unwrap_or_default()
    }

    /// Saves the copy.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, directory: &Path) -> io::Result<()> {
        durable::replace(&directory.join(FILE), &checked::to_json(self)?)
    }

    /// The responding node's address list, if it differs from this one. Responses that are stale or
    /// were sent without TLS are ignored. A member keeps the address at which it has just answered.
    pub fn updated(&self, client: &Client) -> Option<Roster> {
        let listed = client
            .addresses()
            .ok()
            .filter(|_| client.stale_ms().is_none())?;
        let answered = client.url().strip_prefix("https://")?;
        let new = self.merged(&listed.nodes, answered.trim_end_matches('/'));
        (new != *self).then_some(new)
    }

    /// This list with the changes in one that was fetched from the address `answered`.
    fn merged(&self, listed: &[NodeAddress], answered: &str) -> Roster {
        let mut new = self.clone();
        new.0
            .retain(|id, _| listed.iter().any(|it| it.node.0 == *id));

        let is_listed = listed.iter().any(|it| it.api.as_deref() == Some(answered));
        for address in listed {
            let has_answered = self.apis().any(|known| known == (address.node, answered));
            let is_usable =
                is_loopback(answered) || !address.api.as_deref().is_some_and(is_loopback);
            if is_usable && (is_listed || !has_answered) {
                new.insert(address);
            }
        }
        new
    }

    /// Sets a node's addresses, if they include its API.
    pub fn insert(&mut self, address: &NodeAddress) {
        let Some(api) = address.api.clone().filter(|it| crate::is_host_and_port(it)) else {
            return;
        };
        let old = self.0.get(&address.node.0).map(|it| it.p2p.as_str());
        let p2p = address.p2p.clone().unwrap_or_else(|| p2p_beside(&api, old));
        self.0.insert(address.node.0, Endpoints { api, p2p });
    }

    /// Each node with the host and port of its API.
    pub fn apis(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.0.iter().map(|(id, it)| (NodeId(*id), it.api.as_str()))
    }

    /// Each node's ID with the address at which it listens for the others.
    pub fn peers(&self) -> impl Iterator<Item = (u64, String)> {
        self.0.iter().map(|(id, it)| (*id, it.p2p.clone()))
    }

    /// Replaces the URLs of the `old` list among `urls` by those of this one. Others, such as a
    /// proxy's, stay.
    pub fn replace_in(&self, urls: &[String], old: &Roster) -> Vec<String> {
        let [new, old] = [self, old]
            .map(|it| Vec::from_iter(it.apis().map(|(_, api)| format!("https://{api}"))));
        let mut all = Vec::from_iter(urls.iter().map(|url| url.trim_end_matches('/').to_owned()));
        all.retain(|url| new.is_empty() || new.contains(url) || !old.contains(url));
        let added = Vec::from_iter(new.into_iter().filter(|url| !all.contains(url)));
        [all, added].concat()
    }
}

/// The addresses that the node with this data directory publishes instead of its machine's.
pub fn stated_address(directory: &Path) -> Option<NodeAddress> {
    serde_json::from_slice(&std::fs::read(directory.join(STATED_FILE)).ok()?).ok()
}

/// Records, on a node's machine, where the operator says that the node is reached. A router's
/// address or a host name is kept, because the node could not find it by itself. For one of the
/// machine's own addresses nothing is kept, so that the node notices when it loses that address.
///
/// # Errors
/// If the file cannot be written or removed.
pub fn state_address(directory: &Path, address: &NodeAddress) -> io::Result<()> {
    let path = directory.join(STATED_FILE);
    let is_own = |api: &str| is_loopback(api) || host(api).parse().is_ok_and(is_own_address);
    if address.api.as_deref().is_some_and(|api| !is_own(api)) {
        return durable::replace(&path, &serde_json::to_vec_pretty(address)?);
    }
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| crate::system::sync_parent(&path)),
    }
}

/// Whether one of this machine's interfaces has the address.
pub fn is_own_address(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_ok()
}

/// This machine's address on the route to a peer. Connecting a UDP socket sends nothing.
pub fn source_toward(peer: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr = if peer.is_ipv4() {
        Ipv4Addr::UNSPECIFIED.into()
    } else {
        Ipv6Addr::UNSPECIFIED.into()
    };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(peer).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// The host name or IP address in `HOST:PORT`.
pub fn host(address: &str) -> &str {
    address
        .rsplit_once(':')
        .map_or(address, |(host, _)| host)
        .trim_matches(['[', ']'])
}

/// A peer-to-peer address on the host of `api`, with the port of `old` or else the default port.
pub fn p2p_beside(api: &str, old: Option<&str>) -> String {
    let port = old.and_then(|it| it.rsplit_once(':')?.1.parse().ok());
    host_and_port(host(api), port.unwrap_or(P2P_PORT))
}

/// `HOST:PORT`, with an IPv6 address in brackets.
pub fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}

fn is_loopback(address: &str) -> bool {
    host(address) == "localhost"
        || host(address)
            .parse()
            .is_ok_and(|ip: IpAddr| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(node: u64, api: &str) -> NodeAddress {
        NodeAddress::new(NodeId(node), Some(api.to_owned()), None)
    }

    fn roster(nodes: &[(u64, &str)]) -> Roster {
        let mut roster = Roster::default();
        for (node, api) in nodes {
            roster.insert(&address(*node, api));
        }
        roster
    }

    #[test]
    fn member_keeps_the_address_that_answered_unless_another_member_has_taken_it() {
        let old = roster(&[(1, "a:1"), (2, "b:1")]);

        let inner = old.merged(&[address(1, "x:1"), address(2, "y:1")], "a:1");
        let apis = Vec::from_iter(inner.apis().map(|(_, api)| api));
        assert_eq!(apis, ["a:1", "y:1"]);

        let swapped = old.merged(&[address(1, "b:1"), address(2, "a:1")], "a:1");
        assert_eq!(swapped, roster(&[(1, "b:1"), (2, "a:1")]));
    }

    #[test]
    fn stated_address_is_kept_only_if_the_machine_does_not_have_it() {
        let directory = tempfile::tempdir().unwrap();
        let directory = directory.path();
        let router = address(1, "router.example:8080");
        state_address(directory, &router).unwrap();
        assert_eq!(stated_address(directory), Some(router));

        state_address(directory, &address(1, "127.0.0.1:8080")).unwrap();
        assert_eq!(stated_address(directory), None);
    }

    #[test]
    fn address_update_replaces_stale_node_urls_and_keeps_a_proxy_url() {
        let old = roster(&[(1, "a:1"), (2, "b:1"), (3, "c:1")]);
        let new = roster(&[(1, "a:1"), (2, "[fd00::2]:1")]);
        let urls = [
            "https://proxy",
            "https://c:1/",
            "https://b:1",
            "https://a:1",
        ]
        .map(str::to_owned);
        assert_eq!(
            new.replace_in(&urls, &old),
            ["https://proxy", "https://a:1", "https://[fd00::2]:1"]
        );
        assert_eq!(new.peers().last(), Some((2, "[fd00::2]:9080".to_owned())));
    }
}
