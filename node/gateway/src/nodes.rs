//! The connection to the park's nodes.

use wattle_client::{Client, ClientError, Trust};
use wattle_formats::hash::Hash;

/// The park's nodes, as a gateway reaches them.
#[derive(Debug, Clone)]
pub struct Nodes {
    /// Their addresses; the first one that answers is asked.
    pub urls: Vec<String>,
    /// Whom it takes for one of them over TLS.
    pub trust: Trust,
    /// The park.
    pub park: Hash,
}

impl Nodes {
    /// A client of some of them, or of all.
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
