//! How a machine joins a park with a token, without any file being carried by hand.
//!
//! The office's computer listens for a short time, under a TLS certificate that it makes for the
//! occasion. A token holds its address, that certificate's hash and a secret for one machine. The
//! machine sends its public record, and receives nothing until the registrar has typed the
//! fingerprint that the machine shows. Private keys never leave either computer.
//!
//! Both sides save their progress, so repeating either command continues where it stopped.

mod channel;
pub(crate) mod office;
pub(crate) mod retired;
mod server;
mod session;
mod token;
pub(crate) mod transfer;

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use wattle_client::api::{GatewayMeter, NodeAddress};
use wattle_formats::hash::{Hash, sha256};

pub(crate) use channel::Channel;
pub(crate) use token::Token;

use crate::shared::machines::node_file::NodeFile;

/// A machine's request to join.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Application {
    pub(crate) secret: String,
    pub(crate) record: NodeFile,
    /// Its host and port for clients.
    pub(crate) api: String,
    /// Its host and port for other nodes.
    pub(crate) p2p: String,
    /// The meters of its gateway.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) meters: Vec<GatewayMeter>,
    /// Whether its keys have served a node. The fingerprint leaves this out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_run: bool,
    /// The address from which it connects, if it wants to hear that the office sees another. The
    /// fingerprint leaves this out too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) source: Option<IpAddr>,
    /// Whether it has a node that is not running, so that a node that answers under its ID must be
    /// another machine's. The fingerprint leaves this out too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_stopped: bool,
}

impl Application {
    fn digest(&self) -> Hash {
        let json = serde_json::to_vec(&Application {
            has_run: false,
            source: None,
            is_stopped: false,
            ..self.clone()
        })
        .expect("an application is plain JSON");
        sha256(&[b"wattle/join/v0\n", &json])
    }

    /// Covers the keys, the certificate request, the addresses and the meters, as in
    /// `3f2a-09c1-77be`.
    pub(crate) fn fingerprint(&self) -> String {
        let digits = self.digest().to_string();
        format!("{}-{}-{}", &digits[..4], &digits[4..8], &digits[8..12])
    }

    /// Where clients and peers reach the node.
    pub(crate) fn address(&self) -> NodeAddress {
        NodeAddress::new(
            self.record.node.id,
            Some(self.api.clone()),
            Some(self.p2p.clone()),
        )
    }
}

/// The office's answer.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    UnknownToken,
    UsedToken,
    NotConfirmed,
    /// Another machine of this session has this host and port.
    AddressInUse(String),
    /// The machine's node was removed, is being replaced by a restore, or is another park's.
    Retired,
    /// The machine's keys are registered under this ID.
    RegisteredAs(u64),
    /// The member with the machine's keys answers at this other host and port.
    RunsElsewhere(String),
    /// The office sees this address instead of the machine's `source`.
    SeenAt(IpAddr),
    Admitted {
        /// The park's files for the node's directory, in hexadecimal.
        files: BTreeMap<String, String>,
        /// The other nodes' hosts and ports.
        peers: Vec<(u64, String)>,
        /// Whether the backup to restore follows.
        #[serde(default)]
        has_backup: bool,
    },
}

/// What an admitted machine sends.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Report {
    /// Sizes and roots of the ledger that it has set aside. The office then compares that.
    Retired(Vec<(u64, Hash)>),
    Installed(Receipt),
}

/// A machine's confirmation that it has stored its files.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Receipt {
    /// Whether it starts its node by itself.
    pub(crate) has_service: bool,
}
