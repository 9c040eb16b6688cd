//! Joins the rows of a meter that has one for each time-of-use band.

use super::header::MeterRow;
use super::proposals::only_band;
use super::{SheetColumn, SheetRole, SheetRow};

/// The column that names each row's band, if the sheet has one.
pub(super) fn column(columns: &[SheetColumn], rows: &[MeterRow<'_>]) -> Option<usize> {
    let has_bands = |at: &usize| {
        let mut bands = rows.iter().filter_map(|it| only_band(it.row.cell(*at)));
        let first = bands.next();
        columns[*at].role == Some(SheetRole::Ignore) && bands.any(|it| Some(it) != first)
    };
    (0..columns.len()).find(has_bands)
}

impl SheetRow {
    /// Whether a row that follows this one has another band of the same meter.
    pub(super) fn is_continued_by(&self, next: &SheetRow, [first, band]: [u8; 2]) -> bool {
        let is_same =
            |role: &SheetRole| next.get(*role).is_none_or(|it| self.get(*role) == Some(it));
        let is_new = band != first && self.get(SheetRole::CurrentBand(band)).is_none();
        let names = [SheetRole::Name, SheetRole::Room, SheetRole::Meter];
        is_new && names.iter().all(is_same)
    }

    /// Adds such a row. Prices that differ by band are those of the park's tariff.
    pub(super) fn add_band(&mut self, mut next: SheetRow, [first, band]: [u8; 2]) {
        self.name_registers(first);
        next.name_registers(band);

        for (role, value) in next.values {
            let own = self.values.iter().position(|it| it.0 == role);
            match (role, own) {
                (SheetRole::Price | SheetRole::FixedPrice, Some(at))
                    if self.values[at].1 != value =>
                {
                    self.values.remove(at);
                }
                (SheetRole::Price | SheetRole::FixedPrice, _) => {}
                (SheetRole::Energy, Some(at)) => {
                    self.values[at].1 = energy_sum(&self.values[at].1, &value);
                }
                _ if own.is_none() || role.is_summed() => self.values.push((role, value)),
                _ => {}
            }
        }

        for (own, cell) in self.cells.iter_mut().zip(next.cells) {
            if !cell.is_empty() && *own != cell {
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
