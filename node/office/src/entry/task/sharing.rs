//! The choice of the common areas and losses that the tenants share.

use tr::tr;
use wattle_formats::record::SharingRule;
use wattle_formats::registration::Point;
use wattle_market::interval::LocalMonth;
use wattle_words::moment;

use super::{FormOrChooser, Task, refusal_message};
use crate::directory;
use crate::entry::{Form, Input, InputKind, text};
use crate::plan::shared_energy;

pub(super) fn rule(task: Task<'_>) -> FormOrChooser {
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
    let check = |name: &str, label, is_ticked: bool| {
        let input = Input::new(name, InputKind::Check, label).optional();
        input.value(is_ticked.then_some("on"))
    };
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
