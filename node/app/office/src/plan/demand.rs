//! A month's maximum demand, typed for a point or read from a meter's register.

use tr::tr;
use wattle_client::api::{DraftMonth, FlagKind};
use wattle_formats::bill::BilledMeter;
use wattle_formats::books::Reconciliation;
use wattle_formats::event::Action;
use wattle_formats::metering::Amendment;
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_reports::labels::point_name;
use wattle_words::shown;

use super::correction::{Correction, Input};
use super::reading_rule::lead;
use super::{Doubt, DoubtCode, Plan, Usage};
use crate::readings::demand::{Demand, DemandRegister, by_month};
use crate::{Park, Records, directory};

/// A reading's date leaves its hour open, so a mean power is uncertain by this percentage.
const MEAN_TOLERANCE_PERCENT: i128 = 3;

/// Plans a point's maximum demand, with the ratio applied.
pub fn plan(point: PointId, month: LocalMonth, watts: u32, reason: &str, park: Park<'_>) -> Plan {
    let mut plan = Plan::default();
    if let Some(row) = park.point(point) {
        plan.show(
            tr!("Tenant"),
            park.name(row.point.participant).unwrap_or_default(),
        );
        plan.show(
            tr!("Connection rating, kW"),
            shown::kwh(park.rating(&row.point, month).into()),
        );
    }
    plan.show(
        tr!("Maximum demand in {}, kW", month),
        shown::kwh(watts.into()),
    );
    plan.actions.push(action(point, month, watts, reason));
    plan
}

/// Doubts a maximum that is below the mean. Less than half of it is probably a slipped digit.
pub(crate) fn below_mean(
    point: PointId,
    watts: u32,
    mean_w: i128,
    park: Park<'_>,
) -> Option<Doubt> {
    let watts = i128::from(watts);
    if watts * 100 >= mean_w * (100 - MEAN_TOLERANCE_PERCENT) {
        return None;
    }

    let row = park.point(point)?;
    let text = tr!(
        "{0}: a maximum demand of {1} kW is below the mean power of {2} kW.",
        park.name(row.point.participant).unwrap_or_default(),
        shown::kwh(watts),
        shown::kwh(mean_w)
    );
    Some(Doubt::mistake(DoubtCode::DemandBelowMean, text))
}

/// The same doubts about a draft, whose readings may have been entered after its demands.
pub(crate) fn below_billed_means(draft: &DraftMonth, park: Park<'_>) -> Vec<Doubt> {
    let bills = draft
        .bills
        .iter()
        .filter_map(|it| it.invoice.as_ref()?.billing.as_ref());
    let points = bills.flat_map(|bill| bill.occupancy.iter().map(move |it| (it, &bill.meters)));
    let doubts = points.filter_map(|(own, meters)| {
        below_mean(
            own.point,
            own.entered_w?,
            billed_mean_w(own.point, meters, park)?,
            park,
        )
    });
    doubts.collect()
}

/// A point's mean power, by the meters on its owner's bill.
fn billed_mean_w(point: PointId, meters: &[BilledMeter], park: Park<'_>) -> Option<i128> {
    let rows = || meters.iter().filter(|it| it.point == point);
    let has_import = rows().any(|it| it.kind == MeterKind::Import && !it.is_deducted);
    let counted = rows().filter(|it| it.is_deducted || it.kind == MeterKind::Import || !has_import);
    let energies = counted.map(|row| {
        let sign = if row.kind.is_credit() == row.is_deducted {
            1
        } else {
            -1
        };
        sign * i128::from(row.energy.0)
    });

    let earliest = rows().min_by_key(|it| it.first)?;
    let last = rows().map(|it| it.last).max()?;
    let usage = Usage {
        energy_wh: energies.sum(),
        intervals: last.next().0.saturating_sub(earliest.first.0),
    };
    Some(
        usage
            .with_lead(lead(earliest.meter, earliest.first.minus(1), park))
            .mean_w(),
    )
}

/// Proposes the last demand for each hand-read point that has none in a month. The ledger would
/// bill its mean power instead, and no later reading corrects that.
pub(crate) fn proposals(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) -> Vec<String> {
    let month = draft.status.month;
    let propose = |&(point, watts): &(PointId, u32)| {
        let flag = draft
            .flags
            .iter()
            .find(|it| it.kind == FlagKind::DemandEstimated { point })?;
        let own = draft
            .bills
            .iter()
            .find(|it| Some(it.bill.participant) == flag.participant)?;
        let mut rows = own
            .meters
            .iter()
            .filter(|it| it.point == point && !it.is_deducted);
        let is_hand_read =
            rows.any(|row| !row.kind.is_credit() && park.setup(row.meter, row.last).periodic);

        let mean_w = billed_mean_w(point, &own.meters, park)?;
        let command = format!(
            "wattle metering demand --point {} --month {month} --power {}kW --reason TEXT",
            point.0,
            shown::fixed(watts, 3)
                .trim_end_matches('0')
                .trim_end_matches('.')
        );

        (is_hand_read && mean_w < i128::from(watts)).then(|| {
            tr!(
                "{0} has no maximum demand, and is billed for its mean of {1} kW; to repeat its \
                 last one, run: {2}",
                park.name(own.bill.participant).unwrap_or_default(),
                shown::short_kwh(mean_w),
                command
            )
        })
    };
    reconciliation
        .earlier_demands
        .iter()
        .filter_map(propose)
        .collect()
}

