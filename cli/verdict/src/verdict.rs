//! The overall result of a verification: one sentence, and the details behind it.

use serde::Serialize;
use serde_json::Value;
use tr::tr;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::log::Policy;
use wattle_formats::log::tiles::TilePath;
use wattle_formats::recovery::Record;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_verify::claim::{Claim, Finding, Report, Status, Unlinked};
use wattle_verify::coverage::{Coverage, Stage};
use wattle_verify::previous::Previous;
use wattle_verify::recovery::{Discarded, Recovered};
use wattle_verify::voters::Obstacle;
use wattle_words::message;

use crate::dropped::DroppedEntry;
pub use crate::period::period_text;
use crate::told::FailureDescription;
use crate::{figures, previous, recovery, succession};
use wattle_defaults::published::table_month;
use wattle_formats::books::{OfficeReadings, Reconciliation, ResaleLimit};
use wattle_formats::identifier::Retraction;
use wattle_office::records::reconcile_unapproved;
use wattle_reports::overcharge::PeriodExcess;
use wattle_reports::solar::PeriodGreen;
use wattle_words::moment;
use wattle_words::text::printable;

/// The verdict's name in the `--json` list of checks.
const NAME: &str = "verdict";

/// What was verified, against what, and with what result.
#[derive(Debug, Serialize)]
pub struct Verdict<'a> {
    /// These first fields mirror `Finding`, so that the verdict can be listed with the checks.
    claim: &'static str,
    status: Status,
    /// The first entry at fault.
    entry: Option<u64>,
    /// The sentence.
    pub reason: String,
    park: &'a str,
    log: Option<&'a str>,
    /// Entries of the log.
    size: u64,
    root: Option<Hash>,
    /// The first entry that was verified.
    from: u64,
    /// First and last settled interval.
    #[serde(skip)]
    pub period: Option<(DeliveryInterval, DeliveryInterval)>,
    first_interval: Option<DeliveryInterval>,
    last_interval: Option<DeliveryInterval>,
    /// SHA-256 of the policy's file.
    pub policy: Hash,
    /// The version of the verifying program.
    pub version: &'a str,
    /// The failures that were found.
    pub findings: Vec<FailureDescription>,
    #[serde(skip_serializing_if = "Option::is_none")]
    figures: Option<Value>,
    /// The data behind the totals. Present only if verification passed.
    pub coverage: Option<Coverage>,
    /// Why the requested totals are missing.
    pub withheld: Option<String>,
    unlinked: Option<Unlinked>,
    previous: Option<&'a Previous>,
    /// Whether this computer has a record of the verification.
    remembered: bool,
    recovered: &'a [Recovered],
    recovery: &'a [Record],
    discarded: Option<Discarded>,
    /// The payments, notes and disputes among the discarded entries, if those are at hand.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dropped: Vec<DroppedEntry>,
    /// The closed months of the period, and the drafts of its overdue ones. Present only if
    /// verification passed.
    pub reconciliations: Vec<Reconciliation>,
    /// The excess in those months together.
    overcharge: Option<PeriodExcess>,
    /// Their green share and CO₂.
    green: Option<PeriodGreen>,
    /// The values that the office entered for meters which sign their own.
    pub(crate) office_readings: Vec<OfficeReadings>,
    /// The identifiers that the registrar took back.
    pub retracted_identifiers: Vec<&'a Retraction>,
    /// How a reader gets from an overcharged tenant to its bills.
    #[serde(skip)]
    pub(crate) bills: Option<BillAccess>,
    /// Whether the opening lines answer for an earlier export.
    #[serde(skip)]
    pub has_earlier: bool,
}

/// How the bills of a whole export are opened.
#[derive(Debug)]
pub enum BillAccess {
    /// With `wattle bill` and these options, which name the export and the policy.
    Command(String),
    /// By the browser verifier's links.
    Links,
}

