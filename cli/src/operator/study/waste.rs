//! The waste that `wattle efficiency report` identifies at each party's points.

use std::iter::Sum;

use serde::Serialize;
use wattle_efficiency::date::Date;
use wattle_efficiency::day::{Day, Sample};
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::report::{EfficiencyReport, Site};
use wattle_market::calendar::DayKind;

use super::park::{Park, Point};
use super::prices::Prices;

/// A point with fewer fully measured days is not examined.
const DAYS_MIN: usize = 28;

/// A potential that has been identified, and not yet saved.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Waste {
    /// The points whose load was measured well enough. The other figures cover only those.
    pub(super) examined_points: usize,
    pub(super) identified_wh_per_year: i64,
    /// Its value at retail prices, in nano-yuan.
    pub(super) identified_value_per_year: i128,
    /// A tenth of the consumption.
    pub(super) goal_wh_per_year: i64,
}

impl Waste {
    /// The waste of each party.
    pub(super) fn of_parties(park: &Park, prices: &Prices) -> Vec<Waste> {
        let blank = |at| Sample {
            date: Date::of(at, prices.offset()),
            hour: prices.days.quarter(at) / 4,
            kwh: 0.0,
            price: prices.retail(at).0 as f64 / 1e6,
        };
        let blanks: Vec<Sample> = park.intervals().map(blank).collect();
        let of_party = |party| {
            let points = park.points.iter().filter(|point| point.party == party);
            points.map(|it| Waste::of_point(it, &blanks, prices)).sum()
        };
        (0..park.parties.len()).map(of_party).collect()
    }

    fn of_point(point: &Point, blanks: &[Sample], prices: &Prices) -> Waste {
        let measured = (0..blanks.len()).filter(|index| point.has_load[*index]);
        let samples = measured.map(|index| Sample {
            kwh: point.readings[index].load as f64 / 1e3,
            ..blanks[index]
        });
        let mut days = Day::complete(&samples.collect::<Vec<_>>());
        for day in &mut days {
            let kind = prices.days.kind(day.date.first(prices.offset()));
            day.is_workday = matches!(kind, DayKind::Workday | DayKind::WorkedWeekend);
        }
        let site = Site {
            days,
            ..Site::default()
        };
        let report = EfficiencyReport::new(site, &Inputs::default());
        if report.measured_days < DAYS_MIN {
            return Waste::default();
        }
        let progress = report.progress;
        Waste {
            examined_points: 1,
            identified_wh_per_year: (progress.identified_kwh_per_year * 1e3).round() as i64,
            identified_value_per_year: (progress.identified_cny_per_year * 1e9).round() as i128,
            goal_wh_per_year: (progress.target_kwh_per_year * 1e3).round() as i64,
        }
    }
}

impl Sum for Waste {
    fn sum<I: Iterator<Item = Waste>>(parts: I) -> Waste {
        parts.fold(Waste::default(), |sum, part| Waste {
            examined_points: sum.examined_points + part.examined_points,
            identified_wh_per_year: sum.identified_wh_per_year + part.identified_wh_per_year,
            identified_value_per_year: sum.identified_value_per_year
                + part.identified_value_per_year,
            goal_wh_per_year: sum.goal_wh_per_year + part.goal_wh_per_year,
        })
    }
}
