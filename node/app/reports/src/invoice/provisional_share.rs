//! A share of the common areas and losses on a paper that precedes the month's approval.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::LineKind;
use wattle_formats::record::SharedEnergy;
use wattle_market::interval::LocalMonth;
use wattle_market::resale::WHOLE_BP;
use wattle_words::shown;

use super::{Bill, Item};
use crate::account::fen;
use crate::shared_energy::{grid_cost, grid_energy};

/// Why a share can still change.
#[derive(Debug, Clone, Copy)]
pub(super) enum ProvisionalShare {
    /// The draft has it, at a rate that depends on data to come.
    Forecast,
    /// It was added to the draft.
    Added {
        /// The month whose rate it has.
        month: LocalMonth,
        rate_bp: u32,
        /// The cost of the grid energy that bears it.
        cost: i128,
    },
}

impl ProvisionalShare {
    pub(super) fn is_added(self) -> bool {
        matches!(self, ProvisionalShare::Added { .. })
    }

    pub(super) fn sentence(&self) -> String {
        match *self {
            ProvisionalShare::Forecast => tr!(
                "The shared energy is provisional, because its rate depends on data that arrives \
                 by the close. The bill settles any difference."
            ),
            ProvisionalShare::Added {
                month,
                rate_bp,
                cost,
            } => tr!(
                "The shared energy is provisional: {0} of grid energy × {1} = {2}, at the rate \
                 measured for {3}. The bill settles any difference.",
                shown::money(cost),
                shown::percent(i128::from(rate_bp)),
                shown::money(share_of(cost, rate_bp)),
                month
            ),
        }
    }
}

fn share_of(cost: i128, rate_bp: u32) -> i128 {
    fen(cost * i128::from(rate_bp) / i128::from(WHOLE_BP))
}

impl Bill {
    /// Marks the share on a payment notice as provisional.
    #[must_use]
    pub fn with_forecast_share(mut self) -> Bill {
        if self.formulas.share.is_some() {
            self.provisional_share = Some(ProvisionalShare::Forecast);
            let shares = self
                .items
                .iter_mut()
                .filter(|it| it.kind == LineKind::Losses);
            shares.for_each(|it| it.is_provisional = true);
        }
        self
    }

    /// Adds the share that a draft lacks, at the rate of `shared`. Returns what that adds to the
    /// total.
    pub(crate) fn add_share(&mut self, shared: &SharedEnergy, registry: &Registry) -> i128 {
        let details = self.invoice.billing.as_ref();
        let Some(details) = details.filter(|_| self.formulas.awaits_share) else {
            return 0;
        };
        let last = self.period.1.last_of_month(self.utc_offset_minutes);
        let cost = fen(grid_cost(&details.bill, &details.meters, registry, last));
        let energy = grid_energy(&details.bill, &details.meters, registry, last);

        // The rate replaces the park's fixed uplift, but not that of a lease.
        let fixed_bp = registry
            .billing
            .as_ref()
            .map_or(0, |it| it.terms_at(last).loss_bp);
        let added = share_of(cost, shared.rate_bp()) - share_of(cost, fixed_bp);
        let amount = self.sum_of(&[LineKind::Losses]) + added;
        let mut item = Item::new(LineKind::Losses, 0, amount, details.bill.purchases.vat_bp);
        item.shared_energy = Some(shared.share_of(energy));
        item.is_provisional = true;

        self.items.retain(|it| it.kind != LineKind::Losses);
        self.items.push(item);
        self.measure_items();
        self.total += added;
        self.account
            .iter_mut()
            .for_each(|it| it.amount_due += added);
        self.formulas.awaits_share = false;
        self.provisional_share = Some(ProvisionalShare::Added {
            month: shared.month,
            rate_bp: shared.rate_bp(),
            cost,
        });
        added
    }

    /// Adds the shares of earlier drafts to the amount due.
    pub(crate) fn add_earlier_shares(&mut self, amount: i128) {
        self.draft.iter_mut().for_each(|it| it.earlier += amount);
        self.account
            .iter_mut()
            .for_each(|it| it.amount_due += amount);
    }
}
