//! Real network faults. Each node has its own network namespace with two veth links ("cables"), one
//! to the other nodes and one to the clients.
//!
//! Everything, including the two bridges, is inside an isolated namespace that this program was
//! started in ([`enter`]). Linux removes it when its last process exits for any reason, so nothing
//! is left behind and two parks cannot interfere.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use anyhow::{Context, bail};
use wattle_formats::registration::NodeId;
use wattle_node::setup;
use wattle_ordered::Map;

use super::network::{Flow, Network};
use crate::harness::park::NodeProcess;

/// Each bridge's name and the second octet of its addresses.
const NODES: (&str, u8) = ("nodes", 1);
const CLIENTS: (&str, u8) = ("clients", 2);
/// The ports can be fixed, because each node has its own addresses.
const API_PORT: u16 = 8080;
const P2P_PORT: u16 = 9080;

/// Replaces this process with `command` in a new network namespace. Returns only if that is
/// impossible, because the user is not root or iproute2 or util-linux is missing.
pub(crate) fn enter(mut command: Vec<OsString>) {
    let own = ["--net", "--mount", "--"];
    let probe = Command::new("unshare")
        .args(own)
        .args(["ip", "link", "add", "probe", "type", "bridge"])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
    let is_root = rustix::process::geteuid().is_root();
    if is_root && probe.is_ok_and(|status| status.success()) {
        let program = command.remove(0);
        // `exec` returns only on failure, and this process then continues without a namespace.
        let _ = Command::new("unshare")
            .args(own)
            .arg(program)
            .args(command)
            .exec();
    }
}

/// Each node's namespace, as the bind-mounted file that keeps it alive.
pub(super) struct Cables {
    spaces: Map<NodeId, PathBuf>,
}

impl Cables {
    /// Creates the bridges, and gives this process an address on the clients' bridge.
    pub(super) fn new() -> anyhow::Result<Cables> {
        run(&["ip", "link", "set", "lo", "up"])?;
        for (switch, _) in [NODES, CLIENTS] {
            run(&["ip", "link", "add", switch, "type", "bridge"])?;
            run(&["ip", "link", "set", switch, "up"])?;
        }
        let own = format!("10.{}.255.254/16", CLIENTS.1);
        run(&["ip", "address", "add", &own, "dev", CLIENTS.0])?;
        Ok(Cables { spaces: Map::new() })
    }
}

impl Network for Cables {
    /// Makes a node's namespace, plugs its cables in, and writes its addresses and those of its
    /// peers into its configuration.
    fn connect(&mut self, node: &mut NodeProcess) -> anyhow::Result<()> {
        let id = node.id();
        let space = node.config().with_extension("net");
        File::create(&space)?;
        let entry = entry(&space)?;
        run(&["unshare", &entry, "true"])?;
        self.spaces.insert(id, space.clone());
        run(&["nsenter", &entry, "ip", "link", "set", "lo", "up"])?;
        for (switch, network) in [NODES, CLIENTS] {
            let plug = plug(switch, id);
            let name = space.to_str().context("a path in UTF-8")?;
            let far = ["type", "veth", "peer", "name", switch, "netns", name];
            run(&[&["ip", "link", "add", &plug][..], &far].concat())?;
            run(&["ip", "link", "set", &plug, "master", switch, "up"])?;
            let address = format!("{}/16", address(network, id));
            let own = ["nsenter", &entry, "ip"];
            run(&[&own[..], &["address", "add", &address, "dev", switch]].concat())?;
            run(&[&own[..], &["link", "set", switch, "up"]].concat())?;
        }
        let mut config = node.read_config()?;
        config.api_listen = format!("{}:{API_PORT}", address(CLIENTS.1, id));
        config.p2p_listen = format!("{}:{P2P_PORT}", address(NODES.1, id));
        config.allow_http = true;
        for peer in &mut config.peers {
            peer.address = format!("{}:{P2P_PORT}", address(NODES.1, NodeId(peer.node)));
        }
        setup::write_config(node.config(), &config)?;
        node.move_to(space, format!("http://{}", config.api_listen));
        Ok(())
    }

    /// Sets the state of a node's link to its peers. A cut link is down at the node's end, which
    /// the node notices. A silent link is detached from the bridge.
    fn set(&self, node: NodeId, flow: Flow) -> anyhow::Result<()> {
        let space = self.spaces.get(&node).context("a node with cables")?;
        let entry = entry(space)?;
        let switch = NODES.0;
        let plug = plug(NODES.0, node);
        let own = |state| run(&["nsenter", &entry, "ip", "link", "set", switch, state]);
        match flow {
            Flow::Cut => own("down"),
            Flow::Silent => run(&["ip", "link", "set", &plug, "nomaster"]),
            Flow::Open => {
                run(&["ip", "link", "set", &plug, "master", switch])?;
                own("up")
            }
        }
    }

    /// Takes a node's namespace away, and its cables with it.
    fn remove(&mut self, node: NodeId) {
        if let Some(space) = self.spaces.remove(&node) {
            // If this fails, the namespace is removed when this process exits.
            let _ = run(&["umount", &space.to_string_lossy()]);
            let _ = fs::remove_file(space);
        }
    }
}

impl Drop for Cables {
    fn drop(&mut self) {
        let nodes: Vec<NodeId> = self.spaces.keys().copied().collect();
        for node in nodes {
            self.remove(node);
        }
    }
}

/// A node's address on a switch.
fn address(network: u8, node: NodeId) -> String {
    let [.., high, low] = node.0.to_be_bytes();
    format!("10.{network}.{high}.{low}")
}

/// The switch's end of a node's cable.
fn plug(switch: &str, node: NodeId) -> String {
    format!("{switch}-{node}")
}

/// The argument that selects a namespace for `unshare` and `nsenter`.
fn entry(space: &std::path::Path) -> anyhow::Result<String> {
    Ok(format!(
        "--net={}",
        space.to_str().context("a path in UTF-8")?
    ))
}

fn run(words: &[&str]) -> anyhow::Result<()> {
    let output = Command::new(words[0]).args(&words[1..]).output();
    let output = output.with_context(|| format!("cannot start {}", words[0]))?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        bail!("{}: {}", words.join(" "), said.trim_end());
    }
    Ok(())
}
