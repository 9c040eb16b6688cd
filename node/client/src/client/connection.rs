//! One connection pool per node, whose TLS roots are brought up to date before it is used.

use super::{Client, agent};
use crate::api::TrustUpdate;
use crate::trust::{Trust, describe_tls_error};
use std::time::{Duration, Instant};
use ureq::Agent;

/// How often a long-running client asks a node for changes to the roots.
const REFRESH: Duration = Duration::from_secs(300);
/// Enough for a thousand key changes; a longer update is ignored.
const UPDATE_BYTES_MAX: u64 = 1024 * 1024;

impl Client {
    /// Sends a request to the node at `url`.
    pub(super) fn send<T>(
        &self,
        url: &str,
        request: impl Fn(&Agent) -> Result<T, ureq::Error>,
    ) -> Result<T, ureq::Error> {
        let cached = self.agents.borrow().get(url).cloned();
        if let Some((agent, _)) = cached.filter(|(_, since)| since.elapsed() < REFRESH) {
            match request(&agent) {
                // The node may have a certificate from a new registrar key.
                Err(error) if describe_tls_error(&error).is_some() => {}
                result => return result,
            }
        }
        let agent = self.connect(url)?;
        self.agents
            .borrow_mut()
            .insert(url.to_owned(), (agent.clone(), Instant::now()));
        request(&agent)
    }

    fn connect(&self, url: &str) -> Result<Agent, ureq::Error> {
        let agent = self.agent(url, &self.trust);
        if !self.trust.follows_park() || !url.starts_with("https:") {
            return Ok(agent);
        }
        let update = match self.fetch_update(url, &agent) {
            Err(error) if describe_tls_error(&error).is_some() => {
                Some(self.bootstrap(url).ok_or(error)?)
            }
            result => result?,
        };
        if update.is_some_and(|update| self.trust.learn(url, &update)) {
            Ok(self.agent(url, &self.trust))
        } else {
            Ok(agent)
        }
    }

    /// Fetches the trust update of a node whose root is not known yet. Its signatures prove the
    /// root, and fetching it again under that root proves that nothing was removed in transit.
    fn bootstrap(&self, url: &str) -> Option<TrustUpdate> {
        let claimed = self
            .fetch_update(url, &self.agent(url, &Trust::unverified()))
            .ok()??;
        let trust = self.trust.with_unverified_update(url, &claimed)?;
        self.fetch_update(url, &self.agent(url, &trust)).ok()?
    }

    /// Fetches a node's trust update. Returns `None` if the server, such as a mirror, has none.
    fn fetch_update(&self, url: &str, agent: &Agent) -> Result<Option<TrustUpdate>, ureq::Error> {
        let request = agent.get(format!("{url}/v1/trust")).config();
        let response = request.timeout_global(Some(self.timeout)).build().call()?;
        let body = response
            .into_body()
            .into_with_config()
            .limit(UPDATE_BYTES_MAX)
            .read_to_vec();
        match body {
            Err(ureq::Error::BodyExceedsLimit(_)) => Ok(None),
            body => Ok(serde_json::from_slice(&body?).ok()),
        }
    }

    fn agent(&self, url: &str, trust: &Trust) -> Agent {
        let config = agent(url, trust, self.proxy.as_ref());
        config
            .timeout_connect(Some(Duration::from_secs(3)))
            .build()
            .new_agent()
    }
}
