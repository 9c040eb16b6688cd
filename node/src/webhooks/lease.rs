//! Lets one node at a time post to a webhook, and keeps the delivery records on all nodes.
//!
//! A node needs responses from a majority of the voters, and no objection. Any two majorities share
//! a node, which knows the previous holder's deliveries. Leases are independent of Raft leadership,
//! because the leader may have no route to the webhook.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::task::block_in_place;
use wattle_formats::registration::NodeId;
use wattle_ordered::Map;

use super::config::is_name;
use super::limits::{CONNECT_TIME, LEASE_TIME, PAUSE_MAX, WEBHOOKS_MAX};
use super::record::Record;
use crate::folder;
use crate::network::{Call, Outbound};

pub(super) struct Leases {
    own: NodeId,
    started: Instant,
    folder: PathBuf,
    network: Outbound,
    slots: Mutex<Map<String, Arc<Mutex<Slot>>>>,
}

/// This node's knowledge of one webhook.
pub(super) struct Slot {
    pub(super) record: Record,
    path: PathBuf,
    holder: Option<(NodeId, Instant)>,
    /// The service's rate limit applies to all nodes together.
    paused_until: Instant,
}

#[derive(Serialize, Deserialize)]
struct Request {
    webhook: String,
    step: Step,
    record: Record,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Step {
    Acquire,
    Release { pause: Duration },
}

#[derive(Serialize, Deserialize)]
struct Response {
    is_granted: bool,
    pause: Duration,
    record: Record,
}

impl Leases {
    pub(super) fn start(own: NodeId, folder: PathBuf, network: Outbound) -> Arc<Leases> {
        let leases = Arc::new(Leases {
            own,
            started: Instant::now(),
            folder,
            network,
            slots: Mutex::default(),
        });
        let server = Arc::clone(&leases);
        tokio::spawn(async move {
            while let Some(call) = server.network.calls.next().await {
                if let Some(response) = server.respond(&call).await {
                    server.network.calls.respond(call, response);
                }
            }
        });
        leases
    }

    pub(super) async fn slot(&self, webhook: &str) -> OwnedMutexGuard<Slot> {
        let open = || {
            Arc::new(Mutex::new(Slot::open(
                self.folder.join(format!("{webhook}.json")),
            )))
        };
        let slot = Arc::clone(
            self.slots
                .lock()
                .await
                .entry(webhook.into())
                .or_insert_with(open),
        );
        slot.lock_owned().await
    }

    /// Whether this node may post now. If so, it must release the lease afterwards.
    pub(super) async fn acquire(&self, webhook: &str, voters: &[NodeId]) -> bool {
        if !self.apply(&mut *self.slot(webhook).await, self.own, Step::Acquire) {
            return false;
        }
        let mut responses = self.broadcast(webhook, Step::Acquire).await;
        responses.insert(self.own, true);
        let reached = voters
            .iter()
            .filter(|voter| responses.contains_key(voter))
            .count();
        // After an upgrade, the only record may be on a node that has not connected yet.
        let is_starting = self.started.elapsed() < CONNECT_TIME;
        let needed = if is_starting {
            voters.len()
        } else {
            voters.len() / 2 + 1
        };
        let is_granted = reached >= needed && responses.values().all(|granted| *granted);
        if !is_granted {
            self.release(webhook, Duration::ZERO).await;
        }
        is_granted
    }

    /// Shares the record, and keeps all nodes from posting during `pause`.
    pub(super) async fn release(&self, webhook: &str, pause: Duration) {
        let step = Step::Release { pause };
        self.broadcast(webhook, step).await;
        self.apply(&mut *self.slot(webhook).await, self.own, step);
    }

    /// Returns the peers that responded, and whether they agree.
    async fn broadcast(&self, webhook: &str, step: Step) -> Map<NodeId, bool> {
        let record = self.slot(webhook).await.record.clone();
        let request = Request {
            webhook: webhook.to_owned(),
            step,
            record,
        };
        let request = serde_json::to_vec(&request).expect("a record has only text keys");
        let responses = self
            .network
            .calls
            .broadcast(self.network.connected(), &request)
            .await;
        let mut slot = self.slot(webhook).await;
        let votes = responses.into_iter().filter_map(|(peer, bytes)| {
            let response: Response = serde_json::from_slice(&bytes).ok()?;
            slot.merge(response.record);
            slot.pause(response.pause);
            Some((peer, response.is_granted))
        });
        votes.collect()
    }

    async fn respond(&self, call: &Call) -> Option<Vec<u8>> {
        let Request {
            webhook,
            step,
            record,
        } = serde_json::from_slice(&call.bytes).ok()?;
        let slots = self.slots.lock().await;
        if !is_name(&webhook) || slots.len() >= WEBHOOKS_MAX && !slots.contains_key(&webhook) {
            return None;
        }
        drop(slots);
        let mut slot = self.slot(&webhook).await;
        slot.merge(record);
        let response = Response {
            is_granted: self.apply(&mut slot, call.from, step),
            pause: slot.paused_until.saturating_duration_since(Instant::now()),
            record: slot.record.clone(),
        };
        serde_json::to_vec(&response).ok()
    }

    fn apply(&self, slot: &mut Slot, node: NodeId, step: Step) -> bool {
        slot.holder.take_if(|(holder, since)| {
            let is_gone =
                since.elapsed() > LEASE_TIME || !self.network.connected().contains(holder);
            *holder == node || *holder != self.own && is_gone
        });
        match step {
            Step::Acquire if slot.holder.is_some() || Instant::now() < slot.paused_until => {
                return false;
            }
            Step::Acquire => slot.holder = Some((node, Instant::now())),
            Step::Release { pause } => slot.pause(pause),
        }
        true
    }
}

impl Slot {
    fn open(path: PathBuf) -> Slot {
        let read = || match folder::read_if_there(&path)? {
            Some(bytes) => anyhow::Ok(serde_json::from_slice(&bytes)?),
            None => Ok(Record::default()),
        };
        let record = block_in_place(read).unwrap_or_else(|error| {
            let path = path.display();
            tracing::warn!(%path, %error, "ignoring a damaged delivery record");
            Record::default()
        });
        Slot {
            record,
            path,
            holder: None,
            paused_until: Instant::now(),
        }
    }

    /// Adds to the record, and stores it if it has changed.
    pub(super) fn merge(&mut self, other: Record) {
        let before = self.record.clone();
        self.record.merge(other);
        let store = || folder::write_durably(&self.path, &serde_json::to_vec(&self.record)?);
        if self.record != before
            && let Err(error) = block_in_place(store)
        {
            let path = self.path.display();
            tracing::error!(%path, %error, "cannot store a delivery record; check the disk");
        }
    }

    fn pause(&mut self, pause: Duration) {
        self.paused_until = self.paused_until.max(Instant::now() + pause.min(PAUSE_MAX));
    }
}
