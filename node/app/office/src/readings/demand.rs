//! Decides which maximum-demand registers are entered.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_client::api::{
    InstalledMeter, MeterRegisters, RegisteredBilling, RegisteredPoint, Registry,
};
use wattle_files::Series;
use wattle_formats::event::Action;
use wattle_formats::registration::{MeterId, MeterKind, Point, Ratio};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_words::moment::of_month;
use wattle_words::shown;

use crate::plan::reading_rule::closable_month;
use crate::{Park, Period};

/// A read in the first days of a month closes the previous month.
const LATE_READ: u64 = 14 * DeliveryInterval::PER_DAY;

/// A maximum-demand register as displayed. Its fourth decimal matters once the ratio is applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DemandRegister {
    pub(crate) at: DeliveryInterval,
    pub(crate) watts: i64,
    /// The fraction of a watt.
    pub(crate) milliwatts: u16,
}

impl From<(DeliveryInterval, i64)> for DemandRegister {
    fn from((at, watts): (DeliveryInterval, i64)) -> Self {
        DemandRegister {
            at,
            watts,
            milliwatts: 0,
        }
    }
}

impl DemandRegister {
    /// The demand registers of a reading sheet, with all their digits.
    pub fn of_series(series: &Series) -> impl Iterator<Item = DemandRegister> {
        registers(series).map(|(at, watts)| DemandRegister {
            at,
            watts,
            milliwatts: series.demand_milliwatts.get(&at).copied().unwrap_or(0),
        })
    }

    fn primary_w(self, ratio: Ratio) -> u32 {
        let shown = self
            .watts
            .saturating_mul(1_000)
            .saturating_add(self.milliwatts.into());
        (ratio.primary(WattHours(shown)) / 1_000)
            .try_into()
            .unwrap_or(u32::MAX)
    }
}

/// A month's maximum demand.
#[derive(Debug, Serialize)]
pub struct Demand {
    meter: MeterId,
    /// The month.
    pub month: LocalMonth,
    /// Primary power.
    pub watts: u32,
    /// Whether it is entered.
    pub status: Status,
    /// The month's intervals.
    #[serde(skip)]
    pub period: Period,
}

/// What happens to a demand register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// It is entered.
    Entered,
    /// The same value was entered before.
    Known,
    /// Another value was entered before, and is kept.
    Differs,
    /// The register does not show the demand of one tenant's point.
    Shared,
    /// The month is closed or fully measured.
    Unneeded,
    /// The registrar's key is missing.
    NoKey,
    /// It exceeds the connection rating.
    AboveRating,
}

impl Demand {
    /// The point to charge. If there is none, the status gives the reason.
    pub fn locate<'a>(&mut self, known: &MeterRegisters, park: Park<'a>) -> Option<&'a Point> {
        let billing = park.registry.billing.as_ref()?;
        let (first, last) = self.period;
        let measured = known
            .registers
            .len()
            .max(known.billing.as_ref().map_or(0, |it| it.energies.len()));
        let is_needed =
            known.open_from.max(billing.from) <= last && measured as u64 <= last.0 - first.0;
        self.status = match sole_point(
            park.installed(self.meter)?,
            self.period,
            park.registry,
            billing,
        ) {
            _ if !is_needed => Status::Unneeded,
            None => Status::Shared,
            Some(row) if self.watts > park.rating(&row.point, self.month) => Status::AboveRating,
            Some(row) => return Some(&row.point),
        };
        None
    }

    /// The action to sign, unless a value was entered before.
    pub fn enter(&mut self, point: PointId, entered: Option<u32>) -> Option<Action> {
        self.status = match entered {
            Some(known) if known == self.watts => Status::Known,
            Some(_) => Status::Differs,
            None => Status::Entered,
        };
        entered.is_none().then(|| Action::SetDemand {
            point,
            month: self.month,
            watts: self.watts,
            reason: tr!("maximum-demand register"),
        })
    }

    /// A sentence that ends with the outcome.
    pub fn describe(&self, outcome: &str) -> String {
        tr!(
            "meter {0}, {1}: maximum demand {2} kW, {3}",
            self.meter,
            self.month,
            shown::kwh(self.watts.into()),
            outcome
        )
    }
}

impl Status {
    /// The outcome in a preview, or the reason why the value needs attention.
    pub fn outcome(self) -> Result<String, String> {
        match self {
            Status::Entered => Ok(tr!("would be entered")),
            Status::Known => Ok(tr!("already entered")),
            Status::Unneeded => Ok(tr!(
                "not entered as new, because the month is closed or fully measured"
            )),
            Status::Differs => Err(tr!("another value was entered earlier")),
            Status::Shared => Err(tr!(
                "the point has several meters, a sub-meter or a change of tenant"
            )),
            Status::NoKey => Err(tr!("the registrar's key is not available")),
            Status::AboveRating => Err(tr!("it exceeds the connection rating")),
        }
    }
}

