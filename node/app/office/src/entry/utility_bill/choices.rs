//! The inputs for what tenants pay of a utility bill, and the form in which they wait for a
//! signature.

use tr::tr;
use wattle_formats::record::Record;
use wattle_formats::registration::Point;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;
use wattle_words::{amount, moment};

use crate::checklist::Month;
use crate::entry::checked::{LaterPart, Submission};
use crate::entry::{CheckedForm, Form, Input, InputKind, input_text};
use crate::first_day::has_assumed_prices;
use crate::plan::pass_on::{self, BillPlan, PassOn};
use crate::plan::utility_bill::{self, UtilityBillRequest};
use crate::{Fields, Park, Records, directory};

/// Tells a submitted form whose boxes are all clear from one that never had them.
pub(super) const HAS_CHOICES: &str = "choices";

/// The number of inputs about the tenants' prices, with their heading.
const PRICE_INPUTS: usize = 4;

/// The fields of the form that waits.
const WAITING_FIELDS: [&str; 5] = [
    "month",
    "surcharge",
    "remainder",
    "capacity",
    "power_factor",
];

/// The inputs that the month offers. A park that still has assumed prices is proposed the bill's.
pub(super) fn offered(stage: Month<'_>, park: Park<'_>) -> Vec<Input> {
    let month = stage.month;
    if stage.unclosed.is_none() {
        return Vec::new();
    }

    let mut all = inputs(month, park);
    all.retain(|input| match &*input.name {
        "pass_capacity" => !input.value.is_empty() || pass_on::has_stated_ratings(month, park),
        _ => true,
    });
    if !pass_on::can_bill_at_prices(month, park) {
        all.drain(1..=PRICE_INPUTS);
    } else if has_assumed_prices(month, park) {
        all.iter_mut()
            .filter(|input| input.name == "bill_at")
            .for_each(|input| "on".clone_into(&mut input.value));
    }
    all
}

/// The inputs of all choices, as they apply so far.
pub(super) fn inputs(month: LocalMonth, park: Park<'_>) -> Vec<Input> {
    let current = PassOn::of(month, park);
    let surcharge = current.prices.flatten();
    let label = tr!("Bill at these prices. Leases with their own prices keep them");
    let prices: [Input; PRICE_INPUTS] = [
        Input::heading(tr!("Tenants' prices")),
        Input::check("bill_at", label, surcharge.is_some()),
        Input::new(
            "surcharge",
            InputKind::Number,
            tr!("Plus a surcharge, CNY/kWh"),
        )
        .optional()
        .value(
            surcharge
                .filter(|it| it.0 > 0)
                .map(|it| input_text(it.0, 6)),
        ),
        Input::check(
            "remainder",
            tr!("Add the unexplained remainder to these prices"),
            current.remainder == Some(true),
        ),
    ];
    let mut all = vec![Input::hidden(HAS_CHOICES, 1)];
    all.extend(prices);

    let heading = Input::heading(tr!("Pass on to the tenants, where local rules allow it"));
    let label = tr!("The capacity or demand charge, by each tenant's kVA");
    all.extend([
        heading.hint(Some(pass_on::legal_notice())),
        Input::check("pass_capacity", label, current.capacity == Some(true)),
    ]);
    for point in pass_on::common_areas(month, park) {
        let is_common = current
            .common_areas
            .iter()
            .flatten()
            .any(|it| *it == point.id);
        let mut names = directory::asset_numbers(point.id, park);
        names.insert(0, directory::point_label(point, park));
        let label = tr!("The common area at {}", names.join(" · "));
        all.push(Input::check(&common_field(point), label, is_common));
    }
    all.extend([
        Input::check("losses", tr!("The losses"), current.losses == Some(true)),
        Input::check(
            "pass_power_factor",
            tr!("The power factor adjustment and excess demand"),
            current.power_factor == Some(true),
        ),
    ]);
    all
}

/// The choices that a form states.
pub(super) fn of(
    form: &Form,
    fields: &Fields,
    month: LocalMonth,
    park: Park<'_>,
) -> Result<PassOn, String> {
    if fields.get(HAS_CHOICES).is_none() || form.is_ticked("losses").is_none() {
        return Ok(PassOn::default());
    }

    let surcharge = form.optional("surcharge", amount::printed_price)?;
    let bills_at_prices = form.is_ticked("bill_at");
    if surcharge.is_some() && bills_at_prices == Some(false) {
        return Err(tr!(
            "A surcharge is added only to this bill's prices. Choose those, or clear it."
        ));
    }

    let mut points = pass_on::common_areas(month, park);
    points.retain(|it| form.is_ticked(&common_field(it)) == Some(true));
    Ok(PassOn {
        // A park that has changed to spot or average prices no longer bills at these.
        prices: Some((bills_at_prices == Some(true)).then(|| surcharge.unwrap_or_default())),
        remainder: form.is_ticked("remainder"),
        capacity: form.is_ticked("pass_capacity"),
        common_areas: Some(points.iter().map(|it| it.id).collect()),
        losses: form.is_ticked("losses"),
        power_factor: form.is_ticked("pass_power_factor"),
    })
}

fn common_field(point: &Point) -> String {
    format!("common{}", point.id.0)
}

/// The choices that a browser leaves to the terminal.
pub(super) fn later_part(request: &UtilityBillRequest, planned: &BillPlan) -> Option<LaterPart> {
    let choices = &request.pass_on;
    let prices = choices.prices.flatten().filter(|_| planned.reprices_trades);
    let values = [
        Some(request.month.to_string()),
        prices.map(|it| wattle_words::shown::fixed(it.0, 6)),
        prices.and(choices.remainder).map(|it| it.to_string()),
        choices.capacity.map(|it| it.to_string()),
        choices.power_factor.map(|it| it.to_string()),
    ];
    let fields = WAITING_FIELDS.into_iter().zip(values);
    let fields = fields.filter_map(|(name, value)| Some((name.to_owned(), value?)));

    (planned.routine < planned.plan.actions.len()).then(|| LaterPart {
        start: planned.routine,
        request: Record::of_request("pass-on", fields.collect()),
        must_wait: planned.reprices_trades,
    })
}

/// Plans those choices again, from the bill as it is recorded by now.
pub(in crate::entry) fn waiting_choices(
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let hidden = |name| Input::hidden(name, fields.get(name).unwrap_or_default());
    let form = Form {
        title: tr!("What tenants pay of the utility bill"),
        subject: fields.get("month").unwrap_or_default().to_owned(),
        inputs: WAITING_FIELDS.map(hidden).into(),
        ..Form::default()
    };

    form.submit(fields, (park, records), |form, records| {
        let month = form.required("month", moment::month)?;
        let status = records.billing().unwrap_or_default();
        let bill = utility_bill::recorded(month, &status, records)
            .ok_or_else(|| tr!("{} has no utility bill yet", month))?;

        let mut request = UtilityBillRequest::new(month, bill);
        let surcharge: Option<Price> = form.optional("surcharge", amount::price)?;
        request.pass_on.prices = surcharge.map(Some);
        request.pass_on.remainder = fields.parse("remainder");
        request.pass_on.capacity = fields.parse("capacity");
        request.pass_on.power_factor = fields.parse("power_factor");

        let planned = pass_on::follow_up(&request, &status, park, records);
        let planned = planned.map_err(|it| it.page_text())?;
        if planned.plan.actions.is_empty() {
            return Err(tr!("There is nothing new to record."));
        }
        Ok(Submission {
            later: later_part(&request, &planned),
            ..planned.plan.into()
        })
    })
}
