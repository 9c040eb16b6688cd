//! The columns whose headers only propose whether they hold energy or registers.

use std::collections::BTreeSet;

use wattle_formats::registration::MeterKind;

use super::{Layout, ValueColumn};
use crate::clock::DAY;
use crate::frame::{Frame, Row, TimeLocation};
use crate::options::{ReadOptions, TotalPeriod, ValueKind};
use crate::raw::Quantity;
use crate::words::{self, Measure};

impl Layout {
    /// Gives those columns the quantity that the user chose. That precedes the choice among the
    /// columns, in which a register makes energy a mere check.
    pub(super) fn settle_quantities(&mut self, options: &ReadOptions) {
        let is_periodic = self.frame.time_location.is_periodic();
        if !is_periodic || self.values.iter().any(|it| it.measure.is_previous) {
            return;
        }

        let is_usage = |column: &ValueColumn| {
            column.holds(Quantity::Energy)
                && column.participant.is_none()
                && column.measure.kind.is_none_or(|it| it == MeterKind::Load)
        };
        let is_energy = match options.values {
            Some(values) => values == ValueKind::Energy,
            None => options.total_period.is_some() && self.has_single_values(),
        };
        let are_bills = options.column_period == Some(TotalPeriod::Month)
            && options.takes_bills_as_energy()
            && !self.values.iter().any(is_usage);
        let becomes_energy = |column: &ValueColumn| {
            let is_bill = are_bills && words::is_bill_total(&self.frame.headers[column.column]);
            column.is_open(Quantity::Register) && (is_energy || is_bill)
        };

        if let Some(total) = self.values.iter().find(|it| becomes_energy(it)).cloned() {
            let converted = Vec::from_iter(self.values.iter().map(becomes_energy));
            let all = std::mem::take(&mut self.values);
            for (mut value, is_converted) in all.into_iter().zip(converted) {
                if is_converted {
                    value.measure.quantity = None;
                } else if is_usage(&value) && total.participant.is_none() {
                    let reason = "the same meter is read from another column";
                    self.ignored.push((value.column, reason));
                    continue;
                }
                self.values.push(value);
            }
        } else if options.values == Some(ValueKind::Register) {
            self.take_open_columns_as_registers();
        }
    }

    /// Beside a column such as 用电量, the answer `register` concerns only the others.
    fn take_open_columns_as_registers(&mut self) {
        let all = || self.values.iter();
        if all().any(|it| it.holds(Quantity::Register))
            || !all().any(|it| it.holds(Quantity::Energy) && it.stated.is_some())
        {
            return;
        }
        let values = self.values.iter_mut();
        for value in values.filter(|it| it.is_open(Quantity::Energy)) {
            value.measure.quantity = Some(Quantity::Register);
        }
    }

    /// Whether each meter has only one date.
    fn has_single_values(&self) -> bool {
        let TimeLocation::Day(date) = self.frame.time_location else {
            return true;
        };
        let keys = self.keys();
        let rows = self.frame.sample().iter();
        let cells = |row: &Row| Vec::from_iter(keys.iter().map(|at| row.cell(*at).to_owned()));
        let dated = BTreeSet::from_iter(rows.map(|row| (cells(row), row.cell(date))));
        dated.len() == BTreeSet::from_iter(dated.iter().map(|it| &it.0)).len()
    }
}

impl ValueColumn {
    /// Whether it is a meter's total of that quantity, by its header alone.
    fn holds(&self, quantity: Quantity) -> bool {
        self.measure.part.is_none()
            && self.minute.is_none()
            && self.assigned.is_none()
            && self.measure.resolved() == quantity
    }

    fn is_open(&self, quantity: Quantity) -> bool {
        self.holds(quantity) && self.stated.is_none()
    }

    /// A column that is headed by a date takes its meaning from the title, and from what its header
    /// said besides a month.
    pub(super) fn add_general_words(&mut self, frame: &Frame, options: &ReadOptions) {
        let (mut measure, name) = Measure::of(&options.column_words);
        // A series of consumption keeps the title by which profiles know it.
        measure.kind = measure.kind.filter(|it| *it != MeterKind::Load);
        if name.is_empty() && measure.part.is_none() {
            self.measure = self.measure.or(measure);
        }

        if self.minute.is_some_and(|it| it > DAY) {
            let titles = frame.titles().iter().flat_map(|it| &it.cells);
            let mut texts = [&options.column_words].into_iter().chain(titles);
            self.stated = self
                .stated
                .or_else(|| texts.find_map(|it| words::stated_quantity(it)));
        }
    }
}
