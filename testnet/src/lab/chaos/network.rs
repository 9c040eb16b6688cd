//! The network between nodes: veth links if this program has its own network namespace, and
//! loopback relays otherwise.

use wattle_formats::registration::NodeId;

use super::cable::Cables;
use super::line::Lines;
use crate::harness::park::NodeProcess;
use crate::lab::chaos::flow::Flow;

/// The mechanism for injecting network faults.
pub(super) enum Network {
    Cables(Cables),
    Lines(Lines),
}

impl Network {
    pub(super) fn new(is_own: bool) -> anyhow::Result<Network> {
        Ok(if is_own {
            Network::Cables(Cables::new()?)
        } else {
            Network::Lines(Lines::new()?)
        })
    }

    /// Connects a node, by the peers of its configuration, before it starts for the first time.
    pub(super) fn connect(&mut self, node: &mut NodeProcess) -> anyhow::Result<()> {
        match self {
            Network::Cables(cables) => cables.connect(node),
            Network::Lines(lines) => lines.connect(node),
        }
    }

    /// Sets what passes between a node and all others. Clients reach it all the same.
    pub(super) fn set(&self, node: NodeId, flow: Flow) -> anyhow::Result<()> {
        match self {
            Network::Cables(cables) => cables.set(node, flow)?,
            Network::Lines(lines) => lines.set(node, flow),
        }
        Ok(())
    }

    /// Forgets a node whose process has ended for good.
    pub(super) fn remove(&mut self, node: NodeId) {
        match self {
            Network::Cables(cables) => cables.remove(node),
            Network::Lines(lines) => lines.remove(node),
        }
    }
}
