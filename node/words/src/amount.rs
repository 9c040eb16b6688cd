//! Parses typed energy, power, prices and money exactly into integers.
//!
//! A number with more decimals than its unit has is refused and never rounded: a price of 0.6500001
//! CNY/kWh does not exist in the ledger. Units may be written in Chinese and in any case, and
//! full-width digits are accepted. Only [`printed_price`] rounds.

use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_market::units::{Money, Price, WattHours};

/// Names of one unit in lower case, and its decimals.
type Unit = (&'static [&'static str], u32);

const ENERGY: [Unit; 3] = [
    (&["kwh", "千瓦时", "度"], 3),
    (&["mwh", "兆瓦时"], 6),
    (&["wh", "瓦时"], 0),
];
const POWER: [Unit; 3] = [
    (&["kw", "千瓦"], 3),
    (&["mw", "兆瓦"], 6),
    (&["w", "瓦"], 0),
];
/// Prices are in micro-yuan, so a price in fen (分) has four decimals.
const PRICE: [Unit; 2] = [
    (&["分/kwh", "分/千瓦时", "分/度", "分"], 4),
    (
        &[
            "cny/kwh",
            "元/kwh",
            "元/千瓦时",
            "元/度",
            "cny",
            "yuan",
            "元",
            "",
        ],
        6,
    ),
];
const MONEY: [Unit; 1] = [(&["cny", "yuan", "元", ""], 9)];
const MASS: [Unit; 3] = [
    (&["kgce", "kg", "千克"], 3),
    (&["tce", "tco2", "t", "吨标准煤", "吨"], 6),
    (&["g", "克"], 0),
];
const CARBON: [Unit; 1] = [(&["kg/kwh", ""], 6)];

/// `12.5kWh`, `12500Wh`, `0.0125 MWh` or `12.5度`.
pub fn energy(text: &str) -> Result<WattHours, String> {
    if with_unit(text, &ENERGY).is_none() && with_unit(text, &POWER).is_some_and(|it| it.is_ok()) {
        return Err(tr!(
            "{} is power, not energy; enter a quantity such as 12.5kWh",
            quoted(text)
        ));
    }
    let value = with_unit(text, &ENERGY).ok_or_else(|| {
        tr!(
            "{} has no unit; enter a quantity such as 12.5kWh or 12500Wh",
            quoted(text)
        )
    })??;
    if value < 0 {
        return Err(tr!("energy cannot be negative; remove the minus sign"));
    }
    Ok(WattHours(value))
}

/// `100kW`, `0.1MW` or `100000W`, in watts.
pub fn power(text: &str) -> Result<u32, String> {
    let value = with_unit(text, &POWER).ok_or_else(|| {
        tr!(
            "{text} has no unit; enter a power such as 100kW or 100000W",
            text = quoted(text)
        )
    })??;
    u32::try_from(value).map_err(|_| {
        tr!(
            "invalid power {text}: expected 0 W to 4.29 GW",
            text = quoted(text)
        )
    })
}

/// `0.65`, `0.65 CNY/kWh`, `0.65元` or `65分`, with at most six decimals of a yuan.
pub fn price(text: &str) -> Result<Price, String> {
    let value = with_unit(text, &PRICE).expect("the empty unit ends every text")?;
    Ok(Price(value))
}

/// A price as a utility prints it, with up to eight decimals, rounded to the ledger's six. It can
/// be a sum of components, such as `0.4517 + 0.1263 - 0.0042`.
pub fn printed_price(text: &str) -> Result<Price, String> {
    let finer = PRICE.map(|(names, decimals)| (names, decimals + 2));
    let component = |text: &str| with_unit(text, &finer).expect("the empty unit ends every text");
    let text = plain(text);

    // A dash without spaces is more likely a range or a slip, unless the text has other components.
    let is_sum = text.contains('+') || text.contains(" - ");
    let mut sum = 0_i64;
    if is_sum {
        for added in text.split('+') {
            let mut parts = added.split('-').map(str::trim);
            let first = parts
                .next()
                .filter(|it| !it.is_empty() || !added.contains('-'));
            sum = sum.saturating_add(first.map_or(Ok(0), component)?);
            for subtracted in parts {
                sum = sum.saturating_sub(component(subtracted)?);
            }
        }
    } else {
        sum = component(&text)?;
    }
    Ok(Price(sum.saturating_add(50 * sum.signum()) / 100))
}

