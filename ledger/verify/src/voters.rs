//! Reports voter changes since the trust policy was written.
//!
//! The policy decides the result, because it is independent of the export. If the voters have
//! changed, the report also shows the log's current quorum, and the latest checkpoint of this log
//! in the export that the policy still accepts.

use serde::Serialize;
use std::fmt::Write as _;
use wattle_formats::export::{CHECKPOINT_BYTES_MAX, Source, tile_bytes};
use wattle_formats::genesis::{self, Genesis};
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::policy::{PARK_GROUP, Policy, PolicyError};
use wattle_formats::log::proof;
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::nodes::{MemberChange, seal_quorum};
use wattle_formats::registration::NodeId;
use wattle_state::registry::members::Members;

use crate::walk::PassResult;

/// The maximum number of membership steps to list. Earlier ones are only counted.
const STEPS_LISTED_MAX: usize = 64;
/// The maximum number of older checkpoints to try, newest first.
const OLDER_MAX: usize = 4_096;
/// Where an export keeps older checkpoints, each under its size.
const OLDER_FOLDER: &str = "checkpoints/";

/// The membership steps read so far.
#[derive(Debug, Default)]
pub(crate) struct Steps {
    pub(crate) count: u64,
    last: Vec<VoterStep>,
}

impl Steps {
    pub(crate) fn push(&mut self, entry: u64, change: MemberChange) {
        self.count += 1;
        if self.last.len() == STEPS_LISTED_MAX {
            self.last.remove(0);
        }
        self.last.push(VoterStep { entry, change });
    }
}

/// A step of the membership in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct VoterStep {
    /// Its leaf.
    pub entry: u64,
    /// The node and its new status.
    pub change: MemberChange,
}

/// The voter changes in an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct VoterReport {
    /// Steps of the membership in the entries that were read.
    pub steps: u64,
    /// The latest of them, in order.
    pub latest: Vec<VoterStep>,
    /// The index of the entry that established the current voters.
    pub since: u64,
    /// The voters at the checkpoint, according to the log.
    pub voters: Vec<NodeId>,
    /// How many of them a seal needs.
    pub quorum: usize,
    /// Which of them have cosigned the checkpoint.
    pub cosigned: Vec<NodeId>,
    /// Whether the cosigners form a quorum, and a voter also signed with its log key.
    pub is_sealed: bool,
    /// The size up to which the policy's quorum vouches for this log: the checkpoint's or that of
    /// an older one in the export.
    pub vouched: Option<u64>,
    /// Whether the policy's nodes are among those of a log that was replayed from the genesis which
    /// the policy names. A node that joined later has no checkpoint that they signed.
    pub is_rooted: bool,
    /// A policy that trusts the current voters, to be pinned after reviewing the changes.
    pub policy: String,
}

impl VoterReport {
    /// Whether the current voters sealed the export, and descend from the policy's.
    pub fn follows_policy(&self) -> bool {
        self.is_sealed && (self.vouched.is_some() || self.is_rooted)
    }
}

/// The witnesses that a policy trusts, other than the park's own nodes.
pub fn witnesses_of(policy: &Policy, origin: &str) -> Vec<VerifierKey> {
    let of_park = format!("{origin}/node/");
    let keys = policy.witnesses().iter().map(|witness| &witness.key);
    let foreign = keys.filter(|key| !key.name().starts_with(&of_park));
    foreign.cloned().collect()
}

/// Extends a park's policy to also require one of these witnesses.
///
/// # Errors
/// If the result is no valid policy, for example because a key is repeated.
pub fn with_witnesses(text: &str, witnesses: &[VerifierKey]) -> Result<String, PolicyError> {
    let park = text.strip_suffix(&format!("quorum {PARK_GROUP}\n"));
    let (Some(park), false) = (park, witnesses.is_empty()) else {
        return Ok(text.to_owned());
    };
    let mut text = park.to_owned();
    let mut names = String::new();
    for (place, key) in witnesses.iter().enumerate() {
        let _ = writeln!(text, "witness witness-{} {key}", place + 1);
        let _ = write!(names, " witness-{}", place + 1);
    }
    let _ = write!(
        text,
        "group witnesses any{names}\ngroup witnessed all {PARK_GROUP} witnesses\nquorum witnessed\n"
    );
    Policy::parse(&text).map(|_| text)
}

