//! Values by date for efficiency analysis: temperature, production, holidays and consumption.

use std::collections::BTreeMap;

use tr::tr;

use crate::cell::merged_quantity;
use crate::clock::DAY;
use crate::error::{FileError, Reason, truncate_value};
use crate::intake::decimal_question;
use crate::list::{self, ListRow};
use crate::number::{self, NumberError};
use crate::options::{DecimalSign, ReadOptions};
use crate::records::cell;
use crate::{stamp, weather, words};

const TEMPERATURE: &str = "temp|temperature|temperatur|tavg|气温|温度";
const PRODUCTION: &str = "production|output|units|tonnes|tons|产量";
const HOLIDAY: &str = "holiday|closed|节假日|停产";
const ENERGY: &str = "kwh|mwh|电量";
/// Production and output with these words are electrical.
const ELECTRICAL: &str = "wh|kwh|mwh|w|kw|mw|pv|solar";
const NOT_CONSUMPTION: &str =
    "pv|solar|generation|production|export|register|reading|price|发电|光伏|上网|反向|示数|表底";

/// One column, reduced to a value per local date.
#[derive(Debug, Clone, PartialEq)]
pub struct DailyColumn {
    /// Its header.
    pub header: String,
    /// Its values, by days since 1970.
    pub values: BTreeMap<i32, f64>,
}

/// The recognized columns of a table, each kind from left to right.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct DailyTable {
    /// Mean temperatures in °C. Days with less than half of the usual rows are left out.
    pub temperature: Vec<DailyColumn>,
    /// Total production volumes.
    pub production: Vec<DailyColumn>,
    /// Positive on holidays.
    pub holiday: Vec<DailyColumn>,
    /// Consumption in kWh, only if the table has one row per date and no times.
    pub consumption: Vec<DailyColumn>,
}

/// Reads the columns that their headers identify. Times with an offset are converted to the given
/// one. A table without such columns gives an empty result.
///
/// ```
/// let text = "date,load_kwh,temp_f\n2026-01-03,240,50\n";
/// let table = wattle_files::daily(text.as_bytes(), &Default::default(), 480)?;
/// assert_eq!(table.temperature[0].values[&20_456], 10.0);
/// assert_eq!(table.consumption[0].values[&20_456], 240.0);
/// # Ok::<(), wattle_files::FileError>(())
/// ```
///
/// # Errors
/// [`FileError`] if it is no table, or a recognized column has an invalid number.
pub fn daily(
    bytes: &[u8],
    options: &ReadOptions,
    utc_offset_minutes: i16,
) -> Result<DailyTable, FileError> {
    let (rows, usual_sign) = list::with_sign(bytes, options)?;
    let stated = weather::stated_offset(&rows);
    let date = |row: &ListRow| {
        let cells = row.cells.iter().take(3).enumerate();
        // Only in the first column can a bare number be a date.
        let cells = cells.filter(|(at, cell)| *at == 0 || cell.parse::<f64>().is_err());
        let mut stamps = cells.filter_map(|(_, cell)| stamp::parse_cell(cell, options.dates).ok());
        let stamp = stamps.find(|stamp| stamp.day.is_some())?;
        let shift = stamp
            .offset
            .or(stated)
            .map_or(0, |own| i64::from(utc_offset_minutes) - own);
        let minute = stamp.minute.map_or(0, |minute| minute.min(DAY - 1) + shift);
        i32::try_from(stamp.day? + minute.div_euclid(DAY)).ok()
    };
    let rows: Vec<_> = rows.iter().map(|row| (date(row), row)).collect();
    let is_header = |row: &ListRow| {
        row.cells.iter().any(|cell| {
            cell == "time"
                || [TEMPERATURE, PRODUCTION, HOLIDAY, ENERGY]
                    .iter()
                    .any(|list| has(cell, list))
        })
    };
    let mut sections: Vec<_> = rows
        .chunk_by(|_, (date, row)| date.is_some() || !is_header(row))
        .collect();
    sections.sort_by_key(|section| std::cmp::Reverse(section.len()));
    let mut table = DailyTable::default();
    for section in sections.iter().take(4) {
        let data: Vec<_> = section[1..]
            .iter()
            .filter_map(|(date, row)| Some(((*date)?, *row)))
            .collect();
        for (at, header) in section[0].1.cells.iter().enumerate() {
            let is_assigned = options.columns.iter().any(|(name, _)| name == header);
            if !is_assigned && !data.is_empty() {
                table.add(header, at, &data, usual_sign, options)?;
            }
        }
    }
    Ok(table)
}

