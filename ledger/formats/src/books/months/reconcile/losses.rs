//! The losses that a month adds to the account of shared losses (docs/reference/shared-energy.md).

use super::ClosedMonth;
use super::energy::supply;
use super::periods::{Overhang, ROUND_SPREAD};
use crate::books::{LIMITS, ListedChange, narrow};
use crate::record::{LossBalance, LossBasis, SharedEnergy};
use wattle_market::interval::{IntervalRange, LocalMonth};
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::WattHours;

/// Late readings that lower the losses by less than this share of the import are not prorated, as
/// on a spreadsheet. The next month's losses are then as much higher.
const NEGLIGIBLE_OVERHANG_BP: i128 = 50;

/// A recorded balance may exceed the recalculated one by this share of the tenants' energy, because
/// a tenancy that was corrected since changes the proration.
const SLACK_BP: i128 = 10;

/// The grid's side of a month's losses.
struct GridEnergy {
    /// The net import, less what aligns the interval meters with its period.
    net: i128,
    period: IntervalRange,
    overhangs: [Overhang; 2],
}

impl GridEnergy {
    fn starts_with_round(&self) -> bool {
        self.overhangs[0].is_within(ROUND_SPREAD)
    }

    fn ends_with_round(&self) -> bool {
        self.overhangs[1].is_within(ROUND_SPREAD)
    }
}

