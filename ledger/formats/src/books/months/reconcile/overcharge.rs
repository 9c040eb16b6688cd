//! What each tenant paid in a month, and how much of the park's own mix that would buy.

use super::super::account::AccountMonth;
use super::ClosedMonth;
use super::balance::Judgment;
use super::money::NEGLIGIBLE_EXPORTS_PERCENT;
use super::weighting::Weighting;
use crate::books::ChangeSigner;
use crate::books::reconciliation::overcharge::WeightedEnergy;
use crate::books::{
    Check, ListedChange, Overcharge, OverchargeObstacle, SolarAccount, SolarResale, TenantExcess,
    UncountedCharges, average_price, narrow,
};
use crate::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price};

/// The highest plausible price of exports, unless the park passes on a higher one.
const EXPORT_PRICE_MAX: Price = Price(600_000);

impl ClosedMonth<'_> {
    pub(super) fn overcharge(
        &self,
        checks: &[Check],
        judged: &Judgment,
        solar: Option<&SolarAccount>,
    ) -> Overcharge {
        let is_tenant = |(id, it): &&(ParticipantId, &AccountMonth)| {
            *id != self.close.sums.landlord && !it.is_producer() && self.is_itemized()
        };
        let tenants = self.accounts.iter().filter(is_tenant);

        let sum = |at: usize| {
            Money(narrow(
                tenants.clone().map(|tenant| tenant.1.uncounted[at]).sum(),
            ))
        };
        let uncounted = UncountedCharges {
            trades: sum(0),
            wheeling: sum(1),
            late_fees: Money(narrow(
                tenants
                    .clone()
                    .map(|tenant| tenant.1.uncounted[2] - tenant.1.unearned_late_fees)
                    .sum(),
            )),
        };

        let inputs = self.utility_inputs();
        let weighting = self.weighting(inputs);
        let earlier = self.replaced_utility_inputs();
        let earlier = earlier.and_then(|month| self.weighting(month));

        let mut obstacles = self.missing_inputs();
        let price = |value: i128| Price(narrow(value));
        let utility_price = self
            .utility_price()
            .filter(|_| obstacles.is_empty())
            .map(price);

        let mut excesses = Vec::new();
        let mut has_replaced_line = false;
        for (id, account) in tenants {
            let (mut own, was_lower) =
                self.tenant(*id, account, [weighting.as_ref(), earlier.as_ref()]);
            has_replaced_line |= was_lower;
            match self.long_period_price(account) {
                Ok(lower) => own.long_period_price = lower.map(price),
                Err(obstacle) => obstacles.push(obstacle),
            }
            if own.energy.0 <= 0 && own.paid.0 > 0 && self.is_unread(*id, account) {
                obstacles.push(OverchargeObstacle::UnreadMeter);
            } else {
                excesses.push(own);
            }
        }

        let replaced = self
            .listed_changes()
            .into_iter()
            .filter_map(|change| match change {
                ListedChange::UtilityBill { old, .. } => average_price(
                    i128::from(old.amount.0) + i128::from(self.export_credit().0),
                    old.imported.0.into(),
                ),
                _ => None,
            });

        obstacles.extend(checks.iter().filter_map(Check::obstacle));
        let is_overstated = self.close.utility_bill.as_ref().is_some_and(|bill| {
            let feed_in = self.inputs.map_or(EXPORT_PRICE_MAX, |inputs| {
                inputs.feed_in.max(EXPORT_PRICE_MAX)
            });
            i128::from(self.export_credit().0)
                > i128::from(bill.exported.0) * i128::from(feed_in.0) + i128::from(Money::YUAN.0)
        });
        obstacles.extend(is_overstated.then_some(OverchargeObstacle::ExportPrice));
        obstacles.extend(
            self.close
                .sums
                .is_held
                .then_some(OverchargeObstacle::WholeMonth),
        );

        let mut overcharge = Overcharge::new(
            utility_price,
            replaced.min().map(price),
            excesses,
            uncounted,
            obstacles,
            has_replaced_line,
        );
        overcharge.energy_comparison = judged.balance.as_ref().map(|balance| balance.comparison());
        overcharge.confirmed_bp = Some(judged.confirmed_bp());
        let bands = self
            .band_prices(inputs)
            .map(|bands| self.within_supply(bands));
        overcharge.band_prices = bands.as_ref().map(|bands| bands.prices);
        overcharge.oversold_band = bands.and_then(|bands| bands.oversold);
        overcharge.basic_charge = inputs.basic;
        let lines = self.all.books.utility_lines(self.month);
        overcharge.surcharge = lines.and_then(|lines| lines.surcharge);
        overcharge.solar = solar.and_then(|solar_account| self.solar_resale(solar_account));
        overcharge.apply(overcharge.limit);
        overcharge
    }

    /// Whether no meter of a tenant has a closing reading, nor a true-up since.
    fn is_unread(&self, id: ParticipantId, account: &AccountMonth) -> bool {
        !account.meters.iter().any(|row| self.has_total(id, row))
            && !self.all.restated(id, self.month).has_true_ups
            && self.has_unread_meter()
    }

    fn solar_resale(&self, solar: &SolarAccount) -> Option<SolarResale> {
        let billed = self.sum(|tenant| tenant.grid_energy.0);
        let share = (i128::from(solar.resold?.0) * 10_000).checked_div(billed)?;
        (share > 0).then(|| SolarResale {
            share_bp: share.min(10_000) as u32,
            ..SolarResale::default()
        })
    }

    /// The missing inputs. Any one of them prevents calculating the month's overcharge.
    fn missing_inputs(&self) -> Vec<OverchargeObstacle> {
        let has_exports = self.close.utility_bill.as_ref().is_some_and(|bill| {
            i128::from(bill.exported.0) * 100
                > i128::from(bill.imported.0) * NEGLIGIBLE_EXPORTS_PERCENT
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
        all.into_iter()
            .filter(|entry| entry.0)
            .map(|entry| entry.1)
            .collect()
    }

    /// True-ups count in the month of use, and not in the month of their bill. Also returns whether
    /// the `earlier` lines of the utility bill allowed the tenant less.
    fn tenant(
        &self,
        id: ParticipantId,
        account: &AccountMonth,
        [weighting, earlier]: [Option<&Weighting<'_>>; 2],
    ) -> (TenantExcess, bool) {
        let grid = account.grid.with_fees();
        let (later_energy, later_cost) = self.all.restated(id, self.month).true_up_purchases;
        let energy = grid.energy - account.carried.0 + later_energy;
        let paid = grid.paid - account.carried.1 + later_cost;

        // A first bill without a reading has no energy, so only its true-up has a price.
        let (billed_energy, billed_cost) = account.grid_energy;
        let price = average_price(billed_cost, billed_energy)
            .or(average_price(later_cost, later_energy))
            .unwrap_or(0);

        let [weighted, earlier] =
            [weighting, earlier].map(|weights| Some(weights?.energies(id, account, energy, price)));
        let lower = weighted.zip(earlier);
        let lower = lower.filter(|(now, earlier)| earlier.highest < now.lowest);
        let lower = lower.map(|(now, earlier)| WeightedEnergy {
            lowest: earlier.highest,
            ..now
        });

        let paid = paid + account.unearned_late_fees;
        let own = TenantExcess::new(id, energy, paid, lower.or(weighted));
        (own, lower.is_some())
    }

    pub(super) fn listed_changes(&self) -> Vec<ListedChange> {
        self.signed_changes().0
    }

    /// The listed changes, and the signer of each.
    pub(super) fn signed_changes(&self) -> (Vec<ListedChange>, Vec<Option<ChangeSigner>>) {
        let is_own = |change: &ListedChange| match *change {
            ListedChange::Note { month, .. }
            | ListedChange::UtilityBill { month, .. }
            | ListedChange::DemandLine { month, .. }
            | ListedChange::MainMeter { month, .. } => month == self.month,
            ListedChange::OpeningBalance { month, .. } => {
                matches!(self.month.0.checked_sub(month.0), Some(0 | 1))
            }
            ListedChange::MeterReplacement { interval, .. } => {
                LocalMonth::of(interval, self.all.inputs.utc_offset_minutes) == self.month
            }
        };
        let signer = |key| ChangeSigner {
            key,
            is_browser: self.all.inputs.office_browsers.contains(&key),
        };

        let history = &self.all.books.history;
        let own = history
            .listed
            .iter()
            .zip(&history.signers)
            .filter(|(change, _)| is_own(change));
        own.map(|(change, key)| (change.clone(), key.map(signer)))
            .unzip()
    }
}
