//! The whole bundled year of SimBench's profiles, on a clock without daylight saving.
//!
//! The file has a row for each elapsed quarter hour of 2016, from 00:00 German standard time. Loads
//! follow the wall clock and the sun does not, so loads are read in German local time and
//! generation in standard time. Solar noon and opening hours then stay fixed all year.

use std::io::Read;

use flate2::read::GzDecoder;

/// Quarter hours of the year, a leap year.
pub const QUARTERS: usize = 366 * 96;

/// The integer that represents 1.0 per unit in [`Year::column`].
pub const ONE_PER_UNIT: i64 = 100_000;

/// The daylight saving offset, in quarter hours.
const DST_OFFSET: usize = 4;
/// 2016-03-27 02:00 local time, the start of the skipped hour.
const SPRING: usize = (31 + 29 + 26) * 96 + 8;
/// 2016-10-30 03:00 local time. The preceding hour occurred twice, and the first one is used.
const AUTUMN: usize = (366 - 31 - 30 - 2) * 96 + 12;

const FILE: &[u8] = include_bytes!("../../../../datasets/simbench/simbench_2016.csv.gz");

/// The year's columns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Year {
    columns: Vec<(String, Vec<i64>)>,
}

impl Year {
    /// Reads the bundled file.
    ///
    /// # Panics
    /// If it does not have the form that SOURCE.md states: it is part of the program.
    #[must_use]
    pub fn bundled() -> Year {
        let mut text = String::new();
        let read = GzDecoder::new(FILE).read_to_string(&mut text);
        read.expect("the bundled year is compressed text");
        Year::read(&text).expect("the bundled year is well formed")
    }

    /// The per-unit values of a column (`load.G3-M`, `pv.PV2`) for each quarter hour from
    /// 2016-01-01 00:00 on, in units of 1/[`ONE_PER_UNIT`]. Loads have a gap in March, where the
    /// clock left an hour out. `None` if there is no such column.
    #[must_use]
    pub fn column(&self, name: &str) -> Option<Vec<Option<i64>>> {
        let (_, values) = self.columns.iter().find(|(other, _)| other == name)?;
        let is_load = name.starts_with("load.");
        let row = |quarter: usize| match quarter {
            SPRING.. if is_load && quarter < SPRING + DST_OFFSET => None,
            SPRING.. if is_load && quarter < AUTUMN => Some(quarter - DST_OFFSET),
            _ => Some(quarter),
        };
        let value = |quarter| row(quarter).map(|row| values[row]);
        Some((0..QUARTERS).map(value).collect())
    }

    fn read(text: &str) -> Option<Year> {
        let mut lines = text.lines();
        let names = lines.next()?.split(',');
        let mut columns: Vec<(String, Vec<i64>)> = names
            .map(|name| (name.to_owned(), Vec::with_capacity(QUARTERS)))
            .collect();
        for line in lines {
            let mut values = line.split(',');
            for (_, column) in &mut columns {
                column.push(values.next()?.parse().ok()?);
            }
            if values.next().is_some() {
                return None;
            }
        }
        let is_whole = columns.iter().all(|(_, column)| column.len() == QUARTERS);
        is_whole.then_some(Year { columns })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Quarter hours from the year's beginning to a day and a quarter of it; days count from 0.
    fn at(day: usize, quarter: usize) -> usize {
        day * 96 + quarter
    }

    #[test]
    fn load_profiles_follow_daylight_saving_time_but_solar_profiles_do_not() {
        let year = Year::bundled();
        let load = year.column("load.G3-M").unwrap();
        let sun = year.column("pv.PV2").unwrap();
        assert_eq!((load.len(), sun.len()), (QUARTERS, QUARTERS));
        // 2016-07-01 00:00 and 00:15 in `simbench_2016_summer.csv`.
        assert_eq!(load[at(182, 0)..][..2], [Some(43_566), Some(40_775)]);
        // 2016-01-11 00:00 in `simbench_2016_winter.csv`.
        let winter = include_str!("../../../../datasets/simbench/simbench_2016_winter.csv");
        let field = winter.lines().nth(1).unwrap().split(',').nth(6).unwrap();
        let expected: f64 = field.parse().unwrap();
        let found = load[at(10, 0)].unwrap() as f64 / ONE_PER_UNIT as f64;
        assert!((found - expected).abs() < 1e-9);
        // 2016-03-27 has no 02:00 on the clock, 01:45 and 03:00 follow each other.
        let gap: Vec<bool> = (7..13).map(|q| load[at(86, q)].is_none()).collect();
        assert_eq!(gap, [false, true, true, true, true, false]);
        assert!(sun.iter().all(Option::is_some));
        assert_eq!(load.iter().filter(|value| value.is_none()).count(), 4);
    }

    #[test]
    fn solar_noon_does_not_shift_at_the_daylight_saving_change() {
        let sun = Year::bundled().column("pv.PV5").unwrap();
        let middle = |days: std::ops::Range<usize>| {
            let mut energy = 0;
            let mut moment = 0;
            let quarters = days.start * 96..days.end * 96;
            for (quarter, value) in quarters.clone().zip(&sun[quarters]) {
                let value = value.unwrap();
                energy += value;
                moment += value * (quarter % 96) as i64;
            }
            moment as f64 / energy as f64
        };
        // Two weeks before the change of October, and two weeks after it.
        assert!((middle(289..303) - middle(304..318)).abs() < 2.0);
    }

    #[test]
    fn a_year_without_its_last_row_is_refused() {
        assert_eq!(Year::read("load.A\n1\n2\n"), None);
        assert_eq!(Year::read(""), None);
    }
}
