//! Sets up a node that is not in the genesis, as its operator would
//! (docs/guides/operator/cluster.md, "Add a node").

use std::path::PathBuf;

use anyhow::Context;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_node::config::RawConfig;
use wattle_node::process::ParkDirectory;

use super::{NodeProcess, Park, create_node};

impl Park {
    /// Creates a node's keys and configuration, with `others` as peers. It can start once the
    /// registrar's signed registration is at [`Park::registration`].
    pub(crate) fn newcomer(
        &self,
        id: NodeId,
        others: &[&NodeProcess],
    ) -> anyhow::Result<(NodeProcess, NodeRecord)> {
        let members = others.iter().map(|node| node.read_config());
        let members: Vec<RawConfig> = members.collect::<Result<_, _>>()?;
        let program = others.first().context("a node joins others")?.program();

        let (mut config, record) = ParkDirectory(&self.folder).newcomer(id.0, &members)?;
        config.registration = Some(self.registration(id));
        // The others may have been moved to network namespaces, but this node is on loopback.
        config.allow_http = false;
        Ok((create_node(&self.folder, program, config)?, record))
    }

    /// The path of a new node's registration.
    pub(crate) fn registration(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("registration-{id}"))
    }
}
