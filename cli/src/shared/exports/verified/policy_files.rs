//! The trust policy that follows a change of voters or a restore, and the remedies that lead to it.

use std::path::{Path, PathBuf};

use tr::tr;
use wattle_formats::hash::Hash;
use wattle_formats::log::policy::Policy;
use wattle_verdict::recovery::describe;
use wattle_verdict::{previous, succession};
use wattle_verify::claim::Report;
use wattle_verify::previous::Relation;
use wattle_verify::voters::{Obstacle, SealDoubt};
use wattle_words::shown;

use super::failed_checks;
use crate::shared::terminal::failure::{Exit, Failure};

/// The files of a verification, for remedies that run as they are printed.
pub(crate) struct PolicyFiles<'a> {
    export: &'a Path,
    policy: &'a Path,
    resume: Option<&'a Path>,
}

impl<'a> PolicyFiles<'a> {
    pub(crate) fn new(export: &'a Path, policy: &'a Path, resume: Option<&'a Path>) -> Self {
        PolicyFiles {
            export,
            policy,
            resume,
        }
    }

    /// For a command that verifies an export on the way to something else.
    pub(crate) fn placeholders() -> PolicyFiles<'static> {
        PolicyFiles::new(Path::new("EXPORT"), Path::new("POLICY"), None)
    }

    fn next_path(&self, report: &Report) -> PathBuf {
        let name = self.policy.file_name().unwrap_or_default();
        let next = succession::next_name(&name.to_string_lossy(), report);
        self.policy.with_file_name(next)
    }

    /// The option that an increment needs.
    fn resume_option(&self) -> String {
        let option = |path| format!(" --resume {}", shown::path(path));
        self.resume.map(option).unwrap_or_default()
    }

    /// The command that saves the next policy.
    pub(crate) fn next_policy(&self, report: &Report, restore: Option<Hash>) -> String {
        let mut command = format!(
            "wattle log next-policy {} --policy {} --out {}",
            shown::path(self.export),
            shown::path(self.policy),
            shown::path(self.next_path(report))
        );
        command += &self.resume_option();
        command.extend(restore.map(|id| format!(" --accept-recovery {id}")));
        command
    }

    /// That command, and the one that verifies the export under the result.
    pub(crate) fn update(&self, report: &Report, restore: Option<Hash>) -> String {
        let mut verify = format!(
            "wattle verify {} --policy {}",
            shown::path(self.export),
            shown::path(self.next_path(report))
        );
        verify += &self.resume_option();
        format!("    {}\n    {verify}", self.next_policy(report, restore))
    }

    /// The failure for a report that did not pass.
    pub(crate) fn failure(&self, report: &Report) -> Failure {
        if let Some(failure) = self.objection(report) {
            return failure;
        }
        match (report.seal_doubt(), report.succession()) {
            (_, Err(obstacle @ Obstacle::Older(_))) if report.unlinked.is_some() => {
                self.refusal(report, obstacle)
            }
            (Some(SealDoubt::TooFewVoters), _) => self.refusal(report, Obstacle::Unsealed),
            (Some(_), Ok(_)) => Failure::new(
                Exit::Verification,
                tr!("cannot tell, because the voting nodes have changed since your policy"),
                tr!(
                    "update your policy, and verify again:\n{}",
                    self.update(report, None)
                ),
            ),
            (Some(_), Err(obstacle)) | (_, Err(obstacle @ Obstacle::RolledBack(_))) => {
                self.refusal(report, obstacle)
            }
            _ => failed_checks(report),
        }
    }

    /// The failure for an export that does not agree with this computer's records.
    fn objection(&self, report: &Report) -> Option<Failure> {
        let previous = report.previous.as_ref()?;
        let (what, next) = match previous.relation {
            Relation::Same | Relation::Extends | Relation::Older | Relation::Restored => {
                return None;
            }
            Relation::Contradicts => (
                tr!("the park has signed two histories, and this computer has verified the other"),
                self.comparison(),
            ),
            Relation::Unknown => (
                tr!("this export is older than what this computer has verified"),
                self.proof_by_newer(),
            ),
            Relation::Gap => (
                tr!("this export starts after what this computer has verified"),
                tr!(
                    "ask for a full export, or for this cut: wattle log cut FULL-EXPORT --policy \
                     POLICY --after {} --out DIR",
                    previous.size
                ),
            ),
            Relation::Replaced => (
                tr!("a restore has replaced this export's history"),
                tr!("keep it, and request an export of the restored park"),
            ),
            Relation::Untrusted | Relation::Damaged => (
                tr!("the record of an earlier verification cannot be used"),
                tr!(
                    "move it away, and verify your newest kept export before this one:\n    mv {0} \
                     {1}",
                    shown::argument(&previous.file),
                    shown::argument(format!("{}.unused", previous.file))
                ),
            ),
        };
        Some(Failure::new(Exit::Verification, what, next))
    }

    fn proof_by_newer(&self) -> String {
        tr!(
            "keep it, and check that a newer, full export continues it:\n    wattle verify \
             NEWER-EXPORT --policy {0} --earlier {1}",
            shown::path(self.policy),
            shown::path(self.export)
        )
    }

    fn comparison(&self) -> String {
        tr!(
            "keep it as evidence, and find the first difference:\n    wattle log compare {0} \
             EARLIER-EXPORT --policy {1}",
            shown::path(self.export),
            shown::path(self.policy)
        )
    }

    /// Why the policy cannot move to an export's last voters.
    fn refusal(&self, report: &Report, obstacle: Obstacle) -> Failure {
        let policy = shown::path(self.policy);
        let next = match obstacle {
            Obstacle::OtherLedger => tr!("use an export and a policy of the same park"),
            Obstacle::Unsealed => tr!("download an export from another node"),
            Obstacle::Cut => tr!(
                "update your policy from a full export:\n    wattle log next-policy FULL-EXPORT \
                 --policy {} --out NEW-FILE",
                policy
            ),
            Obstacle::NeverVoted | Obstacle::Older(_) => self.proof_by_newer(),
            Obstacle::RolledBack(_) => self.comparison(),
            _ => return failed_checks(report),
        };
        Failure::new(Exit::Verification, succession::cause(obstacle), next)
    }

    /// The policy of the export's last voters, after showing the changes that lead to them. A
    /// restore on the way must be `accepted` by its ID, with the commands that `accept` gives.
    pub(crate) fn successor(
        &self,
        report: &Report,
        accepted: Option<Hash>,
        accept: impl FnOnce(Hash) -> String,
    ) -> Result<Policy, Failure> {
        self.objection(report).map_or(Ok(()), Err)?;
        let offer = report.succession();
        let offer = offer.map_err(|obstacle| self.refusal(report, obstacle))?;
        for change in succession::changes(offer) {
            inform!("{change}");
        }
        if !offer.restores.is_empty() {
            for record in &report.summary.recovery {
                inform!("{}", describe(record, report.summary.utc_offset_minutes));
            }
            inform!("{}", succession::loss(offer));
            if let Some(loss) = previous::loss(report) {
                inform!("{loss}");
            }
        }

        offer.policy(accepted).cloned().map_err(|restore| {
            let listing = tr!(
                "To list what it discarded of an export that you kept, run:\n  wattle verify {0} \
                 --policy {1} --earlier EARLIER-EXPORT",
                shown::path(self.export),
                shown::path(self.policy)
            );
            inform!("{listing}");
            Failure::new(
                Exit::Verification,
                tr!(
                    "the park was restored at entry {} without the consent of the former voting nodes",
                    restore.size
                ),
                tr!(
                    "confirm the restore's ID with the operator, then run:\n{}",
                    accept(restore.id)
                ),
            )
        })
    }
}
