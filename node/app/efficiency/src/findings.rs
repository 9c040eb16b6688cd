//! Savings opportunities, and those found in the load outside opening hours.

pub(crate) mod rise;

use serde::{Deserialize, Serialize};

use crate::chart::{Chart, Quantity};
use crate::day::Day;
use crate::demand::DemandBasis;
use crate::hours::Schedule;
use crate::statistics::mean;
use wattle_words::date::Date;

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
    /// A rise of the load in closed hours, which has lasted since the start of an active alert.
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

/// The load in closed hours, if it is over 2% of consumption. `days` have hourly values.
pub(crate) fn idle_load(days: &[Day], schedule: &Schedule) -> Option<Finding> {
    let (kwh, cny) = closed_use(days, schedule);
    let consumption = 365.0 * mean(days.iter().map(Day::total));

    let points = (0..24).filter_map(|hour| {
        let mut loads = days
            .iter()
            .flat_map(|day| schedule.closed_loads(day, hour..hour + 1))
            .peekable();
        loads.peek()?;
        let kw = mean(loads);
        Some((format!("{hour:02}:00"), kw, kw))
    });

    (kwh > 0.02 * consumption).then(|| Finding {
        kind: FindingKind::IdleLoad {
            kw: kwh / schedule.annual_per_kw(days).kwh,
            total_kwh_per_year: kwh,
            total_cny_per_year: cny,
        },
        kwh_per_year: 0.0,
        cny_per_year: 0.0,
        chart: Chart::new(Quantity::OffHoursPower, points.collect()),
    })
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
