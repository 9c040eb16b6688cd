//! Which month a sheet bills, and when its meters were read.

use std::collections::BTreeMap;

use tr::tr;
use wattle_files::sheet::{BillingSheet, SheetRole, SheetRow};
use wattle_formats::record::{HandReadPool, ReadingRule};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::date::Date;
use wattle_words::moment;

use super::matching::Directory;
use super::values::RowValues;
use crate::plan::Refusal;
use crate::plan::reading_rule::{READING_DAY_MAX, day_of_month, has_periodic_meters, needed_day};
use crate::{Park, Records};

#[derive(Debug, Clone, Copy)]
pub(super) struct SheetPeriod {
    pub(super) month: LocalMonth,
    /// The month's first billed interval, and its last.
    pub(super) first: DeliveryInterval,
    pub(super) last: DeliveryInterval,
    /// The interval at whose start the meters were read.
    pub(super) read_at: DeliveryInterval,
    /// The reading day that the park needs, if that time does not fit its own.
    pub(super) other_day: Option<u8>,
    /// Whether the sheet is that of the month before the park's first, which it only opens.
    pub(super) is_opening: bool,
    /// Whether it is a first round on February 28. That date cannot tell a park that reads at the
    /// month's end from one that reads on the 28th.
    pub(super) is_ambiguous: bool,
}

impl SheetPeriod {
    /// A date decides, or else the title's month, or else what is already recorded.
    pub(super) fn of(
        sheet: &BillingSheet,
        directory: &Directory<'_>,
        park: Park<'_>,
        records: &dyn Records,
    ) -> Result<SheetPeriod, Refusal> {
        let billed_from = park.billed_from().unwrap_or(park.now);
        let of_rows = commonest(sheet.rows.iter().filter_map(|it| row_time(it, park)));
        let stated = of_rows.or_else(|| time(sheet.date.as_ref()?, park));
        let titled = || Some(closing(titled_month(sheet, park)?, park));
        let read_at = stated
            .or_else(|| {
                titled()
                    .or_else(|| recorded(sheet, directory, records))
                    .map(|it| it.min(park.now))
            })
            .unwrap_or_else(|| due(directory, billed_from, park, records));
        if read_at > park.now {
            let what = tr!(
                "the readings are dated {}, which is in the future",
                park.time(read_at)
            );
            return Err(Refusal::new(what, tr!("correct the date")));
        }

        let around = LocalMonth::of(read_at, park.offset());
        let months = [around.0.saturating_sub(1), around.0].map(LocalMonth);
        let closes = |month: &LocalMonth| {
            let (early, late) =
                rule(*month, park).closing_window(range(*month, park).1, park.offset());
            (early..=late).contains(&read_at.minus(1))
        };
        let closed = months.into_iter().find(closes);
        let day = day_of_month(read_at, park).min(READING_DAY_MAX);
        let other = ReadingRule::new(billed_from, day, HandReadPool::Excluded);
        let distance = |month: &LocalMonth| {
            other
                .closing_day(range(*month, park).1, park.offset())
                .0
                .abs_diff(read_at.0)
        };
        let month = closed
            .or_else(|| months.into_iter().min_by_key(distance))
            .unwrap_or(around);

        let is_early = stated.is_none() && titled().is_some_and(|closing| closing > park.now);
        if let Some(title) = titled_month(sheet, park).filter(|title| is_early && *title != month) {
            let what = tr!("the sheet is that of {}, which is not over", title);
            return Err(Refusal::new(
                what,
                tr!("correct its title, or state the date of its readings"),
            ));
        }

        let is_missed = closed.is_none();
        let other_day = needed_day(read_at, rule(month, park), park).or(is_missed.then_some(day));

        let is_opening = range(month, park).1.next() == billed_from;
        let (month, read_at) = match is_opening {
            true => (LocalMonth(month.0 + 1), billed_from),
            false => (month, read_at),
        };
        let (first, last) = range(month, park);
        if last < billed_from {
            let what = tr!(
                "readings of {0} close {1}, but the park's bills start with {2}",
                park.time(read_at),
                month,
                LocalMonth::of(billed_from, park.offset())
            );
            return Err(Refusal::new(
                what,
                tr!("use a later sheet, or correct the date"),
            ));
        }
        let mut period = SheetPeriod {
            month,
            first: first.max(billed_from),
            last,
            read_at,
            other_day,
            is_opening,
            is_ambiguous: false,
        };
        // A sheet that is dated March 1 has the same time as one of the day before.
        let mut dates = sheet.rows.iter().filter_map(|row| row.get(SheetRole::Date));
        let is_last_day = |text: &str| {
            let at = park.interval(text);
            at.is_ok_and(|at| LocalMonth::of(at, park.offset()) == month)
        };
        period.is_ambiguous = period.ends_short_february(park)
            && (dates.any(is_last_day) || sheet.date.as_deref().is_some_and(is_last_day));
        if period.is_ambiguous && sheet.reading_day == Some(READING_DAY_MAX) {
            period.read_at = last.next().minus(DeliveryInterval::PER_DAY);
            period.other_day = sheet.reading_day;
        }
        Ok(period)
    }

