//! One published table at one voltage.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::LocalMonth;
use wattle_market::tariff::{
    Band, BandPrice, BandRange, CalendarTariff, PriceRange, Season, Tariff,
};
use wattle_market::units::Price;
use wattle_words::language::tr;

/// The retail prices that a grid company published for one month and voltage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublishedTariff {
    /// Table and voltage, such as `shanghai-2026-10/10kV`.
    pub name: String,
    /// Title and date of the publication.
    pub source: String,
    /// The customer class, such as `two-part` or `single-part`.
    pub class: String,
    /// Whether the table names no class and is therefore treated as two-part.
    pub is_class_assumed: bool,
    /// The province whose holiday calendar applies, or `None` for the national one.
    pub holidays: Option<&'static str>,
    /// The monthly demand price, in micro-yuan per kW of peak demand.
    pub demand: Option<Price>,
    /// Its alternative, the monthly capacity price, in micro-yuan per kVA of transformer capacity.
    pub capacity: Option<Price>,
    /// The flat-period price.
    pub flat: Price,
    /// The prices of all periods.
    pub prices: CalendarTariff,
}

impl PublishedTariff {
    /// The first word of the name.
    pub fn province(&self) -> &str {
        self.name.split(['-', '/']).next().unwrap_or_default()
    }

    /// The month that the table is valid for, if its name ends in `YYYY-MM`.
    pub fn month(&self) -> Option<LocalMonth> {
        let (table, _) = self.name.split_once('/')?;
        let start = table.len().checked_sub("YYYY-MM".len())?;
        table.get(start..)?.parse().ok()
    }

    /// A warning if the table is applied to a month other than its own.
    pub fn month_warning(&self, applied_to: LocalMonth) -> Option<String> {
        let month = self.month().filter(|month| *month != applied_to)?;
        let name = &self.name;
        Some(tr!(
            "table {name} is valid for {month} but is applied to {applied_to}",
            name,
            month,
            applied_to
        ))
    }

    /// The built-in holiday calendar for this tariff: the province's own, or the national one.
    pub fn calendar(&self, year: u16) -> Option<Calendar> {
        let found = super::calendar(year, self.holidays, None);
        found.ok().map(|(calendar, _)| calendar)
    }

    /// This tariff's calendars for all built-in years.
    pub fn calendars(&self) -> Vec<Calendar> {
        let years = super::calendars().into_iter();
        years.filter_map(|one| self.calendar(one.year)).collect()
    }

    /// Whether a signed tariff was made from this table.
    pub fn has_prices_of(&self, other: &CalendarTariff) -> bool {
        ranges(&self.prices).eq(ranges(other))
    }

    /// Whether another tariff has the same time-of-use periods, as another month's table would.
    pub(crate) fn has_periods_of(&self, other: &CalendarTariff) -> bool {
        let end = |range: &PriceRange| range.until_quarter;
        ranges(&self.prices).map(end).eq(ranges(other).map(end))
    }

    /// The workday prices, in the form that a genesis can hold.
    pub fn workdays(&self) -> Tariff {
        let days = self.prices.months[DayKind::Workday as usize];
        let mut used = days.to_vec();
        used.sort_unstable();
        used.dedup();
        let season = |day: &u8| self.season(&self.prices.days[usize::from(*day)]);
        Tariff {
            months: days.map(|day| used.partition_point(|other| *other < day) as u8),
            seasons: used.iter().map(season).collect(),
        }
    }

    fn season(&self, day: &[PriceRange]) -> Season {
        let prices = day.iter().map(|range| range.price);
        let peak = prices.filter(|price| *price > self.flat).min();
        let mut ranges = Vec::<BandRange>::new();
        let mut prices = BTreeMap::new();
        for range in day {
            let band = match range.price.cmp(&self.flat) {
                Ordering::Less => Band::Valley,
                Ordering::Equal => Band::Flat,
                Ordering::Greater if Some(range.price) == peak => Band::Peak,
                Ordering::Greater => Band::SuperPeak,
            };
            prices.insert(band, range.price);
            ranges.push(BandRange {
                from_quarter: ranges.last().map_or(0, |last| last.until_quarter),
                until_quarter: range.until_quarter,
                band,
            });
        }
        let prices = prices.into_iter();
        let prices = prices.map(|(band, price)| BandPrice { band, price });
        Season {
            ranges,
            prices: prices.collect(),
        }
    }
}

/// The ranges of every month and day type except January holidays, which version 0.1 omitted.
fn ranges(tariff: &CalendarTariff) -> impl Iterator<Item = &PriceRange> {
    let days = DayKind::ALL
        .into_iter()
        .flat_map(|kind| &tariff.months[kind as usize][usize::from(kind == DayKind::Holiday)..]);
    days.filter_map(|day| tariff.days.get(usize::from(*day)))
        .flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::published::{by_workdays, tariff, tariffs};
    use wattle_market::interval::DeliveryInterval;

    #[test]
    fn genesis_tariff_matches_every_published_workday_price() {
        for table in tariffs() {
            let plain = table.workdays();
            plain.check().unwrap();
            assert_eq!(by_workdays(&plain), Some(table));
            for interval in (0..365 * 96).map(|offset| DeliveryInterval(1_980_928 + offset)) {
                let published = table.prices.price(interval, 480, DayKind::Workday);
                assert_eq!(plain.price(interval, 480), published, "{}", table.name);
            }
        }
    }

    #[test]
    fn published_tariff_warns_when_applied_to_another_month() {
        let mut table = tariff("shanghai-2026-10/10kV", None).unwrap();
        for (month, warns) in [("2026-09", true), ("2026-10", false), ("2027-10", true)] {
            assert_eq!(table.month_warning(month.parse().unwrap()).is_some(), warns);
        }
        for undated in ["own/10kV", "上海市电价表/10kV"] {
            table.name = undated.to_owned();
            assert_eq!(table.month(), None);
        }
    }
}