impl<'a> Verdict<'a> {
    /// Builds the verdict from a report, the policy file's bytes, the described failures and the
    /// verifying program's version.
    pub fn of(
        report: &'a Report,
        policy: &[u8],
        findings: Vec<FailureDescription>,
        version: &'a str,
    ) -> Verdict<'a> {
        let summary = &report.summary;
        let holds = report.is_ok();
        let is_credible = report.is_credible();
        let has = |status| report.claims.iter().any(|it| it.status == status);
        let status = match (holds, has(Status::Failed)) {
            (true, _) => Status::Ok,
            (false, true) => Status::Failed,
            (false, false) => Status::NotChecked,
        };
        let ends = (summary.intervals.first(), summary.intervals.last());
        let period = ends.0.copied().zip(ends.1.copied());
        let withheld = figures::withheld(summary).filter(|_| holds);
        let mut coverage = summary.coverage.clone();
        if withheld.is_some() {
            let known = std::mem::take(&mut coverage);
            coverage.complete_up_to = known.complete_up_to;
            coverage.double_signing = known.double_signing;
            coverage.corrections = known.corrections;
            coverage.billing = known.billing;
            coverage.first_entries = known.first_entries;
            coverage.restated_factors = known.restated_factors;
        }
        let reconciliations = if holds {
            let mut all = summary.reconcile(&table_month);
            if let Some((ledger, months)) = summary.overdue() {
                all.extend(reconcile_unapproved(ledger, &summary.months.books, months));
            }
            all
        } else {
            Vec::new()
        };
        let mut entries = findings.iter().filter_map(|told| told.entry);
        Verdict {
            claim: NAME,
            status,
            entry: entries.next(),
            reason: match status {
                Status::Failed => failed_sentence(report, policy),
                Status::NotChecked => undecided_sentence(report),
                Status::Ok => passed_sentence(report, false),
            },
            park: &summary.park,
            log: report.origin.as_deref(),
            size: report.size,
            root: report.root,
            from: report.from,
            period,
            first_interval: period.map(|(first, _)| first),
            last_interval: period.map(|(_, last)| last),
            policy: sha256(&[policy]),
            version,
            findings,
            figures: (holds && withheld.is_none()).then(|| figures::json(summary)),
            coverage: holds.then_some(coverage),
            withheld,
            unlinked: report.unlinked,
            previous: report.previous.as_ref(),
            remembered: holds,
            recovered: if is_credible { &summary.recovered } else { &[] },
            recovery: if is_credible { &summary.recovery } else { &[] },
            discarded: report.discarded,
            dropped: Vec::new(),
            overcharge: PeriodExcess::of_verdict(&reconciliations),
            green: PeriodGreen::of(&reconciliations),
            reconciliations,
            office_readings: if holds {
                summary.office_readings()
            } else {
                Vec::new()
            },
            retracted_identifiers: if holds {
                summary.retractions()
            } else {
                Vec::new()
            },
            bills: None,
            has_earlier: false,
        }
    }

    /// Lets each overcharged tenant lead to its bills. A cut does not have them.
    #[must_use]
    pub fn with_bills(mut self, access: BillAccess) -> Verdict<'a> {
        self.bills = (self.from == 0).then_some(access);
        self
    }

    /// Says so if the verification has passed, but its record was not saved.
    #[must_use]
    pub fn saved(mut self, is_saved: bool) -> Verdict<'a> {
        if self.remembered && !is_saved {
            self.remembered = false;
            self.reason = format!("{} {}", self.reason, previous::unsaved());
        }
        self
    }

    /// Whether somebody was overcharged. An intact ledger is then no good news.
    pub fn has_excess(&self) -> bool {
        self.overcharge
            .as_ref()
            .is_some_and(|it| !it.tenants.is_empty())
    }

    /// The [`reason`](Verdict::reason) for a reader, which says "passed" only without an excess.
    pub fn integrity_text(&self, report: &Report) -> String {
        if !self.holds() || !self.has_excess() {
            self.reason.clone()
        } else if self.remembered {
            passed_sentence(report, true)
        } else {
            format!("{} {}", passed_sentence(report, true), previous::unsaved())
        }
    }

    /// Limits the verdict to one month. A month without settlements is reported as not checked.
    #[must_use]
    pub fn about(mut self, report: &Report, month: Option<LocalMonth>) -> Verdict<'a> {
        if let Some(month) = month.filter(|_| self.holds() && is_empty_month(report, month)) {
            self.status = Status::NotChecked;
            (self.figures, self.coverage) = (None, None);
            self.reason = message!("verdict.empty-month", month);
        }
        self
    }

    /// Applies the regulator's own limit on resale prices.
    #[must_use]
    pub fn under(mut self, limit: ResaleLimit) -> Verdict<'a> {
        self.reconciliations
            .iter_mut()
            .for_each(|it| it.apply_limit(limit));
        self.overcharge = PeriodExcess::of_verdict(&self.reconciliations);
        self
    }

    /// Who was overcharged in the closed months, if there are any.
    pub fn overcharge(&self) -> Option<&PeriodExcess> {
        self.overcharge.as_ref()
    }

    /// The green share and the CO₂ of the closed months, if there are any.
    pub fn green(&self) -> Option<&PeriodGreen> {
        self.green.as_ref()
    }

    /// The lines with which every report opens: its two [`answers`](Verdict::answers), and the
    /// green share and CO₂ unless verification failed.
    pub fn opening_lines(&self, report: &Report) -> Vec<String> {
        let green = match &self.green {
            Some(period) => period.answer_text(),
            None => tr!("cannot tell without a whole closed month"),
        };
        let third = report
            .is_ok()
            .then(|| tr!("Green share and CO₂: {}", green));
        let earlier = self.has_earlier.then(|| continuity_line(report));
        let lines = self.answers(report).into_iter().chain(earlier);
        lines.chain(third).collect()
    }

    /// Whether it can say anything about overcharges. A resumed verification has its months even
    /// without their other totals.
    pub(crate) fn has_answer(&self) -> bool {
        self.holds() && (self.withheld.is_none() || !self.reconciliations.is_empty())
    }

    /// Two lines: whether the ledger is intact, and whether
    /// anyone was overcharged.
    pub fn answers(&self, report: &Report) -> [String; 2] {
        let integrity = if report.is_ok() && report.unchecked > 0 {
            tr!("yes, from entry {} on", report.unchecked)
        } else if report.is_ok() {
            tr!("yes")
        } else if report.is_altered() {
            tr!("NO")
        } else {
            tr!("cannot tell")
        };

        let overcharge = match &self.overcharge {
            Some(period) => period.answer_text(),
            None if report.is_ok() => tr!("cannot tell without a whole closed month"),
            None => tr!("cannot tell"),
        };
        answer_lines(&integrity, &overcharge)
    }

    /// Whether all requested checks passed.
    pub fn holds(&self) -> bool {
        self.status == Status::Ok
    }

    /// The checks as JSON, followed by this verdict.
    pub fn among(&self, claims: &[Finding]) -> Vec<Value> {
        let claims = claims.iter().map(serde_json::to_value);
        let all = claims.chain([serde_json::to_value(self)]);
        all.filter_map(Result::ok).collect()
    }
}