/// `1000`, `¥ 1,000.50` or `1000元`, with at most nine decimals.
pub fn money(text: &str) -> Result<Money, String> {
    let text = without_currency_sign(text);
    let text = ungrouped(&text).unwrap_or(text);
    let value = with_unit(&text, &MONEY).expect("the empty unit ends every text")?;
    Ok(Money(value))
}

/// Energy in a field that is labeled kWh, so that the unit can be omitted.
pub fn kwh(text: &str) -> Result<WattHours, String> {
    energy(&with_default_unit(text, "kWh"))
}

/// Watts in a field that is labeled kW, so that the unit can be omitted.
pub fn kw(text: &str) -> Result<u32, String> {
    power(&with_default_unit(text, "kW"))
}

/// `13` or `13.25%`, in basis points.
pub fn percent(text: &str) -> Result<u32, String> {
    let value = with_unit(text, &[(&["%", ""], 2)]).and_then(Result::ok);
    value.and_then(|it| u32::try_from(it).ok()).ok_or_else(|| {
        tr!(
            "invalid percentage {}; use a format such as 13% or 13.25%",
            quoted(text)
        )
    })
}

fn with_default_unit(text: &str, unit: &str) -> String {
    let text = plain(text);
    if text.ends_with(char::is_alphabetic) {
        text
    } else {
        ungrouped(&text).unwrap_or(text) + unit
    }
}

/// Plain text without a leading `¥`, `CNY` or `RMB`, which a minus sign can precede or follow.
pub fn without_currency_sign(text: &str) -> String {
    let text = plain(text);
    let (sign, rest) = text.split_at(text.starts_with('-').into());
    let number = ["¥", "CNY", "RMB"]
        .iter()
        .find_map(|it| rest.strip_prefix(it));
    format!("{sign}{}", number.map_or(rest, str::trim_start))
}

/// The text without its commas, if all of them separate thousands.
fn ungrouped(text: &str) -> Option<String> {
    let number = text.trim_start_matches('-');
    let end = number.find(|next: char| !next.is_ascii_digit() && next != ',');
    let (whole, rest) = number.split_at(end.unwrap_or(number.len()));
    let value = whole.replace(',', "").parse().ok()?;
    let is_grouped = value >= 1_000 && crate::shown::grouped(value) == whole;
    (is_grouped && !rest.contains(',')).then(|| text.replace(',', ""))
}

/// Kilograms of CO2 per kWh with at most six decimals, in milligrams.
pub fn carbon(text: &str) -> Result<u32, String> {
    let value = with_unit(text, &CARBON).expect("the empty unit ends every text")?;
    u32::try_from(value).map_err(|_| {
        tr!(
            "invalid emission factor {text}: expected 0 to 4,294 kg/kWh",
            text = quoted(text)
        )
    })
}

/// `12.5t`, `12.5tce` or `12500kg`, in grams.
pub fn mass(text: &str) -> Result<i64, String> {
    with_unit(text, &MASS).ok_or_else(|| {
        tr!(
            "{text} has no unit; enter a mass such as 12.5t or 12500kg",
            text = quoted(text)
        )
    })?
}

/// A fraction from 0 to 1 with at most four decimals, in ten-thousandths.
pub fn share(text: &str) -> Result<u16, String> {
    let value = with_unit(text, &[(&[""], 4)]).expect("the empty unit ends every text")?;
    let share = u16::try_from(value).ok().filter(|share| *share <= 10_000);
    share.ok_or_else(|| tr!("invalid share {text}: expected 0 to 1", text = quoted(text)))
}

/// Trims typed text, and converts full-width digits, letters and signs to ASCII.
pub fn plain(text: &str) -> String {
    text.trim()
        .nfkc()
        .collect::<String>()
        .replace('。', ".")
        .replace('\u{2212}', "-")
}

/// What was typed, in quotes.
fn quoted(text: &str) -> String {
    format!("{text:?}")
}

/// Parses the number before the first matching unit suffix, scaled by that unit's decimals. `None`
/// if no unit matches.
fn with_unit(text: &str, units: &[Unit]) -> Option<Result<i64, String>> {
    let text = without_currency_sign(text).to_lowercase();
    // A single comma, as in 5,000kWh, could be a decimal comma.
    let is_unambiguous = text.contains('.') || text.matches(',').count() > 1;
    let text = ungrouped(&text).filter(|_| is_unambiguous).unwrap_or(text);
    let named = units
        .iter()
        .flat_map(|(names, decimals)| names.iter().map(move |name| (*name, *decimals)));
    for (name, decimals) in named {
        if let Some(number) = text.strip_suffix(name) {
            return Some(decimal(number.trim_end(), decimals));
        }
    }
    None
}

