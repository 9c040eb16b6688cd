//! Recalculates a month's sharing rate from its bills and the main meter.

use std::collections::BTreeMap;

use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;

use super::{ClosedMonth, Reconciler};
use crate::books::months::derivation::SharingRate;
use crate::books::{Books, ListedChange, MainMeterTotals, ReconciliationInputs, narrow};
use crate::record::{SharedEnergy, UtilityLines};

impl Books {
    /// The events that [`Books::first_entry`] accepted as a sharing rate, but that the bills of
    /// their month do not explain. They are corrections.
    pub fn unexplained_entries(&self, inputs: &ReconciliationInputs) -> BTreeMap<u64, LocalMonth> {
        let rates = &self.history.derivation.sharing_rates;
        if rates.is_empty() {
            return BTreeMap::new();
        }

        let all = Reconciler::new(self, inputs, &|_| None, self.check_balances(inputs));
        let unexplained = rates.iter().filter(|(month, rate)| {
            all.month(**month)
                .is_some_and(|closed| !closed.explains(rate))
        });
        unexplained
            .flat_map(|(month, rate)| rate.events.iter().map(|event| (*event, *month)))
            .collect()
    }

    /// The latest unclosed month whose sharing rate only a draft can explain.
    pub fn awaited_draft(&self) -> Option<LocalMonth> {
        let mut months = self.history.derivation.sharing_rates.keys().copied();
        months.rfind(|month| !self.closes.contains_key(month))
    }
}

impl ClosedMonth<'_> {
    /// The office's record only says which parts it left out for lack of a reading.
    fn explains(&self, rate: &SharingRate) -> bool {
        let Some(recorded) = self.shared_energy() else {
            return rate.latest_bp == rate.original_bp;
        };

        let mut common_use = 0;
        let mut basis = 0;
        for (_, account) in self.accounts {
            let use_of = |point| {
                account
                    .signed_meters()
                    .filter(|entry| entry.0 == point)
                    .map(|entry| entry.1)
                    .sum::<i128>()
            };
            let common: i128 = rate
                .common_points
                .iter()
                .map(|point| use_of(*point).max(0))
                .sum();
            common_use += common;
            basis += (account.purchased - common).max(0);
        }

        let losses = match self.recorded_loss_balance() {
            Some(balance) if self.justifies(&balance, basis) => Some(balance.shared.0.into()),
            Some(_) => return false,
            None => self.unprorated_losses(),
        };
        let losses = losses.filter(|_| rate.shares_losses && recorded.losses.is_some());
        let shared = SharedEnergy {
            common_use: recorded.common_use.min(WattHours(narrow(common_use))),
            losses: losses.map(|energy| WattHours(narrow(energy))),
            basis: WattHours(narrow(basis)),
            ..recorded
        };
        shared.rate_bp() == rate.latest_bp
    }

    /// The losses that versions without a balance shared, before any true-up or correction.
    fn unprorated_losses(&self) -> Option<i128> {
        let (main, bill) = self.grid_at_close();
        Some(main.or(bill)? + i128::from(self.close.sums.net.0) - self.interval_difference())
    }

    /// The net import by the main meter and by the utility bill, before either was corrected.
    pub(super) fn grid_at_close(&self) -> (Option<i128>, Option<i128>) {
        let [main, bill] = self.totals_at_close();
        self.net_imports(main, bill)
    }

    /// The transformer losses that the utility added, by the month's inputs at its approval.
    pub(super) fn added_losses_at_close(&self) -> i128 {
        let [main, bill] = self.totals_at_close();
        let lines = self.all.books.utility.approved(self.month);
        let all = main.zip(bill).zip(lines);
        all.map_or(0, |((main, bill), it)| {
            self.added_losses(it, main.0, bill.0)
        })
    }

    /// The stated transformer losses, as far as the billed import exceeds the main meter's.
    fn added_losses(&self, lines: &UtilityLines, metered: WattHours, billed: WattHours) -> i128 {
        let period = self.reading_period().unwrap_or_default();
        let metered = period.prorated(metered, self.close.sums.period);
        let excess = i128::from(billed.0) - i128::from(metered.0);
        excess.clamp(0, lines.added_losses.0.into())
    }

    /// The totals of the main meter and of the utility bill, before either was corrected.
    fn totals_at_close(&self) -> [Option<MainMeterTotals>; 2] {
        let mut main = self.read_main_meter();
        let mut bill = self
            .close
            .utility_bill
            .as_ref()
            .map(|utility| (utility.imported, utility.exported));

        for change in self.listed_changes().into_iter().rev() {
            match change {
                ListedChange::MainMeter { old, .. } => main = old,
                ListedChange::UtilityBill { old, .. } => bill = Some((old.imported, old.exported)),
                _ => {}
            }
        }
        [main, bill]
    }
}
