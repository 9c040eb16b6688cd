//! How much of the park's own mix a tenant's energy and demand are worth
//! (docs/reference/overcharge.md).

use super::super::account::AccountMonth;
use super::ClosedMonth;
use super::estimate::Estimate;
use super::utility_inputs::{BandPrices, UtilityInputs};
use crate::books::reconciliation::overcharge::WeightedEnergy;
use crate::books::{LeasePrices, PricedImport, average_price};
use crate::registration::ParticipantId;
use std::collections::BTreeMap;
use wattle_market::interval::IntervalRange;

/// The highest demand price that the weighting accepts, in micro-yuan per kW. The published tables
/// reach 51.20 CNY.
pub(super) const DEMAND_PRICE_MAX: i128 = 52_000_000;
/// The lowest demand price that a utility is assumed to charge. The published tables start at
/// 35.20 CNY.
const DEMAND_PRICE_MIN: i128 = 30_000_000;
/// A point without a demand register is assumed to peak at no more than this multiple of its mean.
pub(super) const PEAK_TO_MEAN_MAX: i128 = 4;
/// The resolution of a point's share in its tenant's charges.
const SHARE_SCALE: i128 = 1_000_000_000;

/// The park's monthly figures that are needed to weight any tenant's energy. Amounts are nano-yuan,
/// and energy is in watt-hours.
pub(super) struct Weighting<'a> {
    month: ClosedMonth<'a>,
    import: &'a PricedImport,
    band_prices: Option<BandPrices<'a>>,
    /// The utility's import.
    billed: i128,
    /// Its charges.
    charges: i128,
    /// The part of the import whose hours are only estimated.
    untimed: i128,
    /// The bill's own charge for demand or capacity, or the extremes of a missing one.
    basic_charges: Vec<PossibleCharge>,
    /// The part of a basic charge that only fees can have passed on, and the sum of the fees.
    fees: (i128, i128),
}

/// What the utility may have charged for demand or capacity.
#[derive(Clone, Copy)]
struct PossibleCharge {
    /// The park's peak, in watts.
    peak_w: i128,
    amount: i128,
    is_stated: bool,
}

/// The part of a tenant's charges that belongs to one of its points.
struct PointCharges<'a> {
    lease: &'a LeasePrices,
    /// The value of its energy, at the utility's prices or else at the lease's.
    own: i128,
    /// The value of the billed import at the same prices.
    whole: Estimate,
    /// Its charges for demand or capacity.
    basic: i128,
}

/// `value × part ÷ whole`. It saturates, because the entries may be forged.
fn saturating_mul_div(value: i128, part: i128, whole: i128) -> i128 {
    value.saturating_mul(part) / whole.max(1)
}