impl ClosedMonth<'_> {
    pub(super) fn recorded_loss_balance(&self) -> Option<LossBalance> {
        let balances = &self.all.books.history.sharing.balances;
        balances.get(&self.month).copied()
    }

    /// The month's balance by its bills as they were issued, before it shares anything.
    pub(super) fn drafted_loss_balance(&self) -> LossBalance {
        let earlier = Vec::from_iter(self.earlier_balances());
        let previous = earlier.first().filter(|balance| balance.last.is_some());
        let corrected = earlier.iter().map(|balance| self.corrected(balance));
        let mut balance = LossBalance {
            month: self.month,
            basis: LossBasis::Unaligned,
            brought_forward: WattHours(narrow(corrected.map(|balance| unshared(&balance)).sum())),
            added: WattHours::ZERO,
            shared: WattHours::ZERO,
            last: None,
            overhang: WattHours::ZERO,
            last_rate_bp: self.last_measured_rate(|balance| self.corrected(balance)),
        };

        // A true-up corrects the estimate in the previous month's losses.
        let true_ups = previous.map_or(0, |_| self.billed_true_ups());
        balance.added = WattHours(narrow(-true_ups));
        let Some(grid) = self.grid_energy() else {
            return balance;
        };

        // The account continues where the previous month's ended. Otherwise it needs a whole round.
        let [before, after] = grid.overhangs;
        let continued =
            previous.filter(|balance| balance.last.map(|at| at.next()) == Some(grid.period.first));
        // A round on the 28th can lie exactly on the limit, where the rounding must not decide.
        let [starts, ends] = grid.overhangs.map(|end| end.is_within(ROUND_SPREAD + 1));
        let is_whole = starts && ends;
        let opening = match continued {
            Some(previous) => -i128::from(previous.overhang.0),
            None if is_whole => before.net_use,
            None => return balance,
        };

        let negligible = grid.net.saturating_mul(NEGLIGIBLE_OVERHANG_BP) / i128::from(WHOLE_BP);
        let is_negligible = (0..negligible).contains(&after.net_use);
        let overhang = if is_negligible { 0 } else { after.net_use };
        let unprorated = grid.net + i128::from(self.close.sums.net.0);
        let added = unprorated - true_ups + opening + overhang;
        if continued.is_none() && !self.can_open_account(added) {
            return balance;
        }

        balance.added = WattHours(narrow(added));
        balance.overhang = WattHours(narrow(overhang));
        balance.last = Some(grid.period.last);
        if ends {
            balance.basis = LossBasis::Measured;
        }
        balance
    }

    /// Whether the account may start with these losses. A wrong opening register never cancels
    /// out, whereas a wrong closing reading returns in the next month with the opposite sign.
    fn can_open_account(&self, losses: i128) -> bool {
        let share = losses.saturating_mul(WHOLE_BP.into()) / supply(&self.energy()).max(1);
        let lowest = *LIMITS.losses_bp.start();
        let earlier = self.earlier(1).and_then(|month| month.energy().losses_bp);

        let highest = if self.has_unread_meter() {
            i128::MAX
        } else if earlier.is_some_and(|losses_bp| i128::from(losses_bp) < lowest) {
            *LIMITS.losses_bp.end()
        } else {
            LIMITS.contradicting_losses_bp
        };
        (lowest..=highest).contains(&share)
    }

    /// The main meter's energy, or the utility bill's if only that ends with the round.
    fn grid_energy(&self) -> Option<GridEnergy> {
        let unequal = self.unequal_periods();
        let is_moved = self.reading_period().is_none() && unequal.bills_and_utility;
        if self.close.sums.is_held || unequal.bills_and_main {
            return None;
        }

        let over = |period, net| GridEnergy {
            net,
            period,
            overhangs: self.overhangs(period),
        };
        let (main, bill) = self.grid_at_close();
        // The bill's import already includes the transformer's losses.
        let adjustment = self.added_losses_at_close() - self.interval_difference();
        let main = main.map(|net| over(self.grid_period(), net + adjustment));
        let bill = bill.map(|net| over(self.period(), net));

        match (main, bill) {
            // Moved readings are comparable as they are, or not at all.
            (main, _) if is_moved => main.map(|metered| GridEnergy {
                overhangs: Default::default(),
                ..metered
            }),
            // A large tenant's missed reading also moves the bills' end to that of the month.
            (Some(main), Some(bill)) if main.starts_with_round() && !bill.starts_with_round() => {
                Some(main)
            }
            (Some(main), Some(bill)) if !main.ends_with_round() && bill.ends_with_round() => {
                Some(bill)
            }
            (main, bill) => main.or(bill),
        }
    }

    /// The net use that the month's bills add to earlier months.
    fn billed_true_ups(&self) -> i128 {
        let books = self.all.books;
        let offset = self.all.inputs.utc_offset_minutes;
        let own = books.true_ups.iter().zip(books.whole_true_ups(offset));
        own.filter(|((_, it), _)| LocalMonth::of(it.last, offset) == self.month)
            .map(|(_, change)| change.energy().net_import())
            .sum()
    }

    /// The balances of the months just before, latest first. A month without one ends the account.
    fn earlier_balances(&self) -> impl Iterator<Item = LossBalance> {
        let balances = &self.all.books.history.sharing.balances;
        let months = (0..self.month.0).rev().map(LocalMonth);
        months.map_while(|month| balances.get(&month).copied())
    }

    /// An earlier month's balance after its corrections. Those debit no neighbor, so higher losses
    /// count only as far as they undo negative ones.
    fn corrected(&self, balance: &LossBalance) -> LossBalance {
        let Some(own) = self
            .all
            .month(balance.month)
            .filter(|_| balance.last.is_some())
        else {
            return *balance;
        };

        let net =
            |energies: (WattHours, WattHours)| i128::from(energies.0.0) - i128::from(energies.1.0);
        let main = own
            .listed_changes()
            .into_iter()
            .filter_map(|listed| match listed {
                ListedChange::MainMeter { old, new, .. } => Some(net(new) - net(old?)),
                _ => None,
            });
        let change = main.sum::<i128>() - own.restated_sum(|restated| restated.noted_net_use);

        let added = i128::from(balance.added.0);
        let corrected = balance.corrected(WattHours(narrow((added + change).min(added.max(0)))));
        LossBalance {
            shared: corrected.shared.min(balance.shared),
            ..corrected
        }
    }

    /// The losses of the latest earlier month that measured them, in basis points of its basis.
    fn last_measured_rate(&self, correct: impl Fn(&LossBalance) -> LossBalance) -> Option<u32> {
        let records = &self.all.books.history.sharing;
        let rate = |(month, shared): (&LocalMonth, &SharedEnergy)| {
            let losses = match records.balances.get(month) {
                Some(it) if it.basis == LossBasis::Measured => correct(it).added,
                Some(_) => return None,
                None => shared.losses?,
            };
            let only_losses = SharedEnergy {
                common_use: WattHours::ZERO,
                losses: Some(losses),
                ..*shared
            };
            Some(only_losses.rate_bp())
        };
        records
            .calculations
            .range(..self.month)
            .rev()
            .find_map(rate)
    }

    /// Whether the bills justify a recorded balance. The office may share less than it could.
    pub(super) fn justifies(&self, recorded: &LossBalance, basis: i128) -> bool {
        let own = self.drafted_loss_balance();
        let wide = |energy: WattHours| i128::from(energy.0);
        let slack = basis * SLACK_BP / i128::from(WHOLE_BP);

        // A correction of an earlier month may have come before or after the approval.
        let earlier = self.earlier_balances();
        let brought: i128 = earlier
            .map(|balance| unshared(&balance).max(unshared(&self.corrected(&balance))))
            .sum();
        let last_rate_bp = own
            .last_rate_bp
            .max(self.last_measured_rate(|balance| *balance));

        let shareable = match recorded.basis {
            LossBasis::Measured if own.basis == LossBasis::Measured => wide(recorded.available()),
            LossBasis::Provisional if own.last.is_some() => {
                basis * i128::from(last_rate_bp.unwrap_or(0)) / i128::from(WHOLE_BP)
            }
            _ => 0,
        };
        let with_next = |balance: &LossBalance| wide(balance.added) - wide(balance.overhang);
        let is_added_justified = recorded.last.is_none() && recorded.added == WattHours::ZERO
            || wide(recorded.added) <= wide(own.added) + slack
                && with_next(recorded) <= with_next(&own) + slack;

        is_added_justified
            && wide(recorded.brought_forward) <= brought + slack
            && (0..=shareable + slack).contains(&wide(recorded.shared))
    }
}

/// What one month leaves to be shared.
fn unshared(balance: &LossBalance) -> i128 {
    i128::from(balance.added.0) - i128::from(balance.shared.0)
}
