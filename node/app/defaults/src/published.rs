//! The published tariff tables and holiday calendars that are built into the program.

pub mod holidays;
mod periods;
mod tariff;

pub use periods::Periods;
pub use tariff::PublishedTariff;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use wattle_formats::books::TariffInForce;
use wattle_market::calendar::{Calendar, CalendarDay};
use wattle_market::interval::LocalMonth;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::language::tr;

/// The class of customers who pay a demand or capacity charge in addition to energy (两部制).
pub const TWO_PART: &str = "two-part";

const PRICES: &str = include_str!("../tariffs/published.toml");
const CALENDARS: &str = include_str!("../tariffs/calendars.toml");
const BUILT_IN_TABLES_ARE_VALID: &str = "the built-in tables are valid";

/// The components that add up to the flat-period price.
const COMPONENTS: [&str; 5] = [
    "purchase",
    "line_loss",
    "system_operation",
    "funds",
    "grid_fee",
];
/// A table's other prices. `flat` and `moved` can be given instead of the components.
const TOTALS: [&str; 4] = ["flat", "moved", "demand", "capacity"];

/// A grid company's table for one month and customer class.
#[derive(Debug, Deserialize)]
struct Table {
    source: String,
    periods: Option<String>,
    class: Option<String>,
    /// Each is a string, so that it is never rounded, or a table of strings by voltage.
    #[serde(flatten)]
    prices: toml::Table,
}

impl Table {
    fn voltages(&self) -> Vec<&str> {
        let column = self.prices.get("flat").or(self.prices.get("grid_fee"));
        let rows = column.and_then(toml::Value::as_table).into_iter().flatten();
        rows.map(|(voltage, _)| voltage.as_str()).collect()
    }

    fn price(&self, key: &str, voltage: &str) -> Result<Option<Price>, String> {
        let price = self.prices.get(key).map(|value| {
            let text = value.get(voltage).unwrap_or(value).as_str();
            amount::printed_price(text.ok_or(tr!(
                "invalid {key}: expected a quoted price for {voltage}",
                key,
                voltage
            ))?)
        });
        price.transpose()
    }

    /// The stated total, or else the sum of its components.
    fn total(&self, key: &str, parts: &[impl AsRef<str>], voltage: &str) -> Result<Price, String> {
        if let Some(total) = self.price(key, voltage)? {
            return Ok(total);
        }
        let mut sum = 0i64;
        for part in parts.iter().map(AsRef::as_ref) {
            let price = self.price(part, voltage)?;
            sum = sum.saturating_add(price.ok_or(tr!("missing {part} or {key}", part, key))?.0);
        }
        Ok(Price(sum))
    }

    fn tariff(&self, name: &str, voltage: &str) -> Result<PublishedTariff, String> {
        let known = [&COMPONENTS[..], &TOTALS, &["periods", "class"]].concat();
        if let Some(key) = self
            .prices
            .keys()
            .find(|key| !known.contains(&key.as_str()))
        {
            return Err(tr!(
                "invalid key {key}: expected {0}",
                known.join(", "),
                key = format!("{key:?}")
            ));
        }
        if !self.voltages().contains(&voltage) {
            let known = self.voltages().join(", ");
            return Err(tr!(
                "invalid voltage {voltage}: expected {known}",
                voltage = format!("{voltage:?}"),
                known
            ));
        }
        // In version 0.1, a table of components was always Shanghai's and named no periods.
        let implied = (!self.prices.contains_key("flat")).then_some("shanghai");
        let province = self
            .periods
            .as_deref()
            .or(implied)
            .ok_or(tr!("missing periods"))?;
        let class = self.class.as_deref().unwrap_or(TWO_PART);
        let periods = Periods::of(province, class)?;
        let flat = self.total("flat", &COMPONENTS, voltage)?;
        let moved = self.total("moved", &periods.moves, voltage)?;
        Ok(PublishedTariff {
            name: format!("{name}/{voltage}"),
            source: self.source.clone(),
            class: class.to_owned(),
            is_class_assumed: self.class.is_none(),
            holidays: periods.calendar.as_deref(),
            demand: self.price("demand", voltage)?,
            capacity: self.price("capacity", voltage)?,
            flat,
            prices: periods.prices(moved, Price(flat.0.saturating_sub(moved.0)))?,
        })
    }
}

/// Looks up a tariff such as `shanghai-2026-10/10kV` in the TOML text `tables`, or in the built-in
/// tables.
///
/// # Errors
/// A description of the invalid table, or a list of the available names.
pub fn tariff(name: &str, tables: Option<&str>) -> Result<PublishedTariff, String> {
    let mut tables: BTreeMap<String, toml::Table> =
        toml::from_str(tables.unwrap_or(PRICES)).map_err(|error| error.to_string())?;
    let (table, voltage) = name.split_once('/').unwrap_or((name, ""));
    let found = tables.remove(table).ok_or_else(|| {
        let known: Vec<&str> = tables.keys().map(String::as_str).collect();
        tr!("available tables: {}", known.join(", "))
    })?;
    let found: Table = found.try_into().map_err(|error| error.to_string())?;
    found.tariff(table, voltage)
}