impl DailyTable {
    fn add(
        &mut self,
        header: &str,
        at: usize,
        rows: &[(i32, &ListRow)],
        usual_sign: Option<DecimalSign>,
        options: &ReadOptions,
    ) -> Result<(), FileError> {
        let is_daily = || {
            let mut dates: Vec<i32> = rows.iter().map(|row| row.0).collect();
            dates.sort_unstable();
            let steps = || dates.windows(2).map(|pair| pair[1] - pair[0]);
            steps().all(|step| step > 0)
                && steps().filter(|step| *step == 1).count() >= rows.len() / 2
        };
        let is_temperature = has(header, TEMPERATURE);
        let columns = match header {
            _ if is_temperature => &mut self.temperature,
            _ if has(header, HOLIDAY) => &mut self.holiday,
            _ if has(header, PRODUCTION) && !has(header, ELECTRICAL) => &mut self.production,
            _ if has(header, ENERGY) && !has(header, NOT_CONSUMPTION) && is_daily() => {
                &mut self.consumption
            }
            _ => return Ok(()),
        };
        let mut cells = Vec::from_iter(rows.iter().map(|(date, row)| (*date, *row, cell(row, at))));
        if !is_temperature && !has(header, HOLIDAY) {
            let is_merged = |row: &ListRow| row.mark(at).is_merged;
            if let Some((_, row, text)) = cells.iter().find(|(_, row, _)| is_merged(row)) {
                return Err(merged_quantity(header, text).at(row.line));
            }
        }
        cells.retain(|(.., text)| number::parse(text, None) != Err(NumberError::Missing));

        let untyped = cells.iter().filter(|(_, row, _)| !row.mark(at).is_typed);
        let untyped = Vec::from_iter(untyped.map(|(.., text)| *text));
        // No temperature is in the thousands.
        let (large, small) = untyped.split_at(if is_temperature { 0 } else { untyped.len() });
        let shown = || number::decimal_sign(large, small, usual_sign);
        let sign = options
            .decimals
            .map_or_else(shown, Ok)
            .map_err(decimal_question)?;
        let mut sums: BTreeMap<i32, (f64, f64)> = BTreeMap::new();
        for (date, row, cell) in cells {
            let millionths = match &cell.to_lowercase()[..] {
                "#num!" => continue,
                "true" | "yes" | "是" => Some(1_000_000),
                "false" | "no" | "否" => Some(0),
                text => number::parse(
                    text,
                    Some(if row.mark(at).is_typed {
                        DecimalSign::Point
                    } else {
                        sign
                    }),
                )
                .ok()
                .and_then(|number| number.shifted(6)),
            };
            let Some(millionths) = millionths else {
                let question = tr!(
                    "invalid number {0} in column {1}",
                    format!("{:?}", truncate_value(cell)),
                    format!("{:?}", truncate_value(header))
                );
                return Err(Reason::choice(question, tr!("a number or an empty cell")).at(row.line));
            };
            let sum = sums.entry(date).or_default();
            *sum = (sum.0 + millionths as f64 / 1e6, sum.1 + 1.0);
        }
        let usual = sums.values().map(|sum| sum.1).sum::<f64>() / sums.len() as f64;
        let is_fahrenheit = has(header, "f|fahrenheit");
        let is_mwh = has(header, "mwh");
        let values = sums.into_iter().filter_map(|(date, (sum, count))| {
            if !is_temperature {
                Some((
                    date,
                    if is_mwh {
                        sum * 1e3
                    } else if header.contains("万") {
                        sum * 1e4
                    } else {
                        sum
                    },
                ))
            } else if count < usual / 2.0 {
                None
            } else if is_fahrenheit {
                Some((date, (sum / count - 32.0) / 1.8))
            } else {
                Some((date, sum / count))
            }
        });
        columns.push(DailyColumn {
            header: header.to_owned(),
            values: values.collect(),
        });
        Ok(())
    }
}

/// Whether a header has one of the words. Chinese words match anywhere.
fn has(header: &str, list: &str) -> bool {
    let header = words::plain(header);
    list.split('|').any(|word| {
        if word.is_ascii() {
            header
                .split(|sign: char| !sign.is_ascii_alphabetic())
                .any(|own| own == word)
        } else {
            header.contains(word)
        }
    })
}
