//! Changes of voters since the trust policy was written.
//!
//! A checkpoint needs the policy's quorum, which is independent of the export, and the ledger's
//! own (`seal`). Trust moves to later voters only on request, by the rule of [`Succession`].

mod history;
mod older;
pub(crate) mod pin;
pub(crate) mod seal;
mod succession;

pub use history::{VoterHistory, VoterSet};
pub use seal::SealDoubt;
pub use succession::{Obstacle, PinnedEntries, Succession};

use serde::Serialize;
use std::fmt::Write as _;
use wattle_formats::export::{CHECKPOINT_BYTES_MAX, Source};
use wattle_formats::genesis;
use wattle_formats::hash::Hash;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::note::{Note, VerifierKey};
use wattle_formats::log::policy::{PARK_GROUP, Policy, PolicyError, PolicyVerdict};
use wattle_formats::nodes::{MemberChange, seal_quorum};
use wattle_formats::registration::NodeId;

use crate::claim::{Claim, Findings, Report, Status};
use crate::reason::{Reason, reason};
use crate::start::{Prefix, prefix};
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
    pub(crate) history: VoterHistory,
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
pub struct VoterStep {
    /// Its leaf.
    pub entry: u64,
    /// The node and its new status.
    pub change: MemberChange,
}

/// The voter changes in an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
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
    /// Whether the policy's nodes once voted together in the entries that were read. A node that
    /// joined later has no checkpoint that they signed.
    pub is_rooted: bool,
    /// The policy of the current voters. Only a [`Succession`] says whether it deserves trust.
    pub policy: String,
}

impl Report {
    /// The offer to trust the export's last voters.
    ///
    /// # Errors
    /// Why there is none.
    pub fn succession(&self) -> Result<&Succession, Obstacle> {
        match &self.succession {
            Some(found) if self.discarded.is_none() => found.as_ref().map_err(|obstacle| *obstacle),
            _ => Err(Obstacle::Unverified),
        }
    }

    /// What the signatures leave open, if no check failed.
    pub fn seal_doubt(&self) -> Option<SealDoubt> {
        let mut statuses = self.claims.iter().map(|finding| finding.status);
        let has_failed = statuses.any(|status| status == Status::Failed);
        self.doubt
            .filter(|_| !has_failed && self.unlinked.is_none())
    }
}

/// Whether a policy trusts any log key of this ledger.
fn names_origin(policy: &Policy, origin: &str) -> bool {
    policy.logs().iter().any(|log| log.key.name() == origin)
}

/// Whether a note has what a policy requires of the park's nodes, even if it lacks a witness.
pub fn accepts_nodes(policy: &Policy, origin: &str, verdict: &PolicyVerdict) -> bool {
    let witnesses = witnesses_of(policy, origin);
    let is_witness = |name: &str| {
        let mut named = policy.witnesses().iter();
        named.any(|witness| witness.name == name && witnesses.contains(&witness.key))
    };
    !verdict.log_signatures.is_empty()
        && policy.is_quorum(|name| verdict.cosigned.contains_key(name) || is_witness(name))
}

/// The witnesses that a policy trusts, other than the park's own nodes.
pub(crate) fn witnesses_of(policy: &Policy, origin: &str) -> Vec<VerifierKey> {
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

/// An export's checkpoint, and what the policy makes of its signatures.
pub(crate) struct SignedCheckpoint<'a> {
    pub(crate) source: &'a dyn Source,
    pub(crate) note: &'a Note,
    pub(crate) checkpoint: &'a Checkpoint,
    pub(crate) policy: &'a Policy,
    pub(crate) verdict: &'a PolicyVerdict,
}

