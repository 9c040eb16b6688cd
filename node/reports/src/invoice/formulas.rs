//! The calculations that a bill's table does not show, so that a tenant can repeat them.

use std::collections::BTreeSet;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::bill::LineKind;
use wattle_formats::books::GridPurchases;
use wattle_formats::record::SharedEnergy;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::Bill;
use crate::leases::{average_formula, fixed_price};
use crate::shared_energy;

impl Bill {
    /// One sentence for each average price, each share of a charge, the loss uplift and the cap
    /// refund.
    pub(super) fn calculations(&self, registry: &Registry) -> Vec<String> {
        let mut all = self.average_prices(registry);
        all.extend(self.demand_deductions(registry));
        if let Some((shared, grid)) = self.share(registry) {
            all.push(shared_energy::rate_formula(&shared));
            all.push(tr!(
                "Your share: {0} from the grid × {1} = {2}, at the prices of your grid energy.",
                shown::energy(grid),
                shown::percent(i128::from(shared.rate_bp())),
                shown::energy(shared.share_of(grid))
            ));
        }
        for line in self.lines(registry) {
            let (formula, legend) = match line.item.kind {
                LineKind::Losses
                | LineKind::Capacity
                | LineKind::PowerFactor
                | LineKind::Overrun => (line.formula, None),
                LineKind::CapRefund => match self.cap_refund(line.item.amount) {
                    Some(formula) => (formula, Some(cap_legend())),
                    None => (line.formula, None),
                },
                _ => continue,
            };
            // The cap refund's formula gives a positive amount, although its line is a credit.
            let amount = line.item.amount * if legend.is_some() { -1 } else { 1 };
            let (name, amount) = (line.item.label(), shown::money(amount));
            all.push(tr!("{0}: {1} = {2}.", name, formula, amount));
            all.extend(legend);
        }
        all
    }

    /// The month's shared energy and the grid energy that bears a part of it, if the bill's loss
    /// uplift was derived from it.
    pub(super) fn share(&self, registry: &Registry) -> Option<(SharedEnergy, WattHours)> {
        let shared = registry.shared_energy_of(self.month())?;
        let (details, terms) = (self.invoice.billing.as_ref()?, registry.billing.as_ref()?);
        let last = self.period.1.last_of_month(self.utc_offset_minutes);
        let grid = shared_energy::grid_energy(&details.bill, &details.meters, registry, last);
        let is_derived = terms.terms_at(last).loss_bp == shared.rate_bp();
        (is_derived && shared.share_of(grid) != WattHours::ZERO).then_some((shared, grid))
    }

    fn average_prices(&self, registry: &Registry) -> Vec<String> {
        let (Some(leases), last) = (registry.leases(), self.period.1) else {
            return Vec::new();
        };
        let is_billed = |id| self.invoice.points.iter().any(|it| it.point == id);
        let points = registry.points.iter().filter(|it| is_billed(it.point.id));
        let tariffs = BTreeSet::from_iter(points.map(|it| registry.lease(&it.point, last).tariff));
        let sentence = |tariff| {
            leases.average(tariff)?;
            let price = fixed_price(tariff, registry, last);
            let applied = leases.average_prices.iter().rfind(|it| {
                it.tariff == tariff
                    && it.price() == price
                    && it.inputs.is_some_and(|it| it.month == self.month())
            });
            Some(
                match applied.and_then(|it| Some((it.is_energy_only, average_formula(it)?))) {
                    Some((true, text)) => tr!(
                        "Your price follows the utility's charges for energy: {}.",
                        text
                    ),
                    Some((false, text)) => {
                        tr!("Your price follows the utility's charges: {}.", text)
                    }
                    None => tr!(
                        "Your price is provisional, because it is not calculated from this month's utility bill."
                    ),
                },
            )
        };
        tariffs.into_iter().filter_map(sentence).collect()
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

fn cap_legend() -> String {
    tr!(
        "The refund is your grid charges less your energy at the price that the cap allows, times \
         the part of all such amounts that the park as a whole collected above the cap."
    )
}
