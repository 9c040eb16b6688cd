//! Checks that a file's values agree with what its headers call them: energy or registers.
//!
//! The meters of a file are judged together. One tenant's use may rise for months, but a register
//! rises for all of them.

use tr::tr;
use wattle_market::units::WattHours;

use crate::answer::Answer;
use crate::error::Reason;
use crate::flag::Flag;
use crate::multiplier;
use crate::options::{ReadOptions, Side, TotalPeriod};
use crate::parts::Details;
use crate::quarters::{Count, Rules, without_dropouts};
use crate::raw::{Part, Point, Quantity, RawSeries};

/// So many evenly rising values are rarely energy, and so many hardly ever.
const RISE_SUSPICIOUS: usize = 5;
const RISE_CONCLUSIVE: usize = 7;
/// A register's advances are a tenant's use, so they differ by at most this factor.
const ADVANCE_SPREAD_MAX: i64 = 3;

/// How well values fit the quantity that their header proposes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fit {
    Agrees,
    /// They fit the other quantity too.
    Open,
    Contradicts,
}

/// How the values of some meters move.
#[derive(Debug, Default)]
struct Movement {
    steps: usize,
    /// The falls, of which the collapses end below half, as at a meter's replacement.
    falls: usize,
    collapses: usize,
    /// The most values of one meter that all rise, and that all rise evenly.
    longest_rise: usize,
    longest_even_rise: usize,
    /// Whether one meter falls more often than a register could.
    has_erratic_meter: bool,
    has_values: bool,
}

/// Asks what the values are, unless their headers say it and they agree. Returns the warnings
/// about what was assumed instead.
pub(crate) fn check(
    meters: &[(RawSeries, Details)],
    rules: &Rules<'_>,
) -> Result<Vec<Flag>, Reason> {
    let options = rules.options;
    let mut warnings = Vec::new();
    let quantities = [Quantity::Energy, Quantity::Register];
    let is_unanswered = options.values.is_none();

    for quantity in quantities.into_iter().filter(|_| is_unanswered) {
        // Interval energy has a check of its own, which knows daily counters and prepaid credit.
        if quantity == Quantity::Energy && !rules.has_totals {
            continue;
        }
        for is_decided in [false, true] {
            let group = meters.iter().filter(|(own, details)| {
                own.quantity == quantity && (own.is_decided || has_previous(details)) == is_decided
            });
            let group = Vec::from_iter(group.map(|(own, _)| own));
            warnings.extend(check_group(&group, is_decided, rules)?);
        }
    }

    if meters.iter().any(|it| it.0.quantity == Quantity::Register) {
        warnings.extend(check_register_day(rules)?);
    }
    Ok(warnings.into_iter().map(Flag::assumption).collect())
}

fn has_previous(details: &Details) -> bool {
    let mut parts = details.values().flatten();
    parts.any(|(part, _)| *part == Part::Previous)
}

fn check_group(
    group: &[&RawSeries],
    is_decided: bool,
    rules: &Rules<'_>,
) -> Result<Option<String>, Reason> {
    let options = rules.options;
    let Some(first) = group.first() else {
        return Ok(None);
    };
    let mut movement = Movement::default();
    group.iter().for_each(|it| movement.add(&values(it)));

    let is_single = rules.shortest_gap.is_none();
    let fit = match first.quantity {
        _ if !movement.has_values => Fit::Agrees,
        Quantity::Energy if is_single && options.total_period.is_some() => Fit::Agrees,
        Quantity::Energy => movement.fit_as_energy(is_decided),
        _ if rules.has_totals => movement.fit_as_register(is_decided, options),
        _ if movement.falls > 2 && 4 * movement.falls > movement.steps => Fit::Contradicts,
        _ => Fit::Agrees,
    };

    if fit == Fit::Agrees {
        return Ok(None);
    }

    let lacks_period =
        rules.has_totals && is_single && options.column_period.is_none() && !options.assumes_months;
    let answers: &[Answer] = if lacks_period {
        &[Answer::Register, Answer::PerMonth, Answer::PerDay]
    } else {
        &[Answer::Energy, Answer::Register]
    };
    let is_energy = first.quantity == Quantity::Energy;
    let question = question(group, movement.steps > 0, options);
    if fit == Fit::Contradicts || is_energy && lacks_period {
        return Err(Reason::question(question, answers.to_vec()));
    }
    let assumed = if is_energy {
        Answer::Energy
    } else {
        Answer::Register
    };
    options.ask_or_assume(question, answers, &assumed).map(Some)
}

