//! Chooses among columns that describe the same energy, so that none is counted twice.

use tr::tr;
use wattle_formats::registration::MeterKind;

use super::{Layout, ValueColumn};
use crate::answer::Answer;
use crate::error::Reason;
use crate::frame::TimeLocation;
use crate::options::{ReadOptions, Unit, ValueKind};
use crate::raw::{Part, Quantity};
use crate::words::{self, Measure};

impl ValueColumn {
    fn part(&self) -> Part {
        self.measure.part.unwrap_or(Part::Whole)
    }

    /// Whether both columns may belong to one meter and direction.
    fn may_share_series(&self, other: &ValueColumn) -> bool {
        let kinds = match (self.measure.kind, other.measure.kind) {
            (None, Some(kind)) | (Some(kind), None) => kind != MeterKind::Export,
            (own, other) => own == other,
        };
        kinds
            && self.column != other.column
            && self.minute == other.minute
            && self.participant == other.participant
            && self.building == other.building
    }

    fn is_register(&self) -> bool {
        self.part() == Part::Whole && self.measure.resolved() == Quantity::Register
    }
}

impl Layout {
    pub(super) fn choose(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        self.ignore("total of other columns", |value, all| {
            let kind = |value: &ValueColumn| value.measure.kind.unwrap_or(MeterKind::Load);
            let is_part = |other: &&ValueColumn| {
                other.participant.is_some()
                    && !other.measure.is_total
                    && (value.measure.kind.is_none() || kind(other) == kind(value))
            };
            value.measure.is_total
                && value
                    .participant
                    .as_deref()
                    .is_none_or(words::is_only_total)
                && all.iter().filter(is_part).count() > 1
        });
        let headers = self.frame.headers.clone();
        self.ignore("total of other columns", |value, all| {
            let is_total = words::is_only_total(&words::split_unit(&headers[value.column]).0);
            is_total
                && all
                    .iter()
                    .filter(|other| other.part() == Part::Whole)
                    .count()
                    > 2
        });
        let is_plant = |value: &ValueColumn| {
            value.measure.kind == Some(MeterKind::Generation) && value.participant.is_none()
        };
        self.ignore("derived value or inverter input", |value, all| {
            let header = words::plain(&headers[value.column]);
            let input = header.strip_prefix("pv").or(header.strip_prefix("mppt"));
            let is_input = input.is_some_and(|rest| rest.starts_with(char::is_numeric));
            (is_input
                || header.starts_with("total yield")
                    && all
                        .iter()
                        .all(|other| other.measure.quantity != Some(Quantity::Daily)))
                && all.iter().any(|other| {
                    other.column != value.column
                        && is_plant(other)
                        && (is_input || other.measure.resolved() == Quantity::Energy)
                })
        });
        // Beside a daily counter, "total yield" is the lifetime counter.
        if self
            .values
            .iter()
            .any(|value| value.measure.resolved() == Quantity::Daily)
        {
            for value in self.values.iter_mut().filter(|value| {
                value.measure.is_total && value.measure.resolved() == Quantity::Energy
            }) {
                value.measure.quantity.get_or_insert(Quantity::Register);
            }
        }
        // In a portal's report by day, the lifetime yield is that of the day's end, and is not the
        // register of any meter.
        let is_report = options.accepts_totals
            && matches!(self.frame.time_location, TimeLocation::Day(_))
            && !options.has_reading_days
            && options.values != Some(ValueKind::Register)
            && self.values.iter().all(|it| !it.measure.is_previous);
        self.ignore(
            "the same meter is read from another column",
            |value, all| {
                let is_yield = |other: &ValueColumn| {
                    matches!(other.measure.resolved(), Quantity::Energy | Quantity::Daily)
                        && other.measure.kind == Some(MeterKind::Generation)
                        && value.may_share_series(other)
                };
                is_report
                    && value.is_register()
                    && value.measure.kind == Some(MeterKind::Generation)
                    && all.iter().any(is_yield)
            },
        );
        self.mark_billing_columns();
        self.ignore(
            "the same meter is read from another column",
            |value, all| {
                let mut others = all
                    .iter()
                    .filter(|other| other.part() == Part::Whole && value.may_share_series(other));
                let rank = |value: &ValueColumn| rank(value, &headers[value.column], options);
                value.part() == Part::Whole
                    && others.any(|other| {
                        // An assigned column replaces only one of exactly its kind.
                        (other.assigned.is_none() || other.measure.kind == value.measure.kind)
                            && rank(other) < rank(value)
                    })
            },
        );
        self.choose_parts(options)?;
        self.check_values(options)?;
        for value in &mut self.values {
            let mut stated = Measure {
                kind: None,
                ..Measure::measure_from_options(options)
            };
            // A unit of energy says nothing about a demand in kW.
            if value.part() == Part::Demand && value.measure.unit.is_some_and(Unit::is_power) {
                stated.unit = stated.unit.filter(|it| it.is_power());
            }
            if stated.unit == value.measure.unit {
                stated.shift = value.measure.shift;
            }
            value.measure = value
                .assigned
                .unwrap_or_default()
                .or(stated)
                .or(value.measure);
        }
        Ok(())
    }