/// Whether a comma cannot be a digit separator, even one with a digit missing.
fn is_decimal_comma(whole: &str, part: &str) -> bool {
    part.parse::<u32>().is_ok_and(|value| value > 0) && (whole == "0" || part.len() < 3)
}

/// Parses a decimal number as an integer scaled by `10^decimals`.
fn decimal(text: &str, decimals: u32) -> Result<i64, String> {
    let wrong = || match text.split_once(',') {
        Some((whole, part)) if is_decimal_comma(whole, part) => tr!(
            "invalid number {0}; use a decimal point: {1}.{2}",
            quoted(text),
            whole,
            part
        ),
        Some(_) => tr!("invalid number {}; enter it without commas", quoted(text)),
        None => tr!(
            "invalid number {}; enter a value such as 12.5",
            quoted(text)
        ),
    };
    let (sign, digits) = match text.strip_prefix('-') {
        Some(digits) => (-1, digits),
        None => (1, text),
    };
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, "0"));
    let all_digits = |part: &str| !part.is_empty() && part.bytes().all(|b| b.is_ascii_digit());
    if !all_digits(whole) || !all_digits(fraction) {
        return Err(wrong());
    }
    let fraction = fraction.trim_end_matches('0');
    let missing = (decimals as usize).checked_sub(fraction.len());
    let missing = missing.ok_or_else(|| match decimals {
        0 => tr!(
            "{} has decimals, which this unit does not allow; enter a whole number",
            quoted(text)
        ),
        _ => tr!(
            "{0} has too many decimals; use at most {1}",
            quoted(text),
            decimals
        ),
    })?;
    let joined = format!("{whole}{fraction}{}", "0".repeat(missing));
    let too_large = || tr!("{} is too large; check the unit", quoted(text));
    let value: i64 = joined.parse().map_err(|_| too_large())?;
    Ok(sign * value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_prices_are_rounded_to_six_decimals() {
        for (text, micro) in [
            ("0.67876875", 678_769),
            ("67.876849分", 678_768),
            ("0.65", 650_000),
            ("0.642117+0.1946", 836_717),
            ("0.45168875 ＋ 12.63分 - 0.0042", 573_789),
            ("0.45+-0.01", 440_000),
        ] {
            assert_eq!(printed_price(text), Ok(Price(micro)));
        }
        for text in ["0.678768751", "0.45+", "0.45++0.1", "0.6-0.7"] {
            assert!(printed_price(text).is_err(), "{text}");
        }
    }

    #[test]
    fn energy_is_parsed_exactly_in_every_unit() {
        let rows = [
            ("12.5kWh", 12_500),
            ("12.5 kWh", 12_500),
            ("12500Wh", 12_500),
            ("0.0125MWh", 12_500),
            ("0.001kWh", 1),
            ("12.5kwh", 12_500),
            ("12.5 KWH", 12_500),
            ("12.5度", 12_500),
            ("１２．５千瓦时", 12_500),
            ("12。5度", 12_500),
            ("１kWh", 1_000),
            ("1.5000kWh", 1_500),
            ("7.0Wh", 7),
            ("0Wh", 0),
            ("9223372036854775807Wh", i64::MAX),
        ];
        for (text, expected) in rows {
            assert_eq!(energy(text), Ok(WattHours(expected)), "{text}");
        }
    }

    #[test]
    fn invalid_energy_is_rejected_with_the_reason() {
        let rows = [
            ("12.5", "no unit"),
            ("", "no unit"),
            ("kWh", "invalid number"),
            ("1.kWh", "invalid number"),
            (".5kWh", "invalid number"),
            ("1e3kWh", "invalid number"),
            ("+1kWh", "invalid number"),
            ("--1kWh", "invalid number"),
            ("1,5kWh", "decimal point: 1.5"),
            ("1,500,5kWh", "invalid number"),
            ("NaNkWh", "invalid number"),
            ("12.3456kWh", "too many decimals"),
            ("12.5Wh", "has decimals"),
            ("-1kWh", "negative"),
            ("9223372036854775808Wh", "too large"),
            ("9223372036854775807kWh", "too large"),
        ];
        for (text, reason) in rows {
            let error = energy(text).unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
    }

    #[test]
    fn prices_have_six_decimals_and_money_nine() {
        assert_eq!(price("0.65"), Ok(Price(650_000)));
        assert_eq!(price("0.650001 CNY/kWh"), Ok(Price(650_001)));
        assert_eq!(price("-0.1"), Ok(Price(-100_000)));
        for text in [
            "0.55",
            "0.55元",
            "0.55 元/度",
            "¥0.55",
            "55分",
            "０．５５",
            "0.55 cny/kwh",
        ] {
            assert_eq!(price(text), Ok(Price(550_000)), "{text}");
        }
        assert!(price("0,55").unwrap_err().contains("0.55"));
        assert_eq!(money("12.5元"), Ok(Money(12_500_000_000)));
        assert!(price("0.6500001").unwrap_err().contains("at most 6"));
        assert_eq!(money("1000"), Ok(Money(1_000_000_000_000)));
        assert_eq!(money("0.000000001CNY"), Ok(Money(1)));
        assert!(money("0.0000000001").unwrap_err().contains("at most 9"));
        assert!(money("10000000000").unwrap_err().contains("too large"));
    }

    #[test]
    fn thousands_separators_never_become_decimal_points() {
        for text in ["5,000", "5，000元", "¥5,000.00", "５，０００"] {
            assert_eq!(money(text), Ok(Money(5_000_000_000_000)), "{text}");
        }
        assert_eq!(money("-1,234,567.89"), Ok(Money(-1_234_567_890_000_000)));
        for text in ["5,00", "5,0000", "5,000,0", "5, 000", "05,000"] {
            assert!(!money(text).unwrap_err().contains("5.0"), "{text}");
        }
        assert!(money("5.000,50").is_err() && money("0,500").is_err());
        assert!(!energy("5,000kWh").unwrap_err().contains("5.0"));
        assert!(!price("5,000").unwrap_err().contains("5.0"));
    }

    #[test]
    fn mass_is_parsed_into_grams_and_needs_a_unit() {
        assert_eq!(mass("12.5 tce"), Ok(12_500_000));
        assert_eq!(mass("3kg"), Ok(3_000));
        assert!(mass("12.5").unwrap_err().contains("unit"));
    }

    #[test]
    fn share_must_be_a_fraction_from_0_to_1() {
        assert_eq!(share("0.9"), Ok(9_000));
        assert_eq!(share("1"), Ok(10_000));
        for text in ["1.0001", "-0.1", "90%", "0.90001", "7"] {
            assert!(share(text).is_err(), "{text}");
        }
    }

    #[test]
    fn power_and_emission_factors_are_parsed_and_power_is_range_checked() {
        assert_eq!(power("100kW"), Ok(100_000));
        assert_eq!(power("0.1 MW"), Ok(100_000));
        assert!(power("5000MW").is_err());
        assert!(power("-1W").is_err());
        assert_eq!(carbon("0.42"), Ok(420_000));
        assert_eq!(carbon("0.42 kg/kWh"), Ok(420_000));
    }

    #[test]
    fn amounts_accept_currency_signs_separators_and_full_width_digits() {
        for text in [
            "¥ 1,234.50",
            "￥１，２３４．５０",
            "CNY 1234.5",
            "RMB1,234.5",
            "1,234.50 元",
        ] {
            assert_eq!(money(text), Ok(Money(1_234_500_000_000)), "{text}");
        }
        for text in ["-¥1,234.50", "¥ -1,234.50", "\u{2212}1234.5"] {
            assert_eq!(money(text), Ok(Money(-1_234_500_000_000)), "{text}");
        }
        assert!(money("-¥-5").is_err() && money("¥").is_err());
        assert_eq!(price("¥ 0.65"), Ok(Price(650_000)));
        for text in ["1,234.5kWh", "１２３４．５度", "1,234,500 Wh"] {
            assert_eq!(
                (energy(text), kwh(text)),
                (Ok(WattHours(1_234_500)), energy(text))
            );
        }
        assert_eq!(
            (kwh("5,000"), kw("1,250")),
            (Ok(WattHours(5_000_000)), Ok(1_250_000))
        );
        assert_eq!((percent("８５％"), percent("2.55")), (Ok(8_500), Ok(255)));
        assert!(
            ["1%%", "-1", "1.234", ""]
                .iter()
                .all(|it| percent(it).is_err())
        );
    }
}
