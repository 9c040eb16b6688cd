//! Decisions that only a person can make: which history to follow, and whom to trust.

use super::transaction::Transaction;
use crate::Error;
use crate::status::Condition;
use crate::store::Store;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_formats::hash::Hash;
use wattle_market::interval::Timestamp;

/// One side of a split view, a new policy or a restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    /// The history's root, the policy's SHA-256 or the restore's ID.
    pub id: Hash,
    /// The signed checkpoint to follow.
    pub checkpoint: String,
    /// Its size.
    pub size: u64,
    /// The sources that offered it.
    pub sources: Vec<String>,
    /// The policy to trust from now on, if it changes.
    pub policy: Option<String>,
    /// Whether the verified entries remain valid. Otherwise, the park is replayed from entry 0.
    pub keeps_verified: bool,
    /// Sizes and roots that contradict it. Sources that have them are ignored afterwards.
    pub excludes: Vec<(u64, Hash)>,
}

/// The record of a decision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    /// When it was made.
    pub time: Timestamp,
    /// Why.
    pub reason: String,
    /// What had been found.
    pub conditions: Vec<Condition>,
    /// What was accepted.
    pub accepted: Choice,
}

/// Accepts a pending choice. The next sync acts on it.
///
/// # Errors
/// [`Error::Input`] if the park has no pending choice with this ID, or the store's errors.
pub fn resolve(
    store: &Store,
    park: &str,
    id: Hash,
    reason: &str,
    time: Timestamp,
) -> Result<Decision, Error> {
    let mut transaction = Transaction::begin(store, park)?;
    let manifest = &mut transaction.manifest;
    let Some(accepted) = manifest.pending.drain(..).find(|choice| choice.id == id) else {
        return Err(Error::Input(tr!(
            "park {0} has no pending decision with this ID; list the IDs: wattle region status \
             --roster FILE --store LOCATION",
            park
        )));
    };
    if !accepted.keeps_verified {
        manifest.rewind();
        manifest.head = None;
        manifest
            .abandoned
            .push(std::mem::take(&mut manifest.segments));
    }
    // New voters alone do not release the park from what it signed before.
    if manifest
        .conditions
        .iter()
        .any(|it| matches!(it, Condition::Fork | Condition::Restored { .. }))
    {
        manifest.unverified.clear();
    }
    manifest.unverified.push(accepted.checkpoint.clone());
    manifest.policies.extend(accepted.policy.clone());
    manifest.sources.clear();
    let conditions = std::mem::replace(&mut manifest.conditions, vec![Condition::NotSynced]);
    let decision = Decision {
        time,
        reason: reason.to_owned(),
        conditions,
        accepted,
    };
    manifest.decisions.push(decision.clone());
    transaction.commit().map(|()| decision)
}
