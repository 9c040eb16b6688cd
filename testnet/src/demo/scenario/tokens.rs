//! Parses a statement word by word.

use std::iter::Peekable;
use std::vec::IntoIter;

use jiff::civil::{Date, DateTime, Time};
use jiff::tz::Offset;
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Money, Price, WattHours};

use crate::harness::profile::PARK_UTC_OFFSET_MINUTES;

/// Why a statement cannot be read.
pub(super) type Unreadable = String;

/// The expected outcome in a statement's last column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Accepted,
    Rejected(Rejection),
}

/// A statement's words.
#[derive(Debug, Clone)]
pub(super) struct Tokens {
    words: Peekable<IntoIter<String>>,
}

impl Tokens {
    /// The words of a line; what follows a `#` is a comment.
    pub(super) fn of(line: &str) -> Self {
        let statement = line.split('#').next().unwrap_or_default();
        let tokens: Vec<String> = statement.split_whitespace().map(str::to_owned).collect();
        Self {
            words: tokens.into_iter().peekable(),
        }
    }

    pub(super) fn is_empty(&mut self) -> bool {
        self.words.peek().is_none()
    }

    /// The next word, which must be there.
    pub(super) fn word(&mut self, what: &str) -> Result<String, Unreadable> {
        self.words
            .next()
            .ok_or_else(|| format!("{what} is missing"))
    }

    /// Consumes the next word if it equals `word`.
    pub(super) fn take(&mut self, word: &str) -> bool {
        self.words.next_if(|next| next == word).is_some()
    }

    /// Consumes the next word if it contains `sign`.
    pub(super) fn next_with(&mut self, sign: char) -> Option<String> {
        self.words.next_if(|next| next.contains(sign))
    }

    /// The next word, which must be this one.
    pub(super) fn expect_word(&mut self, word: &str) -> Result<(), Unreadable> {
        match self.words.next() {
            Some(next) if next == word => Ok(()),
            Some(next) => Err(format!("expected {word:?}, found {next:?}")),
            None => Err(format!("{word:?} is missing at the end")),
        }
    }

    /// Skips a required keyword, so that its value can be read.
    pub(super) fn after(&mut self, keyword: &str) -> Result<&mut Self, Unreadable> {
        self.expect_word(keyword).map(|()| self)
    }

    /// The value of the choice that the next word names.
    pub(super) fn choice<T: Copy>(
        &mut self,
        what: &str,
        choices: &[(&str, T)],
    ) -> Result<T, Unreadable> {
        let word = self.word(&format!("the {what}"))?;
        let found = choices.iter().find(|(name, _)| *name == word);
        found.map(|(_, value)| *value).ok_or_else(|| {
            let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
            format!("invalid {what} {word:?}: expected {}", names.join(", "))
        })
    }

    /// Nothing must follow.
    pub(super) fn end(&mut self) -> Result<(), Unreadable> {
        match self.words.next() {
            Some(next) => Err(format!("unexpected word {next:?}")),
            None => Ok(()),
        }
    }

    /// The last column; without one the action must be accepted.
    pub(super) fn verdict(&mut self) -> Result<Verdict, Unreadable> {
        let verdict = if self.take("rejected") {
            let name = self.word("the rejection name")?;
            let known = Rejection::ALL.iter().find(|known| known.name() == name);
            let known = known
                .ok_or_else(|| format!("unknown rejection {name:?}; see rules.md, section 3"))?;
            Verdict::Rejected(*known)
        } else {
            self.take("accepted");
            Verdict::Accepted
        };
        self.end()?;
        Ok(verdict)
    }

    pub(super) fn number<T: std::str::FromStr>(&mut self, what: &str) -> Result<T, Unreadable> {
        let word = self.word(what)?;
        word.parse()
            .map_err(|_| format!("invalid number {word:?} for {what}"))
    }

