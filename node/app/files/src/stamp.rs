//! Parses dates and times in the formats of several locales.

use jiff::civil::Date;

use crate::clock::DAY;
use crate::limits::YEARS;
use crate::options::DateOrder;
use wattle_words::moment::simplified;

mod clock_time;
mod order;
mod span;

use clock_time::parse_time;

pub(crate) use order::{Evidence, both_dates};

/// A parsed timestamp: a date, a time of day or both, with an optional UTC offset.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// Days since 1970.
    pub(crate) day: Option<i64>,
    /// Minutes since midnight; 1,440 for 24:00.
    pub(crate) minute: Option<i64>,
    /// Seconds beyond the minute.
    pub(crate) second: i64,
    /// Minutes ahead of UTC.
    pub(crate) offset: Option<i64>,
    /// Whether it is the start of a span such as `00:00 - 00:15`.
    pub(crate) is_span: bool,
}

/// Why a cell could not be parsed as a timestamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StampError {
    /// It is not a date or time.
    Other,
    /// The order of day and month is ambiguous, as in 01/02/2024.
    Ambiguous,
    /// It lies before 2000 or after 2100.
    Era,
}

/// The last day of 2100, as days since 1970.
const LAST_DAY: i64 = 47_846;

/// Days since 1970 of a date that exists.
fn day_of(year: i64, month: i64, day: i64) -> Result<i64, StampError> {
    let narrow = |number: i64| i8::try_from(number).map_err(|_| StampError::Other);
    let year = i16::try_from(year).map_err(|_| StampError::Other)?;
    let date = Date::new(year, narrow(month)?, narrow(day)?).map_err(|_| StampError::Other)?;
    if !YEARS.contains(&year) {
        return Err(StampError::Era);
    }
    let since = date.duration_since(Date::constant(1970, 1, 1));
    Ok(since.as_secs() / 86_400)
}

/// Reads a cell as a time.
pub(crate) fn parse(text: &str, order: Option<DateOrder>) -> Result<Stamp, StampError> {
    if let Some(stamp) = parse_plain(text.as_bytes()) {
        return stamp;
    }
    let text = simplified(text);
    let text = text.trim();
    if let Some(start) = span::start(text, order) {
        return start;
    }
    let is_serial =
        |text: &str| text.contains('.') && text.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    if is_serial(text) && text.matches('.').count() == 1 && text.find('.') == Some(5) {
        return serial(text);
    }
    // 03-Jun-2024
    if text
        .split('-')
        .nth(1)
        .is_some_and(|word| month(word).is_some())
        && text.len() < 40
    {
        return parse(&text.replacen('-', " ", 2), order);
    }
    let (date, rest) = split_date(text);
    let day = match date {
        Some(date) => Some(parse_date(date, order)?),
        None => None,
    };
    if rest.is_empty() {
        let known = Stamp {
            day,
            ..Stamp::default()
        };
        return day.map(|_| known).ok_or(StampError::Other);
    }
    let mut stamp = parse_time(rest, day.is_some() && text.contains('T'))?;
    stamp.day = day;
    Ok(stamp)
}

/// Parses a cell of a time column. Here, an integer can also be a spreadsheet's serial date, a
/// compact date and time, or a Unix time in seconds or milliseconds.
pub(crate) fn parse_cell(text: &str, order: Option<DateOrder>) -> Result<Stamp, StampError> {
    match parse(text, order) {
        Err(StampError::Other) if text.bytes().all(|byte| byte.is_ascii_digit()) => {
            match text.len() {
                5 => serial(text),
                12 | 14 => parse(
                    &format!(
                        "{} {}:{}:{:0>2}",
                        &text[..8],
                        &text[8..10],
                        &text[10..12],
                        &text[12..]
                    ),
                    order,
                ),
                10 => since_1970(text),
                13 if text.ends_with("000") => since_1970(&text[..10]),
                _ => Err(StampError::Other),
            }
        }
        stamp => stamp,
    }
}

/// A date, with or without a time of day, as local minutes since 1970.
pub(crate) fn local_minute(text: &str, order: Option<DateOrder>) -> Option<i64> {
    let stamp = parse(text, order)
        .ok()
        .filter(|stamp| stamp.offset.is_none())?;
    Some(stamp.day? * DAY + stamp.minute.unwrap_or(0))
}

