//! Resolves ambiguous number and date formats from all cells of a table.

use tr::tr;
use unicode_normalization::UnicodeNormalization;

use crate::answer::Answer;
use crate::cell::Cell;
use crate::error::{FileError, Reason, truncate_value};
use crate::flag::{Flag, FlagKind};
use crate::layout::Layout;
use crate::number::{self, NumberError};
use crate::options::{DecimalSign, ReadOptions, Unit};
use crate::stamp::{self, StampError};
use crate::table::Table;

/// A format that a single cell may not determine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ambiguity {
    Decimals,
    Dates,
}

/// Resolves a format from all cells, and stores it in `options`. Returns a flag if the result is
/// only probable.
pub(crate) fn settle(
    open: Ambiguity,
    table: &mut Table<'_>,
    layout: &Layout,
    options: &mut ReadOptions,
) -> Result<Option<Flag>, FileError> {
    let mut numbers = number::Evidence::default();
    let mut dates = stamp::Evidence::default();
    let mut first: Option<(u64, String)> = None;
    let date_column = layout
        .frame
        .time_location
        .columns()
        .map_or(0, |[date, _]| date);
    table.each(&mut |line, cells| {
        if line < layout.frame.sample()[0].line {
            return Ok(true);
        }
        let mut look = |cell: &Cell<'_>, is_ambiguous: bool| {
            if is_ambiguous && first.is_none() {
                first = Some((line, truncate_value(cell.trimmed())));
            }
        };
        match open {
            Ambiguity::Dates => {
                let Some(cell) = cells.get(date_column) else {
                    return Ok(true);
                };
                look(
                    cell,
                    stamp::parse(cell.trimmed(), None) == Err(StampError::Ambiguous),
                );
                dates.add(cell.trimmed());
            }
            Ambiguity::Decimals => {
                for value in &layout.values {
                    let cell = cells.get(value.column).filter(|cell| !cell.mark.is_typed);
                    let Some(cell) = cell else { continue };
                    let own = cell.trimmed();
                    let own = number::split_unit(own).map_or(own, |(text, _)| text);
                    look(
                        cell,
                        number::parse(own, None) == Err(NumberError::Ambiguous),
                    );
                    numbers.add(own);
                }
            }
        }
        Ok(true)
    })?;
    options.dates = options.dates.or(dates.order());
    // "1.125" beside "2" suggests thousands only if the separator does not suggest decimals.
    let likely_first = first
        .as_ref()
        .and_then(|(_, value)| likely_sign(value, table, layout, options));
    let sign = numbers
        .sign()
        .filter(|sign| numbers.is_certain() || likely_first.is_none_or(|own| own == *sign));
    options.decimals = options.decimals.or(sign);
    match open {
        Ambiguity::Dates if options.dates.is_some() => return Ok(None),
        Ambiguity::Decimals if options.decimals.is_some() => return Ok(None),
        _ => {}
    }
    let (line, value) = first.unwrap_or_default();
    if open == Ambiguity::Decimals
        && let Some(sign) = likely_sign(&value, table, layout, options)
    {
        options.decimals = Some(sign);
        return Ok(Some(assumed_decimal_flag(&value, line)));
    }
    Err(question(open, &value).at(line))
}

/// The cell's separator, if it probably marks decimals: it is the usual one for the table's
/// delimiter, and thousands of kWh per interval are rare.
fn likely_sign(
    value: &str,
    table: &Table<'_>,
    layout: &Layout,
    options: &ReadOptions,
) -> Option<DecimalSign> {
    let is_large = |unit: Unit| !matches!(unit, Unit::WattHours | Unit::Watts);
    let units = layout
        .values
        .iter()
        .map(|column| options.unit.or(column.measure.unit));
    let are_large =
        layout.plain.is_some() || units.into_iter().all(|unit| unit.is_some_and(is_large));
    let own = if value.contains('.') {
        DecimalSign::Point
    } else {
        DecimalSign::Comma
    };
    table.usual_sign().filter(|sign| are_large && *sign == own)
}

fn assumed_decimal_flag(value: &str, line: u64) -> Flag {
    let ([decimals, thousands], [_, other]) = numbers(value);
    let text = tr!(
        "{value} is read as {decimals}; use --as {0} if it is {thousands}",
        other.option(),
        value = format!("{value:?}"),
        decimals,
        thousands
    );
    Flag {
        line: Some(line),
        ..Flag::note(FlagKind::Decimals, text).offering([other])
    }
}

/// A number's values with its separator read as decimal and as thousands, and the answer that
/// selects each.
fn numbers(value: &str) -> ([String; 2], [Answer; 2]) {
    let value: String = value.nfkc().collect();
    let number = number::split_unit(&value).map_or(&value[..], |(text, _)| text);
    let answers = if number.contains('.') {
        [Answer::DecimalPoint, Answer::DecimalComma]
    } else {
        [Answer::DecimalComma, Answer::DecimalPoint]
    };
    (number::both_numbers(number), answers)
}

/// Asks whether a date has its day or its month first.
pub(crate) fn date_order_question(value: &str) -> Reason {
    question(Ambiguity::Dates, value)
}

/// Asks whether a number's separator marks decimals or thousands.
pub(crate) fn decimal_question(value: &str) -> Reason {
    question(Ambiguity::Decimals, value)
}

/// Asks what a cell means, with both answers.
fn question(open: Ambiguity, value: &str) -> Reason {
    let (readings, answers) = match open {
        Ambiguity::Dates => (
            stamp::both_dates(value).map(|dates| dates.map(|date| date.to_string())),
            [Answer::DayFirst, Answer::MonthFirst],
        ),
        Ambiguity::Decimals => {
            let (numbers, answers) = numbers(value);
            (Some(numbers), answers)
        }
    };
    let [first, second] = readings.unwrap_or_default();
    Reason::Choice {
        question: tr!(
            "{0} could be {1} or {2}",
            format!("{value:?}"),
            first,
            second
        ),
        words: tr!(
            "--as {0} if it is {first}, or --as {1} if it is {second}",
            answers[0].option(),
            answers[1].option(),
            first,
            second
        ),
    }
    .offering(answers)
}
