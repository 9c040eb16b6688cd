//! The lines of a month's utility bill on which the weighting rests.

use super::ClosedMonth;
use crate::books::{LeaseHours, average_price};
use crate::metering::BANDS;
use crate::record::{BasicCharge, DemandLine, UtilityLines};
use std::collections::BTreeMap;
use wattle_market::point::PointId;
use wattle_market::units::Price;

#[derive(Clone, Copy)]
pub(super) struct UtilityInputs<'a> {
    /// The charge for demand or capacity.
    pub(super) basic: Option<BasicCharge>,
    /// The lines, if they explain the bill's charges.
    pub(super) explained: Option<&'a UtilityLines>,
}

/// The utility's prices in the hours of each lease.
pub(super) struct BandPrices<'a> {
    energies: [i128; BANDS],
    pub(super) prices: [Option<Price>; BANDS],
    hours: &'a LeaseHours,
    /// The mean of those prices, in micro-yuan per kWh.
    pub(super) mean: i128,
}

impl<'a> ClosedMonth<'a> {
    pub(super) fn utility_inputs(&self) -> UtilityInputs<'a> {
        let books = self.all.books;
        self.inputs_of(
            books.utility_lines(self.month),
            books.demand_line(self.month),
        )
    }

    /// The lines as they were at the approval or the close, if the office has changed them since.
    pub(super) fn replaced_utility_inputs(&self) -> Option<UtilityInputs<'a>> {
        let books = self.all.books;
        let approved = books.utility.approved(self.month);
        let replaced = books.history.replaced_lines.get(&self.month);
        let is_late = approved != books.utility_lines(self.month);
        let line = replaced.or(books.demand_line_at_approval(self.month));
        (is_late || replaced.is_some()).then(|| self.inputs_of(approved, line))
    }

    /// A demand line follows the lines that it repeats, and so is the later of the two.
    fn inputs_of(
        &self,
        lines: Option<&'a UtilityLines>,
        line: Option<&DemandLine>,
    ) -> UtilityInputs<'a> {
        let charges = self.utility_charges();
        let explained = lines.filter(|it| charges.is_some_and(|charges| it.explain(charges)));
        let demand = line.map(|it| BasicCharge::demand(it.watts, it.price));
        let basic = match lines.and_then(|it| it.basic) {
            Some(own) if own.is_capacity => Some(own),
            None if explained.is_some() => None,
            own => demand.or(own),
        };
        UtilityInputs { basic, explained }
    }

    /// `None` unless the lines explain the bill, and the state has given the leases' hours.
    pub(super) fn band_prices(&self, inputs: UtilityInputs<'_>) -> Option<BandPrices<'a>> {
        let lines = inputs.explained?;
        let mut known = self.all.inputs.restored.hours.get(&self.month)?.iter();
        let energies = lines.energies?.map(|it| i128::from(it.0));
        let mean = average_price(lines.energy_charge()?, energies.iter().sum());
        Some(BandPrices {
            energies,
            prices: lines.prices,
            hours: known.find(|it| it.windows == lines.windows)?,
            mean: mean.filter(|it| *it > 0)?,
        })
    }
}

impl BandPrices<'_> {
    /// What a kWh of a bill costs at the utility's prices. `None` if it has no energy, or a price
    /// that no tariff of its points has.
    pub(super) fn of_bill(
        &self,
        energies: &BTreeMap<Option<Price>, i128>,
        points: &[PointId],
    ) -> Option<i128> {
        let mut cost = 0_i128;
        for (price, energy) in energies {
            let price = (*price)?;
            let mut tariffs = points.iter().filter_map(|it| self.hours.points.get(it));
            let intervals = tariffs.find_map(|it| self.hours.prices.get(&(*it, price)))?;
            cost = cost.saturating_add(energy.saturating_mul(self.mean_in(intervals)));
        }
        average_price(cost, energies.values().sum())
    }

    /// The mean price in some intervals of each band, with each band's import spread over its
    /// hours. Where the park imported nothing, only a printed price is known.
    fn mean_in(&self, intervals: &[u32; BANDS]) -> i128 {
        let mean = |weight: &dyn Fn(usize) -> i128| {
            let priced = (0..BANDS).filter_map(|it| Some((weight(it), self.prices[it]?.0)));
            let cost = priced.clone().map(|(own, price)| own * i128::from(price));
            average_price(cost.sum(), priced.map(|it| it.0).sum())
        };
        let energy = |band: usize| {
            self.energies[band] * i128::from(intervals[band])
                / i128::from(self.hours.bands[band].max(1))
        };
        mean(&energy)
            .or_else(|| mean(&|band| intervals[band].into()))
            .unwrap_or(self.mean)
    }
}
