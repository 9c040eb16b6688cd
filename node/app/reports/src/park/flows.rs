//! Where energy came from and where it went, for a building and for the whole park.

use std::iter::Sum;
use std::ops::AddAssign;

use wattle_formats::books::{Energy, narrow};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::BuildingId;
use wattle_market::settlement::PointSettlement;
use wattle_market::share::proportion;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

use super::ParkDay;

/// The energy of some metering points. What comes in equals what goes out.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Flows {
    /// Solar generation.
    pub solar: WattHours,
    /// Battery discharge less charging.
    pub battery: WattHours,
    /// Consumption.
    pub used: WattHours,
    /// What other points supplied.
    pub from_neighbors: WattHours,
    /// What other points took.
    pub to_neighbors: WattHours,
    /// Grid import less export.
    pub grid: WattHours,
}

impl Flows {
    /// A point's measured interval. The net energy is assigned to the grid until [`Flows::share`]
    /// is called.
    pub fn measured(solar: WattHours, battery: WattHours, used: WattHours) -> Flows {
        Flows {
            solar,
            battery,
            used,
            grid: WattHours(used.0 - solar.0 - battery.0),
            ..Flows::default()
        }
    }

    /// Lets the surpluses of one interval supply the other points in proportion, before the grid.
    pub fn share(points: &mut [Flows]) {
        let side = |sign: i64| -> Vec<(usize, WattHours)> {
            let energy = |it: &Flows| WattHours((sign * it.grid.0).max(0));
            points.iter().map(energy).enumerate().collect()
        };
        let needs = side(1);
        let surpluses = side(-1);
        Flows::exchange(points, &needs, &surpluses, WattHours(i64::MAX));
    }

    /// A point's settled interval.
    pub fn settled(line: &PointSettlement) -> Flows {
        let energy = Energy::of(line);
        let [solar, battery, used, bought, sold] = [
            energy.generated,
            energy.discharged,
            energy.used,
            energy.received,
            energy.sold - energy.exported,
        ]
        .map(|it| WattHours(narrow(it)));
        Flows::measured(solar, battery, used).trading(bought, sold)
    }

    /// Moves up to `most` from the grid to the neighbors.
    pub(crate) fn exchange(
        points: &mut [Flows],
        needs: &[(usize, WattHours)],
        surpluses: &[(usize, WattHours)],
        most: WattHours,
    ) {
        let total = |side: &[(usize, WattHours)]| side.iter().map(|(_, it)| it.0).sum::<i64>();
        let shared = most.min(WattHours(total(needs).min(total(surpluses))));
        for (index, energy) in proportion(shared, needs) {
            points[index].from_neighbors.0 += energy.0;
            points[index].grid.0 -= energy.0;
        }
        for (index, energy) in proportion(shared, surpluses) {
            points[index].to_neighbors.0 += energy.0;
            points[index].grid.0 += energy.0;
        }
    }

    /// Counts what the points exchanged as the park's own supply, which is billed as grid energy.
    pub fn leave_market(&mut self) {
        self.grid.0 += self.from_neighbors.0 - self.to_neighbors.0;
        (self.from_neighbors, self.to_neighbors) = (WattHours::ZERO, WattHours::ZERO);
    }

    pub(crate) fn trading(self, from_neighbors: WattHours, to_neighbors: WattHours) -> Flows {
        Flows {
            from_neighbors,
            to_neighbors,
            grid: WattHours(self.grid.0 - from_neighbors.0 + to_neighbors.0),
            ..self
        }
    }
}

impl AddAssign for Flows {
    fn add_assign(&mut self, other: Flows) {
        for (sum, added) in [
            (&mut self.solar, other.solar),
            (&mut self.battery, other.battery),
            (&mut self.used, other.used),
            (&mut self.from_neighbors, other.from_neighbors),
            (&mut self.to_neighbors, other.to_neighbors),
            (&mut self.grid, other.grid),
        ] {
            sum.0 = sum.0.saturating_add(added.0);
        }
    }
}

impl<'a> Sum<&'a Flows> for Flows {
    fn sum<I: Iterator<Item = &'a Flows>>(all: I) -> Flows {
        let mut sum = Flows::default();
        all.for_each(|it| sum += *it);
        sum
    }
}

