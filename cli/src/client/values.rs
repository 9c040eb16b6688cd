//! Parsers and formats of values that several commands take.

use tr::tr;
use wattle_client::api::PriceBounds;
use wattle_formats::registration::Ratio;
use wattle_market::units::Money;
use wattle_market::units::Price;
use wattle_words::amount::{self};

/// CNY per kW, in micro-yuan.
pub(crate) fn demand(text: &str) -> Result<Price, String> {
    amount::price(text.trim_end_matches("CNY/kW"))
}

/// `400/5`, or `80` for 80/1. Which ratios are allowed is the ledger's to say.
pub(crate) fn ratio(text: &str) -> Result<Ratio, String> {
    let wrong = || {
        tr!(
            "invalid transformer ratio {}; use a format such as 400/5 or 80",
            format!("{text:?}")
        )
    };
    let (numerator, denominator) = text.split_once('/').unwrap_or((text, "1"));
    Ok(Ratio {
        numerator: numerator.trim().parse().map_err(|_| wrong())?,
        denominator: denominator.trim().parse().map_err(|_| wrong())?,
    })
}

/// What a price bound is, in words.
pub(crate) fn bounds_text(bounds: PriceBounds) -> String {
    match bounds.is_set() {
        true => format!("{} to {}", number(bounds.floor), bounds.cap),
        false => "none".to_owned(),
    }
}

/// A price without its unit.
pub(crate) fn number(price: Price) -> String {
    let text = price.to_string();
    text.trim_end_matches(" CNY/kWh").to_owned()
}

/// Whether a spreadsheet's cell says that there is no value.
pub(crate) fn is_blank(cell: &str) -> bool {
    matches!(cell, "" | "-" | "/" | "—" | "无")
}

/// An amount in a spreadsheet, where a negative one may be in parentheses, and a calculated one
/// may have more decimals than are shown.
pub(crate) fn money_cell(cell: &str) -> Result<Money, String> {
    let text = amount::without_currency_sign(&amount::plain(cell));
    let inner = text
        .strip_prefix(['(', '（'])
        .and_then(|rest| rest.strip_suffix([')', '）']));
    let number = inner.unwrap_or(&text);
    let amount = amount::money(number).or_else(|error| match number.parse::<f64>() {
        Ok(value) if number.contains('.') => amount::money(&format!("{value:.2}")),
        _ => Err(error),
    })?;
    Ok(if inner.is_some() {
        Money(-amount.0)
    } else {
        amount
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_words::amount::percent;

    #[test]
    fn rates_are_percent_with_two_decimals() {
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
