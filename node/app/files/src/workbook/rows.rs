//! Assembles a sheet's cells into rows, within the limits on decoded size.

use std::collections::{BTreeMap, HashMap};

use calamine::Dimensions;

use crate::cell::{Cell, RowAbove};
use crate::error::{FileError, Reason};
use crate::limits::{COLUMNS_MAX, ROW_BYTES_MAX};
use crate::table::{ContinueResult, Visitor};

/// What each cell counts towards the decoded size in addition to its text, even if it is empty.
const CELL_BYTES: usize = 8;

pub(super) struct Assembler<'a, 'v> {
    visit: &'a mut Visitor<'v>,
    /// The last row of each merged range, by its first cell.
    merges: HashMap<(u32, u32), u32>,
    /// The merged cells that reach the current row, by column, each with its last row.
    open: BTreeMap<usize, (u32, Cell<'static>)>,
    above: RowAbove,
    row: u32,
    cells: Vec<Cell<'static>>,
    row_bytes: usize,
    budget_bytes: u64,
}

impl<'a, 'v> Assembler<'a, 'v> {
    pub(super) fn new(
        merges: &[Dimensions],
        budget_bytes: u64,
        visit: &'a mut Visitor<'v>,
    ) -> Self {
        let merges = merges
            .iter()
            .map(|range| (range.start, range.end.0))
            .collect();
        Self {
            visit,
            merges,
            open: BTreeMap::new(),
            above: RowAbove::default(),
            row: 0,
            cells: Vec::new(),
            row_bytes: 0,
            budget_bytes,
        }
    }

    pub(super) fn add(&mut self, (row, column): (u32, u32), cell: Cell<'static>) -> ContinueResult {
        if row != self.row && !self.flush()? {
            return Ok(false);
        }
        self.row = row;
        if cell.text.trim().is_empty() || column as usize >= COLUMNS_MAX {
            return self.spend(cell.text.len()).map(|()| true);
        }
        if self.cells.is_empty() {
            self.open.retain(|_, (last, _)| *last >= row);
            for (column, (_, merged)) in self.open.clone() {
                self.put(column, merged)?;
            }
        }
        if let Some(last) = self.merges.get(&(row, column)) {
            let mut merged = cell.clone();
            merged.mark.is_merged = true;
            self.open.insert(column as usize, (*last, merged));
        }
        self.put(column as usize, cell).map(|()| true)
    }

    /// Passes the current row to the visitor.
    pub(super) fn flush(&mut self) -> ContinueResult {
        let goes_on = self.cells.is_empty() || {
            self.above.resolve(&mut self.cells);
            (self.visit)(u64::from(self.row) + 1, &self.cells)?
        };
        self.cells.clear();
        self.row_bytes = 0;
        Ok(goes_on)
    }

    fn put(&mut self, column: usize, cell: Cell<'static>) -> Result<(), FileError> {
        let added = (column + 1).saturating_sub(self.cells.len());
        self.spend(added * CELL_BYTES + cell.text.len())?;
        self.cells.resize(self.cells.len() + added, Cell::text(""));
        self.cells[column] = cell;
        Ok(())
    }

    fn spend(&mut self, bytes: usize) -> Result<(), FileError> {
        self.row_bytes += bytes;
        if self.row_bytes > ROW_BYTES_MAX || bytes as u64 > self.budget_bytes {
            return Err(Reason::DecodesTooLarge.at(u64::from(self.row) + 1));
        }
        self.budget_bytes -= bytes as u64;
        Ok(())
    }
}
