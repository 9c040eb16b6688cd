//! The actions that correct the open months.

use tr::tr;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_state::billing::Rehearsal;
use wattle_state::ledger::Ledger;

use super::{Correction, Input, Pricing, actions};
use crate::plan::{Plan, Refusal};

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
