//! Finds the columns that hold meter readings.

use tr::tr;

use super::{Layout, ValueColumn};
use crate::error::Reason;
use crate::frame::TimeLocation;
use crate::frame::{Frame, ROLES, Row};
use crate::limits::METERS_MAX;
use crate::number;
use crate::options::{ReadOptions, ValueKind};
use crate::raw::{Part, Quantity};
use crate::words::{self, BANDS, Measure, Role};

impl Layout {
    pub(super) fn find_values(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        let frame = &self.frame;
        // An account or asset number alone does not rule out one column per meter.
        let meter = self
            .meter
            .filter(|at| frame.roles[*at] == Some(Role::Meter) || frame.headers[*at] == "户号");
        let has_names = self
            .participant
            .or(self.building)
            .or(meter)
            .or(self.kind)
            .is_some();
        let has_times = frame.minutes.iter().any(Option::is_some);
        let mut named = Vec::new();
        for (column, role) in frame.roles.iter().enumerate() {
            let is_time = frame.minutes[column].is_some() && frame.assigned[column].is_none();
            let is_value = matches!(role, None | Some(Role::Energy | Role::Register))
                || is_time && *role != Some(Role::Other);
            if !is_value || frame.time_location.uses(column) || self.kind == Some(column) {
                continue;
            }
            let (mut value, has_name) = parse_column_header(frame, column, has_names);
            if is_time {
                value.add_general_words(frame, options);
            }
            let has_unit = value.measure.unit.is_some();
            if let Some(word) = &frame.assigned[column] {
                let assigned = assignment(word)?;
                value.measure = assigned.or(Measure {
                    is_previous: false,
                    is_ambiguous: false,
                    ..value.measure
                });
                value.assigned = Some(assigned);
                self.values.push(value);
            } else if is_time {
                self.values.push(value);
            } else if has_times && (!has_name || is_summary(&frame.headers[column])) {
                self.ignored.push((column, "summary of the row"));
            } else if !has_unit
                && role.is_none()
                && (frame.counts_rows(column) || is_code(frame, column))
            {
                self.ignored.push((column, "row or reference number"));
            } else if has_times
                || frame.stacked(column).is_empty()
                || !has_unit && role.is_none() && !frame.has_numbers(column)
            {
                self.unknown.push(column);
            } else if has_name && (!has_names || value.measure.kind.is_none()) {
                named.push(value);
            } else {
                self.values.push(value);
            }
        }
        if !has_names && named.len() > 1 {
            self.check_rows_are_times()?;
        }
        self.add_named(named, has_names);
        if self.values.len() > METERS_MAX {
            return Err(Reason::TooManyMeters);
        }
        self.check_sheet_has_register()?;
        self.inherit_unit();
        self.check_subjects(options)?;
        self.settle_quantities(options);
        self.choose(options)
    }

    /// Whether the rows are meters that were read together, rather than the days of one meter.
    pub(crate) fn is_sheet(&self) -> bool {
        let rows = self.frame.sample();
        match self.frame.time_location {
            TimeLocation::Day(at) => {
                rows.len() == 1 || rows.windows(2).any(|it| it[0].cell(at) == it[1].cell(at))
            }
            when => matches!(when, TimeLocation::Fixed(_)),
        }
    }

    /// A sheet with one date and a name in each row lists its meters in rows, and not in columns.
    fn check_rows_are_times(&self) -> Result<(), Reason> {
        let frame = &self.frame;
        let rows = self.frame.sample();
        let is_name = |at: &&usize| {
            !rows[0].cell(**at).is_empty() && !rows[0].has_date(**at) && !frame.has_numbers(**at)
        };
        let options = Vec::from_iter(
            self.unknown
                .iter()
                .filter(is_name)
                .map(|at| frame.option(*at, "meter")),
        );
        if self.is_sheet() && !options.is_empty() {
            Err(Reason::question(
                tr!("no column was recognized as the meter number"),
                options,
            ))
        } else {
            Ok(())
        }
    }

