//! The calculations that a bill's table does not show, so that a tenant can repeat them.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::LineKind;
use wattle_formats::books::GridPurchases;
use wattle_formats::record::{AveragePrice, LossBalance, SharedEnergy, SharingRule};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;

use super::Bill;
use crate::leases::{average_formula, fixed_price};
use crate::price_basis::PriceBasis;
use crate::shared_energy;

/// What the formulas need from the registry. They become sentences only when a bill is rendered.
#[derive(Debug, Default)]
pub(super) struct FormulaInputs {
    /// The calculation of each average price, unless it is still provisional.
    average_prices: Vec<Option<AveragePrice>>,
    pub(super) share: Option<(SharedEnergy, WattHours)>,
    balance: Option<LossBalance>,
    pub(super) is_share_provisional: bool,
    /// Whether the month shares energy for which no rate is known yet.
    pub(super) awaits_share: bool,
    /// Where a draft's prices come from.
    pub(super) price_basis: PriceBasis,
    pub(super) has_default_feed_in: bool,
    pub(super) contracted_w: BTreeMap<PointId, u32>,
    pub(super) fees: BTreeMap<PointId, Money>,
    /// The first interval under the register rules.
    pub(super) registers_from: Option<DeliveryInterval>,
}

impl Bill {
    pub(super) fn formula_inputs(&self, registry: &Registry) -> FormulaInputs {
        let share = self.share(registry);
        let drafted = self.draft.map(|draft| draft.share);
        let mut inputs = FormulaInputs {
            average_prices: self.average_prices(registry),
            share,
            balance: drafted
                .map_or_else(|| registry.loss_balance_of(self.month()), |it| it?.balance),
            is_share_provisional: share
                .and(drafted.flatten())
                .is_some_and(|it| it.is_provisional),
            awaits_share: self.awaits_share(registry),
            registers_from: registry
                .leases()
                .and_then(|it| Some(it.registers_from?.max(it.from))),
            ..FormulaInputs::default()
        };

        let (first, last) = self.intervals(registry);
        let points = registry.points.iter().map(|row| &row.point);
        for point in points.filter(|it| it.participant == self.participant) {
            let contract = registry
                .capacity
                .as_ref()
                .and_then(|it| it.contract(point.id, last));
            inputs.contracted_w.insert(
                point.id,
                contract.unwrap_or(registry.lease(point, last).connection_w),
            );
            inputs.fees.extend(
                registry
                    .month_prices(point.id, (first, last))
                    .map(|it| (point.id, it.fee)),
            );
        }
        inputs
    }

    /// The calculations that the table does not show, and what is still provisional.
    pub(super) fn calculations(&self) -> Vec<String> {
        let mut all = Vec::from_iter(
            self.formulas
                .average_prices
                .iter()
                .map(|it| average_sentence(it.as_ref())),
        );
        all.extend(self.demand_deductions());
        let shared = self.formulas.share.map(|(shared, _)| shared);
        let own = shared.filter(|shared| shared.month == self.month());
        all.extend(own.as_ref().map(shared_energy::rate_formula));
        all.extend(self.formulas.price_basis.sentence(self.month()));
        if self.formulas.has_default_feed_in {
            all.push(tr!(
                "The feed-in price is Wattle's default. The office has not stated what the utility \
                 pays, which can be much less."
            ));
        }
        if self.formulas.awaits_share {
            all.push(tr!(
                "This does not include your share of the common areas and losses. The bill adds it."
            ));
        }
        if let Some(shared) = shared.filter(|_| self.formulas.is_share_provisional) {
            all.push(match own {
                Some(_) => tr!(
                    "The shared energy is provisional, because its rate depends on data that \
                     arrives by the close. The bill settles any difference."
                ),
                None => tr!(
                    "The shared energy is provisional, at the rate measured for {}. The bill \
                     settles any difference.",
                    shared.month
                ),
            });
        }

        if let Some((shared, grid)) = self.formulas.share {
            let balance = self.formulas.balance.as_ref();
            all.extend(balance.and_then(shared_energy::balance_sentence));
            all.push(tr!(
                "Your share: {0} from the grid × {1} = {2}, at the prices of your grid energy.",
                shown::energy(grid),
                shown::percent(i128::from(shared.rate_bp())),
                shown::energy(shared.share_of(grid))
            ));
        }

        // The cap refund's formula gives a positive amount, although its line is a credit.
        for item in self
            .items
            .iter()
            .filter(|item| item.kind == LineKind::CapRefund)
        {
            if let Some(formula) = self.cap_refund(item.amount) {
                let amount = shown::money(-item.amount);
                all.extend([
                    tr!("{0}: {1} = {2}.", item.label(), formula, amount),
                    cap_legend(),
                ]);
            }
        }
        all
    }

