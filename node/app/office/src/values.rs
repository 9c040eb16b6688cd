//! Parsers of the values that commands, forms and lists share.

use tr::tr;
use wattle_defaults::days::quarter;
use wattle_formats::metering::{BANDS, BandWindow, LoadProfile};
use wattle_formats::registration::Ratio;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::amount;

pub(crate) const BAND_NAMES: [[&str; 2]; BANDS] = [
    ["sharp", "尖"],
    ["peak", "峰"],
    ["flat", "平"],
    ["valley", "谷"],
    ["deep-valley", "深谷"],
];

/// CNY per kW, in micro-yuan.
pub fn demand(text: &str) -> Result<Price, String> {
    amount::price(text.trim_end_matches("CNY/kW"))
}

/// Parses `400/5`, or `80` for 80/1. The ledger decides which ratios are allowed.
pub fn ratio(text: &str) -> Result<Ratio, String> {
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

/// A rating in watts. One in kVA or kWp is an upper limit of as many kW.
pub fn rating(text: &str) -> Result<u32, String> {
    let lower = text.to_lowercase();
    let mut units = ["kva", "kwp", "千伏安"].iter();
    match units.find_map(|unit| lower.strip_suffix(unit)) {
        Some(number) => amount::power(&format!("{number}kW")),
        None => amount::power(text),
    }
}

/// Whether a spreadsheet's cell says that there is no value.
pub fn is_blank(cell: &str) -> bool {
    matches!(cell, "" | "-" | "/" | "—" | "无")
}

/// An amount in a spreadsheet, where a negative one may be in parentheses, and a calculated one
/// may have more decimals than are shown.
pub fn money_cell(cell: &str) -> Result<Money, String> {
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

/// A load profile by its name, or 48 hourly weights.
///
/// Presets average about 20, so that occupants with different profiles share a period fairly.
pub fn profile(text: &str) -> Result<LoadProfile, String> {
    let hours = |weight: fn(usize) -> u8| (0..48).map(weight).collect::<Vec<_>>();

    let (name, weights) = match text {
        "flat" => (text, hours(|_| 20)),
        "day-shift" => (
            text,
            hours(|hour| if (8..18).contains(&hour) { 44 } else { 11 }),
        ),
        "night-shift" => (
            text,
            hours(|hour| {
                if (6..22).contains(&(hour % 24)) {
                    10
                } else {
                    40
                }
            }),
        ),
        "daylight" => (
            text,
            [
                &[0; 7][..],
                &[11, 33, 55, 66, 77, 77, 66, 55, 33, 11],
                &[0; 7],
            ]
            .concat()
            .repeat(2),
        ),
        _ => {
            let weights: Result<Vec<u8>, _> = text.split(',').map(str::parse).collect();
            ("custom", weights.unwrap_or_default())
        }
    };

    match weights.as_chunks() {
        (&[workday, rest_day], []) => Ok(LoadProfile {
            name: name.to_owned(),
            workday,
            rest_day,
        }),
        _ => Err(tr!(
            "expected flat, day-shift, night-shift, daylight or 48 weights of 0-255"
        )),
    }
}

fn band(text: &str) -> Result<(usize, &str), String> {
    let (name, rest) = text.split_once('=').unwrap_or_default();
    let index = BAND_NAMES.iter().position(|names| names.contains(&name));
    Ok((
        index.ok_or_else(|| tr!("expected sharp=, peak=, flat=, valley= or deep-valley="))?,
        rest,
    ))
}

/// The index of a time-of-use band, given its English or Chinese name.
pub fn band_name(name: &str) -> Result<u8, String> {
    let index = BAND_NAMES
        .iter()
        .position(|names| names.contains(&name.trim()));
    let known = || BAND_NAMES.map(|it| it[0]).join(", ");
    index.map(|it| it as u8).ok_or_else(|| {
        tr!(
            "unknown band {0}: expected {1}",
            format!("{name:?}"),
            known()
        )
    })
}

/// A time-of-use register, such as `valley=812.4kWh`.
pub fn band_register(text: &str) -> Result<(usize, WattHours), String> {
    let (index, register) = band(text)?;
    Ok((index, amount::energy(register)?))
}

/// All time-of-use registers if any is given. The others are zero.
pub fn all_bands(given: &[(usize, WattHours)]) -> Option<[WattHours; BANDS]> {
    let mut all = [WattHours::ZERO; BANDS];
    given
        .iter()
        .for_each(|(band, register)| all[*band] = *register);
    (!given.is_empty()).then_some(all)
}

/// A time-of-use window, such as `peak=08:00-11:00`.
pub fn window(text: &str) -> Result<BandWindow, String> {
    let (index, rest) = band(text)?;
    let (times, filters) = rest.split_once('@').unwrap_or((rest, ""));
    let (from, until) = times
        .split_once('-')
        .ok_or_else(|| tr!("expected times such as 08:00-11:00"))?;
    let from_quarter = quarter(from)?;
    let until_quarter = quarter(until)?;
    if from_quarter >= until_quarter {
        return Err(tr!("expected a window within one day; split it at 24:00"));
    }

    let mut months = 0;
    let mut days = 0;
    let kinds = ["workday", "weekend", "holiday", "worked-weekend"];
    for filter in filters.split_terminator(',') {
        match (
            filter.parse::<u8>(),
            kinds.iter().position(|kind| *kind == filter),
        ) {
            (Ok(month @ 1..=12), _) => months |= 1 << (month - 1),
            (_, Some(kind)) => days |= 1 << kind,
            _ => return Err(tr!("expected a month or one of {}", kinds.join(", "))),
        }
    }

    Ok(BandWindow {
        band: index as u8,
        months: if months == 0 { 0xfff } else { months },
        days: if days == 0 { 0xf } else { days },
        from_quarter,
        until_quarter,
    })
}

/// A maximum-demand register in kW, as whole watts and their thousandths.
pub(crate) fn demand_register(text: &str) -> Result<(u32, u16), String> {
    amount::kw(text).map(|watts| (watts, 0)).or_else(|error| {
        // A megawatt has as many watts as a kilowatt has milliwatts.
        let milliwatts = amount::power(&format!("{text}MW")).map_err(|_| error)?;
        Ok((milliwatts / 1_000, (milliwatts % 1_000) as u16))
    })
}
