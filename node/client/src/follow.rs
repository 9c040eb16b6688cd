//! Fetches another park's latest checkpoint and builds the action with which a node records it.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::log::note::Note;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::prove_consistency;
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::log::witness::{AddCheckpoint, Head, Refusal, judge};

use crate::api::FollowedLog;
use crate::client::{Client, ClientError};

/// The result of polling a followed log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PollOutcome {
    /// There is no new checkpoint to record.
    NothingNew {
        /// The log.
        origin: String,
        /// The size that is recorded.
        size: u64,
    },
    /// A checkpoint to be recorded.
    Checkpoint {
        /// The log.
        origin: String,
        /// Its size.
        size: u64,
        /// Another root is recorded for this size: the log has contradicted itself.
        contradicts: bool,
        /// What a node's key is to sign.
        action: Action,
    },
}

/// Why a followed log's checkpoint cannot be recorded.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FollowError {
    /// The other log does not answer.
    #[error("{}", tr!("cannot download {0} from the other ledger", what))]
    Fetch {
        /// What was asked for.
        what: &'static str,
        /// What happened.
        #[source]
        source: ClientError,
    },
    /// The checkpoint or the log's policy is malformed.
    #[error("{}", tr!("the other ledger's checkpoint is malformed ({0}); try another of its nodes", reason))]
    Malformed {
        /// What is wrong.
        reason: String,
    },
    /// The park does not follow it.
    #[error("{}", tr!("the park does not follow ledger {0}; ask the registrar to run: wattle registrar follow \
         --policy FILE", origin))]
    NotFollowed {
        /// The log.
        origin: String,
    },
    /// The log's tiles yield no consistency proof from the recorded size.
    #[error("{}", tr!("cannot build a consistency proof from size {0} for the other ledger: {1}", old, reason))]
    Proof {
        /// The size that is recorded.
        old: u64,
        /// What is wrong.
        reason: String,
    },
    /// The checkpoint is invalid, or inconsistent with the recorded one.
    #[error("{}", tr!("the other ledger's checkpoint of size {0} was not recorded; keep a copy", size))]
    Refused {
        /// Its size.
        size: u64,
        /// Why.
        #[source]
        refusal: Refusal,
    },
}

/// Fetches the latest checkpoint from `other` and compares it with the one that the park has
/// recorded. Everything that the ledger will check is checked here first.
///
/// # Errors
/// Any [`FollowError`].
pub fn poll(other: &Client, logs: &[FollowedLog]) -> Result<PollOutcome, FollowError> {
    let malformed = |reason: String| FollowError::Malformed { reason };
    let text = other.checkpoint().map_err(|source| FollowError::Fetch {
        what: "checkpoint",
        source,
    })?;
    let note = Note::parse(text.as_bytes()).map_err(|error| malformed(error.to_string()))?;
    let mut request =
        AddCheckpoint::new(0, Vec::new(), note).map_err(|error| malformed(error.to_string()))?;
    let origin = request.checkpoint().origin().to_owned();
    let size = request.checkpoint().size();
    let followed = logs.iter().find(|log| log.origin == origin);
    let followed = followed.ok_or_else(|| FollowError::NotFollowed {
        origin: origin.clone(),
    })?;
    let policy = Policy::parse(&followed.policy).map_err(|error| malformed(error.to_string()))?;
    let known = followed.latest.as_ref().map(|latest| Head {
        size: latest.size,
        root: latest.root,
    });
    let old = known.map_or(0, |known| known.size);
    let is_same = known == Some(Head::of(request.checkpoint()));
    if size < old || is_same {
        return Ok(PollOutcome::NothingNew { origin, size: old });
    }
    request.old = old;
    if size > old {
        let mut reader = TileHashes::new(size, |path| other.tile(path));
        let proof = prove_consistency(&mut reader, old, size);
        request.proof = proof.map_err(|error| FollowError::Proof {
            old,
            reason: error.to_string(),
        })?;
    }
    let contradicts = match judge(&request, &policy, known.as_ref()) {
        Ok(_) => false,
        Err(Refusal::Contradiction { .. }) if followed.contradiction.is_none() => true,
        Err(Refusal::Contradiction { .. }) => {
            return Ok(PollOutcome::NothingNew { origin, size: old });
        }
        Err(refusal) => return Err(FollowError::Refused { size, refusal }),
    };
    Ok(PollOutcome::Checkpoint {
        origin,
        size,
        contradicts,
        action: Action::RecordCheckpoint {
            note: text.into_bytes(),
            proof: request.proof,
        },
    })
}
