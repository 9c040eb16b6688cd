//! What a sheet needs signed next: its new rows and changed terms, and then its readings.

use std::collections::BTreeSet;

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::record::Request;

use super::{Conversion, RowStatus};
use crate::entry::CheckedForm;
use crate::plan::Plan;
use crate::plan::tenants::ReadMode;
use crate::upload::readings::{self, plan_of};
use crate::{Fields, Park, Records, review};

/// Reviews the form `list` for whoever signs, as [`crate::entry::task::check`] does.
pub type ListCheck<'a> = &'a mut dyn FnMut(&Fields) -> Option<CheckedForm>;

/// The next signature.
#[derive(Debug)]
pub struct SheetStep {
    /// Whether it registers rows or terms. The sheet must be converted again afterwards.
    pub registers: bool,
    /// What to sign, with the sheet's doubts.
    pub plan: Plan,
    /// Why nothing can be signed.
    pub problem: Option<String>,
    /// The closing readings by their lines, unless it registers.
    pub readings: Vec<(u64, readings::Row)>,
    /// Whether some of the sheet waits for a signature, now or after this one.
    pub waits: bool,
}

impl Conversion<'_> {
    /// Plans the next signature. `fields` has the answers about readings, and `read` as the name of
    /// a [`ReadMode`].
    pub fn next_step(
        &self,
        fields: &Fields,
        waiting: &[&Request],
        check: ListCheck<'_>,
        records: &mut dyn Records,
    ) -> SheetStep {
        let mut step = SheetStep {
            registers: true,
            plan: Plan::default(),
            problem: None,
            readings: Vec::new(),
            waits: false,
        };
        if self.missing_reading_day().is_some() {
            step.problem = Some(tr!("Choose when the meters are read."));
            return step;
        }

        let mode = fields.parse("read").unwrap_or(ReadMode::DayShift);
        let tenants = super::list::of_tenants(self, mode);
        step.add_list(
            tenants.and_then(|it| check(&it)),
            waiting,
            self.park,
            records,
        );

        step.registers = step.problem.is_some() || !step.plan.actions.is_empty();
        if !step.registers {
            let planned = super::registers::plan(self, fields, records);
            let (lines, rows): (Vec<_>, Vec<_>) = planned.into_iter().unzip();
            step.plan.append(plan_of(&rows));
            step.readings = lines.into_iter().zip(rows).collect();

            let landlords = super::list::of_landlord(self, waiting);
            step.add_list(
                landlords.and_then(|it| check(&it)),
                waiting,
                self.park,
                records,
            );
            step.waits |= super::list::is_waiting(self, waiting);
        }

        // The rows themselves show what is new.
        let new = self.rows.iter().filter(|it| it.status == RowStatus::New);
        let lines = BTreeSet::from_iter(new.map(|it| tr!("line {}", it.source.line)));
        step.plan.preview.retain(|it| !lines.contains(&it.0));
        if !step.plan.actions.is_empty() {
            step.plan.doubts.extend(self.doubts.iter().cloned());
        }
        step
    }
}

impl SheetStep {
    /// Adds a reviewed list, without a request that is already waiting.
    fn add_list(
        &mut self,
        list: Option<CheckedForm>,
        waiting: &[&Request],
        park: Park<'_>,
        records: &dyn Records,
    ) {
        let Some(mut list) = list else { return };
        let Some(reviewed) = list.take_reviewed() else {
            let problem = list.form.review.and_then(Result::err);
            self.problem = problem.filter(|it| *it != tr!("There is nothing new to record."));
            return;
        };

        let request = |action: &Action| match action {
            Action::Record(record) => record.request(),
            _ => None,
        };
        // Half of a plant is of no use, so its point waits with its meter.
        let mut actions = reviewed.actions();
        if let [.., last] = actions
            && request(last).is_some()
            && !self.registers
        {
            actions = std::slice::from_ref(last);
        }
        let is_repeated = |it: &Action| request(it).is_some_and(|own| waiting.contains(&&own));
        self.waits |= reviewed.actions().iter().any(|it| request(it).is_some());
        let new = Vec::from_iter(actions.iter().filter(|it| !is_repeated(it)).cloned());

        self.plan.notes.extend(reviewed.notes().iter().cloned());
        if !new.is_empty() {
            self.plan.preview.extend(reviewed.preview().iter().cloned());
            // The review of the whole step raises the doubts about its values again.
            let raised = review::doubts(&new, park, records);
            let own = reviewed
                .doubts()
                .iter()
                .filter(|it| raised.iter().all(|again| again.text != it.text));
            self.plan.doubts.extend(own.cloned());
            self.plan.actions.extend(new);
        }
    }
}
