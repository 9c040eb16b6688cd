//! Signs and submits the node's own events, with the key that the registrar has added for it.
//!
//! Events go through the node's own API, like any other author's. Each stays in an outbox on disk
//! until it has an outcome, and they are sent one at a time across all threads.

use crate::config::Config;
use crate::panics::lock;
use anyhow::Context as _;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;
use wattle_client::sender::SendError;
use wattle_client::{Client, ClientError, Outbox, Sender, Trust};
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::rejection::Rejection;

/// How long to wait for an outcome. After that, the event is resent before the next one.
const OUTCOME_WAIT: Duration = Duration::from_secs(15);

/// The node as an author.
pub(crate) struct Recorder {
    url: String,
    /// One event at a time.
    submitter: Mutex<Submitter>,
    park: Hash,
    key: SigningKey,
}

/// The client and outbox used for submissions.
struct Submitter {
    own: Client,
    outbox: Outbox,
}

/// Why nothing was recorded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RecordError {
    #[error("this node's own API is unreachable, or its event_key is not registered")]
    Own(#[from] ClientError),
    #[error("the event is still pending and will be resent")]
    Unsent(#[from] SendError),
    #[error("rejected by the ledger: {sentence}")]
    Refused {
        /// The rejection, or `None` if this version does not know its code.
        rule: Option<Rejection>,
        sentence: String,
    },
}

impl Recorder {
    /// Returns `None` if the configuration has no `event_key`.
    ///
    /// # Errors
    /// If the outbox cannot be opened.
    pub(crate) fn open(config: &Config, api: SocketAddr) -> anyhow::Result<Option<Recorder>> {
        let Some(key) = config.event_key.clone() else {
            return Ok(None);
        };
        let url = own_url(api, config.tls.is_some());
        Ok(Some(Recorder {
            submitter: Mutex::new(Submitter {
                own: client_of(&url)?,
                outbox: outbox(config.data_dir.join("events"))?,
            }),
            url,
            park: config.genesis.park(),
            key,
        }))
    }

    /// A client of the node itself.
    ///
    /// # Errors
    /// If the node's address is invalid, which `open` has already ruled out.
    pub(crate) fn client(&self) -> anyhow::Result<Client> {
        client_of(&self.url)
    }

    /// Signs an action and waits until it is recorded.
    ///
    /// # Errors
    /// [`RecordError`].
    pub(crate) fn record(&self, action: Action) -> Result<(), RecordError> {
        // The outbox is consistent between calls, even if another thread panicked.
        let submitter = lock(&self.submitter);
        let Submitter { own, outbox } = &*submitter;
        let sender = Sender::new(own, outbox, self.park).with_patience(OUTCOME_WAIT);
        // Earlier events must have an outcome before a new one is signed.
        sender.send_waiting(&self.key)?;
        let now = own.status()?.park_time_ms;
        let sent = sender.submit(&self.key, action, now)?;
        match sent.outcome.first_refusal() {
            None => Ok(()),
            Some((_, item)) => Err(RecordError::Refused {
                rule: Rejection::from_code(item.code),
                sentence: item.sentence.clone(),
            }),
        }
    }
}

fn client_of(url: &str) -> anyhow::Result<Client> {
    let client = Client::new(&[url.to_owned()]).context("this node's own address")?;
    // This process holds the port, and its certificate may be for other names.
    Ok(client.with_trust(Trust::unverified()))
}

fn outbox(folder: PathBuf) -> anyhow::Result<Outbox> {
    Outbox::open(&folder).with_context(|| format!("cannot access {}", folder.display()))
}

/// The API's address as this machine reaches it.
fn own_url(api: SocketAddr, has_tls: bool) -> String {
    let ip = match api.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => IpAddr::V4(Ipv4Addr::LOCALHOST),
        IpAddr::V6(ip) if ip.is_unspecified() => IpAddr::V6(Ipv6Addr::LOCALHOST),
        ip => ip,
    };
    let scheme = if has_tls { "https" } else { "http" };
    format!("{scheme}://{}", SocketAddr::new(ip, api.port()))
}
