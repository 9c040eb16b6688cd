//! The lines of a month's utility bill on which the weighting rests.

use super::ClosedMonth;
use crate::books::{BandComparison, LeaseHours, average_price, narrow};
use crate::metering::BANDS;
use crate::record::{BasicCharge, DemandLine, UtilityLines};
use crate::registration::{MeterKind, ParticipantId};
use std::collections::BTreeMap;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};

const MONTH_DAYS: i128 = 30;

/// A band's kWh beyond its supply matter if they add this percentage to the energy's cost.
const OVERSOLD_PERCENT: i128 = 1;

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
    /// What a kWh costs in each band, with any billed remainder.
    costs: [Option<i128>; BANDS],
    /// The same for a measured kWh, which is less if more was billed in its band than can have been
    /// supplied.
    measured_costs: [Option<i128>; BANDS],
    /// An expensive band in which much more was billed than the utility's month supplied.
    pub(super) oversold: Option<BandComparison>,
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
        let explained =
            lines.filter(|stated| charges.is_some_and(|charges| stated.explain(charges)));
        let demand = line.map(|demand| BasicCharge::demand(demand.watts, demand.price));
        let basic = match lines.and_then(|stated| stated.basic) {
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
        let energies = lines.energies?.map(|energy| i128::from(energy.0));
        let mean = average_price(lines.energy_charge()?, energies.iter().sum());
        let imported = self.close.utility_bill.as_ref()?.imported;
        let remainder = lines.billed_remainder(self.utility_charges()?, imported, false)?;
        let remainder = i128::from(remainder.0);

        let costs = lines
            .prices
            .map(|price| Some(i128::from(price?.0) + remainder));
        Some(BandPrices {
            energies,
            prices: lines.prices,
            hours: known.find(|set| set.windows == lines.windows)?,
            mean: mean
                .map(|price| price + remainder)
                .filter(|price| *price > 0)?,
            costs,
            measured_costs: costs,
            oversold: None,
        })
    }

    /// Whether registers or intervals give the hours of all of a bill's energy.
    pub(super) fn is_timed(&self, id: ParticipantId) -> bool {
        self.bill_details(id)
            .is_some_and(|details| details.untimed == 0)
    }

    /// Values the kWh that were billed in a band beyond its supply at the prices of the bands in
    /// which they are missing. The supply is unknown while a plant's output is.
    pub(super) fn within_supply(&self, mut bands: BandPrices<'a>) -> BandPrices<'a> {
        if self.has_unknown_output() || self.has_unbilled_plant() {
            return bands;
        }

        let billed = self.timed_energy(&bands);
        let supplies = self.band_supplies(&bands, &billed);

        let missing = |band: usize| (bands.energies[band] - billed[band]).max(0);
        let Some(elsewhere) = mean_cost(&bands.costs, missing) else {
            return bands;
        };
        bands.oversold = bands.oversold_band(&billed, &supplies, elsewhere);

        // A reading period has other days than the utility's month at one end.
        let day = self
            .reading_period()
            .map_or(1, |reading| i128::from(reading.day));
        let days = MONTH_DAYS + (day - 1).min(32 - day);
        for (band, cost) in bands.measured_costs.iter_mut().enumerate() {
            let excess = billed[band] - supplies[band].saturating_mul(days) / MONTH_DAYS;
            if let Some(cost) = cost
                .as_mut()
                .filter(|price| excess > 0 && **price > elsewhere)
            {
                *cost -= (*cost - elsewhere).saturating_mul(excess) / billed[band].max(1);
            }
        }
        bands
    }

    /// The grid energy of the timed bills in each of the utility's bands.
    fn timed_energy(&self, bands: &BandPrices<'_>) -> [i128; BANDS] {
        let mut sums = [0_i128; BANDS];
        for (id, account) in self.accounts.iter().filter(|(id, _)| self.is_timed(*id)) {
            let points = Vec::from_iter(account.signed_meters().map(|(point, _)| point));
            let by_price = self.all.books.bill_inputs.energies.get(&(*id, self.month));

            for (price, energy) in by_price.into_iter().flatten() {
                // A price that spans several bands says nothing about any one of them.
                let intervals = bands.intervals_at(*price, &points).into_iter().flatten();
                let own = Vec::from_iter((0..BANDS).zip(intervals).filter(|entry| *entry.1 > 0));
                if let [(band, _)] = own[..] {
                    sums[band] = sums[band].saturating_add(*energy);
                }
            }
        }
        sums
    }

    /// The utility's kWh in each band plus all generation and discharge. A reading period can be
    /// longer than the utility's month.
    fn band_supplies(&self, bands: &BandPrices<'_>, billed: &[i128; BANDS]) -> [i128; BANDS] {
        let own = self.sum(|account| {
            let kinds = [
                MeterKind::Generation,
                MeterKind::Discharge,
                MeterKind::Export,
            ];
            kinds.map(|kind| account.metered(kind).max(0)).iter().sum()
        });
        let own = own + self.restated_sum(|restated| restated.generated).max(0);
        let supplied = bands
            .energies
            .iter()
            .sum::<i128>()
            .saturating_add(own)
            .max(1);
        let used = billed.iter().copied().fold(0, i128::saturating_add);

        bands.energies.map(|energy| {
            energy
                .saturating_add(own)
                .saturating_mul(used.max(supplied))
                / supplied
        })
    }
}