fn continuity_line(report: &Report) -> String {
    let answer = if report.is_ok() {
        tr!("yes")
    } else if report.has_failed(Claim::History) {
        tr!("NO")
    } else if report.unlinked == Some(Unlinked::Older) {
        tr!("cannot tell. If that one is the newer, swap them")
    } else {
        tr!("cannot tell")
    };
    tr!("Continues your earlier export: {}", answer)
}

/// The opening lines of a report, from its two answers.
pub fn answer_lines(integrity: &str, overcharge: &str) -> [String; 2] {
    [
        tr!("Ledger intact: {}", integrity),
        tr!("Anyone overcharged: {}", overcharge),
    ]
}

/// Classifies a failure, because not every export that fails was forged.
fn failed_sentence(report: &Report, policy: &[u8]) -> String {
    let failed = report.claims.iter();
    let failed = failed.filter(|finding| finding.status == Status::Failed);
    let failed: Vec<&str> = failed.map(|finding| finding.claim).collect();
    let only = |claims: &[Claim]| {
        let mut failed = failed.iter();
        failed.all(|name| claims.iter().any(|claim| claim.name() == *name))
    };
    if report.is_altered() {
        return altered_sentence(report, only(&[Claim::History]));
    }
    if let Some(discarded) = report.discarded {
        return recovery::discarded(&discarded);
    }

    let policy = Policy::from_file(policy).ok();
    let is_named = |origin: &String| {
        let mut logs = policy.iter().flat_map(|policy| policy.logs());
        logs.any(|log| log.key.name() == origin)
    };
    // The export has tiles of a larger log, so only the checkpoint is outdated.
    let is_tile = |path: &String| path.parse::<TilePath>().is_ok();
    if only(&[Claim::Form]) && report.not_covered.iter().any(is_tile) {
        return message!("verdict.old-checkpoint");
    }
    if report.has_failed(Claim::Form) {
        return message!("verdict.damaged");
    }
    if !report.origin.as_ref().is_some_and(is_named) {
        message!("verdict.other-ledger")
    } else if report.has_failed(Claim::LogSignatures) {
        message!("verdict.unsigned")
    } else if report.has_failed(Claim::Quorum) {
        message!("verdict.no-quorum")
    } else {
        tr!("No verdict: the earlier verification that you supplied is of another park.")
    }
}

