//! The answers that a question about a file offers.

use std::fmt;

use tr::tr;
use wattle_words::shown;

use crate::options::Unit;

/// One way to resolve a question. It is displayed as the flag that gives it.
#[derive(Debug, Clone, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Answer {
    /// Times mark the start of each interval.
    Start,
    /// Times mark the end of each interval.
    End,
    /// The values are each period's energy.
    Energy,
    /// The values are register readings.
    Register,
    /// The values are a counter that resets daily.
    Daily,
    /// The values are the credit of a prepaid meter.
    Remaining,
    /// A value with a single date is a day's energy.
    PerDay,
    /// A value with a single date is a month's energy.
    PerMonth,
    /// Registers were read at the start of their month.
    MonthStart,
    /// Registers were read at the end of their month.
    MonthEnd,
    /// The values have this unit.
    Unit(Unit),
    /// The values include the multiplier.
    Primary,
    /// The values must be multiplied.
    Secondary,
    /// Negative values are export.
    Signed,
    /// Positive values are export.
    SignedExport,
    /// The meter measures generation.
    #[strum(serialize = "pv")]
    Generation,
    /// The first of repeated values counts.
    First,
    /// The last of repeated values counts.
    Last,
    /// Dates have the day before the month.
    DayFirst,
    /// Dates have the month before the day.
    MonthFirst,
    /// Numbers are written as 1,234.5.
    DecimalPoint,
    /// Numbers are written as 1.234,5.
    DecimalComma,
    /// Longer intervals are divided evenly.
    Spread,
    /// Outliers are kept.
    Spikes,
    /// Time-of-use values are left out.
    IgnoreBands,
    /// The stored results of formulas are used.
    CachedFormulas,
    /// Several files are parts of one meter's readings.
    OneMeter,
    /// Each file is a meter of its own.
    SeparateMeters,
    /// The column with this header or position has this role.
    Column(String, String),
    /// The rows with this cell have this kind of meter.
    Kind(String, &'static str),
    /// Only the rows with this column and value are read.
    Only(String, String),
    /// This sheet is read.
    Sheet(String),
    /// The series with this title is left out.
    Skip(String),
    /// A setting and its value. A value in capitals, such as `YYYY`, is for the user to fill in.
    Setting(&'static str, String),
    /// Registers that are dated on a month's last day were read at the start of that day.
    DayStart,
}

impl Answer {
    /// Gives a setting such as `zone` a value.
    #[must_use]
    pub fn setting(name: &'static str, value: &str) -> Answer {
        Answer::Setting(name, value.to_owned())
    }

    /// The option for [`crate::ReadOptions::add`].
    #[must_use]
    pub fn option(&self) -> String {
        match self {
            Answer::Unit(unit) => unit.name().to_owned(),
            Answer::Column(name, role) => format!("column:{name}={role}"),
            Answer::Kind(cell, kind) => format!("kind:{cell}={kind}"),
            Answer::Only(name, value) => format!("only:{name}={value}"),
            Answer::Sheet(name) => format!("sheet={name}"),
            Answer::Skip(title) => format!("skip={title}"),
            Answer::Setting(name, value) => format!("{name}={value}"),
            _ => <&str>::from(self).to_owned(),
        }
    }

    /// Gives a role to a column that the user names.
    pub(crate) fn any_column(role: &str) -> Answer {
        Answer::Column("NAME".to_owned(), role.to_owned())
    }

    pub(crate) fn date() -> Answer {
        Answer::setting("date", "YYYY-MM-DD")
    }

    pub(crate) fn year() -> Answer {
        Answer::setting("year", "YYYY")
    }

    pub(crate) fn multiplier() -> Answer {
        Answer::setting("multiplier", "RATIO")
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&shown::option("as", self.option()))
    }
}

/// The flags of some answers, joined by "or".
pub(crate) fn alternatives<'a>(answers: impl IntoIterator<Item = &'a Answer>) -> String {
    Vec::from_iter(answers.into_iter().map(Answer::to_string)).join(&tr!(" or "))
}
