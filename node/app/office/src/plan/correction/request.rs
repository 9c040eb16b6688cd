//! A new correction, as it is planned month by month.

use wattle_client::api::ClosedMonth;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::Set;
use wattle_state::State;

use super::input::{Correction, Input};
use super::recorded::MonthActions;
use super::working_copy::{Context, WorkingCopy};
use crate::plan::{DoubtCode, Plan, Refusal};
use crate::review;

#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) whole: Correction,
    pub(super) parts: Vec<Correction>,
    pub(super) context: Context,
    /// Whether each part has changed anything so far.
    pub(super) effective: Vec<bool>,
    /// What was done to each closed month.
    pub(super) months: Vec<MonthActions>,
    /// The old and new values of the closed months, with their doubts.
    pub(super) preview: Plan,
}

impl Request {
    pub(super) fn new(whole: &Correction, context: Context) -> Request {
        let parts = match &whole.input {
            Input::Several(parts) => parts.clone(),
            _ => vec![whole.clone()],
        };
        Request {
            whole: whole.clone(),
            effective: vec![false; parts.len()],
            parts,
            context,
            months: Vec::new(),
            preview: Plan::default(),
        }
    }

    pub(super) fn is_file(&self) -> bool {
        matches!(self.whole.input, Input::Several(_))
    }

    /// Whether the month that starts with `first` has one part's error.
    pub(super) fn part_affects_month(
        &mut self,
        index: usize,
        copy: &WorkingCopy,
        first: DeliveryInterval,
        earlier: &[Correction],
    ) -> bool {
        let current = |input: &Input, at| copy.current(input, at, &self.context);
        self.parts[index].affects_month(copy.state(), &current, first, earlier)
    }

    /// Corrects a closed month's copy. Returns who is liable, unless the month is not concerned.
    pub(super) fn correct_closed(
        &mut self,
        copy: &mut WorkingCopy,
        locked: &State,
        closed: &ClosedMonth,
        earlier: &[Correction],
    ) -> Result<Option<Set<ParticipantId>>, Refusal> {
        let period @ (first, last) = (closed.first, closed.last);
        let before = copy.clone();

        let mut liable = Set::new();
        let mut is_reached = false;
        let mut changed = Vec::new();
        for index in 0..self.parts.len() {
            if !self.part_affects_month(index, copy, first, earlier)
                || self.parts[index].follows_period(locked, last)
            {
                continue;
            }
            let part = &self.parts[index];
            match part.check_closing_read(locked, last) {
                Err(refusal) if self.is_file() => {
                    copy.plan.notes.push(refusal.what);
                    self.keep_remarks(&mut copy.plan);
                    continue;
                }
                checked => checked?,
            }

            let count = copy.plan.actions.len();
            let concerned = part.liable(copy.state(), period);
            copy.correct(part, self.is_file(), first, &self.context)?;
            let is_changed = copy.plan.actions.len() > count;
            if is_changed || !self.is_file() {
                is_reached = true;
                liable.extend(
                    concerned
                        .iter()
                        .chain(part.liable(copy.state(), period).iter())
                        .copied(),
                );
            }
            changed.extend(is_changed.then_some(index));
        }

        if !is_reached {
            return Ok(None);
        }

        for index in changed {
            self.effective[index] = true;
            if let Input::Tenancy(tenancy) = &self.parts[index].input {
                copy.check_registers(tenancy, self.parts[index].from, period)?;
            }
        }
        self.describe(&copy.plan.actions, &before)?;
        copy.derive(&before.registry)?;
        copy.share_again()?;

        let mut plan = std::mem::take(&mut copy.plan);
        liable.extend(plan.actions.iter().flat_map(|it| billed_by(it, copy, last)));
        // The ledger refunds under a cap from the bills as issued, so a refund can be too high.
        let cap = locked
            .months
            .grid()
            .terms_at(last)
            .and_then(|it| it.resale_cap_bp);
        if cap.is_some() && matches!(self.whole.input, Input::Bill(_)) {
            liable.extend(copy.registry.participants.iter().map(|it| it.id));
        }

        let mut record = MonthActions {
            month: closed.month,
            actions: Vec::new(),
            liable: liable.iter().copied().collect(),
            ending: self.whole.meters_ending_in(closed.month),
        };
        record.add(&plan.actions);
        self.months.push(record);
        self.keep_remarks(&mut plan);
        Ok(Some(liable))
    }

    /// Adds a month's old and new values to the preview. A single input is reviewed as stated.
    fn describe(&mut self, actions: &[Action], before: &WorkingCopy) -> Result<(), Refusal> {
        if !matches!(
            self.whole.input,
            Input::Several(_)
                | Input::Tenancy(_)
                | Input::Bill(_)
                | Input::PointDemand(..)
                | Input::Restart(_)
        ) {
            return Ok(());
        }
        let mut plan = Plan::of(actions.iter().cloned());
        plan.answered = vec![DoubtCode::BandMismatch, DoubtCode::BandsMissing];
        review::examine(&mut plan, before.park(), &before.records())?;
        let rows = plan.preview.iter().filter(|(_, value)| value.contains('→'));
        let rows =
            rows.map(|(label, value)| (format!("{} · {label}", before.month), value.clone()));
        self.preview.preview.extend(rows);
        plan.notes.clear();
        self.keep_remarks(&mut plan);
        Ok(())
    }

    /// Takes a plan's notes, and the doubts that no review of a single input repeats.
    pub(super) fn keep_remarks(&mut self, plan: &mut Plan) {
        for note in plan.notes.drain(..) {
            self.preview.note(note);
        }
        for doubt in plan.doubts.drain(..) {
            if !self.preview.doubts.contains(&doubt)
                && !matches!(self.whole.input, Input::Lease(..))
            {
                self.preview.doubts.push(doubt);
            }
        }
    }
}

/// Who is billed on the terms that an action sets.
fn billed_by(action: &Action, copy: &WorkingCopy, last: DeliveryInterval) -> Vec<ParticipantId> {
    let action = action.backdated().unwrap_or_else(|| action.clone());
    let registry = &copy.registry;
    let points = registry
        .points
        .iter()
        .map(|it| &it.point)
        .filter(|point| match &action {
            Action::SetTariff { tariff, .. } => registry.lease(point, last).tariff == *tariff,
            Action::SetLease { point: id, .. }
            | Action::AssignMeter { point: id, .. }
            | Action::SetDemand { point: id, .. }
            | Action::EndPoint { point: id, .. } => *id == point.id,
            Action::SetGridLines { .. } => true,
            _ => false,
        });
    points.map(|it| it.participant).collect()
}