fn altered_sentence(report: &Report, is_fork: bool) -> String {
    if let Err(obstacle @ Obstacle::RolledBack(_)) = report.succession() {
        return tr!(
            "Verification failed: {}. Keep this export as evidence.",
            succession::cause(obstacle)
        );
    }
    if is_fork {
        previous::objection(report).unwrap_or_else(|| message!("verdict.fork"))
    } else {
        message!("verdict.altered")
    }
}

fn undecided_sentence(report: &Report) -> String {
    let sentence = previous::objection(report).or_else(|| succession::undecided_sentence(report));
    sentence.unwrap_or_else(|| match report.unlinked {
        Some(Unlinked::Older) => message!("verdict.older"),
        Some(Unlinked::Gap) => message!("verdict.gap"),
        _ => message!("verdict.unchecked"),
    })
}

fn passed_sentence(report: &Report, has_excess: bool) -> String {
    let summary = &report.summary;
    let park = wattle_words::shown::park(&printable(&report.summary.park));
    let coverage = &summary.coverage;
    let offset = summary.utc_offset_minutes;
    let time = moment::minute_text(coverage.complete_up_to.unwrap_or_default(), offset);
    let scope = match report.from {
        _ if report.size == 1 => message!("verdict.genesis", park),
        0 if has_excess => tr!("The ledger of {0} is unaltered up to {1}.", park, time),
        from if has_excess => tr!(
            "From entry {0} up to {1}, the ledger of {2} is unaltered.",
            from,
            time,
            park
        ),
        0 => message!("verdict.passed", park, time),
        from => message!("verdict.passed-from", from, time, park),
    };
    let period = coverage.settled.map(|period| period_text(period, offset));
    let totals = figures::withheld(summary).unwrap_or_else(|| match (period, coverage.stage) {
        (None, _) => message!("verdict.no-settlement"),
        (Some(period), Stage::Final) => message!("verdict.final", period),
        (Some(period), _) => message!("verdict.provisional", period),
    });
    let totals = match crate::corrections::summary(coverage) {
        Some(corrections) => format!("{totals} {corrections}"),
        None => totals,
    };
    let restores = summary
        .recovered
        .iter()
        .map(|restore| message!("recovery.notice", restore.size));
    let notices = restores
        .chain(previous::notice(report))
        .chain(succession::notice(report));
    let totals = notices.fold(totals, |totals, notice| format!("{totals} {notice}"));
    match coverage.double_signing.len() {
        0 => format!("{scope} {totals}"),
        cases => format!(
            "{scope} {totals} {}",
            message!("verdict.double-signing", cases)
        ),
    }
}

/// Whether the requested month has no settlements, so that no verdict on it is possible.
pub fn is_empty_month(report: &Report, month: Option<LocalMonth>) -> bool {
    month.is_some()
        && !report.summary.has_left_out
        && report.summary.intervals.is_empty()
        && report.summary.held.is_empty()
        && report.summary.overdue().is_none()
        && report.summary.reconcile(&table_month).is_empty()
}

/// A check's status as a short label.
pub fn status_text(finding: &Finding) -> String {
    match (finding.status, finding.entry) {
        (Status::Ok, _) => message!("status.ok"),
        (Status::Failed, Some(entry)) => message!("status.failed-at", entry),
        (Status::Failed, None) => message!("status.failed"),
        (Status::NotChecked, _) => message!("status.unchecked"),
    }
}
