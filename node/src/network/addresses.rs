//! The list of the members' addresses.
//!
//! Each node signs its own as a libp2p peer record, and the others pass it on. An address only says
//! where to dial: a connection still has to prove the registered key.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Mutex, OnceLock};

use libp2p::core::{PeerRecord, SignedEnvelope};
use libp2p::identity::Keypair;
use libp2p::multiaddr::{Multiaddr, Protocol};
use serde::{Deserialize, Serialize};
use wattle_client::api::NodeAddress;
use wattle_client::roster::{host, host_and_port, p2p_beside};
use wattle_formats::hex;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;

use super::names::lookup;
use super::swarm::key_of;
use crate::config::Config;
use crate::folder;
use crate::panics::lock;

const FILE: &str = "addresses.json";
/// A longer record is ignored. Two addresses with the longest host names need far less.
const RECORD_DIGITS_MAX: usize = 4_096;

#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    setup: OnceLock<Setup>,
    entries: Mutex<BTreeMap<NodeId, Entry>>,
    /// The file's content.
    stored: tokio::sync::Mutex<Vec<u8>>,
}

#[derive(Debug)]
struct Setup {
    node: NodeId,
    key: Keypair,
    path: PathBuf,
    configured: BTreeMap<NodeId, String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Entry {
    api: Option<String>,
    p2p: Option<String>,
    /// A configured address may be a tunnel, so it stays the only route until the node has moved.
    has_moved: bool,
    /// The node's latest signed record, with its sequence number.
    record: Option<(u64, String)>,
    #[serde(skip)]
    resolved: Option<SocketAddr>,
}

impl AddressBook {
    /// Loads the list. A damaged one is learned again.
    pub(super) fn open(&self, config: &Config) {
        let path = config.data_dir.join(FILE);
        let mut seed = *config.secrets.transport_seed;
        *lock(&self.entries) =
            serde_json::from_slice(&std::fs::read(&path).unwrap_or_default()).unwrap_or_default();
        let numeric = config
            .peers
            .iter()
            .map(|(id, address)| (*id, address.to_string()));
        self.setup.get_or_init(|| Setup {
            node: config.record.id,
            key: Keypair::ed25519_from_bytes(&mut seed).expect("the network uses this key"),
            path,
            configured: numeric.chain(config.peer_names.clone()).collect(),
        });
    }

    /// What is known of a node.
    pub(crate) fn get(&self, node: NodeId) -> NodeAddress {
        let entry = lock(&self.entries).get(&node).cloned().unwrap_or_default();
        let configured = if !entry.has_moved {
            self.setup().configured.get(&node)
        } else {
            None
        };
        NodeAddress::new(node, entry.api, configured.cloned().or(entry.p2p))
    }

    /// Where to dial a node, besides its configured address.
    pub(super) fn resolved(&self, node: NodeId) -> Option<SocketAddr> {
        lock(&self.entries).get(&node)?.resolved
    }

    /// Uses an address from the registrar until the node signs a new record. Returns it with the
    /// address for other nodes, if it lacked that.
    pub(crate) fn hint(&self, address: NodeAddress) -> NodeAddress {
        let old = self.get(address.node).p2p;
        let beside = address
            .api
            .as_deref()
            .map(|api| p2p_beside(api, old.as_deref()));
        let mut entries = lock(&self.entries);
        let entry = entries.entry(address.node).or_default();
        entry.p2p = address.p2p.or(beside).or(old);
        entry.api = address.api;
        entry.has_moved = true;
        NodeAddress::new(address.node, entry.api.clone(), entry.p2p.clone())
    }

    /// Signs this node's addresses, if they have changed.
    pub(crate) fn publish(&self, api: Option<String>, p2p: String) {
        let https = api
            .as_deref()
            .and_then(multiaddr)
            .map(|address| address.with(Protocol::Https));
        let addresses = Vec::from_iter(multiaddr(&p2p).into_iter().chain(https));
        let mut entries = lock(&self.entries);
        let own = entries.entry(self.setup().node).or_default();
        let signed = own.record.as_ref().and_then(|(_, text)| parse(text));
        if signed.is_none_or(|record| record.addresses() != addresses)
            && let Ok(record) = PeerRecord::new(&self.setup().key, addresses)
        {
            let bytes = record.to_signed_envelope().into_protobuf_encoding();
            own.record = Some((record.seq(), hex::encode(&bytes)));
        }
        (own.api, own.p2p) = (api, Some(p2p));
    }