    /// Decides about the phases, bands and demand beside a total. The user's answers apply first.
    fn choose_parts(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        for value in self.values.iter_mut().filter(|it| it.assigned.is_none()) {
            let Part::Band(band) = value.part() else {
                continue;
            };
            let is_usage = self.frame.headers[value.column].contains('量')
                && value.measure.quantity != Some(Quantity::Register);
            if value.measure.is_previous {
                value.measure.part = Some(Part::PreviousBand(band));
            } else if is_usage {
                value.measure.part = Some(Part::BandEnergy(band));
            }
        }

        let headers = self.frame.headers.clone();
        self.ignore("previous period", |value, _| {
            matches!(value.part(), Part::PreviousBand(_))
                && headers[value.column].contains('量')
                && value.measure.quantity != Some(Quantity::Register)
        });

        let is_register = |total: &ValueColumn| {
            total.is_register() || options.values == Some(ValueKind::Register)
        };
        let is_curve = !self.frame.time_location.is_periodic();
        let demand = self
            .values
            .iter()
            .find(|it| it.part() == Part::Demand)
            .map(|it| it.column);
        self.ignore("part of the meter's total", |value, all| {
            let mut totals = all
                .iter()
                .filter(|other| other.part() == Part::Whole && value.may_share_series(other));
            let is_band =
                value.part().band().is_some() && value.measure.resolved() != Quantity::Power;
            match value.part() {
                Part::Whole => false,
                Part::Phase => totals.next().is_some(),
                // Only a curve says by itself when the energy was used.
                _ if is_band && !is_curve => false,
                Part::Demand
                    if options.assumes_months && !is_curve && is_first_demand(value, all) =>
                {
                    false
                }
                _ => totals.any(|total| !is_register(total)),
            }
        });

        let is_billed = options.accepts_totals && !options.assumes_months && !is_curve;
        match demand.filter(|column| is_billed && self.ignored.iter().any(|it| it.0 == *column)) {
            Some(column) => Err(Reason::question(
                tr!(
                    "column {0} is imported only beside a register, so enter the maximum demand \
                     separately",
                    format!("{:?}", self.frame.name(column))
                ),
                [self.frame.option(column, "ignore")],
            )),
            None => Ok(()),
        }
    }

    /// Moves the columns that meet a condition to the ignored ones, unless the user assigned them.
    fn ignore(
        &mut self,
        reason: &'static str,
        is_ignored: impl Fn(&ValueColumn, &[ValueColumn]) -> bool,
    ) {
        let all = std::mem::take(&mut self.values);
        for value in &all {
            if value.assigned.is_none() && value.minute.is_none() && is_ignored(value, &all) {
                self.ignored.push((value.column, reason))
            } else {
                self.values.push(value.clone())
            }
        }
    }

