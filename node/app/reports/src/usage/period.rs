//! Calendar days, months and years in park time.

use std::fmt;

use tr::tr;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::language::{Language, current_language};
use wattle_words::moment;

use wattle_words::date::Date;

/// The length of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Span {
    /// 15 minutes.
    Interval,
    /// A day.
    Day,
    /// A month.
    Month,
    /// A year.
    Year,
}

/// A period of the park's calendar. It displays as `2027`, `2027-01`, `2027-01-15` and so on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    /// Its length.
    pub span: Span,
    /// Its first interval.
    pub first: DeliveryInterval,
    /// Its last interval.
    pub last: DeliveryInterval,
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
}

impl Period {
    /// The period that contains an interval.
    pub fn of(span: Span, at: DeliveryInterval, utc_offset_minutes: i16) -> Period {
        let month = LocalMonth::of(at, utc_offset_minutes).0;
        let range =
            |month| moment::of_month(LocalMonth(month), utc_offset_minutes).unwrap_or((at, at));
        let (first, last) = match span {
            Span::Interval => (at, at),
            Span::Day => {
                let first =
                    at.minus(at.0.saturating_sub(range(month).0.0) % DeliveryInterval::PER_DAY);
                (first, first.plus(DeliveryInterval::PER_DAY - 1))
            }
            Span::Month => range(month),
            Span::Year => (range(month / 12 * 12).0, range(month / 12 * 12 + 11).1),
        };
        Period {
            span,
            first,
            last,
            utc_offset_minutes,
        }
    }

    /// Parses a year, month or day from 1972 to 9997, whose neighbors are also valid dates.
    pub fn parse(text: &str, utc_offset_minutes: i16) -> Option<Period> {
        let (span, rest) = match text.len() {
            4 => (Span::Year, "-01-01"),
            7 => (Span::Month, "-01"),
            _ => (Span::Day, ""),
        };
        let first = moment::first_of_day(&format!("{text}{rest}"), utc_offset_minutes)?;
        ("1972".."9998")
            .contains(&text)
            .then(|| Period::of(span, first, utc_offset_minutes))
    }

    /// The period of another length that contains its start.
    #[must_use]
    pub fn within(self, span: Span) -> Period {
        Period::of(span, self.first, self.utc_offset_minutes)
    }

    /// The period before it.
    #[must_use]
    pub fn previous(self) -> Period {
        Period::of(self.span, self.first.minus(1), self.utc_offset_minutes)
    }

    /// The period after it.
    #[must_use]
    pub fn next(self) -> Period {
        Period::of(self.span, self.last.next(), self.utc_offset_minutes)
    }

    /// The months of a year, the days of a month, or the intervals of a day.
    pub fn parts(self) -> impl Iterator<Item = Period> {
        let first = self.within(match self.span {
            Span::Year => Span::Month,
            Span::Month => Span::Day,
            Span::Day | Span::Interval => Span::Interval,
        });
        std::iter::successors(Some(first), move |part| {
            (part.last < self.last).then(|| part.next())
        })
    }

    /// Whether it contains an interval.
    pub fn contains(self, at: DeliveryInterval) -> bool {
        (self.first..=self.last).contains(&at)
    }

    /// The month in which it starts.
    pub fn month(self) -> LocalMonth {
        LocalMonth::of(self.first, self.utc_offset_minutes)
    }

    /// Its name in the current language.
    pub fn name(self) -> String {
        let time = |at| moment::day_and_time(at, self.utc_offset_minutes).1;
        match self.span {
            Span::Interval => format!("{}–{}", time(self.first), time(self.first.next())),
            Span::Day => format(self.date(), "%a %-d %b %Y", "%Y年%-m月%-d日"),
            Span::Month => month_name(self.month()),
            Span::Year => format(self.date(), "%Y", "%Y年"),
        }
    }

    /// Its name within the next longer period.
    pub fn short_name(self) -> String {
        match self.span {
            Span::Interval => moment::day_and_time(self.first, self.utc_offset_minutes).1,
            Span::Day => format(self.date(), "%-d %b", "%-m月%-d日"),
            Span::Month => format(self.date(), "%b", "%-m月"),
            Span::Year => self.name(),
        }
    }

    fn date(self) -> Date {
        Date::of(self.first.start(), self.utc_offset_minutes)
    }
}

impl Span {
    /// Its name in the current language.
    pub fn name(self) -> String {
        match self {
            Span::Interval => tr!("Interval"),
            Span::Day => tr!("Daily"),
            Span::Month => tr!("Monthly"),
            Span::Year => tr!("Yearly"),
        }
    }
}

/// A month's name in the current language, such as `January 2027`.
pub fn month_name(month: LocalMonth) -> String {
    format(Date::first_of(month), "%B %Y", "%Y年%-m月")
}

fn format(date: Date, english: &str, chinese: &str) -> String {
    let pattern = if current_language() == Language::Chinese {
        chinese
    } else {
        english
    };
    date.0.strftime(pattern).to_string()
}

impl fmt::Display for Period {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let length = match self.span {
            Span::Interval => 16,
            Span::Day => 10,
            Span::Month => 7,
            Span::Year => 4,
        };
        write!(
            formatter,
            "{:.length$}",
            moment::plain_text(self.first, self.utc_offset_minutes)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_follow_the_calendar_in_any_time_zone() {
        for offset in [480, 345, -300] {
            for (text, parts, intervals, previous) in [
                ("2028", 12, 366 * 96, "2027"),
                ("2028-02", 29, 29 * 96, "2028-01"),
                ("2028-03-01", 96, 96, "2028-02-29"),
            ] {
                let period = Period::parse(text, offset).unwrap();
                assert_eq!(period.parts().count(), parts);
                assert_eq!(period.last.0 - period.first.0 + 1, intervals);
                assert_eq!(period.previous().to_string(), previous);
            }
        }
        for text in [
            "",
            "2027-13",
            "2027-02-29",
            "1970",
            "9999",
            "二〇",
            "20270101",
        ] {
            assert_eq!(Period::parse(text, 480), None, "{text}");
        }
    }
}
