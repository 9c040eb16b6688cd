//! What a sync found out about a park.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};
use tr::tr;
use wattle_formats::hash::Hash;
use wattle_words::language::translated;

/// A park's status, from the most to the least serious.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantArray,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Status {
    /// The job failed on the regulator's side. This status is never stored.
    Failed,
    /// Two signed checkpoints contradict each other.
    SplitView,
    /// Entries that the park signed fail verification.
    Invalid,
    /// New voting nodes await approval.
    PolicyChange,
    /// The ledger needs a newer version of Wattle.
    VerifierTooOld,
    /// The job stopped before the end of the ledger.
    LimitExceeded,
    /// No source supplied current, intact data of this park.
    Unreachable,
    /// A settlement or month close is overdue.
    Stalled,
    /// Settlement relies on estimated readings.
    Estimates,
    /// The park was restored from a backup.
    Recovered,
    /// A source is behind but consistent, which is no misconduct.
    Lagging,
    /// Verified and current.
    Verified,
}

impl Status {
    /// The name in JSON and tables.
    pub fn code(self) -> &'static str {
        self.into()
    }

    /// The translated name.
    pub fn label(self) -> String {
        match self {
            Status::Failed => tr!("job failed"),
            Status::SplitView => tr!("split view"),
            Status::Invalid => tr!("invalid ledger"),
            Status::PolicyChange => tr!("new policy awaits approval"),
            Status::VerifierTooOld => tr!("verifier too old"),
            Status::LimitExceeded => tr!("limit exceeded"),
            Status::Unreachable => tr!("unreachable"),
            Status::Stalled => tr!("stalled"),
            Status::Estimates => tr!("running on estimates"),
            Status::Recovered => tr!("recovered"),
            Status::Lagging => tr!("lagging"),
            Status::Verified => tr!("verified"),
        }
    }

    /// Whether the regulator should follow up with the park.
    pub(crate) fn is_finding(self) -> bool {
        matches!(
            self,
            Status::SplitView
                | Status::Invalid
                | Status::PolicyChange
                | Status::Stalled
                | Status::Estimates
        )
    }

    /// Whether the park's current state is unknown.
    pub fn is_unknown(self) -> bool {
        matches!(
            self,
            Status::VerifierTooOld | Status::LimitExceeded | Status::Unreachable
        )
    }
}

/// One reason for a status. Details can be private.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Condition {
    /// Signed checkpoints contradict each other.
    Fork,
    /// Entries that the quorum signed fail a check.
    Rejected {
        /// The check, named as in `wattle verify`.
        check: String,
        /// The first entry at fault.
        entry: Option<u64>,
        /// Why it failed.
        reason: String,
    },
    /// Every available copy of a file differs from what was signed.
    Altered {
        /// Its path in an export.
        file: String,
    },
    /// The checkpoint does not satisfy the policy, and no change of voters explains that.
    Unsigned,
    /// The sources serve a ledger that the policy does not name.
    OtherLedger,
    /// The voting nodes changed.
    NewVoters,
    /// The ledger or the stored state has a newer format.
    NewerFormat,
    /// The job stored its progress, and more entries remain.
    Unfinished,
    /// The job was stopped at its time limit.
    TimeLimit,
    /// The job was stopped at its memory limit.
    MemoryLimit,
    /// A change of voters could not be checked within the limits.
    ChangeUnchecked,
    /// No sync has completed since the park was added or a decision was made.
    NotSynced,
    /// No source has a usable checkpoint.
    NoSource,
    /// No source has a file that is needed.
    Incomplete {
        /// Its path in an export, or the path of a delivery.
        file: String,
    },
    /// The data is old, but the sources lag, so the park may well be running.
    Outdated,
    /// The next initial settlement is overdue.
    SettlementOverdue {
        /// By the regulator's clock.
        hours: u64,
    },
    /// The next month close is overdue.
    CloseOverdue {
        /// By the regulator's clock.
        hours: u64,
    },
    /// Readings that are due are missing for the last settled day.
    Estimated {
        /// The share of its point-intervals.
        percent: u64,
    },
    /// The park was restored.
    Restored {
        /// The entries that the restore kept.
        size: u64,
    },
    /// A source is behind.
    Behind,
}

impl Condition {
    /// The status that it implies.
    pub fn status(&self) -> Status {
        match self {
            Self::Fork => Status::SplitView,
            Self::Rejected { .. } => Status::Invalid,
            Self::NewVoters => Status::PolicyChange,
            Self::NewerFormat => Status::VerifierTooOld,
            Self::Unfinished | Self::TimeLimit | Self::MemoryLimit | Self::ChangeUnchecked => {
                Status::LimitExceeded
            }
            // Anyone can damage or misfile a copy, so only what the park signed makes it invalid.
            Self::Altered { .. } | Self::Unsigned | Self::OtherLedger => Status::Unreachable,
            Self::NotSynced | Self::NoSource | Self::Incomplete { .. } | Self::Outdated => {
                Status::Unreachable
            }
            Self::SettlementOverdue { .. } | Self::CloseOverdue { .. } => Status::Stalled,
            Self::Estimated { .. } => Status::Estimates,
            Self::Restored { .. } => Status::Recovered,
            Self::Behind => Status::Lagging,
        }
    }

