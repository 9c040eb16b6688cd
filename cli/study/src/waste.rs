//! The waste that `wattle efficiency report` identifies at each party's points, and in the whole
//! park.

use std::iter::Sum;

use serde::Serialize;
use wattle_efficiency::day::{Day, Sample};
use wattle_efficiency::findings::closed_use;
use wattle_efficiency::hours::Schedule;
use wattle_efficiency::inputs::Inputs;
use wattle_efficiency::report::{EfficiencyReport, Site};
use wattle_market::interval::DeliveryInterval;
use wattle_words::date::Date;

use super::park::Park;
use super::point::Point;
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
    /// All consumption in closed hours, whether avoidable or not, and its cost in nano-yuan.
    pub(super) closed_wh_per_year: i64,
    pub(super) closed_cost_per_year: i128,
}

impl Waste {
    /// The waste of each party.
    pub(super) fn of_parties(park: &Park, prices: &Prices) -> Vec<Waste> {
        let blanks = blanks(park, prices);
        let of_party = |party| {
            let points = park
                .points
                .iter()
                .filter(|it| it.party == party && it.has_curve());
            points.map(|it| Waste::of_point(it, &blanks, prices)).sum()
        };
        (0..park.parties.len()).map(of_party).collect()
    }

    /// The waste of everything behind the main meter, as one site.
    pub(super) fn of_main_meter(park: &Park, prices: &Prices) -> Waste {
        let load = |index| {
            let points = park.points.iter().map(|it| it.reading(index).load);
            (points.sum::<i64>() - park.excess.reading(index).load).max(0)
        };
        let samples = blanks(park, prices)
            .into_iter()
            .enumerate()
            .map(|(index, blank)| Sample {
                kwh: load(index) as f64 / 1e3,
                ..blank
            });
        Waste::of_samples(&Vec::from_iter(samples), prices)
    }

    fn of_point(point: &Point, blanks: &[Sample], prices: &Prices) -> Waste {
        let measured = (0..blanks.len()).filter(|index| point.has_load(*index));
        let samples = measured.map(|index| Sample {
            kwh: point.reading(index).load as f64 / 1e3,
            ..blanks[index]
        });
        Waste::of_samples(&Vec::from_iter(samples), prices)
    }

    fn of_samples(samples: &[Sample], prices: &Prices) -> Waste {
        let mut days = Day::complete(samples);
        for day in &mut days {
            day.is_workday = prices.is_workday(day.date.first(prices.offset()));
        }
        let site = Site {
            days: days.clone(),
            ..Site::default()
        };
        let report = EfficiencyReport::new(site, &Inputs::default());
        if report.measured_days < DAYS_MIN {
            return Waste::default();
        }
        days.retain(|day| day.total() > 0.0);
        let year = &days[days.len() - report.measured_days..];
        let (kwh, cny) = report
            .schedule
            .filter(|it| ever_closes(year, it))
            .map(|it| closed_use(year, &it))
            .unwrap_or_default();
        let progress = report.progress;
        Waste {
            closed_wh_per_year: (kwh * 1e3).round() as i64,
            closed_cost_per_year: (cny * 1e9).round() as i128,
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
            closed_wh_per_year: sum.closed_wh_per_year + part.closed_wh_per_year,
            closed_cost_per_year: sum.closed_cost_per_year + part.closed_cost_per_year,
            examined_points: sum.examined_points + part.examined_points,
            identified_wh_per_year: sum.identified_wh_per_year + part.identified_wh_per_year,
            identified_value_per_year: sum.identified_value_per_year
                + part.identified_value_per_year,
            goal_wh_per_year: sum.goal_wh_per_year + part.goal_wh_per_year,
        })
    }
}

/// Each interval's time and price, without any energy.
fn blanks(park: &Park, prices: &Prices) -> Vec<Sample> {
    let blank = |at: DeliveryInterval| Sample {
        date: Date::of(at.start(), prices.offset()),
        hour: prices.days.quarter(at) / 4,
        kwh: 0.0,
        price: prices.retail(at).0 as f64 / 1e6,
    };
    park.intervals().map(blank).collect()
}

/// A site whose load hardly falls, such as a cold store, has no closed hours to infer.
fn ever_closes(days: &[Day], schedule: &Schedule) -> bool {
    let level = days.iter().map(Day::total).sum::<f64>() / (24 * days.len()) as f64;
    let steady = days.iter().map(|day| Day {
        kwh: vec![level; 24],
        ..day.clone()
    });
    closed_use(days, schedule).0 < 0.95 * closed_use(&Vec::from_iter(steady), schedule).0
}