/// Seconds since 1970 in UTC.
fn since_1970(text: &str) -> Result<Stamp, StampError> {
    let seconds: i64 = text.parse().map_err(|_| StampError::Other)?;
    let day = seconds / 60 / DAY;
    let minute = seconds / 60 % DAY;
    if day > LAST_DAY {
        return Err(StampError::Era);
    }
    Ok(Stamp {
        day: Some(day),
        minute: Some(minute),
        second: seconds % 60,
        offset: Some(0),
        is_span: false,
    })
}

/// The fast path for the most common format: `2024-06-03T00:15`, with `T` or a space, and with
/// optional seconds and offset.
pub(crate) fn parse_plain(bytes: &[u8]) -> Option<Result<Stamp, StampError>> {
    let number = |from: usize, to: usize| {
        let digits = bytes.get(from..to)?.iter();
        digits.into_iter().try_fold(0, |sum: i64, byte| {
            byte.is_ascii_digit()
                .then(|| sum * 10 + i64::from(byte - b'0'))
        })
    };
    let is_form = bytes.len() >= 16
        && (bytes[4], bytes[7], bytes[13]) == (b'-', b'-', b':')
        && matches!(bytes[10], b'T' | b' ');
    if !is_form {
        return None;
    }
    let year = number(0, 4)?;
    let month = number(5, 7)?;
    let day = number(8, 10)?;
    let hour = number(11, 13)?;
    let minute = number(14, 16)?;
    let (second, rest) = match bytes.get(16) {
        Some(b':') => (number(17, 19)?, &bytes[19..]),
        _ => (0, &bytes[16..]),
    };
    let ahead = match rest {
        [] => None,
        [b'Z'] => Some(0),
        // `2024-06-03 00:00-00:15` may be a span.
        [b'-', ..] if bytes[10] == b' ' && bytes.len() == 22 => return None,
        [sign @ (b'+' | b'-'), tens, ones, b':', more @ ..] if more.len() == 2 => {
            let digits = [tens, ones, &more[0], &more[1]];
            let digit = |at: usize| {
                let byte = *digits[at];
                byte.is_ascii_digit().then(|| i64::from(byte - b'0'))
            };
            let ahead = (digit(0)? * 10 + digit(1)?) * 60 + digit(2)? * 10 + digit(3)?;
            if ahead > 15 * 60 {
                return None;
            }
            Some(if *sign == b'-' { -ahead } else { ahead })
        }
        _ => return None,
    };
    let minute = of_day(hour, minute, second)?;
    let day = match day_of(year, month, day) {
        Ok(day) => day,
        Err(error) => return Some(Err(error)),
    };
    Some(Ok(Stamp {
        day: Some(day),
        minute: Some(minute),
        second,
        offset: ahead,
        is_span: false,
    }))
}

/// Minutes since midnight of a time that exists; 24:00 ends a day.
fn of_day(hour: i64, minute: i64, second: i64) -> Option<i64> {
    let is_end = (hour, minute, second) == (24, 0, 0);
    let exists = is_end || (0..24).contains(&hour) && (0..60).contains(&minute);
    (exists && (0..60).contains(&second)).then_some(hour * 60 + minute)
}

/// Parses an Excel serial date: days since 1900, with the time as a fraction.
fn serial(text: &str) -> Result<Stamp, StampError> {
    /// The day 1970-01-01.
    const EPOCH: i64 = 25_569;
    let value: f64 = text.parse().map_err(|_| StampError::Other)?;
    let minutes = (value * DAY as f64).round() as i64;
    let day = minutes / DAY - EPOCH;
    if !(10_957..=LAST_DAY).contains(&day) {
        return Err(StampError::Other);
    }
    Ok(Stamp {
        day: Some(day),
        minute: Some(minutes % DAY),
        ..Stamp::default()
    })
}

/// The date at the start of a text, if there is one, and what follows it.
fn split_date(text: &str) -> (Option<&str>, &str) {
    let text = match text.split_once([',', ' ']) {
        // "Mon, 03 Jun 2024" and "Montag 03.06.2024"
        Some((day, rest)) if is_weekday(day) => rest.trim_start(),
        _ => text,
    };
    let words: Vec<&str> = text.split(' ').filter(|word| !word.is_empty()).collect();
    if let [a, b, c, ..] = words[..]
        && (month(a).is_some() || month(b).is_some())
    {
        let end = c.as_ptr() as usize - text.as_ptr() as usize + c.len();
        return (Some(&text[..end]), text[end..].trim());
    }
    let is_date_sign = |sign: char| sign.is_ascii_digit() || "-/.".contains(sign);
    let end = text.find(|sign| !is_date_sign(sign)).unwrap_or(text.len());
    let date = &text[..end];
    let has_signs = date.matches(['-', '/', '.']).count() == 2 && !date.ends_with(['-', '/']);
    let is_compact = date.len() == 8 && date.bytes().all(|byte| byte.is_ascii_digit());
    let is_date = (has_signs || is_compact) && !text[end..].starts_with(':');
    if !is_date {
        return (None, text);
    }
    let rest = text[end..].trim_start_matches(['T', 't', ',', ' ', '_']);
    (Some(date), rest)
}

