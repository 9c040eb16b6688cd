//! Savings opportunities, and those found in the load outside opening hours.

mod closed;
pub(crate) mod rise;

use serde::{Deserialize, Serialize};

use crate::chart::{Chart, Quantity};
use crate::date::Date;
use crate::day::Day;
use crate::demand_basis::DemandBasis;
use crate::hours::Schedule;
use crate::statistics::mean;
use closed::ClosedHour;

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
    /// Equipment that runs in some closed hours, but not in others. With a chart of daily
    /// consumption, it has done so since the start of an active alert.
    OutOfHours,
    /// Load that remains whenever the site is closed. Readings cannot show how much of it is
    /// needed, so its potential is zero.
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

/// Finds out-of-hours and idle load in days with hourly values.
pub(crate) fn outside_operation(days: &[Day], schedule: &Schedule) -> Vec<Finding> {
    let (hours, per_year) = (closed::analyze(days, schedule), 365.0 / days.len() as f64);
    let annual = |value: &dyn Fn(&ClosedHour) -> f64| {
        let hours = hours.iter().flatten();
        per_year * hours.map(|hour| hour.days * value(hour)).sum::<f64>()
    };
    let idle_kw = |hour: &ClosedHour| hour.kw - hour.avoidable_kw;
    let chart = |actual: &dyn Fn(&ClosedHour) -> f64| {
        let points = (0..24).filter_map(|hour| {
            let both = hours.map(|hours| hours[hour]);
            let days: f64 = both.iter().map(|own| own.days).sum();
            let power = |kw: &dyn Fn(&ClosedHour) -> f64| {
                both.iter().map(|own| own.days * kw(own)).sum::<f64>() / days
            };
            (days > 0.0).then(|| (format!("{hour:02}:00"), power(actual), power(&idle_kw)))
        });
        Chart::new(Quantity::OffHoursPower, points.collect())
    };
    let consumption = 365.0 * mean(days.iter().map(Day::total));
    let (avoidable, idle) = (annual(&|hour| hour.avoidable_kw), annual(&idle_kw));
    let out_of_hours = (avoidable > 0.005 * consumption).then(|| Finding {
        kind: FindingKind::OutOfHours,
        kwh_per_year: avoidable,
        cny_per_year: annual(&|hour| hour.avoidable_kw * hour.price),
        chart: chart(&|hour| hour.kw),
    });
    let idle = (idle > 0.02 * consumption).then(|| Finding {
        kind: FindingKind::IdleLoad {
            kw: idle / annual(&|_| 1.0),
            total_kwh_per_year: idle,
            total_cny_per_year: annual(&|hour| idle_kw(hour) * hour.price),
        },
        kwh_per_year: 0.0,
        cny_per_year: 0.0,
        chart: chart(&idle_kw),
    });
    out_of_hours.into_iter().chain(idle).collect()
}

/// The annual kWh and CNY of all closed hours, whether avoidable or not. `days` have hourly values.
pub fn closed_use(days: &[Day], schedule: &Schedule) -> (f64, f64) {
    let annual = |value: fn(&Day, usize) -> f64| {
        let of_day = |day: &Day| {
            (0..24)
                .filter(|hour| schedule.is_closed(day, *hour))
                .map(|hour| value(day, hour))
                .sum()
        };
        365.0 * mean(days.iter().map(of_day))
    };
    (
        annual(|day, hour| day.kwh[hour]),
        annual(|day, hour| day.kwh[hour] * day.prices[hour]),
    )
}
