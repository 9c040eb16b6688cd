//! A rise of the load in closed hours, which stays a finding for as long as its alert is active.

use super::{Finding, FindingKind};
use crate::alerts::{NIGHT_HOURS, WasteAlert, WasteKind};
use crate::chart::{Chart, Quantity};
use crate::day::{Day, between};
use crate::hours::Schedule;
use crate::statistics::mean;

/// A shorter rise may be a spell of weather or overtime.
const DAYS_MIN: i32 = 28;
/// A smaller share of the consumption is within the noise.
const SHARE_MIN: f64 = 0.01;

/// The oldest rise that has lasted, and continues.
pub(crate) fn oldest_lasting_rise(alerts: &[WasteAlert]) -> Option<&WasteAlert> {
    let rises = alerts
        .iter()
        .filter(|it| it.active && it.kind == WasteKind::NightLoad);
    rises
        .filter(|it| it.from.plus(DAYS_MIN) <= it.to)
        .min_by_key(|it| it.from)
}

/// Takes the added load out of `year`, so that no other finding counts it again.
pub(crate) fn extract(
    alert: &WasteAlert,
    all: &[Day],
    year: &mut [Day],
    schedule: &Schedule,
) -> Option<Finding> {
    let before = between(all, alert.from.plus(-42), alert.from);
    let first = year.partition_point(|day| day.date < alert.from);
    let after = &mut year[first..];
    let measured: Vec<f64> = after.iter().map(Day::total).collect();
    // Only the night's excess is adjusted for the weather, so it caps the excess of every hour.
    let night_kw = alert.kwh_per_day.max(0.0) / NIGHT_HOURS.len() as f64;
    // Growth in the open hours excuses the same relative growth in the closed hours.
    let growth = (open_level(after, schedule) / open_level(before, schedule)).max(1.0);
    let mut kwh = 0.0;
    let mut cny = 0.0;
    for (is_workday, hour) in (0..48).map(|it| (it < 24, it % 24)) {
        let is_closed = |day: &Day| day.is_workday == is_workday && schedule.is_closed(day, hour);
        let level = |days: &[Day]| {
            mean(
                days.iter()
                    .filter(|it| is_closed(it))
                    .map(|it| it.kwh[hour]),
            )
        };
        let added = (level(after) - growth * level(before)).clamp(0.0, night_kw);
        for day in after.iter_mut().filter(|it| is_closed(it)) {
            let added = added.min(day.kwh[hour]);
            day.kwh[hour] -= added;
            (kwh, cny) = (kwh + added, cny + added * day.prices[hour]);
        }
    }
    let (weeks, _) = after.as_chunks::<7>();
    let weeks = weeks
        .iter()
        .zip(measured.chunks(7))
        .map(|(days, measured)| {
            (
                days[0].date.to_string(),
                mean(measured.iter().copied()),
                mean(days.iter().map(Day::total)),
            )
        });
    let per_year = 365.0 / after.len() as f64;
    (kwh > SHARE_MIN * measured.iter().sum::<f64>()).then(|| Finding {
        kind: FindingKind::OutOfHours,
        kwh_per_year: kwh * per_year,
        cny_per_year: cny * per_year,
        chart: Chart::new(Quantity::DailyConsumption, weeks.collect()),
    })
}

fn open_level(days: &[Day], schedule: &Schedule) -> f64 {
    let hours = days
        .iter()
        .flat_map(|day| (0..24).map(move |hour| (day, hour)));
    mean(
        hours
            .filter(|(day, hour)| !schedule.is_closed(day, *hour))
            .map(|(day, hour)| day.kwh[hour]),
    )
}

impl Finding {
    /// A rise has no kind of its own, so its chart distinguishes it from other out-of-hours load.
    pub(crate) fn is_rise(&self) -> bool {
        self.kind == FindingKind::OutOfHours && self.chart.quantity == Quantity::DailyConsumption
    }
}
