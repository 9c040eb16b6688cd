//! Time-of-use hours as a utility prints them, and the tariff that they give with a price per band.

mod text;

use std::fmt;
use std::str::FromStr;

use wattle_formats::metering::BANDS;
use wattle_market::calendar::DayKind;
use wattle_market::tariff::{
    Band, BandPrice, BandRange, CalendarTariff, PriceRange, Season, Tariff,
};
use wattle_market::units::Price;
use wattle_words::amount;
use wattle_words::language::{Language, current_language, tr};

const SHARP: u8 = 0;
const PEAK: u8 = 1;
const FLAT: u8 = 2;
const VALLEY: u8 = 3;
const DEEP_VALLEY: u8 = 4;
const NAMES: [&str; BANDS] = ["sharp", "peak", "flat", "valley", "deep-valley"];

/// The band of each interval, for each of a tariff's days whose bands are known.
pub type NamedDays = Vec<Option<Vec<u8>>>;

/// The bands of one season's day.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeasonHours {
    /// From 1 to 12. Without any, the season has all months that no other one names.
    months: Vec<u8>,
    /// The band of each of the 96 intervals.
    bands: Vec<u8>,
    /// The same on public holidays, if that is stated.
    holiday: Option<Vec<u8>>,
}

/// The bands of every month.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hours {
    /// Each month's place in `days`.
    months: [u8; 12],
    /// The same for its public holidays.
    holidays: [u8; 12],
    days: Vec<Vec<u8>>,
}

/// A price for each of some bands.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct BandPrices([Option<Price>; BANDS]);

impl SeasonHours {
    /// One day's bands for the whole year. `None` unless they are those of 96 intervals.
    pub fn of_day(bands: Vec<u8>) -> Option<SeasonHours> {
        let is_day = bands.len() == text::QUARTERS && bands.iter().all(|it| *it <= DEEP_VALLEY);
        is_day.then_some(SeasonHours {
            months: Vec::new(),
            bands,
            holiday: None,
        })
    }

    /// The same hours with those of another day on public holidays, if they differ.
    #[must_use]
    pub fn with_holiday(self, holiday: SeasonHours) -> SeasonHours {
        let holiday = Some(holiday.bands).filter(|bands| *bands != self.bands);
        SeasonHours { holiday, ..self }
    }

    /// The band of each interval of a public holiday, if that is stated.
    pub fn holiday(&self) -> Option<&[u8]> {
        self.holiday.as_deref()
    }

    /// The band of each interval of the day.
    pub fn bands(&self) -> &[u8] {
        &self.bands
    }

    /// The hours as they can be typed, with each band under the given name.
    pub fn text(&self, name: impl Fn(u8) -> String) -> String {
        let is_uniform = self.bands.iter().all(|band| *band == FLAT);
        let listed = self
            .bands
            .iter()
            .map(|band| (*band != FLAT || is_uniform).then_some(*band));
        let ordinary = ranges_text(&Vec::from_iter(listed), &name);
        let Some(holiday) = &self.holiday else {
            return ordinary;
        };

        let pairs = holiday.iter().zip(&self.bands);
        let changed = pairs.map(|(band, usual)| (band != usual).then_some(*band));
        let changes = Some(ranges_text(&Vec::from_iter(changed), &name));
        let changes = changes.filter(|text| !text.is_empty());
        let word = text::HOLIDAY_WORDS[usize::from(current_language() == Language::Chinese)];
        format!(
            "{ordinary}, {word}: {}",
            changes.as_deref().unwrap_or(text::NO_CHANGE[0])
        )
    }
}

