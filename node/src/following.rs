//! Records checkpoints of the logs that the park follows.
//!
//! One thread fetches the checkpoint from each configured address, proves from its tiles that it
//! extends the recorded one, and submits it under the node's own key ([`crate::recorder`]). It
//! never blocks the rest of the node.

use crate::config::RemoteEndpoint;
use crate::recorder::{RecordError, Recorder};
use anyhow::Context as _;
use std::sync::Arc;
use std::time::Duration;
use wattle_client::follow::{FollowError, PollOutcome, poll};
use wattle_client::{Client, ClientError};

/// The polling interval.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The delay after a failure.
const PAUSE: Duration = Duration::from_secs(30);
/// A log's checkpoint is recorded at most once in this much park time, whichever node did it.
const RECORD_PERIOD_MS: u64 = 3_600_000;

/// Why nothing was recorded.
#[derive(Debug, thiserror::Error)]
enum PollError {
    #[error("cannot reach this node's own API")]
    Own(#[from] ClientError),
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Record(#[from] RecordError),
}

/// Starts the thread that polls the followed logs, if there are any. It ends with the process.
///
/// # Errors
/// If the thread cannot be started.
pub(crate) fn start(places: &[RemoteEndpoint], recorder: Arc<Recorder>) -> anyhow::Result<()> {
    if places.is_empty() {
        return Ok(());
    }
    let places = places.to_vec();
    let own = recorder.client()?;
    std::thread::Builder::new()
        .name("following".to_owned())
        .spawn(move || run(&recorder, &own, &places))
        .context("cannot start the thread that follows other ledgers")?;
    Ok(())
}

/// A followed node, with its log's origin once that is known.
struct FollowedNode {
    client: Client,
    url: String,
    origin: Option<String>,
}

fn run(recorder: &Recorder, own: &Client, places: &[RemoteEndpoint]) {
    let followed = |endpoint: &RemoteEndpoint| {
        let client = Client::new(std::slice::from_ref(&endpoint.url)).ok()?;
        Some(FollowedNode {
            client: client.with_trust(endpoint.trust.clone()),
            url: endpoint.url.clone(),
            origin: None,
        })
    };
    let mut followed: Vec<FollowedNode> = places.iter().filter_map(followed).collect();
    loop {
        let mut pause = POLL_INTERVAL;
        for one in &mut followed {
            if let Err(error) = one.poll(recorder, own) {
                let error = anyhow::Error::from(error);
                tracing::warn!(
                    url = one.url,
                    "cannot record a followed ledger's checkpoint: {error:#}"
                );
                pause = PAUSE;
            }
        }
        std::thread::sleep(pause);
    }
}

impl FollowedNode {
    fn poll(&mut self, recorder: &Recorder, own: &Client) -> Result<(), PollError> {
        let logs = own.logs()?.logs;
        if let Some(origin) = &self.origin {
            let latest = logs.iter().find(|log| log.origin == *origin);
            let latest = latest.and_then(|log| log.latest.as_ref());
            let now = own.status()?.park_time_ms;
            let due =
                |at: wattle_market::interval::Timestamp| at.plus_millis(RECORD_PERIOD_MS) <= now;
            if latest.is_some_and(|latest| !due(latest.recorded_at_ms)) {
                return Ok(());
            }
        }
        match poll(&self.client, &logs)? {
            PollOutcome::NothingNew { origin, .. } => self.origin = Some(origin),
            PollOutcome::Checkpoint {
                origin,
                size,
                contradicts,
                action,
            } => {
                if contradicts {
                    tracing::error!(
                        origin,
                        size,
                        "a followed ledger signed conflicting \
                         checkpoints"
                    );
                }
                recorder.record(action)?;
                tracing::info!(origin, size, "recorded a followed ledger's checkpoint");
                self.origin = Some(origin);
            }
        }
        Ok(())
    }
}