/// Evaluates the checkpoint against the current voters. Returns `None` if they never changed.
pub(crate) fn report(
    source: &dyn Source,
    note: &Note,
    checkpoint: &Checkpoint,
    policy: &Policy,
    is_satisfied: bool,
    is_from_genesis: bool,
    pass: &PassResult,
) -> Option<VoterReport> {
    let ledger = pass.ledger.as_ref()?;
    let genesis = ledger.genesis();
    let members = ledger.members();
    let steps = &pass.steps;

    // The entries that were read may start after the last change.
    if steps.count == 0 && members.membership().since == 0 {
        return None;
    }
    let voters = members.voters();
    let own = genesis::policy(genesis, &voters);
    let verdict = own.evaluate(note);
    let has_cosigned = |id: &NodeId| verdict.cosigned.contains_key(&genesis.cosigner_name(*id));
    let ids: Vec<NodeId> = voters.iter().map(|record| record.id).collect();
    let vouched = if is_satisfied {
        Some(checkpoint.size())
    } else {
        older(source, checkpoint, policy)
    };
    Some(VoterReport {
        steps: steps.count,
        latest: steps.last.clone(),
        since: members.membership().since,
        quorum: seal_quorum(ids.len()),
        cosigned: ids.iter().copied().filter(has_cosigned).collect(),
        voters: ids,
        is_sealed: verdict.satisfied,
        vouched,
        is_rooted: is_from_genesis && names_only(policy, genesis, members),
        policy: own.to_string(),
    })
}

/// Whether all of a policy's log keys belong to this park's nodes. Their names contain the hash of
/// the genesis.
fn names_only(policy: &Policy, genesis: &Genesis, members: &Members) -> bool {
    let is_own = |key: &VerifierKey| {
        let mut nodes = members.records();
        nodes.any(|node| {
            let own = genesis::policy(genesis, std::slice::from_ref(node));
            own.logs().iter().any(|log| log.key == *key)
        })
    };
    !policy.logs().is_empty() && policy.logs().iter().all(|log| is_own(&log.key))
}

/// The size of the latest older checkpoint of this log that the policy accepts.
fn older(source: &dyn Source, checkpoint: &Checkpoint, policy: &Policy) -> Option<u64> {
    let paths = source.list().ok()?;
    let size_of = |path: &String| path.strip_prefix(OLDER_FOLDER)?.parse::<u64>().ok();
    let mut sizes: Vec<u64> = paths.iter().filter_map(size_of).collect();
    sizes.retain(|size| *size < checkpoint.size());
    sizes.sort_unstable_by(|a, b| b.cmp(a));
    sizes.truncate(OLDER_MAX);
    let mut sizes = sizes.into_iter();
    sizes.find(|size| trusted_checkpoint_at(source, checkpoint, policy, *size).is_some())
}

/// The sizes of the export's older checkpoints that cover `entry`, in ascending order.
pub(crate) fn sizes_after(source: &dyn Source, entry: u64) -> Vec<u64> {
    let paths = source.list().unwrap_or_default();
    let size_of = |path: &String| path.strip_prefix(OLDER_FOLDER)?.parse::<u64>().ok();
    let mut sizes: Vec<u64> = paths.iter().filter_map(size_of).collect();
    sizes.retain(|size| *size > entry);
    sizes.sort_unstable();
    sizes
}

/// The older checkpoint of `size` entries, if it belongs to this log and the policy accepts it.
pub(crate) fn trusted_checkpoint_at(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    policy: &Policy,
    size: u64,
) -> Option<(Note, Checkpoint)> {
    let path = format!("{OLDER_FOLDER}{size}");
    let bytes = source.read(&path, CHECKPOINT_BYTES_MAX).ok()??;
    let note = Note::parse(&bytes).ok()?;
    let older = Checkpoint::parse(note.text()).ok()?;
    let is_same = older.size() == size && older.origin() == checkpoint.origin();
    if !is_same || !policy.evaluate(&note).satisfied {
        return None;
    }
    let mut hashes = TileHashes::new(checkpoint.size(), |path| {
        tile_bytes(source, *path).map(|(_, bytes)| bytes)
    });
    let root = proof::root(&mut hashes, size).ok()?;
    (root == *older.root()).then_some((note, older))
}

/// Whether a path is that of an older checkpoint of a log of this size.
pub(crate) fn is_older_checkpoint(path: &str, size: u64) -> bool {
    let older = path.strip_prefix(OLDER_FOLDER);
    older.is_some_and(|text| {
        text.parse::<u64>()
            .is_ok_and(|older| older <= size && older.to_string() == text)
    })
}
