//! Amounts in a list's cells, and the qualifiers that change what they mean.

use unicode_normalization::UnicodeNormalization as _;

use crate::bank::marks;
use crate::{qualifier, words};

const CURRENCIES: [&str; 6] = ["元", "人民币", "cny", "rmb", "yuan", "¥"];
/// A price or fee may be given per one of these without changing its value.
const DENOMINATORS: [&str; 9] = [
    "kwh",
    "度",
    "千瓦时",
    "kw",
    "千瓦",
    "kva",
    "月",
    "month",
    "含税",
];
const OTHER_UNITS: [&str; 6] = ["%", "kva", "kwp", "天", "days", "倍"];
/// No price per kWh reaches this many yuan, and no monthly fee or demand price is below it.
const ENERGY_PRICE_MAX: f64 = 3.0;
/// A whole number this long is a telephone or account number.
const IDENTIFIER_DIGITS_MIN: usize = 8;

fn normalize_text(text: &str) -> String {
    text.nfkc().collect::<String>().trim().to_lowercase()
}

pub(super) fn names_currency(text: &str) -> bool {
    let text = normalize_text(text);
    CURRENCIES.iter().any(|it| text.contains(it))
}

/// Whether a number with this qualifier can be taken as it stands.
pub(crate) fn is_plain(qualifier: &str) -> bool {
    let text = normalize_text(qualifier);
    let parts = text.split(['/', '·', ',', '.', '*', ' ']);
    let mut parts = parts.filter(|it| !it.is_empty() && *it != "per");
    match parts.next() {
        None => true,
        Some(first) if CURRENCIES.contains(&first) || first == "含税" => {
            parts.all(|it| DENOMINATORS.contains(&it) || CURRENCIES.contains(&it))
        }
        Some(_) => {
            let is_unit = words::unit(text.trim_start_matches("in ")).is_some();
            OTHER_UNITS.contains(&text.as_str()) || is_unit && words::unit_shift(&text) == 0
        }
    }
}

/// What an amount of money is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Basis {
    Energy,
    Power,
    /// A month, or nothing at all.
    Whole,
}

impl Basis {
    /// The basis of a list's field, if it holds money.
    pub(super) fn of_field(name: &str) -> Option<Basis> {
        match name {
            "demand price" => Some(Basis::Power),
            "service charge" => Some(Basis::Energy),
            _ if name.ends_with("price") => Some(Basis::Energy),
            _ => holds_money(name).then_some(Basis::Whole),
        }
    }

    /// The decimals of a number that was multiplied by a factor. An amount is in whole fen.
    pub(crate) fn decimals(basis: Option<Basis>) -> u8 {
        if basis == Some(Basis::Whole) { 2 } else { 6 }
    }

    /// The basis that a heading or a cell states, as in `元/度` or `CNY per kW`.
    pub(crate) fn stated(text: &str) -> Option<Basis> {
        let text = normalize_text(text);
        let (_, unit) = ["/", "每", " per "]
            .iter()
            .find_map(|it| text.split_once(it))?;
        let unit = unit.replace([' ', '·', '.'], "");
        let starts = |words: &[&str]| words.iter().any(|it| unit.starts_with(it));

        if starts(&["kwh", "度", "千瓦时"]) {
            Some(Basis::Energy)
        } else if starts(&["kw", "kva", "千瓦", "千伏安"]) {
            Some(Basis::Power)
        } else {
            starts(&["月", "month"]).then_some(Basis::Whole)
        }
    }
}

/// Whether all of a column's numbers are the size of prices per kWh, and some have decimals.
pub(crate) fn are_energy_prices<'a>(cells: impl Iterator<Item = &'a str>) -> bool {
    let number = |cell: &str| {
        let cell = normalize_text(cell);
        split(&cell)?.1.replace(',', ".").parse::<f64>().ok()
    };
    let numbers = Vec::from_iter(cells.filter_map(number).filter(|it| *it != 0.0));
    numbers.iter().all(|it| *it < ENERGY_PRICE_MAX) && numbers.iter().any(|it| it.fract() != 0.0)
}

