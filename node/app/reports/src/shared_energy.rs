//! Shared energy on a bill, and its calculation in words (docs/reference/shared-energy.md).

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::{Bill, BilledMeter, LineKind};
use wattle_formats::books::{narrow, net_use_by_point};
use wattle_formats::record::{LossBalance, LossBasis, SharedEnergy};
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

/// What that grid energy costs, in nano-yuan. The share is the rate times this amount.
pub fn grid_cost(
    bill: &Bill,
    meters: &[BilledMeter],
    registry: &Registry,
    last: DeliveryInterval,
) -> i128 {
    let lines = || {
        let all = bill.lines.iter();
        all.filter(|it| matches!(it.kind, LineKind::GridEnergy | LineKind::TrueUp))
    };
    let cost: i128 = lines().map(|it| i128::from(it.amount.0)).sum();
    let energy: i128 = lines().map(|it| i128::from(it.energy.0)).sum();
    let bearing = i128::from(grid_energy(bill, meters, registry, last).0);
    (cost * bearing).checked_div(energy).unwrap_or(0)
}

/// Why a month shares other losses than it measured, if it does.
pub fn balance_sentence(balance: &LossBalance) -> Option<String> {
    match (balance.basis, balance.last_rate_bp) {
        (LossBasis::Provisional, Some(rate_bp)) => Some(tr!(
            "A meter was not read, so the losses are shared at the last measured rate of {}. The \
             next month in which all meters are read settles the difference.",
            shown::percent(i128::from(rate_bp))
        )),
        (LossBasis::Measured, _) if balance.overhang.0 < 0 && balance.carried_forward().0 > 0 => {
            Some(tr!(
                "Losses shared: {0} estimated + {1} from earlier months − {2} left for later = \
                 {3}. They are an estimate, because some meters were read before the main meter.",
                shown::energy(balance.added),
                shown::energy(balance.brought_forward),
                shown::energy(balance.carried_forward()),
                shown::energy(balance.shared)
            ))
        }
        (LossBasis::Measured, _) if balance.shared != balance.added => Some(tr!(
            "Losses shared: {0} measured + {1} from earlier months − {2} left for later = {3}.",
            shown::energy(balance.added),
            shown::energy(balance.brought_forward),
            shown::energy(balance.carried_forward()),
            shown::energy(balance.shared)
        )),
        _ => None,
    }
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
