//! Formats amounts for display. Money is rounded here and nowhere else: JSON and CSV keep the
//! ledger's full precision.

use crate::message;
use wattle_market::units::{Money, Price, WattHours};

/// Formats `value / unit` with thousands separators, rounding halves away from zero.
///
/// # Panics
/// If `unit` is not positive.
pub fn decimal(value: i128, unit: i128, decimals: u32) -> String {
    digits(value, unit, decimals, grouped)
}

/// Formats `value / 10^decimals` exactly and without separators, for files and short numbers.
pub fn fixed(value: impl Into<i128>, decimals: u32) -> String {
    digits(value.into(), 10_i128.pow(decimals), decimals, |whole| {
        whole.to_string()
    })
}

fn digits(value: i128, unit: i128, decimals: u32, whole: fn(u128) -> String) -> String {
    assert!(unit > 0, "a unit is positive");
    let size = value.unsigned_abs();
    let unit = unit.unsigned_abs();
    let scale = 10_u128.pow(decimals);
    let size = size / unit * scale + (size % unit * scale * 2 + unit) / (2 * unit);
    let sign = if value < 0 && size > 0 { "-" } else { "" };
    match decimals as usize {
        0 => format!("{sign}{}", whole(size)),
        places => format!("{sign}{}.{:0places$}", whole(size / scale), size % scale),
    }
}

/// `part / whole` in basis points, rounded down. `None` unless `whole` is positive.
pub fn share(part: i128, whole: i128) -> Option<i128> {
    (whole > 0).then(|| part * 10_000 / whole)
}

/// Basis points as `12.34 %`, or a dash if there is no value.
pub fn percent(basis_points: impl Into<Option<i128>>) -> String {
    basis_points
        .into()
        .map_or_else(|| "–".to_owned(), |value| format!("{} %", fixed(value, 2)))
}

/// Micrograms as kilograms, rounded toward zero to the gram.
pub fn kilograms(micrograms: i128) -> String {
    decimal(micrograms / 1_000_000, 1_000, 3)
}

/// Micrograms as tonnes, to the kilogram.
pub fn tonnes(micrograms: i128) -> String {
    decimal(micrograms, 1_000_000_000_000, 3)
}

/// An emission factor in mg/kWh as `0.4200 kg/kWh`.
pub fn emission_factor(milligrams: i128) -> String {
    format!("{} kg/kWh", fixed(milligrams / 100, 4))
}

/// Nano-yuan as `12,214.30`.
pub fn yuan(nano: i128) -> String {
    decimal(nano, 1_000_000_000, 2)
}

/// Nano-yuan as `12,214.30 CNY`.
pub fn money(nano: i128) -> String {
    message!("unit.cny", yuan(nano))
}

/// Four decimals, for the small amounts of a single interval.
pub fn detailed_yuan(nano: i128) -> String {
    decimal(nano, 1_000_000_000, 4)
}

/// Nano-yuan as CNY with four decimals and the unit.
pub fn detailed(nano: i128) -> String {
    message!("unit.cny", detailed_yuan(nano))
}

/// All nine decimals, for a discrepancy that rounding could hide.
pub(crate) fn exact_yuan(nano: i128) -> String {
    decimal(nano, 1_000_000_000, 9)
}

/// Nano-yuan as CNY with nine decimals and the unit.
pub fn exact(nano: i128) -> String {
    message!("unit.cny", exact_yuan(nano))
}

/// An amount of the ledger with its unit.
pub fn amount(money: Money) -> String {
    self::money(i128::from(money.0))
}

/// `0.9140`: four decimals as tariffs have them, or six where the price has more.
pub fn price(price: Price) -> String {
    match price.0 % 100 {
        0 => fixed(price.0 / 100, 4),
        _ => fixed(price.0, 6),
    }
}

/// An average price, rounded to four decimals.
pub fn average(price: Price) -> String {
    let rounded = (i128::from(price.0) + 50).div_euclid(100) * 100;
    self::price(Price(i64::try_from(rounded).unwrap_or(price.0)))
}

/// A price with its unit, such as `0.9140 CNY/kWh`.
pub fn unit_price(price: Price) -> String {
    message!("unit.cny-per-kwh", self::price(price))
}

/// `10,046.125`: exact kilowatt-hours, with three decimals.
pub fn kwh(watt_hours: i128) -> String {
    decimal(watt_hours, 1_000, 3)
}

/// `10,046.13`: kilowatt-hours rounded to two decimals, for narrow columns.
pub fn short_kwh(watt_hours: i128) -> String {
    decimal(watt_hours, 1_000, 2)
}

/// An energy of the ledger with its unit.
pub fn energy(energy: WattHours) -> String {
    format!("{} kWh", kwh(i128::from(energy.0)))
}

