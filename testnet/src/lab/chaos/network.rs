//! The network between nodes: veth links if this program has its own network namespace, and
//! loopback relays otherwise.

use wattle_formats::registration::NodeId;

use crate::harness::park::NodeProcess;

/// The mechanism for injecting network faults.
pub(super) trait Network {
    /// Connects a node, by the peers of its configuration, before it starts for the first time.
    fn connect(&mut self, node: &mut NodeProcess) -> anyhow::Result<()>;

    /// Sets what passes between a node and all others. Clients reach it all the same.
    fn set(&self, node: NodeId, flow: Flow) -> anyhow::Result<()>;

    /// Forgets a node whose process has ended for good.
    fn remove(&mut self, node: NodeId);
}

/// What passes between a node and the others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Flow {
    Open,
    /// Traffic is dropped or delayed without any error.
    Silent,
    /// Sending fails immediately.
    Cut,
}
