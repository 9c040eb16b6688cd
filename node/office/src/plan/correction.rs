//! The correction of a wrong input, in closed and open months.
//!
//! The caller hands over each closed month as it was locked. [`Correction`] applies the corrected
//! input to it, and `Pricing` compares the resulting bills with what was charged. The open months
//! get the same actions, signed.

#[cfg(feature = "correction")]
mod actions;
#[cfg(feature = "correction")]
mod archive;
mod input;
#[cfg(feature = "correction")]
mod open_months;
#[cfg(feature = "correction")]
mod pricing;
#[cfg(feature = "correction")]
mod reach;

#[cfg(feature = "correction")]
pub use archive::{Archive, Earlier, calculate};
pub use input::{Correction, Input};
#[cfg(feature = "correction")]
pub use pricing::Pricing;

use tr::tr;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::hash::Hash;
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

/// Asks before a correction builds on notes that only one key has signed.
pub fn unconfirmed(count: usize) -> Option<Doubt> {
    let text = tr!(
        "notes of an earlier correction are not countersigned yet, and count as posted: {}",
        count
    );
    (count > 0).then(|| Doubt::question(DoubtCode::PendingCorrection, text))
}

/// Doubts a correction if a note that cannot be recalculated may already compensate for the error.
/// `directory` names the place where earlier versions kept the inputs of corrections.
pub fn undeducted<'a>(notes: impl IntoIterator<Item = &'a Note>, directory: &str) -> Option<Doubt> {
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
    Some(Doubt::probable(DoubtCode::NoteNotDeducted, text))
}

/// A correction, calculated.
#[derive(Debug)]
#[non_exhaustive]
pub struct CorrectionPlan {
    /// The registrar's actions for the open months, followed by the treasurer's notes.
    pub plan: Plan,
    /// The notes for the closed months.
    pub notes: Vec<Note>,
    /// The first corrected interval of the open months, if the error reaches them.
    pub open_from: Option<DeliveryInterval>,
    /// The inputs, whose hash the notes cite. They are recorded before the notes.
    pub evidence: Vec<u8>,
}