    /// Decides whether headers that are not known terms are the names of meters.
    fn add_named(&mut self, named: Vec<ValueColumn>, has_names: bool) {
        let is_only = self.values.is_empty() && named.len() == 1;
        let has_units = self
            .values
            .iter()
            .chain(&named)
            .any(|value| value.measure.unit.is_some());
        let has_terms = self
            .values
            .iter()
            .any(|value| value.assigned.is_none() && !value.measure.is_total);
        for value in named {
            let Measure {
                unit,
                kind,
                quantity,
                is_total,
                ..
            } = value.measure;
            let is_measured = unit.is_some() || kind.is_some() || quantity.is_some() || is_total;
            if is_only || !has_names && (is_measured || !has_units && !has_terms) {
                self.values.push(value)
            } else {
                self.unknown.push(value.column)
            }
        }
        self.values.sort_by_key(|value| value.column);
    }

    /// Beside unexplained numbers, a sheet's consumption must not be taken for its register.
    fn check_sheet_has_register(&self) -> Result<(), Reason> {
        let frame = &self.frame;
        let open = Vec::from_iter(self.unknown.iter().filter(|at| frame.has_numbers(**at)));
        let is_usage = |column: &ValueColumn| {
            column.assigned.is_none()
                && column.minute.is_none()
                && column.measure.quantity.is_none()
                && column.measure.kind.is_some()
        };
        if self.is_sheet() && open.len() > 1 && self.values.iter().all(is_usage) {
            let registers = open.iter().take(6).map(|at| frame.option(**at, "register"));
            let options = Vec::from_iter(registers.chain([frame.option(*open[0], "ignore")]));
            return Err(Reason::question(
                tr!("no column was recognized as the current reading"),
                options,
            ));
        }
        Ok(())
    }

    /// A title such as "Load curves in kWh", or the other energy columns, give a missing unit.
    fn inherit_unit(&mut self) {
        let frame = &self.frame;
        let titles = frame.titles().iter().flat_map(|row| &row.cells);
        let titles =
            titles.filter(|cell| !words::is_other_quantity(cell) && !cell.contains("容量"));
        let titles =
            titles.filter_map(|cell| Some((words::split_unit(cell).1?, words::unit_shift(cell))));
        let columns = self
            .values
            .iter()
            .filter_map(|value| Some((value.measure.unit?, value.measure.shift)));
        let mut units: Vec<_> = titles
            .chain(columns.filter(|(unit, _)| !unit.is_power()))
            .collect();
        units.dedup();
        let ([(unit, shift)], None) = (&units[..], self.with(Role::Unit).next()) else {
            return;
        };
        for ValueColumn { measure, .. } in &mut self.values {
            let fits = measure
                .quantity
                .is_none_or(|own| (own == Quantity::Power) == unit.is_power());
            if measure.unit.is_none() && fits {
                (measure.unit, measure.shift) = (Some(*unit), *shift);
            }
        }
    }
}

/// Parses the role of a value column, such as `pv,register,kWh`.
fn assignment(role: &str) -> Result<Measure, Reason> {
    let mut measure = Measure {
        part: Some(Part::Whole),
        ..Measure::default()
    };
    for word in role.split(',').map(str::trim) {
        let mut options = ReadOptions::default();
        let stated = options
            .add(word)
            .map(|()| Measure::measure_from_options(&options));
        match (word, BANDS.iter().position(|band| *band == word), stated) {
            ("value", ..) => {}
            ("previous", ..) => {
                (measure.part, measure.quantity) = (Some(Part::Previous), Some(Quantity::Register))
            }
            ("demand", ..) => measure.part = Some(Part::Demand),
            (_, Some(band), _) => measure.part = Some(Part::Band(band)),
            (.., Ok(stated)) if stated != Measure::default() => measure = stated.or(measure),
            _ => {
                let roles = ROLES.map(|(name, _)| name).join(", ");
                let bands = BANDS.join(", ");
                let words = tr!(
                    "{roles}, value, load, pv, charge, discharge, import, export, energy, \
                     register, daily, previous, demand, {bands} or a unit",
                    roles,
                    bands
                );
                return Err(Reason::choice(
                    tr!("unknown column role {0}", format!("{word:?}")),
                    words,
                ));
            }
        }
    }
    Ok(measure)
}

