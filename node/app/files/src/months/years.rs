//! The year of months and days that are written without one.

use std::collections::BTreeSet;

use jiff::civil::Date;
use tr::tr;
use wattle_market::interval::DeliveryInterval;

use super::{date_of, year_of};
use crate::answer::Answer;
use crate::{ListRow, ReadOptions, Reason};

/// Words that mark a date as the day on which a table was made.
const PRINT_WORDS: &str = "制表|打印|导出|填报|生成|报送|print|export|generated|created";

/// What the rows above a table say about its year.
#[derive(Default)]
pub(crate) struct Titles {
    /// The first year of each cell, in the first row that has any.
    stated: BTreeSet<i16>,
    /// Every year that is written anywhere.
    named: BTreeSet<i16>,
    /// The day on which the table was made. Its values are not later.
    printed: Option<Date>,
}

/// A month of a table, as it is written.
pub(super) struct ListedMonth {
    pub(super) year: Option<i16>,
    pub(super) number: u8,
    pub(super) has_values: bool,
}

impl Titles {
    pub(crate) fn of(rows: &[ListRow]) -> Titles {
        let mut titles = Titles::default();
        for row in rows {
            let text = row.cells.concat().to_lowercase();
            let has_print_word = PRINT_WORDS.split('|').any(|it| text.contains(it));

            let mut stated = BTreeSet::new();
            for cell in &row.cells {
                let mut first = None;
                for (year, date) in years(cell) {
                    titles.named.insert(year);
                    // The first of a month more likely starts the table's period.
                    match date.filter(|it| has_print_word || it.day() != 1) {
                        Some(date) => titles.printed = titles.printed.max(Some(date)),
                        None => first = first.or(Some(year)),
                    }
                }
                stated.extend(first);
            }
            if titles.stated.is_empty() {
                titles.stated = stated;
            }
        }
        titles
    }

    /// The stated year, or else the last one in which `month` began before the table was made.
    pub(crate) fn year(&self, month: i8) -> Option<i16> {
        match Vec::from_iter(&self.stated)[..] {
            [] => self
                .printed
                .map(|it| it.year() - i16::from(month > it.month())),
            [year] => Some(*year),
            _ => None,
        }
    }
}

/// The first day of each month. A list such as July to June runs into the next year.
pub(super) fn starts(
    months: &[ListedMonth],
    titles: &Titles,
    options: &ReadOptions,
) -> Result<Vec<Date>, Reason> {
    let earliest = earliest(months);
    let is_next_year = |it: &ListedMonth| it.number < earliest;
    let undated = months.iter().filter(|it| it.year.is_none());
    let latest = undated.max_by_key(|it| (it.has_values, is_next_year(it), it.number));

    let year = options.year.or_else(|| {
        let latest = latest?;
        let is_later = titles.stated.is_empty() && is_next_year(latest);
        Some(titles.year(latest.number as i8)? - i16::from(is_later))
    });
    let start = |month: &ListedMonth| {
        let inferred = year.map(|it| it.saturating_add(is_next_year(month).into()));
        let start = month
            .year
            .or(inferred)
            .and_then(|it| Date::new(it, month.number as i8, 1).ok());
        start.ok_or_else(|| Reason::question(tr!("the months have no year"), [Answer::year()]))
    };

    // A title's year may as well be that of the last month.
    if let Some(latest) = latest.filter(|it| it.has_values && is_next_year(it))
        && options.year.is_none()
        && !titles.stated.is_empty()
    {
        let start = start(latest)?;
        let minute = |now: DeliveryInterval| (now.0 * DeliveryInterval::LENGTH_MINUTES) as i64;
        let today = options.now.map(minute).map(date_of).or(titles.printed);
        if today.map_or(
            options.can_ask && !titles.named.contains(&start.year()),
            |it| it < start,
        ) {
            let question = tr!(
                "the months would run until {}, so the year of the earliest one is unclear",
                start.strftime("%Y-%m")
            );
            return Err(Reason::question(question, [Answer::year()]));
        }
    }
    months.iter().map(start).collect()
}

/// The number of the earliest month, whether the oldest or the newest is listed first.
fn earliest(months: &[ListedMonth]) -> u8 {
    let mut order = Vec::new();
    for month in months {
        if !order.contains(&month.number) {
            order.push(month.number);
        }
    }

    let forward = order
        .windows(2)
        .map(|it| usize::from((12 + it[1] - it[0]) % 12));
    let is_newest_first = forward.clone().sum::<usize>() > 6 * forward.count();
    let earliest = if is_newest_first {
        order.last()
    } else {
        order.first()
    };
    earliest.copied().unwrap_or(1)
}

/// The years in a text, each with the full date that it begins, if it does.
fn years(text: &str) -> Vec<(i16, Option<Date>)> {
    let signs = Vec::from_iter(text.chars());
    let runs = signs.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    let runs = Vec::from_iter(runs.map(String::from_iter));

    let date = |year, rest: &[String]| {
        let [first, month, second, day, ..] = rest else {
            return None;
        };
        let is_date =
            first == "年" && second == "月" || first == second && "-/.".contains(first.as_str());
        Date::new(year, month.parse().ok()?, day.parse().ok()?)
            .ok()
            .filter(|_| is_date)
    };
    let years = runs.iter().enumerate().filter_map(|(at, run)| {
        let year = year_of(run)?;
        Some((year, date(year, &runs[at + 1..])))
    });
    years.collect()
}
