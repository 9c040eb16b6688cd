//! Reads temperatures, production volumes and holidays from tables.

use std::path::PathBuf;

use tr::tr;
use wattle_efficiency::day::Daily;
use wattle_efficiency::inputs::{Inputs, Measure};
use wattle_files::limits::LIST_BYTES_MAX;
use wattle_files::{DailyColumn, DailyTable, ReadOptions};
use wattle_words::date::Date;

use crate::shared::files::meter_file;
use crate::shared::terminal::failure::{Exit, Failure};

/// Adds tables and measures to what is known, and validates all of it.
pub(super) fn read(
    mut inputs: Inputs,
    paths: &[PathBuf],
    measures: &[Measure],
    offset: i16,
) -> Result<Inputs, Failure> {
    for path in paths {
        let table = wattle_files::daily(
            &meter_file::bytes(path, LIST_BYTES_MAX)?,
            &ReadOptions::default(),
            offset,
        );
        let more = of(&table.map_err(meter_file::failure)?);
        if more == Inputs::default() {
            return Err(Failure::usage(
                tr!(
                    "{} has no dated temperature, production or holiday values",
                    path.display()
                ),
                tr!(
                    "use the headers date, temperature, production and holiday, with \
                     dates such as 2026-07-01"
                ),
            ));
        }
        inputs.temperature.extend(more.temperature);
        inputs.production.extend(more.production);
        inputs.holidays.extend(more.holidays);
    }
    inputs.measures = measures.to_vec();
    Inputs::default().with(inputs).map_err(invalid)
}

/// A message of the analysis about its inputs, which includes the remedy.
pub(super) fn invalid(text: String) -> Failure {
    Failure::of(Exit::Usage, &std::io::Error::other(text), "")
}

/// The first column of each kind.
pub(super) fn of(table: &DailyTable) -> Inputs {
    let first = |columns: &[DailyColumn]| columns.first().map(values).unwrap_or_default();
    Inputs {
        temperature: first(&table.temperature),
        production: first(&table.production),
        holidays: first(&table.holiday)
            .into_iter()
            .map(|(date, flag)| (date, flag > 0.0))
            .collect(),
        ..Inputs::default()
    }
}

/// A column's values. Tells the user that it is used.
pub(super) fn values(column: &DailyColumn) -> Daily {
    meter_file::show(&[tr!(
        "using column {0}: {1} days",
        format!("{:?}", column.header),
        column.values.len()
    )]);
    column
        .values
        .iter()
        .map(|(day, value)| (Date::from_number(*day), *value))
        .collect()
}
