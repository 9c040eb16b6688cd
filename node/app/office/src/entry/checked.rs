//! A submitted form and its review, which is all that a page or `wattle sign` can sign.

use tr::tr;
use wattle_formats::billing::OPENING_BALANCE;
use wattle_formats::event::Action;
use wattle_formats::record::{RECORD_BYTES_MAX, Record};
use wattle_formats::rejection::Rejection;
use wattle_reports::payment;

use super::TerminalWork;
use super::{Form, InputKind, Review, rejected, task};
use crate::plan::{DoubtCode, Plan, Refusal};
use crate::review::{self, Reviewed};
use crate::{Fields, Park, Records};

/// A form, with the reviewed plan behind [`Form::review`].
#[derive(Debug, Default)]
pub struct CheckedForm {
    /// What is shown.
    pub form: Form,
    reviewed: Option<Reviewed>,
    rejection: Option<Rejection>,
    /// The inputs that still have the recorded values with which they were prefilled.
    unchanged: Vec<String>,
    /// Whether the reviewed actions do all that the review's command would.
    is_whole: bool,
    later: Option<LaterPart>,
}

/// The end of a plan, which can wait for a signature while a browser signs the rest.
#[derive(Debug)]
pub(super) struct LaterPart {
    /// The number of actions before it.
    pub(super) start: usize,
    /// The action that puts it on the waiting list.
    pub(super) request: Action,
    /// Whether it waits even if the ledger would take it from a browser.
    pub(super) must_wait: bool,
}

/// What a form's values ask for.
#[derive(Default)]
pub(super) struct Submission {
    pub(super) plan: Plan,
    /// What signs the plan, unless a page can sign it.
    pub(super) terminal_work: Option<TerminalWork>,
    /// Whether the plan does all that a terminal would, so that a browser may sign it instead.
    pub(super) is_whole: bool,
    /// Whether the inputs were prefilled with recorded values, which empty ones keep.
    pub(super) is_edit: bool,
    pub(super) later: Option<LaterPart>,
}

impl From<Plan> for Submission {
    fn from(plan: Plan) -> Submission {
        Submission {
            plan,
            ..Submission::default()
        }
    }
}

impl From<Form> for CheckedForm {
    fn from(form: Form) -> CheckedForm {
        CheckedForm {
            form,
            ..CheckedForm::default()
        }
    }
}

impl Form {
    /// Takes the submitted values, and plans and reviews them unless the user went back to edit.
    pub(super) fn submit<S: Into<Submission>>(
        mut self,
        fields: &Fields,
        (park, records): (Park<'_>, &mut dyn Records),
        plan: impl FnOnce(&Form, &mut dyn Records) -> Result<S, String>,
    ) -> CheckedForm {
        let step = fields.get("step").filter(|_| !self.inputs.is_empty());
        let mut unchanged = Vec::new();
        for input in &mut self.inputs {
            if step.is_some() && input.kind != InputKind::Hidden {
                let value = fields.get(&input.name).unwrap_or_default().to_owned();
                unchanged.extend((value == input.value).then(|| input.name.clone()));
                input.value = value;
            }
        }
        let submission = step
            .filter(|step| *step != "edit")
            .map(|_| plan(&self, records));
        let mut checked = CheckedForm::from(self);
        checked.form.review = submission.map(|submission| {
            let submission: Submission = submission?.into();
            if submission.is_edit {
                checked.unchanged = unchanged;
            }
            checked.review(submission, park, records)
        });
        checked
    }
}

impl CheckedForm {
    /// The reviewed plan, if the form is submitted and the ledger would accept it.
    pub fn reviewed(&self) -> Option<&Reviewed> {
        self.reviewed.as_ref()
    }

    /// Takes the reviewed plan, in order to sign it.
    pub fn take_reviewed(&mut self) -> Option<Reviewed> {
        self.reviewed.take()
    }

    /// The rule by which the ledger would reject the form.
    pub fn rejection(&self) -> Option<Rejection> {
        self.rejection
    }

    /// Replaces what a browser may not sign by the action that puts the form on the waiting list.
    /// The request holds only what was changed, so that it undoes nothing that is signed before it.
    pub fn delegate(&mut self, permits: &dyn Fn(&Action) -> bool) {
        if let (Some(Ok(review)), Some(reviewed)) = (&mut self.form.review, &self.reviewed)
            && self.is_whole
            && reviewed.actions().iter().all(permits)
        {
            review.actions = reviewed.actions().to_vec();
            review.terminal_work = None;
        }
        let deferred = self
            .defer_later_part(permits)
            .or_else(|| defer(&mut self.form, permits, &self.unchanged));
        match (&self.form.review, &mut self.reviewed) {
            (Some(Ok(_)), Some(reviewed)) => {
                if let Some((count, request)) = deferred {
                    reviewed.defer(count, request);
                }
            }
            (_, reviewed) => *reviewed = None,
        }
    }

