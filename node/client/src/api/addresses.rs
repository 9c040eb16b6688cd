//! Where the members of a park can be reached.

use serde::{Deserialize, Serialize};
use wattle_formats::registration::NodeId;

/// `GET /v1/addresses`. An address is only a hint: keys and certificates identify the nodes.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Addresses {
    /// Every node that has not been removed.
    pub nodes: Vec<NodeAddress>,
    /// The members that have not announced their edition to the responding node since they last
    /// connected.
    pub unheard: Vec<NodeId>,
}

/// The hosts and ports of one node.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAddress {
    /// The node ID.
    pub node: NodeId,
    /// Its HTTPS API; null if that is unknown or has no certificate.
    pub api: Option<String>,
    /// Where it listens for other nodes; null if that is unknown.
    pub p2p: Option<String>,
}

impl NodeAddress {
    /// A node's addresses, as far as they are known.
    pub fn new(node: NodeId, api: Option<String>, p2p: Option<String>) -> NodeAddress {
        NodeAddress { node, api, p2p }
    }
}
