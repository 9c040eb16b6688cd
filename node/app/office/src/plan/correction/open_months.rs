//! The actions that correct the open months.

use tr::tr;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_state::ledger::Ledger;

use super::request::Request;
use super::working_copy::WorkingCopy;
use super::{Correction, Input};
use crate::plan::{Plan, Refusal};

type OpenMonths = (Option<DeliveryInterval>, Plan);

impl Request {
    /// A rejection becomes the plan's obstacle, because the treasurer may still issue the notes.
    pub(super) fn correct_open(
        &mut self,
        ledger: &Ledger,
        reason: &str,
        earlier: &[Correction],
    ) -> Result<OpenMonths, Refusal> {
        let state = ledger.state();
        let mut start = None;
        let mut obstacle = None;
        let Some(mut first) = state.runs.course().map(|it| it.month) else {
            return Ok((None, Plan::default()));
        };

        let offset = state.registry.utc_offset_minutes();
        let mut copy =
            WorkingCopy::new(ledger, LocalMonth::of(first, offset), reason, &self.context);
        // The review reports a registration that the ledger would reject.
        for action in &self.whole.preceded_by {
            _ = copy.perform([action.clone()]);
        }
        copy.plan = Plan::default();

        let starts = self.parts.iter().map(Correction::from);
        let leases = state.registry.leases().iter().map(|it| it.1);
        let leases = leases.filter(|_| {
            self.parts
                .iter()
                .any(|it| matches!(it.input, Input::Lease(..)))
        });
        let last = starts.chain(leases).fold(copy.park().now, Ord::max);

        while first <= last && obstacle.is_none() {
            copy.month = LocalMonth::of(first, offset);
            for index in 0..self.parts.len() {
                let count = copy.plan.actions.len();
                match self.correct_month(index, &mut copy, first, ledger, earlier) {
                    Err(refusal) if refusal.rule.is_none() => return Err(refusal),
                    result => obstacle = obstacle.or(result.err()),
                }
                if copy.plan.actions.len() > count {
                    self.effective[index] = true;
                    start = start.or(Some(first.max(self.parts[index].from)));
                }
            }
            if start.is_some() && state.next_close().is_some_and(|it| it.0 == copy.month) {
                let remedy = tr!("run wattle billing withdraw first, or wait for the close");
                obstacle = Some(Refusal::from(Rejection::MonthLocked).with_remedy(remedy));
            }
            first = first.last_of_month(offset).next();
        }

        let mut plan = copy.plan;
        self.keep_remarks(&mut plan);
        plan.obstacle = obstacle;
        Ok((start, plan))
    }

    fn correct_month(
        &mut self,
        index: usize,
        copy: &mut WorkingCopy,
        first: DeliveryInterval,
        ledger: &Ledger,
        earlier: &[Correction],
    ) -> Result<(), Refusal> {
        let month = copy.month;
        let was_superseded = self.parts[index].is_superseded();
        let is_reached = self.part_affects_month(index, copy, first, earlier);
        let part = &self.parts[index];
        let context = &self.context;

        if is_reached {
            let count = copy.plan.actions.len();
            let corrected = copy.correct(part, self.is_file(), first, context);
            corrected.map_err(|refusal| match part.input {
                Input::Ratio { .. } if refusal.rule.is_none() => refusal.with_remedy(tr!(
                    "submit the opening reading of {0}, or add --through {1}",
                    month,
                    LocalMonth(month.0 - 1)
                )),
                _ => refusal,
            })?;
            if let Input::Ratio { meter, .. } = part.input
                && !self.effective[index]
                && copy.plan.actions.len() > count
                && copy
                    .state()
                    .billing_reads(meter, (first, copy.park().now))
                    .next()
                    .is_some()
            {
                copy.plan.notes.push(tr!(
                    "if the readings of meter {} came from daily or monthly energy that includes \
                     the ratio, import those files again with --replace",
                    meter
                ));
            }
        } else if part.is_superseded() && !was_superseded {
            copy.plan.notes.push(tr!(
                "{} has a value that was entered later, which is kept",
                month
            ));
        }

        // The actions would otherwise outlast the requested period.
        if part.through == Some(month) && !was_superseded {
            let next = first.last_of_month(copy.park().offset()).next();
            let unchanged = WorkingCopy::new(ledger, month, "", context);
            if let Some(old) = unchanged.current(&part.input, next, context) {
                let mut restoration = Correction::new(next, None, old);
                restoration.keeps_demand = part.keeps_demand;
                copy.correct(&restoration, false, next, context)?;
            }
        }
        Ok(())
    }
}
