//! Parses times of day, including AM/PM, spans and UTC offsets.

use super::{Stamp, StampError, of_day};
use crate::options::offset;

/// Parses a time of day. With `has_offset`, a minus sign starts a UTC offset rather than a span.
pub(super) fn parse_time(text: &str, has_offset: bool) -> Result<Stamp, StampError> {
    let mut text = text.trim();
    if let Some(annotation) = text.find('[').filter(|_| text.ends_with(']')) {
        text = text[..annotation].trim_end();
    }
    // A span names both of its ends, and the first one is its start.
    let is_offset = |start: &str, end: &str| {
        let has_form = text.contains('-') && !end.starts_with(' ') && end.len() == 5;
        has_form && (has_offset || !is_interval(start, end))
    };
    let (text, is_span) = match text.split_once(['-', '~', '至']) {
        Some((start, end))
            if start.contains(':') && end.contains(':') && !is_offset(start, end) =>
        {
            (start.trim_end(), true)
        }
        _ => (text, false),
    };
    let lower = text.to_lowercase();
    let (half, clock, behind) = split_half(lower.trim_end_matches("uhr").trim());
    let parts: Vec<&str> = clock.split(':').collect();
    let mut hour = number(parts[0])?;
    let minute = number(parts.get(1).copied().unwrap_or(""))?;
    let (whole, fraction) = match parts.get(2) {
        Some(seconds) => seconds.split_once('.').unwrap_or((seconds, "")),
        None => ("0", ""),
    };
    // A fraction counts as a nonzero second, so that the time is not taken for a whole minute.
    let has_part = fraction.bytes().any(|byte| byte != b'0');
    let second = number(whole)?.max(i64::from(has_part));
    if let Some(half) = half {
        if !(1..=12).contains(&hour) {
            return Err(StampError::Other);
        }
        hour = hour % 12 + half;
    }
    let offset = match behind {
        "" => None,
        behind => Some(named_offset(behind).ok_or(StampError::Other)?),
    };
    Ok(Stamp {
        day: None,
        minute: Some(of_day(hour, minute, second).ok_or(StampError::Other)?),
        second,
        offset,
        is_span,
    })
}

fn number(text: &str) -> Result<i64, StampError> {
    let is_number = (1..=2).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
    let number = is_number.then(|| text.parse().ok()).flatten();
    number.ok_or(StampError::Other)
}

/// The hours that `am` or `pm` adds, the clock time, and the remaining text.
fn split_half(text: &str) -> (Option<i64>, &str, &str) {
    fn half(text: &str) -> Option<(i64, &str)> {
        let halves = [("am", 0), ("a.m.", 0), ("pm", 12), ("p.m.", 12)];
        let mut found = halves.iter().filter_map(|(word, hours)| {
            let rest = text.strip_prefix(word)?;
            Some((*hours, rest.trim_start()))
        });
        found.next()
    }
    let before = half(text);
    let text = before.map_or(text, |(_, rest)| rest);
    let is_sign = |sign: char| sign.is_ascii_digit() || ":.".contains(sign);
    let end = text.find(|sign| !is_sign(sign)).unwrap_or(text.len());
    let clock = text[..end].trim_end_matches([':', '.']);
    let behind = text[end..].trim();
    let after = half(behind);
    let hours = before.or(after).map(|(hours, _)| hours);
    (hours, clock, after.map_or(behind, |(_, rest)| rest))
}

/// Whether two times of day are at most an hour apart, so that the second is not a UTC offset.
fn is_interval(start: &str, end: &str) -> bool {
    let minute = |text: &str| {
        let (hour, minute) = text.trim().split_once(':')?;
        Some(number(hour).ok()? * 60 + number(minute).ok()?)
    };
    let length = minute(start)
        .zip(minute(end))
        .map(|(start, end)| end - start);
    length.is_some_and(|length| (1..=60).contains(&length.rem_euclid(crate::clock::DAY)))
}

/// Minutes ahead of UTC, from an offset or a time zone abbreviation.
fn named_offset(text: &str) -> Option<i64> {
    let text = text.trim_matches(['(', ')']);
    let minutes = match text {
        "z" | "utc" | "gmt" => 0,
        "mez" | "cet" => 60,
        "mesz" | "cest" => 120,
        _ => {
            let bare = text.trim_start_matches("utc").trim_start_matches("gmt");
            i64::from(offset(bare)?.seconds()) / 60
        }
    };
    Some(minutes)
}
