//! The linear program of a plan.
//!
//! It decides for each span how much the battery stores of the sun, fills from the grid, gives to
//! the site and sells, and when movable loads run. What keeps it sound:
//!
//! * The battery stores no more sun than is left, and gives no more than is needed, so that nothing
//!   is bought and sold at once. Where the grid pays more than it asks, a program without these
//!   bounds has no end.
//! * Every variable has a greatest value, so that there always is a best plan. Limits that may be
//!   out of reach, of connection and reserve, cost a penalty beyond them.
//! * Energies are shares of the battery and prices shares of the greatest one, since solvers work
//!   well with numbers around one.

use std::time::Duration;

use good_lp::solvers::{ResolutionError, SolutionStatus, WithTimeLimit};
use good_lp::{
    Constraint, Expression, ProblemVariables, Solution, SolverModel, Variable, microlp, variable,
};

use super::span::Span;
use super::{FallbackReason, FlexibleLoad};
use crate::prices::{yuan, yuan_of};
use crate::site::Site;

/// What a share of the battery costs that is missing in the reserve for a span, and what one costs
/// that goes beyond the connection: more than any hour's price can save.
const RESERVE_PENALTY: f64 = 2.0;
const CONNECTION_PENALTY: f64 = 6.0;
/// Of equal hours the first is taken: what is done cannot go wrong any more.
const DELAY_PENALTY: f64 = 1e-5;
/// How far the connection can be exceeded, in shares of the unit: beyond anything that can happen.
const BEYOND_MOST: f64 = 30.0;

/// What the battery does in a span, in watt-hours at the connection.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Move {
    pub(super) stored: f64,
    pub(super) filled: f64,
    pub(super) given: f64,
    pub(super) sold: f64,
    /// What it holds at the end.
    pub(super) held: f64,
    /// Whether it serves all that it can.
    pub(super) gives_all: bool,
    /// What each movable load uses.
    pub(super) moved: Vec<f64>,
}

/// The best that a program found.
pub(super) struct OptimalSchedule {
    pub(super) moves: Vec<Move>,
    /// The greatest quarter hour of the month, as far as a demand charge makes it one to heed.
    pub(super) peak: Option<f64>,
}

/// What a program is made of.
pub(super) struct Program<'a> {
    pub(super) site: &'a Site,
    pub(super) spans: &'a [Span],
    pub(super) held: f64,
    /// The greatest quarter hour that the month's demand charge counts anyway.
    pub(super) peak: f64,
    /// What a kilowatt-hour is worth that is left at the end.
    pub(super) left: f64,
    /// What it is worth to deliver one that was sold.
    pub(super) delivery_value: f64,
    pub(super) movable: &'a [FlexibleLoad],
    /// For each movable load, the quarter hours of each span in which it may run, and its energy.
    pub(super) windows: &'a [(Vec<usize>, f64)],
}

/// Variables of a span.
struct Choice {
    stored: Variable,
    filled: Variable,
    given: Variable,
    sold: Variable,
    reserve: Variable,
    above: Variable,
    /// By movable load: from the sun, and from grid or battery.
    moved: Vec<(Variable, Variable)>,
}

/// The program while it is written.
#[derive(Default)]
struct Sheet {
    variables: ProblemVariables,
    cost: Expression,
    rows: Vec<Constraint>,
}

impl Sheet {
    /// A variable between zero and a greatest value, with its cost.
    fn add(&mut self, most: f64, cost: f64) -> Variable {
        let added = self.variables.add(variable().min(0.0).max(most.max(0.0)));
        self.cost.add_mul(cost, added);
        added
    }
}

fn sum(terms: impl IntoIterator<Item = (f64, Variable)>) -> Expression {
    let mut sum = Expression::default();
    for (factor, variable) in terms {
        sum.add_mul(factor, variable);
    }
    sum
}