fn is_weekday(word: &str) -> bool {
    const DAYS: [&str; 14] = [
        "mon", "tue", "wed", "thu", "fri", "sat", "sun", "mo", "di", "mi", "do", "fr", "sa", "so",
    ];
    let word = word.trim_end_matches(['.', ',']).to_lowercase();
    let long =
        word.len() > 3 && (word.ends_with("day") || word.ends_with("tag") || word == "mittwoch");
    long || DAYS.contains(&&word[..])
}

/// The number of a month by its English or German name.
pub(crate) fn month(word: &str) -> Option<i64> {
    const MONTHS: [[&str; 3]; 12] = [
        ["jan", "jän", "januar"],
        ["feb", "feb", "februar"],
        ["mar", "mär", "märz"],
        ["apr", "apr", "april"],
        ["may", "mai", "mai"],
        ["jun", "jun", "juni"],
        ["jul", "jul", "juli"],
        ["aug", "aug", "august"],
        ["sep", "sep", "september"],
        ["oct", "okt", "oktober"],
        ["nov", "nov", "november"],
        ["dec", "dez", "dezember"],
    ];
    let word = word.trim_end_matches(['.', ',']).to_lowercase();
    let is_name = word.chars().count() >= 3 && word.chars().all(char::is_alphabetic);
    let start: String = word.chars().take(3).collect();
    let place = MONTHS.iter().position(|names| names.contains(&&start[..]));
    place.filter(|_| is_name).map(|place| place as i64 + 1)
}