    /// What happened and what to do, translated.
    pub fn describe(&self) -> String {
        match self {
            Self::Fork => tr!(
                "The park signed two conflicting histories. Get the evidence with `wattle region extract`."
            ),
            Self::Rejected {
                check,
                entry,
                reason,
            } => tr!(
                "Signed entry {0} fails the {1} check: {2}. Get the evidence with `wattle region extract`.",
                entry.map_or("?".to_owned(), |entry| entry.to_string()),
                check,
                translated(reason)
            ),
            Self::Altered { file } => tr!(
                "Every available copy of {0} differs from what was signed. Request a new export.",
                file
            ),
            Self::Unsigned => {
                tr!(
                    "The checkpoint lacks signatures that your policy or the ledger's own quorum requires."
                )
            }
            Self::OtherLedger => {
                tr!("The source has a different ledger than the pinned policy. Check the roster.")
            }
            Self::NewVoters => {
                tr!("The voting nodes changed. Confirm the change with the operator.")
            }
            Self::NewerFormat => {
                tr!("The ledger uses a newer format. Upgrade Wattle and sync again.")
            }
            Self::Unfinished => {
                tr!("More entries remain. Progress is saved, so sync again to continue.")
            }
            Self::TimeLimit | Self::MemoryLimit => tr!(
                "The job exceeded {0}. Sync again to continue in smaller steps, or raise the limit.",
                if *self == Self::TimeLimit {
                    "--time-limit"
                } else {
                    "--memory-limit"
                }
            ),
            Self::ChangeUnchecked => tr!(
                "Unknown nodes signed the checkpoint. To check them, sync this park with a higher --download-limit and --time-limit."
            ),
            Self::NotSynced => tr!("The park awaits a full sync."),
            Self::NoSource => tr!("No node, mirror or delivered export has a usable checkpoint."),
            Self::Incomplete { file } => tr!(
                "{0} is missing or unreadable. Check the sources, or request the entries after the last verified one.",
                file
            ),
            Self::Outdated => {
                tr!("All sources are behind, so the park's current state is unknown.")
            }
            Self::SettlementOverdue { hours } => tr!(
                "In the newest available data, settlement is {0} hours overdue.",
                hours
            ),
            Self::CloseOverdue { hours } => tr!(
                "In the newest available data, the month close is {0} hours overdue.",
                hours
            ),
            Self::Estimated { percent } => tr!(
                "{0}% of the last day's settlements use estimated readings.",
                percent
            ),
            Self::Restored { size } => {
                tr!("The park was restored from a backup of {0} entries.", size)
            }
            Self::Behind => tr!("A source is behind. This does not indicate misconduct."),
        }
    }
}

/// What one node, mirror, witness or delivery offered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceReport {
    /// Its address or path.
    pub place: String,
    /// How it compares with the verified ledger.
    pub state: SourceState,
    /// The size of its checkpoint.
    pub size: Option<u64>,
    /// The root of its checkpoint.
    pub root: Option<Hash>,
    /// The last error, in English.
    pub detail: Option<String>,
}

/// How a source compares with the verified ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SourceState {
    /// Its checkpoint is part of the verified ledger.
    Consistent,
    /// Likewise, but it should be more recent.
    Lagging,
    /// Its checkpoint satisfies the policy, but its entries are not verified yet.
    Signed,
    /// Its checkpoint does not satisfy the policy.
    Unsigned,
    /// It has another park's ledger.
    OtherLedger,
    /// It has a history that the regulator decided against.
    Superseded,
    /// One of its files differs from what was signed.
    Damaged,
    /// It could not be read.
    Unreachable,
}

impl SourceReport {
    /// What is wrong with the source, translated.
    pub fn problem(&self) -> Option<String> {
        let detail = self.detail.as_deref().map(translated);
        Some(match self.state {
            SourceState::Consistent | SourceState::Signed | SourceState::Unreachable => detail?,
            SourceState::Lagging => tr!("has only {0} entries", self.size.unwrap_or(0)),
            SourceState::Unsigned => detail.unwrap_or_else(|| tr!("does not satisfy the policy")),
            SourceState::OtherLedger => tr!("has a different ledger"),
            SourceState::Superseded => tr!("has a superseded history or policy"),
            SourceState::Damaged => tr!(
                "has an altered copy of {0}",
                detail.as_deref().unwrap_or_default()
            ),
        })
    }
}
