//! A round of readings that is dated on a month's last day closes that month.

use jiff::Timestamp;
use tr::tr;

use crate::answer::Answer;
use crate::clock::DAY;
use crate::flag::{Flag, FlagKind};
use crate::layout::Layout;
use crate::options::ReadOptions;
use crate::raw::{Part, Quantity};
use crate::stamp::Stamp;

/// Whether a table is a sheet of registers. The energy of a day or a month keeps its date.
pub(super) fn applies(layout: &Layout, options: &ReadOptions) -> bool {
    let mut totals = layout
        .values
        .iter()
        .filter(|it| it.measure.part.is_none_or(|part| part == Part::Whole));
    options.closes_months
        && layout.is_sheet()
        && layout.values.iter().all(|it| it.minute.is_none())
        && totals.all(|it| it.measure.resolved() == Quantity::Register)
}

/// The day of a date without a time, if it is a month's last and has ended.
pub(super) fn ended_day(stamp: Stamp, options: &ReadOptions) -> Option<i64> {
    let minute = stamp.day.unwrap_or(0) * DAY + stamp.minute.unwrap_or(0);
    let end = Timestamp::from_second((minute + DAY) * 60).ok()?;
    let zone = options.zone.as_ref().or(options.default_zone.as_ref())?;
    let offset = i64::from(zone.time_zone().to_offset(end).seconds());
    let now = i64::try_from(options.now?.start().0 / 1_000).ok()?;

    let is_last = minute % DAY == 0 && end.strftime("%d").to_string() == "01";
    (is_last && end.as_second() - offset <= now).then_some(minute / DAY)
}

pub(super) fn flag(day: i64) -> Flag {
    let date = Timestamp::from_second(day * DAY * 60).unwrap_or_default();
    let text = tr!(
        "the readings of {} count at the end of that day, so they close its month",
        date.strftime("%Y-%m-%d")
    );
    Flag::note(FlagKind::MonthEnd, text).offering([Answer::DayStart])
}