    /// Puts only the plan's later part on the waiting list, if that is enough.
    fn defer_later_part(&mut self, permits: &dyn Fn(&Action) -> bool) -> Option<(usize, Action)> {
        let later = self.later.take()?;
        let review = self.form.review.as_mut()?.as_mut().ok()?;
        let (first, rest) = review.actions.split_at_checked(later.start)?;
        if !first.iter().all(permits) || rest.iter().all(permits) && !later.must_wait {
            return None;
        }

        review.actions.truncate(later.start);
        review.actions.push(later.request.clone());
        review.is_waiting = true;
        Some((later.start, later.request))
    }

    /// Makes a form that came from the waiting list take its item off that list, or else refuses it
    /// because it would only wait again.
    pub fn conclude(&mut self, item: u64) {
        let (Some(Ok(review)), Some(reviewed)) = (&mut self.form.review, &mut self.reviewed) else {
            return;
        };
        if review.is_waiting {
            self.form.review = Some(Err(tr!(
                "This browser cannot sign this item. It needs the registrar's or the treasurer's \
                 own key."
            )));
            self.reviewed = None;
            return;
        }
        let decision = Record::of_decision(item, true);
        review.actions.push(decision.clone());
        reviewed.defer(reviewed.actions().len(), decision);
    }

    fn review(
        &mut self,
        submission: Submission,
        park: Park<'_>,
        records: &mut dyn Records,
    ) -> Result<Review, String> {
        let Submission {
            plan,
            terminal_work,
            is_whole,
            later,
            ..
        } = submission;
        self.later = later;
        let mut reviewed = review::review(plan, park, records).map_err(|refusal| {
            self.form.missing.clone_from(&refusal.missing);
            refusal.page_text()
        })?;

        if terminal_work.is_some() {
            self.is_whole = is_whole && reviewed.is_tried() && reviewed.obstacle().is_none();
            reviewed.postpone_obstacle(|it| refusal_text(&it));
        } else if let Some(obstacle) = reviewed.obstacle() {
            self.rejection = obstacle.rule;
            return Err(refusal_text(obstacle));
        } else if !reviewed.is_tried() {
            for action in reviewed.actions() {
                records
                    .rehearse(task::signer(action), action)
                    .map_err(rejected)?;
            }
        }

        let shown = Review {
            facts: reviewed.preview().to_vec(),
            doubts: reviewed.doubts().to_vec(),
            notes: reviewed.notes().to_vec(),
            actions: if terminal_work.is_none() {
                reviewed.actions().to_vec()
            } else {
                Vec::new()
            },
            terminal_work,
            is_waiting: false,
        };
        self.reviewed = Some(reviewed);
        Ok(shown)
    }
}

/// Puts a form on the waiting list unless the browser may sign all of it. Returns the number of
/// actions that the browser still signs, and the request.
pub(super) fn defer(
    form: &mut Form,
    permits: &dyn Fn(&Action) -> bool,
    unchanged: &[String],
) -> Option<(usize, Action)> {
    let review = form.review.as_mut()?.as_mut().ok()?;
    let allowed = review
        .actions
        .iter()
        .take_while(|it| permits(it) && !is_opening_balance(it))
        .count();
    if allowed == review.actions.len() && review.terminal_work.is_none() {
        return None;
    }

    let filled = form
        .inputs
        .iter()
        .filter(|it| !it.value.is_empty() && !unchanged.contains(&it.name));
    let (name, fields): (Vec<_>, Vec<_>) = filled.partition(|it| it.name == "form");
    let name = name.first().map_or("", |it| &it.value);
    let fields = fields.iter().map(|it| (it.name.clone(), it.value.clone()));
    let request = Record::of_request(name, fields.collect());
    if matches!(&request, Action::Record(it) if it.content.len() > RECORD_BYTES_MAX) {
        form.review = Some(Err(tr!(
            "This list needs a signature, and is too long to wait for it. Split it into lists of \
             100 rows."
        )));
        return None;
    }

    // Only a list skips what is already done when it is planned again.
    let is_divisible = name == "list"
        && review
            .doubts
            .iter()
            .all(|doubt| doubt.code != DoubtCode::ValuesDiffer);
    let count = if is_divisible { allowed } else { 0 };
    review.actions.truncate(count);
    review.actions.push(request.clone());
    review.is_waiting = true;
    Some((count, request))
}

/// The ledger would take an opening credit from a browser as a deposit, but no bank statement can
/// confirm it.
fn is_opening_balance(action: &Action) -> bool {
    matches!(
        action,
        Action::Deposit { reference, .. } | Action::ReversePayment { reference, .. }
            if payment::split(reference).0 == OPENING_BALANCE
    )
}

fn refusal_text(obstacle: &Refusal) -> String {
    obstacle.rule.map_or_else(|| obstacle.page_text(), rejected)
}