    /// The signed records to pass on.
    pub(crate) fn records(&self) -> Vec<String> {
        lock(&self.entries)
            .values()
            .filter_map(|entry| Some(entry.record.clone()?.1))
            .collect()
    }

    /// Takes the records of members that a peer has sent. Sequence numbers come from clocks, which
    /// can be wrong, so a connected node is believed only when it speaks for itself.
    pub(crate) fn learn(
        &self,
        from: NodeId,
        records: &[String],
        members: &[NodeRecord],
        connected: &[NodeId],
    ) {
        let known = self.records();
        for text in records
            .iter()
            .take(members.len())
            .filter(|text| !known.contains(text))
        {
            let Some(record) = parse(text) else { continue };
            let key = key_of(&record.peer_id());
            let member = members.iter().find(|member| Some(member.transport) == key);
            let Some(node) = member
                .map(|member| member.id)
                .filter(|id| *id != self.setup().node)
            else {
                continue;
            };
            let mut entries = lock(&self.entries);
            let entry = entries.entry(node).or_default();
            let is_newer = entry
                .record
                .as_ref()
                .is_none_or(|(old, _)| *old < record.seq());
            if node == from || is_newer && !connected.contains(&node) {
                let [p2p, api] =
                    [0, 1].map(|index| record.addresses().get(index).and_then(text_of));
                entry.has_moved |= entry.p2p.is_some() && entry.p2p != p2p;
                (entry.api, entry.p2p) = (api, p2p);
                entry.record = Some((record.seq(), text.clone()));
            }
        }
    }

    /// Forgets removed nodes, looks up the addresses of disconnected ones, and stores any change.
    pub(crate) async fn maintain(&self, removed: &[NodeId], connected: &[NodeId]) {
        lock(&self.entries).retain(|id, _| !removed.contains(id));
        let entries = lock(&self.entries).clone();
        let setup = self.setup();
        for (node, entry) in entries {
            let is_needed = entry.has_moved || !setup.configured.contains_key(&node);
            if let Some(name) = entry.p2p
                && is_needed
                && node != setup.node
                && !connected.contains(&node)
            {
                let resolved = lookup(&name).await;
                lock(&self.entries).entry(node).or_default().resolved = resolved;
            }
        }
        self.store().await;
    }

    /// Writes the list, if it has changed.
    pub(crate) async fn store(&self) {
        let mut stored = self.stored.lock().await;
        let bytes = serde_json::to_vec(&*lock(&self.entries)).expect("addresses are plain JSON");
        if *stored != bytes {
            stored.clone_from(&bytes);
            let path = self.setup().path.clone();
            let written = tokio::task::spawn_blocking(move || folder::write_durably(&path, &bytes));
            if let Ok(Err(error)) = written.await {
                tracing::warn!(%error, "cannot store the nodes' addresses");
            }
        }
    }

    fn setup(&self) -> &Setup {
        self.setup
            .get()
            .expect("the list is opened when the network starts")
    }
}

/// A record whose signature is valid.
fn parse(text: &str) -> Option<PeerRecord> {
    if text.len() > RECORD_DIGITS_MAX {
        return None;
    }
    let bytes = hex::decode(text).ok()?;
    PeerRecord::from_signed_envelope(SignedEnvelope::from_protobuf_encoding(&bytes).ok()?).ok()
}

fn multiaddr(address: &str) -> Option<Multiaddr> {
    let name = host(address);
    let host = name
        .parse::<IpAddr>()
        .map_or_else(|_| Protocol::Dns(name.into()), Protocol::from);
    Some(Multiaddr::from(host).with(Protocol::Tcp(address.rsplit_once(':')?.1.parse().ok()?)))
}

fn text_of(address: &Multiaddr) -> Option<String> {
    let mut parts = address.iter();
    let host = match parts.next()? {
        Protocol::Ip4(ip) => ip.to_string(),
        Protocol::Ip6(ip) => ip.to_string(),
        Protocol::Dns(name) => name.into_owned(),
        _ => return None,
    };
    let Protocol::Tcp(port) = parts.next()? else {
        return None;
    };
    Some(host_and_port(&host, port)).filter(|address| wattle_client::is_host_and_port(address))
}