impl<'a> ClosedMonth<'a> {
    /// `None` without the park's load curve, or without the utility's price.
    pub(super) fn weighting(&self, inputs: UtilityInputs<'_>) -> Option<Weighting<'a>> {
        let import = self.inputs?.import.as_ref()?;
        let billed = i128::from(self.close.utility_bill.as_ref()?.imported.0);
        let basic_charges = self.basic_charges(inputs, import, billed);

        let mut leases = import.leases.values();
        let is_passed_on = leases.any(|lease| lease.demand_price > 0 || lease.capacity_charge > 0);
        let is_left_to_fees = inputs.basic.is_some_and(|basic| basic.price.0 > 0) && !is_passed_on;
        let basic = basic_charges.first().filter(|_| is_left_to_fees);
        let fees = self.sum(|account| account.grid.fees.max(0));

        Some(Weighting {
            month: *self,
            import,
            band_prices: self
                .band_prices(inputs)
                .map(|prices| self.within_supply(prices)),
            billed,
            charges: self.utility_charges()?,
            untimed: self.untimed_import(import),
            fees: (basic.map_or(0, |charge| charge.amount.min(fees)), fees),
            basic_charges,
        })
    }

    fn basic_charges(
        &self,
        inputs: UtilityInputs<'_>,
        import: &PricedImport,
        billed: i128,
    ) -> Vec<PossibleCharge> {
        // No peak is below the average load.
        let intervals = import.intervals.max(1);
        let mean = 4 * billed / intervals;
        let estimated = 4 * import.peak + 4 * (billed - import.energy).max(0) / intervals;
        let peaks = match inputs.basic.filter(|charge| !charge.is_capacity) {
            Some(demand) => vec![i128::from(demand.watts).max(mean)],
            None if self.close.sums.has_estimates => {
                vec![mean.min(estimated), estimated.max(self.sum_of_peaks())]
            }
            None => vec![estimated],
        };

        let basic = inputs.basic.filter(|charge| charge.price.0 > 0);
        let prices = match basic {
            Some(it) => vec![i128::from(it.price.0).min(DEMAND_PRICE_MAX)],
            None if inputs.explained.is_some() => vec![0],
            None => vec![DEMAND_PRICE_MIN, DEMAND_PRICE_MAX],
        };
        let capacity = basic
            .filter(|charge| charge.is_capacity)
            .map(|charge| charge.watts.into());

        let mut all = Vec::new();
        for peak_w in peaks {
            all.extend(prices.iter().map(|price| {
                let price = saturating_mul_div(*price, import.intervals, import.calendar_intervals);
                PossibleCharge {
                    peak_w,
                    amount: price.saturating_mul(capacity.unwrap_or(peak_w)),
                    is_stated: prices.len() == 1,
                }
            }));
        }
        all
    }

    /// Without band totals, a load profile gives the hours of single registers. It also decides
    /// which of the purchases the sun covered.
    fn untimed_import(&self, import: &PricedImport) -> i128 {
        if import.line.is_some() {
            return 0;
        }

        let bills = self
            .accounts
            .iter()
            .filter_map(|entry| self.bill_details(entry.0));
        let has_guessed_sun = self.close.sums.has_estimates && !self.plants().is_empty();
        let covered = (self.sum(|account| account.purchased) - import.energy).max(0);
        bills.map(|details| details.untimed).sum::<i128>() + covered * i128::from(has_guessed_sun)
    }

    /// The park's peak if all points peaked together, in watts. A hand-read point without a
    /// recorded demand is billed for its mean.
    pub(super) fn sum_of_peaks(&self) -> i128 {
        let IntervalRange { first, last, .. } = self.period();
        let demands = &self.all.books.history.demands;
        let has_demand = |point| {
            let mut recorded = demands.range((Some(point), first)..=(Some(point), last.max(first)));
            recorded.next().is_some()
        };

        let rows = self.rows().into_iter();
        let unmeasured =
            rows.filter(|(row, _)| self.is_hand_read(row.meter) && !has_demand(row.point));
        let means = unmeasured.map(|(row, energy)| 4 * energy.max(0) / row.period.length().max(1));
        self.sum(|account| account.demand_w) + (PEAK_TO_MEAN_MAX - 1) * means.sum::<i128>()
    }
}

impl Weighting<'_> {
    /// Weights a tenant's `energy`, which it bought at an average `price`.
    pub(super) fn energies(
        &self,
        id: ParticipantId,
        account: &AccountMonth,
        energy: i128,
        price: i128,
    ) -> WeightedEnergy {
        let average = average_price(self.charges, self.billed).filter(|price| *price > 0);
        let Some((points, average)) = self.points(id, account, energy, price).zip(average) else {
            return WeightedEnergy {
                highest: energy,
                lowest: energy,
            };
        };

        let costs = |whole: fn(Estimate) -> i128, charges: i128| {
            let points = &points;
            self.basic_charges.iter().map(move |basic| {
                let each = points
                    .iter()
                    .map(|point| point.cost(whole(point.whole), charges, *basic));
                each.fold(0, i128::saturating_add)
            })
        };
        let cheap = |estimate: Estimate| {
            (estimate.value - estimate.margin_to_fail()).max(estimate.value / 2)
        };

        let (covered, fees) = self.fees;
        let fee = saturating_mul_div(account.grid.fees.max(0), covered, fees);
        let with_fee = costs(cheap, self.charges - covered).map(|cost| cost.saturating_add(fee));
        let highest = costs(cheap, self.charges).chain(with_fee).max();
        let lowest = costs(|estimate| estimate.value, self.charges).min();
        let [highest, lowest] =
            [highest, lowest].map(|cost| cost.map_or(energy, |amount| amount / average));
        WeightedEnergy { highest, lowest }
    }

