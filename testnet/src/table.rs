//! The testnet's table style and precision, on top of `wattle-words`.

use wattle_market::units::WattHours;
pub use wattle_words::shown::decimal;
use wattle_words::table::Table;

/// A table with a rule under its header. A heading that starts with `>` is aligned right.
pub(crate) fn ruled_table(header: &[impl ToString]) -> Table {
    let mut table = Table::of(header.iter().map(ToString::to_string));
    table.rule();
    table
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
        let mut table = ruled_table(&["Tenant", ">kWh"]);
        table.row(vec!["mill".to_owned(), "12,345.6".to_owned()]);
        table.row(vec!["电信".to_owned(), "7.0".to_owned()]);
        table.rule();
        table.row(vec!["Park".to_owned(), "12,352.6".to_owned()]);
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
