//! Time-of-use bands. A tariff holds only prices, so the band follows from a price's rank.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::RegisteredTariff;
use wattle_formats::metering::{BandWindow, FLAT_BAND};
use wattle_market::calendar::DayKind;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Price;
use wattle_words::moment;

const DEEP_VALLEY: u8 = 4;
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

/// The band of each price in a month. `None` if the prices do not fit five bands.
pub fn of(tariff: &RegisteredTariff, month: LocalMonth) -> Option<BTreeMap<Price, u8>> {
    let workday = day(tariff, month, DayKind::ALL[0])?;
    let ascending = BTreeSet::from_iter(workday.iter().copied());
    let lowest = *ascending.first()?;
    let names: &[u8] = match ascending.len() {
        1 => &[2],
        2 => &[3, 1],
        3 => &[3, 2, 1],
        4 if workday[NIGHT] == lowest => &[3, 2, 1, 0],
        5 => &[4, 3, 2, 1, 0],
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

/// The program of a meter that follows a tariff's bands.
pub fn windows(tariff: &RegisteredTariff) -> Option<Vec<BandWindow>> {
    let mut months: BTreeMap<_, u16> = BTreeMap::new();
    for index in 0..12 {
        // A tariff repeats every year.
        let month = LocalMonth::new(2000, index + 1)?;
        let bands = of(tariff, month)?;
        let mut days: BTreeMap<_, u8> = BTreeMap::new();
        for kind in DayKind::ALL {
            let mut from = 0;
            for run in day(tariff, month, kind)?.chunk_by(|a, b| a == b) {
                let until = from + run.len() as u8;
                *days.entry((bands[&run[0]], from, until)).or_default() |= 1 << kind as u8;
                from = until;
            }
        }
        for window in days {
            *months.entry(window).or_default() |= 1 << index;
        }
    }
    let all = months
        .into_iter()
        .map(
            |(((band, from_quarter, until_quarter), days), months)| BandWindow {
                band,
                months,
                days,
                from_quarter,
                until_quarter,
            },
        );
    Some(all.filter(|window| window.band != FLAT_BAND).collect())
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