    /// What the billed import would cost at a lease's energy prices, with the energy beyond the
    /// curve spread evenly.
    fn energy_cost(&self, lease: &LeasePrices) -> i128 {
        let unmetered = (self.billed - self.import.energy).max(0);
        let even = saturating_mul_div(unmetered, lease.price_sum, self.import.intervals);
        let cost = lease.energy_cost.saturating_add(even);
        saturating_mul_div(cost, self.billed, self.import.energy + unmetered)
    }

    /// A bill has one line for all of a tenant's points, so that is divided by their metered energy
    /// and their prices. `None` if no lease prices the park's import.
    fn points(
        &self,
        id: ParticipantId,
        account: &AccountMonth,
        energy: i128,
        price: i128,
    ) -> Option<Vec<PointCharges<'_>>> {
        let mut used = BTreeMap::new();
        for (point, energy) in account.signed_meters() {
            *used.entry(point).or_insert(0) += energy;
        }

        let by_price = &self.month.all.books.bill_inputs.energies;
        let by_price = by_price.get(&(id, self.month.month));
        let at_utility = self.band_prices.as_ref().zip(by_price);
        let at_utility = at_utility.and_then(|(bands, energies)| {
            let points = Vec::from_iter(used.keys().copied());
            let own = bands.of_bill(energies, &points, self.month.is_timed(id))?;
            Some((own, Estimate::exact(bands.mean.saturating_mul(self.billed))))
        });

        let prices = self.month.bill_details(id).map(|details| &details.prices);
        let spread = prices
            .and_then(|sorted| Some(i128::from(sorted.last()?.0) - i128::from(sorted.first()?.0)));
        let uncertain = self.untimed.saturating_mul(spread.unwrap_or(0)) / 2;

        let mut points = Vec::new();
        for (point, used) in used {
            let lease = self.import.leases.get(&point)?;
            let value = Some(self.energy_cost(lease)).filter(|cost| *cost > 0)?;
            let pays_basic = lease.demand_price > 0 || lease.capacity_charge > 0;
            points.push(PointCharges {
                lease,
                own: used
                    .max(1)
                    .saturating_mul((value / self.billed.max(1)).max(1)),
                whole: at_utility.map_or(Estimate { value, uncertain }, |priced| priced.1),
                basic: used.max(1) * i128::from(pays_basic),
            });
        }

        let divide =
            |points: &mut [PointCharges<'_>],
             amount,
             of: for<'p> fn(&'p mut PointCharges<'_>) -> &'p mut i128| {
                let total = points
                    .iter_mut()
                    .map(|point| *of(point))
                    .fold(0, i128::saturating_add);
                for weight in points.iter_mut().map(of) {
                    let share = saturating_mul_div(*weight, SHARE_SCALE, total);
                    *weight = saturating_mul_div(amount, share, SHARE_SCALE);
                }
            };
        let own = energy.saturating_mul(at_utility.map_or(price, |priced| priced.0));
        divide(&mut points, own, |point| &mut point.own);
        divide(&mut points, account.demand, |point| &mut point.basic);
        Some(points)
    }
}

impl PointCharges<'_> {
    /// The point's part of the utility's `charges`. Its lease passes on the charge for demand or
    /// capacity as far as both have one, and its energy bears its share of the rest.
    fn cost(&self, whole: i128, charges: i128, basic: PossibleCharge) -> i128 {
        let lease = self.lease;
        let of_lease = lease
            .demand_price
            .saturating_mul(basic.peak_w)
            .saturating_add(lease.capacity_charge);
        let passed_on = if lease.capacity_charge > 0 && !basic.is_stated {
            of_lease
        } else {
            of_lease.min(basic.amount)
        };

        let share = |part, whole| saturating_mul_div(part, SHARE_SCALE, whole);
        let rest = (charges - passed_on).max(0);
        saturating_mul_div(self.own, share(rest, whole), SHARE_SCALE).saturating_add(
            saturating_mul_div(self.basic, share(passed_on, of_lease), SHARE_SCALE),
        )
    }
}
