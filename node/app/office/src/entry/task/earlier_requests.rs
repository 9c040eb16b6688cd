//! The forms that the utility bill's form has replaced. No page links to them, but a browser of
//! version 0.8 may have put one on the waiting list.

use tr::tr;
use wattle_formats::record::{DemandLine, SharingRule};
use wattle_formats::registration::Point;
use wattle_market::interval::LocalMonth;
use wattle_words::{amount, moment};

use super::{FormOrChooser, Task, refusal_message};
use crate::directory;
use crate::entry::{Form, Input, InputKind, kw, text};
use crate::plan::{demand_line, shared_energy};

pub(super) fn sharing(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let status = task.records.billing().unwrap_or_default();
    let first = shared_energy::first_unlocked(&status, park);
    let last = LocalMonth(first.max(park.today().month()).0 + 1);
    let current = park.registry.sharing_rule(last);
    let points = shared_energy::candidates(first, park);

    let form = Form {
        title: tr!("Shared energy"),
        facts: vec![(
            tr!("Shared among the tenants"),
            shared_energy::describe(current, park),
        )],
        note: Some(tr!(
            "Tick the landlord's metering points that supply common areas. Each tenant bears a \
             part in proportion to its use. Tick nothing to end the sharing."
        )),
        ..Form::default()
    };

    let months = (first.0..=last.0).map(|it| LocalMonth(it).to_string());
    let months = InputKind::Choice(months.map(|it| (it.clone(), it)).collect());
    let check = Input::check;
    let field = |point: &Point| format!("common{}", point.id.0);

    let mut inputs = vec![Input::new("month", months, tr!("First month")).value(Some(first))];
    for point in &points {
        let is_common = current.is_some_and(|it| it.common_points.contains(&point.id));
        let meters = directory::asset_numbers(point.id, park);
        let label = [vec![directory::point_label(point, park)], meters].concat();
        inputs.push(check(&field(point), label.join(" · "), is_common));
    }
    let shares_losses = current.is_some_and(|it| it.shares_losses);
    inputs.push(check("losses", tr!("Also share the losses"), shares_losses));

    task.finish(form, inputs, |form, _| {
        let is_ticked = |name: &str| form.optional(name, text).is_ok_and(|it| it.is_some());
        let common = points.iter().filter(|it| is_ticked(&field(it)));
        let rule = SharingRule::new(
            form.required("month", moment::month)?,
            common.map(|it| it.id).collect(),
            is_ticked("losses"),
        );
        let plan = shared_energy::set_rule(&rule, &status, park);
        Ok(plan.map_err(refusal_message)?.into())
    })
}

pub(super) fn demand_line(task: Task<'_>) -> FormOrChooser {
    let status = task.records.billing().unwrap_or_default();
    let closed = task.records.closed_months();
    let closed = closed
        .iter()
        .filter(|it| it.bill.is_some())
        .map(|it| it.month);
    let open = status.months.iter().filter(|it| it.utility_bill.is_some());
    let months = closed.chain(open.map(|it| it.month));

    let title = tr!("Demand line of the utility bill");
    let all = months.map(|it| (it.0, it.to_string(), it));
    let (form, month) = task.form_for_selection(title, "billed", tr!("Month"), all)?;
    let inputs = [
        Input::new("demand", InputKind::Number, tr!("Maximum demand, kW")),
        Input::new(
            "price",
            InputKind::Number,
            tr!("The utility's demand price, CNY/kW"),
        )
        .hint(Some(tr!("Enter 0 if the bill has no demand charge."))),
    ];

    task.finish(form, inputs, |form, task| {
        let line = DemandLine::new(
            month,
            form.required("demand", kw)?,
            form.required("price", amount::price)?,
        );
        Ok(demand_line::plan(&line, &status, task.park, task.records)
            .map_err(refusal_message)?
            .into())
    })
}
