//! The bundled data: an extract of SimBench's profiles, and a park that uses them.

use wattle_ordered::Map;

use jiff::civil::Date;
use thiserror::Error;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::harness::dispatch::Dispatch;
use crate::harness::profile::{
    BuildingProfile, MeterKind, MeterProfile, ParkProfile, ParticipantProfile, PointProfile,
    first_interval_of,
};

pub mod park;
pub mod simbench;
#[cfg(test)]
mod spare_solar;
#[cfg(test)]
mod trading_twins;

use simbench::year::Year;

use park::Tenant;

/// The default first day: a partly cloudy July workday, which the previous day predicts only
/// roughly.
pub const DEFAULT_FIRST_DAY: Date = jiff::civil::date(2016, 7, 8);

/// Why the bundled data cannot serve the days asked for.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum BundledError {
    /// Zero days were requested.
    #[error("the number of days must be at least 1")]
    NoDays,
    /// The days, or the one before the first, are not in the extract.
    #[error(
        "the bundled data does not cover {days} day(s) starting {first_day}; choose from \
         {available}"
    )]
    NotBundled {
        /// The first day asked for.
        first_day: Date,
        /// The number of days asked for.
        days: u64,
        /// The days that can be settled: each span except its first day, which is used only for
        /// forecasts.
        available: String,
    },
}

/// The bundled park for `days` days from `first_day` on, with the meters of the day before for the
/// forecasts.
///
/// The data's German clock is read as the park's own (UTC+8, no daylight saving), so that noon
/// stays noon under Shanghai's tariff. Batteries begin empty at midnight before the day before.
///
/// # Errors
/// [`BundledError`] if the extract does not hold these days and the one before.
pub fn bundled(first_day: Date, days: u64) -> Result<ParkProfile, BundledError> {
    if days == 0 {
        return Err(BundledError::NoDays);
    }
    let spans = simbench::spans();
    let wanted = spans.iter().find_map(|span| {
        let first_row_day = span.day_offset(first_day)?.checked_sub(1)?;
        let row_days = usize::try_from(days).ok()?.checked_add(1)?;
        let end = first_row_day.checked_add(row_days)?;
        (end <= span.days).then_some((span, first_row_day, row_days))
    });
    let Some((span, first_row_day, row_days)) = wanted else {
        let settled_days = |span: &simbench::Span| {
            let first = span.first_day.tomorrow().expect("the extract is of 2016");
            format!("{first} to {}", span.last_day())
        };
        let available = Vec::from_iter(spans.iter().map(settled_days)).join(" and ");
        return Err(BundledError::NotBundled {
            first_day,
            days,
            available,
        });
    };
    let first_interval = first_interval_of(first_day).expect("the extract is of 2016");
    let rows = first_row_day * simbench::INTERVALS_PER_DAY
        ..(first_row_day + row_days) * simbench::INTERVALS_PER_DAY;
    let first_row_interval = DeliveryInterval(first_interval.0 - DeliveryInterval::PER_DAY);
    let column = |name: &str| Some(span.column(name)?[rows.clone()].to_vec());
    let meters = park::TENANTS
        .iter()
        .flat_map(|tenant| meters_of(tenant, &column, first_row_interval))
        .collect();
    Ok(profile(meters, first_interval, days))
}

/// The bundled park in all of 2016. Load meters lack the hour that the German clock skipped.
pub(crate) fn bundled_year() -> ParkProfile {
    let year = Year::bundled();
    let first = first_interval_of(jiff::civil::date(2016, 1, 1)).expect("2016 is after 1970");
    let column = |name: &str| {
        let values = year.column(name)?.into_iter();
        Some(values.map(Option::unwrap_or_default).collect())
    };
    let mut meters = Vec::new();
    for tenant in &park::TENANTS {
        let mut own = meters_of(tenant, &column, first);
        let load = year.column(tenant.load.column).unwrap_or_default();
        for (at, _) in (first.0..).zip(load).filter(|(_, value)| value.is_none()) {
            own[0].energy.remove(&DeliveryInterval(at));
        }
        meters.append(&mut own);
    }
    profile(meters, first, 366)
}

/// The bundled park with these meters.
pub(crate) fn profile(
    meters: Vec<MeterProfile>,
    first_interval: DeliveryInterval,
    days: u64,
) -> ParkProfile {
    ParkProfile {
        source: "bundled SimBench profiles 2016 (ODbL 1.0), roles and ratings by assumption".into(),
        buildings: park::BUILDINGS
            .iter()
            .map(|(id, name)| BuildingProfile {
                id: *id,
                name: (*name).to_owned(),
            })
            .collect(),
        participants: park::TENANTS
            .iter()
            .map(|tenant| ParticipantProfile {
                name: tenant.name.to_owned(),
                role: tenant.role.to_owned(),
            })
            .collect(),
        points: park::TENANTS.iter().map(point_of).collect(),
        meters,
        first_interval,
        intervals: days * DeliveryInterval::PER_DAY,
    }
}

fn point_of(tenant: &Tenant) -> PointProfile {
    PointProfile {
        point: tenant.point,
        participant: tenant.name.to_owned(),
        building: tenant.building,
        rated: tenant.rated_power(),
        strategy: tenant.strategy,
    }
}

/// A tenant's meters from per-unit columns, the battery's by the dispatch rule.
fn meters_of(
    tenant: &Tenant,
    column: &impl Fn(&str) -> Option<Vec<i64>>,
    first: DeliveryInterval,
) -> Vec<MeterProfile> {
    let series = |name: &str, rated_kilowatts: u32| -> Vec<WattHours> {
        column(name)
            .expect("the park names columns of the extract")
            .iter()
            .map(|per_unit| simbench::energy(*per_unit, i64::from(rated_kilowatts) * 1_000))
            .collect()
    };
    let load = series(tenant.load.column, tenant.load.rated_kilowatts);
    let pv = tenant.pv.map(|pv| series(pv.column, pv.rated_kilowatts));
    let dispatched = tenant.battery.map(|battery| {
        let mut dispatch = Dispatch::new(battery);
        load.iter()
            .enumerate()
            .map(|(row, load)| {
                let generation = pv.as_ref().map_or(WattHours(0), |pv| pv[row]);
                dispatch.step(first.plus(row as u64), generation, *load)
            })
            .collect::<Vec<_>>()
    });
    let mut kinds = vec![(MeterKind::Load, load)];
    kinds.extend(pv.map(|pv| (MeterKind::Pv, pv)));
    if let Some(dispatched) = dispatched {
        let charge = dispatched.iter().map(|step| step.charge).collect();
        let discharge = dispatched.iter().map(|step| step.discharge).collect();
        kinds.push((MeterKind::Charge, charge));
        kinds.push((MeterKind::Discharge, discharge));
    }
    meters(tenant, kinds, first)
}

/// A tenant's meters with their energies from an interval on.
pub(crate) fn meters(
    tenant: &Tenant,
    kinds: Vec<(MeterKind, Vec<WattHours>)>,
    first: DeliveryInterval,
) -> Vec<MeterProfile> {
    let interval = |row: usize| DeliveryInterval(first.0 + row as u64);
    kinds
        .into_iter()
        .map(|(meter, values)| MeterProfile {
            point: tenant.point,
            participant: tenant.name.to_owned(),
            building: tenant.building,
            meter,
            energy: values
                .into_iter()
                .enumerate()
                .map(|(row, energy)| (interval(row), energy))
                .collect::<Map<_, _>>(),
        })
        .collect()
}
