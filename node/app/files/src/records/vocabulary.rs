//! Gives a list's columns their fields, by the same words as the columns of a reading sheet.

use tr::tr;

use super::{Body, Field, amounts, cell, compact, field, has_ratio, known_field};
use crate::error::{Reason, truncate_value};
use crate::frame::ROLES;
use crate::options::{ReadOptions, Unit, column_option};
use crate::qualifier;
use crate::raw::{Part, Quantity};
use crate::words::{self, BANDS, Measure, Role};

/// The role that the user gave a column, such as `register,kWh` or `opening debt*10000`.
#[derive(Clone, Copy)]
pub(super) struct Assignment<'a> {
    pub(super) name: &'a str,
    pub(super) factor: Option<&'a str>,
    pub(super) unit: Option<Unit>,
}

impl<'a> Assignment<'a> {
    pub(super) fn of(role: &'a str) -> Self {
        let (role, factor) = qualifier::split_factor(role);
        let with_unit = role
            .rsplit_once(',')
            .and_then(|(name, unit)| Some((name, Some(words::unit(unit)?))));
        let (name, unit) = with_unit.unwrap_or((role, None));
        Assignment { name, factor, unit }
    }
}

/// The field of each column. The user's assignment comes first, then a field's own header, and then
/// the most usual of the headers that reading sheets know.
pub(super) fn propose(
    body: &Body<'_>,
    assigned: &[Option<&str>],
    fields: &[Field],
) -> Vec<Option<usize>> {
    let cells = |at: usize| Vec::from_iter(body.data.iter().map(|row| cell(row, at)));
    let own = |(at, header): (usize, &String)| {
        let found = match assigned[at] {
            Some(role) => known_field(Assignment::of(role).name, fields),
            None => field(header, fields),
        };
        Some(by_content(found?, header, &cells(at), fields))
    };
    let mut all = Vec::from_iter(body.headers.iter().enumerate().map(own));
    let mut open = Vec::from_iter((0..all.len()).filter(|at| assigned[*at].is_none()));
    open.sort_by_cached_key(|at| {
        let header = &body.headers[*at];
        let is_partial = words::role(header) == Some(Role::Transformer);
        (is_partial, words::rank(header))
    });
    for at in open {
        let header = &body.headers[at];
        let cells = cells(at);
        let numbered = || cells.iter().filter(|it| it.contains(char::is_numeric));
        let is_transformer = |cell: &&str| cell.to_uppercase().starts_with("CT") && has_ratio(cell);
        let found = shared(header, fields).or_else(|| {
            let has_ratios = numbered().next().is_some() && numbered().all(is_transformer);
            position("ratio", fields).filter(|_| has_ratios && words::role(header).is_none())
        });
        let is_usable = |found: &usize| match fields[*found].name {
            // A legal name serves as the short one if there is no other.
            _ if *found == 0 => true,
            _ if all[at].is_some() => false,
            // A place or a meter's name in words is only a remark.
            "building" => cells.iter().any(|it| is_building(it)),
            "asset" => numbered().next().is_some() || words::role(header) == Some(Role::Asset),
            _ => true,
        };
        if let Some(found) = found.filter(|it| is_usable(it) && !all.contains(&Some(*it))) {
            all[at] = Some(found);
        }
    }
    all
}

