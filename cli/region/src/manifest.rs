//! A park's manifest: its only mutable object, which names all the others.

mod decision;
pub(crate) mod transaction;

pub use decision::{Choice, Decision, resolve};

use crate::Error;
use crate::status::{Condition, SourceReport, Status};
use crate::store::Store;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use wattle_formats::hash::{Hash, sha256};
use wattle_market::interval::{DeliveryInterval, Timestamp};

/// The version of the store's layout.
const FORMAT: u32 = 1;

/// Everything that the regulator knows about a park.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Manifest {
    /// The version of the store's layout.
    pub format: u32,
    /// Increases with every replacement.
    pub revision: u64,
    /// The ledger's origin.
    pub origin: String,
    /// The number of verified entries, which the state and the parts describe.
    pub size: u64,
    /// Their root.
    pub root: Option<Hash>,
    /// The last signed checkpoint that was fully verified. Its size differs from `size` only while
    /// a park is catching up.
    pub head: Option<String>,
    /// Signed checkpoints that were seen but not verified yet. The park is held to them too.
    pub unverified: Vec<String>,
    /// The regulator's clock at the last sync.
    pub checked_at: Timestamp,
    /// What the last sync found. The first one determines the status.
    pub conditions: Vec<Condition>,
    /// What each source offered at the last sync.
    pub sources: Vec<SourceReport>,
    /// The park's progress after the verified entries.
    pub health: Option<Health>,
    /// The restores in the verified entries by ID: their size, and when they were first seen.
    pub restores: BTreeMap<Hash, (u64, Timestamp)>,
    /// The hash of the roster's policy at the last sync.
    pub pinned: Option<Hash>,
    /// The policies that were pinned or approved. The last one is active.
    pub policies: Vec<String>,
    /// The signed genesis in hexadecimal, for TLS and evidence.
    pub genesis: Option<String>,
    /// The alternatives that await a person's decision.
    pub pending: Vec<Choice>,
    /// Past decisions.
    pub decisions: Vec<Decision>,
    /// The step size in bytes, if it was reduced after a job hit a limit.
    pub step_bytes: Option<u64>,
    /// The ledger's snapshot.
    pub state: Option<Object>,
    /// The collector's state.
    pub collector: Option<Object>,
    /// The collector's results, by name.
    pub parts: BTreeMap<String, Object>,
    /// Keys of replaced parts, kept until the next sync for a publication that is reading them.
    pub retired: Vec<String>,
    /// The verified entries, in order.
    pub segments: Vec<Segment>,
    /// The segments of histories that the regulator stopped following, oldest history first.
    pub abandoned: Vec<Vec<Segment>>,
    /// Evidence, which is never deleted.
    pub evidence: Vec<Object>,
}

/// What a status needs from the state, so that a sync without new entries does not load it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    /// Park time of the last verified batch.
    pub time: Timestamp,
    /// The park's time zone.
    pub utc_offset_minutes: i16,
    /// The first interval that is not settled.
    pub next_settlement: DeliveryInterval,
    /// When the oldest open month must close.
    pub close_due: Option<Timestamp>,
    /// The estimated share of the last settled day's point-intervals.
    pub estimated_percent: u64,
}

/// A range of verified entries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    /// The first entry.
    pub from: u64,
    /// The entry after the last one.
    pub to: u64,
    /// The root of the first `to` entries.
    pub root: Hash,
    /// The entries, as a packed increment.
    pub archive: Object,
}

/// An immutable object.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    /// Its key in the store.
    pub key: String,
    /// Its length.
    pub bytes: u64,
    /// Its hash.
    pub sha256: Hash,
}

impl Manifest {
    /// Reads a park's manifest, if it was ever synced.
    ///
    /// # Errors
    /// [`Error::Access`] or [`Error::Manifest`].
    pub fn load(store: &Store, id: &str) -> Result<Option<Manifest>, Error> {
        store
            .get(&key(id))?
            .map(|bytes| Manifest::parse(&bytes, id))
            .transpose()
    }

    /// The status at the last sync.
    pub fn status(&self) -> Status {
        self.conditions
            .first()
            .map_or(Status::Verified, Condition::status)
    }

    pub(crate) fn unsynced() -> Manifest {
        Manifest {
            format: FORMAT,
            conditions: vec![Condition::NotSynced],
            ..Manifest::default()
        }
    }

    /// Replaces the conditions, except for those that a park cannot clear by going offline.
    pub(crate) fn report(&mut self, found: Vec<Condition>) {
        let is_pending = !self.pending.is_empty();
        self.conditions.retain(|condition| match condition {
            Condition::Fork | Condition::Rejected { .. } => true,
            Condition::NewVoters | Condition::Restored { .. } => is_pending,
            _ => false,
        });
        for condition in found {
            if !self.conditions.contains(&condition) {
                self.conditions.push(condition);
            }
        }
        // A restore that awaits approval explains the new voters, so it is reported first.
        self.conditions
            .sort_by_key(|condition| match condition.status() {
                Status::Recovered if is_pending => (Status::PolicyChange, 0),
                status => (status, 1),
            });
    }

    /// Forgets the results of replay, but keeps the archives and checkpoints.
    pub(crate) fn rewind(&mut self) {
        (self.size, self.root, self.health) = (0, None, None);
        (self.state, self.collector) = (None, None);
        let parts = std::mem::take(&mut self.parts);
        self.retired
            .extend(parts.into_values().map(|part| part.key));
    }

    fn parse(bytes: &[u8], id: &str) -> Result<Manifest, Error> {
        let manifest = serde_json::from_slice::<Manifest>(bytes).ok();
        manifest
            .filter(|it| it.format == FORMAT)
            .ok_or_else(|| Error::Manifest(key(id)))
    }
}

impl Object {
    /// Reads the object and checks its hash.
    ///
    /// # Errors
    /// [`Error::Access`] or [`Error::Damaged`].
    pub fn read(&self, store: &Store) -> Result<Vec<u8>, Error> {
        let bytes = store
            .get(&self.key)?
            .filter(|bytes| sha256(&[bytes]) == self.sha256);
        bytes.ok_or_else(|| Error::Damaged(self.key.clone()))
    }
}

fn key(id: &str) -> String {
    format!("parks/{id}/manifest.json")
}
