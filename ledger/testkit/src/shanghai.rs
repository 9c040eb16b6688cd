//! Two fixed tariffs with Shanghai's hours, whose bytes the tests and the fuzz seeds depend on.
//! The maintained tariffs are data files in `wattle-defaults`.

use wattle_market::tariff::Band::{self, Flat, Peak, SuperPeak, Valley};
use wattle_market::tariff::{BandPrice, BandRange, CalendarTariff, PriceRange, Season, Tariff};
use wattle_market::units::Price;

const BANDS: [Band; 4] = [Valley, Flat, Peak, SuperPeak];
/// For each season: every hour's position in `BANDS`, and every band's percentage.
const SEASONS: [(&[u8; 24], &[i64]); 4] = [
    (b"000000112222332111222100", &[40, 100, 180, 225]),
    (b"000000112222222111222100", &[40, 100, 180]),
    (b"000000112221111111222100", &[50, 100, 160]),
    (b"000000112221111111233100", &[40, 100, 180, 225]),
];
const DEEP_VALLEY_PERCENT: i64 = 20;

/// A seasonal tariff in which each band is a percentage of the `base` price.
pub fn two_part(base: Price) -> Tariff {
    let priced = |(band, percent): (Band, &i64)| BandPrice {
        band,
        price: Price(base.0 * percent / 100),
    };
    let seasons = SEASONS.map(|(hours, percents)| Season {
        ranges: ranges(hours).collect(),
        prices: BANDS.into_iter().zip(percents).map(priced).collect(),
    });

    Tariff {
        months: [3, 2, 2, 2, 2, 2, 0, 0, 1, 2, 2, 3],
        seasons: seasons.into(),
    }
}

/// The calendar tariff of 2026, in which the bands scale the `moved` part of the price, and not the
/// `fixed` one.
pub fn of_2026(moved: Price, fixed: Price) -> CalendarTariff {
    let day = |season: usize, is_deep: bool| -> Vec<PriceRange> {
        let (hours, percents) = SEASONS[season];
        let priced = ranges(hours).map(|range| {
            let percent = match range.band {
                Valley if is_deep => DEEP_VALLEY_PERCENT,
                band => percents[band as usize],
            };
            PriceRange {
                until_quarter: range.until_quarter,
                price: Price(fixed.0 + (moved.0 * percent + 50) / 100),
            }
        });
        priced.collect()
    };
    let days = [false, true].map(|is_deep| [0, 1, 3, 2].map(|season| day(season, is_deep)));
    let workdays = [2, 3, 3, 3, 3, 3, 0, 0, 1, 3, 3, 2];
    let weekends = [2, 7, 7, 7, 7, 7, 0, 0, 5, 7, 7, 2];

    CalendarTariff {
        months: [workdays, weekends, workdays.map(|day| day + 4), workdays],
        days: days.concat(),
    }
}

fn ranges(hours: &[u8; 24]) -> impl Iterator<Item = BandRange> {
    let mut end = 0;
    hours.chunk_by(u8::eq).map(move |run| {
        let from_quarter = end;
        end += 4 * run.len() as u8;
        BandRange {
            from_quarter,
            until_quarter: end,
            band: BANDS[usize::from(run[0] - b'0')],
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::calendar::DayKind;
    use wattle_market::interval::DeliveryInterval;

    /// The utility's table for October 2026, by voltage level: the grid fee, then the flat, peak,
    /// valley and deep valley prices, in micro-yuan per kWh.
    const PUBLISHED: [(i64, [i64; 4]); 5] = [
        (178_100, [649_938, 1_005_191, 353_894, 176_267]),
        (162_300, [634_138, 979_911, 345_994, 173_107]),
        (126_800, [598_638, 923_111, 328_244, 166_007]),
        (95_300, [567_138, 872_711, 312_494, 159_707]),
        (85_100, [556_938, 856_391, 307_394, 157_667]),
    ];

    #[test]
    fn shanghai_tariff_exactly_matches_the_published_october_2026_prices() {
        // 2026-10-08 00:00 in Shanghai, a Thursday.
        let day = DeliveryInterval(1_980_928 + 96 * 99);
        for (fee, expected) in PUBLISHED {
            let tariff = of_2026(Price(413_989 + fee), Price(12_385 + 16_349 + 29_115));
            let price = |hour: u64, kind| tariff.price(day.plus(hour * 4), 480, kind).0;
            let work = DayKind::Workday;
            let found = [
                price(12, work),
                price(9, work),
                price(3, work),
                price(3, DayKind::Holiday),
            ];
            assert_eq!(found, expected);
            assert_eq!(price(23, DayKind::Weekend), expected[3]);
            assert_eq!(price(23, DayKind::WorkedWeekend), expected[2]);
            assert_eq!(
                price(9, DayKind::Holiday),
                expected[1],
                "a holiday has its peak"
            );
        }
    }
}
