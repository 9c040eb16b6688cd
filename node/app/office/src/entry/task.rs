//! The forms for routine changes to tenants, meters, leases and accounts.
//!
//! A browser signs what its key permits. Anything else goes on the waiting list as the filled-in
//! form, and `wattle sign` reviews it again through the same function.

mod account;
mod closing;
mod earlier_requests;
mod list;
mod meter;
mod payment_options;
mod plant;
mod purchase;
mod settings;
mod sheet;
mod tenancy;

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::record::Request;
use wattle_formats::registration::{MeterId, ParticipantId, Point, Role, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_words::moment;

use super::TerminalWork;
use super::checked::Submission;
use super::{CheckedForm, Form, Input, InputKind, tariff, text};
use crate::checklist::Month;
use crate::plan::correction::{Correction, CorrectionPlan};
use crate::plan::tenants::{COLUMNS, dated};
use crate::plan::{Plan, Refusal};
use crate::{Fields, Park, Records, directory};
pub(crate) use list::closing_field;
pub use list::list_fields;
pub(crate) use sheet::sheet_request;

/// A form in the making.
struct Task<'a> {
    fields: &'a Fields,
    park: Park<'a>,
    records: &'a mut dyn Records,
}

/// A form, or the question which tenant, point or meter it concerns.
type FormOrChooser = Result<CheckedForm, Box<Form>>;

/// The form that the field `form` names.
pub fn check(fields: &Fields, park: Park<'_>, records: &mut dyn Records) -> Option<CheckedForm> {
    let name = fields.get("form")?;
    let task = Task {
        fields,
        park,
        records,
    };

    let built = match name {
        "tenant" => list::tenant(task),
        "details" => list::details(task),
        "list" => Ok(list::list(task)),
        "sheet" => Ok(sheet::sheet(task)),
        "utility-bill" => return utility_bill(task),
        "demand-line" => earlier_requests::demand_line(task),
        "pass-on" => Ok(super::utility_bill::waiting_choices(
            fields,
            park,
            task.records,
        )),
        "move-out" => tenancy::move_out(task),
        "plant" => plant::plant(task),
        "lease" => tenancy::lease(task),
        "prices" => Ok(prices(task)?),
        "handover" => meter::handover(task),
        "replacement" => meter::replacement(task),
        "ratio" => meter::ratio(task),
        "reading" => meter::reading(task),
        "demand" => meter::demand(task),
        "credit" => account::credit(task),
        "payout" => account::payout(task),
        "note" => account::note(task),
        "payment-code" => payment_options::form(task),
        "purchase" => purchase::form(task)?,
        "sharing" => earlier_requests::sharing(task),
        "payee" => settings::payee(task)?,
        "hours" => settings::hours(task),
        "holidays" => settings::holidays(task),
        "park-prices" => settings::park_prices(task),
        _ => return None,
    };

    let mut checked = built.unwrap_or_else(|question| (*question).into());
    checked.form.inputs.push(Input::hidden("form", name));
    Some(checked)
}

/// The fields with which a form from the waiting list is reviewed again.
pub fn request_fields(request: &Request) -> Fields {
    let fields = request.fields.iter();
    let fields = fields.fold(Fields::default(), |all, (name, value)| {
        all.with(name, value)
    });
    fields.with("form", &request.form).with("step", "review")
}

/// Reviews a form from the waiting list against the current ledger.
pub fn check_request(request: &Request, park: Park<'_>, records: &mut dyn Records) -> CheckedForm {
    let mut checked = check(&request_fields(request), park, records).unwrap_or_else(|| {
        CheckedForm::from(Form {
            title: request.form.clone(),
            ..Form::default()
        })
    });
    let incomplete = || Err(tr!("This form is incomplete, or from a newer version."));
    checked.form.review.get_or_insert_with(incomplete);
    checked
}

/// Whether a waiting form changes what is billed for an interval, or for an earlier one.
pub(crate) fn starts_by(request: &Request, last: DeliveryInterval, park: Park<'_>) -> bool {
    if [
        "details",
        "credit",
        "payout",
        "note",
        "utility-bill",
        "demand-line",
    ]
    .contains(&request.form.as_str())
    {
        return false;
    }

    let column = COLUMNS.iter().position(|it| it.name == "from");
    let start = |(name, value): &(String, String)| match name.as_str() {
        "month" => Some(moment::of_month(moment::month(value).ok()?, park.offset())?.0),
        "from" | "since" => park.interval(value).ok(),
        // A reading at the start of a month closes the month before.
        "at" => Some(park.interval(value).ok()?.minus(1)),
        _ if name.starts_with("row") => {
            let cell = value.split('\t').nth(column?)?;
            park.interval(cell)
                .ok()
                .or_else(|| park.interval(&wattle_files::local_time(cell)?).ok())
        }
        _ => None,
    };
    request
        .fields
        .iter()
        .filter_map(start)
        .any(|first| first <= last)
}

/// The office that signs an action.
pub fn signer(action: &Action) -> Role {
    crate::review::office(action).unwrap_or(Role::Registrar)
}

/// A closed month's utility bill, whose notes wait for a signature.
fn utility_bill(task: Task<'_>) -> Option<CheckedForm> {
    let status = task.records.billing()?;
    let closed = task.records.closed_months();
    let month = Month::select(task.fields.parse("month"), &status, &closed, task.park);
    Some(super::utility_bill::check(
        month,
        &status,
        task.fields,
        task.park,
        task.records,
    ))
}

