//! Tracks faults over time, to log each once and to decide when to send an alert.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use wattle_client::api::{Fault, FaultCode};
use wattle_client::clock::wall_ms;
use wattle_client::is_host_and_port;
use wattle_formats::registration::NodeId;
use wattle_market::interval::Timestamp;
use wattle_reports::checks::fault::describe;

use super::{collect, of_park};
use crate::api::failure::Failure;
use crate::api::{Api, backup};
use crate::panics::{contain_future, lock};

const PERIOD: Duration = Duration::from_secs(2);
/// Nodes that merely start one after another are not logged as a fault.
const LOG_AFTER_OUTAGE: Duration = Duration::from_secs(10);
/// A node that merely restarts causes no alert.
const ALERT_AFTER_OUTAGE: Duration = Duration::from_secs(60);
/// Any other fault has reached every node by then, so that they agree on its onset.
const ALERT_AFTER_GOSSIP: Duration = Duration::from_secs(6);
/// Missing precautions cause no alert while a park is being set up.
const ALERT_AFTER_START_MS: u64 = 3_600_000;

/// The current faults by code and node.
#[derive(Default)]
pub(super) struct Onsets(Mutex<BTreeMap<(FaultCode, Option<NodeId>), Onset>>);

struct Onset {
    at: Instant,
    ledger_time: Timestamp,
    /// The consequences that the log has named, once it has the fault.
    logged: Option<Vec<FaultCode>>,
}

/// A fault that warrants an alert.
#[derive(Clone, PartialEq, Eq)]
pub(in crate::api) struct PersistentFault {
    /// Without its details, which a chat does not get, except for the addresses of a clone.
    pub(in crate::api) fault: Fault,
    /// The ledger time at which this node first listed it.
    pub(in crate::api) onset: Timestamp,
}

impl Api {
    /// Logs each fault and its end, for as long as the node runs.
    pub(crate) async fn monitor_faults(self) {
        loop {
            // The next round tries again.
            let _ = contain_future(self.update_faults()).await;
            tokio::time::sleep(PERIOD).await;
        }
    }

    async fn update_faults(&self) -> Result<(), Failure> {
        let faults = of_park(self).await?;
        let time = self.ask(|view| view.ledger().state().clock().time).await?;
        self.record_faults(&faults, time);
        Ok(())
    }

    fn record_faults(&self, faults: &[Fault], ledger_time: Timestamp) {
        let mut onsets = lock(&self.faults.onsets.0);
        onsets.retain(|(code, node), onset| {
            let remains = faults.iter().any(|it| (it.code, it.node) == (*code, *node));
            if !remains && onset.logged.is_some() {
                let node = node.map(tracing::field::display);
                tracing::info!(code = %code.name(), node, "fault cleared");
            }
            remains
        });
        for fault in faults {
            let onset = onsets.entry((fault.code, fault.node)).or_insert(Onset {
                at: Instant::now(),
                ledger_time,
                logged: None,
            });
            let is_due = !may_pass(fault.code) || onset.at.elapsed() >= LOG_AFTER_OUTAGE;
            let is_logged =
                |logged: &Vec<_>| fault.consequences.iter().all(|it| logged.contains(it));
            if is_due && !onset.logged.as_ref().is_some_and(is_logged) {
                onset
                    .logged
                    .get_or_insert_default()
                    .extend(&fault.consequences);
                self.log_fault(fault);
            }
        }
    }

    fn log_fault(&self, fault: &Fault) {
        let code = fault.code.name();
        let node = fault.node.map(tracing::field::display);
        let problem = describe(fault);
        let what = problem.what.as_str();
        let remedy = problem.mend.as_str();
        let is_peer = |id| fault.code == FaultCode::NodeUnreachable && fault.node == Some(id);
        let dials = self.network.unreached().into_iter();
        let last_dial = dials
            .filter(|(id, _)| is_peer(*id))
            .find_map(|(_, cause)| cause);
        let last_dial = last_dial.map(|cause| cause.advice());
        if fault.code.is_precaution() {
            tracing::info!(%code, node, what, remedy, "fault detected")
        } else {
            tracing::warn!(%code, node, what, remedy, last_dial, "fault detected")
        }
    }
}

/// The faults that have lasted long enough to interrupt someone.
pub(in crate::api) async fn worth_an_alert(api: &Api) -> Result<Vec<PersistentFault>, Failure> {
    let mut all = collect(api, backup::OVERDUE.as_secs()).await?;
    all.dedup_by_key(|it| (it.code, it.node));
    let onsets = lock(&api.faults.onsets.0);
    let uptime_ms = wall_ms().saturating_sub(api.started_ms);
    let lasting = all.into_iter().filter_map(|fault| {
        let onset = onsets.get(&(fault.code, fault.node))?;
        let is_due = match fault.code {
            // Each meter has an alert of its own, which allows for nights and late uploads.
            FaultCode::MetersSilent | FaultCode::MeterFailed | FaultCode::OffGrid => false,
            // After an outage, a running backup needs a moment to report again.
            FaultCode::BackupStopped if uptime_ms < ALERT_AFTER_OUTAGE.as_millis() as u64 => false,
            code if code.is_precaution() => uptime_ms > ALERT_AFTER_START_MS,
            code if may_pass(code) => onset.at.elapsed() > ALERT_AFTER_OUTAGE,
            _ => onset.at.elapsed() > ALERT_AFTER_GOSSIP,
        };
        let mut public = Fault::new(fault.code, fault.node);
        public.subject = fault.subject.filter(|it| {
            fault.code == FaultCode::NodeCloned && it.split(',').all(is_host_and_port)
        });
        is_due.then_some(PersistentFault {
            fault: public,
            onset: onset.ledger_time,
        })
    });
    Ok(lasting.collect())
}

/// Whether a restart or a busy moment can cause it, so that it often clears by itself.
fn may_pass(code: FaultCode) -> bool {
    matches!(
        code,
        FaultCode::NodeUnreachable
            | FaultCode::LinkDown
            | FaultCode::NoLeader
            | FaultCode::SealingStalled
            | FaultCode::CatchingUp
            | FaultCode::ClockStepped
            | FaultCode::ClockSkew
            | FaultCode::HistoryDamaged
            | FaultCode::IndexDamaged
            | FaultCode::WebhookFailing
            | FaultCode::ConnectionsFull
    )
}
