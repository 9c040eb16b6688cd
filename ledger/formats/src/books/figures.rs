//! The park's totals of a month, which every page, report and regional table reads
//! (docs/reference/solar.md).

use super::{Observed, Reconciliation, SolarAccount};
use std::iter::Sum;
use wattle_market::green::{ParkUse, PointUse};
use wattle_market::units::WattHours;

type Figure = Observed<i128>;

/// The totals of one or more months. Energy is in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ParkFigures {
    /// The import from the grid.
    pub imported: Figure,
    /// The solar generation.
    pub generated: Figure,
    /// The solar energy that left the park.
    pub exported: Figure,
    /// The consumption. In a month with an account, it includes what batteries lost or kept.
    pub used: Figure,
    /// The part of the consumption that solar energy covered.
    pub green: Figure,
    /// The location-based CO₂ of the import, in micrograms.
    pub co2_ug: Figure,
}

fn wide(energy: Observed<WattHours>) -> Figure {
    energy.map(|energy| energy.0.into())
}

impl ParkFigures {
    /// The figures of a month, at an emission factor in mg/kWh. `whole` is its reconciliation, if
    /// it is over and read. Without that, the month keeps its `traced` totals.
    pub fn of_month(
        whole: Option<&Reconciliation>,
        traced: Observed<ParkUse>,
        factor_mg: Option<i128>,
    ) -> ParkFigures {
        let account = whole.and_then(|month| month.solar.as_ref());
        let mut figures = match account {
            Some(account) => ParkFigures::of_account(account, traced.value()),
            None => ParkFigures::of_trace(traced, whole.and_then(|month| month.energy.exported)),
        };

        let has_import =
            |month: &&Reconciliation| month.energy.source.is_some() || account.is_none();
        let stated = whole
            .filter(has_import)
            .map(|month| wide(month.grid_import));
        let uncovered = (figures.used + figures.green.map(|energy| -energy)).value();
        figures.imported = stated
            .filter(|energy| energy.value().is_some())
            .unwrap_or(Observed::new(uncovered, false));
        figures.at_factor(factor_mg)
    }

    /// A trace tells a battery's export from the plants', and replaces a missing load curve.
    fn of_account(account: &SolarAccount, traced: Option<ParkUse>) -> ParkFigures {
        let mut figures = ParkFigures {
            generated: wide(account.total.generated),
            exported: wide(account.total.exported),
            used: wide(account.consumption),
            green: wide(account.green),
            ..ParkFigures::default()
        };
        if let Some(traced) = traced {
            if account.lacks_load_curve {
                figures.exported = Observed::Estimated(traced.exported);
            }
            figures.derive_green(Some(traced.exported));
        }
        figures
    }

    /// A month before the billing rules has no account, but can have a measured export.
    fn of_trace(traced: Observed<ParkUse>, metered: Option<WattHours>) -> ParkFigures {
        let traced = traced.map(|mut it| {
            it.limit_to_export(metered.map_or(0, |energy| energy.0.into()));
            it
        });
        ParkFigures {
            generated: traced.map(|sums| sums.generated),
            exported: traced.map(|sums| sums.exported),
            used: traced.map(|sums| sums.used),
            green: traced.map(|sums| sums.green),
            ..ParkFigures::default()
        }
    }

    /// Sets the green energy to the generation that stayed. `by_points` is the solar energy that
    /// the points sent out together. Only interval meters measure that, and so what the lines lost.
    pub(super) fn derive_green(&mut self, by_points: Option<i128>) {
        let Some(generated) = self.generated.value().filter(|energy| *energy > 0) else {
            self.green = self.generated;
            return;
        };

        let by_points = by_points.filter(|_| self.used.is_measured());
        let mut unused = self.exported.value();
        if by_points.is_some() && self.exported.is_measured() {
            unused = unused.max(by_points);
        } else if let Some(own) = by_points {
            unused = Some(own);
            self.exported = self.exported.map(|energy| energy.min(own));
        }

        let green = unused.zip(self.used.value());
        let green = green.map(|(unused, used)| (generated - unused).min(used).max(0));
        self.green = Observed::new(green, by_points.is_some());
    }

    /// An import alone, as of a part of a month.
    pub fn of_import(imported: Observed<WattHours>, factor_mg: i128) -> ParkFigures {
        let figures = ParkFigures {
            imported: wide(imported),
            ..ParkFigures::default()
        };
        figures.at_factor(Some(factor_mg))
    }

    /// The same energy at another emission factor.
    #[must_use]
    pub fn at_factor(mut self, factor_mg: Option<i128>) -> ParkFigures {
        let weigh = |factor| self.imported.map(|energy| energy.saturating_mul(factor));
        self.co2_ug = factor_mg.map(weigh).unwrap_or_default();
        self
    }

    /// The share of the consumption that solar energy covered, in basis points.
    pub fn green_share_bp(&self) -> Figure {
        let both = self
            .green
            .value()
            .zip(self.used.value().filter(|energy| *energy > 0));
        let share = both.map(|(green, used)| green * 10_000 / used);
        Observed::new(share, self.green.is_measured())
    }

    /// Takes the place of a trace's totals, and divides the green energy among its points, apart
    /// from what the batteries kept. `None` if the green energy is unknown.
    pub fn divide<'a>(
        &self,
        traced: ParkUse,
        points: impl IntoIterator<Item = &'a mut PointUse>,
    ) -> Option<ParkUse> {
        let mut park = traced;
        park.green = self.green.value()?;
        park.used = self.used.value()?;
        park.generated = self.generated.value()?;
        park.exported = self.exported.value().unwrap_or(traced.exported);

        if park != traced {
            let delivered = (park.green - traced.stored + traced.returned).max(0);
            for point in points {
                point.follow_park(traced.green, delivered);
            }
        }
        Some(park)
    }
}

/// Months add up, and a sum is unknown if any month's figure is.
impl Sum for ParkFigures {
    fn sum<I: Iterator<Item = ParkFigures>>(months: I) -> ParkFigures {
        let add = |sum: ParkFigures, it: ParkFigures| ParkFigures {
            imported: sum.imported + it.imported,
            generated: sum.generated + it.generated,
            exported: sum.exported + it.exported,
            used: sum.used + it.used,
            green: sum.green + it.green,
            co2_ug: sum.co2_ug + it.co2_ug,
        };
        months.reduce(add).unwrap_or_default()
    }
}

impl Reconciliation {
    /// Its emission factor in mg/kWh, if that is known.
    pub fn factor_mg(&self) -> Option<i128> {
        Some(self.emissions.as_ref()?.factor.milligrams_per_kwh.into())
    }

    /// Its figures at its own factor, for a reader without a trace.
    pub fn figures(&self) -> ParkFigures {
        ParkFigures::of_month(Some(self), Observed::Unknown, self.factor_mg())
    }
}