/// Each band with its times, without the intervals that have none.
fn ranges_text(day: &[Option<u8>], name: impl Fn(u8) -> String) -> String {
    let clock = |quarter: u8| format!("{}:{:02}", quarter / 4, quarter % 4 * 15);
    let mut ranges = [const { Vec::new() }; BANDS];
    let mut from = 0;
    for (until, band) in runs(day) {
        if let Some(band) = band {
            ranges[usize::from(band)].push(format!("{}-{}", clock(from), clock(until)));
        }
        from = until;
    }

    let named = (0..).zip(ranges).filter(|(_, own)| !own.is_empty());
    let parts = named.map(|(band, own)| format!("{} {}", name(band), own.join(" ")));
    Vec::from_iter(parts).join(", ")
}

/// The hours of the day as they can be typed, without the season's months.
impl fmt::Display for SeasonHours {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text(|band| NAMES[usize::from(band)].to_owned()))
    }
}

impl Hours {
    /// Joins seasons into a year.
    ///
    /// # Errors
    /// If a month is in no season, or in several.
    pub fn of(seasons: &[SeasonHours]) -> Result<Hours, String> {
        let mut months = [0; 12];
        for (month, place) in (1..).zip(&mut months) {
            let is_named = seasons.iter().any(|it| it.months.contains(&month));
            let has =
                |it: &SeasonHours| it.months.contains(&month) || !is_named && it.months.is_empty();
            let mut found = (0..=u8::MAX).zip(seasons).filter(|(_, it)| has(it));

            *place = found
                .next()
                .ok_or_else(|| tr!("month {} has no hours", month))?
                .0;
            if found.next().is_some() {
                return Err(tr!("month {} has the hours of two seasons", month));
            }
        }

        let mut days = Vec::from_iter(seasons.iter().map(|season| season.bands.clone()));
        let mut places = Vec::new();
        for (place, season) in seasons.iter().enumerate() {
            places.push(season.holiday.as_ref().map_or(place, |_| days.len()) as u8);
            days.extend(season.holiday.clone());
        }
        Ok(Hours {
            months,
            holidays: months.map(|season| places[usize::from(season)]),
            days,
        })
    }

    /// The band of each interval in a month from 1 to 12.
    pub fn day(&self, month: u8) -> &[u8] {
        &self.days[usize::from(self.months[usize::from(month - 1)])]
    }

    /// The bands of the days of [`Hours::tariff`].
    pub fn named_days(&self) -> NamedDays {
        self.days.iter().cloned().map(Some).collect()
    }

    /// The tariff. A utility prints only the bands of `month`, so in other months a missing sharp
    /// peak costs the peak price, and a missing deep valley the valley price.
    ///
    /// # Errors
    /// If a price is missing, or belongs to a band without hours.
    pub fn tariff(&self, prices: &BandPrices, month: u8) -> Result<CalendarTariff, String> {
        let holiday = &self.days[usize::from(self.holidays[usize::from(month - 1)])];
        for band in self.day(month).iter().chain(holiday) {
            prices.required(*band)?;
        }
        if let Some(band) = prices
            .bands()
            .find(|band| self.days.iter().all(|it| !it.contains(band)))
        {
            return Err(tr!(
                "the band {} has a price, but no hours",
                NAMES[usize::from(band)]
            ));
        }

        let range = |(until_quarter, band)| {
            let price = prices
                .required(band)
                .or_else(|_| prices.required(band.clamp(PEAK, VALLEY)))?;
            Ok(PriceRange {
                until_quarter,
                price,
            })
        };
        let days = self.days.iter().map(|day| runs(day).map(range).collect());
        let mut months = [self.months; 4];
        months[DayKind::Holiday as usize] = self.holidays;
        Ok(CalendarTariff {
            months,
            days: days.collect::<Result<_, String>>()?,
        })
    }

    /// The tariff for a whole year, which needs the price of every band.
    ///
    /// # Errors
    /// Like [`Hours::tariff`].
    pub fn yearly_tariff(&self, prices: &BandPrices) -> Result<CalendarTariff, String> {
        for band in self.days.iter().flatten() {
            prices.required(*band)?;
        }
        self.tariff(prices, 1)
    }