    /// `12.5kWh` or `12500Wh`, of either sign.
    pub(super) fn energy(&mut self, what: &str) -> Result<WattHours, Unreadable> {
        let word = self.word(what)?;
        let read = with_unit(&word, "Wh");
        let wrong =
            || format!("invalid energy {word:?} for {what}: expected a value such as 12.5kWh");
        read.map(WattHours).ok_or_else(wrong)
    }

    /// `100kW` or `250W`.
    pub(super) fn power(&mut self, what: &str) -> Result<u32, Unreadable> {
        let word = self.word(what)?;
        let read = with_unit(&word, "W");
        let wrong = || format!("invalid power {word:?} for {what}: expected a value such as 100kW");
        read.and_then(|watts| u32::try_from(watts).ok())
            .ok_or_else(wrong)
    }

    /// CNY/kWh with at most six decimals.
    pub(super) fn price(&mut self, what: &str) -> Result<Price, Unreadable> {
        let word = self.word(what)?;
        let wrong = || format!("invalid price {word:?} for {what}: expected CNY/kWh, such as 0.55");
        decimal(&word, 6).map(Price).ok_or_else(wrong)
    }

    /// `47.85%` in hundredths of a percent.
    pub(super) fn percent(&mut self, what: &str) -> Result<u32, Unreadable> {
        let word = self.word(what)?;
        let read = word.strip_suffix('%').and_then(|text| decimal(text, 2));
        let wrong =
            || format!("invalid percentage {word:?} for {what}: expected a value such as 47.85%");
        read.and_then(|points| u32::try_from(points).ok())
            .ok_or_else(wrong)
    }

    /// CNY with at most nine decimals, of either sign.
    pub(super) fn money(&mut self, what: &str) -> Result<Money, Unreadable> {
        let word = self.word(what)?;
        let wrong = || format!("invalid amount {word:?} for {what}: expected CNY, such as 12.50");
        decimal(&word, 9).map(Money).ok_or_else(wrong)
    }

    /// `numerator/denominator`.
    pub(super) fn ratio(&mut self) -> Result<Ratio, Unreadable> {
        let word = self.word("a ratio")?;
        let parts = word.split_once('/');
        let parts = parts.and_then(|(a, b)| Some((a.parse().ok()?, b.parse().ok()?)));
        let (numerator, denominator) = parts
            .ok_or_else(|| format!("invalid ratio {word:?}: expected a value such as 40/1"))?;
        Ok(Ratio {
            numerator,
            denominator,
        })
    }

    pub(super) fn kind(&mut self) -> Result<MeterKind, Unreadable> {
        let kinds = [
            ("generation", MeterKind::Generation),
            ("load", MeterKind::Load),
            ("charge", MeterKind::Charge),
            ("discharge", MeterKind::Discharge),
            ("import", MeterKind::Import),
            ("export", MeterKind::Export),
        ];
        self.choice("kind of meter", &kinds)
    }

    pub(super) fn posting(&mut self) -> Result<PostingKind, Unreadable> {
        let kinds = [
            ("forward", PostingKind::Forward),
            ("pool", PostingKind::Pool),
            ("grid", PostingKind::Grid),
            ("balancing", PostingKind::Balancing),
            ("wheeling", PostingKind::Wheeling),
            ("replacement", PostingKind::Replacement),
        ];
        self.choice("kind of posting", &kinds)
    }

    /// A park time: `2026-07-01T12:00`, or `12:00` on the date of `day`.
    pub(super) fn moment(&mut self, day: DeliveryInterval) -> Result<Timestamp, Unreadable> {
        let word = self.word("a time")?;
        let wrong = || {
            format!("invalid time {word:?}: expected park time, such as 12:00 or 2026-07-01T12:00")
        };
        let moment: DateTime = if word.contains('T') {
            word.parse().map_err(|_| wrong())?
        } else {
            let time: Time = word.parse().map_err(|_| wrong())?;
            date(day).ok_or_else(wrong)?.to_datetime(time)
        };
        let offset = offset().to_timestamp(moment).ok();
        let time = offset.and_then(|time| u64::try_from(time.as_millisecond()).ok());
        time.map(Timestamp).ok_or_else(wrong)
    }

