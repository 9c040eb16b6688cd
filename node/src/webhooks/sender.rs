//! The task that delivers one webhook's alerts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::oneshot;
use wattle_ordered::Map;
use wattle_reports::alerts::Alert;

use super::config::Format;
use super::limits::{BATCH_MAX, CHAT_SPACING, PAUSE_MAX, RETRY_MAX, RETRY_MIN};
use super::message::{Cause, Failure, Message};
use super::record::Record;
use super::{Scan, Webhook, Webhooks};
use crate::panics::contain;

/// Decides what to send next and when, from the results so far.
pub(super) struct Retry {
    batch: usize,
    /// This node's own delay. Other nodes may have a working route, and keep trying.
    pub(super) backoff: Duration,
    /// Alerts whose text was rejected, which must not block the others.
    deferred: Map<String, Instant>,
}

impl Retry {
    pub(super) fn new() -> Retry {
        Retry {
            batch: BATCH_MAX,
            backoff: Duration::ZERO,
            deferred: Map::new(),
        }
    }

    pub(super) fn select<'a>(&mut self, due: &[&'a Alert]) -> Vec<&'a Alert> {
        self.deferred.retain(|_, since| since.elapsed() < PAUSE_MAX);
        let ready = due
            .iter()
            .filter(|alert| !self.deferred.contains_key(&alert.id));
        ready.take(self.batch).copied().collect()
    }

    /// Takes in a result, and returns how long all nodes must pause.
    pub(super) fn after(
        &mut self,
        format: Format,
        sent: &[&Alert],
        failure: Option<Cause>,
    ) -> Duration {
        let spacing = if format == Format::Json {
            Duration::ZERO
        } else {
            CHAT_SPACING
        };
        let longer = (self.backoff * 2).clamp(RETRY_MIN, RETRY_MAX);
        match (failure, sent) {
            (None, _) => {
                (self.batch, self.backoff) = (BATCH_MAX.min(self.batch * 2), Duration::ZERO)
            }
            (Some(Cause::Content), [alert]) => {
                self.deferred.insert(alert.id.clone(), Instant::now());
                self.backoff = longer;
            }
            (Some(Cause::Content), _) => self.batch = sent.len() / 2,
            (Some(Cause::RateLimit(_) | Cause::Other), _) => self.backoff = longer,
        }
        match failure {
            Some(Cause::RateLimit(pause)) => pause.max(spacing),
            _ => spacing,
        }
    }
}

pub(super) async fn run(all: Arc<Webhooks>, webhook: Arc<Webhook>) {
    let name = webhook.name.as_str();
    let mut scans = all.scan.subscribe();
    let mut retry = Retry::new();
    // The first lease is taken even with nothing to send, to learn when the webhook was configured.
    let mut is_synced = false;
    let mut next_attempt = Instant::now();
    loop {
        let scan = scans.borrow_and_update().clone();
        let mut is_idle = true;
        if let Some(scan) = scan {
            let mut alerts = due(&all, &webhook, &scan).await;
            let is_ready = next_attempt <= Instant::now() && !retry.select(&alerts).is_empty();
            let is_stopping = all.is_stopping.read().await;
            if *is_stopping {
                return;
            }
            let must_sync = !is_synced && scan.participants.is_some();
            if (is_ready || must_sync) && all.leases.acquire(name, &scan.voters).await {
                if must_sync {
                    is_synced = true;
                    check_tenants(&webhook, &scan);
                }
                let pause = deliver(&all, &webhook, &scan, &mut retry).await;
                all.leases.release(name, pause).await;
                next_attempt = Instant::now() + retry.backoff;
                alerts = due(&all, &webhook, &scan).await;
            }
            all.pending
                .with_label_values(&[name])
                .set(alerts.len() as i64);
            all.set_failing(name, !alerts.is_empty() && !retry.backoff.is_zero());
            is_idle = is_synced && alerts.is_empty();
        }
        if is_idle && scans.changed().await.is_err() {
            return;
        }
        // Nodes that asked for the lease at the same moment must not collide again.
        let jitter = Duration::from_millis(100 + getrandom::u64().unwrap_or(0) % 400);
        let backoff = next_attempt.saturating_duration_since(Instant::now());
        tokio::time::sleep(jitter + backoff.min(CHAT_SPACING)).await;
    }
}

async fn due<'a>(all: &Webhooks, webhook: &Webhook, scan: &'a Scan) -> Vec<&'a Alert> {
    let slot = all.leases.slot(&webhook.name).await;
    let selected = scan.alerts.iter().filter(|alert| webhook.selects(alert));
    selected
        .filter(|alert| {
            let onset = scan.onsets.get(alert.subject());
            slot.record.is_due(alert, scan.time)
                || onset.is_some_and(|onset| slot.record.was_sent_before(alert, *onset))
        })
        .collect()
}

/// Posts one message if any alert is still due, and returns the pause after it.
async fn deliver(
    all: &Webhooks,
    webhook: &Arc<Webhook>,
    scan: &Scan,
    retry: &mut Retry,
) -> Duration {
    let mut alerts = retry.select(&due(all, webhook, scan).await);
    if alerts.is_empty() {
        return Duration::ZERO;
    }
    let name = webhook.name.as_str();
    let failure = match contain(|| Message::fill(webhook, &all.origin, &mut alerts)) {
        Ok(message) => post(message, Arc::clone(webhook)).await.err(),
        // Like a text that the chat rejects, the alert is then singled out and deferred.
        Err(bug) => Some(Failure {
            cause: Cause::Content,
            reason: bug.to_string(),
        }),
    };
    let result = match &failure {
        None => {
            all.leases
                .slot(name)
                .await
                .merge(Record::delivered(&alerts, scan.time));
            tracing::info!(webhook = name, alerts = alerts.len(), "alerts delivered");
            "delivered"
        }
        Some(Failure { reason, .. }) => {
            let first = &alerts[0].id;
            tracing::warn!(
                webhook = name,
                first,
                reason,
                "cannot deliver alerts; will retry"
            );
            "failed"
        }
    };
    all.requests.with_label_values(&[name, result]).inc();
    retry.after(
        webhook.format,
        &alerts,
        failure.map(|failure| failure.cause),
    )
}

/// Posts on a new thread, because unresponsive endpoints could exhaust the runtime's pool.
async fn post(message: Message, webhook: Arc<Webhook>) -> Result<(), Failure> {
    let (sender, result) = oneshot::channel();
    let thread = std::thread::Builder::new().name("webhook".to_owned());
    // If the thread does not start or panics, the sender is dropped.
    let _ = thread.spawn(move || contain(|| sender.send(message.post(&webhook))));
    result
        .await
        .unwrap_or_else(|_| Err(Failure::other("the delivery thread failed")))
}

fn check_tenants(webhook: &Webhook, scan: &Scan) {
    for tenant in webhook.tenants.iter().flatten() {
        if !scan
            .participants
            .iter()
            .flatten()
            .any(|it| tenant.matches_participant(it.id, &it.name))
        {
            tracing::warn!(
                webhook = webhook.name,
                ?tenant,
                "a webhook names an unknown tenant; see wattle park list participants"
            );
        }
    }
}
