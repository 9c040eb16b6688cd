//! `node.json`, the node's public record for `park init` and `node register`.

use std::path::Path;

use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_client::api::RegisteredNode;

use crate::shared::files::folder;
use crate::shared::machines::authority::request::Request;
use crate::shared::terminal::failure::Failure;

/// A node's public record and certificate request.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct NodeFile {
    /// Id, building and keys.
    #[serde(flatten)]
    pub(crate) node: RegisteredNode,
    /// The request for its API's certificate. Files from older versions have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) certificate_request: Option<String>,
}

impl NodeFile {
    /// Reads the file.
    pub(crate) fn read(path: &Path) -> Result<NodeFile, Failure> {
        NodeFile::parse(path, &folder::read_text(path)?)
    }

    /// Parses `text`. The path is used only in the error message.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<NodeFile, Failure> {
        serde_json::from_str(text).map_err(|error| {
            Failure::usage(
                tr!("invalid node file {0}: {error}", path.display(), error),
                tr!("use the node.json created by `wattle node init`"),
            )
        })
    }

    /// The certificate request, if there is one. Fails if it names another node.
    pub(crate) fn request(&self) -> Result<Option<Request>, Failure> {
        let request = self.certificate_request.as_deref().map(Request::parse);
        let Some(request) = request.transpose()? else {
            return Ok(None);
        };
        if request.node() == self.node.id {
            return Ok(Some(request));
        }
        Err(Failure::usage(
            tr!(
                "the file of node {} requests a certificate for node {}",
                self.node.id,
                request.node()
            ),
            tr!("copy node.json from the node's host again"),
        ))
    }
}
