//! The gap between ordinary nights and those of a site's longest break.
//!
//! It shows that something can be switched off, but not what, so it is a question and no saving.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::day::{Daily, Day, between};
use crate::hours::{HoursSource, Schedule};
use crate::statistics::{mean, quantile};
use wattle_words::date::Date;

const BREAK_DAYS_MIN: usize = 4;
const NIGHT: Range<usize> = 0..5;
/// A break is compared with the nights of this many days before and after it.
const AROUND_DAYS: i32 = 28;
/// A smaller share of the consumption is not worth a question.
const SHARE_MIN: f64 = 0.01;

/// How far the night load fell during the site's longest break.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HolidayGap {
    /// The first day of the break.
    pub from: Date,
    /// Its last day.
    pub to: Date,
    /// The median load of its nights, from 00:00 to 05:00.
    pub holiday_kw: f64,
    /// The same for the closed nights within four weeks of it.
    pub ordinary_kw: f64,
    /// The difference in all closed hours of a year. It is not a saving.
    pub kwh_per_year: f64,
    /// The cost of that energy.
    pub cny_per_year: f64,
}

impl HolidayGap {
    /// The gap, if it is larger than in nine of ten ordinary weeks. Inferred hours can take a night
    /// shift for closed hours, so they give none.
    pub(crate) fn of(year: &[Day], schedule: &Schedule) -> Option<HolidayGap> {
        if schedule.source != HoursSource::Stated {
            return None;
        }
        let days = longest_break(year, schedule)?;
        let from = days[0].date;
        let length = days.len() as i32;

        let night = |day: &Day| {
            let loads = Vec::from_iter(schedule.closed_loads(day, NIGHT));
            (!loads.is_empty()).then(|| (day.date, mean(loads)))
        };
        let nights: Daily = year.iter().filter_map(night).collect();
        let [holiday_kw, ordinary_kw] = levels(&nights, from, length)?;
        let gap_kw = ordinary_kw - holiday_kw;

        let is_ordinary = |start: &Date| {
            start.weekday() == from.weekday()
                && !between(year, *start, start.plus(length))
                    .iter()
                    .any(Day::is_holiday)
        };
        let starts = year.iter().map(|day| day.date).filter(is_ordinary);
        let weeks = starts.filter_map(|start| levels(&nights, start, length));
        let chance_kw = quantile(weeks.map(|[own, around]| around - own).collect(), 0.9);

        let per_kw = schedule.annual_per_kw(year);
        let least_kwh = SHARE_MIN * 365.0 * mean(year.iter().map(Day::total));
        (gap_kw > chance_kw && gap_kw * per_kw.kwh > least_kwh).then(|| HolidayGap {
            from,
            to: from.plus(length - 1),
            holiday_kw,
            ordinary_kw,
            kwh_per_year: gap_kw * per_kw.kwh,
            cny_per_year: gap_kw * per_kw.cny,
        })
    }
}

fn longest_break<'a>(year: &'a [Day], schedule: &Schedule) -> Option<&'a [Day]> {
    let is_off = |day: &Day| !day.is_workday || (0..24).all(|hour| schedule.is_closed(day, hour));
    let runs = year.chunk_by(|a, b| is_off(a) && is_off(b) && a.date.plus(1) == b.date);
    runs.max_by_key(|run| run.len())
        .filter(|run| run.len() >= BREAK_DAYS_MIN)
}

/// The median night load within some days, and around them. The first night and the one after the
/// last day border on work, and count for neither.
fn levels(nights: &Daily, start: Date, length: i32) -> Option<[f64; 2]> {
    let loads = |days: Range<i32>| {
        nights
            .range(start.plus(days.start)..start.plus(days.end))
            .map(|(_, kw)| *kw)
    };
    let within = Vec::from_iter(loads(1..length));
    let around =
        Vec::from_iter(loads(-AROUND_DAYS..0).chain(loads(length + 1..length + 1 + AROUND_DAYS)));
    (!within.is_empty() && !around.is_empty()).then(|| [within, around].map(|it| quantile(it, 0.5)))
}