/// The whole park's energy. A value that would reveal a tenant's meter is `None`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ParkTotals {
    /// Solar generation.
    pub solar: Option<WattHours>,
    /// Battery discharge less charging.
    pub battery: Option<WattHours>,
    /// Grid import less export.
    pub grid: Option<WattHours>,
    /// Consumption, which is the sum of those three.
    pub used: Option<WattHours>,
    /// What points supplied to each other.
    pub shared: Option<WattHours>,
    /// Whether the values are rounded to one significant digit, for privacy.
    pub is_rounded: bool,
    /// Whether values are missing because a meter did not report.
    pub is_incomplete: bool,
    /// The consumption of the meters that did report, if others did not.
    pub reported_use: Option<WattHours>,
    /// Whether a month's generation or import is an estimate.
    pub is_estimated: bool,
}

impl ParkTotals {
    /// The totals for a reader who may see every meter.
    pub fn of(all: Flows) -> ParkTotals {
        ParkTotals {
            solar: Some(all.solar),
            battery: Some(all.battery),
            grid: Some(WattHours(all.used.0 - all.solar.0 - all.battery.0)),
            used: Some(all.used),
            shared: Some(all.from_neighbors),
            ..ParkTotals::default()
        }
    }

    /// These public totals of a day or month in a park that publishes them. If any is withheld, all
    /// are rounded. Those that follow from consumption still need a public total consumption.
    #[must_use]
    pub fn published(self, all: ParkTotals) -> ParkTotals {
        if self.solar.and(self.grid).and(self.shared).is_some() {
            return self;
        }

        let rounded = |value: Option<WattHours>| {
            value.map(|it| WattHours(narrow(super::one_digit(it.0.into()))))
        };
        ParkTotals {
            solar: rounded(all.solar),
            battery: None,
            grid: rounded(self.used.and(all.grid)),
            used: rounded(self.used),
            shared: rounded(self.shared.or(self.used.and(all.shared))),
            is_rounded: true,
            ..ParkTotals::default()
        }
    }

    /// The totals that a day's audience may see in every one of its intervals.
    pub fn of_day(day: &ParkDay) -> ParkTotals {
        let sum = |of: fn(&super::Totals) -> Option<i64>| {
            day.intervals
                .values()
                .map(of)
                .sum::<Option<i64>>()
                .map(WattHours)
        };
        ParkTotals {
            solar: sum(|it| it.solar),
            battery: sum(super::Totals::battery),
            grid: sum(|it| it.grid),
            used: sum(|it| it.load),
            shared: sum(|it| it.traded),
            ..ParkTotals::default()
        }
    }
}

/// The time that some flows cover.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FlowPeriod {
    /// The latest interval that most meters have reported.
    Live(DeliveryInterval),
    /// A day's first and last settled interval.
    Day(DeliveryInterval, DeliveryInterval),
    /// The last closed month, whose totals have the import in place of the exchange.
    Month(LocalMonth),
}

/// The park's flows as one reader may see them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParkFlows {
    /// What they cover.
    pub period: FlowPeriod,
    /// The whole park.
    pub totals: ParkTotals,
    /// The buildings whose every meter the reader may read.
    pub buildings: Map<BuildingId, Flows>,
}

impl ParkFlows {
    /// Flows without any building's figures.
    pub fn new(period: FlowPeriod, totals: ParkTotals) -> ParkFlows {
        ParkFlows {
            period,
            totals,
            buildings: Map::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn surpluses_supply_neighbors_in_proportion_and_the_grid_takes_the_rest() {
        let point = |solar, battery, used| {
            Flows::measured(WattHours(solar), WattHours(battery), WattHours(used))
        };
        // The roof has 100 − 10 − 30 = 60 to spare, and the others need 90 and 30.
        let mut points = [point(100, -10, 30), point(0, 0, 90), point(5, 0, 35)];
        Flows::share(&mut points);
        let traded = points.map(|it| [it.to_neighbors.0, it.from_neighbors.0, it.grid.0]);
        assert_eq!(traded, [[60, 0, 0], [0, 45, 45], [0, 15, 15]]);

        let mut points = [point(100, 0, 0), point(50, 0, 0), point(0, 0, 30)];
        Flows::share(&mut points);
        let traded = points.map(|it| [it.to_neighbors.0, it.from_neighbors.0, it.grid.0]);
        assert_eq!(traded, [[20, 0, -80], [10, 0, -40], [0, 30, 0]]);
    }
}
