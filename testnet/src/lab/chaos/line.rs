//! Relayed links between nodes, each of which can be cut or go silent.
//!
//! A node reaches its peers through loopback relays, one for each pair and dialing direction. A cut
//! link closes its connections. A silent one holds back traffic, like a firewall or a broken
//! switch.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::watch;
use tokio::task::AbortHandle;
use wattle_formats::registration::NodeId;
use wattle_node::setup;

use super::network::{Flow, Network};
use crate::harness::park::NodeProcess;

/// All lines of a park.
pub(super) struct Lines {
    lines: Vec<Line>,
    /// Runs the relays, which stop on drop.
    runtime: Runtime,
}

struct Line {
    ends: [NodeId; 2],
    flow: watch::Sender<Flow>,
    relay: AbortHandle,
}

impl Lines {
    pub(super) fn new() -> anyhow::Result<Lines> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()?;
        let lines = Vec::new();
        Ok(Lines { lines, runtime })
    }
}

impl Network for Lines {
    /// Puts a relay between a node and each peer of its configuration, before it starts.
    fn connect(&mut self, node: &mut NodeProcess) -> anyhow::Result<()> {
        let mut config = node.read_config()?;
        for peer in &mut config.peers {
            let target: SocketAddr = peer.address.parse().context("a peer's address")?;
            let (flow, flows) = watch::channel(Flow::Open);
            let listen = TcpListener::bind(("127.0.0.1", 0));
            let listener = self.runtime.block_on(listen)?;
            peer.address = listener.local_addr()?.to_string();
            let relay = self.runtime.spawn(relay(listener, target, flows));
            self.lines.push(Line {
                ends: [node.id(), NodeId(peer.node)],
                flow,
                relay: relay.abort_handle(),
            });
        }
        Ok(setup::write_config(node.config(), &config)?)
    }

    /// Sets all lines of a node, dialled from either end.
    fn set(&self, node: NodeId, flow: Flow) -> anyhow::Result<()> {
        for line in self.lines.iter().filter(|line| line.ends.contains(&node)) {
            line.flow.send_replace(flow);
        }
        Ok(())
    }

    /// Removes the links of a node that has left permanently.
    fn remove(&mut self, node: NodeId) {
        self.lines.retain(|line| {
            let stays = !line.ends.contains(&node);
            if !stays {
                line.relay.abort();
            }
            stays
        });
    }
}

async fn relay(listener: TcpListener, target: SocketAddr, flows: watch::Receiver<Flow>) {
    while let Ok((near, _)) = listener.accept().await {
        if *flows.borrow() == Flow::Cut {
            continue;
        }
        let flows = flows.clone();
        tokio::spawn(async move {
            let Ok(far) = TcpStream::connect(target).await else {
                return;
            };
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let (near_in, near_out) = near.into_split();
            let (far_in, far_out) = far.into_split();
            let flows = Arc::new(flows);
            // Either end closes both.
            tokio::select! {
                () = carry(near_in, far_out, (*flows).clone()) => {}
                () = carry(far_in, near_out, (*flows).clone()) => {}
            }
        });
    }
}

async fn carry(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, mut flows: watch::Receiver<Flow>) {
    let mut bytes = vec![0; 16 * 1024];
    loop {
        let length = tokio::select! {
            length = from.read(&mut bytes) => length.unwrap_or(0),
            _ = flows.wait_for(|flow| *flow == Flow::Cut) => 0,
        };
        if length == 0 {
            return;
        }
        let flow = flows.wait_for(|flow| *flow != Flow::Silent).await;
        let may_pass = flow.is_ok_and(|flow| *flow == Flow::Open);
        if !may_pass || to.write_all(&bytes[..length]).await.is_err() {
            return;
        }
    }
}
