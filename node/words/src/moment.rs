//! Formats and parses dates and times in the park's time zone.

use std::borrow::Cow;

use jiff::civil::Date;
use jiff::tz::Offset;
use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};

/// An interval's start as a date and as a time of day in the park's clock.
pub fn day_and_time(interval: DeliveryInterval, utc_offset_minutes: i16) -> (String, String) {
    let text = interval_text(interval, utc_offset_minutes);
    match text.split_once('T') {
        Some((day, time)) => (day.to_owned(), time.chars().take(5).collect()),
        None => (text, String::new()),
    }
}

fn offset(minutes: i16) -> Option<Offset> {
    Offset::from_seconds(i32::from(minutes) * 60).ok()
}

/// An interval's start in the park's clock, `2026-11-24T10:00+08:00`.
pub fn interval_text(interval: DeliveryInterval, utc_offset_minutes: i16) -> String {
    local_text(interval.start(), utc_offset_minutes, "%Y-%m-%dT%H:%M")
        .unwrap_or_else(|| interval.to_string())
}

/// An interval's start in local time, without the offset: `2026-11-24 10:00`.
pub fn plain_text(interval: DeliveryInterval, utc_offset_minutes: i16) -> String {
    let (day, time) = day_and_time(interval, utc_offset_minutes);
    format!("{day} {time}").trim_end().to_owned()
}

/// A local time to the minute, without the offset: `2026-11-24 10:03`.
pub fn minute_text(time: Timestamp, utc_offset_minutes: i16) -> String {
    let text = time_text(time, utc_offset_minutes);
    text.chars().take(16).collect::<String>().replace('T', " ")
}

/// A moment in the park's clock, to the second.
pub fn time_text(time: Timestamp, utc_offset_minutes: i16) -> String {
    local_text(time, utc_offset_minutes, "%Y-%m-%dT%H:%M:%S")
        .unwrap_or_else(|| format!("{} ms", time.0))
}

/// Formats seconds since 1970 in UTC, for witnesses, which have no park time zone.
pub fn seconds_text(seconds: u64) -> String {
    time_text(Timestamp(seconds.saturating_mul(1_000)), 0)
}

fn local_text(time: Timestamp, utc_offset_minutes: i16, form: &str) -> Option<String> {
    let time = jiff::Timestamp::from_millisecond(i64::try_from(time.0).ok()?).ok()?;
    let local = offset(utc_offset_minutes)?.to_datetime(time).strftime(form);
    let sign = if utc_offset_minutes < 0 { '-' } else { '+' };
    let minutes = utc_offset_minutes.unsigned_abs();
    Some(format!(
        "{local}{sign}{:02}:{:02}",
        minutes / 60,
        minutes % 60
    ))
}

/// Replaces full-width signs and Chinese date and time words with their ASCII equivalents.
pub fn simplified(text: &str) -> Cow<'_, str> {
    if text.is_ascii() {
        return Cow::Borrowed(text);
    }
    let narrow: String = text.nfkc().collect();
    let mut simple = narrow;
    for (word, sign) in [
        ("年", "-"),
        ("月", "-"),
        ("日", " "),
        ("号", " "),
        ("时", ":"),
        ("點", ":"),
        ("点", ":"),
        ("分", ":"),
        ("秒", ""),
        ("上午", " am "),
        ("下午", " pm "),
        ("–", "-"),
        ("—", "-"),
        ("\u{2212}", "-"),
    ] {
        if simple.contains(word) {
            simple = simple.replace(word, sign);
        }
    }
    Cow::Owned(simple)
}

/// Rewrites a typed date with an optional time, such as `2027年2月7日8时15分` or `2027/2/7 8:15`, as
/// `2027-02-07 8:15`. Text that does not start with a year is only trimmed and converted to ASCII
/// forms.
pub fn standardized(text: &str) -> String {
    let text = crate::amount::plain(text);
    if text.bytes().take_while(u8::is_ascii_digit).count() != 4 {
        return text;
    }
    let simple = simplified(&text);
    let end = simple.find([' ', 'T', 't']).unwrap_or(simple.len());
    let parts = simple[..end]
        .split(['-', '/', '.'])
        .map(|part| format!("{part:0>2}"));
    let parts: Vec<_> = parts
        .take(if text.ends_with('月') { 2 } else { 4 })
        .collect();
    let time = simple[end..].trim_start_matches([' ', 'T', 't']).trim_end();
    let time = match time.strip_suffix(':').filter(|_| !text.ends_with(':')) {
        Some(hour) if !hour.contains(':') => format!("{hour}:00"),
        other => other.unwrap_or(time).to_owned(),
    };
    format!("{} {time}", parts.join("-")).trim_end().to_owned()
}

