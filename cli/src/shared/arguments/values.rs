//! Parsers and formats of values that several commands take.

use tr::tr;
use wattle_client::api::PriceBounds;
use wattle_market::units::Price;
pub(crate) use wattle_office::values::{demand, is_blank, money_cell, ratio};

/// Formats the price bounds.
pub(crate) fn bounds_text(bounds: PriceBounds) -> String {
    if bounds.is_set() {
        tr!("{0} to {1}", number(bounds.floor), bounds.cap)
    } else {
        tr!("none")
    }
}

/// A price without its unit.
pub(crate) fn number(price: Price) -> String {
    let text = price.to_string();
    text.trim_end_matches(" CNY/kWh").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_words::amount::percent;

    #[test]
    fn rates_parse_as_percentages_with_at_most_two_decimals() {
        let rows = [
            ("13", 1_300),
            ("13%", 1_300),
            ("13.5 %", 1_350),
            ("0.01%", 1),
            ("100%", 10_000),
        ];
        for (text, expected) in rows {
            assert_eq!(percent(text), Ok(expected), "{text}");
        }
        for text in ["", "%", "-1%", "13.", "13.125%", "thirteen"] {
            assert!(percent(text).unwrap_err().contains("13.25%"), "{text}");
        }
        assert_eq!(demand("42.5 CNY/kW"), Ok(Price(42_500_000)));
    }
}
