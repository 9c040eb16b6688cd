//! What a month's reconciliation shows that the office has left out.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;

use super::costs::{Bearer, ChosenBill, Cost};
use super::{PassOn, has_stated_ratings};
use crate::Park;
use crate::plan::utility_lines;

/// Says why a month loses money, and asks for a plant that has no meter.
pub fn findings(month: &Reconciliation, park: Park<'_>) -> Vec<String> {
    let all = [explained_loss(month, park), missing_plant(month, park)];
    all.into_iter().flatten().collect()
}

/// A loss below 0.1% of the utility's bill is rounding, so the tenants' prices cover its costs.
fn explained_loss(month: &Reconciliation, park: Park<'_>) -> Option<String> {
    let bill = month.utility_bill.as_ref()?;
    let is_loss = |kept: &Money| kept.0 < -(bill.amount.0 / 1_000).abs();
    let loss = month.money.kept().filter(is_loss)?;

    let exports = month
        .prices
        .exports
        .map_or(0, |it| i128::from(it.0) * i128::from(bill.exported.0));
    let chosen = ChosenBill {
        lines: &utility_lines::recorded(month.month, park),
        purchases: i128::from(bill.amount.0) + exports,
        imported: bill.imported,
        choices: PassOn::of(month.month, park),
    };
    let mut costs = chosen.costs(park);
    costs.retain(|(cost, bearer)| *bearer == Bearer::Landlord && !cost.is_credit());

    let losses = month.energy.losses.filter(|it| *it > WattHours::ZERO);
    let texts = Vec::from_iter(costs.iter().filter_map(|(cost, _)| match cost {
        Cost::LineLosses => Some(tr!("losses of {} kWh", shown::short_kwh(losses?.0.into()))),
        other => Some(other.text()),
    }));
    if texts.is_empty() {
        return None;
    }

    let text = tr!(
        "The landlord loses {0} in this month, and the tenants do not pay for {1}. The utility \
         bill's form can pass those on.",
        shown::money(-i128::from(loss.0)),
        texts.join(&tr!(", "))
    );
    let has_basic = costs.iter().any(|(cost, _)| matches!(cost, Cost::Basic(_)));
    if has_basic && !has_stated_ratings(month.month, park) {
        return Some(tr!(
            "{} For the capacity charge, first add each tenant's kVA to the billing sheet.",
            text
        ));
    }
    Some(text)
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
