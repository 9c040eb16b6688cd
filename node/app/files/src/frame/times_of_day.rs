//! Headers that are times of day, in tables with a day in each row.

use crate::clock::DAY;
use crate::stamp;

/// The accepted numbers of columns per day, when the headers are not written as times.
const PARTS: [usize; 3] = [24, 48, 96];

/// The time of day that each column is for, in minutes: `0:15`, `0015`, or the place of `P2` among
/// `P1` to `P96`.
pub(super) fn find(header: &[String]) -> Vec<Option<i64>> {
    let written: Vec<Option<i64>> = header.iter().map(|cell| written(cell)).collect();
    if written.iter().any(Option::is_some) {
        return with_closing_midnight(written);
    }
    let compact: Vec<Option<i64>> = header.iter().map(|cell| compact(cell)).collect();
    if compact.iter().flatten().count() >= PARTS[0] {
        return with_closing_midnight(compact);
    }
    numbered(header)
}

/// A last column 00:00 after 23:45 is the midnight that ends the day.
fn with_closing_midnight(mut minutes: Vec<Option<i64>>) -> Vec<Option<i64>> {
    let mut times = minutes.iter_mut().flatten().rev();
    if let (Some(last @ 0), Some(before)) = (times.next(), times.next())
        && *before >= DAY - 60
    {
        *last = DAY;
    }
    minutes
}

/// The first number in a text, and the text around it: 时段12电量.
pub(super) fn number(cell: &str) -> Option<([&str; 2], i64)> {
    let (before, rest) = cell.split_at(cell.find(|sign: char| sign.is_ascii_digit())?);
    let after = rest.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let number: u16 = rest[..rest.len() - after.len()].parse().ok()?;
    Some(([before, after], number.into()))
}

fn written(cell: &str) -> Option<i64> {
    let stamp = stamp::parse(&crate::words::split_unit(cell).0, None).ok()?;
    stamp.minute.filter(|_| stamp.day.is_none())
}

fn compact(cell: &str) -> Option<i64> {
    let is_number = cell.len() == 4 && cell.bytes().all(|byte| byte.is_ascii_digit());
    let number: i64 = cell.parse().ok().filter(|_| is_number)?;
    let hour = number / 100;
    let minute = number % 100;
    (minute < 60 && hour * 60 + minute <= DAY).then_some(hour * 60 + minute)
}

/// Finds a run of 24, 48 or 96 headers that are numbered from 0 or 1, with the same text around
/// each number.
fn numbered(header: &[String]) -> Vec<Option<i64>> {
    let cells: Vec<_> = header.iter().map(|cell| number(cell)).collect();
    let mut minutes = vec![None; header.len()];
    let mut start = 0;
    while start < cells.len() {
        let follows = |place: &usize| match (&cells[*place - 1], &cells[*place]) {
            (Some((word, number)), Some((next_word, next))) => {
                word == next_word && *next == number + 1
            }
            _ => false,
        };
        let length = 1 + (start + 1..cells.len()).take_while(follows).count();
        let is_first = matches!(cells[start], Some((_, 0 | 1)));
        if is_first && PARTS.contains(&length) {
            for (minute, place) in minutes[start..start + length].iter_mut().zip(0..) {
                *minute = Some(place * DAY / length as i64);
            }
            break;
        }
        start += length;
    }
    minutes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(cells: impl Iterator<Item = String>) -> Vec<Option<i64>> {
        let names = ["day", "1"].map(str::to_owned).into_iter();
        find(&names.chain(cells).collect::<Vec<_>>())
    }

    #[test]
    fn time_of_day_headers_are_recognized_as_clock_times_or_period_numbers() {
        let minutes = |first: i64, step: i64, count: i64| {
            let parts = (0..count).map(move |place| Some(first + place * step));
            [None, None].into_iter().chain(parts).collect::<Vec<_>>()
        };
        let time = |place: i64| (place / 4, place % 4 * 15);
        let written = (1..=96)
            .map(time)
            .map(|(hour, minute)| format!("{hour}:{minute:02}"));
        assert_eq!(header(written), minutes(15, 15, 96));
        let compact = (0..96)
            .map(time)
            .map(|(hour, minute)| format!("{hour:02}{minute:02}"));
        assert_eq!(header(compact), minutes(0, 15, 96));
        assert_eq!(
            header((1..=96).map(|place| format!("P{place}"))),
            minutes(0, 15, 96)
        );
        assert_eq!(
            header((0..48).map(|place| format!("HH{place:02}"))),
            minutes(0, 30, 48)
        );
    }

    #[test]
    fn hall_numbers_and_years_in_headers_are_not_read_as_times_of_day() {
        let halls = header((1..=30).map(|place| format!("Hall {place}")));
        assert!(halls.iter().all(Option::is_none));
        let years = header((2020..2026).map(|year| year.to_string()));
        assert!(years.iter().all(Option::is_none));
    }
}
