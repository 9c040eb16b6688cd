//! Deprecated forms, whose reviews cannot be signed through `Sign::of`.

use wattle_client::api::{BillingStatus, RegisteredTariff};
use wattle_formats::event::Action;
use wattle_formats::record::Request;
use wattle_formats::registration::Point;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::account::Customer;

use super::read::MeterRead;
use super::{Form, checked, demand, payment, tariff, task, utility_bill};
use crate::checklist::Month;
use crate::{Fields, Park, Records};

/// The form for a maximum demand.
#[deprecated(since = "0.4.0", note = "use `demand::check`")]
pub fn demand_form(
    point: &Point,
    stage: Month<'_>,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
    demand::check(point, stage, fields, park, records).form
}

/// The form for a payment.
#[deprecated(since = "0.4.0", note = "use `payment::check`")]
pub fn payment_form(
    customers: &[Customer],
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
    // The records of an earlier caller need not have the accounts.
    let fetched = payment::check(
        customers,
        fields,
        park,
        &mut crate::FetchedRecords::of_customers(customers),
    );
    let mut form = fetched.form;
    let actions = form.review.iter().flatten().flat_map(|it| &it.actions);
    let rejection = actions
        .map(|it| records.rehearse(task::signer(it), it))
        .find_map(Result::err);
    if let Some(rejection) = rejection {
        form.review = Some(Err(super::rejected(rejection)));
    }
    form
}

/// The form for a tariff's prices.
#[deprecated(since = "0.4.0", note = "use `tariff::check`")]
pub fn tariff_form(
    tariff: &RegisteredTariff,
    from: DeliveryInterval,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
    tariff::check(tariff, from, fields, park, records).form
}

/// The form for a utility bill.
#[deprecated(since = "0.4.0", note = "use `utility_bill::check`")]
pub fn utility_bill_form(
    month: Month<'_>,
    status: &BillingStatus,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
    utility_bill::check(month, status, fields, park, records).form
}

/// The form that the field `form` names.
#[deprecated(since = "0.4.0", note = "use `task::check`")]
pub fn task_form(fields: &Fields, park: Park<'_>, records: &mut dyn Records) -> Option<Form> {
    Some(task::check(fields, park, records)?.form)
}

/// Reviews a form from the waiting list against the current ledger.
#[deprecated(since = "0.4.0", note = "use `task::check_request`")]
pub fn reopen(request: &Request, park: Park<'_>, records: &mut dyn Records) -> Form {
    task::check_request(request, park, records).form
}

/// Replaces what a browser may not sign by the action that puts the form on the waiting list.
#[deprecated(since = "0.4.0", note = "use `CheckedForm::delegate`")]
pub fn delegate(form: &mut Form, permits: &dyn Fn(&Action) -> bool) {
    checked::defer(form, permits, &[]);
}

impl MeterRead<'_> {
    /// The form. At the time of a recorded reading, it corrects that reading.
    #[deprecated(since = "0.4.0", note = "use `MeterRead::check`")]
    pub fn form(&self, fields: &Fields, records: &mut dyn Records) -> Form {
        self.check(fields, records).form
    }
}
