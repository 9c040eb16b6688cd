//! The connection to the park's nodes.

use wattle_client::{Client, ClientError, Trust};
use wattle_formats::hash::Hash;

/// The park's nodes, as a gateway reaches them.
#[derive(Debug, Clone)]
pub(crate) struct Nodes {
    /// Their addresses; the first one that answers is asked.
    pub urls: Vec<String>,
    /// The trust settings for their TLS certificates.
    pub trust: Trust,
    /// The park.
    pub park: Hash,
}

impl Nodes {
    /// A client for the given nodes.
    pub(crate) fn client(&self, urls: &[String]) -> Result<Client, ClientError> {
        let client = Client::new(urls)?.with_trust(self.trust.clone());
        Ok(client.on_stale(|url, age_ms| {
            tracing::warn!(
                url,
                age_ms,
                "using a node that is out of sync with the park"
            );
        }))
    }
}
