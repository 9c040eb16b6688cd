//! Parses the TOML file of a tariff whose prices depend on the kind of day.

use std::collections::BTreeMap;

use serde::Deserialize;
use wattle_market::calendar::DayKind;
use wattle_market::tariff::{CalendarTariff, PriceRange};
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::language::tr;

const QUARTERS_PER_DAY: u8 = 96;

/// The tariff file. If two tables cover the same days, the later one applies.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct DaysFile {
    days: Vec<DayTable>,
}

/// A day with its prices.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DayTable {
    /// 1 to 12; all months if there is no list.
    months: Option<Vec<u8>>,
    /// All kinds if there is no list.
    kinds: Option<Vec<DayKind>>,
    /// The price from each time of day on.
    prices: BTreeMap<String, String>,
    /// The time-of-use band from each time of day on, unless the prices' ranks name them.
    bands: Option<BTreeMap<String, String>>,
}

/// Parses a TOML file of `[[days]]` tables. The caller must still check the tariff.
///
/// # Errors
/// A description of the invalid entry.
pub fn parse(text: &str) -> Result<CalendarTariff, String> {
    let file: DaysFile = toml::from_str(text).map_err(|error| error.to_string())?;
    tariff(&file.days, amount::printed_price)
}

/// The bands that each `[[days]]` table names for its 96 intervals, in the order of
/// [`CalendarTariff::days`]. `band` parses a name.
///
/// # Errors
/// A description of the invalid entry.
pub fn bands(
    text: &str,
    band: impl Fn(&str) -> Result<u8, String>,
) -> Result<Vec<Option<Vec<u8>>>, String> {
    let file: DaysFile = toml::from_str(text).map_err(|error| error.to_string())?;
    let day = |names: &BTreeMap<String, String>| {
        let mut all = Vec::new();
        for (until, name) in periods(names)? {
            all.resize(until.into(), band(name)?);
        }
        Ok(all)
    };
    let tables = file.days.iter();
    tables
        .map(|it| it.bands.as_ref().map(day).transpose())
        .collect()
}

/// Builds a tariff from day tables. `price` parses each price text.
pub(crate) fn tariff(
    tables: &[DayTable],
    price: impl Fn(&str) -> Result<Price, String>,
) -> Result<CalendarTariff, String> {
    let mut months = [[None; 12]; 4];
    for (place, table) in (0u8..).zip(tables) {
        for kind in table.kinds.as_deref().unwrap_or(&DayKind::ALL) {
            for month in table.months.clone().unwrap_or((1..=12).collect()) {
                let cell = usize::from(month)
                    .checked_sub(1)
                    .and_then(|month| months[*kind as usize].get_mut(month))
                    .ok_or_else(|| tr!("invalid month {month}: expected 1 to 12", month))?;
                *cell = Some(place);
            }
        }
    }
    let mut named = [[0; 12]; 4];
    for (kind, days) in DayKind::ALL.iter().zip(&months) {
        for (month, day) in days.iter().enumerate() {
            named[*kind as usize][month] = day.ok_or_else(|| {
                let name = toml::Value::try_from(kind).expect("a day type is a string");
                tr!("month {0} has no prices for {name}", month + 1, name)
            })?;
        }
    }
    let days = tables.iter().map(|table| ranges(&table.prices, &price));
    Ok(CalendarTariff {
        months: named,
        days: days.collect::<Result<_, String>>()?,
    })
}

/// The ranges of a day whose prices are given by the times at which they begin.
fn ranges(
    prices: &BTreeMap<String, String>,
    price: impl Fn(&str) -> Result<Price, String>,
) -> Result<Vec<PriceRange>, String> {
    let range = |(until_quarter, text)| {
        Ok(PriceRange {
            until_quarter,
            price: price(text)?,
        })
    };
    periods(prices)?.into_iter().map(range).collect()
}