/// Whether the bill of a meter's tenant depends on its maximum demand, in the month of `at`.
pub(crate) fn is_billed(meter: MeterId, at: DeliveryInterval, park: Park<'_>) -> bool {
    let registry = park.registry;
    let last = at.last_of_month(park.offset());
    let Some(row) = directory::point_at(meter, at, park) else {
        return false;
    };
    let own = registry.lease(&row.point, last).demand_price;
    let shares_capacity = park.capacity_prices(at).is_some();
    if shares_capacity {
        // The peaks divide the utility's excess demand charge.
        own != Some(0) || !registry.allows_inclusive(last)
    } else {
        registry
            .month_prices(row.point.id, (at, last))
            .is_some_and(|it| it.demand > 0)
    }
}

/// The correction that a demand is, if its month is closed.
pub fn correction(
    point: PointId,
    month: LocalMonth,
    watts: u32,
    records: &dyn Records,
) -> Option<Correction> {
    let closed = records.closed_month(month)?;
    Some(Correction::new(
        closed.first,
        Some(month),
        Input::PointDemand(point, watts),
    ))
}

pub(super) fn action(point: PointId, month: LocalMonth, watts: u32, reason: &str) -> Action {
    Action::SetDemand {
        point,
        month,
        watts,
        reason: reason.to_owned(),
    }
}

/// One month's maximum-demand register.
#[derive(Debug)]
pub struct DemandEntry {
    /// Its value and status.
    pub demand: Demand,
    /// The point that it belongs to, if it can be entered for one.
    pub point: Option<PointId>,
    /// The registrar's action, unless a value is recorded already.
    pub action: Option<Action>,
}

/// Plans the displayed maximum-demand registers of a meter.
pub fn of_registers(
    registers: impl IntoIterator<Item = impl Into<DemandRegister>>,
    meter: MeterId,
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<DemandEntry> {
    let entry = |mut demand: Demand| {
        let known = records.registers(meter, demand.period);
        let point = known
            .and_then(|known| demand.locate(&known, park))
            .map(|it| it.id);
        let action =
            point.and_then(|point| demand.enter(point, records.demand(demand.month, point)));
        DemandEntry {
            demand,
            point,
            action,
        }
    };
    by_month(registers, meter, park)
        .into_iter()
        .map(entry)
        .collect()
}

/// An entered demand whose register was multiplied by the wrong ratio, at the right one.
pub(super) fn rescaled(watts: u32, wrong: Ratio, right: Ratio) -> u32 {
    let divisor = u128::from(wrong.numerator) * u128::from(right.denominator);
    let product = u128::from(watts) * u128::from(right.numerator) * u128::from(wrong.denominator);
    u32::try_from((product + divisor / 2) / divisor.max(1)).unwrap_or(u32::MAX)
}

/// Plans the entered demands that follow an amendment of a meter's ratio.
pub fn after_amendment(amendment: &Amendment, park: Park<'_>, records: &dyn Records) -> Plan {
    let mut plan = Plan::default();
    let Some(meter) = park.installed(amendment.meter) else {
        return plan;
    };

    let mut first = amendment.from;
    let wrong = meter.ratio(amendment.from);
    while first <= park.now && wrong != amendment.ratio {
        let month = LocalMonth::of(first, park.offset());
        let last = first.last_of_month(park.offset());
        let point = meter.point(last).filter(|_| meter.ratio(last) == wrong);

        if let Some((point, watts)) = point.and_then(|id| Some((id, records.demand(month, id)?))) {
            let mut sharing = park.registry.meters.iter().filter(|meter| {
                !meter.kind.is_credit()
                    && park
                        .installed(meter.id)
                        .is_some_and(|it| it.point(last) == Some(point))
            });
            match (sharing.next(), sharing.next()) {
                (Some(only), None) if only.id == meter.meter => {
                    let new = rescaled(watts, wrong, amendment.ratio);
                    let [old_kw, new_kw] = [watts, new].map(|it| shown::kwh(it.into()));
                    plan.show(
                        tr!("Maximum demand in {}, kW", month),
                        format!("{old_kw} → {new_kw}"),
                    );
                    plan.actions
                        .push(action(point, month, new, &amendment.reason));
                }
                _ => plan.notes.push(not_rescaled(point, month)),
            }
        }
        first = last.next();
    }

    plan
}

pub(super) fn not_rescaled(point: PointId, month: LocalMonth) -> String {
    tr!(
        "the demand entered for {0} in {1} is unchanged, because the point has several meters",
        point_name(point),
        month
    )
}
