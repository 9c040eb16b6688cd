//! The correction of a wrong input, in closed and open months.
//!
//! The caller hands over each closed month as it was locked. [`Correction`] applies the corrected
//! input to it, and [`Pricing`] compares the resulting bills with what was charged. The open months
//! get the same actions, signed.

mod actions;
mod input;
mod pricing;

pub use input::{Correction, Input};
pub use pricing::Pricing;

use tr::tr;
use wattle_formats::bill::{LineKind, Note};
use wattle_formats::hash::Hash;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_state::billing::Rehearsal;
use wattle_state::ledger::Ledger;

use super::{Doubt, DoubtCode, Plan, Refusal};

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

impl Pricing {
    /// Plans the registrar's actions for the open months, and returns their start if the error
    /// reaches them. The plan's notes include the warnings of the recalculation.
    pub fn open_months(
        &self,
        ledger: &Ledger,
        reason: &str,
    ) -> Result<(Option<DeliveryInterval>, Plan), Refusal> {
        let mut plan = Plan {
            notes: self.warnings.clone(),
            ..Plan::default()
        };
        let (state, mut start) = (ledger.state(), None);
        let Some(((new, earlier), course)) = self.corrections.split_last().zip(state.runs.course())
        else {
            return Ok((None, plan));
        };
        let (mut correction, offset) = (new.clone(), state.registry.utc_offset_minutes());
        let (mut rehearsal, mut first) = (Rehearsal::new(ledger.clone()), course.month);
        let now = DeliveryInterval::containing(state.clock().time).max(new.from);
        while first <= now && !correction.is_superseded() {
            let (month, next) = (
                LocalMonth::of(first, offset),
                first.last_of_month(offset).next(),
            );
            if correction.reaches(rehearsal.state(), first, earlier) {
                let own = correction
                    .plan(rehearsal.state(), first, reason)
                    .map_err(|refusal| match correction.input {
                        Input::Ratio { .. } => refusal.with_remedy(tr!(
                            "submit the opening reading of {0}, or add --through {1}",
                            month,
                            LocalMonth(month.0 - 1)
                        )),
                        _ => refusal,
                    })?;
                if !own.actions.is_empty() {
                    start = start.or(Some(first.max(new.from)));
                    if state
                        .next_close()
                        .is_some_and(|(locked, _)| locked == month)
                    {
                        let remedy =
                            tr!("run wattle billing withdraw first, or wait for the close");
                        plan.obstacle =
                            Some(Refusal::from(Rejection::MonthLocked).with_remedy(remedy));
                    }
                }
                rehearse(own, (&mut rehearsal, month), &mut plan);
            } else if correction.is_superseded() {
                plan.notes.push(tr!(
                    "{} has a value that was entered later, which is kept",
                    month
                ));
            }
            // The actions would otherwise outlast the requested period.
            if let Some(old) = new.input.current(state, next)
                && new.through == Some(month)
            {
                let mut restoration = Correction::new(next, None, old);
                restoration.keeps_demand = new.keeps_demand;
                let own = restoration.plan(rehearsal.state(), next, reason)?;
                rehearse(own, (&mut rehearsal, month), &mut plan);
            }
            first = next;
        }
        Ok((start, plan))
    }
}

/// Adds one month's plan to the whole, with the first rejection as its obstacle.
fn rehearse(own: Plan, (rehearsal, month): (&mut Rehearsal, LocalMonth), plan: &mut Plan) {
    for action in &own.actions {
        if let Err(rejection) = rehearsal.apply(Role::Registrar, action.clone()) {
            plan.obstacle
                .get_or_insert(actions::rejected(rejection, month));
        }
    }
    plan.actions.extend(own.actions);
    plan.notes.extend(own.notes);
}
