//! The inputs of a month's accounting documents.

use wattle_client::api::{ClosedMonth, Registry};
use wattle_market::interval::LocalMonth;
use wattle_reports::accounting::{self, Period, Settings};

/// The default accounting settings, overridden by those in a TOML text.
pub fn settings(text: &str) -> Result<Settings, toml::de::Error> {
    let mut all: toml::Table = accounting::DEFAULTS.parse()?;
    for (key, value) in text.parse::<toml::Table>()? {
        match (all.get_mut(&key), value) {
            (Some(toml::Value::Table(old)), toml::Value::Table(new)) => old.extend(new),
            (_, value) => drop(all.insert(key, value)),
        }
    }
    all.try_into()
}

/// The accounting period of a month.
pub fn period(
    month: LocalMonth,
    closed: &[ClosedMonth],
    registry: &Registry,
    offset: i16,
) -> Period {
    Period {
        month,
        first: registry
            .month_close_from
            .map(|from| LocalMonth::of(from, offset)),
        closed: closed.iter().map(|it| (it.leaf, it.month)).collect(),
    }
}
