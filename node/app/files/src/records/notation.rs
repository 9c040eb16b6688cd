//! The units, dates and multiplier of a list, with the options and questions of a reading sheet.

use tr::tr;
use unicode_normalization::UnicodeNormalization as _;

use super::{Body, Column, Field, cell};
use crate::answer::Answer;
use crate::clock::DAY;
use crate::error::{Reason, truncate_value};
use crate::intake::date_order_question;
use crate::list::ListRow;
use crate::multiplier::ratio_text;
use crate::number;
use crate::options::{DateOrder, DecimalSign, ReadOptions, Unit};
use crate::stamp::{self, StampError};
use crate::words::{self, BANDS};

const POWERS: [&str; 3] = ["connection", "generation", "rated"];
const DATES: [&str; 2] = ["from", "until"];

/// The units in titles such as `单位：kWh`.
pub(super) fn title_units(titles: &[ListRow]) -> Vec<Unit> {
    let cells = titles.iter().flat_map(|row| &row.cells);
    cells
        .filter(|it| it.len() < 200 && !words::is_other_quantity(it) && words::unit_shift(it) == 0)
        .filter_map(|it| words::split_unit(it).1)
        .collect()
}

/// Finds the unit of each column of energy or power, and the order of days and months.
pub(super) fn complete(
    columns: &mut [Option<Column>],
    body: &Body<'_>,
    fields: &[Field],
    options: &ReadOptions,
) -> Result<(), Reason> {
    let headed = Vec::from_iter(columns.iter().zip(fields).filter_map(|(column, field)| {
        let header = &body.headers[(*column)?.at];
        let is_plain = is_power(field) == Some(false) && words::unit_shift(header) == 0;
        words::split_unit(header).1.filter(|_| is_plain)
    }));
    for (column, field) in columns.iter_mut().zip(fields) {
        let Some(column) = column else { continue };
        let cells = body.data.iter().map(|row| cell(row, column.at));
        if DATES.contains(&field.name) {
            column.dates = date_order(cells, options)?;
            continue;
        }
        let header = &body.headers[column.at];
        let has_unit =
            words::split_unit(header).1.is_some() || header.to_lowercase().contains("kva");
        let Some(is_power) = is_power(field).filter(|_| !has_unit && column.unit.is_none()) else {
            continue;
        };
        let (stated, choices) = if is_power {
            (
                options.power_unit,
                [Unit::Kilowatts, Unit::Megawatts, Unit::Watts],
            )
        } else {
            (
                options.energy_unit,
                [Unit::KilowattHours, Unit::MegawattHours, Unit::WattHours],
            )
        };
        let mut shown_units = Vec::from_iter(body.title_units.iter().chain(&headed).copied());
        shown_units.retain(|it| it.is_power() == is_power);
        shown_units.dedup();
        column.unit = stated.or(shown_units.pop().filter(|_| shown_units.is_empty()));
        let is_bare = |cell: &str| {
            let cell: String = cell.nfkc().collect();
            cell.replace(',', "")
                .parse::<f64>()
                .is_ok_and(|it| it != 0.0)
        };
        if column.unit.is_none() && cells.clone().any(is_bare) {
            return Err(Reason::question(
                tr!(
                    "column {0} has no unit",
                    format!("{:?}", truncate_value(header))
                ),
                choices.map(Answer::Unit),
            ));
        }
    }
    Ok(())
}

/// A text cell. A date whose order is known is rewritten, so that it is unambiguous.
pub(super) fn text(cell: &str, dates: Option<DateOrder>) -> String {
    let stamp = dates.and_then(|order| stamp::parse_cell(cell, Some(order)).ok());
    let local = stamp.filter(|it| it.offset.is_none());
    let minute = local.and_then(|it| Some(it.day? * DAY + it.minute.unwrap_or(0)));
    minute
        .and_then(super::minute_text)
        .unwrap_or_else(|| cell.nfc().collect())
}

/// A numeric cell with ASCII digits, a decimal point and no grouping.
pub(super) fn with_decimal_point(
    cell: &str,
    sign: DecimalSign,
    usual: Option<DecimalSign>,
) -> String {
    let cell: String = cell.nfkc().collect();
    let digits = cell.trim_matches(|sign: char| !sign.is_ascii_digit());
    let parses = |sign| number::parse(digits, Some(sign)).is_ok();
    // A file with semicolons may mix both notations.
    let may_have_comma = sign == DecimalSign::Comma || usual == Some(DecimalSign::Comma);

    if sign == DecimalSign::Point && parses(sign) && !digits.starts_with('0') {
        cell.replace(',', "")
    } else if may_have_comma && parses(DecimalSign::Comma) && !digits.starts_with("0.") {
        cell.replace(['.', ' '], "").replace(',', ".")
    } else {
        cell
    }
}

/// Applies `multiplier=` to a row that describes a meter and has no ratio of its own.
pub(super) fn fill_ratio(cells: &mut [String], fields: &[Field], options: &ReadOptions) {
    let place = |name: &str| fields.iter().position(|it| it.name == name);
    let mut meter = ["meter", "asset", "register"].into_iter().filter_map(place);
    if let Some((at, ratio)) = place("ratio").zip(options.multiplier)
        && cells[at].is_empty()
        && meter.any(|it| !cells[it].is_empty())
    {
        cells[at] = ratio_text(ratio);
    }
}

/// Whether a field holds power or energy. `None` if it holds neither.
pub(super) fn is_power(field: &Field) -> Option<bool> {
    let name = field.name.replace(' ', "-");
    if POWERS.contains(&field.name) {
        Some(true)
    } else {
        (name == "register" || BANDS.contains(&name.as_str())).then_some(false)
    }
}

/// The order of day and month, if some cell needs one.
fn date_order<'a>(
    cells: impl Iterator<Item = &'a str> + Clone,
    options: &ReadOptions,
) -> Result<Option<DateOrder>, Reason> {
    let is_ambiguous = |it: &&str| stamp::parse(it, None) == Err(StampError::Ambiguous);
    let Some(ambiguous) = cells.clone().find(is_ambiguous) else {
        // A spreadsheet's serial dates are rewritten too, and have no order.
        let is_serial = |it: &str| it.len() == 5 && it.parse::<u32>().is_ok();
        return Ok(cells.clone().any(is_serial).then_some(DateOrder::DayFirst));
    };
    let mut evidence = stamp::Evidence::default();
    cells.for_each(|it| evidence.add(it));
    let order = options.dates.or(evidence.certain_order());
    order
        .map(Some)
        .ok_or_else(|| date_order_question(ambiguous))
}

/// Gives a meter's row the building that the user stated, or asks for it. A main meter has none.
pub(super) fn fill_building(
    cells: &mut [String],
    fields: &[Field],
    options: &ReadOptions,
) -> Result<(), Reason> {
    let place = |name: &str| fields.iter().position(|it| it.name == name);
    let text = |name: &str| place(name).map_or("", |at| cells[at].as_str());
    let Some(at) = place("building").filter(|at| cells[*at].is_empty()) else {
        return Ok(());
    };

    let has_register = text("register").contains(|sign| matches!(sign, '1'..='9'));
    let has_meter = has_register || !text("meter").is_empty() || !text("asset").is_empty();
    let kind = text("meter").to_lowercase();
    if has_meter && !kind.starts_with("main") && !kind.starts_with('总') {
        let question = || {
            Reason::choice(
                tr!("the building is missing"),
                tr!("--as building=NAME, such as 1, for all meters without one"),
            )
            .offering([Answer::setting("building", "NAME")])
        };
        cells[at] = options.building.clone().ok_or_else(question)?;
    }
    Ok(())
}
