//! The one rule by which trust moves from a policy's nodes to a ledger's last voters.
//!
//! The log holds no handover: the registrar's event and one voter's header make a step, and the new
//! voters seal it. Whoever has the office's keys and an old copy can therefore continue that copy
//! with other voters. So verification never follows a change by itself, and the offer requires a
//! history that has the policy's nodes as voters and contains the policy's pin.

use wattle_formats::genesis;
use wattle_formats::hash::Hash;
use wattle_formats::log::{Note, Policy};
use wattle_formats::registration::NodeId;
use wattle_state::ledger::Ledger;

use super::history::{VoterHistory, VoterSet};
use super::{names_origin, with_witnesses, witnesses_of};
use crate::recovery::Recovered;

/// The offer to trust a ledger's last voters.
#[derive(Debug, Clone)]
pub struct Succession {
    /// The changes of voters that the policy does not cover yet.
    pub changes: Vec<VoterSet>,
    /// The restores among them, which need their own consent.
    pub restores: Vec<Recovered>,
    /// What became of the entries that the policy pins.
    pub pinned: PinnedEntries,
    /// The number of the last voters that the policy does not name.
    pub unnamed: usize,
    policy: Policy,
}

/// Whether a history contains a policy's pin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PinnedEntries {
    /// The policy has no pin.
    Unknown,
    /// The history starts with the pinned entries, of which there are this many.
    Kept(u64),
    /// The history lacks some of the pinned entries, of which there are this many.
    Lost(u64),
}

/// Why trust cannot move to a ledger's last voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Obstacle {
    /// A check other than those of the policy's signatures did not pass.
    Unverified,
    /// The policy belongs to another ledger.
    OtherLedger,
    /// The last voters have not sealed the checkpoint.
    Unsealed,
    /// The export is a cut, whose opening state only the unknown voters have signed.
    Cut,
    /// The policy accepts no checkpoint of this history, and its nodes never voted together there.
    NeverVoted,
    /// The history lacks the pin of this size, but it may have been exported before that.
    Older(u64),
    /// The history contradicts the pin of this size, and no restore explains that.
    RolledBack(u64),
}

impl PinnedEntries {
    /// Asks `contains` about the policy's pin, if it has one.
    pub fn of(policy: &Policy, contains: impl FnOnce(u64, Hash) -> bool) -> PinnedEntries {
        match policy.pin() {
            None => PinnedEntries::Unknown,
            Some((size, root)) if contains(size, root) => PinnedEntries::Kept(size),
            Some((size, _)) => PinnedEntries::Lost(size),
        }
    }
}

impl Succession {
    /// Decides on a `ledger` that has passed every check up to `note`, except for the signatures on
    /// that note. `vouched` is the size of its last checkpoint that the policy accepts.
    ///
    /// # Errors
    /// The [`Obstacle`].
    pub fn of(
        policy: &Policy,
        note: &Note,
        ledger: &Ledger,
        history: &VoterHistory,
        vouched: Option<u64>,
        pinned: PinnedEntries,
    ) -> Result<Succession, Obstacle> {
        let origin = ledger.genesis().origin();
        let voters = ledger.members().voters();
        let own = genesis::policy(ledger.genesis(), &voters);
        if !names_origin(policy, &origin) {
            return Err(Obstacle::OtherLedger);
        }
        if !own.evaluate(note).satisfied {
            return Err(Obstacle::Unsealed);
        }

        // Up to here, the holder of the policy has already accepted the voters.
        let kept = match pinned {
            PinnedEntries::Kept(size) => Some(size),
            _ => None,
        };
        let voted = first_vote(policy, ledger, history).map(|entry| entry + 1);
        let accepted = kept.max(voted);
        let covered = accepted.max(vouched);

        let records = ledger.state().registry.recovery().records();
        let all: Vec<Recovered> = records.filter_map(Recovered::of).collect();
        let mut restores = all.clone();
        restores.retain(|restore| {
            restore.size >= covered.unwrap_or(0) && !policy.restores().contains(&restore.id)
        });

        // A restore that precedes one of the policy's nodes cannot explain what they signed.
        let named = named_nodes(policy, ledger);
        let registered = ledger.members().registered();
        let rows = named.iter().filter_map(|node| registered.get(node));
        let newest = rows.map(|row| row.leaf).max().unwrap_or(0);
        let is_excused = restores.iter().any(|restore| restore.size > newest);
        let has_restore = |id: &Hash| all.iter().any(|restore| restore.id == *id);
        let predates_restore = policy.restores().last().is_some_and(|id| !has_restore(id));
        match pinned {
            _ if is_excused => {}
            PinnedEntries::Lost(size) if ledger.size() < size || predates_restore => {
                return Err(Obstacle::Older(size));
            }
            PinnedEntries::Lost(size) => return Err(Obstacle::RolledBack(size)),
            _ if covered.is_none() => return Err(Obstacle::NeverVoted),
            _ => {}
        }

        // An abandoned restore stays listed, so that it cannot excuse a return to its branch.
        let mut ids = policy.restores().to_vec();
        ids.retain(|id| !has_restore(id));
        ids.extend(all.iter().map(|restore| restore.id));
        let text = with_witnesses(&own.to_string(), &witnesses_of(policy, &origin));
        let next = text.and_then(|text| Policy::parse(&text));
        let next = next.map_err(|_| Obstacle::Unverified)?;

        let changes = history.sets().iter().skip(1);
        let changes = changes.filter(|set| set.entry >= accepted.unwrap_or(0));
        let unnamed = voters.iter().filter(|node| !named.contains(&node.id));
        Ok(Succession {
            changes: changes.cloned().collect(),
            restores,
            pinned,
            unnamed: unnamed.count(),
            policy: next.pinned(ledger.size(), ledger.root(), ids),
        })
    }

    /// The policy of the last voters, which pins the verified checkpoint. The ID of the last
    /// restore must be `accepted`, which also covers those before it.
    ///
    /// # Errors
    /// The restore that awaits consent.
    pub fn policy(&self, accepted: Option<Hash>) -> Result<&Policy, &Recovered> {
        match self.restores.last() {
            Some(restore) if accepted != Some(restore.id) => Err(restore),
            _ => Ok(&self.policy),
        }
    }
}

/// The entry from which all of a policy's nodes first voted at the same time.
pub(super) fn first_vote(policy: &Policy, ledger: &Ledger, history: &VoterHistory) -> Option<u64> {
    let named = named_nodes(policy, ledger);
    let has_all = !named.is_empty() && named.len() == policy.logs().len();
    history.first_together(&named).filter(|_| has_all)
}

/// The ledger's nodes whose log keys the policy trusts. Another history may reuse an ID.
fn named_nodes(policy: &Policy, ledger: &Ledger) -> Vec<NodeId> {
    let is_trusted = |key| policy.logs().iter().any(|log| log.key.key() == key);
    let nodes = ledger.members().records();
    let named = nodes.filter(|node| is_trusted(&node.log));
    named.map(|node| node.id).collect()
}
