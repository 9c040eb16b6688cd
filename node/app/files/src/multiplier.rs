//! Transformer multipliers (倍率) as tables state them.

use wattle_formats::registration::Ratio;

use crate::number;
use crate::options::DecimalSign;

/// Parses `80`, `80.0`, `×80`, `80倍`, `400/5` or `400A:5A`.
pub(crate) fn parse(text: &str) -> Option<Ratio> {
    let thousandths = |part: &str| {
        let part = part.trim_matches(['x', 'X', '×', '*', '倍', 'A', 'V', ' ']);
        let number = number::parse(part, Some(DecimalSign::Point)).or(number::parse(part, None));
        u64::try_from(number.ok()?.shifted(3)?).ok()
    };
    let (primary, secondary) = text.split_once(['/', ':']).unwrap_or((text, "1"));
    reduced(thousandths(primary)?, thousandths(secondary)?)
}

/// The combined ratio of a current and a voltage transformer.
pub(crate) fn product(a: Ratio, b: Ratio) -> Option<Ratio> {
    let times = |a, b| u64::from(a) * u64::from(b);
    reduced(
        times(a.numerator, b.numerator),
        times(a.denominator, b.denominator),
    )
}

fn reduced(numerator: u64, denominator: u64) -> Option<Ratio> {
    let mut divisor = numerator;
    let mut rest = denominator;
    while rest != 0 {
        (divisor, rest) = (rest, divisor % rest);
    }
    let part = |part: u64| {
        u32::try_from(part.checked_div(divisor)?)
            .ok()
            .filter(|part| *part > 0)
    };
    Some(Ratio {
        numerator: part(numerator)?,
        denominator: part(denominator)?,
    })
}

/// A value times a multiplier, saturating.
pub(crate) fn apply(value: i64, ratio: Option<Ratio>) -> i64 {
    ratio.map_or(value, |ratio| {
        value.saturating_mul(ratio.numerator.into()) / i64::from(ratio.denominator)
    })
}

/// A ratio as `80` or `400/5`.
#[must_use]
pub fn ratio_text(ratio: Ratio) -> String {
    match ratio.denominator {
        1 => ratio.numerator.to_string(),
        denominator => format!("{}/{denominator}", ratio.numerator),
    }
}
