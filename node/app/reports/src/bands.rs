//! Time-of-use bands. A seasonal tariff names its own bands, and a record names those of a calendar
//! tariff. Without such a record, a band follows from its price's rank.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::{RegisteredTariff, Registry};
use wattle_formats::metering::{BandWindow, FLAT_BAND};
use wattle_formats::record::BandNames;
use wattle_market::calendar::DayKind;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::LocalMonth;
use wattle_market::tariff::{Band, BandRange};
use wattle_market::units::Price;
use wattle_words::moment;

const VALLEY: u8 = 3;
const DEEP_VALLEY: u8 = 4;
/// A sharp peak or deep valley that a month does not have is billed as its neighbor.
pub(crate) const NEAREST: [(u8, u8); 2] = [(0, 1), (DEEP_VALLEY, VALLEY)];
/// 03:00, which is a valley hour in most provinces.
const NIGHT: usize = 12;

/// The name of a time-of-use register.
pub fn name(band: u8) -> String {
    match band {
        0 => tr!("sharp peak"),
        1 => tr!("peak period"),
        2 => tr!("flat period"),
        3 => tr!("valley period"),
        _ => tr!("deep valley"),
    }
}

/// The bands of one version of a tariff.
#[derive(Debug, Clone, Copy)]
pub struct Bands<'a> {
    tariff: &'a RegisteredTariff,
    stored: Option<&'a [BandWindow]>,
}

impl<'a> Bands<'a> {
    /// Looks up the stored names.
    pub fn of(tariff: &'a RegisteredTariff, registry: &'a Registry) -> Bands<'a> {
        let prices = tariff.by_calendar.as_ref();
        let names = prices.and_then(|it| BandNames::find(registry.band_names(), tariff.id, it));
        Bands {
            tariff,
            stored: names.map(|it| &it.windows[..]),
        }
    }

    /// The band of each of a day's 96 intervals, unless it can be neither looked up nor inferred.
    pub fn day(self, month: LocalMonth, kind: DayKind) -> Option<Vec<u8>> {
        let prices = day(self.tariff, month, kind)?;
        let index = month.0 % 12;
        if let Some(windows) = self.stored {
            let band = |quarter: u8| {
                let own = windows.iter().find(|window| {
                    window.months & (1 << index) != 0
                        && window.days & (1 << kind as u8) != 0
                        && (window.from_quarter..window.until_quarter).contains(&quarter)
                });
                own.map_or(FLAT_BAND, |it| it.band.min(DEEP_VALLEY))
            };
            return Some((0..96).map(band).collect());
        }
        if let Some(plain) = self
            .tariff
            .prices
            .as_ref()
            .filter(|_| self.tariff.by_calendar.is_none())
        {
            let season = plain
                .seasons
                .get(usize::from(plain.months[index as usize]))?;
            let ranges = season.ranges.iter();
            let quarters = |window: &BandRange| {
                (window.from_quarter..window.until_quarter).map({
                    let band = register_of(window.band);
                    move |_| band
                })
            };
            return Some(ranges.flat_map(quarters).collect());
        }
        let ranks = of(self.tariff, month)?;
        prices
            .iter()
            .map(|price| ranks.get(price).copied())
            .collect()
    }

    /// The band of each price in a month. A sharp peak or deep valley at its neighbor's price
    /// counts as that neighbor, and any other price that several bands have is left out.
    pub fn by_price(self, month: LocalMonth) -> Option<BTreeMap<Price, u8>> {
        let mut pairs = BTreeSet::new();
        for kind in DayKind::ALL {
            pairs.extend(
                day(self.tariff, month, kind)?
                    .into_iter()
                    .zip(self.day(month, kind)?),
            );
        }
        for (band, nearest) in NEAREST {
            let all = pairs.clone();
            pairs.retain(|(price, own)| *own != band || !all.contains(&(*price, nearest)));
        }

        let pairs = Vec::from_iter(pairs);
        let unique = pairs
            .chunk_by(|a, b| a.0 == b.0)
            .filter(|same| same.len() == 1);
        Some(unique.flatten().copied().collect())
    }

    /// The program of a meter that follows these bands.
    pub fn windows(self) -> Option<Vec<BandWindow>> {
        program(|month, kind| self.day(month, kind))
    }
}

