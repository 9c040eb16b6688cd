//! Reads one season's hours, such as `7-9: valley 0:00-8:00, peak 10:00-12:00 14:00-19:00`. They
//! can end with what differs on public holidays, as in `holidays: deep-valley 11:00-15:00`.

use std::str::FromStr;

use wattle_words::amount;
use wattle_words::language::tr;

use super::{DEEP_VALLEY, FLAT, NAMES, PEAK, SHARP, SeasonHours, VALLEY};
use crate::days::quarter;

pub(super) const QUARTERS: usize = 96;

/// The names of the bands. A longer name comes before one that starts it.
const BAND_WORDS: [(&str, u8); 17] = [
    ("sharp peak", SHARP),
    ("sharp", SHARP),
    ("尖峰", SHARP),
    ("尖", SHARP),
    ("peak", PEAK),
    ("高峰", PEAK),
    ("峰", PEAK),
    ("flat", FLAT),
    ("平段", FLAT),
    ("平", FLAT),
    ("deep-valley", DEEP_VALLEY),
    ("deep valley", DEEP_VALLEY),
    ("deep", DEEP_VALLEY),
    ("深谷", DEEP_VALLEY),
    ("valley", VALLEY),
    ("低谷", VALLEY),
    ("谷", VALLEY),
];

/// What a notice says between its bands and times. Any other word may change their meaning.
const FILLERS: [&str; 22] = [
    " ",
    ",",
    ";",
    ":",
    ".",
    "。",
    "=",
    "、",
    "(",
    ")",
    "and",
    "时时段",
    "时段",
    "段",
    "为",
    "其中",
    "其余",
    "其他",
    "每日",
    "时间",
    "和",
    "及",
];
/// A season's name adds nothing to the months that follow it.
const SEASON_WORDS: [&str; 6] = ["春", "夏", "秋", "冬", "季", "每年"];
/// The first two are printed, in English and in Chinese.
pub(super) const HOLIDAY_WORDS: [&str; 7] = [
    "holidays",
    "节假日",
    "holiday",
    "法定节假日",
    "重大节假日",
    "重大节日",
    "节日",
];
/// Says that holidays have the ordinary hours.
pub(super) const NO_CHANGE: [&str; 2] = ["none", "无"];
const DASHES: [&str; 6] = ["-", "–", "—", "~", "至", "到"];

impl FromStr for SeasonHours {
    type Err = String;

    fn from_str(typed: &str) -> Result<SeasonHours, String> {
        let text = amount::plain(typed).to_lowercase().replace('∶', ":");
        let clause = text
            .char_indices()
            .find_map(|(at, _)| Some((&text[..at], skip(&text[at..], &HOLIDAY_WORDS)?)));
        let (months, ranges) = season(clause.map_or(&text, |(ordinary, _)| ordinary))?;
        if ranges.is_empty() && clause.is_some() {
            return Err(tr!(
                "give the ordinary hours first, as in: valley 0:00-8:00, peak 16:00-22:00, \
                 holidays: deep-valley 11:00-15:00"
            ));
        }

        let bands = day(ranges, &[FLAT; QUARTERS])?;
        let holiday = clause.map(|(_, changes)| holiday(changes, &bands));
        Ok(SeasonHours {
            months,
            holiday: holiday.transpose()?,
            bands,
        })
    }
}

/// A band, its first interval and the interval after its last.
type Range = (u8, u8, u8);

/// The months that a text names, and its ranges.
fn season(text: &str) -> Result<(Vec<u8>, Vec<Range>), String> {
    let mut rest = text;
    let mut months = Vec::new();
    let mut current = None;
    let mut ranges = Vec::new();
    let mut names_season = false;

    while !rest.is_empty() {
        let unknown = || tr!("cannot read the hours at {}", format!("{rest:?}"));
        if let Some((band, after)) = band(rest) {
            (current, rest) = (Some(band), after);
        } else if let Some(after) = skip(rest, &FILLERS) {
            rest = after;
        } else if let Some(after) = skip(rest, &SEASON_WORDS).filter(|_| current.is_none()) {
            names_season |= !rest.starts_with('每');
            rest = after;
        } else if let Some(band) = current {
            let (from, until, after) = time_range(rest).ok_or_else(unknown)?;
            ranges.push((band, quarter(&from)?, quarter(&until)?));
            rest = after;
        } else {
            rest = month_range(rest, &mut months).ok_or_else(unknown)?;
        }
    }

    if names_season && months.is_empty() {
        return Err(tr!(
            "add the months of this season, as in 7-9: peak 10:00-12:00"
        ));
    }
    months.sort_unstable();
    Ok((months, ranges))
}

