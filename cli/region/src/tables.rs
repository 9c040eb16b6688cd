//! An export as tables of trades, orders, settlements, readings, bills and other records,
//! each row with the leaf that says it (docs/reference/export-tables.md).
//!
//! [`csv`] and [`parquet`] write any table. Amounts are scaled integers, never floating point.

mod billing;
mod certificates;
pub mod csv;
mod orders;
pub mod parquet;
mod postings;
mod prices;
mod reader;
mod readings;
mod settlements;
mod trades;

pub use reader::{Reader, Registrations};

use wattle_formats::export::IndexedEntry;
use wattle_market::units::{Money, Price, WattHours};

/// How the values of a column are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Form {
    /// A whole number.
    Integer,
    /// A whole number of so many decimals: 12500 with three is 12.500.
    Decimal(u8),
    /// The same with up to 38 digits instead of 18, for sums.
    Wide(u8),
    /// True or false.
    Flag,
    /// Words of ours: names of kinds, ids, times in the park's clock.
    Label,
    /// Words of people, which could be anything.
    Text,
    /// Milliseconds since 1970 in UTC.
    Utc,
}

/// A column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Column {
    /// Its name, with the unit last.
    pub name: &'static str,
    /// Its form.
    pub form: Form,
}

/// One value; the column says what it is. None where there is nothing to say.
pub type Cell = Option<Value>;

/// What a value can be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// Of the forms integer, decimal and UTC.
    Number(i64),
    /// Of the wide form, which also accepts [`Value::Number`].
    Wide(i128),
    /// Of the flag form.
    Flag(bool),
    /// Of the forms label and text.
    Words(String),
}

/// One row, a cell for each column.
pub type Row = Vec<Cell>;

/// A table.
pub struct Table {
    /// Its name, which is also that of its file.
    pub name: &'static str,
    /// Its columns. Those that are there never change; new ones come at the end.
    pub columns: &'static [Column],
    /// The rows that an entry makes.
    pub rows: fn(&Reader, &IndexedEntry) -> Vec<Row>,
}

/// All tables.
pub const TABLES: [Table; 10] = [
    trades::TABLE,
    orders::TABLE,
    settlements::TABLE,
    postings::TABLE,
    readings::TABLE,
    certificates::TABLE,
    prices::TABLE,
    billing::INTERVAL_ENERGY,
    billing::BILLS,
    billing::NOTES,
];

/// A column of up to 38 digits, `scale` of them after the decimal point.
pub const fn wide(name: &'static str, scale: u8) -> Column {
    let form = Form::Wide(scale);
    Column { name, form }
}

/// A Boolean column.
pub const fn flag(name: &'static str) -> Column {
    let form = Form::Flag;
    Column { name, form }
}

/// A column of whole numbers.
pub const fn integer(name: &'static str) -> Column {
    let form = Form::Integer;
    Column { name, form }
}

/// A column of identifiers.
pub const fn label(name: &'static str) -> Column {
    let form = Form::Label;
    Column { name, form }
}

/// A column of users' text.
pub const fn text(name: &'static str) -> Column {
    let form = Form::Text;
    Column { name, form }
}

/// A column of times.
pub const fn utc(name: &'static str) -> Column {
    let form = Form::Utc;
    Column { name, form }
}

/// Kilowatt-hours to the watt-hour.
pub const fn kwh(name: &'static str) -> Column {
    let form = Form::Decimal(3);
    Column { name, form }
}

/// Yuan per kilowatt-hour to the millionth.
pub const fn price(name: &'static str) -> Column {
    let form = Form::Decimal(6);
    Column { name, form }
}

/// Yuan to the thousand-millionth.
pub const fn cny(name: &'static str) -> Column {
    let form = Form::Decimal(9);
    Column { name, form }
}

/// A number of any type that the ledger has; none where it does not fit, which no rule allows.
pub fn number(value: impl TryInto<i64>) -> Cell {
    value.try_into().ok().map(Value::Number)
}

/// A cell of a label or text column.
pub fn words(value: impl Into<String>) -> Cell {
    Some(Value::Words(value.into()))
}

fn energy(value: WattHours) -> Cell {
    number(value.0)
}

fn unit_price(value: Price) -> Cell {
    number(value.0)
}

fn money(value: Money) -> Cell {
    number(value.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn columns_have_names_of_their_own_with_units_last() {
        for table in TABLES {
            let names: BTreeSet<&str> = table.columns.iter().map(|column| column.name).collect();
            assert_eq!(names.len(), table.columns.len(), "{}", table.name);
            for column in table.columns {
                let unit = match column.form {
                    Form::Decimal(3) => "_kwh",
                    Form::Decimal(6) => "_cny_per_kwh",
                    Form::Decimal(_) | Form::Wide(_) => "_cny",
                    Form::Utc => "_utc",
                    Form::Integer | Form::Flag | Form::Label | Form::Text => "",
                };
                assert!(
                    column.name.ends_with(unit),
                    "{}: {}",
                    table.name,
                    column.name
                );
            }
            assert_eq!(table.columns[0].name, "entry", "{}", table.name);
        }
    }
}