/// A meter's values in order of time. A zero is a vacancy or a dropout, and shows nothing.
fn values(meter: &RawSeries) -> Vec<Point> {
    let mut values = Vec::from_iter(meter.points.iter().filter(|it| it.value != 0).copied());
    values.sort_by_key(|it| it.minute);
    values.dedup_by_key(|it| it.minute);
    values
}

/// The question, with the energy that each answer gives.
fn question(group: &[&RawSeries], has_steps: bool, options: &ReadOptions) -> String {
    let title = match group {
        [only] => only.series.shown_title(),
        _ => tr!(
            "{0} and {1} more",
            group[0].series.shown_title(),
            group.len() - 1
        ),
    };
    let totals = group.iter().flat_map(|it| values(it)).map(|it| it.value);
    let sum = WattHours(totals.fold(0, i64::saturating_add) / 1_000);
    if !has_steps {
        return tr!(
            "{0} could hold totals or register readings: totals give {1}, and registers give what \
             they have gained since the previous reading",
            title,
            sum
        );
    }

    let advances = group.iter().map(|it| advance(it, options));
    tr!(
        "{0} could hold totals or register readings: totals give {1}, and registers give {2}",
        title,
        sum,
        WattHours(advances.fold(0, i64::saturating_add) / 1_000)
    )
}

/// The energy of a meter if its values are registers.
fn advance(meter: &RawSeries, options: &ReadOptions) -> i64 {
    let registers = without_dropouts(&values(meter), &mut Count::default());
    let steps = registers
        .windows(2)
        .map(|it| it[1].value.saturating_sub(it[0].value));
    let advance = steps.filter(|it| *it > 0).fold(0, i64::saturating_add);

    let is_multiplied = meter.quantity == Quantity::Energy && options.side == Some(Side::Secondary);
    multiplier::apply(advance, meter.series.multiplier.filter(|_| !is_multiplied))
}

/// A month does not say on which day its register was read.
fn check_register_day(rules: &Rules<'_>) -> Result<Option<String>, Reason> {
    let options = rules.options;
    if options.column_period != Some(TotalPeriod::Month) || options.register_day.is_some() {
        return Ok(None);
    }

    let question = tr!("the table has months, but not the days on which the registers were read");
    let mut answers = vec![Answer::MonthEnd, Answer::MonthStart];
    if rules.shortest_gap.is_none() {
        answers.insert(0, Answer::date());
    }
    if options.assumes_months || options.values.is_some() {
        let warning = options.ask_or_assume(question, &answers, &Answer::MonthStart);
        warning.map(Some)
    } else {
        Err(Reason::question(question, answers))
    }
}

impl Movement {
    fn add(&mut self, values: &[Point]) {
        self.has_values |= !values.is_empty();
        let pairs = || values.windows(2).map(|pair| (pair[0].value, pair[1].value));
        let steps = || pairs().map(|(before, after)| after.saturating_sub(before));

        let falls = steps().filter(|it| *it < 0).count();
        self.steps += steps().count();
        self.falls += falls;
        self.collapses += pairs()
            .filter(|(before, after)| after < before && *after < before / 2)
            .count();
        self.has_erratic_meter |= falls > (values.len() / 5).max(1);

        if let Some((least @ 1.., most)) = steps().min().zip(steps().max()) {
            self.longest_rise = self.longest_rise.max(values.len());
            if most / ADVANCE_SPREAD_MAX <= least {
                self.longest_even_rise = self.longest_even_rise.max(values.len());
            }
        }
    }

    fn fit_as_energy(&self, is_decided: bool) -> Fit {
        let even_rise = if self.falls == 0 {
            self.longest_even_rise
        } else {
            0
        };
        let may_be_register = 5 * self.falls <= self.steps || self.falls == self.collapses;

        if self.longest_rise > RISE_CONCLUSIVE
            || even_rise >= RISE_CONCLUSIVE
            || even_rise >= RISE_SUSPICIOUS && !is_decided
        {
            Fit::Contradicts
        } else if even_rise >= RISE_SUSPICIOUS || may_be_register && !is_decided {
            Fit::Open
        } else {
            Fit::Agrees
        }
    }

    fn fit_as_register(&self, is_decided: bool, options: &ReadOptions) -> Fit {
        let dips = self.falls - self.collapses;
        let falls_often = 3 * self.falls > self.steps;
        let is_contradicted = if is_decided {
            falls_often && self.falls > 1
        } else {
            falls_often || dips > 0 && 15 * dips >= self.steps
        };

        if is_contradicted || self.has_erratic_meter {
            Fit::Contradicts
        } else if !is_decided || self.falls > 0 && !options.has_registry {
            // A ledger questions a single fall itself, and knows of rollovers and replacements.
            Fit::Open
        } else {
            Fit::Agrees
        }
    }
}
