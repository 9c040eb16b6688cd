//! Spot price formulas as users type them, such as `m+0.08` or `0.95m-0.01`.

use tr::tr;
use wattle_formats::registration::TariffId;
use wattle_market::spot::{FACTOR_ONE, SpotFormula};
use wattle_market::units::Price;
use wattle_words::{amount, shown};

/// Parses a formula.
pub(crate) fn parse(text: &str) -> Result<SpotFormula, String> {
    let wrong = || {
        tr!(
            "invalid price formula {text}; use a form such as m+0.08 or 0.95m-0.01, where m is \
             the spot price",
            text = format!("{text:?}")
        )
    };
    let plain = amount::plain(text).to_lowercase().replace(' ', "");
    let (factor, add) = plain.split_once('m').ok_or_else(wrong)?;
    let factor = match factor.trim_end_matches(['*', '×']) {
        "" => i64::from(FACTOR_ONE),
        // A factor has six decimal places, like a price.
        factor => amount::price(factor).map_err(|_| wrong())?.0,
    };
    let add = match add.split_at_checked(1) {
        None => Price::ZERO,
        Some(("+", add)) => amount::price(add)?,
        Some(("-", add)) => Price(-amount::price(add)?.0),
        Some(_) => return Err(wrong()),
    };
    Ok(SpotFormula {
        factor: u32::try_from(factor).map_err(|_| wrong())?,
        add,
    })
}

/// Formats a formula in the syntax that `parse` accepts.
pub(crate) fn text(formula: SpotFormula) -> String {
    let plain = |number: Price| {
        let text = shown::price(number);
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    };
    let factor = match formula.factor {
        FACTOR_ONE => String::new(),
        factor => plain(Price(factor.into())),
    };
    let add = match formula.add.0 {
        0 => String::new(),
        add => format!(
            "{}{}",
            if add < 0 { "-" } else { "+" },
            plain(Price(add.abs()))
        ),
    };
    format!("{factor}m{add}")
}

/// A tariff's formula: `2=m+0.06`.
pub(crate) fn parse_of_tariff(text: &str) -> Result<(TariffId, SpotFormula), String> {
    let wrong = || {
        tr!(
            "invalid tariff formula {text}; use TARIFF=FORMULA, such as 2=m+0.06",
            text = format!("{text:?}")
        )
    };
    let (tariff, formula) = text.split_once('=').ok_or_else(wrong)?;
    let tariff = tariff.trim().parse().map_err(|_| wrong())?;
    Ok((TariffId(tariff), parse(formula)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spot_price_formulas_are_parsed_and_printed_exactly() {
        let rows = [
            ("m", 1_000_000, 0),
            ("m+0.08", 1_000_000, 80_000),
            ("0.95 m - 0.01", 950_000, -10_000),
            ("1.05*M+0.1元", 1_050_000, 100_000),
            ("０．５ｍ＋０．２", 500_000, 200_000),
        ];
        for (text, factor, add) in rows {
            let add = Price(add);
            assert_eq!(parse(text), Ok(SpotFormula { factor, add }), "{text}");
        }
        for (formula, shown) in [
            ("m", "m"),
            ("m-0.000001", "m-0.000001"),
            ("1.05*m+10", "1.05m+10"),
            ("0m+0.1", "0m+0.1"),
        ] {
            assert_eq!(text(parse(formula).unwrap()), shown);
        }
        for text in ["", "0.08", "m0.08", "m+", "-1m", "xm+1", "m+0.08m", "m++1"] {
            assert!(parse(text).is_err(), "{text}");
        }
        assert_eq!(parse_of_tariff("2=m+0.06").unwrap().0, TariffId(2));
        assert!(parse_of_tariff("m+0.06").is_err());
    }
}