    /// The tariff as far as a genesis can hold it, which is without a deep valley.
    pub(crate) fn plain_tariff(&self, prices: &BandPrices) -> Tariff {
        let season = |day: &Vec<u8>| {
            let day = Vec::from_iter(day.iter().map(|band| VALLEY.min(*band)));
            let mut from_quarter = 0;
            let ranges = runs(&day).map(|(until_quarter, band)| BandRange {
                from_quarter: std::mem::replace(&mut from_quarter, until_quarter),
                until_quarter,
                band: plain_band(band),
            });
            let priced = (SHARP..=VALLEY)
                .filter(|band| day.contains(band))
                .filter_map(|band| {
                    let price = prices.0[usize::from(band)]?;
                    Some(BandPrice {
                        band: plain_band(band),
                        price,
                    })
                });

            Season {
                ranges: ranges.collect(),
                prices: priced.rev().collect(),
            }
        };

        Tariff {
            months: self.months,
            seasons: self.days.iter().map(season).collect(),
        }
    }

    /// Those of some prices whose bands have hours.
    pub(crate) fn used(&self, mut prices: BandPrices) -> BandPrices {
        for (band, price) in (0..).zip(&mut prices.0) {
            price.take_if(|_| self.days.iter().all(|it| !it.contains(&band)));
        }
        prices
    }
}

fn plain_band(band: u8) -> Band {
    match band {
        SHARP => Band::SuperPeak,
        PEAK => Band::Peak,
        FLAT => Band::Flat,
        _ => Band::Valley,
    }
}

/// The end and the band of each run of intervals.
fn runs<T: Copy + PartialEq>(day: &[T]) -> impl Iterator<Item = (u8, T)> {
    day.chunk_by(|a, b| a == b).scan(0, |end, run| {
        *end += run.len() as u8;
        Some((*end, run[0]))
    })
}

impl BandPrices {
    /// The bands that have a price, from 0 (sharp peak) to 4 (deep valley).
    pub fn bands(&self) -> impl Iterator<Item = u8> {
        (SHARP..=DEEP_VALLEY).filter(|band| self.0[usize::from(*band)].is_some())
    }

    /// A band's price.
    ///
    /// # Errors
    /// If it has none.
    pub fn required(&self, band: u8) -> Result<Price, String> {
        let place = usize::from(band.min(DEEP_VALLEY));
        self.0[place].ok_or_else(|| tr!("the price of the band {} is missing", NAMES[place]))
    }
}

/// Parses `peak=1.05566875,flat=0.67876875,valley=0.30196875`.
impl From<[Option<Price>; BANDS]> for BandPrices {
    fn from(prices: [Option<Price>; BANDS]) -> BandPrices {
        BandPrices(prices)
    }
}

impl From<BandPrices> for [Option<Price>; BANDS] {
    fn from(prices: BandPrices) -> [Option<Price>; BANDS] {
        prices.0
    }
}

impl FromStr for BandPrices {
    type Err = String;

