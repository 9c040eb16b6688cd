//! Balances the bills' energy with the grid connection, over the days on which that is most certain
//! (docs/reference/reconciliation.md).

use super::ClosedMonth;
use super::estimate::Estimate;
use super::registers::{self, GridRegisters, PointRegister};
use crate::books::{
    Check, CheckCode, CheckOutcome, CheckPart, ComparedFlows, EnergyComparison, LIMITS,
    MissingInput, narrow,
};
use crate::registration::MeterKind;
use std::ops::Range;
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::WattHours;

/// Some whole months, on the calendar's days or on those of the main meter.
#[derive(Clone)]
struct Window {
    /// Their places in [`Neighborhood::months`].
    months: Range<usize>,
    days: IntervalRange,
    has_main_days: bool,
}

/// A month with the closed months around it, and everything that they counted.
struct Neighborhood<'a> {
    months: Vec<ClosedMonth<'a>>,
    /// Each month's generation that is reported as impossible.
    impossible: Vec<i128>,
    points: Vec<PointRegister>,
    imports: GridRegisters,
    exports: GridRegisters,
    /// The shorter ones come first.
    windows: Vec<Window>,
}

/// The import or the export in a window.
#[derive(Clone, Copy)]
struct GridFlow {
    energy: Estimate,
    is_from_main: bool,
}

/// The energy of one window, in watt-hours.
pub(super) struct Balance {
    months: (LocalMonth, LocalMonth),
    imported: GridFlow,
    exported: Option<GridFlow>,
    purchased: Estimate,
    delivered: Estimate,
    /// How much more can have left the park, or was never generated.
    unknown: i128,
    /// The import plus generation.
    supply: i128,
}

/// The main meter against the utility, for the import or the export.
struct Comparison {
    months: (LocalMonth, LocalMonth),
    part: CheckPart,
    metered: Estimate,
    billed: Estimate,
    /// The import plus the export.
    turnover: i128,
}

/// What a month's energy checks and its verdict rest on.
pub(super) struct Judgment {
    pub(super) balance: Option<Balance>,
    imports: Option<Comparison>,
    exports: Option<Comparison>,
}

impl ClosedMonth<'_> {
    pub(super) fn judge_energy(&self) -> Judgment {
        let all = Neighborhood::of(self);
        let balances = all.windows.iter().filter_map(|window| all.balance(window));
        let balance = balances.min_by_key(|candidate| {
            let losses = candidate.losses().share_of(candidate.supply);
            (candidate.exported.is_none(), losses.margin_to_clear() / 100)
        });

        let compare = |part| {
            let all = all
                .windows
                .iter()
                .filter_map(|window| all.compare(window, part));
            all.min_by_key(|comparison| {
                comparison
                    .difference()
                    .share_of(comparison.turnover)
                    .margin_to_clear()
                    / 100
            })
        };
        Judgment {
            balance,
            imports: compare(CheckPart::Import),
            exports: compare(CheckPart::Export),
        }
    }
}

impl<'a> Neighborhood<'a> {
    /// Two months on either side give the days that a window with one neighbor lacks. A first
    /// period may overlap the month before it, so the two are never joined.
    fn of(own: &'a ClosedMonth<'a>) -> Neighborhood<'a> {
        let fits = |other: &ClosedMonth<'_>| other.is_itemized() && own.is_itemized();
        let mut months = Vec::<ClosedMonth<'_>>::new();
        for earlier in (1..=2).map_while(|count| own.earlier(count).filter(fits)) {
            if months.last().unwrap_or(own).has_uncertain_start() {
                break;
            }
            months.push(earlier);
        }
        months.reverse();
        let place = months.len();
        months.push(*own);
        months.extend(
            own.later()
                .filter(|month| fits(month) && !month.has_uncertain_start()),
        );

        let runs = [(0, 0), (1, 0), (0, 1), (1, 1)].into_iter();
        let runs =
            runs.filter_map(|(before, after)| Some(place.checked_sub(before)?..place + after + 1));
        let mut windows = Vec::new();
        for run in runs {
            let Some(own) = months.get(run.clone()) else {
                continue;
            };
            let window = |days, has_main_days| Window {
                months: run.clone(),
                days,
                has_main_days,
            };
            let main_days = own
                .iter()
                .map(|month| month.read_main_meter().and(Some(month.grid_period())));
            windows.extend(joined(main_days).map(|days| window(days, true)));
            windows.extend(
                joined(own.iter().map(|month| Some(month.period())))
                    .map(|days| window(days, false)),
            );
        }

