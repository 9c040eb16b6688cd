//! What a month's reconciliation shows that the office has left out.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;

use super::{PassOn, common_areas, has_stated_ratings};
use crate::Park;

/// Says why a month loses money, and asks for a plant that has no meter.
pub fn findings(month: &Reconciliation, park: Park<'_>) -> Vec<String> {
    let all = [unpassed_costs(month, park), missing_plant(month, park)];
    all.into_iter().flatten().collect()
}

fn unpassed_costs(month: &Reconciliation, park: Park<'_>) -> Option<String> {
    let loss = month.money.kept().filter(|it| *it < Money::ZERO)?;
    let chosen = PassOn::of(month.month, park);
    let basic = month.utility_lines.as_ref().and_then(|it| it.basic);
    let has_demand_price = park
        .registry
        .month_terms
        .last()
        .is_some_and(|it| it.terms.prices.demand > 0);
    let has_uplift = park.registry.billing.iter().any(|it| {
        it.terms_at(super::billed_period(month.month, park).last)
            .loss_bp
            > 0
    });

    let mut costs = Vec::new();
    let basic = basic.filter(|_| chosen.capacity != Some(true) && !has_demand_price);
    if let Some(charge) = basic {
        costs.push(tr!(
            "the capacity or demand charge of {}",
            shown::money(charge.amount())
        ));
    }
    if chosen.common_areas.is_some_and(|it| it.is_empty())
        && !common_areas(month.month, park).is_empty()
    {
        costs.push(tr!("the common areas"));
    }
    let losses = month.energy.losses.filter(|it| *it > WattHours::ZERO);
    if let Some(losses) = losses.filter(|_| chosen.losses != Some(true) && !has_uplift) {
        costs.push(tr!("losses of {} kWh", shown::short_kwh(losses.0.into())));
    }

    let text = (!costs.is_empty()).then(|| {
        tr!(
            "The landlord loses {0} in this month, and the tenants do not pay for {1}. The utility \
             bill's form can pass those on.",
            shown::money(-i128::from(loss.0)),
            costs.join(&tr!(", "))
        )
    })?;
    Some(
        if basic.is_some() && !has_stated_ratings(month.month, park) {
            tr!(
                "{} For the capacity charge, first add each tenant's kVA to the billing sheet.",
                text
            )
        } else {
            text
        },
    )
}

fn missing_plant(month: &Reconciliation, park: Park<'_>) -> Option<String> {
    let has_plant = park.registry.meters.iter().any(|it| it.kind.is_credit());
    let exports = month.billed_export().is_some_and(|it| it > WattHours::ZERO);
    let has_surplus = month.energy.losses_bp.is_some_and(|it| it < -100);
    (!has_plant && (exports || has_surplus)).then(|| {
        tr!(
            "The park exports energy, or uses more than it buys, but no solar plant has a meter. If \
             it has a plant, add that meter's row to the billing sheet."
        )
    })
}