    /// The table's shares of charges as sentences.
    pub(super) fn repeated_calculations(&self) -> Vec<String> {
        let mut all = Vec::new();
        for line in self.explained_lines() {
            let is_share = match line.item.kind {
                LineKind::CapRefund => self.cap_refund(line.item.amount).is_none(),
                LineKind::Losses
                | LineKind::Capacity
                | LineKind::PowerFactor
                | LineKind::Overrun => true,
                _ => false,
            };
            if is_share {
                let amount = shown::money(line.item.amount);
                all.push(tr!(
                    "{0}: {1} = {2}.",
                    line.item.label(),
                    line.formula,
                    amount
                ));
            }
        }
        all
    }

    /// The month's shared energy and the grid energy that bears a part of it, if the bill's loss
    /// uplift was derived from it.
    fn share(&self, registry: &Registry) -> Option<(SharedEnergy, WattHours)> {
        let details = self.invoice.billing.as_ref()?;
        let last = self.period.1.last_of_month(self.utc_offset_minutes);
        let loss_bp = registry.billing.as_ref()?.terms_at(last).loss_bp;
        let shared = match self.draft {
            Some(draft) => draft.share?.shared,
            None => registry
                .shared_energy_of(self.month())
                .filter(|it| it.rate_bp() == loss_bp)?,
        };
        let grid = shared_energy::grid_energy(&details.bill, &details.meters, registry, last);
        (shared.share_of(grid) != WattHours::ZERO).then_some((shared, grid))
    }

    fn awaits_share(&self, registry: &Registry) -> bool {
        let (Some(draft), Some(details)) = (self.draft, &self.invoice.billing) else {
            return false;
        };
        let last = self.period.1.last_of_month(self.utc_offset_minutes);
        let grid = shared_energy::grid_energy(&details.bill, &details.meters, registry, last);

        registry
            .sharing_rule(self.month())
            .is_some_and(SharingRule::is_on)
            && draft.share.is_none()
            && grid.0 > 0
    }

    fn average_prices(&self, registry: &Registry) -> Vec<Option<AveragePrice>> {
        let (Some(leases), last) = (registry.leases(), self.period.1) else {
            return Vec::new();
        };
        let is_billed = |id| self.invoice.points.iter().any(|it| it.point == id);
        let points = registry.points.iter().filter(|it| is_billed(it.point.id));
        let tariffs = BTreeSet::from_iter(points.map(|it| registry.lease(&it.point, last).tariff));
        let calculation = |tariff| {
            leases.average(tariff)?;
            let price = fixed_price(tariff, registry, last);
            let applied = leases.average_prices.iter().rfind(|average| {
                average.tariff == tariff
                    && average.price() == price
                    && average.inputs.is_some_and(|it| it.month == self.month())
            });
            Some(applied.copied())
        };
        tariffs.into_iter().filter_map(calculation).collect()
    }

    /// Tenants share the park's excess by what each paid above the allowed price.
    fn cap_refund(&self, amount: i128) -> Option<String> {
        let allowed = self
            .invoice
            .points
            .iter()
            .find_map(|it| it.grid?.allowed_price)?;
        let mut grid = GridPurchases::default();
        for item in self
            .items
            .iter()
            .filter(|it| it.kind != LineKind::CapRefund)
        {
            grid.add_line(item.kind, item.energy, item.amount);
        }
        let above = grid.paid - grid.energy * i128::from(allowed.0);
        // Each line is rounded to the fen, so a full refund can be slightly above its base.
        (above > 0 && -amount <= above + above / 1_000).then(|| {
            format!(
                "({} − {} kWh × {}) × {}",
                shown::money(grid.paid),
                shown::kwh(grid.energy),
                shown::unit_price(allowed),
                shown::decimal(-amount, above, 6)
            )
        })
    }
}

fn average_sentence(applied: Option<&AveragePrice>) -> String {
    match applied.and_then(|it| Some((it.is_energy_only, average_formula(it)?))) {
        Some((true, text)) => tr!(
            "Your price follows the utility's charges for energy: {}.",
            text
        ),
        Some((false, text)) => tr!("Your price follows the utility's charges: {}.", text),
        None => tr!(
            "Your price is provisional, because it is not calculated from this month's utility bill."
        ),
    }
}

fn cap_legend() -> String {
    tr!(
        "The refund is your grid charges less your energy at the price that the cap allows, times \
         the part of all such amounts that the park as a whole collected above the cap."
    )
}
