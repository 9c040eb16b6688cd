//! The correction of a wrong input, in closed and open months.
//!
//! The caller hands over each closed month as it was locked. The same planners run on a copy of it
//! and on the open months. `Pricing` compares the corrected bills of a closed month with what was
//! charged, and records the actions that it applied. The open months' actions are signed.

mod actions;
mod archive;
mod input;
mod open_months;
mod pricing;
mod reach;
mod recorded;
mod request;
mod restart;
mod tenancy;
mod working_copy;

pub(crate) use archive::calculate_open;
pub use archive::{Archive, EarlierCorrections, calculate};
pub use input::{Correction, Input, LateBill, Restart, SetupChange, Tenancy};
pub use pricing::Pricing;
pub use recorded::RecordedActions;

use tr::tr;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::record::{Record, UncitedCorrection};
use wattle_market::interval::DeliveryInterval;

use super::{Doubt, DoubtCode, Plan};

/// The evidence of these notes in order. A correction that was repeated after another one appears
/// again.
pub fn sequence<'a>(notes: impl IntoIterator<Item = &'a Note>) -> Vec<Hash> {
    let all = notes.into_iter().map(|note| note.evidence);
    let mut all: Vec<Hash> = all.filter(|hash| *hash != Hash::ZERO).collect();
    all.dedup();
    all
}

/// The evidence of the corrections that are in force, in order. `all` also has the reversed notes.
pub fn in_force(standing: &[&Note], all: &[&Note], uncited: &[UncitedCorrection]) -> Vec<Hash> {
    let mut hashes = sequence(standing.iter().copied());
    let mut unanchored = 0;
    for it in uncited {
        let cites = |notes: &[&Note]| notes.iter().any(|note| note.evidence == it.evidence);
        let is_reversed = cites(all) && !cites(&super::note::standing(all.iter().copied()));
        if is_reversed || hashes.contains(&it.evidence) {
            continue;
        }
        let anchor = hashes.iter().rposition(|hash| Some(*hash) == it.after);
        hashes.insert(anchor.map_or(unanchored, |at| at + 1), it.evidence);
        unanchored += usize::from(anchor.is_none_or(|at| at < unanchored));
    }
    hashes
}

/// Asks before a correction builds on notes that only one key has signed.
pub fn unconfirmed(count: usize) -> Option<Doubt> {
    let text = tr!(
        "notes of an earlier correction are not countersigned yet, and count as posted: {}",
        count
    );
    (count > 0).then(|| Doubt::mistake(DoubtCode::PendingCorrection, text))
}

/// Doubts a correction if a note that cannot be recalculated may already compensate for the error.
/// `directory` names the place where earlier versions kept the inputs of corrections.
pub(crate) fn undeducted<'a>(
    notes: impl IntoIterator<Item = &'a Note>,
    directory: &str,
) -> Option<Doubt> {
    let is_energy = |kind| !matches!(kind, LineKind::Fee | LineKind::LateFee | LineKind::WriteOff);
    let note = notes
        .into_iter()
        .find(|note| note.lines.iter().any(|line| is_energy(line.kind)))?;
    let text = tr!(
        "a note for {0} ({1}) is not deducted, because it is manual or its inputs \
         are neither in the ledger nor in {2}",
        note.month,
        note.reason,
        directory
    );
    Some(Doubt::mistake(DoubtCode::NoteNotDeducted, text))
}

/// A correction, calculated.
#[derive(Debug)]
pub struct CorrectionPlan {
    /// The registrar's actions for the open months, followed by the treasurer's notes.
    pub plan: Plan,
    /// The notes for the closed months.
    pub notes: Vec<Note>,
    /// The first corrected interval of the open months, if the error reaches them.
    pub open_from: Option<DeliveryInterval>,
    /// The inputs, whose hash the notes cite. They are recorded before the notes.
    pub evidence: Vec<u8>,
    /// The record that keeps the correction in force, if no note of its last month cites it.
    pub marker: Option<Action>,
    /// Whether each part of [`Input::Several`], or else the one input, changes anything.
    pub(crate) effective: Vec<bool>,
}

impl CorrectionPlan {
    /// Whether the evidence must be recorded.
    pub fn needs_evidence(&self) -> bool {
        !self.notes.is_empty() || self.marker.is_some()
    }

    /// The evidence, the notes and the open months as one plan. The notes come before the open
    /// months, because planning it again finds them only while those still differ.
    pub(crate) fn into_plan(self) -> Plan {
        let needs_evidence = self.needs_evidence();
        let mut plan = self.plan;
        plan.actions
            .sort_by_key(|it| !matches!(it, Action::IssueNote(_)));
        if needs_evidence {
            let records = Record::of_correction(&self.evidence).into_iter();
            plan.actions.splice(..0, records.chain(self.marker));
        }
        plan
    }
}
