//! A move-out, and a lease.

use tr::tr;
use wattle_formats::registration::{ParticipantId, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::leases::{describe, tariff_name};
use wattle_words::{amount, moment};

use super::closing;
use super::{FormOrChooser, Task, reason, reason_input, refusal_message};
use crate::entry::{Input, InputKind, kw, tariff, text, yuan};
use crate::plan::correction::{self, Correction};
use crate::plan::lease::{LeaseChange, LeasePlanner, LeasePricing, keep_reasons_private};
use crate::plan::replacement::{self, Difference};
use crate::plan::{Plan, tenancy};
use crate::{Park, directory, values};

/// How many past months a lease can be corrected for.
const MONTHS_BACK: u32 = 24;

pub(super) fn move_out(task: Task<'_>) -> FormOrChooser {
    let (mut form, point) = task.about_point(tr!("Move out"))?;
    let park = task.park;
    let others = park
        .registry
        .participants
        .iter()
        .filter(|it| it.id != point.participant);
    let others = others
        .map(|it| (it.id.to_string(), it.name.clone()))
        .collect();
    let row = park.point(point.id).expect("it was chosen from these");
    form.facts
        .extend(row.until.map(|it| (tr!("Billed until"), park.time(it))));

    let end = Input::new("from", InputKind::Date, tr!("First day after the tenancy"));
    let cancel = Input::new("cancel", InputKind::Check, tr!("Cancel the move-out")).optional();
    let end = if row.until.is_some() {
        end.optional()
    } else {
        end
    };

    let mut meters = directory::meters_of(point.id, park.now, park);
    meters.retain(|id| row.until.is_none() && park.setup(*id, park.now).periodic);
    let readings = Vec::from_iter(meters.iter().flat_map(|id| closing::inputs(*id, &task)));
    let others = [
        Input::new(
            "successor",
            InputKind::Choice(others),
            tr!("Next tenant, if already registered"),
        )
        .optional(),
        reason_input(),
    ];
    let inputs = [end].into_iter().chain(readings).chain(others);
    let inputs = inputs.chain(row.until.map(|_| cancel));

    task.finish(form, inputs, |form, task| {
        let from = match form.optional("cancel", text)? {
            Some(_) => None,
            None => Some(form.required("from", |it| park.interval(it))?),
        };
        let Some(from) = from.filter(|from| row.until.is_none_or(|end| *from <= end)) else {
            if form.optional("successor", text)?.is_some() {
                return Err(tr!(
                    "Change the date first, and then enter the move-out again with the next tenant."
                ));
            }
            let difference = Difference::new(String::new(), tenancy::change_end(row, from, park));
            let mut calculated =
                replacement::calculate([&difference], (&[], &reason(form)?), task.records)
                    .map_err(refusal_message)?;
            calculated.iter_mut().for_each(|it| it.overwritten.clear());
            return Ok(calculated
                .ok_or_else(|| tr!("There is nothing new to record."))?
                .into_plan()
                .into());
        };

        let open = task.records.first_unclosed().unwrap_or_default();
        let successor = form.optional("successor", |it| it.parse().map_err(|_| tr!("Choose…")))?;
        let mut plan = tenancy::move_out(point, from, open, successor.map(ParticipantId), park);
        closing::add(&meters, from, form, task, &mut plan)?;
        if !task.is_closed(from) {
            return task.backdate_if_past(plan, form);
        }

        let next = park
            .registry
            .participants
            .iter()
            .find(|it| Some(it.id.0) == successor);
        let input = correction::Input::MoveOut(point.id, next.cloned());
        (plan.actions, plan.notes) = Default::default();
        task.correction(
            plan,
            Correction::new(from, None, input),
            form.required("reason", text)?,
        )
    })
}

/// A choice of the park's tariffs, each by its name.
pub(super) fn tariff_input(at: DeliveryInterval, park: Park<'_>) -> Input {
    let ids = tariff::of_park(at, park).into_keys();
    let choices = ids.map(|id| (id.to_string(), tariff_name(id, park.registry, at)));
    Input::new(
        "tariff",
        InputKind::Choice(choices.collect()),
        tr!("Tariff"),
    )
    .optional()
}

pub(super) fn lease(task: Task<'_>) -> FormOrChooser {
    let (mut form, point) = task.about_point(tr!("Lease"))?;
    let park = task.park;
    let now = park.today().month();
    let first = LocalMonth::of(point.from, park.offset());
    let months = first.0.max(now.0 - MONTHS_BACK)..=first.0.max(now.0 + 2);
    let months = months.rev().map(|it| LocalMonth(it).to_string());

    let at = park.now.max(point.from);
    let current = describe(&park.registry.lease(point, at), None, (park.registry, at));
    form.facts.push((tr!("Current terms"), current));
    form.note = Some(tr!("Empty fields keep their values."));

    let number = |name, label| Input::new(name, InputKind::Number, label).optional();
    let inputs = [
        Input::new(
            "month",
            InputKind::Choice(months.map(|it| (it.clone(), it)).collect()),
            tr!("First month"),
        )
        .value(Some(if first >= now {
            first
        } else {
            LocalMonth(now.0 + 1)
        })),
        tariff_input(at, park),
        number("fixed-price", tr!("Fixed price, CNY/kWh")),
        number("average-uplift", tr!("Uplift on the average price, %")),
        number("demand", tr!("Demand price, CNY/kW")),
        number("fee", tr!("Monthly fee, CNY")),
        number("loss-uplift", tr!("Loss uplift, %")),
        Input::new(
            "bears-share",
            InputKind::Check,
            tr!("Bears shared energy on top of its own price"),
        )
        .optional(),
        number("connection", tr!("Connection rating, kW")),
        Input::new("end", InputKind::Check, tr!("Return to the park's terms")).optional(),
        reason_input().hint(Some(tr!(
            "For a month that has begun. This tenant and the regulator see it."
        ))),
    ];

    task.finish(form, inputs, |form, task| {
        let month = form.required("month", moment::month)?;
        let from =
            moment::of_month(month, park.offset()).map_or(point.from, |it| it.0.max(point.from));
        let tariff = form.optional("tariff", |it| it.parse().map_err(|_| tr!("Choose…")))?;

        let pricing = [
            tariff.map(|id| LeasePricing::Tariff(TariffId(id))),
            form.optional("fixed-price", amount::price)?
                .map(LeasePricing::Fixed),
            form.optional("average-uplift", amount::percent)?
                .map(LeasePricing::Average),
        ];
        let mut pricing = pricing.into_iter().flatten();
        let change = LeaseChange {
            pricing: pricing.next(),
            connection_w: form.optional("connection", kw)?,
            demand_price: form.optional("demand", values::demand)?.map(|it| it.0),
            fee: form.optional("fee", yuan)?,
            loss_bp: form.optional("loss-uplift", amount::percent)?,
            bears_share: form.optional("bears-share", text)?.is_some(),
            ..LeaseChange::default()
        };

        if change.bears_share && change.loss_bp.is_some() {
            return Err(tr!("Choose either a loss uplift or shared energy."));
        }
        let ends = form.optional("end", text)?.is_some();
        if pricing.next().is_some() || ends && change != LeaseChange::default() {
            return Err(tr!(
                "Choose only one of a tariff, a fixed price, an average price and the park's terms."
            ));
        }

        let mut plan = Plan::default();
        let mut planner = LeasePlanner::new(park).map_err(refusal_message)?;
        planner
            .add((point, from), (!ends).then_some(&change), &mut plan)
            .map_err(refusal_message)?;
        if !task.is_closed(from) {
            let mut submission = task.backdate_if_past(plan, form)?;
            keep_reasons_private(&mut submission.plan, park);
            return Ok(submission);
        }

        if ends {
            return Err(tr!(
                "For a closed month, enter the right tariff, price or fee."
            ));
        }

        let correction = Correction::new(from, None, correction::Input::Lease(point.id, change));
        task.correction(Plan::default(), correction, form.required("reason", text)?)
    })
}