/// Next month's prices, or those of the month in the field `month`.
fn prices(task: Task<'_>) -> Option<CheckedForm> {
    let Task {
        fields,
        park,
        records,
    } = task;
    let first = fields
        .parse("month")
        .and_then(|it| moment::of_month(it, park.offset()));
    let from = first.map_or(tariff::upcoming(park).0, |(first, _)| first);
    let from = from.max(park.billed_from().map_or(from, |first| first.min(park.now)));
    let all = tariff::in_force(from, park);
    let id = fields
        .parse("tariff")
        .map(TariffId)
        .or_else(|| tariff::of_park(from, park).into_keys().next())?;
    Some(tariff::check(all.get(&id)?, from, fields, park, records))
}

impl<'a> Task<'a> {
    /// Starts a form about the item that the field `name` selects from `all`.
    fn form_for_selection<T>(
        &self,
        title: String,
        name: &str,
        label: String,
        all: impl Iterator<Item = (u32, String, T)>,
    ) -> Result<(Form, T), Box<Form>> {
        let mut form = Form {
            title,
            ..Form::default()
        };
        let mut choices = Vec::new();
        for (id, subject, item) in all {
            if self.fields.parse(name) == Some(id) {
                form.inputs.push(Input::hidden(name, id));
                return Ok((Form { subject, ..form }, item));
            }
            choices.push((id.to_string(), subject));
        }
        choices.sort_by(|a, b| a.1.cmp(&b.1));
        // The empty step keeps the choice from being reviewed as the whole form.
        form.inputs = vec![
            Input::new(name, InputKind::Choice(choices), label),
            Input::hidden("step", ""),
        ];
        Err(Box::new(form))
    }

    fn about_tenant(&self, title: String) -> Result<(Form, ParticipantId), Box<Form>> {
        let all = self.park.registry.participants.iter();
        self.form_for_selection(
            title,
            "participant",
            tr!("Tenant"),
            all.map(|it| (it.id.0, it.name.clone(), it.id)),
        )
    }

    fn about_point(&self, title: String) -> Result<(Form, &'a Point), Box<Form>> {
        let all = self.park.registry.points.iter().map(|row| &row.point);
        let all = all.map(|it| (it.id.0, directory::point_label(it, self.park), it));
        self.form_for_selection(title, "point", tr!("Metering point"), all)
    }

    fn about_meter(&self, title: String) -> Result<(Form, MeterId), Box<Form>> {
        let all = directory::devices(self.park).map(|it| it.0);
        let all = all.map(|id| (id.0, directory::label(id, self.park.now, self.park), id));
        self.form_for_selection(title, "meter", tr!("Meter"), all)
    }

    /// Adds the inputs and, once they are submitted, their review.
    fn finish(
        self,
        mut form: Form,
        inputs: impl IntoIterator<Item = Input>,
        plan: impl FnOnce(&Form, &mut Task<'_>) -> Result<Submission, String>,
    ) -> FormOrChooser {
        form.inputs.extend(inputs);
        Ok(self.submit(form, plan))
    }

    fn submit(
        self,
        form: Form,
        plan: impl FnOnce(&Form, &mut Task<'_>) -> Result<Submission, String>,
    ) -> CheckedForm {
        let Task {
            fields,
            park,
            records,
        } = self;
        form.submit(fields, (park, records), |form, records| {
            plan(
                form,
                &mut Task {
                    fields,
                    park,
                    records,
                },
            )
        })
    }

    /// Whether an interval belongs to a closed month, which only notes can correct.
    fn is_closed(&self, at: DeliveryInterval) -> bool {
        self.records.closed_months().iter().any(|it| at <= it.last)
    }

    /// Backdates what starts in the past.
    fn backdate_if_past(&self, mut plan: Plan, form: &Form) -> Result<Submission, String> {
        if plan.actions.is_empty() {
            return Err(tr!("There is nothing new to record."));
        }
        if self.park.allows_backdating() {
            let reason = reason(form)?;
            let open = self.park.next_open();
            let all = plan.actions.into_iter();
            plan.actions = all.map(|it| dated(it, &reason, open)).collect();
        }
        Ok(plan.into())
    }

    /// A correction. `preview` describes it.
    fn correction(
        &self,
        mut preview: Plan,
        correction: Correction,
        reason: String,
    ) -> Result<Submission, String> {
        let calculated = self.records.correction(&correction, &reason);
        let is_calculated = calculated.is_some();
        let plan = match calculated {
            Some(calculated) => calculated.map(CorrectionPlan::into_plan),
            None => correction
                .review_only_plan(&reason, self.park)
                .map(|mut plan| {
                    plan.notes.push(tr!(
                    "The bills are recalculated when this is signed. Closed months get debit and \
                     credit notes for the differences."
                ));
                    plan
                }),
        };
        preview.append(plan.map_err(refusal_message)?);
        preview.show(tr!("Reason"), &reason);
        Ok(Submission {
            is_whole: is_calculated && !preview.actions.is_empty(),
            ..in_terminal(
                preview,
                TerminalWork::Correction(Box::new(correction), reason),
            )
        })
    }
}

/// A plan that waits for the office's own keys.
pub(super) fn in_terminal(plan: Plan, work: TerminalWork) -> Submission {
    Submission {
        terminal_work: Some(work),
        ..plan.into()
    }
}

fn reason_input() -> Input {
    let hint = tr!("For a date in the past. Tenants and the regulator see it.");
    Input::new("reason", InputKind::Text, tr!("Reason"))
        .optional()
        .hint(Some(hint))
}

fn reason(form: &Form) -> Result<String, String> {
    Ok(form
        .optional("reason", text)?
        .unwrap_or_else(|| tr!("recorded after the event")))
}

fn refusal_message(refusal: Refusal) -> String {
    refusal.page_text()
}