/// A typed day, such as `2027-02-07`, `2027/2/7` or `2027年2月7日`.
pub fn date(text: &str) -> Result<Date, String> {
    // The date parser would accept a trailing time and ignore it, so the length is checked.
    let text = Some(standardized(text)).filter(|it| it.len() == 10);
    text.and_then(|it| it.parse().ok())
        .ok_or_else(|| tr!("expected a date such as 2027-01-05"))
}

/// A typed month, such as `2027-02` or `2027年2月`.
pub fn month(text: &str) -> Result<LocalMonth, String> {
    let quoted = format!("{text:?}");
    let month = standardized(text).parse();
    month.map_err(|_| tr!("invalid month {}; use YYYY-MM, such as 2026-11", quoted))
}

/// The first interval of a typed day.
pub fn first_of_day(text: &str, utc_offset_minutes: i16) -> Option<DeliveryInterval> {
    first_of(date(text).ok()?, utc_offset_minutes)
}

/// First and last interval of a local month.
pub fn of_month(
    month: LocalMonth,
    utc_offset_minutes: i16,
) -> Option<(DeliveryInterval, DeliveryInterval)> {
    let first = |month: LocalMonth| {
        let year = i16::try_from(month.0 / 12).ok()?;
        let place = i8::try_from(month.0 % 12 + 1).ok()?;
        first_of(Date::new(year, place, 1).ok()?, utc_offset_minutes)
    };
    Some((first(month)?, first(LocalMonth(month.0 + 1))?.minus(1)))
}

fn first_of(date: Date, utc_offset_minutes: i16) -> Option<DeliveryInterval> {
    let midnight = date.to_datetime(jiff::civil::Time::midnight());
    let start = offset(utc_offset_minutes)?.to_timestamp(midnight).ok()?;
    let start = u64::try_from(start.as_millisecond()).ok()?;
    Some(DeliveryInterval::containing(Timestamp(start)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_read_in_the_usual_chinese_forms() {
        for text in [
            "2027-02-07",
            "2027年2月7日",
            "２０２７年０２月０７号",
            "2027/2/7",
            " 2027.2.7 ",
        ] {
            assert_eq!(date(text), Ok(jiff::civil::date(2027, 2, 7)), "{text}");
        }
        for text in [
            "2027年2月30日",
            "2027年2月",
            "2/7/2027",
            "27年2月7日",
            "2027-2-7-1",
            "2027年",
        ] {
            assert!(date(text).is_err(), "{text}");
        }
        for text in ["2027-02", "2027年2月", "2027/2", "２０２７－０２"] {
            assert_eq!(month(text).ok(), LocalMonth::new(2027, 2), "{text}");
        }
        assert!(month("2027年2月7日").is_err() && month("2027年13月").is_err());
        for (text, standard) in [
            ("2027年2月7日8时15分", "2027-02-07 8:15"),
            ("2027年2月7日 8点", "2027-02-07 8:00"),
            ("2027-02-07T08:15:00-05:00", "2027-02-07 08:15:00-05:00"),
            ("明天１２：００", "明天12:00"),
        ] {
            assert_eq!(standardized(text), standard);
        }
    }

    #[test]
    fn days_and_months_begin_at_local_midnight() {
        let july = DeliveryInterval(1_980_928);
        assert_eq!(first_of_day("2026-07-01", 480), Some(july));
        for text in ["2026-07-01T10:00", "2026-13-01", "july", ""] {
            assert_eq!(first_of_day(text, 480), None, "{text}");
        }
        let month = LocalMonth::new(2026, 7).unwrap();
        assert_eq!(of_month(month, 480), Some((july, july.plus(31 * 96 - 1))));
        let december = LocalMonth::new(2026, 12).unwrap();
        let (first, last) = of_month(december, 0).unwrap();
        assert_eq!(last.0 - first.0 + 1, 31 * 96);
    }
}
