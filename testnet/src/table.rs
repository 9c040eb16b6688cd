//! The testnet's table style and precision, on top of `wattle-words`.

use std::fmt;

use wattle_market::units::WattHours;
pub use wattle_words::shown::decimal;

/// A column's alignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Align {
    /// Words.
    Left,
    /// Numbers.
    Right,
}

/// A table that knows its columns; it is laid out when it is shown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table(wattle_words::table::Table);

impl Table {
    /// A table without rows.
    #[must_use]
    pub fn new(columns: &[(&str, Align)]) -> Self {
        let head = |(name, align): &(&str, Align)| match align {
            Align::Left => (*name).to_owned(),
            Align::Right => format!(">{name}"),
        };
        let mut table = Self(wattle_words::table::Table::of(columns.iter().map(head)));
        table.rule();
        table
    }

    /// Adds a row.
    ///
    /// # Panics
    /// If it has not one cell for each column.
    pub fn row(&mut self, cells: Vec<String>) {
        self.0.row(cells);
    }

    /// Adds a line across, such as above a total.
    pub(crate) fn rule(&mut self) {
        self.0.rule();
    }
}

impl fmt::Display for Table {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Kilowatt-hours with one decimal and thousands separators: `12,345.6`.
#[must_use]
pub fn kilowatt_hours(energy: WattHours) -> String {
    decimal(i128::from(energy.0), 1_000, 1)
}

/// A share of a whole in per cent with one decimal, `31.4%`; `-` if there is no whole.
#[must_use]
pub(crate) fn per_cent(part: i64, whole: i64) -> String {
    if whole == 0 {
        return "-".to_owned();
    }
    let sign = i128::from(whole.signum());
    decimal(
        i128::from(part) * 100 * sign,
        i128::from(whole.unsigned_abs()),
        1,
    ) + "%"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_rounded_halves_away_from_zero_and_grouped() {
        assert_eq!(kilowatt_hours(WattHours(12_345_649)), "12,345.6");
        assert_eq!(kilowatt_hours(WattHours(12_345_650)), "12,345.7");
        assert_eq!(kilowatt_hours(WattHours(-50)), "-0.1");
        assert_eq!(kilowatt_hours(WattHours(-49)), "0.0");
    }

    #[test]
    fn percentage_keeps_the_sign_of_the_quotient() {
        assert_eq!(per_cent(1, 3), "33.3%");
        assert_eq!(per_cent(-1, 3), "-33.3%");
        assert_eq!(per_cent(1, -3), "-33.3%");
        assert_eq!(per_cent(1, 0), "-");
    }

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let mut table = Table::new(&[("Tenant", Align::Left), ("kWh", Align::Right)]);
        table.row(vec!["mill".into(), "12,345.6".into()]);
        table.row(vec!["电信".into(), "7.0".into()]);
        table.rule();
        table.row(vec!["Park".into(), "12,352.6".into()]);
        let expect = "\
Tenant       kWh
----------------
mill    12,345.6
电信         7.0
----------------
Park    12,352.6
";
        assert_eq!(table.to_string(), expect);
    }
}