        Neighborhood {
            impossible: months
                .iter()
                .map(ClosedMonth::impossible_generation)
                .collect(),
            points: registers::of_points(&months),
            imports: GridRegisters::of(&months, MeterKind::Import),
            exports: GridRegisters::of(&months, MeterKind::Export),
            months,
            windows,
        }
    }

    fn ends(&self, window: &Window) -> (LocalMonth, LocalMonth) {
        let Range { start, end } = window.months;
        (self.months[start].month, self.months[end - 1].month)
    }

    /// `None` if the import or the energy of a meter is unknown.
    fn balance(&self, window: &Window) -> Option<Balance> {
        let months = &self.months[window.months.clone()];
        if months.iter().any(|month| month.close.sums.is_held) {
            return None;
        }

        let imported = self.flow(&self.imports, window, true)?;
        let is_stuck = months.iter().any(ClosedMonth::has_stuck_export);
        let exported = self.flow(&self.exports, window, !is_stuck).or_else(|| {
            let is_none = months
                .iter()
                .all(|month| month.energy().exported == Some(WattHours::ZERO));
            is_none.then_some(GridFlow {
                energy: Estimate::exact(0),
                is_from_main: false,
            })
        });
        let [purchased, delivered] = self.of_points(window)?;

        let possible = months.iter().map(ClosedMonth::unmeasured_export);
        let unmeasured = match exported {
            None => possible.sum::<Option<i128>>().unwrap_or(delivered.value),
            Some(_) => months.iter().map(ClosedMonth::denied_export).sum(),
        };
        let impossible: i128 = self.impossible[window.months.clone()].iter().sum();
        let generated = months
            .iter()
            .map(|month| month.generated().map(|energy| energy.max(0)));
        let generated = generated.sum::<Option<i128>>();

        Some(Balance {
            months: self.ends(window),
            imported,
            exported,
            purchased,
            delivered,
            unknown: unmeasured.max(impossible),
            supply: imported.energy.value
                + generated
                    .or(exported.map(|flow| flow.energy.value))
                    .unwrap_or(0),
        })
    }

    /// The less uncertain of the main meter and the utility, and the main meter in a tie.
    fn flow(&self, grid: &GridRegisters, window: &Window, has_main: bool) -> Option<GridFlow> {
        let months = || window.months.clone();
        let main = if window.has_main_days {
            grid.main.total(months()).map(Estimate::exact)
        } else {
            grid.main.measure(months(), window.days)
        };
        let billed = grid.utility.measure(months(), window.days);

        let flows = [(main.filter(|_| has_main), true), (billed, false)].into_iter();
        let flows = flows.filter_map(|(energy, is_from_main)| {
            Some(GridFlow {
                energy: energy?,
                is_from_main,
            })
        });
        flows.min_by_key(|flow| flow.energy.uncertain)
    }

    /// What the points took, and what they delivered. Interval meters are billed by the calendar,
    /// and the ledger's state has what they counted on the main meter's other days.
    fn of_points(&self, window: &Window) -> Option<[Estimate; 2]> {
        let months = &self.months[window.months.clone()];
        let differences = months.iter().map(|month| {
            let difference = month.reading_period()?.interval_difference?;
            Some(i128::from(difference.0))
        });
        let difference = differences
            .sum::<Option<i128>>()
            .filter(|_| window.has_main_days);
        let calendar = months.first()?.period().span(months.last()?.period());

        let mut sums = [difference.unwrap_or(0), 0].map(Estimate::exact);
        for point in &self.points {
            let is_by_calendar = difference.is_some() && !point.is_hand_read;
            let own = point.measure(if is_by_calendar {
                calendar
            } else {
                window.days
            })?;
            let sum = &mut sums[usize::from(point.is_delivery)];
            *sum = *sum + own;
        }
        Some([sums[0], -sums[1]])
    }

    fn compare(&self, window: &Window, part: CheckPart) -> Option<Comparison> {
        let both = |grid: &GridRegisters| {
            [&grid.main, &grid.utility]
                .map(|register| register.measure(window.months.clone(), window.days))
        };
        let [imports, exports] = [&self.imports, &self.exports].map(both);
        let [metered, billed] = if part == CheckPart::Import {
            imports
        } else {
            exports
        };

        let size = |[metered, billed]: [Option<Estimate>; 2]| {
            billed.or(metered).map_or(0, |estimate| estimate.value)
        };
        Some(Comparison {
            months: self.ends(window),
            part,
            metered: metered?,
            billed: billed?,
            turnover: size(imports) + size(exports),
        })
    }
}

/// Some periods as one. `None` unless each of them follows the one before.
fn joined(mut periods: impl Iterator<Item = Option<IntervalRange>>) -> Option<IntervalRange> {
    let first = periods.next()??;
    let all = periods.try_fold(first, |all, next| {
        Some(all.span(next.filter(|period| period.first == all.last.next())?))
    });
    all.filter(|period| period.length() > 0)
}

impl Balance {
    /// The losses if nothing is unknown.
    fn losses(&self) -> Estimate {
        let exported = self.exported.map_or(Estimate::exact(0), |flow| flow.energy);
        self.imported.energy - exported - self.purchased + self.delivered
    }

