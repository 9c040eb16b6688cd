//! Canonical forms of external identifiers.

use std::ops::Range;

use unicode_normalization::UnicodeNormalization;
use wattle_formats::identifier::serial_range;

/// Ignores case, character width, punctuation and leading zeros. Text without a digit is what
/// offices type when they do not know an identifier, and yields `None`.
pub(crate) fn normalized(text: &str) -> Option<String> {
    let text = alphanumeric(text);
    let text = text.trim_start_matches('0');
    text.bytes()
        .any(|it| it.is_ascii_digit())
        .then(|| text.to_owned())
}

fn alphanumeric(text: &str) -> String {
    text.nfkc()
        .filter(|it| it.is_alphanumeric())
        .flat_map(char::to_uppercase)
        .collect()
}

/// The series and serial numbers of a certificate link.
///
/// `GEC-26-007` has two readings: number 7 of `GEC26` matches `GEC-26-7`, and number 26007 of
/// `GEC` matches `GEC26007`.
pub(super) fn serials(number: &str) -> Vec<(String, Range<u128>)> {
    let Some(whole) = normalized(number) else {
        return Vec::new();
    };
    let number: String = number.nfkc().filter(|it| !it.is_whitespace()).collect();
    let number = number.trim_end_matches(|it: char| !it.is_alphanumeric());
    let Some((series, range)) = serial_range(number) else {
        return vec![(format!("={whole}"), 0..1)];
    };
    let count = (range.end() - range.start()).saturating_add(1);
    let from = |first: u128| first..first.saturating_add(count);
    let mut readings = vec![(alphanumeric(series), from(*range.start()))];
    let first = number.rsplit_once("..").map_or(number, |(first, _)| first);
    // A range such as 98..102 would carry into the digits of the series.
    let is_padded = series.len() + range.end().to_string().len() <= first.len();
    if is_padded && let Some((series, joined)) = serial_range(&alphanumeric(first)) {
        readings.push((series.to_owned(), from(*joined.start())));
    }
    readings.dedup();
    readings
}