/// Every built-in table at every voltage.
pub fn tariffs() -> &'static [PublishedTariff] {
    static ALL: LazyLock<Vec<PublishedTariff>> = LazyLock::new(|| {
        let tables: BTreeMap<String, Table> =
            toml::from_str(PRICES).expect(BUILT_IN_TABLES_ARE_VALID);
        let mut all = Vec::new();
        for (name, table) in tables {
            let tariff = |voltage| {
                table
                    .tariff(&name, voltage)
                    .expect(BUILT_IN_TABLES_ARE_VALID)
            };
            all.extend(table.voltages().into_iter().map(tariff));
        }
        all
    });
    &ALL
}

/// The built-in tariff that has exactly these workday prices.
pub fn by_workdays(prices: &Tariff) -> Option<&'static PublishedTariff> {
    tariffs().iter().find(|table| table.workdays() == *prices)
}

/// A province's newest built-in two-part tariff, at 10 kV.
pub(crate) fn newest(province: &str) -> Option<&'static PublishedTariff> {
    tariffs()
        .iter()
        .filter(|tariff| tariff.province() == province && tariff.name.ends_with("/10kV"))
        .filter(|tariff| tariff.class == TWO_PART)
        .max_by_key(|tariff| tariff.month())
}

/// The built-in tariff with these prices, or else one with the same time-of-use periods.
pub fn resembling(prices: &CalendarTariff) -> Option<&'static PublishedTariff> {
    let exact = tariffs().iter().find(|table| table.has_prices_of(prices));
    exact.or_else(|| tariffs().iter().find(|table| table.has_periods_of(prices)))
}

/// The month of the published table that a tariff matches. A table that is not built in is
/// recognized by its time-of-use periods, and belongs to the month in which it took effect.
pub fn table_month(tariff: &TariffInForce) -> Option<LocalMonth> {
    match tariff {
        TariffInForce::Plain(prices) => by_workdays(prices)?.month(),
        TariffInForce::ByCalendar(prices, since) => match resembling(prices)? {
            table if table.has_prices_of(prices) => table.month(),
            _ => Some(*since),
        },
    }
}

/// A year's days. A range of days is written `10-01..10-07`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Days {
    source: String,
    holidays: Vec<String>,
    #[serde(default)]
    worked: Vec<String>,
}

/// Looks up a year's calendar and its source in the TOML text `calendars`, or in the built-in
/// calendars. A province's days follow from the national ones, unless the text lists its own.
///
/// # Errors
/// A description of the invalid entry, or a list of the available names.
pub fn calendar(
    year: u16,
    province: Option<&str>,
    calendars: Option<&str>,
) -> Result<(Calendar, String), String> {
    let wrong = |what: String| tr!("cannot load calendar {name}: {what}", name = year, what);
    let years: BTreeMap<String, Days> =
        toml::from_str(calendars.unwrap_or(CALENDARS)).map_err(|error| wrong(error.to_string()))?;
    let own = province.and_then(|province| years.get(&format!("{year}-{province}")));
    let days = own.or(years.get(&year.to_string())).ok_or_else(|| {
        let known: Vec<&str> = years.keys().map(String::as_str).collect();
        wrong(tr!("available calendars: {}", known.join(", ")))
    })?;

    let mut calendar = calendar_of(year, &days.holidays, &days.worked).map_err(wrong)?;
    if own.is_none() {
        calendar = holidays::of_province(calendar, province).map_err(wrong)?;
    }
    Ok((calendar, days.source.clone()))
}

/// A year's calendar from its holidays and its worked weekend days, each as `10-01..10-07`.
///
/// # Errors
/// A description of the invalid date.
pub fn calendar_of(year: u16, holidays: &[String], worked: &[String]) -> Result<Calendar, String> {
    let list = |ranges: &[String]| {
        let ranges = ranges.iter().map(|range| days_of(range));
        let ranges: Result<Vec<Vec<CalendarDay>>, String> = ranges.collect();
        ranges.map(|ranges| ranges.concat())
    };
    let calendar = Calendar {
        year,
        holidays: list(holidays)?,
        worked: list(worked)?,
    };
    calendar.check().map_err(|error| error.to_string())?;
    Ok(calendar)
}

/// The built-in national calendars.
pub fn calendars() -> Vec<Calendar> {
    let years: BTreeMap<String, Days> = toml::from_str(CALENDARS).expect(BUILT_IN_TABLES_ARE_VALID);
    let years = years.keys().filter_map(|name| name.parse().ok());
    years
        .map(|year| {
            calendar(year, None, None)
                .expect(BUILT_IN_TABLES_ARE_VALID)
                .0
        })
        .collect()
}

