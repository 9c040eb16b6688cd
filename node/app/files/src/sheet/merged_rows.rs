//! Joins the rows of a meter whose readings are merged across several rooms.

use super::rows::RowReader;
use super::{SheetRole, SheetRow};
use crate::cell;
use crate::error::FileError;
use crate::frame::Row;
use crate::words;

impl RowReader<'_> {
    /// Adds a row to the one above if both describe one meter, and returns whether it did.
    ///
    /// # Errors
    /// If a merged reading, fee or capacity has no single payer or price.
    pub(super) fn join_merged(
        &self,
        source: &Row,
        row: &SheetRow,
        above: &mut SheetRow,
    ) -> Result<bool, FileError> {
        use SheetRole::{Energy, Fee, FixedPrice, Name, Price, Ratio, ServiceCharge};
        let merged = self.columns.iter().enumerate().filter_map(|(at, column)| {
            let role = column
                .role
                .filter(|role| role.unit().is_some() || *role == Fee)?;
            let is_filled = !cell::is_blank(source.cell(at));
            (is_filled && self.cells.mark(row.line, at).is_merged).then_some((at, role))
        });
        let merged = Vec::from_iter(merged);
        let is_billed = !row.is_unrelated && !words::names_subtotal(row.name());
        let Some(&(first, _)) = merged.first().filter(|_| is_billed) else {
            return Ok(false);
        };

        let has_register = row.values.iter().any(|(role, _)| role.is_register());
        let is_same_meter = merged
            .iter()
            .any(|(_, role)| role.is_register() || *role == Energy && !has_register);
        let differs = |role: SheetRole| row.get(role).is_some() && row.get(role) != above.get(role);
        let is_other_tenant = if self.columns.iter().any(|column| column.role == Some(Name)) {
            differs(Name) && above.get(Name).is_some()
        } else {
            row.name() != above.name()
        };
        let has_other_terms = [Price, FixedPrice, ServiceCharge, Ratio]
            .into_iter()
            .any(differs);
        if is_other_tenant || is_same_meter && (has_register || has_other_terms) {
            let header = &self.columns[first].header;
            return Err(cell::merged_quantity(header, source.cell(first)).at(row.line));
        }

        if is_same_meter {
            above.is_hidden &= row.is_hidden;
            above.add_cells(row);
            above.add_values(row.clone());
        }
        Ok(is_same_meter)
    }
}
