//! Determines the meter, quantity and unit of a row's values.

use tr::tr;
use unicode_normalization::UnicodeNormalization;
use wattle_formats::limits::NAME_BYTES_MAX;
use wattle_formats::registration::{MeterKind, Ratio, is_name};

use super::{Group, Intake, Meter, text};
use crate::answer::Answer;
use crate::cell::{Cell, UNCALCULATED};
use crate::error::{Reason, truncate_value};
use crate::flag::Flag;
use crate::layout::ValueColumn;
use crate::limits::METERS_MAX;
use crate::multiplier::{self, ratio_text};
use crate::options::{Side, Unit};
use crate::raw::{Part, Quantity};
use crate::row_subject::{self, RowSubject};
use crate::series::Series;
use crate::words::{self, Measure, Role, Subject};

impl Intake<'_> {
    /// The meter that a row names.
    pub(super) fn group(&mut self, cells: &[Cell<'_>]) -> Result<usize, Reason> {
        let layout = self.layout;
        let own = || self.keys.iter().map(|column| text(cells, *column));
        let is_same = |group: Option<&Group>| group.is_some_and(|group| own().eq(&group.cells));
        if is_same(self.groups.get(self.last)) {
            return Ok(self.last);
        }
        let next = self.groups.get(self.last).map_or(0, |group| group.next);
        if is_same(self.groups.get(next)) {
            self.last = next;
            return Ok(next);
        }
        self.key.clear();
        for cell in own() {
            self.key.push_str(cell);
            self.key.push('\u{1f}');
        }
        let place = match self.places.get(&self.key) {
            Some(place) => *place,
            None => {
                let place = self.groups.len();
                if own().any(|cell| cell == UNCALCULATED) {
                    return Err(Reason::Uncalculated);
                }
                // Rows without values make no series, but their groups take memory too.
                if place * (layout.values.len() + self.key.len()) > METERS_MAX * 1_000 {
                    return Err(Reason::TooManyMeters);
                }
                self.places.insert(self.key.clone(), place);
                let mut group = Group {
                    cells: own().map(str::to_owned).collect(),
                    skipped: None,
                    described: None,
                    meters: vec![None; layout.values.len()],
                    next: 0,
                };
                self.describe(&mut group, cells)?;
                self.groups.push(group);
                place
            }
        };
        if let Some(last) = self.groups.get_mut(self.last) {
            last.next = place;
        }
        self.last = place;
        Ok(place)
    }

    /// Decides whether a new group's rows are readings, and what their cells say that they measure.
    fn describe(&mut self, group: &mut Group, cells: &[Cell<'_>]) -> Result<(), Reason> {
        let layout = self.layout;
        let options = self.options;
        let described = layout.descriptions.iter();
        let described = Vec::from_iter(described.map(|(at, it)| (*it, text(cells, *at))));
        let subject = RowSubject::of(&described, options);
        group.skipped = self.skipped(cells, subject);

        let kinds = || layout.values.iter().map(|it| it.measure.kind);
        let is_open = group.skipped.is_none()
            && layout.kind.is_none()
            && options.kind.is_none()
            && kinds().all(|named| named.is_none_or(|it| it == MeterKind::Load));
        // A registered meter has a kind. Under a header without one, the meter's own name gives it.
        let is_named = |at| words::kind(text(cells, at)).is_some();
        let has_kind = options.has_registry
            || kinds().all(|it| it.is_none()) && layout.meter.is_some_and(is_named);

        let mut warning = None;
        match subject {
            Some(RowSubject::Kind(kind, cell))
                if is_open || options.stated_kind(cell).is_some() =>
            {
                group.described = Some((kind, cell.to_owned()));
            }
            Some(RowSubject::NamedPlant(cell)) if is_open => {
                // A study asks who owns such a tenant's plant, and offers there that it is a load.
                let is_tenant = layout.participant.is_some_and(|at| text(cells, at) == cell);
                let is_asked_later = options.assumes_months && is_tenant;
                if !has_kind && !is_asked_later {
                    let answers = row_subject::plant_answers(cell);
                    let question = row_subject::question(cell);
                    warning = Some(options.ask_or_assume(question, &answers, &answers[1])?);
                }
                group.described = Some((MeterKind::Generation, cell.to_owned()));
            }
            Some(RowSubject::Unclear(naming, cell)) if is_open && !has_kind => {
                warning = Some(row_subject::ask(naming, cell, options)?);
            }
            _ => {}
        }

        let warning = warning.map(Flag::assumption);
        let warning = warning.filter(|it| !self.raw.flags.contains(it));
        self.raw.flags.extend(warning);
        Ok(())
    }

    /// Why the rows of a group are not readings, if they are not.
    fn skipped(&self, cells: &[Cell<'_>], subject: Option<RowSubject<'_>>) -> Option<&'static str> {
        let layout = self.layout;
        if layout.plain.is_some() {
            return None;
        }
        let names = [layout.participant, layout.building, layout.meter]
            .into_iter()
            .flatten();
        let mut names = names.filter(|at| layout.frame.assigned[*at].is_none());
        let mut types = layout
            .with(Role::Kind)
            .chain(layout.kind)
            .chain(layout.labels.clone());
        let is_other_unit = |at| words::is_other_quantity(&format!("({})", text(cells, at)));
        if names.any(|at| words::is_only_total(text(cells, at))) {
            Some("total, header or note")
        } else if let Some(RowSubject::LeftOut(reason)) = subject {
            Some(reason)
        } else if types.any(|at| words::is_other_quantity(text(cells, at)))
            || layout.with(Role::Unit).any(is_other_unit)
        {
            Some("not active energy or power")
        } else {
            None
        }
    }

    /// The destination of a value column for the rows of one group.
    pub(super) fn meter(
        &mut self,
        value: &ValueColumn,
        group: usize,
        cells: &[Cell<'_>],
    ) -> Result<Meter, Reason> {
        let layout = self.layout;
        if layout.plain.is_some() {
            let filter = |at: &usize| {
                Answer::Only(layout.frame.name(*at), truncate_value(text(cells, *at))).to_string()
            };
            let label = Some(
                layout
                    .labels
                    .iter()
                    .map(filter)
                    .collect::<Vec<_>>()
                    .join(" "),
            );
            let series = self.raw.place(
                Series {
                    label,
                    ..Series::default()
                },
                Quantity::Energy,
                Part::Whole,
            )?;
            return Ok(Meter {
                series,
                exponent: 6,
                multiplier: None,
            });
        }
        let mut series = self.identity(value, cells)?;
        let (row, labels) = self.row_measure(cells)?;
        let measure = value.measure.or(row);
        let labels: Vec<&str> = labels.into_iter().chain(value.label.as_deref()).collect();
        if !labels.is_empty() {
            series.label = Some(name(&tr!("the label"), &labels.join(" "))?);
        }
        let of_name = || {
            series
                .meter
                .as_deref()
                .and_then(|name| Measure::of(name).0.kind.or(words::kind(name)))
        };
        let assigned = value.assigned.and_then(|assigned| assigned.kind);
        series.kind = assigned
            .or(row.kind)
            .or(measure.kind)
            .or_else(of_name)
            .or(self.options.kind);
        if let Some((kind, cell)) = &self.groups[group].described
            && assigned.or(row.kind).is_none()
            && series.kind != Some(*kind)
        {
            // Options and profiles may know the series by the title that its header gives it.
            series.aliases.push(series.title());
            series.kind = Some(*kind);
            let is_plant_name =
                |name: &String| name == cell || words::meter_kind(name) == Some(*kind);
            series.is_named_plant = *kind == MeterKind::Generation
                && series.participant.as_ref().is_some_and(is_plant_name);
        }
        let part = match (value.measure.part, row.part) {
            (None | Some(Part::Whole), part) | (part, None) => part.unwrap_or(Part::Whole),
            (Some(Part::Previous), Some(Part::Band(band))) => Part::PreviousBand(band),
            (Some(Part::Stated), Some(Part::Band(band))) => Part::BandEnergy(band),
            // The previous reading of the maximum demand, for example, is not needed.
            (Some(_), Some(_)) => Part::Phase,
        };
        let column = layout.frame.name(value.column);
        let unit = measure
            .unit
            .or((part == Part::Demand).then_some(Unit::Kilowatts));
        let unit = unit.ok_or_else(|| {
            Reason::choice(
                tr!("column {0} has no unit", format!("{column:?}")),
                tr!("--as Wh, --as kWh, --as MWh, --as W or --as kW"),
            )
            .offering(
                [
                    Unit::WattHours,
                    Unit::KilowattHours,
                    Unit::MegawattHours,
                    Unit::Watts,
                    Unit::Kilowatts,
                ]
                .map(Answer::Unit),
            )
        })?;
        let quantity = measure.resolved();
        series.multiplier = self.multiplier(cells)?;
        let applies = part == Part::Whole && quantity != Quantity::Register;
        let ratio = series
            .multiplier
            .filter(|ratio| applies && *ratio != Ratio::ONE);
        if let (Some(ratio), None) = (ratio, self.options.side) {
            let question = tr!(
                "{0} has multiplier {1}, and column {2} may or may not include it",
                series.shown_title(),
                ratio_text(ratio),
                format!("{column:?}")
            );
            return Err(Reason::choice(
                question,
                tr!(
                    "--as secondary to multiply the values, or --as primary if they are already \
                     multiplied"
                ),
            )
            .offering([Answer::Secondary, Answer::Primary]));
        }
        if part == Part::Whole || part.band().is_some() {
            self.raw.unit.get_or_insert(unit);
        }
        let place = self.raw.place(series, quantity, part)?;
        self.raw.series[place].is_decided = self.is_decided(value, quantity, cells);
        Ok(Meter {
            series: place,
            exponent: unit.exponent() + measure.shift.max(row.shift),
            multiplier: ratio.filter(|_| self.options.side == Some(Side::Secondary)),
        })
    }

    /// Whether the user, a column's header or a row's type names the quantity beyond doubt.
    fn is_decided(&self, value: &ValueColumn, quantity: Quantity, cells: &[Cell<'_>]) -> bool {
        let layout = self.layout;
        let types = layout.kind.into_iter().chain(layout.with(Role::Kind));
        let mut types = types.chain(layout.labels.iter().copied());
        value.assigned.is_some_and(|it| it.quantity.is_some())
            || value.stated == Some(quantity)
            || types.any(|at| words::stated_quantity(text(cells, at)) == Some(quantity))
    }

    /// The names of a row's meter.
    fn identity(&mut self, value: &ValueColumn, cells: &[Cell<'_>]) -> Result<Series, Reason> {
        let layout = self.layout;
        let is_filled = |at: &usize| !text(cells, *at).is_empty();
        if let Some(column) = layout.meter
            && is_rounded(text(cells, column))
        {
            let ignore = layout.frame.option(column, "ignore");
            let problem = tr!(
                "was rounded by a spreadsheet, so meters cannot be distinguished; export \
                 the column as text, or use {0}",
                ignore
            );
            return Err(self.invalid(cells, column, &problem).offering([ignore]));
        }
        let mut own = |column: Option<usize>, named: &Option<String>| match (column, named) {
            (Some(at), _) => self.name(&layout.frame.name(at), text(cells, at)).map(Some),
            (None, Some(name)) => self.name(&tr!("the header"), name).map(Some),
            (None, None) => Ok(None),
        };
        let aliases = layout.identifiers().into_iter().filter(is_filled);
        Ok(Series {
            participant: own(layout.participant, &value.participant)?,
            building: own(layout.building, &value.building)?,
            meter: own(layout.meter.filter(is_filled), &None)?,
            asset: own(layout.with(Role::Asset).find(is_filled), &None)?,
            aliases: aliases.map(|at| truncate_value(text(cells, at))).collect(),
            ..Series::default()
        })
    }

    /// What a row's unit, kind and label cells say about its values, and the labels that remain.
    fn row_measure<'c>(&self, cells: &'c [Cell<'_>]) -> Result<(Measure, Vec<&'c str>), Reason> {
        let layout = self.layout;
        let mut all = Measure::default();
        let mut labels = Vec::new();
        if let Some(cell) = layout.with(Role::Unit).next().map(|at| text(cells, at)) {
            (all.unit, all.shift) = (words::unit(cell), words::unit_shift(cell));
        }
        let types = layout.kind.into_iter().chain(layout.with(Role::Kind));
        for at in types
            .filter(|at| !layout.labels.contains(at))
            .chain(layout.labels.clone())
        {
            let cell = text(cells, at);
            let role = layout.frame.roles[at];
            let (mut measure, name) = Measure::of(cell);
            let is_label = layout.labels.contains(&at);
            if Some(at) == layout.kind {
                measure.kind = measure.kind.or(words::kind(cell));
                let subject = words::subject(cell).map(|it| it.subject);
                let is_known = subject == Some(Subject::Electricity)
                    || self.options.stated_kind(cell).is_some();
                if measure == Measure::default() && !is_known {
                    let problem = "is unknown; use load, pv, charge, discharge, import or export, or select \
                         rows with --as only:COLUMN=VALUE";
                    let filter = Answer::Only("COLUMN".to_owned(), "VALUE".to_owned());
                    return Err(self.invalid(cells, at, problem).offering([filter]));
                }
            } else if !name.is_empty() || role == Some(Role::Label) {
                measure = Measure::default();
            }
            if role == Some(Role::Phase) && ["A", "B", "C", "L1", "L2", "L3"].contains(&cell) {
                measure.part = Some(Part::Phase);
            }
            if !is_label && matches!(measure.part, Some(Part::Band(_))) && !measure.is_forward {
                // Each interval may be tagged with its tariff period.
                measure.part = None;
            }
            // 正向有功总 as a data type is used for interval energy as well as for registers.
            if cell.ends_with('总') || cell == "总电量" {
                measure.quantity = None;
            }
            let is_understood =
                measure.part.is_some() || name.is_empty() && measure != Measure::default();
            if is_label && !is_understood && !cell.is_empty() {
                labels.push(cell);
            }
            all = all.or(measure);
        }
        Ok((all, labels))
    }

    fn multiplier(&self, cells: &[Cell<'_>]) -> Result<Option<Ratio>, Reason> {
        let mut product = self.layout.multiplier;
        for at in self
            .layout
            .multipliers
            .iter()
            .filter(|at| !matches!(text(cells, **at), "" | "-" | "/"))
        {
            let ratio = multiplier::parse(text(cells, *at));
            let ratio =
                ratio.and_then(|ratio| multiplier::product(ratio, product.unwrap_or(Ratio::ONE)));
            let problem = "is not a multiplier; write it like 80 or 400/5, or use --as \
                multiplier=RATIO";
            let invalid = || {
                self.invalid(cells, *at, problem)
                    .offering([Answer::multiplier()])
            };
            product = Some(ratio.ok_or_else(invalid)?);
        }
        Ok(product)
    }

    /// Validates a name, and rejects it if another row spells it differently.
    pub(super) fn name(&mut self, column: &str, found: &str) -> Result<String, Reason> {
        let name = name(column, found)?;
        let plain: String = name.nfkc().collect::<String>().to_lowercase();
        let plain = plain
            .trim_end_matches('.')
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        let known = self.spellings.entry(plain).or_insert_with(|| name.clone());
        if *known != name {
            return Err(Reason::Value {
                column: column.to_owned(),
                value: truncate_value(&name),
                problem: tr!(
                    "is written {} elsewhere; use the same spelling in all rows",
                    format!("{:?}", truncate_value(known))
                ),
            });
        }
        Ok(name)
    }
}

/// Whether an identifier is in scientific notation, such as 3.13E+21.
fn is_rounded(cell: &str) -> bool {
    cell.to_lowercase().contains("e+") && cell.parse::<f64>().is_ok()
}

/// Normalizes a name's accents (NFC) and whitespace, so that names that look alike are equal, and
/// checks it against the ledger's rules.
fn name(column: &str, found: &str) -> Result<String, Reason> {
    let found: String = found.nfc().collect();
    // Each run of whitespace, including line breaks and no-break spaces, becomes one space.
    let words: Vec<&str> = found.split_whitespace().collect();
    let found = words.join(" ");
    if is_name(&found) {
        return Ok(found);
    }
    let problem = match found.len() {
        0 => tr!("is empty; enter a name in every row, or remove the column"),
        bytes if bytes > NAME_BYTES_MAX => tr!(
            "has {bytes} bytes, but at most {NAME_BYTES_MAX} are allowed (3 per Chinese \
             character); shorten it",
            bytes,
            NAME_BYTES_MAX
        ),
        _ => tr!("has a control character; remove it"),
    };
    Err(Reason::Value {
        column: column.to_owned(),
        value: truncate_value(&found),
        problem,
    })
}