impl SignedCheckpoint<'_> {
    /// Evaluates the checkpoint against the current voters. Returns `None` if they never changed.
    pub(crate) fn report(&self, pass: &PassResult) -> Option<VoterReport> {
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
        let verdict = own.evaluate(self.note);
        let has_cosigned = |id: &NodeId| verdict.cosigned.contains_key(&genesis.cosigner_name(*id));
        let ids: Vec<NodeId> = voters.iter().map(|record| record.id).collect();
        let vouched = if self.verdict.satisfied {
            Some(self.checkpoint.size())
        } else {
            older(self.source, self.checkpoint, self.policy)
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
            is_rooted: succession::first_vote(self.policy, ledger, &steps.history).is_some(),
            policy: own.to_string(),
        })
    }

    /// Decides whether trust may move, after all other checks. A rollback to before the policy's
    /// pin fails the history check, whoever has signed it.
    pub(crate) fn succession(
        &self,
        pass: &PassResult,
        voters: Option<&VoterReport>,
        findings: &mut Findings,
    ) -> Result<Succession, Obstacle> {
        let has_other_voters = findings.doubt == Some(SealDoubt::OtherVoters);
        let ledger = match &pass.ledger {
            None if has_other_voters => return Err(Obstacle::Cut),
            Some(ledger) if findings.has_sound_entries() && self.verdict.bad.is_empty() => ledger,
            _ => return Err(Obstacle::Unverified),
        };

        // The entries before the first one read were verified earlier, or the policy vouches for
        // them.
        let pinned = PinnedEntries::of(self.policy, |size, root| {
            size <= findings.from || is_prefix(self.source, self.checkpoint, size, &root)
        });
        let is_satisfied = self.verdict.satisfied.then_some(self.checkpoint.size());
        let vouched = voters.map_or(is_satisfied, |voters| voters.vouched);
        let history = &pass.steps.history;
        let found = Succession::of(self.policy, self.note, ledger, history, vouched, pinned);

        match (&found, voters) {
            (Err(Obstacle::RolledBack(size)), _) => pin::fail(*size, findings),
            (_, Some(voters)) => findings.add(Claim::Quorum, change_note(voters)),
            _ => {}
        }
        found
    }
}

/// The text added to a failed quorum check when the voters have changed.
fn change_note(voters: &VoterReport) -> Reason {
    let vouched = match voters.vouched {
        Some(size) => reason!(
            "the trust policy's quorum signed the first {0} entries",
            size
        ),
        None => "no earlier checkpoint in the export meets the trust policy's quorum".into(),
    };
    let mut text = reason!(
        "; the voting nodes have since changed: {0} of the ledger's {1} current voters signed \
         ({2} required), and ",
        voters.cosigned.len(),
        voters.voters.len(),
        voters.quorum
    );
    text.append(vouched);
    text
}

/// Whether the checkpoint's tree starts with this one. Only a proof shows that, because a partial
/// verification does not check every tile.
fn is_prefix(source: &dyn Source, checkpoint: &Checkpoint, size: u64, root: &Hash) -> bool {
    matches!(prefix(source, size, root, checkpoint), Prefix::Proven)
}

/// The size of the latest older checkpoint of this log that the policy accepts.
fn older(source: &dyn Source, checkpoint: &Checkpoint, policy: &Policy) -> Option<u64> {
    let sizes = sizes_after(source, 0).into_iter().rev();
    let mut sizes = sizes
        .filter(|size| *size < checkpoint.size())
        .take(OLDER_MAX);
    sizes.find(|size| trusted_checkpoint_at(source, checkpoint, policy, *size).is_some())
}

/// The sizes of the export's older checkpoints that cover `entry`, in ascending order.
pub(crate) fn sizes_after(source: &dyn Source, entry: u64) -> Vec<u64> {
    let paths = source.list().unwrap_or_default();
    let mut sizes: Vec<u64> = paths.iter().filter_map(|path| older_size(path)).collect();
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
    is_prefix(source, checkpoint, size, older.root()).then_some((note, older))
}

/// The size in the path of an older checkpoint.
pub(crate) fn older_size(path: &str) -> Option<u64> {
    let text = path.strip_prefix(OLDER_FOLDER)?;
    let size = text.parse::<u64>().ok()?;
    (size > 0 && size.to_string() == text).then_some(size)
}