/// The text before a cell's first number, the number, and the text after it.
fn split(cell: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = cell.split_at(cell.find(|it: char| it.is_ascii_digit())?);
    let end = rest.find(|it: char| !it.is_ascii_digit() && !".,".contains(it));
    let (number, after) = rest.split_at(end.unwrap_or(rest.len()));
    Some((before, number, after))
}

/// Whether a cell is one number, with at most a sign, a currency and a unit.
pub(super) fn is_amount(cell: &str) -> bool {
    let cell = normalize_text(cell);
    let Some((before, number, after)) = split(&cell) else {
        return false;
    };
    let before = before.trim_matches(['+', '-', '(', 'x', '×', '*', '$', ' ']);
    let after = after.trim_matches([')', ' ']).trim_start_matches('万');
    let is_identifier = !number.contains(['.', ','])
        && (number.len() >= IDENTIFIER_DIGITS_MIN || number.len() > 1 && number.starts_with('0'));
    let is_qualifier = is_plain(after)
        || CURRENCIES
            .iter()
            .any(|it| after.starts_with(&format!("{it}/")));
    is_plain(before) && is_qualifier && !is_identifier
}

/// Whether a cell qualifies an amount in another column, as a side or a unit of money does.
pub(super) fn is_qualifier(cell: &str) -> bool {
    // A single Latin letter may as well be a building or a grade.
    let is_side = cell.len() > 1 && marks::is_incoming(cell).is_some();
    let is_scale =
        cell.chars().count() == 2 && cell.ends_with('元') && !cell.contains(char::is_numeric);
    is_side || is_scale
}

/// The scaled or foreign unit of money that a title such as `单位：万元` states for the whole table.
/// A title can list several units, as in `单位：度、元`.
pub(crate) fn unusual_unit(title: &str) -> Option<String> {
    let title = normalize_text(title);
    let (label, units) = title.split_at(title.rfind([':', '为'])?);
    let units = &units[units.chars().next()?.len_utf8()..];
    let units = units.trim_matches([')', ' ', '。']);

    let unusual = if label.ends_with("单位") && names_currency(units) {
        let mut parts = units.split(['、', ',', ';', '/', ' ', '(', ')', '和']);
        let scaled = parts.find(|part| is_other_yuan(part) || words::unit_shift(part) != 0);
        qualifier::months(units).map(|_| units).or(scaled)
    } else if label.ends_with("unit") {
        let reversed = |part: &str| Vec::from_iter(part.rsplit('/')).join("/");
        let mut parts = units.split([',', ';']).map(str::trim);
        parts.find(|part| names_currency(part) && !is_plain(part) && !is_plain(&reversed(part)))
    } else {
        None
    };
    unusual.map(str::to_owned)
}

/// Whether a word is a multiple of the yuan, like 万元, or a foreign currency, like 美元.
fn is_other_yuan(word: &str) -> bool {
    let before = word.trim_end_matches("人民币").strip_suffix('元');
    before.is_some_and(|before| !["", "人民币"].contains(&before))
}

/// Whether a field's role is one to which such a unit applies.
fn holds_money(role: &str) -> bool {
    ["balance", "debt", "price", "fee", "amount", "charge"]
        .iter()
        .any(|it| role.ends_with(it))
}

/// Multiplies the number in a cell. A cell with a word of its own is left for its parser to judge.
pub(super) fn scaled(cell: &str, factor: f64, basis: Option<Basis>) -> String {
    let product = split(cell).and_then(|(before, number, after)| {
        let value = number.replace(',', ".").parse::<f64>().ok()? * factor;
        let text = qualifier::decimal_text(value, Basis::decimals(basis));
        (!after.contains(char::is_alphabetic)).then(|| format!("{before}{text}{after}"))
    });
    product.unwrap_or_else(|| cell.to_owned())
}