/// Quotes any text as one shell argument, for commands that users copy.
pub fn argument(text: impl std::fmt::Display) -> String {
    let text = text.to_string();
    if cfg!(windows) {
        windows_argument(&text)
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}

/// Any text as one shell argument, in quotes only if it needs them.
pub fn value(value: impl std::fmt::Display) -> String {
    let text = value.to_string();
    if !text.is_empty() && !text.starts_with('=') && text.chars().all(needs_no_quotes) {
        text
    } else {
        argument(text)
    }
}

/// A long flag and its value, for commands that users copy. `flag` has no dashes.
pub fn option(flag: &str, text: impl std::fmt::Display) -> String {
    let text = text.to_string();
    // After a space, such a value would be read as another flag.
    let separator = if text.starts_with('-') { '=' } else { ' ' };
    format!("--{flag}{separator}{}", value(text))
}

/// A path as one shell argument, in quotes only if it needs them.
pub fn path(path: impl AsRef<std::path::Path>) -> String {
    let text = path.as_ref().display().to_string();
    if text.chars().all(needs_no_quotes) {
        text
    } else {
        argument(text.trim_end_matches(std::path::is_separator))
    }
}

/// Whether no shell gives this character a meaning inside a word.
pub(crate) fn needs_no_quotes(character: char) -> bool {
    character.is_alphanumeric()
        || "._-:=+".contains(character)
        || std::path::is_separator(character)
}

/// The Command Prompt knows only double quotes. Text that either shell would expand in those gets
/// PowerShell's single quotes, which it also recognizes in their typographic forms.
fn windows_argument(text: &str) -> String {
    if !text.contains(['"', '“', '”', '„', '$', '`', '%']) && !text.ends_with('\\') {
        return format!("\"{text}\"");
    }

    let mut quoted = String::new();
    for character in text.chars() {
        quoted.push(character);
        quoted.extend("'‘’‚‛".contains(character).then_some(character));
    }
    format!("'{quoted}'")
}

/// A whole number with a comma after every third digit.
pub fn grouped(number: u128) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// A park in a sentence, as in `park harbor`. One that was given no name is simply called `park`.
pub fn park(name: &str) -> String {
    match name {
        "park" => crate::language::tr!("this park"),
        _ => crate::language::tr!("park {}", name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_quoting_keeps_paths_whole_and_expands_nothing() {
        assert_eq!(windows_argument(r"D:\园区 账本"), r#""D:\园区 账本""#);
        assert_eq!(windows_argument("it's $(x)’"), "'it''s $(x)’’'");
    }

    #[test]
    fn shell_quoting_keeps_spaces_and_quotes_in_one_argument() {
        assert_eq!(argument("a b"), "'a b'");
        assert_eq!(argument("mill's log; rm"), r"'mill'\''s log; rm'");
    }

    #[cfg(unix)]
    #[test]
    fn shell_reads_an_option_as_its_flag_and_its_exact_value() {
        for text in [
            "sheet=June",
            "sheet=六月",
            "sheet=June $(echo run)",
            "`echo run`",
            "mill's \"hall\"; echo run",
            "#2",
            "a\\ * ~ !b\n&c",
            "",
        ] {
            let script = format!("printf '[%s]' {}", option("as", text));
            let shell = std::process::Command::new("sh")
                .args(["-c", &script])
                .output();
            assert_eq!(shell.unwrap().stdout, format!("[--as][{text}]").as_bytes());
        }
        assert_eq!(option("as", "sheet=六月"), "--as sheet=六月");
        assert_eq!(option("reason", "-5 kWh"), "--reason='-5 kWh'");
    }

    #[test]
    fn money_is_rounded_to_the_hundredth_and_grouped() {
        for (nano, expected) in [
            (12_214_300_000_000, "12,214.30"),
            (-872_919_001_250, "-872.92"),
            (5_000_000, "0.01"),
            (4_999_999, "0.00"),
            (-4_999_999, "0.00"),
            (999_995_000_000, "1,000.00"),
            (i128::from(i64::MAX), "9,223,372,036.85"),
        ] {
            assert_eq!(yuan(nano), expected);
        }
        assert_eq!(amount(Money(-55_500_000_000)), "-55.50 CNY");
        assert_eq!(detailed(-16_801_187_500), "-16.8012 CNY");
        assert_eq!(exact(-16_801_187_500), "-16.801187500 CNY");
    }

    #[test]
    fn prices_and_energy_are_displayed_at_full_precision() {
        assert_eq!(price(Price(914_000)), "0.9140");
        assert_eq!(price(Price(-512_437)), "-0.512437");
        assert_eq!(unit_price(Price(27_750_000)), "27.7500 CNY/kWh");
        assert_eq!(energy(WattHours(10_046_125)), "10,046.125 kWh");
        assert_eq!(kwh(-1), "-0.001");
        assert_eq!(short_kwh(10_046_125), "10,046.13");
    }
}
