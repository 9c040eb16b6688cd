//! Opening hours, as a tenant states them and as a report names them.

mod inference;
mod parser;

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tr::tr;

use crate::day::Day;

/// The index of holidays, which follow Monday to Sunday.
const HOLIDAY: usize = 7;
const SUNDAY: usize = 6;
const DAY_NAMES: [&str; 8] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "holidays"];
const ALL_DAY: u32 = (1 << 24) - 1;

/// Hours of the week, such as `Mon-Fri 08:00-18:00; Sat 08:00-12:00`. A partly covered hour counts
/// in full, and holidays are like Sundays unless they are listed. `auto` states no hours.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct OpeningHours(Option<Week>);

/// The hours that a report treats as open and as closed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", schemars(rename = "EfficiencySchedule"))]
pub struct Schedule {
    /// Where the hours come from.
    pub source: HoursSource,
    /// The hours in which consumption is never called waste.
    pub open: OpeningHours,
    /// All other hours.
    pub closed: OpeningHours,
}

/// Where a report's opening hours come from.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HoursSource {
    /// The tenant stated them.
    Stated,
    /// They follow the site's median week.
    Inferred,
    /// The load is too flat to show them, so working days from 06:00 to 21:00 are assumed.
    Assumed,
}

/// One bit per hour, for Monday to Sunday and for holidays.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Week([u32; 8]);

/// Energy in closed hours, and its cost.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClosedUse {
    pub(crate) kwh: f64,
    pub(crate) cny: f64,
}

/// Monday to Sunday and holidays, in the current language.
pub(crate) fn day_names() -> [String; 8] {
    [
        tr!("Mon"),
        tr!("Tue"),
        tr!("Wed"),
        tr!("Thu"),
        tr!("Fri"),
        tr!("Sat"),
        tr!("Sun"),
        tr!("Holidays"),
    ]
}

impl Schedule {
    /// `None` without two weeks of hourly values.
    pub(crate) fn of(days: &[Day], stated: Option<OpeningHours>) -> Option<Schedule> {
        if days.len() < 14 || days.iter().any(|day| day.kwh.len() != 24) {
            return None;
        }
        Schedule::stated(stated).or_else(|| {
            let (week, source) = inference::infer(days);
            Some(Schedule::new(week, source))
        })
    }

    /// The hours that a tenant has stated, if any.
    pub(crate) fn stated(hours: Option<OpeningHours>) -> Option<Schedule> {
        Some(Schedule::new(hours?.0?, HoursSource::Stated))
    }

    fn new(week: Week, source: HoursSource) -> Schedule {
        Schedule {
            source,
            open: OpeningHours(Some(week)),
            closed: OpeningHours(Some(Week(week.0.map(|open| !open & ALL_DAY)))),
        }
    }

    /// Whether the site is closed in an hour. A day off with production is an extra shift, and a
    /// weekend day that the calendar makes a working day has Monday's hours.
    pub(crate) fn is_closed(&self, day: &Day, hour: usize) -> bool {
        let index = match (day.is_workday, day.date.weekday()) {
            (false, _) if day.production.is_some_and(|volume| volume > 0.0) => return false,
            (true, 5..) => 0,
            (false, ..5) => HOLIDAY,
            (_, weekday) => weekday,
        };
        (self.closed.0).is_some_and(|week| week.0[index] >> hour & 1 == 1)
    }

    pub(crate) fn ever_closes(&self) -> bool {
        self.closed.0.is_some_and(|week| week.0 != [0; 8])
    }

    /// The kW in the closed ones among some hours of a day.
    pub(crate) fn closed_loads(&self, day: &Day, hours: Range<usize>) -> impl Iterator<Item = f64> {
        hours
            .filter(|hour| self.is_closed(day, *hour))
            .map(|hour| day.kwh[hour])
    }

    /// What one kW takes in the closed hours of some days.
    pub(crate) fn per_kw(&self, days: &[Day]) -> ClosedUse {
        let hours = days
            .iter()
            .flat_map(|day| (0..24).map(move |hour| (day, hour)));
        let closed = hours.filter(|(day, hour)| self.is_closed(day, *hour));
        ClosedUse {
            kwh: closed.clone().count() as f64,
            cny: closed.map(|(day, hour)| day.prices[hour]).sum(),
        }
    }

    /// What one kW takes in the closed hours of a year of such days.
    pub(crate) fn annual_per_kw(&self, days: &[Day]) -> ClosedUse {
        let sum = self.per_kw(days);
        let years = days.len() as f64 / 365.0;
        ClosedUse {
            kwh: sum.kwh / years,
            cny: sum.cny / years,
        }
    }

    /// The closed hours by group of days, in the current language.
    pub(crate) fn closed_rows(&self) -> Vec<(String, String)> {
        let names = day_names();
        let groups = self.closed.0.into_iter().flat_map(Week::groups);
        let rows = groups.map(|(first, last, hours)| {
            let days = if first == last {
                names[first].clone()
            } else {
                tr!("{0} to {1}", names[first], names[last])
            };
            match hours {
                0 => (days, tr!("never closed")),
                ALL_DAY => (days, tr!("closed all day")),
                _ => (days, tr!("closed {}", ranges(hours).join(", "))),
            }
        });
        rows.collect()
    }
}

impl Week {
    /// The first day, last day and hours of each run of like weekdays, and then of holidays.
    fn groups(self) -> Vec<(usize, usize, u32)> {
        let weekdays: Vec<usize> = (0..HOLIDAY).collect();
        let runs = weekdays.chunk_by(|a, b| self.0[*a] == self.0[*b]);
        runs.chain([&[HOLIDAY][..]])
            .map(|run| (run[0], run[run.len() - 1], self.0[run[0]]))
            .collect()
    }
}

/// A day's hours as texts such as `08:00-18:00`.
fn ranges(hours: u32) -> Vec<String> {
    let hours: Vec<u32> = (0..24).filter(|hour| hours >> hour & 1 == 1).collect();
    hours
        .chunk_by(|a, b| a + 1 == *b)
        .map(|run| format!("{:02}:00-{:02}:00", run[0], run[run.len() - 1] + 1))
        .collect()
}

impl fmt::Display for OpeningHours {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(week) = self.0 else {
            return formatter.write_str("auto");
        };
        let mut groups = week.groups();
        groups.retain(|(first, _, hours)| match *first {
            HOLIDAY => *hours != week.0[SUNDAY],
            _ => *hours != 0 || week.0[..HOLIDAY] == [0; HOLIDAY],
        });
        let rules = groups.into_iter().map(|(first, last, hours)| {
            let mut days = vec![DAY_NAMES[first], DAY_NAMES[last]];
            days.dedup();
            match hours {
                0 => format!("{} off", days.join("-")),
                _ => format!("{} {}", days.join("-"), ranges(hours).join(",")),
            }
        });
        formatter.write_str(&rules.collect::<Vec<_>>().join("; "))
    }
}

impl FromStr for OpeningHours {
    type Err = String;

    fn from_str(text: &str) -> Result<OpeningHours, String> {
        parser::parse(text).ok_or_else(|| {
            tr!(
                "invalid opening hours {}: expected days and 24-hour times, such as \
                 \"Mon-Fri 08:00-18:00; Sat 08:00-12:00\", or 24/7 or auto",
                format!("{text:?}")
            )
        })
    }
}

impl TryFrom<String> for OpeningHours {
    type Error = String;

    fn try_from(text: String) -> Result<OpeningHours, String> {
        text.parse()
    }
}

impl From<OpeningHours> for String {
    fn from(hours: OpeningHours) -> String {
        hours.to_string()
    }
}
