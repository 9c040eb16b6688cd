//! Joins the rows of a meter that has one for each time-of-use band.

use super::header::MeterRow;
use super::proposals::only_band;
use super::{SheetColumn, SheetRole, SheetRow};
use crate::words;

/// Which of a meter's registers a row has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Band {
    Total,
    Single(u8),
}

impl Band {
    pub(super) fn of(cell: &str) -> Option<Band> {
        let is_total = cell == "总" || words::is_only_total(cell);
        let single = only_band(cell).map(Band::Single);
        single.or(is_total.then_some(Band::Total))
    }
}

/// The column that names each row's band, if the sheet has one.
pub(super) fn column(columns: &[SheetColumn], rows: &[MeterRow<'_>]) -> Option<usize> {
    let has_bands = |at: &usize| {
        let mut bands = rows.iter().filter_map(|it| only_band(it.row.cell(*at)));
        let first = bands.next();
        columns[*at].role == Some(SheetRole::Ignore) && bands.any(|it| Some(it) != first)
    };
    (0..columns.len()).find(has_bands)
}

/// Gives each meter one row.
pub(super) fn join(rows: Vec<(Option<Band>, SheetRow)>) -> Vec<SheetRow> {
    let mut meters: Vec<Vec<(Option<Band>, SheetRow)>> = Vec::new();
    for (band, row) in rows {
        let continues = |earlier: &&mut Vec<(Option<Band>, SheetRow)>| {
            let mut bands = earlier.iter().map(|(band, _)| *band);
            let is_new = band.is_some() && bands.all(|other| other.is_some() && other != band);
            is_new && earlier[0].1.has_names_of(&row)
        };
        match meters.last_mut().filter(continues) {
            Some(earlier) => earlier.push((band, row)),
            None => meters.push(vec![(band, row)]),
        }
    }
    meters.into_iter().filter_map(one_row).collect()
}

fn one_row(mut rows: Vec<(Option<Band>, SheetRow)>) -> Option<SheetRow> {
    if rows.len() == 1 {
        return rows.pop().map(|(_, row)| row);
    }

    let mut joined = rows.first()?.1.clone();
    joined.values.retain(|(role, _)| role.is_text());
    joined.numbers.clear();
    let mut total = None;
    for (band, mut row) in rows {
        joined.is_hidden &= row.is_hidden;
        joined.add_cells(&row);
        match band {
            Some(Band::Single(band)) => {
                let price = row
                    .get(SheetRole::Price)
                    .map(|price| (band, price.to_owned()));
                joined.band_prices.extend(price);
                row.name_registers(band);
                joined.add_values(row);
            }
            _ => total = Some(row),
        }
    }

    // Prices that differ by band are those of the park's tariff.
    for role in [SheetRole::Price, SheetRole::FixedPrice] {
        if joined
            .all(role)
            .any(|price| Some(price) != joined.get(role))
        {
            joined.values.retain(|(own, _)| *own != role);
        }
    }

    // What the total's row states replaces the sum of the bands.
    if let Some(total) = total {
        joined.values.retain(|(role, _)| total.get(*role).is_none());
        joined.values.extend(total.values);
        joined.numbers.extend(total.numbers);
    }
    Some(joined)
}

impl SheetRow {
    /// Whether `next` has the same tenant, room and meter number, or leaves them blank.
    fn has_names_of(&self, next: &SheetRow) -> bool {
        let is_same =
            |role: &SheetRole| next.get(*role).is_none_or(|it| self.get(*role) == Some(it));
        [SheetRole::Name, SheetRole::Room, SheetRole::Meter]
            .iter()
            .all(is_same)
    }

    pub(super) fn add_values(&mut self, next: SheetRow) {
        for (role, value) in next.values {
            let own = self.values.iter().position(|it| it.0 == role);
            match (role, own) {
                (SheetRole::Price | SheetRole::FixedPrice, _) => self.values.push((role, value)),
                (SheetRole::Energy, Some(at)) => {
                    self.values[at].1 = energy_sum(&self.values[at].1, &value);
                }
                _ if own.is_none() || role.is_summed() => self.values.push((role, value)),
                _ => {}
            }
        }

        for (column, number) in next.numbers {
            let sum = self.numbers.entry(column).or_default();
            *sum = sum.saturating_add(number);
        }
    }

    pub(super) fn add_cells(&mut self, next: &SheetRow) {
        for (own, cell) in self.cells.iter_mut().zip(&next.cells) {
            if !cell.is_empty() && own != cell {
                *own = format!("{own} / {cell}");
            }
        }
    }

    fn name_registers(&mut self, band: u8) {
        for (role, _) in &mut self.values {
            *role = match *role {
                SheetRole::Previous => SheetRole::PreviousBand(band),
                SheetRole::Register => SheetRole::CurrentBand(band),
                other => other,
            };
        }
    }
}

/// A cell that is no energy stays in the result, which is then refused.
fn energy_sum(first: &str, second: &str) -> String {
    let watt_hours = |text: &str| text.strip_suffix("Wh")?.parse::<i64>().ok();
    match watt_hours(first).zip(watt_hours(second)) {
        Some((first, second)) => format!("{}Wh", first.saturating_add(second)),
        None => format!("{first} / {second}"),
    }
}
