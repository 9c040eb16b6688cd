//! What a month's reconciliation shows that the office has left out.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;

use crate::Park;

/// Says how much a month loses, and asks for a plant that has no meter.
pub fn findings(month: &Reconciliation, park: Park<'_>) -> Vec<String> {
    let all = [loss(month), missing_plant(month, park)];
    all.into_iter().flatten().collect()
}

/// A loss below 0.1% of the utility's bill is rounding. Its cause is not named, because the
/// tenants' own prices or fees may already include any of the costs.
fn loss(month: &Reconciliation) -> Option<String> {
    let bill = month.utility_bill.as_ref()?;
    let is_loss = |kept: &Money| kept.0 < -(bill.amount.0 / 1_000).abs();
    let loss = month.money.kept().filter(is_loss)?;
    Some(tr!(
        "The landlord loses {} in this month.",
        shown::money(-i128::from(loss.0))
    ))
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
