//! Sets up a node that is not in the genesis, as its operator would
//! (docs/guides/operator/cluster.md, "Add a node").

use std::path::PathBuf;

use anyhow::Context;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;
use wattle_node::config::RawConfig;
use wattle_node::setup;

use super::{NodeProcess, Park, connect, node_config};

impl Park {
    /// Creates a node's keys and configuration, with `others` as peers. It can start once the
    /// registrar's signed registration is at [`Park::registration`].
    pub(crate) fn newcomer(
        &self,
        id: NodeId,
        others: &[&NodeProcess],
    ) -> anyhow::Result<(NodeProcess, NodeRecord)> {
        let data = self.folder.join(format!("node-{id}"));
        let building = BuildingId(u16::try_from(id.0)?);
        let record = setup::create_node_keys(&data, id, building, None)?;
        let members = others.iter().map(|node| node.read_config());
        let members: Vec<RawConfig> = members.collect::<Result<_, _>>()?;
        let program = others.first().context("a node joins others")?.program();
        let mut config = node_config(&self.folder, id, data, members[0].clock)?;
        config.registration = Some(self.registration(id));
        Ok((connect(&self.folder, program, config, &members)?, record))
    }

    /// The path of a new node's registration.
    pub(crate) fn registration(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("registration-{id}"))
    }
}
