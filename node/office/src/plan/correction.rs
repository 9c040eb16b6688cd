//! The correction of closed months.
//!
//! The caller replays the ledger and hands over each month as it was locked. [`Correction`] applies
//! the corrected input to it, and [`Pricing`] compares the resulting bills with what was charged.

mod input;
mod pricing;

pub use input::{Correction, Input};
pub use pricing::Pricing;

use tr::tr;
use wattle_formats::bill::{LineKind, Note};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_state::State;

use super::{Doubt, DoubtCode, Plan, Refusal};

/// Doubts a correction if a note that cannot be recalculated may already compensate for the error.
/// `directory` names the place where the inputs of corrections are kept.
pub fn undeducted<'a>(notes: impl IntoIterator<Item = &'a Note>, directory: &str) -> Option<Doubt> {
    let is_energy = |kind| !matches!(kind, LineKind::Fee | LineKind::LateFee | LineKind::WriteOff);
    let note = notes
        .into_iter()
        .find(|note| note.lines.iter().any(|line| is_energy(line.kind)))?;
    let text = tr!(
        "a note for {0} ({1}) is not deducted, because it is manual or its inputs \
         are not in {2}",
        note.month,
        note.reason,
        directory
    );
    Some(Doubt::probable(DoubtCode::NoteNotDeducted, text))
}

impl Pricing {
    /// Plans the registrar's actions for the open months, and returns their start if the error
    /// reaches them. The plan's notes include the warnings of the recalculation.
    pub fn open_months(
        &self,
        state: &State,
        reason: &str,
    ) -> Result<(Option<DeliveryInterval>, Plan), Refusal> {
        let mut plan = Plan {
            notes: self.warnings.clone(),
            ..Plan::default()
        };
        let Some(first) = state.runs.course().map(|course| course.month) else {
            return Ok((None, plan));
        };
        let (correction, month) = (
            self.newest(),
            LocalMonth::of(first, state.registry.utc_offset_minutes()),
        );
        let actions = correction.actions(state, first, reason);
        if correction.applies(state, month, first) {
            let remedy = tr!(
                "submit the opening reading of {0}, or add --through {1}",
                month,
                LocalMonth(month.0 - 1)
            );
            plan.actions = actions.map_err(|refusal| refusal.with_remedy(remedy))?;
        } else if correction.concerns(month, first) && actions.is_ok_and(|all| !all.is_empty()) {
            plan.notes.push(tr!(
                "{} has a value that was entered later, which is kept",
                month
            ));
        }
        Ok(((!plan.actions.is_empty()).then_some(first), plan))
    }
}
