//! The settings of a node that commands need when they run in its data directory.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use serde::Deserialize;
use tr::tr;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

pub(crate) const CONFIG_FILE: &str = "node.toml";

#[derive(Debug, Deserialize)]
pub(crate) struct NodeConfig {
    pub(crate) node: u64,
    pub(crate) api_listen: SocketAddr,
    pub(crate) passphrase_file: Option<PathBuf>,
    pub(crate) tls: Option<toml::Table>,
}

impl NodeConfig {
    pub(crate) fn read(data_dir: &Path) -> Result<NodeConfig, Failure> {
        let path = data_dir.join(CONFIG_FILE);
        toml::from_str(&folder::read_lossy(&path)?).map_err(|error| {
            Failure::usage(
                tr!(
                    "invalid node configuration {0}: {error}",
                    path.display(),
                    error
                ),
                tr!("specify the node's data directory with --data-dir"),
            )
        })
    }

    /// The TLS certificate's path, relative to the data directory.
    pub(crate) fn certificate(&self) -> Option<&str> {
        self.tls.as_ref()?.get("certificate")?.as_str()
    }

    /// The API's address on the node's own machine.
    pub(crate) fn local_url(&self, data_dir: &Path) -> String {
        let mut address = self.api_listen;
        if address.ip().is_unspecified() {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        match self.certificate() {
            Some(file) if data_dir.join(file).exists() => format!("https://{address}"),
            _ => format!("http://{address}"),
        }
    }
}
