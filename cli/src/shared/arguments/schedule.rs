//! Parses pool schedule entries, such as `mon-fri 08:00-18:00 enroll ask=0.40`, and files of them.

use std::path::Path;

use serde::Deserialize;
use tr::tr;
use wattle_formats::event::ScheduleEntry;
use wattle_formats::rejection::Rejection;
use wattle_market::units::Price;
use wattle_words::amount;

use crate::shared::arguments::time_argument::quarter;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};

/// In the order of the ledger's weekday bits, lowest first.
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// A file of entries: `entries = ["mon-fri 08:00-18:00 enroll", …]`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ScheduleFile {
    entries: Vec<String>,
}

/// Reads a file of entries, in the order in which they are tried.
pub(crate) fn read(path: &Path) -> Result<Vec<ScheduleEntry>, Failure> {
    let wrong = |why: String| {
        Failure::usage(
            tr!("invalid schedule {0}: {why}", path.display(), why),
            tr!("use TOML, such as entries = [\"mon-fri 08:00-18:00 enroll ask=0.40\"]"),
        )
    };
    let file: ScheduleFile =
        toml::from_str(&folder::read_text(path)?).map_err(|error| wrong(error.to_string()))?;
    let entries = file.entries.iter().map(|text| entry(text).map_err(wrong));
    entries.collect()
}

/// Refuses an entry that goes past midnight, as the ledger would, and says how to write it.
pub(crate) fn check(entries: &[ScheduleEntry]) -> Result<(), Failure> {
    let backwards = entries
        .iter()
        .find(|one| one.until_quarter <= one.from_quarter);
    let Some(entry) = backwards else {
        return Ok(());
    };
    let clock = |quarter: u8| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let from = clock(entry.from_quarter);
    let until = clock(entry.until_quarter);
    let rule = Rejection::ScheduleInvalid;
    Err(Failure::new(
        Exit::Refused,
        tr!(
            "rejected, {0} ({1}): {2}-{3} crosses midnight",
            rule.name(),
            rule.code(),
            from,
            until
        ),
        tr!("split it into {0}-24:00 and 00:00-{1}", from, until),
    ))
}

/// Parses `DAYS FROM-UNTIL enroll|leave [ask=PRICE] [bid=PRICE]`. Days are `daily` or a list such
/// as `mon-thu,sat`. Times are quarter hours in park time, up to 24:00.
pub(crate) fn entry(text: &str) -> Result<ScheduleEntry, String> {
    let mut words = text.split_whitespace();
    let (Some(days), Some(times), Some(part)) = (words.next(), words.next(), words.next()) else {
        return Err(tr!(
            "invalid schedule entry {text}; use a form such as 'mon-fri 08:00-18:00 enroll \
             ask=0.40'",
            text = format!("{text:?}")
        ));
    };
    let (from, until) = times.split_once('-').ok_or_else(|| {
        tr!(
            "invalid time range {times}; use a form such as 08:00-18:00",
            times = format!("{times:?}")
        )
    })?;
    let mut entry = ScheduleEntry {
        weekdays: weekdays(days)?,
        from_quarter: quarter(from)?,
        until_quarter: quarter(until)?,
        enrolled: match part {
            "enroll" => true,
            "leave" => false,
            other => {
                return Err(tr!(
                    "invalid action {other}: expected enroll or leave",
                    other = format!("{other:?}")
                ));
            }
        },
        ask_limit: Price(0),
        bid_limit: None,
    };
    let mut ask = None;
    let mut bid = None;
    for word in words {
        let (slot, price) = match word.split_once('=') {
            Some(("ask", price)) => (&mut ask, price),
            Some(("bid", price)) => (&mut bid, price),
            _ => {
                return Err(tr!(
                    "invalid limit price {word}; use a form such as ask=0.40 or bid=0.60",
                    word = format!("{word:?}")
                ));
            }
        };
        if slot.replace(amount::price(price)?).is_some() {
            return Err(tr!(
                "duplicate limit price {word}; set ask and bid at most once each",
                word = format!("{word:?}")
            ));
        }
    }
    entry.ask_limit = ask.unwrap_or(entry.ask_limit);
    entry.bid_limit = bid;
    Ok(entry)
}

fn weekdays(text: &str) -> Result<u8, String> {
    if text == "daily" {
        return Ok(0x7f);
    }
    text.split(',').try_fold(0, |bits, part| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let first = weekday(first)?;
        let last = weekday(last)?;
        if first > last {
            return Err(tr!(
                "day range {part} runs past Sunday; split it, as in fri-sun,mon",
                part = format!("{part:?}")
            ));
        }
        Ok((first..=last).fold(bits, |bits, day| bits | 1 << day))
    })
}

fn weekday(text: &str) -> Result<usize, String> {
    WEEKDAYS
        .iter()
        .position(|name| *name == text)
        .ok_or_else(|| {
            tr!(
                "invalid weekday {text}; use mon, tue, wed, thu, fri, sat or sun",
                text = format!("{text:?}")
            )
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn schedule_entry_parses_days_times_pool_enrollment_and_limits() {
        let full = entry("mon-fri 08:00-18:15 enroll ask=0.40 bid=0.6").unwrap();
        assert_eq!(
            full,
            ScheduleEntry {
                weekdays: 0b001_1111,
                from_quarter: 32,
                until_quarter: 73,
                enrolled: true,
                ask_limit: Price(400_000),
                bid_limit: Some(Price(600_000)),
            }
        );
        let plain = entry(" sat,sun  00:00-24:00 leave").unwrap();
        assert_eq!((plain.weekdays, plain.from_quarter), (0b110_0000, 0));
        assert_eq!((plain.until_quarter, plain.enrolled), (96, false));
        assert_eq!((plain.ask_limit, plain.bid_limit), (Price(0), None));
        assert_eq!(entry("daily 00:00-00:15 enroll").unwrap().weekdays, 127);
    }

    #[test]
    fn invalid_entries_are_rejected_with_the_reason() {
        let rows = [
            ("", "invalid schedule entry"),
            ("mon-fri 08:00-18:00", "invalid schedule entry"),
            ("mon 08:00 enroll", "invalid time range"),
            ("monday 08:00-09:00 enroll", "invalid weekday"),
            ("fri-mon 08:00-09:00 enroll", "past Sunday"),
            ("mon 08:05-09:00 enroll", "15-minute steps"),
            ("mon 008:00-09:00 enroll", "15-minute steps"),
            ("mon 08:00-24:15 enroll", "15-minute steps"),
            ("mon 08:00-09:60 enroll", "15-minute steps"),
            ("mon 08:00-09:00 stay", "invalid action"),
            ("mon 08:00-09:00 enroll 0.4", "invalid limit"),
            ("mon 08:00-09:00 enroll ask=x", "invalid number"),
            ("mon 08:00-09:00 enroll ask=1 ask=2", "duplicate"),
        ];
        for (text, reason) in rows {
            let error = entry(text).unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
    }

    #[test]
    fn schedule_file_must_be_a_list_of_valid_entries() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("schedule.toml");
        std::fs::write(&path, "entries = [\"daily 06:00-20:00 enroll\"]\n").unwrap();
        assert_eq!(read(&path).unwrap().len(), 1);
        for wrong in ["entries = [\"x\"]", "entry = []", "entries = [1]", "["] {
            std::fs::write(&path, wrong).unwrap();
            assert!(read(&path).is_err(), "{wrong}");
        }
    }
}
