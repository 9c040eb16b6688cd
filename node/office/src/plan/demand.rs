//! A month's maximum demand, typed for a point or read from a meter's register.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::registration::MeterId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_words::shown;

use super::Plan;
use crate::readings::demand::{Demand, by_month};
use crate::{Park, Records};

/// Plans a point's maximum demand, with the ratio applied.
pub fn plan(point: PointId, month: LocalMonth, watts: u32, reason: &str, park: Park<'_>) -> Plan {
    let mut plan = Plan::default();
    if let Some(row) = park
        .registry
        .points
        .iter()
        .find(|row| row.point.id == point)
    {
        plan.show(
            tr!("Tenant"),
            park.name(row.point.participant).unwrap_or_default(),
        );
        plan.show(
            tr!("Connection rating, kW"),
            shown::kwh(row.point.connection_w.into()),
        );
    }
    plan.show(
        tr!("Maximum demand in {}, kW", month),
        shown::kwh(watts.into()),
    );
    plan.actions.push(action(point, month, watts, reason));
    plan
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
#[non_exhaustive]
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
    registers: impl IntoIterator<Item = (DeliveryInterval, i64)>,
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
