//! Infers the order of day and month from all dates in a file.

use std::collections::BTreeSet;

use jiff::ToSpan;
use jiff::civil::Date;

use super::{parse, parse_date, simplified, split_date};
use crate::options::DateOrder;

/// The two dates that a cell can mean: with the day first and with the month first.
pub(crate) fn both_dates(text: &str) -> Option<[Date; 2]> {
    let date = |order| {
        let day = parse(text, Some(order)).ok()?.day?;
        Date::constant(1970, 1, 1).checked_add(day.days()).ok()
    };
    Some([date(DateOrder::DayFirst)?, date(DateOrder::MonthFirst)?])
}

/// The evidence about the order of day and month, accumulated from a file's dates.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    day_first: bool,
    month_first: bool,
    /// The days that ambiguous dates would be: with the day first, and with the month first.
    days: [BTreeSet<i64>; 2],
    last: String,
}

impl Evidence {
    /// Takes one more cell into account.
    pub(crate) fn add(&mut self, text: &str) {
        let text = simplified(text);
        let (Some(date), _) = split_date(text.trim()) else {
            return;
        };
        if date == self.last {
            return;
        }
        date.clone_into(&mut self.last);
        let parts: Vec<&str> = date.split(['-', '/']).collect();
        let [Ok(first), Ok(second), _] = parts
            .iter()
            .map(|part| part.parse::<i64>())
            .collect::<Vec<_>>()[..]
        else {
            return;
        };
        if parts[0].len() > 2 {
            return;
        }
        self.day_first |= first > 12;
        self.month_first |= second > 12;
        for (days, order) in self
            .days
            .iter_mut()
            .zip([DateOrder::DayFirst, DateOrder::MonthFirst])
        {
            days.extend(parse_date(date, Some(order)));
        }
    }

    /// The order that a day above 12 proves.
    pub(crate) fn certain_order(&self) -> Option<DateOrder> {
        self.order().filter(|_| self.day_first || self.month_first)
    }

    /// The order, if the dates determine it. Without a day above 12, it is the order that makes the
    /// days consecutive, because the wrong one puts them a month apart.
    pub(crate) fn order(&self) -> Option<DateOrder> {
        let follow = |days: &BTreeSet<i64>| {
            let first = days.first()?;
            let last = days.last()?;
            Some(days.len() > 1 && last - first < days.len() as i64)
        };
        let follow = [&self.days[0], &self.days[1]].map(|days| follow(days) == Some(true));
        match (self.day_first, self.month_first) {
            (true, false) => Some(DateOrder::DayFirst),
            (false, true) => Some(DateOrder::MonthFirst),
            (true, true) => None,
            (false, false) => match follow {
                [true, false] => Some(DateOrder::DayFirst),
                [false, true] => Some(DateOrder::MonthFirst),
                _ => None,
            },
        }
    }
}