/// The windows of a meter that counts the band which `day` gives each interval.
pub fn program(day: impl Fn(LocalMonth, DayKind) -> Option<Vec<u8>>) -> Option<Vec<BandWindow>> {
    let mut months: BTreeMap<_, u16> = BTreeMap::new();
    for index in 0..12 {
        // A tariff repeats every year.
        let month = LocalMonth::new(2000, index + 1)?;
        let mut days: BTreeMap<_, u8> = BTreeMap::new();
        for kind in DayKind::ALL {
            let mut from = 0;
            for run in day(month, kind)?.chunk_by(|a, b| a == b) {
                let until = from + run.len() as u8;
                *days.entry((run[0], from, until)).or_default() |= 1 << kind as u8;
                from = until;
            }
        }
        for window in days {
            *months.entry(window).or_default() |= 1 << index;
        }
    }
    let window = |(((band, from_quarter, until_quarter), days), months)| BandWindow {
        band,
        months,
        days,
        from_quarter,
        until_quarter,
    };
    let all = months.into_iter().map(window);
    Some(all.filter(|window| window.band != FLAT_BAND).collect())
}

/// The time-of-use register of a seasonal tariff's band.
pub fn register_of(band: Band) -> u8 {
    match band {
        Band::SuperPeak => 0,
        Band::Peak => 1,
        Band::Flat => FLAT_BAND,
        Band::Valley => 3,
    }
}

/// The band of each price in a month, by rank. `None` if the prices do not fit five bands.
pub fn of(tariff: &RegisteredTariff, month: LocalMonth) -> Option<BTreeMap<Price, u8>> {
    ranked(tariff, month, None)
}

/// Like `of`, for a tariff version that replaces `earlier`. Four prices with the lowest at midday
/// can include either a deep valley or a sharp peak, and the night band of `earlier` decides which.
pub fn succeeding(
    tariff: &RegisteredTariff,
    month: LocalMonth,
    earlier: Option<Bands<'_>>,
) -> Option<BTreeMap<Price, u8>> {
    let workday = earlier.and_then(|it| it.day(month, DayKind::ALL[0]));
    let workday = workday.filter(|it| it.iter().any(|band| *band != it[0]));
    ranked(tariff, month, workday.map(|it| it[NIGHT]))
}

fn ranked(
    tariff: &RegisteredTariff,
    month: LocalMonth,
    night: Option<u8>,
) -> Option<BTreeMap<Price, u8>> {
    let workday = day(tariff, month, DayKind::ALL[0])?;
    let ascending = BTreeSet::from_iter(workday.iter().copied());
    let lowest = *ascending.first()?;
    let below_night = ascending.range(..workday[NIGHT]).count();
    let names: &[u8] = match (ascending.len(), below_night, night) {
        (1, ..) => &[2],
        (2, ..) => &[3, 1],
        (3, ..) => &[3, 2, 1],
        (4, 0, _) | (4, 1, Some(FLAT_BAND)) => &[3, 2, 1, 0],
        (4, 1, Some(VALLEY)) => &[4, 3, 2, 1],
        (5, ..) => &[4, 3, 2, 1, 0],
        _ => return None,
    };
    let mut bands: BTreeMap<Price, u8> = ascending.into_iter().zip(names.iter().copied()).collect();
    for kind in DayKind::ALL {
        for price in day(tariff, month, kind)? {
            if price < lowest {
                bands.insert(price, DEEP_VALLEY);
            }
            bands.get(&price)?;
        }
    }
    Some(bands)
}

/// The program of a meter that follows a tariff's bands, without regard to stored names.
pub fn windows(tariff: &RegisteredTariff) -> Option<Vec<BandWindow>> {
    Bands {
        tariff,
        stored: None,
    }
    .windows()
}

/// The tariffs that apply at `now` or are scheduled for later.
pub fn current(
    tariffs: &[RegisteredTariff],
    now: DeliveryInterval,
) -> impl Iterator<Item = &RegisteredTariff> {
    tariffs.iter().filter(move |row| {
        let mut versions = tariffs.iter().filter(|other| other.id == row.id);
        !versions.any(|other| row.from < other.from && other.from <= now)
    })
}

/// Whether a month's prices depend on the holiday calendar.
pub fn has_holiday_prices(tariff: &RegisteredTariff, month: LocalMonth) -> bool {
    day(tariff, month, DayKind::Holiday) != day(tariff, month, DayKind::Workday)
}

/// The 96 prices of one kind of day in a month.
pub fn day(tariff: &RegisteredTariff, month: LocalMonth, kind: DayKind) -> Option<Vec<Price>> {
    let (first, _) = moment::of_month(month, 0)?;
    let intervals = (0..96).map(|quarter| first.plus(quarter));
    match (&tariff.by_calendar, &tariff.prices) {
        (Some(all), _) if all.check().is_ok() => {
            Some(intervals.map(|at| all.price(at, 0, kind)).collect())
        }
        (None, Some(all)) if all.check().is_ok() => {
            Some(intervals.map(|at| all.price(at, 0)).collect())
        }
        _ => None,
    }
}