    /// On a periodic reading sheet the registers count, and the consumption only checks them.
    fn mark_billing_columns(&mut self) {
        let frame = &self.frame;
        let is_usage = |value: &ValueColumn| {
            frame.headers[value.column].contains('量') || value.measure.kind.is_some()
        };
        // Beside a register, a column with only this header holds the money that was billed.
        let is_amount = |value: &ValueColumn| {
            frame.headers[value.column]
                .trim()
                .eq_ignore_ascii_case("amount")
        };
        let is_previous =
            |value: &ValueColumn| value.measure.is_previous || value.part() == Part::Previous;
        let has_previous = self.values.iter().any(is_previous);
        let is_dated = |at| {
            frame
                .sample()
                .iter()
                .all(|row| !row.cell(at).contains(':') || row.cell(at).ends_with("T00:00:00"))
        };
        let is_periodic = match frame.time_location {
            TimeLocation::Day(date) => is_dated(date),
            when => matches!(when, TimeLocation::Fixed(_)),
        };
        let has_register = self
            .values
            .iter()
            .any(|value| value.is_register() && !is_previous(value));
        if !(has_previous || is_periodic && has_register) {
            return;
        }
        for mut value in std::mem::take(&mut self.values) {
            if value.part() == Part::Whole && value.assigned.is_none() && value.minute.is_none() {
                let is_energy = value.measure.resolved() == Quantity::Energy;
                let is_usage = is_energy && is_usage(&value);
                if is_usage && value.measure.is_previous {
                    self.ignored.push((value.column, "previous period"));
                    continue;
                } else if value.measure.is_previous {
                    value.measure.part = Some(Part::Previous);
                } else if has_register && !has_previous && is_amount(&value) {
                    let reason = "the same meter is read from another column";
                    self.ignored.push((value.column, reason));
                    continue;
                } else if is_energy && has_register {
                    value.measure.part = Some(Part::Stated);
                } else if is_energy && frame.headers[value.column].contains('本') && !is_usage {
                    value.measure.quantity = Some(Quantity::Register);
                }
            }
            self.values.push(value);
        }
        if !has_register && self.values.iter().any(ValueColumn::is_register) {
            self.mark_billing_columns();
        }
    }

    /// Asks about whatever is still ambiguous.
    fn check_values(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        let frame = &self.frame;
        let bands = self.values.iter().filter_map(|it| it.part().band());
        if bands.count() < 2 && self.values.iter().all(|value| value.part() != Part::Whole) {
            let numeric = (0..frame.headers.len())
                .filter(|at| frame.has_numbers(*at) && !frame.time_location.uses(*at));
            // A sheet without times of day can only hold registers.
            let is_sheet = frame.time_location.is_periodic();
            let role = if is_sheet { "register" } else { "value" };
            let mut answers = Vec::from_iter(numeric.take(6).map(|at| frame.option(at, role)));
            if answers.is_empty() {
                answers.push(Answer::any_column("value"));
            }
            return Err(Reason::question(
                "no column was recognized as a meter's total energy, power or register",
                answers,
            ));
        }
        let all = self.values.clone();
        for value in &mut self.values {
            let name = frame.name(value.column);
            if value.measure.is_ambiguous {
                let question = || {
                    Reason::question(
                        tr!(
                            "column {0} could be load or generation",
                            format!("{name:?}")
                        ),
                        ["load", "pv"].map(|role| frame.option(value.column, role)),
                    )
                };
                value.measure.kind = Some(options.kind.ok_or_else(question)?);
            }
            let is_same = |other: &&ValueColumn| {
                value.may_share_series(other)
                    && (value.measure.kind, value.part()) == (other.measure.kind, other.part())
            };
            match all.iter().find(is_same) {
                None => {}
                Some(_) if value.assigned.is_some() => {
                    value.label = Some(format!("#{}", value.column + 1))
                }
                Some(other) => {
                    let question = tr!(
                        "columns {0} and {1} appear to describe the same meter",
                        format!("{name:?}"),
                        format!("{:?}", frame.name(other.column))
                    );
                    let [first, second] =
                        [value.column, other.column].map(|at| frame.option(at, "ignore"));
                    return Err(Reason::choice(
                        question,
                        tr!(
                            "{first} or {second}, or give both the role \"value\"",
                            first,
                            second
                        ),
                    )
                    .offering([first, second]));
                }
            }
        }
        Ok(())
    }
}

/// Whether a column is the first with its meter's maximum demand of the current period.
fn is_first_demand(value: &ValueColumn, all: &[ValueColumn]) -> bool {
    let mut demands = all.iter().filter(|it| {
        it.part() == Part::Demand && !it.measure.is_previous && it.participant == value.participant
    });
    demands.next().is_some_and(|it| it.column == value.column)
}

/// Lower is preferred: what the user asked for, then the most exact quantity, then the panels'
/// yield over an inverter's, which may include a battery.
fn rank(value: &ValueColumn, header: &str, options: &ReadOptions) -> impl Ord + use<> {
    let quantity = value.measure.resolved();
    let is_wanted = match Measure::measure_from_options(options).quantity {
        _ if options.unit.is_some_and(Unit::is_power) => quantity == Quantity::Power,
        Some(Quantity::Energy) => matches!(quantity, Quantity::Energy | Quantity::Power),
        wanted => wanted == Some(quantity),
    };
    (
        value.assigned.is_none(),
        !is_wanted,
        quantity,
        words::is_inverter(header),
    )
}
