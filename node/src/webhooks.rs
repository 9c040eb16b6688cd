//! Delivers alerts to the webhooks that the operator has configured.
//!
//! There is no queue to lose: each node derives the alerts from its ledger, and subtracts a
//! `record` of those that were delivered. Before each `message`, the `sender` obtains a `lease`
//! from a majority of the nodes, which exchanges the records as well. A node without a majority
//! still posts faults, because a repeated message is better than none.

mod config;
mod lease;
pub(crate) mod limits;
mod message;
mod record;
mod sender;
#[cfg(test)]
mod tests;

pub use config::Webhook;
pub(crate) use config::load;

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use anyhow::ensure;
use prometheus::{IntCounterVec, IntGaugeVec, Opts};
use tokio::sync::{RwLock, watch};
use wattle_formats::registration::{NodeId, Participant};
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;
use wattle_reports::alerts::Alert;

use crate::config::Config;
use crate::network::Outbound;
use crate::panics::lock;
use lease::Leases;
use message::{Message, Origin};
use record::Record;

/// A node's part in delivering alerts. A node without webhooks still grants leases.
pub struct Webhooks {
    origin: Origin,
    names: Vec<String>,
    leases: Arc<Leases>,
    /// `None` while the node is out of sync with the park, and has no fault to report.
    scan: watch::Sender<Option<Arc<Scan>>>,
    /// Read-locked during each delivery.
    is_stopping: RwLock<bool>,
    /// Since when this node has been unable to deliver to each webhook.
    failing: Mutex<Map<String, Instant>>,
    pub(crate) pending: IntGaugeVec,
    pub(crate) requests: IntCounterVec,
}

/// The park's alerts at one ledger position.
pub(crate) struct Scan {
    pub(crate) time: Timestamp,
    /// The nodes of which a majority must grant the lease.
    pub(crate) voters: Vec<NodeId>,
    /// `None` in a scan that has only faults.
    pub(crate) participants: Option<Vec<Participant>>,
    /// The ledger time at which each fault began, by its alert's subject.
    pub(crate) onsets: Map<String, Timestamp>,
    pub(crate) alerts: Vec<Alert>,
}

impl Webhooks {
    /// Starts one task for each webhook, so that none can delay another.
    pub(crate) fn start(config: &Config, network: Outbound) -> anyhow::Result<Arc<Webhooks>> {
        let pending = Opts::new(
            "wattle_webhook_pending_alerts",
            "Alerts that await delivery, by webhook.",
        );
        let requests = Opts::new(
            "wattle_webhook_requests_total",
            "Messages that this node posted, by webhook and result (delivered or failed).",
        );
        let webhooks = Arc::new(Webhooks {
            origin: Origin::of(config),
            names: config.webhooks.iter().map(|it| it.name.clone()).collect(),
            leases: Leases::start(config.record.id, config.data_dir.join("webhooks"), network),
            scan: watch::Sender::new(None),
            is_stopping: RwLock::new(false),
            failing: Mutex::default(),
            pending: IntGaugeVec::new(pending, &["webhook"])?,
            requests: IntCounterVec::new(requests, &["webhook", "result"])?,
        });
        for webhook in &config.webhooks {
            tokio::spawn(sender::run(Arc::clone(&webhooks), Arc::clone(webhook)));
        }
        Ok(webhooks)
    }

    /// Records that new webhooks receive the bills and corrections from this ledger size on.
    pub(crate) async fn begin_at(&self, entries: u64) {
        for name in &self.names {
            self.leases
                .slot(name)
                .await
                .merge(Record::starting_at(entries));
        }
    }

    pub(crate) fn publish(&self, scan: Option<Arc<Scan>>) {
        self.scan.send_replace(scan);
    }

    /// The webhooks to which alerts have been undeliverable for a while.
    pub(crate) fn failing(&self) -> Vec<String> {
        let failing = lock(&self.failing);
        let lasting = failing
            .iter()
            .filter(|(_, since)| since.elapsed() > limits::FAULT_AFTER);
        lasting.map(|(name, _)| name.clone()).collect()
    }

    fn set_failing(&self, name: &str, is_failing: bool) {
        let mut failing = lock(&self.failing);
        if is_failing {
            failing.entry(name.to_owned()).or_insert_with(Instant::now);
        } else {
            failing.remove(name);
        }
    }

    /// Waits until the messages in flight are recorded, so that a restart does not repeat them.
    pub(crate) async fn stop(&self) {
        *self.is_stopping.write().await = true;
    }
}

/// Posts a test message to the named webhook, and prints the result.
pub(crate) fn send_test(config: &Path, name: &str) -> anyhow::Result<()> {
    let config = Config::load(config)?;
    ensure!(
        !config.webhooks.is_empty(),
        "no webhooks are configured; see docs/guides/operator/alerts.md"
    );
    let Some(webhook) = config.webhooks.iter().find(|it| it.name == name) else {
        let names: Vec<&str> = config.webhooks.iter().map(|it| it.name.as_str()).collect();
        anyhow::bail!("unknown webhook {name:?}; use one of: {}", names.join(", "));
    };
    let message = Message::test(webhook, &Origin::of(&config), config.record.id);
    message
        .post(webhook)
        .map_err(|failure| anyhow::anyhow!("{name}: {}", failure.reason))?;
    println!("Test message delivered to {name}.");
    Ok(())
}