fn parse_date(text: &str, order: Option<DateOrder>) -> Result<i64, StampError> {
    let number = |text: &str| -> Result<i64, StampError> {
        let text = text.trim_end_matches(['.', ',']);
        let is_number = (1..=4).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
        is_number
            .then(|| text.parse().ok())
            .flatten()
            .ok_or(StampError::Other)
    };
    let full_year = |year: i64, digits: usize| if digits <= 2 { 2_000 + year } else { year };
    if text.contains(' ') {
        let words: Vec<&str> = text.split(' ').filter(|word| !word.is_empty()).collect();
        let [a, b, c] = words[..] else {
            return Err(StampError::Other);
        };
        let (name, day) = if month(a).is_some() { (a, b) } else { (b, a) };
        return day_of(
            full_year(number(c)?, c.len()),
            month(name).ok_or(StampError::Other)?,
            number(day)?,
        );
    }
    if text.len() == 8 && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return day_of(
            number(&text[..4])?,
            number(&text[4..6])?,
            number(&text[6..])?,
        );
    }
    let sign = text.find(['-', '/', '.']).ok_or(StampError::Other)?;
    let is_dotted = text.as_bytes()[sign] == b'.';
    let parts: Vec<&str> = text.split(['-', '/', '.']).collect();
    let [first, second, third] = parts[..] else {
        return Err(StampError::Other);
    };
    let a = number(first)?;
    let b = number(second)?;
    let c = number(third)?;
    if first.len() == 4 {
        return day_of(a, b, c);
    }
    let year = full_year(c, third.len());
    // The day comes first in dotted dates, and wherever the first number cannot be a month.
    let order = match order {
        _ if is_dotted || a > 12 => DateOrder::DayFirst,
        _ if b > 12 => DateOrder::MonthFirst,
        _ if a == b => DateOrder::DayFirst,
        Some(order) => order,
        None => return Err(StampError::Ambiguous),
    };
    match order {
        DateOrder::DayFirst => day_of(year, b, a),
        DateOrder::MonthFirst => day_of(year, a, b),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Day and minute, with the day as the number of days since 2024-06-03.
    fn read(text: &str) -> (Option<i64>, Option<i64>, Option<i64>) {
        let stamp = parse(text, None).unwrap_or_else(|error| panic!("{text}: {error:?}"));
        (
            stamp.day.map(|day| day - 19_877),
            stamp.minute,
            stamp.offset,
        )
    }

    #[test]
    fn english_german_and_chinese_formats_parse_to_the_same_time() {
        for text in [
            "2024-06-03T14:15",
            "2024-06-03 14:15:00",
            "2024/6/3 14:15",
            "2024.06.03 14:15",
            "20240603 14:15",
            "03.06.2024 14:15",
            "3.6.24 14:15:00",
            "03.06.2024, 14:15 Uhr",
            "Mo 03.06.2024 14:15",
            "Montag, 03.06.2024 14:15",
            "3 Jun 2024 14:15",
            "June 3, 2024 2:15 PM",
            "3. Juni 2024 14:15",
            "2024年6月3日 14时15分",
            "2024年06月03日14:15",
            "2024-06-03 下午2:15",
            "２０２４－０６－０３　１４：１５",
            "45446.59375",
        ] {
            assert_eq!(read(text), (Some(0), Some(855), None), "{text}");
        }
    }

    #[test]
    fn utc_offset_is_parsed_in_numeric_and_named_forms() {
        for (text, offset) in [
            ("2024-06-03T14:15:00+02:00", 120),
            ("2024-06-03T14:15:00Z", 0),
            ("2024-06-03T14:15:00-0500", -300),
            ("2024-06-03 14:15:00 +08:00", 480),
            ("2024-06-03 14:15 UTC+8", 480),
            ("2024-06-03 14:15 MESZ", 120),
            ("2024-06-03T14:15:00+08:00[Asia/Shanghai]", 480),
            ("2024-06-03T14:15-05:00", -300),
            ("2024-06-03T14:15:00+05:30", 330),
        ] {
            assert_eq!(read(text), (Some(0), Some(855), Some(offset)), "{text}");
        }
    }

    #[test]
    fn date_only_time_only_and_time_range_cells_are_parsed() {
        assert_eq!(read("03.06.2024"), (Some(0), None, None));
        assert_eq!(read("2024年6月3日"), (Some(0), None, None));
        assert_eq!(read("0:15"), (None, Some(15), None));
        assert_eq!(read("24:00"), (None, Some(1_440), None));
        assert_eq!(read("12:00 AM"), (None, Some(0), None));
        let span = parse("00:15 - 00:30", None).unwrap();
        assert_eq!((span.minute, span.is_span), (Some(15), true));
        for text in [
            "2024-06-03 14:15:00 to 2024-06-03 14:30:00",
            "03.06.2024 14:15 - 03.06.2024 14:30",
            "2024-06-03T14:15/2024-06-03T14:30",
            "2024-06-03 14:15~2024-06-03 14:30",
        ] {
            assert_eq!(read(text), (Some(0), Some(855), None), "{text}");
            assert!(parse(text, None).unwrap().is_span, "{text}");
        }
        assert_eq!(
            parse("01/02/2024 00:00 - 01/02/2024 00:15", None),
            Err(StampError::Ambiguous)
        );
    }

    #[test]
    fn unix_timestamps_are_parsed_in_seconds_and_milliseconds() {
        for text in ["1717424100", "1717424100000"] {
            let stamp = parse_cell(text, None).unwrap();
            let found = (stamp.day, stamp.minute, stamp.offset);
            assert_eq!(found, (Some(19_877), Some(855), Some(0)), "{text}");
        }
    }

    #[test]
    fn an_ambiguous_date_is_not_guessed() {
        assert_eq!(parse("01/02/2024 00:15", None), Err(StampError::Ambiguous));
        let day = |text, order| parse(text, order).unwrap().day.unwrap() - 19_723;
        assert_eq!(day("01/02/2024", Some(DateOrder::DayFirst)), 31);
        assert_eq!(day("01/02/2024", Some(DateOrder::MonthFirst)), 1);
        assert_eq!(day("13/01/2024", None), 12);
        assert_eq!(day("01/13/2024", None), 12);
        assert_eq!(day("02/02/2024", None), 32);
    }

    #[test]
    fn invalid_times_are_refused() {
        for text in [
            "",
            "load",
            "12",
            "1250",
            "12.5",
            "1,250",
            "2024-02-30",
            "2024-06-03T25:00",
            "24:15",
            "2024-06-03T14:15:00+99:00",
            "13:00 PM",
            "1467936000",
            "3.000",
            "-",
            "14",
            "Hall 3",
        ] {
            assert_eq!(parse(text, None), Err(StampError::Other), "{text:?}");
        }
        assert_eq!(parse("1970-01-01T00:00", None), Err(StampError::Era));
    }
}
