//! What each tenant paid in a month, and how much of the park's own mix that would buy.

use super::super::account::AccountMonth;
use super::ClosedMonth;
use crate::books::{
    Check, ListedChange, Overcharge, OverchargeObstacle, TenantExcess, UncountedCharges,
    average_price, narrow,
};
use crate::registration::ParticipantId;
use std::collections::BTreeMap;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};

/// Exports below this share of the import move the average price by less than the tolerance.
const NEGLIGIBLE_EXPORTS_PERCENT: i128 = 2;
/// The highest plausible price of exports, unless the park passes on a higher one.
const EXPORT_PRICE_MAX: Price = Price(600_000);
/// The resolution of a point's share in its tenant's charges.
const WHOLE: i128 = 1_000_000_000;

impl ClosedMonth<'_> {
    pub(super) fn overcharge(&self, checks: &[Check]) -> Overcharge {
        let is_tenant = |(id, it): &&(ParticipantId, &AccountMonth)| {
            let is_producer = it.has_sales && it.meters.iter().all(|row| row.kind.is_credit());
            *id != self.close.sums.landlord && !is_producer && self.is_itemized()
        };
        let tenants = self.accounts.iter().filter(is_tenant);
        let sum = |at: usize| Money(narrow(tenants.clone().map(|it| it.1.uncounted[at]).sum()));
        let uncounted = UncountedCharges {
            trades: sum(0),
            wheeling: sum(1),
            late_fees: sum(2),
        };
        let tenants = tenants
            .map(|(id, account)| self.tenant(*id, account))
            .collect();
        let mut obstacles = self.missing_inputs();
        let price = |it: i128| Price(narrow(it));
        let utility_price = self
            .utility_price()
            .filter(|_| obstacles.is_empty())
            .map(price);
        let replaced = self.listed_changes().into_iter().filter_map(|it| match it {
            ListedChange::UtilityBill { old, .. } => average_price(
                i128::from(old.amount.0) + i128::from(self.export_credit().0),
                old.imported.0.into(),
            ),
            _ => None,
        });
        obstacles.extend(checks.iter().filter_map(Check::obstacle));
        let is_overstated = self.close.utility_bill.as_ref().is_some_and(|it| {
            let feed_in = self
                .inputs
                .map_or(EXPORT_PRICE_MAX, |it| it.feed_in.max(EXPORT_PRICE_MAX));
            i128::from(self.export_credit().0)
                > i128::from(it.exported.0) * i128::from(feed_in.0) + i128::from(Money::YUAN.0)
        });
        obstacles.extend(is_overstated.then_some(OverchargeObstacle::ExportPrice));
        obstacles.extend(
            self.close
                .sums
                .is_held
                .then_some(OverchargeObstacle::WholeMonth),
        );
        Overcharge::new(
            (utility_price, replaced.min().map(price)),
            (tenants, uncounted),
            obstacles,
        )
    }

    /// Without any of these, the month has no figure.
    fn missing_inputs(&self) -> Vec<OverchargeObstacle> {
        let has_exports = self.close.utility_bill.as_ref().is_some_and(|it| {
            i128::from(it.exported.0) * 100 > i128::from(it.imported.0) * NEGLIGIBLE_EXPORTS_PERCENT
        });
        let all = [
            (
                self.utility_price().is_none(),
                OverchargeObstacle::UtilityBill,
            ),
            (
                has_exports && self.export_credit() == Money::ZERO,
                OverchargeObstacle::ExportCredit,
            ),
            (!self.is_itemized(), OverchargeObstacle::ItemizedBills),
        ];
        all.into_iter().filter(|it| it.0).map(|it| it.1).collect()
    }

    /// True-ups count in the month of use, and not in the month of their bill.
    fn tenant(&self, id: ParticipantId, account: &AccountMonth) -> TenantExcess {
        let (grid, (later_energy, later_cost)) = (
            account.grid.with_fees(),
            self.all.restated(id, self.month).true_up_purchases,
        );
        let energy = grid.energy - account.carried.0 + later_energy;
        let paid = grid.paid - account.carried.1 + later_cost;
        TenantExcess::new(id, (energy, paid), self.weighted_energy(account, energy))
    }

    /// The tenant's energy and demand charges, divided by what a kWh of the park's whole import
    /// would cost under the same lease. A bill has one line for all of a tenant's points, so that
    /// is divided by their metered energy and their prices.
    fn weighted_energy(&self, account: &AccountMonth, energy: i128) -> Option<i128> {
        let import = self.inputs?.import.as_ref()?;
        let billed = self
            .close
            .utility_bill
            .as_ref()
            .map_or(0, |it| i128::from(it.imported.0));
        let (unmetered, intervals) = ((billed - import.energy).max(0), import.intervals.max(1));
        let (whole, peak_w) = (
            import.energy + unmetered,
            4 * import.peak + 4 * unmetered / intervals,
        );
        let mut used = BTreeMap::new();
        for (point, energy) in account.signed_meters() {
            *used.entry(point).or_insert(0) += energy;
        }
        let mut points = Vec::new();
        for (point, used) in used {
            let Some(lease) = import.leases.get(&point) else {
                return Some(energy);
            };
            let energy_cost = lease
                .energy_cost
                .saturating_add(unmetered.saturating_mul(lease.price_sum) / intervals);
            let demand_cost = lease
                .demand_price
                .saturating_mul(peak_w)
                .saturating_add(lease.capacity_charge);
            let [energy_price, park_price] = [energy_cost, energy_cost.saturating_add(demand_cost)]
                .map(|it| average_price(it, whole));
            let (Some(energy_price), Some(park_price @ 1..)) = (energy_price, park_price) else {
                return Some(energy);
            };
            let used = used.max(1);
            points.push((
                [
                    used.saturating_mul(energy_price.max(1)),
                    used * i128::from(demand_cost > 0),
                ],
                park_price,
            ));
        }
        let (billed_energy, billed_cost) = account.grid_energy;
        let charges = [
            energy.saturating_mul(average_price(billed_cost, billed_energy).unwrap_or(0)),
            account.demand,
        ];
        let mut weighted = 0_i128;
        for (part, charge) in charges.into_iter().enumerate() {
            let total = points
                .iter()
                .fold(0_i128, |sum, it| sum.saturating_add(it.0[part]))
                .max(1);
            for (weights, park_price) in &points {
                let share = weights[part].saturating_mul(WHOLE) / total;
                weighted =
                    weighted.saturating_add(charge.saturating_mul(share) / WHOLE / park_price);
            }
        }
        Some(weighted)
    }

    pub(super) fn listed_changes(&self) -> Vec<ListedChange> {
        let is_own = |change: &&ListedChange| match **change {
            ListedChange::Note { month, .. } | ListedChange::UtilityBill { month, .. } => {
                month == self.month
            }
            ListedChange::OpeningBalance { month, .. } => {
                matches!(self.month.0.checked_sub(month.0), Some(0 | 1))
            }
            ListedChange::MeterReplacement { interval, .. } => {
                LocalMonth::of(interval, self.all.inputs.utc_offset_minutes) == self.month
            }
        };
        self.all
            .books
            .history
            .listed
            .iter()
            .filter(is_own)
            .cloned()
            .collect()
    }
}
