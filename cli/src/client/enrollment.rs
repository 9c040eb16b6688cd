//! How a machine joins a park with a token, without any file being carried by hand.
//!
//! The office's computer listens for a short time, under a TLS certificate that it makes for the
//! occasion. A token holds its address, that certificate's hash and a secret for one machine. The
//! machine sends its public record, and receives nothing until the registrar has typed the
//! fingerprint that the machine shows. Private keys never leave either computer.

mod channel;
pub(crate) mod office;
mod token;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_formats::hash::sha256;

pub(crate) use channel::Channel;
pub(crate) use token::Token;

use crate::client::node_file::NodeFile;

/// What a machine says about itself.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Application {
    pub(crate) secret: String,
    pub(crate) record: NodeFile,
    /// Its host and port for clients.
    pub(crate) api: String,
    /// Its host and port for other nodes.
    pub(crate) p2p: String,
}

impl Application {
    /// Covers the keys, the certificate request and the addresses, as in `3f2a-09c1-77be`.
    pub(crate) fn fingerprint(&self) -> String {
        let json = serde_json::to_vec(self).expect("an application is plain JSON");
        let digits = sha256(&[b"wattle/join/v0\n", &json]).to_string();
        format!("{}-{}-{}", &digits[..4], &digits[4..8], &digits[8..12])
    }
}

/// The office's answer.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Answer {
    UnknownToken,
    UsedToken,
    NotConfirmed,
    Admitted {
        /// The park's files for the node's directory, in hexadecimal.
        files: BTreeMap<String, String>,
        /// The other nodes' hosts and ports.
        peers: Vec<(u64, String)>,
    },
}
