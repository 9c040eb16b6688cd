//! Spans that name both of their ends with the date: `2024-06-03 00:00 to 2024-06-03 00:15`.

use super::{Stamp, StampError, parse};
use crate::options::DateOrder;

/// The possible lengths of two dates with their times.
const BYTES: std::ops::RangeInclusive<usize> = 25..=80;

/// The separators between start and end.
const SIGNS: [&str; 9] = [" to ", " bis ", " - ", " – ", " — ", "~", "至", "/", "-"];

/// The start of a span, or `None` if the text is something else.
pub(super) fn start(text: &str, order: Option<DateOrder>) -> Option<Result<Stamp, StampError>> {
    if !BYTES.contains(&text.len()) {
        return None;
    }
    let is_whole = |stamp: &Stamp| stamp.day.is_some() && stamp.minute.is_some();
    SIGNS.iter().find_map(|sign| {
        // The dates may contain the same character, so split at the occurrence nearest the middle.
        let (place, _) = text
            .match_indices(sign)
            .min_by_key(|(place, _)| (place * 2 + sign.len()).abs_diff(text.len()))?;
        let ends = [&text[..place], &text[place + sign.len()..]];
        match ends.map(|end| parse(end.trim(), order)) {
            [Ok(start), Ok(end)] if is_whole(&start) && is_whole(&end) => Some(Ok(Stamp {
                is_span: true,
                offset: start.offset.or(end.offset),
                ..start
            })),
            [Err(StampError::Ambiguous), Err(StampError::Ambiguous)] => {
                Some(Err(StampError::Ambiguous))
            }
            _ => None,
        }
    })
}