impl Measure {
    /// What the options say about the values.
    pub(crate) fn measure_from_options(options: &ReadOptions) -> Measure {
        let quantity = match options.values {
            _ if options.daily => Some(Quantity::Daily),
            Some(ValueKind::Register) => Some(Quantity::Register),
            Some(ValueKind::Energy) => Some(Quantity::Energy),
            None => None,
        };
        Measure {
            kind: options.kind,
            unit: options.unit,
            quantity,
            ..Measure::default()
        }
    }
}

fn is_summary(header: &str) -> bool {
    let header = header.to_lowercase();
    let parts = [
        "合计",
        "最大",
        "最小",
        "最高",
        "最低",
        "平均",
        "负荷率",
        "峰谷差",
        "点数",
        "max",
        "min",
    ];
    words::is_total(&header) || parts.iter().any(|part| header.contains(part))
}

/// Whether a column holds contract or device numbers: no energy value is written like them.
fn is_code(frame: &Frame, column: usize) -> bool {
    let first = frame.sample()[0].cell(column);
    (first.len() >= 9 || first.len() > 1 && first.starts_with('0'))
        && first.bytes().all(|byte| byte.is_ascii_digit())
        && frame.sample().iter().all(|row| row.cell(column) == first)
}

/// What a column's header rows say, and whether they contain more than known terms. `has_names`:
/// other columns name the meter.
fn parse_column_header(frame: &Frame, column: usize, has_names: bool) -> (ValueColumn, bool) {
    let mut value = ValueColumn {
        column,
        minute: frame.minutes[column],
        ..ValueColumn::default()
    };
    let mut names = Vec::new();
    let mut has_name = false;
    for (row, cell) in frame.stacked(column) {
        let is_time = value.minute.is_some() && cell.contains(|sign: char| sign.is_ascii_digit());
        // A row of column sums names nothing.
        let is_sum =
            cell.contains(['.', ',']) && row.is_number(column) || words::is_total(row.cell(0));
        if is_sum && !is_time && row.line != frame.head().line {
            continue;
        }
        let (measure, name) = if is_time {
            Measure::of(&cell.replace(
                |sign: char| sign.is_ascii_digit() || "年月日".contains(sign),
                "",
            ))
        } else {
            Measure::of(cell)
        };
        if has_names && row.line < frame.head().line && !name.is_empty() {
            continue;
        }
        value.measure = measure.or(value.measure);
        value.stated = value.stated.max(words::stated_quantity(cell));
        has_name |= !name.is_empty();
        if name.is_empty() || has_names || is_time {
            continue;
        }
        match words::role(row.cell(0)).filter(|_| row.line != frame.head().line) {
            Some(Role::Participant) => value.participant = Some(name),
            Some(Role::Building) => value.building = Some(name),
            _ => names.extend(split_names(&name)),
        }
    }
    let in_cell = |row: &Row| number::split_unit(row.cell(column)).map(|(_, unit)| unit);
    value.measure.unit = value
        .measure
        .unit
        .or_else(|| frame.sample().iter().find_map(in_cell));
    let mut names = names
        .into_iter()
        .filter(|name| !words::own_name(name).is_empty());
    value.participant = value.participant.or_else(|| names.next());
    value.building = value.building.or_else(|| names.next());
    (value, has_name)
}

/// The participant and the building in one name: `bakery / Hall 2` or `bakery|Hall 2`.
fn split_names(name: &str) -> Vec<String> {
    for sign in [" / ", "|", " - ", "/", ":", "·"] {
        let parts: Vec<&str> = name.split(sign).map(str::trim).collect();
        if let [first, second] = parts[..]
            && !first.is_empty()
            && !second.is_empty()
            // "Halle 3/4" is one name.
            && !second.starts_with(|sign: char| sign.is_ascii_digit())
        {
            return vec![first.to_owned(), second.to_owned()];
        }
    }
    vec![name.to_owned()]
}
