//! Parses numbers in the notations of several locales.

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization;

use crate::options::{DecimalSign, Unit};
use crate::{cell, words};

/// A number with its decimals: `mantissa / 10^decimals`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Decimal {
    mantissa: i64,
    decimals: i32,
}

/// Why a cell could not be parsed as a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NumberError {
    /// It is not a number.
    Other,
    /// The cell is empty, or holds a placeholder such as `n/a`.
    Missing,
    /// Its separator could mark decimals or thousands, as in 1.250.
    Ambiguous,
}

/// Further decimals are ignored. A watt-hour needs six when the unit is MWh.
const DECIMALS_MAX: usize = 9;

/// What programs write for a missing value.
const MISSING: [&str; 10] = [
    "nan",
    "null",
    "none",
    "n/a",
    "na",
    "#n/a",
    "#n/v",
    "k.a.",
    "unavailable",
    "unknown",
];

/// Reads a cell as a number.
pub(crate) fn parse(text: &str, sign: Option<DecimalSign>) -> Result<Decimal, NumberError> {
    if let Some(number) = parse_plain(text, sign) {
        return Ok(number);
    }
    let text = if text.is_ascii() {
        Cow::Borrowed(text)
    } else {
        Cow::Owned(text.nfkc().collect::<String>().replace('\u{2212}', "-"))
    };
    let text = text.trim();
    if cell::is_blank(text) || MISSING.contains(&&text.to_lowercase()[..]) {
        return Err(NumberError::Missing);
    }
    let (is_negative, digits) = match text.strip_prefix('-') {
        Some(digits) => (true, digits),
        None => (false, text.strip_prefix('+').unwrap_or(text)),
    };
    let (digits, exponent) = match digits.split_once(['e', 'E']) {
        Some((digits, exponent)) => (digits, Some(exponent)),
        None => (digits, None),
    };
    let exponent: Option<i32> = match exponent {
        Some(exponent) => Some(exponent.parse().map_err(|_| NumberError::Other)?),
        None => None,
    };
    let (whole, fraction) = split(digits, sign, exponent.is_some())?;
    let fraction = &fraction[..fraction.len().min(DECIMALS_MAX)];
    let all = [&whole[..], fraction].concat();
    let significant = all.trim_start_matches('0');
    if significant.len() > 18 || exponent.is_some_and(|exponent| exponent.abs() > 12) {
        // Saturate, so that the caller reports the value as above its limit.
        let mantissa = if is_negative { i64::MIN + 1 } else { i64::MAX };
        return Ok(Decimal {
            mantissa,
            decimals: 0,
        });
    }
    let mantissa: i64 = if significant.is_empty() {
        0
    } else {
        significant.parse().map_err(|_| NumberError::Other)?
    };
    let decimals = i32::try_from(fraction.len()).unwrap_or(0) - exponent.unwrap_or(0);
    Ok(Decimal {
        mantissa: if is_negative { -mantissa } else { mantissa },
        decimals,
    })
}

/// The fast path for `1250`, `12.5` or `12,5`. Returns `None` for anything else, or if ambiguous.
fn parse_plain(text: &str, sign: Option<DecimalSign>) -> Option<Decimal> {
    if text.is_empty() || text.len() > 17 {
        return None;
    }
    let mut mantissa = 0;
    let mut point = None;
    for (place, byte) in text.bytes().enumerate() {
        match byte {
            b'0'..=b'9' => mantissa = mantissa * 10 + i64::from(byte - b'0'),
            b'.' | b',' if point.is_none() => point = Some((place, byte)),
            _ => return None,
        }
    }
    let Some((place, found)) = point else {
        let decimals = 0;
        return Some(Decimal { mantissa, decimals });
    };
    let is_sure = match sign {
        Some(DecimalSign::Point) => found == b'.',
        Some(DecimalSign::Comma) => found == b',',
        None => !could_be_thousands(text, place),
    };
    let decimals = text.len() - place - 1;
    let is_plain = is_sure && place > 0 && (1..=DECIMALS_MAX).contains(&decimals);
    let decimals = i32::try_from(decimals).ok()?;
    is_plain.then_some(Decimal { mantissa, decimals })
}