    /// Whether the sheet may set the park's reading day, because nothing has been billed by it.
    pub(super) fn sets_reading_day(&self, park: Park<'_>) -> Option<u8> {
        self.other_day.filter(|_| self.is_first_round(park))
    }

    fn ends_short_february(&self, park: Park<'_>) -> bool {
        let end = self.last.next();
        let last_day = end.minus(DeliveryInterval::PER_DAY)..=end;

        day_of_month(self.last, park) == READING_DAY_MAX
            && last_day.contains(&self.read_at)
            && rule(self.month, park).day == 1
            && self.is_first_round(park)
    }

    fn is_first_round(&self, park: Park<'_>) -> bool {
        park.billed_from() == Some(self.first) || !has_periodic_meters(park.registry)
    }

    /// When the round before was due, if this one fits the park's reading day.
    pub(super) fn previous_round(&self, park: Park<'_>) -> Option<DeliveryInterval> {
        let previous = LocalMonth(self.month.0.checked_sub(1)?);
        self.other_day.is_none().then(|| closing(previous, park))
    }

    pub(super) fn text(&self, park: Park<'_>) -> String {
        let before = self.read_at.minus(1);
        if before == before.last_of_month(park.offset()) {
            tr!("the end of {}", Date::of(before.start(), park.offset()))
        } else {
            park.time(self.read_at)
        }
    }
}

/// The month in a sheet's title. Without a year, it is the latest such month up to the next one.
fn titled_month(sheet: &BillingSheet, park: Park<'_>) -> Option<LocalMonth> {
    if let Some(stated) = &sheet.month {
        return moment::month(stated).ok();
    }

    let number = u32::from(sheet.month_of_year?);
    let next = LocalMonth::of(park.now, park.offset()).0 + 1;
    let mut recent = (0..=next).rev().take(12);
    recent
        .find(|month| month % 12 + 1 == number)
        .map(LocalMonth)
}

/// The time in a row's own cell. A month stands for the day that closes it.
pub(super) fn row_time(row: &SheetRow, park: Park<'_>) -> Option<DeliveryInterval> {
    let cell = row.get(SheetRole::Date)?;
    time(cell, park).or_else(|| Some(closing(moment::month(cell).ok()?, park).min(park.now)))
}

/// A month's last day stands for its end, or for now while it lasts. As the park's reading day, the
/// 28th of February is like that of any other month.
fn time(text: &str, park: Park<'_>) -> Option<DeliveryInterval> {
    let at = park.interval(text).ok()?;
    let end = at.plus(DeliveryInterval::PER_DAY);
    let is_last_day = end == at.last_of_month(park.offset()).next()
        && at != closing(LocalMonth::of(at, park.offset()), park);
    Some(if is_last_day {
        end.min(park.now).max(at)
    } else {
        at
    })
}

fn range(month: LocalMonth, park: Park<'_>) -> (DeliveryInterval, DeliveryInterval) {
    moment::of_month(month, park.offset()).unwrap_or_default()
}

fn rule(month: LocalMonth, park: Park<'_>) -> ReadingRule {
    let (first, last) = range(month, park);
    let day = park.registry.reading_day().unwrap_or(1);
    let recorded = park.registry.reading_rule(last);
    recorded.unwrap_or(ReadingRule::new(first, day, HandReadPool::Excluded))
}

fn closing(month: LocalMonth, park: Park<'_>) -> DeliveryInterval {
    rule(month, park).closing_day(range(month, park).1, park.offset())
}

/// The time at which most of the sheet's registers are already recorded.
fn recorded(
    sheet: &BillingSheet,
    directory: &Directory<'_>,
    records: &dyn Records,
) -> Option<DeliveryInterval> {
    let time = |row: &SheetRow| {
        let values = RowValues::of(row, false).ok()?;
        let latest = records.latest(directory.likely_meter(row)?)?;
        // The meter of a vacant unit shows the same every month.
        let has_moved = values.previous != values.current;
        has_moved
            .then_some((latest.register == values.current?.total).then_some(latest.interval.next()))
    };
    commonest(sheet.rows.iter().filter_map(time))?
}

/// The reading day after the latest round, or the last one that has passed.
fn due(
    directory: &Directory<'_>,
    billed_from: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> DeliveryInterval {
    let latest = directory.hand_read().filter_map(|it| records.latest(it));
    let latest = commonest(latest.map(|it| it.interval.next())).unwrap_or(billed_from);
    let first = LocalMonth::of(billed_from, park.offset());
    let current = LocalMonth::of(park.now, park.offset());

    let days = (first.0..=current.0.max(first.0)).map(|it| closing(LocalMonth(it), park));
    let passed = Vec::from_iter(days.filter(|it| *it <= park.now));
    let is_later = |it: &&DeliveryInterval| **it > latest.plus(2 * DeliveryInterval::PER_WEEK);
    let day = passed.iter().find(is_later).or(passed.last());
    day.copied().unwrap_or(park.now)
}

fn commonest<T: Ord>(all: impl Iterator<Item = T>) -> Option<T> {
    let mut counts = BTreeMap::<T, usize>::new();
    all.for_each(|it| *counts.entry(it).or_default() += 1);
    counts.into_iter().max_by_key(|it| it.1).map(|it| it.0)
}