    /// Whether a later close or reading can move it.
    pub(super) fn is_provisional(&self) -> bool {
        self.months.0 != self.months.1 || self.losses().uncertain > 0
    }

    /// An unknown export explains high losses, and never negative ones.
    pub(super) fn check(&self) -> Check {
        let losses = self.losses().share_of(self.supply);
        let unknown = self.exported.map_or(self.unknown, |_| 0);
        let unknown = Estimate::exact(unknown).share_of(self.supply).value;
        let usual = LIMITS.losses_bp;
        let check = losses.check(CheckCode::Losses, *usual.start()..=usual.end() + unknown);

        let is_usual = usual.contains(&losses.value) && usual.contains(&(losses.value - unknown));
        if check.outcome == CheckOutcome::Failed || unknown == 0 || is_usual {
            check.over(self.months)
        } else {
            check.without(MissingInput::GridImport)
        }
    }

    pub(super) fn comparison(&self) -> EnergyComparison {
        let energy = |value: i128| WattHours(narrow(value));
        let exported = self.exported.map(|flow| flow.energy.value);
        EnergyComparison {
            first: self.months.0,
            last: self.months.1,
            billed: energy((self.purchased - self.delivered).value),
            supplied: energy(self.imported.energy.value - exported.unwrap_or(0)),
            flows: Some(ComparedFlows {
                imported: energy(self.imported.energy.value),
                exported: exported.map(energy),
                purchased: energy(self.purchased.value),
                delivered: energy(self.delivered.value),
                unknown: energy(self.unknown),
                uncertain: energy(self.losses().uncertain),
            }),
        }
    }
}

impl Comparison {
    /// The utility's figure less the main meter's.
    fn difference(&self) -> Estimate {
        self.billed - self.metered
    }

    /// A holiday at one end of the window can explain half of the uncertain energy.
    fn check(&self) -> Check {
        let tolerance = LIMITS.utility_tolerance(self.turnover, LIMITS.utility_energy_percent);
        let metered = self.metered.value;
        let usual = metered - tolerance..=metered + tolerance;
        let billed = self.difference() + Estimate::exact(metered);

        let mut check = billed.check(CheckCode::UtilityEnergy, usual);
        let is_explained = self.difference().value.abs() <= tolerance + billed.uncertain / 2;
        if check.outcome != CheckOutcome::Failed {
            check.outcome = CheckOutcome::Passed;
        } else if is_explained {
            (check.outcome, check.is_uncertain) = (CheckOutcome::NotChecked, false);
        }
        check.of_part(self.part).over(self.months)
    }

    /// How much less net supply the utility billed, in basis points of the turnover.
    fn shortfall_bp(&self) -> i128 {
        let difference = self.difference().share_of(self.turnover).value;
        let sign = if self.part == CheckPart::Import {
            -1
        } else {
            1
        };
        (sign * difference).max(0)
    }
}

impl Judgment {
    /// The check of the imports, unless only the exports fail. `None` without both imports.
    pub(super) fn utility_check(&self) -> Option<Check> {
        let imports = self.imports.as_ref()?.check();
        let exports = self.exports.as_ref().map(Comparison::check);
        let is_worse = |other: &Check| {
            other.outcome == CheckOutcome::Failed && imports.outcome != CheckOutcome::Failed
                || other.obstacle().is_some() && imports.obstacle().is_none()
        };
        Some(exports.filter(is_worse).unwrap_or(imports))
    }

    /// The share of the purchases that the grid connection confirms, in basis points. Where the
    /// main meter gives the balance, only as much counts as the utility billed.
    pub(super) fn confirmed_bp(&self) -> u32 {
        let Some(balance) = &self.balance else {
            return 0;
        };

        let losses = balance.losses();
        // Beside unusual losses, an export of zero that no bill confirms may be a stuck register.
        let is_zero = |flow: GridFlow| flow.is_from_main && flow.energy.value == 0;
        let may_be_stuck = self.exports.is_none()
            && balance.exported.is_some_and(is_zero)
            && losses.share_of(balance.supply).value > *LIMITS.losses_bp.end();
        let unknown = balance.unknown + balance.delivered.value * i128::from(may_be_stuck);
        let lowest = Estimate::exact(losses.value - unknown - losses.margin_to_clear());
        let flows = [
            (Some(balance.imported), &self.imports),
            (balance.exported, &self.exports),
        ];
        let shortfalls = flows.into_iter().filter_map(|(flow, comparison)| {
            flow.filter(|measured| measured.is_from_main)
                .and(Some(comparison.as_ref()?.shortfall_bp()))
        });

        let whole = i128::from(WHOLE_BP);
        let confirmed = whole
            .saturating_add(lowest.share_of(balance.purchased.value).value)
            .saturating_sub(shortfalls.fold(0, i128::saturating_add));
        confirmed.clamp(0, whole) as u32
    }
}