    fn from_str(typed: &str) -> Result<BandPrices, String> {
        let mut prices = BandPrices::default();
        for pair in amount::plain(typed).to_lowercase().split([',', ';', '、']) {
            let expected = || tr!("expected prices such as peak=1.05,flat=0.68,valley=0.30");
            let (name, price) = pair.split_once(['=', ':']).ok_or_else(expected)?;
            let band = text::band(name.trim())
                .filter(|it| it.1.is_empty())
                .ok_or_else(expected)?
                .0;

            if prices.0[usize::from(band)]
                .replace(amount::printed_price(price)?)
                .is_some()
            {
                return Err(tr!("the band {} has two prices", NAMES[usize::from(band)]));
            }
        }
        Ok(prices)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::interval::DeliveryInterval;

    const WINTER: &str = "1,2,12: valley 2:00-6:00 10:00-11:00 14:00-15:00, deep-valley 11:00-14:00, \
                          peak 7:00-9:00 19:00-21:00, sharp 16:00-19:00";

    fn hours(seasons: &[&str]) -> Result<Hours, String> {
        Hours::of(
            &seasons
                .iter()
                .map(|it| it.parse())
                .collect::<Result<Vec<_>, _>>()?,
        )
    }

    #[test]
    fn hours_can_be_typed_as_the_utility_prints_them() {
        let printed = "1-2月、12月：低谷时段为2：00至6：00、10:00—15:00，其中深谷时段为11:00～14:00；\
                       高峰时段为7:00-9:00、16:00-21:00，其中尖峰时段为16:00-19:00；其余时段为平时段。";
        assert_eq!(printed.parse::<SeasonHours>(), WINTER.parse());

        let night = hours(&["Dec-Feb"]).unwrap_err();
        assert!(night.contains("dec-feb"), "{night}");
        let night = hours(&["12-2: 谷 23:00-次日7:00", "peak 8:00-24:00"]).unwrap();
        assert_eq!(
            [27, 28, 91, 92].map(|it| night.day(1)[it]),
            [VALLEY, FLAT, FLAT, VALLEY]
        );
        assert_eq!((night.day(3)[31], night.day(3)[95]), (FLAT, PEAK));
    }

    #[test]
    fn whole_hours_and_other_signs_are_read_as_the_same_hours_with_minutes() {
        for (printed, plain) in [
            (
                "高峰时段为10-12点、14-19点；低谷时段为0-8点",
                "peak 10:00-12:00 14:00-19:00, valley 0:00-8:00",
            ),
            (
                "低谷时段为2—6时，高峰时段为19—23时",
                "valley 2:00-6:00, peak 19:00-23:00",
            ),
            (
                "高峰时段11∶00—17∶00，低谷时段0∶00—8∶00",
                "peak 11:00-17:00, valley 0:00-8:00",
            ),
            (
                "高峰时段8:00-11:00，低谷时段0:00-6:00，其余为平时时段。",
                "peak 8:00-11:00, valley 0:00-6:00",
            ),
            (
                "夏季（7-8月）：尖峰每日8点半至11时30分，低谷23点-次日7点",
                "7-8: sharp 8:30-11:30, valley 23:00-7:00",
            ),
        ] {
            let hours: SeasonHours = plain.parse().unwrap();
            assert_eq!(printed.parse().as_ref(), Ok(&hours), "{printed}");

            let typed = hours.to_string();
            assert_eq!(typed.parse::<SeasonHours>().unwrap().bands, hours.bands);
        }
    }

    #[test]
    fn hours_that_could_mean_something_else_are_refused() {
        for seasons in [
            &["peak 8:00-12:00, valley 11:00-13:00"][..],
            &["peak 8:00-12:00, weekends valley 0:00-6:00"],
            &["peak 8:10-12:00"],
            &["peak 8:00-8:00"],
            &["peak 8:00"],
            &["peak 8:00-12:00, 7-9"],
            &["夏季：高峰8:00-12:00"],
            &["8:00-12:00 peak"],
            &["13: peak 8:00-12:00"],
            &["7,8: peak 8:00-12:00"],
            &["peak 8:00-12:00", "peak 9:00-12:00"],
        ] {
            assert!(hours(seasons).is_err(), "{seasons:?}");
        }
    }

    #[test]
    fn a_month_needs_only_the_prices_of_its_own_bands() {
        let hours = hours(&[WINTER, "valley 1:00-6:00, peak 16:00-23:00"]).unwrap();
        let prices: BandPrices = "峰=1.05566875，平=0.67876875,valley=0.30196875"
            .parse()
            .unwrap();
        assert!(
            hours
                .tariff(&prices, 1)
                .unwrap_err()
                .contains("deep-valley")
        );

        let tariff = hours.tariff(&prices, 7).unwrap();
        tariff.check().unwrap();
        let on_new_year = |hour: u64| {
            tariff
                .price(DeliveryInterval(hour * 4), 0, DayKind::Workday)
                .0
        };
        assert_eq!([1, 12, 17].map(on_new_year), [678_769, 301_969, 1_055_669]);
    }
}