/// The demand registers of a reading sheet, in watts as displayed.
pub fn registers(series: &Series) -> impl Iterator<Item = (DeliveryInterval, i64)> {
    series
        .reads
        .iter()
        .filter_map(|read| Some((read.interval, read.demand_w?)))
}

/// The highest register of each month, times the ratio. Main meters have no demand charge.
pub(crate) fn by_month(
    registers: impl IntoIterator<Item = impl Into<DemandRegister>>,
    meter: MeterId,
    park: Park<'_>,
) -> Vec<Demand> {
    let has_point = |at| park.installed(meter).and_then(|it| it.point(at)).is_some();
    let registers = registers
        .into_iter()
        .map(Into::into)
        .filter(|it: &DemandRegister| has_point(it.at));
    with_earlier(registers, meter, park)
}

/// Includes the months before the meter was registered, for which notes bill a forgotten tenant.
pub(crate) fn with_earlier(
    registers: impl IntoIterator<Item = impl Into<DemandRegister>>,
    meter: MeterId,
    park: Park<'_>,
) -> Vec<Demand> {
    let Some(meter) = park.installed(meter) else {
        return Vec::new();
    };

    let mut months = BTreeMap::new();
    for register in registers {
        let register: DemandRegister = register.into();
        let at = register.at;
        let watts = register.primary_w(meter.ratio(at));
        let id = meter.point(at).or(meter.points.first().map(|it| it.1));
        let Some(row) =
            point(park.registry, id).filter(|_| register.watts >= 0 && watts > 0 && at < park.now)
        else {
            continue;
        };

        let closed = match park.registry.reading_rule(at) {
            Some(rule) if rule.day > 1 && meter.setup(at).periodic => {
                closable_month(meter.meter, at, park).unwrap_or(at)
            }
            _ => at.minus(LATE_READ),
        };
        let within = match row
            .until
            .filter(|until| *until <= at.plus(DeliveryInterval::PER_DAY))
        {
            Some(move_out) => move_out.minus(1),
            None if meter.point(at).is_none() => closed,
            None => closed.max(row.point.from),
        };
        let highest = months
            .entry(LocalMonth::of(within, park.offset()))
            .or_insert(watts);
        *highest = watts.max(*highest);
    }

    let demand = |(month, watts)| {
        Some(Demand {
            meter: meter.meter,
            month,
            watts,
            status: Status::Unneeded,
            period: of_month(month, park.offset())?,
        })
    };
    months.into_iter().filter_map(demand).collect()
}

fn point(registry: &Registry, id: Option<PointId>) -> Option<&RegisteredPoint> {
    registry.points.iter().find(|row| Some(row.point.id) == id)
}

/// The meter's point, if only this meter shows its import, and it has no sub-meter and one
/// occupant in the month.
fn sole_point<'a>(
    meter: &InstalledMeter,
    (first, last): (DeliveryInterval, DeliveryInterval),
    registry: &'a Registry,
    billing: &RegisteredBilling,
) -> Option<&'a RegisteredPoint> {
    let id = meter.point(last);
    let changes = |installed: &InstalledMeter| {
        let all = installed
            .points
            .iter()
            .map(|row| row.0)
            .chain(installed.setups.iter().map(|row| row.0));
        all.filter(|at| (first..=last).contains(at))
            .chain([first])
            .collect::<Vec<_>>()
    };
    let is_related = |other: &&InstalledMeter| {
        other.points.iter().any(|row| Some(row.1) == id)
            || other
                .setups
                .iter()
                .any(|row| row.1.parent == Some(meter.meter))
    };

    // An import meter's register shows the demand, whatever else the point exports or generates.
    let kind = |id| {
        registry
            .meters
            .iter()
            .find(|it| it.id == id)
            .map(|it| it.kind)
    };
    let is_behind = |other: &InstalledMeter| {
        kind(meter.meter) == Some(MeterKind::Import) && kind(other.meter) != Some(MeterKind::Import)
    };

    let is_shared = billing.meters.iter().filter(is_related).any(|other| {
        changes(other).into_iter().any(|at| {
            if other.meter == meter.meter {
                point(registry, other.point(at)).is_some_and(|it| {
                    Some(it.point.id) != id && it.until.is_none_or(|end| at < end)
                })
            } else {
                other.point(at) == id && !is_behind(other)
                    || other.setup(at).parent == Some(meter.meter)
            }
        })
    });
    let consumes = kind(meter.meter).is_some_and(|kind| !kind.is_credit());
    point(registry, id).filter(|_| consumes && !is_shared)
}