impl Program<'_> {
    /// Energy and price that count as one.
    fn units(&self) -> (f64, f64) {
        let energies = self.windows.iter().map(|(_, energy)| *energy);
        let battery = &self.site.battery;
        let least = battery.power().max(battery.capacity.0 as f64).max(1.0);
        let prices = self.spans.iter().flat_map(|span| [span.buy, span.sell]);
        let price = prices.map(f64::abs).fold(1e-3, f64::max);
        (energies.fold(least, f64::max), price)
    }

    /// Solves the program.
    pub(super) fn solve(
        &self,
        time_most: Option<Duration>,
    ) -> Result<OptimalSchedule, FallbackReason> {
        let (unit, price) = self.units();
        let mut sheet = Sheet::default();
        let choices: Vec<Choice> = (0..self.spans.len())
            .map(|place| self.choice(&mut sheet, place, unit, price))
            .collect();
        self.balance(&mut sheet, &choices, unit);
        self.limit_movable(&mut sheet, &choices, unit);
        self.limit_connection(&mut sheet, &choices, unit);
        let higher = self.site.demand_charge.map(|charge| {
            // Four times the energy of a quarter hour is its power.
            let charge = 4.0 * yuan_of(charge) / price;
            self.limit_peak(&mut sheet, &choices, unit, charge)
        });
        let mut model = sheet.variables.minimise(sheet.cost).using(microlp);
        for row in sheet.rows {
            model.add_constraint(row);
        }
        if let Some(time) = time_most {
            model = model.with_time_limit(time.as_secs_f64());
        }
        let solution = model.solve().map_err(|error| match error {
            ResolutionError::Other(_) => FallbackReason::Late,
            _ => FallbackReason::Unsolved,
        })?;
        if !matches!(solution.status(), SolutionStatus::Optimal) {
            return Err(FallbackReason::Late);
        }
        let moves = self.spans.iter().zip(&choices);
        let moves = moves.map(|(span, choice)| self.read(span, choice, &solution, unit));
        Ok(OptimalSchedule {
            moves: moves.collect(),
            peak: higher.map(|higher| self.peak + solution.value(higher) * unit),
        })
    }

    fn choice(&self, sheet: &mut Sheet, place: usize, unit: f64, price: f64) -> Choice {
        let site = self.site;
        let span = &self.spans[place];
        let buy = span.buy / price;
        let sell = span.sell / price;
        let wear = yuan(site.battery.wear) / price;
        let power = site.battery.power() * span.quarters as f64 / unit;
        let storable = span.storable / unit;
        let servable = span.servable / unit;
        // Charging first takes the sun that is left, and then the grid. Where the grid asks less
        // than it pays, a program would take the second first: both cost their mean then.
        let share = if power > 0.0 {
            (storable / power).min(1.0)
        } else {
            0.0
        };
        let (storing, filling) = if sell > buy {
            [sell * share + buy * (1.0 - share); 2].into()
        } else {
            (sell, buy)
        };
        let sooner = DELAY_PENALTY * place as f64;
        let capacity = site.battery.capacity.0 as f64 / unit;
        let reserve = (span.reserve / unit).min(capacity);
        // A setpoint neither spends the reserve nor exceeds its import limit to refill it. The
        // reserve's penalty adds up over the spans, so it could outweigh the limit's.
        let is_kept_full = reserve >= capacity;
        let peak = Some(self.peak).filter(|it| is_kept_full && *it > 0.0);
        let limit = site.connection().into_iter().chain(peak);
        let room = limit.fold(f64::INFINITY, f64::min) * span.quarters as f64 - span.need;
        let is_due = span.due > 0.0;
        let gives = if (buy >= 0.0 || is_due) && !is_kept_full {
            servable
        } else {
            0.0
        };
        let sells = site.sells_stored && (is_due || sell <= buy && sell > 0.0) && !is_kept_full;
        // Nothing reaches an order while the site imports, so its own load comes first.
        let (giving, selling, room) = if is_due {
            let value = self.delivery_value / price;
            (1.001 * value, value, 0.0)
        } else {
            (buy, sell, room)
        };
        let saleable = (power - gives).min(span.saleable / unit);
        let left = if place + 1 == self.spans.len() {
            self.left / price
        } else {
            0.0
        };
        let movable = self.movable.iter().zip(self.windows);
        Choice {
            stored: sheet.add(storable, storing + sooner),
            filled: sheet.add((power - storable).min(room / unit), filling + sooner),
            given: sheet.add(gives, wear - giving + sooner),
            sold: sheet.add(if sells { saleable } else { 0.0 }, wear - selling + sooner),
            reserve: sheet.add(reserve, -RESERVE_PENALTY - left),
            above: sheet.add(capacity - reserve, -left),
            moved: movable
                .map(|(load, (window, _))| {
                    let most = f64::from(load.power_watts) / 4.0 * window[place] as f64 / unit;
                    let of_sun = most.min(span.surplus / unit);
                    (
                        sheet.add(of_sun, storing + sooner),
                        sheet.add(most, filling + sooner),
                    )
                })
                .collect(),
        }
    }

    /// What the battery holds follows from what it held.
    fn balance(&self, sheet: &mut Sheet, choices: &[Choice], unit: f64) {
        let battery = &self.site.battery;
        let charge = battery.charge_efficiency;
        let discharge = 1.0 / battery.discharge_efficiency;
        for (place, choice) in choices.iter().enumerate() {
            let mut balance = sum([
                (1.0, choice.reserve),
                (1.0, choice.above),
                (-charge, choice.stored),
                (-charge, choice.filled),
                (discharge, choice.given),
                (discharge, choice.sold),
            ]);
            let before = match place {
                0 => self.held / unit,
                _ => {
                    balance.add_mul(-1.0, choices[place - 1].reserve);
                    balance.add_mul(-1.0, choices[place - 1].above);
                    0.0
                }
            };
            sheet.rows.push(balance.eq(before));
        }
    }

    fn limit_movable(&self, sheet: &mut Sheet, choices: &[Choice], unit: f64) {
        for (load, (_, energy)) in self.windows.iter().enumerate() {
            let both = |choice: &Choice| [(1.0, choice.moved[load].0), (1.0, choice.moved[load].1)];
            let all = sum(choices.iter().flat_map(both));
            sheet.rows.push(all.eq(energy / unit));
        }
        for (place, (choice, span)) in choices.iter().zip(self.spans).enumerate() {
            let runs = |(load, (window, _)): (usize, &(Vec<usize>, f64))| {
                (window[place] > 0).then_some(load)
            };
            let running: Vec<usize> = self.windows.iter().enumerate().filter_map(runs).collect();
            if running.is_empty() || span.surplus <= 0.0 {
                continue;
            }
            let of_sun = running.iter().map(|load| (1.0, choice.moved[*load].0));
            let of_sun = sum(of_sun.chain([(1.0, choice.stored)]));
            sheet.rows.push(of_sun.leq(span.surplus / unit));
            for load in running {
                let power = f64::from(self.movable[load].power_watts) / 4.0;
                let most = power * self.windows[load].0[place] as f64 / unit;
                let (of_sun, other) = choice.moved[load];
                sheet
                    .rows
                    .push(sum([(1.0, of_sun), (1.0, other)]).leq(most));
            }
        }
    }

    /// What is bought in a span, less what is needed anyway.
    fn extra_purchase(choice: &Choice) -> Expression {
        let moved = choice.moved.iter().map(|(_, other)| (1.0, *other));
        sum(moved.chain([(1.0, choice.filled), (-1.0, choice.given)]))
    }

    /// The most that could be bought in a span.
    fn bought_most(&self, span: &Span, place: usize) -> f64 {
        let movable = self.movable.iter().zip(self.windows);
        let moved = movable
            .map(|(load, (window, _))| f64::from(load.power_watts) / 4.0 * window[place] as f64);
        let power = self.site.battery.power() * span.quarters as f64;
        span.need_most * span.quarters as f64 + power + moved.sum::<f64>()
    }

    fn limit_connection(&self, sheet: &mut Sheet, choices: &[Choice], unit: f64) {
        let Some(connection) = self.site.connection() else {
            return;
        };
        for (place, (choice, span)) in choices.iter().zip(self.spans).enumerate() {
            let most = connection * span.quarters as f64;
            let need = if self.site.is_connection_assumed {
                span.need
            } else {
                span.need_most * span.quarters as f64
            };
            if self.bought_most(span, place) > most {
                let beyond = sheet.add(need / unit + BEYOND_MOST, CONNECTION_PENALTY);
                let mut row = Program::extra_purchase(choice);
                row.add_mul(-1.0, beyond);
                sheet.rows.push(row.leq((most - need) / unit));
            }
            let power = self.site.battery.power() * span.quarters as f64;
            if span.surplus + power > most && !self.site.is_connection_assumed {
                let beyond = sheet.add(span.surplus / unit + BEYOND_MOST, CONNECTION_PENALTY);
                let row = sum([(-1.0, choice.stored), (1.0, choice.sold), (-1.0, beyond)]);
                sheet.rows.push(row.leq((most - span.surplus) / unit));
            }
        }
    }

    /// Returns how much higher the month's peak becomes.
    fn limit_peak(
        &self,
        sheet: &mut Sheet,
        choices: &[Choice],
        unit: f64,
        charge: f64,
    ) -> Variable {
        let spans = || self.spans.iter().enumerate();
        let each =
            |(place, span): (usize, &Span)| self.bought_most(span, place) / span.quarters as f64;
        let most = spans().map(each).fold(0.0, f64::max);
        let higher = sheet.add((most - self.peak) / unit, charge);
        for (place, span) in spans() {
            let quarters = span.quarters as f64;
            if self.bought_most(span, place) > self.peak * quarters {
                let mut row = Program::extra_purchase(&choices[place]);
                row.add_mul(-quarters, higher);
                let free = self.peak * quarters - span.need;
                sheet.rows.push(row.leq(free / unit));
            }
        }
        higher
    }

    fn read(&self, span: &Span, choice: &Choice, solution: &impl Solution, unit: f64) -> Move {
        let value = |variable: Variable| solution.value(variable).max(0.0);
        let moved =
            |(of_sun, other): &(Variable, Variable)| (value(*of_sun) + value(*other)) * unit;
        Move {
            stored: value(choice.stored) * unit,
            filled: value(choice.filled) * unit,
            given: value(choice.given) * unit,
            sold: value(choice.sold) * unit,
            held: (value(choice.reserve) + value(choice.above)) * unit,
            gives_all: value(choice.given) * unit >= 0.999 * span.servable,
            moved: choice.moved.iter().map(moved).collect(),
        }
    }
}