/// The two numbers that a cell such as `1.250` can mean: with decimals and with thousands.
pub(crate) fn both_numbers(text: &str) -> [String; 2] {
    let (whole, behind) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let decimals = behind.trim_end_matches('0');
    let point = if decimals.is_empty() { "" } else { "." };
    [
        format!("{whole}{point}{decimals}"),
        format!("{whole}{behind}"),
    ]
}

/// Splits a cell such as `4 kWh` into its number and unit.
pub(crate) fn split_unit(text: &str) -> Option<(&str, Unit)> {
    // Nearly every cell ends with a digit.
    if text.as_bytes().last().is_none_or(u8::is_ascii_digit) {
        return None;
    }
    let start = text.rfind(|sign: char| sign.is_ascii_digit())? + 1;
    let unit = words::unit(&text[start..]).filter(|_| !text.contains('万'))?;
    Some((text[..start].trim_end(), unit))
}

/// The integer and fractional digits, without separators.
fn split(
    text: &str,
    sign: Option<DecimalSign>,
    has_exponent: bool,
) -> Result<(String, &str), NumberError> {
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    let points = text.matches('.').count();
    let commas = text.matches(',').count();
    let last = text.rfind(['.', ',']);
    let decimal = match (last, points.min(commas) > 0, points + commas) {
        (None, ..) => None,
        // If both separators occur, the last one is the decimal separator.
        (Some(at), true, _) => Some(at),
        (Some(_), false, 2..) => None,
        (Some(at), false, _) => {
            let is_decimal = match sign {
                Some(DecimalSign::Point) => text.as_bytes()[at] == b'.',
                Some(DecimalSign::Comma) => text.as_bytes()[at] == b',',
                None if could_be_thousands(text, at) && !has_exponent => {
                    return Err(NumberError::Ambiguous);
                }
                None => true,
            };
            is_decimal.then_some(at)
        }
    };
    let (whole, fraction) = match decimal {
        Some(at) => (&text[..at], &text[at + 1..]),
        None => (text, ""),
    };
    let groups: Vec<&str> = whole.split(['.', ',', '\'', '’', ' ']).collect();
    let is_grouped = groups.len() == 1
        || (1..=3).contains(&groups[0].len()) && groups[1..].iter().all(|group| group.len() == 3);
    let has_digits = !whole.is_empty() || !fraction.is_empty();
    if !is_grouped || !has_digits || !is_digits(fraction) || !groups.iter().all(|g| is_digits(g)) {
        return Err(NumberError::Other);
    }
    Ok((groups.concat(), fraction))
}

/// Whether a lone separator could mark thousands, as in `1.250` but not `0.250` or `1.25`.
fn could_be_thousands(text: &str, at: usize) -> bool {
    let whole = &text[..at];
    let fraction = &text[at + 1..];
    fraction.len() == 3 && (1..=3).contains(&whole.len()) && !whole.starts_with('0')
}

/// The evidence about a file's decimal separator, accumulated from its cells.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Evidence {
    point: bool,
    comma: bool,
    ambiguous: Option<DecimalSign>,
    /// A number of four or more digits has no separator, so the file does not group thousands.
    long: bool,
    /// A nonzero number of up to three digits has no separator, so the file does not always write
    /// decimals.
    short: bool,
}

impl Evidence {
    /// Takes one more cell into account.
    pub(crate) fn add(&mut self, text: &str) {
        let last = text.rfind(['.', ',']).map(|at| text.as_bytes()[at]);
        match (parse(text, None), last) {
            (Ok(number), None) if number.mantissa.abs() >= 1_000 => self.long = true,
            (Ok(number), None) if number.mantissa != 0 => self.short = true,
            (Ok(_), Some(sign)) => {
                let is_repeated = text.bytes().filter(|byte| *byte == sign).count() > 1;
                let is_point = (sign == b'.') != is_repeated;
                self.point |= is_point;
                self.comma |= !is_point;
            }
            (Err(NumberError::Ambiguous), Some(sign)) => {
                let sign = if sign == b'.' {
                    DecimalSign::Point
                } else {
                    DecimalSign::Comma
                };
                self.ambiguous = Some(sign);
            }
            _ => {}
        }
    }

