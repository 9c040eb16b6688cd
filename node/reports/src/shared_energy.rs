//! Shared energy on a bill, and its calculation in words (docs/reference/shared-energy.md).

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::{Bill, BilledMeter, LineKind};
use wattle_formats::books::{narrow, net_use_by_point};
use wattle_formats::record::SharedEnergy;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_words::shown;
use wattle_words::table::Table;

/// The grid energy of a bill that bears the park's loss uplift, in the month that ends with `last`.
/// A bill does not divide its grid energy by point. If only some of its points have a rate of their
/// own, it is therefore divided by their metered use.
pub fn grid_energy(
    bill: &Bill,
    meters: &[BilledMeter],
    registry: &Registry,
    last: DeliveryInterval,
) -> WattHours {
    let sum = |kind| {
        let lines = bill.lines.iter().filter(|it| it.kind == kind);
        lines.map(|it| i128::from(it.energy.0)).sum::<i128>()
    };
    let has_own_rate = |id: &PointId| {
        let row = registry.points.iter().find(|it| it.point.id == *id);
        row.is_some_and(|it| registry.lease(&it.point, last).loss_bp.is_some())
    };
    let uses = net_use_by_point(meters);
    if !uses.keys().any(has_own_rate) {
        return WattHours(narrow(sum(LineKind::GridEnergy) + sum(LineKind::TrueUp)));
    }
    let used = |it: &WattHours| i128::from(it.0.max(0));
    let sharing = uses.iter().filter(|(id, _)| !has_own_rate(id));
    let part = sum(LineKind::GridEnergy) * sharing.map(|(_, it)| used(it)).sum::<i128>();
    let whole = uses.values().map(used).sum();
    WattHours(narrow(part.checked_div(whole).unwrap_or(0)))
}

/// How the rate follows from the month's measurements, in one sentence.
pub fn rate_formula(shared: &SharedEnergy) -> String {
    let common = shown::energy(shared.common_use);
    let basis = shown::energy(shared.basis);
    let rate = shown::percent(i128::from(shared.rate_bp()));
    match shared.losses {
        Some(losses) => tr!(
            "Sharing rate: (common areas {0} + losses {1}) ÷ all other use {2} = {3}.",
            common,
            shown::energy(losses),
            basis,
            rate
        ),
        None => tr!(
            "Sharing rate: common areas {0} ÷ all other use {1} = {2}.",
            common,
            basis,
            rate
        ),
    }
}

/// What was shared, and who bears it.
pub fn table(shared: &SharedEnergy) -> Table {
    let mut table = Table::of([tr!("Shared energy"), tr!(">kWh")]);
    let kwh = |energy: WattHours| shown::kwh(energy.0.into());
    let part = |energy: Option<WattHours>| energy.map_or_else(|| tr!("not shared"), kwh);
    let common = Some(shared.common_use).filter(|it| it.0 > 0);
    table.row([tr!("Common areas"), part(common)]);
    table.row([tr!("Losses"), part(shared.losses)]);
    table.rule();
    table.row([tr!("On the tenants' bills"), kwh(shared.charged)]);
    table.row([tr!("Borne by the landlord"), kwh(shared.retained())]);
    table
}