/// `10-01`, or `10-01..10-07` within one month.
fn days_of(range: &str) -> Result<Vec<CalendarDay>, String> {
    let wrong = || {
        tr!(
            "invalid date {range}; use 10-01, or a range within one month such as 10-01..10-07",
            range = format!("{range:?}")
        )
    };
    let day = |text: &str| {
        let (month, day) = text.split_once('-')?;
        Some((month.parse::<u8>().ok()?, day.parse::<u8>().ok()?))
    };
    let (first, last) = range.split_once("..").unwrap_or((range, range));
    let (first, last) = day(first).zip(day(last)).ok_or_else(wrong)?;
    if first.0 != last.0 || first.1 > last.1 {
        return Err(wrong());
    }
    let days = (first.1..=last.1).map(|day| CalendarDay {
        month: first.0,
        day,
    });
    Ok(days.collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::calendar::DayKind;
    use wattle_market::interval::DeliveryInterval;

    #[test]
    fn every_built_in_tariff_and_calendar_loads_and_unknown_names_fail() {
        assert!(tariffs().len() >= 13);
        for table in tariffs() {
            assert_eq!(&tariff(&table.name, None).unwrap(), table);
        }
        assert!(calendars().len() >= 3);
        assert!(tariff("shanghai-2026-10/3kV", None).is_err());
        assert!(tariff("beijing/10kV", None).is_err());
        assert!(calendar(1999, None, None).is_err());
        assert!(calendar(2026, Some("atlantis"), None).is_err());
    }

    /// The first interval of a day of October 2026 in Shanghai.
    fn october(day: u64) -> DeliveryInterval {
        DeliveryInterval(1_980_928 + (91 + day) * 96)
    }

    #[test]
    fn shanghai_deep_valley_price_applies_on_an_october_holiday_night() {
        let prices = tariff("shanghai-2026-10/10kV", None).unwrap().prices;
        let (calendar, _) = calendar(2026, None, None).unwrap();
        let night = october(1).plus(12);
        let kind = DayKind::of(night, 480, Some(&calendar));
        assert_eq!(kind, DayKind::Holiday);
        assert_eq!(prices.price(night, 480, kind), Price(173_107));
    }

    /// Flat, peak, valley and deep valley as the grid companies' tables of October 2026 have them;
    /// Jiangsu's table has no deep valley, which is 80 % of the valley's purchase price.
    #[test]
    fn zhejiang_and_jiangsu_prices_match_the_published_tables_exactly() {
        let rows = [
            (
                "zhejiang-2026-10/10kV",
                [606_620, 991_144, 335_191, 244_715],
            ),
            (
                "zhejiang-2026-10/35kV",
                [571_120, 955_644, 299_691, 209_215],
            ),
            (
                "zhejiang-2026-10/220kV",
                [547_920, 932_444, 276_491, 186_015],
            ),
            ("jiangsu-2026-10/10kV", [640_000, 956_600, 382_800, 355_100]),
            (
                "jiangsu-2026-10/220kV",
                [562_000, 878_600, 304_800, 277_100],
            ),
        ];
        let (calendar, _) = calendar(2026, Some("zhejiang"), None).unwrap();
        for (name, expected) in rows {
            let prices = tariff(name, None).unwrap().prices;
            let at = |day: u64, hour: u64| {
                let interval = october(day).plus(4 * hour);
                let kind = DayKind::of(interval, 480, Some(&calendar));
                prices.price(interval, 480, kind).0
            };
            let found = [at(8, 9), at(8, 20), at(8, 12), at(1, 12)];
            assert_eq!(found, expected, "{name}");
            assert_eq!(at(4, 12), expected[2], "{name}: the fourth is no deep one");
        }
    }

    #[test]
    fn default_tariff_and_legacy_table_file_match_the_released_shanghai_tariff() {
        let moved = Price(576_289);
        let fixed = Price(57_849);
        let released = wattle_testkit::shanghai::of_2026(moved, fixed);
        assert_eq!(crate::park::tariff().prices, released);
        let own = tariff("own/10kV", Some(OLD_FILE)).unwrap();
        assert_eq!((own.prices, own.is_class_assumed), (released, true));
    }

    const OLD_FILE: &str = r#"[own]
        source = "a notice"
        purchase = "0.413989"
        line_loss = "0.012385"
        system_operation = "0.016349"
        funds = "0.029115"
        grid_fee = { 10kV = "0.1623" }
    "#;

    #[test]
    fn mistakes_in_a_table_file_are_rejected() {
        for (from, to) in [
            ("funds", "# funds"),
            ("funds", "clas = 'single-part'\nfunds"),
            ("funds", "class = 'single'\nfunds"),
            ("funds", "periods = 'beijing'\nfunds"),
            ("funds", "flat = { 10kV = '0.6' }\nfunds"),
            ("funds", "demand = { 35kV = '40' }\nfunds"),
            ("\"0.413989\"", "0.413989"),
            ("0.413989", "9000000000000"),
            ("0.413989", "-1"),
        ] {
            assert!(
                tariff("own/10kV", Some(&OLD_FILE.replace(from, to))).is_err(),
                "{to}"
            );
        }
    }

    /// Peak and valley prices as printed in the tables of October 2026.
    #[test]
    fn single_part_prices_match_the_published_tables() {
        for (table, voltage, expected) in [
            ("shanghai", "below-1kV", [880_463, 444_548]),
            ("shanghai", "10kV", [828_398, 420_073]),
            ("shanghai", "35kV", [774_929, 394_938]),
            ("shanghai", "110kV", [735_968, 376_623]),
            ("shanghai", "220kV", [668_108, 344_723]),
            ("zhejiang", "below-1kV", [1_088_503, 447_318]),
            ("zhejiang", "10kV", [1_077_544, 421_591]),
            ("zhejiang", "220kV", [1_001_144, 345_191]),
            ("jiangsu", "10kV", [1_000_300, 466_100]),
            ("jiangsu", "110kV", [949_300, 415_100]),
            ("jiangsu-small", "below-1kV", [986_700, 492_100]),
        ] {
            let table = tariff(&format!("{table}-single-part-2026-10/{voltage}"), None).unwrap();
            let price = |hour: u64| {
                table
                    .prices
                    .price(october(8).plus(4 * hour), 480, DayKind::Workday)
                    .0
            };
            assert_eq!([20, 3].map(price), expected, "{}", table.name);
        }
    }

    /// In all three provinces the published demand price is 1.6 times the capacity price.
    #[test]
    fn only_two_part_tables_have_demand_and_capacity_prices() {
        assert_eq!(crate::park::tariff().demand, Some(Price(44_800_000)));
        for table in tariffs() {
            assert!(!table.is_class_assumed);
            assert_eq!(table.demand.is_some(), table.class == TWO_PART);
            assert_eq!(
                table.demand,
                table.capacity.map(|price| Price(price.0 * 16 / 10))
            );
            assert_eq!(table.calendars().len(), calendars().len());
        }
    }

    #[test]
    fn deep_valley_price_applies_on_january_holidays_except_new_years_day() {
        let noon = october(93).plus(48);
        for (name, valley, deep) in [
            ("zhejiang", 335_191, 244_715),
            ("jiangsu", 382_800, 355_100),
        ] {
            let table = tariff(&format!("{name}-2026-10/10kV"), None).unwrap();
            let new_year = DayKind::among(noon, 480, &table.calendars());
            assert_eq!(table.prices.price(noon, 480, new_year).0, valley);
            assert_eq!(table.prices.price(noon, 480, DayKind::Holiday).0, deep);
            let mut released = table.prices.clone();
            released.days.pop();
            released.months[DayKind::Holiday as usize][0] = released.months[0][0];
            assert_eq!(resembling(&released), Some(&table));
        }
    }

    /// Counts and dates are those of 国办发明电〔2026〕10号.
    #[test]
    fn the_2027_calendar_matches_the_state_council_notice() {
        let (calendar, _) = calendar(2027, None, None).unwrap();
        let new_year = october(1).plus(92 * 96);
        let days = |kind| {
            let days = (0..365).map(|day| new_year.plus(day * 96));
            let days = days.filter(|day| DayKind::of(*day, 480, Some(&calendar)) == kind);
            days.map(|day| (day.0 - new_year.0) / 96 + 1)
                .collect::<Vec<u64>>()
        };
        let holidays = [
            1..=3,
            36..=44,
            93..=95,
            121..=125,
            160..=160,
            258..=258,
            274..=280,
        ];
        let holidays: Vec<u64> = holidays.into_iter().flatten().collect();
        assert_eq!(days(DayKind::Holiday), holidays);
        assert_eq!(days(DayKind::WorkedWeekend), [31, 45, 128, 269, 282]);
        for day in days(DayKind::WorkedWeekend) {
            let day = new_year.plus((day - 1) * 96);
            assert_eq!(DayKind::of(day, 480, None), DayKind::Weekend);
        }
    }

    #[test]
    fn calendar_date_range_must_be_ordered_and_within_one_month() {
        assert_eq!(days_of("10-01..10-07").unwrap().len(), 7);
        for wrong in ["", "10", "10-07..10-01", "09-30..10-02", "a-b"] {
            assert!(days_of(wrong).is_err(), "{wrong:?}");
        }
    }
}
