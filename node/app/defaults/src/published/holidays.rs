//! The days on which a province applies its holiday prices.

use wattle_market::calendar::{Calendar, CalendarDay};
use wattle_words::language::tr;

/// The months in which Jiangsu's tariff has holiday prices.
const JIANGSU_MONTHS: [u8; 4] = [1, 2, 5, 10];

/// The holidays that can have a deep valley.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Festival {
    Spring,
    LaborOrNationalDay,
}

/// A province's calendar, from the State Council's. Without a province, that applies as it is.
///
/// Zhejiang's deep valley covers the Spring Festival, and the first three days of Labor Day and
/// National Day (浙发改价格〔2026〕112号). Jiangsu's covers those three holidays in full
/// (苏发改价格发〔2025〕426号).
///
/// # Errors
/// If the province has no rule of its own.
pub fn of_province(national: Calendar, province: Option<&str>) -> Result<Calendar, String> {
    let mut days = national.holidays.clone();
    days.sort_unstable();
    let holidays = days.chunk_by(|day, next| national.day_after(*day) == *next);

    Ok(match province {
        None => national,
        Some("zhejiang") => {
            let own = holidays.flat_map(|days| match festival(days) {
                Some(Festival::Spring) => days,
                Some(Festival::LaborOrNationalDay) => &days[..days.len().min(3)],
                None => &[],
            });
            Calendar {
                year: national.year,
                holidays: own.copied().collect(),
                worked: Vec::new(),
            }
        }
        Some("jiangsu") => {
            let own = holidays.flat_map(|days| {
                let is_kept = festival(days).is_some();
                let all = days.iter().copied();
                all.filter(move |day| is_kept || !JIANGSU_MONTHS.contains(&day.month))
            });
            Calendar {
                year: national.year,
                holidays: own.collect(),
                worked: national.worked.clone(),
            }
        }
        Some(_) => {
            return Err(tr!(
                "available calendars: {}",
                "national, jiangsu, zhejiang"
            ));
        }
    })
}

/// Which of them some consecutive days off are. The Spring Festival is never before January 21.
fn festival(days: &[CalendarDay]) -> Option<Festival> {
    days.iter().find_map(|day| match (day.month, day.day) {
        (1, 21..) | (2, _) => Some(Festival::Spring),
        (5 | 10, 1) => Some(Festival::LaborOrNationalDay),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::published::{calendar, calendar_of};

    fn listed(year: u16, ranges: &str) -> Calendar {
        let ranges = Vec::from_iter(ranges.split(' ').map(str::to_owned));
        calendar_of(year, &ranges, &[]).unwrap()
    }

    #[test]
    fn built_in_years_give_the_days_that_the_provinces_published() {
        for (year, province, days) in [
            (
                2016,
                "zhejiang",
                "02-07..02-13 04-30 05-01..05-02 10-01..10-03",
            ),
            (2026, "zhejiang", "02-15..02-23 05-01..05-03 10-01..10-03"),
            (2027, "zhejiang", "02-05..02-13 05-01..05-03 10-01..10-03"),
            (
                2027,
                "jiangsu",
                "02-05..02-13 04-03..04-05 05-01..05-05 06-09 09-15 10-01..10-07",
            ),
        ] {
            let (own, _) = calendar(year, Some(province), None).unwrap();
            assert_eq!(own.holidays, listed(year, days).holidays, "{province}");
        }
    }

    #[test]
    fn other_holidays_in_a_festivals_month_get_no_deep_valley() {
        let national = "01-01..01-03 01-25..01-31 02-01 05-01..05-05 05-27..05-29 10-01..10-08";
        for (province, days) in [
            ("zhejiang", "01-25..01-31 02-01 05-01..05-03 10-01..10-03"),
            ("jiangsu", "01-25..01-31 02-01 05-01..05-05 10-01..10-08"),
        ] {
            let expected = Ok(listed(2028, days));
            assert_eq!(
                of_province(listed(2028, national), Some(province)),
                expected
            );
            assert_eq!(of_province(listed(2028, days), Some(province)), expected);
        }
    }
}