    /// Takes a number into account that is never in the thousands, such as a price per kWh.
    fn add_small(&mut self, text: &str) {
        self.add(&format!("0{text}"));
    }

    /// Whether some cell can be read in only one way.
    pub(crate) fn is_certain(&self) -> bool {
        self.point || self.comma
    }

    /// The decimal separator, if the cells are consistent with exactly one.
    pub(crate) fn sign(&self) -> Option<DecimalSign> {
        let other = |sign| match sign {
            DecimalSign::Point => DecimalSign::Comma,
            DecimalSign::Comma => DecimalSign::Point,
        };
        match (self.point, self.comma) {
            (true, false) => Some(DecimalSign::Point),
            (false, true) => Some(DecimalSign::Comma),
            (true, true) => None,
            (false, false) => match (self.long, self.short) {
                (true, false) => self.ambiguous,
                (false, true) => self.ambiguous.map(other),
                _ => None,
            },
        }
    }
}

/// The decimal separator of a sheet, a list or a statement, from the cells that it stores as text.
/// The `small` ones are never in the thousands. `usual` is the one that its delimiter implies.
///
/// # Errors
/// A quantity such as `12.000`, if nothing shows what its separator means.
pub(crate) fn decimal_sign<'a>(
    quantities: &[&'a str],
    small: &[&str],
    usual: Option<DecimalSign>,
) -> Result<DecimalSign, &'a str> {
    fn digits(text: &str) -> &str {
        text.trim_matches(|sign: char| !sign.is_numeric())
    }
    let mut evidence = Evidence::default();
    quantities
        .iter()
        .for_each(|text| evidence.add(digits(text)));
    small
        .iter()
        .for_each(|text| evidence.add_small(digits(text)));
    // A small whole number says nothing here, because each column has its own format.
    evidence.short = false;

    let mut ambiguous = quantities.iter().map(|text| digits(text));
    let ambiguous = ambiguous.find(|text| parse(text, None) == Err(NumberError::Ambiguous));
    // Outside the locales of the semicolon, a comma before three digits groups them.
    let is_grouped = usual.is_none() && ambiguous.is_some_and(|text| text.contains(','));
    let shown = evidence
        .sign()
        .filter(|_| evidence.is_certain() || !is_grouped);
    match (shown, ambiguous) {
        _ if usual == Some(DecimalSign::Point) => Ok(DecimalSign::Point),
        (Some(sign), _) => Ok(sign),
        (None, Some(text)) if !is_grouped => Err(text),
        (None, _) => Ok(DecimalSign::Point),
    }
}

impl Unit {
    /// The power of ten that converts this unit to thousandths of a watt-hour or watt.
    pub(crate) fn exponent(self) -> i32 {
        match self {
            Unit::WattHours | Unit::Watts => 3,
            Unit::KilowattHours | Unit::Kilowatts => 6,
            Unit::MegawattHours | Unit::Megawatts => 9,
        }
    }

    /// Whether it is a power, the mean of an interval.
    pub(crate) fn is_power(self) -> bool {
        matches!(self, Unit::Watts | Unit::Kilowatts | Unit::Megawatts)
    }

    /// The unit's symbol.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Unit::WattHours => "Wh",
            Unit::KilowattHours => "kWh",
            Unit::MegawattHours => "MWh",
            Unit::Watts => "W",
            Unit::Kilowatts => "kW",
            Unit::Megawatts => "MW",
        }
    }
}

impl Decimal {
    /// The number times a power of ten.
    pub(crate) fn shifted(self, exponent: i32) -> Option<i64> {
        let exponent = exponent - self.decimals;
        let factor = 10_i64.checked_pow(exponent.unsigned_abs())?;
        if exponent >= 0 {
            return self.mantissa.checked_mul(factor);
        }
        let half = factor / 2;
        let rounded = self
            .mantissa
            .unsigned_abs()
            .checked_add(half.unsigned_abs())?;
        let rounded = i64::try_from(rounded / factor.unsigned_abs()).ok()?;
        Some(if self.mantissa < 0 { -rounded } else { rounded })
    }