/// An ordinary day with the changes of a holiday.
fn holiday(changes: &str, ordinary: &[u8]) -> Result<Vec<u8>, String> {
    if NO_CHANGE.contains(&changes.trim_matches([':', ' '])) {
        return Ok(ordinary.to_vec());
    }
    match season(changes)? {
        (months, ranges) if months.is_empty() => day(ranges, ordinary),
        _ => Err(tr!("cannot read the hours at {}", format!("{changes:?}"))),
    }
}

/// The band with whose name a text starts, and the rest of the text.
pub(super) fn band(text: &str) -> Option<(u8, &str)> {
    BAND_WORDS
        .iter()
        .find_map(|(word, band)| Some((*band, text.strip_prefix(word)?)))
}

fn skip<'a>(text: &'a str, words: &[&str]) -> Option<&'a str> {
    words.iter().find_map(|word| text.strip_prefix(word))
}

/// Adds `7`, `7-9月` or `12-2` to `months`, and returns the rest of the text.
fn month_range<'a>(text: &'a str, months: &mut Vec<u8>) -> Option<&'a str> {
    let month = |text: &'a str| {
        let (digits, rest) = digits(text)?;
        let month: u8 = digits.parse().ok().filter(|it| (1..=12).contains(it))?;
        Some((month, skip(rest, &["月份", "月"]).unwrap_or(rest)))
    };

    let (first, rest) = month(text)?;
    let (last, rest) = skip(rest, &DASHES).map_or(Some((first, rest)), month)?;
    let count = (last + 12 - first) % 12;
    months.extend((0..=count).map(|later| (first - 1 + later) % 12 + 1));
    Some(rest)
}

/// The two times of `23:00-次日7:00` or `10-12点` with their minutes, and the rest of the text.
fn time_range(text: &str) -> Option<(String, String, &str)> {
    let (from, rest) = time(text)?;
    let rest = skip(rest.trim_start(), &DASHES)?.trim_start();
    let (until, rest) = time(skip(rest, &["次日"]).unwrap_or(rest))?;

    // Two bare numbers could be the months of another season.
    let has_unit = text[..text.len() - rest.len()].contains([':', '点', '时']);
    has_unit.then_some((from, until, rest))
}

/// `8:00`, `8点`, `8时30分`, `8点半` or `8` as `8:00`, and the rest of the text.
fn time(text: &str) -> Option<(String, &str)> {
    let (hour, rest) = digits(text).filter(|(it, _)| it.len() <= 2)?;
    let (minute, rest) = if let Some(rest) = rest.strip_prefix(':') {
        let (minute, rest) = rest.split_at_checked(2)?;
        (
            minute,
            skip(rest, &["时段", "时间", "点", "时"]).unwrap_or(rest),
        )
    } else if let Some(rest) = skip(rest, &["点", "时"]) {
        let minutes = digits(rest).and_then(|(it, rest)| Some((it, rest.strip_prefix('分')?)));
        let half = rest.strip_prefix('半').map(|rest| ("30", rest));
        minutes.or(half).unwrap_or(("00", rest))
    } else {
        ("00", rest)
    };
    Some((format!("{hour}:{minute}"), rest))
}

/// The digits with which a text starts, if any, and the rest of it.
fn digits(text: &str) -> Option<(&str, &str)> {
    let end = text.find(|it: char| !it.is_ascii_digit());
    Some(text.split_at(end.unwrap_or(text.len()))).filter(|(it, _)| !it.is_empty())
}

/// The band of each interval, or that of `others` where no range gives one. A sharp peak may lie
/// within a peak, and a deep valley within a valley.
fn day(mut ranges: Vec<Range>, others: &[u8]) -> Result<Vec<u8>, String> {
    if ranges.is_empty() || ranges.iter().any(|(_, from, until)| from == until) {
        return Err(tr!(
            "expected hours such as: 7-9: valley 0:00-8:00, peak 10:00-12:00 14:00-19:00"
        ));
    }
    ranges.sort_by_key(|(band, ..)| band.abs_diff(FLAT));

    let mut day = [None; QUARTERS];
    for (band, from, until) in ranges {
        let from = usize::from(from);
        let length = (usize::from(until) + QUARTERS - 1 - from) % QUARTERS + 1;

        for quarter in (from..from + length).map(|it| it % QUARTERS) {
            let earlier = day[quarter].replace(band);
            if let Some(other) = earlier.filter(|it| ![band, band.clamp(PEAK, VALLEY)].contains(it))
            {
                let [one, other] = [band, other].map(|it| NAMES[usize::from(it)]);
                return Err(tr!(
                    "the hours of the bands {0} and {1} overlap",
                    one,
                    other
                ));
            }
        }
    }
    let bands = day.into_iter().zip(others);
    Ok(bands.map(|(band, other)| band.unwrap_or(*other)).collect())
}
