//! Savings opportunities, and those found in the load outside operating hours.
//!
//! Targets are levels that the site itself has reached in similar weather. Out-of-hours load is the
//! part above the lower quartile, and idle load the part below it, so nothing is counted twice.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::alerts::NIGHT_HOURS;
use crate::chart::{Chart, Quantity};
use crate::date::Date;
use crate::day::Day;
use crate::demand_basis::DemandBasis;
use crate::statistics::{mean, quantile};

/// A savings opportunity.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", schemars(rename = "EfficiencyFinding"))]
pub struct Finding {
    /// What was found.
    #[serde(flatten)]
    pub kind: FindingKind,
    /// The annual energy potential.
    pub kwh_per_year: f64,
    /// The annual cost potential.
    pub cny_per_year: f64,
    /// The evidence.
    pub chart: Chart,
}

/// The type and details of an opportunity.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum FindingKind {
    /// Equipment that sometimes runs outside operating hours.
    OutOfHours,
    /// Load that remains whenever the site is not operating.
    IdleLoad {
        /// Its mean power.
        kw: f64,
        /// Its entire annual energy outside operating hours.
        total_kwh_per_year: f64,
        /// The cost of that energy.
        total_cny_per_year: f64,
    },
    /// A solar plant that has fallen behind its neighbors.
    SolarLoss {
        /// The first affected day.
        since: Date,
        /// The lost share of output, in steps of 0.05.
        share: f64,
    },
    /// A cheaper way to be billed for demand.
    DemandBilling {
        /// The present choice.
        current: DemandBasis,
        /// The cheapest one.
        best: DemandBasis,
    },
}

/// An hour outside operation. Its levels are the measured load, the idle load and the idle target.
struct OffHour<'a> {
    day: &'a Day,
    hour: usize,
    levels: [f64; 3],
}

/// Finds out-of-hours and idle load. Needs two weeks of hourly values.
pub(crate) fn outside_operation(days: &[Day]) -> Vec<Finding> {
    if days.len() < 14 || days.iter().any(|day| day.kwh.len() != 24) {
        return Vec::new();
    }
    let (hours, per_year) = (off_hours(days), 365.0 / days.len() as f64);
    let energy = |level: usize| per_year * hours.iter().map(|off| off.levels[level]).sum::<f64>();
    let cost = |level: usize| {
        per_year
            * hours
                .iter()
                .map(|off| off.levels[level] * off.day.prices[off.hour])
                .sum::<f64>()
    };
    let finding = |kind, level: usize| {
        let points = (0..24).filter_map(|hour| {
            let own = || hours.iter().filter(move |off| off.hour == hour);
            let power = |level: usize| mean(own().map(|off| off.levels[level]));
            own()
                .next()
                .map(|_| (format!("{hour:02}:00"), power(level), power(level + 1)))
        });
        Finding {
            kind,
            kwh_per_year: energy(level) - energy(level + 1),
            cny_per_year: cost(level) - cost(level + 1),
            chart: Chart::new(Quantity::OffHoursPower, points.collect()),
        }
    };
    let idle = FindingKind::IdleLoad {
        kw: mean(hours.iter().map(|off| off.levels[1])),
        total_kwh_per_year: energy(1),
        total_cny_per_year: cost(1),
    };
    let annual = 365.0 * mean(days.iter().map(Day::total));
    let findings = [
        (energy(0) - energy(1) > 0.005 * annual).then(|| finding(FindingKind::OutOfHours, 0)),
        (energy(1) > 0.02 * annual).then(|| finding(idle, 1)),
    ];
    findings.into_iter().flatten().collect()
}

/// Infers the operating hours from the median week, so that regular shifts are not called waste.
fn off_hours(days: &[Day]) -> Vec<OffHour<'_>> {
    let day_type = |day: &Day| match day.is_workday {
        true => 0,
        false => 1 + usize::from(day.date.weekday() != 5),
    };
    let typical = [0, 1, 2].map(|own| {
        let alike = || days.iter().filter(move |day| day_type(day) == own);
        let median = |hour: usize| quantile(alike().map(|day| day.kwh[hour]).collect(), 0.5);
        (0..24).map(median).collect::<Vec<f64>>()
    });
    let week: Vec<f64> = days
        .iter()
        .flat_map(|day| typical[day_type(day)].clone())
        .collect();
    let (low, high) = (quantile(week.clone(), 0.05), quantile(week, 0.95));
    let mut groups: BTreeMap<_, Vec<&Day>> = BTreeMap::new();
    for (day, hour) in days
        .iter()
        .flat_map(|day| (0..24).map(move |hour| (day, hour)))
    {
        let is_producing = day.production.is_some_and(|volume| volume > 0.0);
        let is_off = match high > 1.15 * low {
            true => typical[day_type(day)][hour] < low + 0.3 * (high - low),
            false => !is_producing && (!day.is_workday || NIGHT_HOURS.contains(&hour)),
        };
        // Where process load dominates, a high load at an unusual time is an extra shift.
        let is_overtime = (high > 8.0 * low || (is_producing && !day.is_workday))
            && day.kwh[hour] > low + 0.3 * (high - low);
        if is_off && !is_overtime {
            let band = day
                .temperature
                .map(|[today, _]| (today / 5.0).floor() as i32);
            groups
                .entry((band.ok_or(day.date.month()), hour))
                .or_default()
                .push(day);
        }
    }
    let mut hours = Vec::new();
    for ((_, hour), days) in groups {
        let level = |share| quantile(days.iter().map(|day| day.kwh[hour]).collect(), share);
        let levels = [f64::INFINITY, level(0.25), level(0.1)];
        hours.extend(days.iter().map(|day| OffHour {
            day,
            hour,
            levels: levels.map(|level| level.min(day.kwh[hour])),
        }));
    }
    hours
}