    /// The interval that starts at a moment.
    pub(super) fn interval(
        &mut self,
        day: DeliveryInterval,
    ) -> Result<DeliveryInterval, Unreadable> {
        let start = self.moment(day)?;
        let interval = DeliveryInterval::containing(start);
        if interval.start() == start {
            Ok(interval)
        } else {
            Err("an interval starts at :00, :15, :30 or :45".to_owned())
        }
    }
}

fn offset() -> Offset {
    let seconds = i32::from(PARK_UTC_OFFSET_MINUTES) * 60;
    Offset::from_seconds(seconds).expect("the park's clock is within a day of UTC")
}

/// The local date on which an interval starts.
fn date(interval: DeliveryInterval) -> Option<Date> {
    let start = i64::try_from(interval.start().0).ok()?;
    let start = jiff::Timestamp::from_millisecond(start).ok()?;
    Some(offset().to_datetime(start).date())
}

/// Parses a number that ends with `unit`, or with `k` and `unit` for thousands.
fn with_unit(word: &str, unit: &str) -> Option<i64> {
    let number = word.strip_suffix(unit)?;
    match number.strip_suffix('k') {
        Some(thousands) => decimal(thousands, 3),
        None => decimal(number, 0),
    }
}

/// Parses a decimal as an integer scaled by `10^decimals`. `None` if it has more decimal places.
fn decimal(text: &str, decimals: usize) -> Option<i64> {
    let (sign, digits) = match text.strip_prefix(['-', '+']) {
        Some(digits) if text.starts_with('-') => (-1, digits),
        Some(digits) => (1, digits),
        None => (1, text),
    };
    let (whole, part) = digits.split_once('.').unwrap_or((digits, ""));
    let are_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || part.len() > decimals || !are_digits(whole) || !are_digits(part) {
        return None;
    }
    let scaled = format!("{whole}{part:0<decimals$}");
    scaled.parse::<i64>().ok().map(|scaled| sign * scaled)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scenario_numbers_are_parsed_exactly_or_rejected() {
        let energy = |text| Tokens::of(text).energy("it").ok();
        assert_eq!(energy("12.5kWh"), Some(WattHours(12_500)));
        assert_eq!(energy("-3Wh"), Some(WattHours(-3)));
        assert_eq!(energy("0.0001kWh"), None);
        assert_eq!(energy("1.5Wh"), None);
        assert_eq!(energy("12"), None);
        let money = |text| Tokens::of(text).money("it").ok();
        assert_eq!(money("-0.000000001"), Some(Money(-1)));
        assert_eq!(money("1.0000000001"), None);
        assert_eq!(money("1e3"), None);
        assert_eq!(Tokens::of("nan").price("it").ok(), None);
    }

    #[test]
    fn times_are_parsed_as_park_time() {
        let noon = DeliveryInterval(1_980_928 + 48);
        let read = |text| Tokens::of(text).interval(noon);
        assert_eq!(read("12:00"), Ok(noon));
        assert_eq!(read("2026-07-02T00:15"), Ok(noon.plus(49)));
        assert!(read("12:05").unwrap_err().contains(":15"));
        assert!(read("noon").unwrap_err().contains("invalid time"));
    }

    #[test]
    fn scenario_line_ends_with_an_optional_expected_outcome() {
        let verdict = |text| Tokens::of(text).verdict();
        assert_eq!(verdict("# nothing"), Ok(Verdict::Accepted));
        let closed = Verdict::Rejected(Rejection::GateClosed);
        assert_eq!(verdict("rejected gate_closed # late"), Ok(closed));
        assert!(verdict("rejected gate_shut").is_err());
        assert!(verdict("accepted twice").is_err());
    }
}