/// Converts values keyed by start time into pairs of end quarter and value, in order of time.
fn periods(values: &BTreeMap<String, String>) -> Result<Vec<(u8, &str)>, String> {
    // As text, "8:00" would sort after "18:00".
    let mut starts = BTreeMap::new();
    for (time, text) in values {
        if starts.insert(quarter(time)?, text.as_str()).is_some() {
            return Err(tr!(
                "a day has two values for {time}",
                time = format!("{time:?}")
            ));
        }
    }
    if !starts.contains_key(&0) {
        return Err(tr!("a day's prices and bands must start at \"00:00\""));
    }
    let ends = starts.keys().skip(1).copied().chain([QUARTERS_PER_DAY]);
    Ok(ends.zip(starts.values().copied()).collect())
}

/// `00:00` to `24:00` as a quarter of the day, 0 to 96.
///
/// # Errors
/// If the text is not a time on a 15-minute boundary.
pub fn quarter(text: &str) -> Result<u8, String> {
    let wrong = || {
        tr!(
            "invalid time {text}: expected 00:00 to 24:00 in 15-minute steps",
            text = format!("{text:?}")
        )
    };
    let padded = format!("{:0>5}", amount::plain(text));
    let (hour, minute) = padded.split_once(':').ok_or_else(wrong)?;
    let is_number = |part: &str| part.len() == 2 && part.bytes().all(|b| b.is_ascii_digit());
    if text.starts_with(':') || !is_number(hour) || !is_number(minute) {
        return Err(wrong());
    }
    let hour: u8 = hour.parse().map_err(|_| wrong())?;
    let minute: u8 = minute.parse().map_err(|_| wrong())?;
    if hour > 24 || minute > 45 || !minute.is_multiple_of(15) || (hour == 24 && minute != 0) {
        return Err(wrong());
    }
    Ok(hour * 4 + minute / 15)
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::interval::DeliveryInterval;

    const FILE: &str = r#"
        [[days]]
        prices = { "00:00" = "0.31", "06:00" = "0.65", "22:00" = "0.31" }

        [[days]]
        months = [7, 8]
        kinds = ["weekend", "holiday"]
        prices = { "00:00" = "0.2" }
    "#;

    #[test]
    fn later_tariff_table_overrides_earlier_ones_on_its_days() {
        let tariff = parse(FILE).unwrap();
        tariff.check().unwrap();
        // 1970-07-01 and 1970-06-30 12:00.
        let july = DeliveryInterval(181 * 96 + 48);
        let june = DeliveryInterval(180 * 96 + 48);
        assert_eq!(tariff.price(july, 0, DayKind::Holiday), Price(200_000));
        assert_eq!(
            tariff.price(july, 0, DayKind::WorkedWeekend),
            Price(650_000)
        );
        assert_eq!(tariff.price(june, 0, DayKind::Holiday), Price(650_000));
        assert_eq!(
            tariff.price(june.plus(40), 0, DayKind::Holiday),
            Price(310_000)
        );
    }

    #[test]
    fn tariff_times_need_no_leading_zero() {
        let short = FILE.replace("00:00", "0:00").replace("06:00", "6：00");
        assert_eq!(parse(&short).unwrap(), parse(FILE).unwrap());
        assert!(parse(&FILE.replace("22:00", "6:00")).is_err());
    }

    #[test]
    fn incomplete_or_malformed_tariff_files_are_rejected() {
        for (from, to) in [
            ("\"00:00\"", "\"01:00\""),
            ("06:00", "06:10"),
            ("[7, 8]", "[7, 13]"),
            ("[7, 8]", "[0]"),
            ("weekend", "sunday"),
            (
                "prices = { \"00:00\" = \"0.31\"",
                "months = [1]\nprices = { \"00:00\" = \"0.31\"",
            ),
            ("\"0.2\"", "0.2"),
        ] {
            let text = FILE.replacen(from, to, 1);
            assert_ne!(text, FILE);
            let read = parse(&text).map_err(drop);
            assert!(
                read.and_then(|tariff| tariff.check().map_err(drop))
                    .is_err(),
                "{text}"
            );
        }
        assert!(parse("days = []").is_err());
    }
}
