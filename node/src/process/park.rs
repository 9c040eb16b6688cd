//! The files of a park whose nodes all run on this machine.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Context;
use wattle_formats::genesis::{Genesis, GenesisError};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;

use crate::clock::ClockSettings;
use crate::config::{RaftSettings, RawConfig, RawPeer};
use crate::{ports, setup};

/// A directory with `genesis`, `network.key`, and `node-N/` and `node-N.toml` for each node.
///
/// It returns configurations unwritten, so that the caller can change them first. Their paths are
/// relative to the directory.
#[derive(Debug, Clone, Copy)]
pub struct ParkDirectory<'a>(pub &'a Path);

impl ParkDirectory<'_> {
    /// Creates the keys of nodes 1 to `nodes`, the network key, and the genesis that `sign` makes
    /// of the nodes' records. Each node gets all others as peers, and its API takes any free port.
    ///
    /// # Errors
    /// If a file cannot be written, no ports are free, or the genesis is invalid.
    pub fn found(
        self,
        nodes: u64,
        clock: ClockSettings,
        sign: impl FnOnce(Vec<NodeRecord>) -> Result<Genesis, GenesisError>,
    ) -> anyhow::Result<(Genesis, Vec<RawConfig>)> {
        let records = (1..=nodes).map(|node| self.create_keys(node));
        let genesis = sign(records.collect::<anyhow::Result<_>>()?)?;
        fs::write(self.0.join("genesis"), genesis.signed())?;
        setup::create_network_key(&self.0.join("network.key"))?;

        let configs = (1..=nodes).map(|node| founding_config(node, clock));
        let mut configs = configs.collect::<anyhow::Result<Vec<RawConfig>>>()?;
        let members = configs.clone();
        for config in &mut configs {
            config.peers = peers_of(config.node, &members);
        }
        Ok((genesis, configs))
    }

    /// Creates the keys of a node that is not in the genesis. It has `members` as peers and the
    /// settings of the first, and can start once the file `registration-N` exists.
    ///
    /// # Errors
    /// If there are no members, a file cannot be written, or no ports are free.
    pub fn newcomer(
        self,
        node: u64,
        members: &[RawConfig],
    ) -> anyhow::Result<(RawConfig, NodeRecord)> {
        let first = members.first().context("a node joins others")?;
        let config = RawConfig {
            node,
            registration: Some(format!("registration-{node}").into()),
            data_dir: data_dir(node),
            p2p_listen: free_address()?,
            peers: peers_of(node, members),
            ..first.clone()
        };
        Ok((config, self.create_keys(node)?))
    }

    /// The path of a node's configuration file.
    pub fn config_path(self, node: u64) -> PathBuf {
        self.0.join(format!("node-{node}.toml"))
    }

    fn create_keys(self, node: u64) -> anyhow::Result<NodeRecord> {
        let data = self.0.join(data_dir(node));
        let building = BuildingId(u16::try_from(node)?);
        let record = setup::create_node_keys(&data, NodeId(node), building, None)?;
        Ok(record)
    }
}

/// A loopback address with a port from [`ports::free_port`].
///
/// # Errors
/// If no port is free.
pub fn free_address() -> anyhow::Result<String> {
    let port = ports::free_port().context("no free ports on 127.0.0.1")?;
    Ok(format!("127.0.0.1:{port}"))
}

fn data_dir(node: u64) -> PathBuf {
    format!("node-{node}").into()
}

/// The configuration of a node on free loopback ports, without peers.
fn founding_config(node: u64, clock: ClockSettings) -> anyhow::Result<RawConfig> {
    Ok(RawConfig {
        node,
        registration: None,
        data_dir: data_dir(node),
        genesis: "genesis".into(),
        network_key: "network.key".into(),
        passphrase_file: None,
        event_key: None,
        api_listen: "127.0.0.1:0".to_owned(),
        p2p_listen: free_address()?,
        peers: Vec::new(),
        clock,
        raft: RaftSettings::default(),
        witness: Vec::new(),
        follow: Vec::new(),
        tls: None,
        allow_http: false,
        public_url: None,
        hide_names: false,
        public_tls: None,
        webhooks: None,
    })
}

fn peers_of(node: u64, members: &[RawConfig]) -> Vec<RawPeer> {
    let others = members.iter().filter(|member| member.node != node);
    let peer = |member: &RawConfig| RawPeer {
        node: member.node,
        address: member.p2p_listen.clone(),
    };
    others.map(peer).collect()
}