/// Decides whether whole numbers under 电价 are prices or the numbers of tariffs. Beside a column of
/// fixed prices, as in Wattle's own list, they are tariffs. Returns a warning if it has to assume.
pub(super) fn settle_price(
    proposed: &mut [Option<usize>],
    body: &Body<'_>,
    assigned: &[Option<&str>],
    fields: &[Field],
    options: &ReadOptions,
) -> Result<Option<String>, Reason> {
    let price = position("fixed price", fields).filter(|it| !proposed.contains(&Some(*it)));
    let column = (0..proposed.len()).find(|at| {
        proposed[*at].is_some_and(|it| fields[it].name == "tariff")
            && assigned[*at].is_none()
            && compact(&body.headers[*at]) == "电价"
    });
    let Some((at, price)) = column.zip(price) else {
        return Ok(None);
    };
    let cells = body.data.iter().map(|row| cell(row, at));
    let mut numbers = cells.filter(|it| it.contains(char::is_numeric));
    let Some(first) = numbers.clone().next() else {
        return Ok(None);
    };

    // Some programs write a tariff as 1.0, but only money is written as 1.00.
    let has_fen = |cell: &str| {
        let decimals = cell.rsplit_once(['.', ',', '．']).map(|it| it.1);
        decimals.is_some_and(|it| it.chars().count() > 1)
    };
    if numbers.any(has_fen) && !options.is_confirmed {
        proposed[at] = Some(price);
        return Ok(None);
    }

    let question = tr!(
        "in column {0}, {1} could be a price in CNY per kWh or the number of a tariff",
        format!("{:?}", truncate_value(&body.headers[at])),
        truncate_value(first)
    );
    let answers = ["fixed price", "tariff"].map(|it| column_option(&body.headers, at, it));
    options
        .ask_or_assume(question, &answers, &answers[1])
        .map(Some)
}

/// The field that a header would have in a reading sheet.
pub(super) fn shared(header: &str, fields: &[Field]) -> Option<usize> {
    if !(1..200).contains(&header.len()) {
        return None;
    }
    let name = match words::role(header) {
        Some(Role::Multiplier | Role::Transformer) => "ratio",
        Some(Role::Meter) => "asset",
        None | Some(Role::Register) => register(header)?,
        role => ROLES.iter().find(|(_, own)| Some(*own) == role)?.0,
    };
    position(name, fields)
}

/// The total or the time-of-use register that a header names.
fn register(header: &str) -> Option<&'static str> {
    let (measure, name) = Measure::of(header);
    let is_register = measure.quantity == Some(Quantity::Register);
    let is_usage = header.contains('量') || measure.kind.is_some();
    match measure.part {
        Some(Part::Band(band)) if name.is_empty() && (is_register || !is_usage) => {
            Some(BANDS[band])
        }
        // 峰 and 谷 are not stripped from the end of an unknown word, as in 初始峰示数.
        None if is_register && !name.contains(['尖', '峰', '平', '谷']) => Some("register"),
        None if measure.is_previous && name.is_empty() && !is_usage => Some("register"),
        _ => None,
    }
}

/// Some headers have two meanings, which their cells tell apart: 电价 is a tariff's number or a
/// price, and 电表 is a meter's kind or its number.
fn by_content(found: usize, header: &str, cells: &[&str], fields: &[Field]) -> usize {
    let mut filled = cells.iter().filter(|it| it.contains(char::is_alphanumeric));
    let is_price = |cell: &&str| {
        let number = cell.replace(',', ".").parse::<f64>();
        number.is_ok_and(|it| it.fract() != 0.0) || amounts::names_currency(cell)
    };
    let other = match fields[found].name {
        "tariff" if amounts::names_currency(header) || cells.iter().any(is_price) => "fixed price",
        "fee" if amounts::Basis::stated(header) == Some(amounts::Basis::Energy) => "service charge",
        "meter" if filled.clone().count() > 0 && filled.all(|it| it.contains(char::is_numeric)) => {
            "asset"
        }
        _ => return found,
    };
    position(other, fields).unwrap_or(found)
}

/// Whether a cell starts like `3号楼`, `A栋` or `B2`.
fn is_building(cell: &str) -> bool {
    let letters = cell.chars().take_while(char::is_ascii_alphabetic).count();
    letters == 1 || cell.starts_with(|sign: char| sign.is_ascii_digit())
}

fn position(name: &str, fields: &[Field]) -> Option<usize> {
    let name = name.replace('-', " ");
    fields.iter().position(|field| field.name == name)
}