impl BandPrices<'_> {
    /// The band whose kWh beyond its supply gain the most over their cost `elsewhere`.
    fn oversold_band(
        &self,
        billed: &[i128; BANDS],
        supplies: &[i128; BANDS],
        elsewhere: i128,
    ) -> Option<BandComparison> {
        let gain = |band: usize| {
            let markup = self.costs[band].map_or(0, |cost| cost - elsewhere).max(0);
            (billed[band] - supplies[band]).saturating_mul(markup)
        };
        let band = (0..BANDS).max_by_key(|band| gain(*band))?;

        let cost = self.mean.saturating_mul(self.energies.iter().sum());
        (gain(band) > cost / 100 * OVERSOLD_PERCENT).then(|| BandComparison {
            band: band as u8,
            bought: WattHours(narrow(self.energies[band])),
            metered: WattHours(narrow(billed[band])),
        })
    }

    /// What a kWh of a bill costs at the utility's prices. `None` if it has no energy, or a price
    /// that no tariff of its points has.
    pub(super) fn of_bill(
        &self,
        energies: &BTreeMap<Option<Price>, i128>,
        points: &[PointId],
        is_timed: bool,
    ) -> Option<i128> {
        let costs = if is_timed {
            &self.measured_costs
        } else {
            &self.costs
        };

        let mut cost = 0_i128;
        for (price, energy) in energies {
            let intervals = self.intervals_at(*price, points)?;
            cost = cost.saturating_add(energy.saturating_mul(self.mean_in(intervals, costs)));
        }
        average_price(cost, energies.values().sum())
    }

    /// The number of intervals in each band in which some points pay a price.
    fn intervals_at(&self, price: Option<Price>, points: &[PointId]) -> Option<&[u32; BANDS]> {
        let price = price?;
        let mut tariffs = points
            .iter()
            .filter_map(|point| self.hours.points.get(point));
        tariffs.find_map(|tariff| self.hours.prices.get(&(*tariff, price)))
    }

    /// The mean price in some intervals of each band, with each band's import spread over its
    /// hours. Where the park imported nothing, only a printed price is known.
    fn mean_in(&self, intervals: &[u32; BANDS], costs: &[Option<i128>; BANDS]) -> i128 {
        let energy = |band: usize| {
            self.energies[band] * i128::from(intervals[band])
                / i128::from(self.hours.bands[band].max(1))
        };
        mean_cost(costs, energy)
            .or_else(|| mean_cost(costs, |band| intervals[band].into()))
            .unwrap_or(self.mean)
    }
}

/// The weighted mean of the bands that have a cost.
fn mean_cost(costs: &[Option<i128>; BANDS], weight: impl Fn(usize) -> i128) -> Option<i128> {
    let priced = (0..BANDS).filter_map(|band| Some((weight(band), costs[band]?)));
    let cost = priced.clone().map(|(own, cost)| own.saturating_mul(cost));
    let weights = priced.map(|(own, _)| own);
    average_price(
        cost.fold(0, i128::saturating_add),
        weights.fold(0, i128::saturating_add),
    )
}