    /// The nearest floating-point number.
    pub(crate) fn to_f64(self) -> f64 {
        self.mantissa as f64 / 10_f64.powi(self.decimals)
    }

    /// An integer.
    pub(crate) fn from_integer(mantissa: i64) -> Self {
        let decimals = 0;
        Self { mantissa, decimals }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn watt_hours(text: &str, sign: Option<DecimalSign>) -> Result<i64, NumberError> {
        parse(text, sign).map(|number| number.shifted(3).unwrap())
    }

    #[test]
    fn numbers_are_read_in_each_usual_form() {
        for (text, expected) in [
            ("1250", 1_250_000),
            ("-12", -12_000),
            ("+7", 7_000),
            ("12.5", 12_500),
            ("12,5", 12_500),
            ("0.125", 125),
            ("0,125", 125),
            (".5", 500),
            ("1,250.5", 1_250_500),
            ("1.250,5", 1_250_500),
            ("1.234.567", 1_234_567_000),
            ("1 250,5", 1_250_500),
            ("1\u{a0}250", 1_250_000),
            ("1\u{202f}250", 1_250_000),
            ("1'250.25", 1_250_250),
            ("4e3", 4_000_000),
            ("1.25E+3", 1_250_000),
            ("１２５０", 1_250_000),
            ("\u{2212}3", -3_000),
            ("0.30000000000000004", 300),
            ("0.0004", 0),
            ("0.0005", 1),
        ] {
            assert_eq!(watt_hours(text, None), Ok(expected), "{text:?}");
        }
    }

    #[test]
    fn number_with_an_ambiguous_thousands_or_decimal_separator_is_rejected() {
        for text in ["1.250", "1,250", "999.000"] {
            assert_eq!(
                watt_hours(text, None),
                Err(NumberError::Ambiguous),
                "{text}"
            );
        }
        assert_eq!(watt_hours("1.250", Some(DecimalSign::Point)), Ok(1_250));
        assert_eq!(watt_hours("1.250", Some(DecimalSign::Comma)), Ok(1_250_000));
        assert_eq!(
            watt_hours("12.5", Some(DecimalSign::Comma)),
            Err(NumberError::Other)
        );
    }

    #[test]
    fn decimal_separator_is_inferred_from_unambiguous_cells() {
        let sign = |cells: &[&str]| {
            let mut evidence = Evidence::default();
            cells.iter().for_each(|cell| evidence.add(cell));
            evidence.sign()
        };
        let point = Some(DecimalSign::Point);
        let comma = Some(DecimalSign::Comma);
        assert_eq!(sign(&["1.250", "1.5"]), point);
        assert_eq!(sign(&["1.250", "1,5"]), comma);
        assert_eq!(sign(&["1.250", "0.125"]), point);
        assert_eq!(sign(&["1.250", "1.250.000"]), comma);
        // `1250` rules out grouped thousands, and `950` rules out fixed decimals.
        assert_eq!(sign(&["1.250", "1250"]), point);
        assert_eq!(sign(&["1.250", "950"]), comma);
        assert_eq!(sign(&["1.250", "0"]), None);
        assert_eq!(sign(&["1.250", "3.000"]), None);
    }

    #[test]
    fn missing_values_are_distinguished_from_invalid_numbers() {
        for text in ["", "-", "NaN", "null", "n/a", "#N/A"] {
            assert_eq!(
                watt_hours(text, None),
                Err(NumberError::Missing),
                "{text:?}"
            );
        }
        for text in [
            "inf",
            "0x10",
            "12 apples",
            "1.25.3",
            "12,34,5",
            "e3",
            "1e99999999999",
            "+",
            "1-2",
        ] {
            assert_eq!(watt_hours(text, None), Err(NumberError::Other), "{text:?}");
        }
        assert_eq!(
            parse("99999999999999999999", None).unwrap().mantissa,
            i64::MAX
        );
    }
}
