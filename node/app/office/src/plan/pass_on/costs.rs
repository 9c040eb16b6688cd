//! Who bears each cost of a utility bill.

use tr::tr;
use wattle_formats::record::UtilityLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Price, WattHours};
use wattle_words::shown;

use super::{PassOn, billed_period, common_areas};
use crate::Park;
use crate::plan::reading_rule::{hand_reading_day, unmeasured_losses};

/// A bill with the office's choices for its month.
pub(super) struct ChosenBill<'a> {
    pub(super) lines: &'a UtilityLines,
    /// The charges for purchases, in nano-yuan.
    pub(super) purchases: i128,
    pub(super) imported: WattHours,
    pub(super) choices: PassOn,
}

/// A cost besides the energy that tenants use themselves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cost {
    /// The charge for capacity or demand, in nano-yuan.
    Basic(i128),
    TransformerLosses(WattHours),
    /// The power factor adjustment and the excess demand charge, in nano-yuan.
    Adjustments(i128),
    /// What no line explains, in nano-yuan.
    Remainder(i128),
    CommonAreas,
    LineLosses,
}

/// Who pays a cost, and through what. A preview lists them in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::VariantArray)]
pub(super) enum Bearer {
    /// The tenants, in their prices per kWh.
    Prices,
    /// The tenants, in proportion to their kVA.
    Capacities,
    /// The tenants, in proportion to their energy.
    Shares,
    /// The tenants, through the park's own demand price or loss uplift.
    Terms,
    Landlord,
}

impl ChosenBill<'_> {
    /// Each cost that the month has, with its one bearer.
    pub(super) fn costs(&self, park: Park<'_>) -> Vec<(Cost, Bearer)> {
        let lines = self.lines;
        let choices = &self.choices;
        let (has_demand_price, has_uplift) = own_terms(lines.month, park);
        let bearer = |is_chosen: bool, chosen, has_terms: bool| match (is_chosen, has_terms) {
            (true, _) => chosen,
            (false, true) => Bearer::Terms,
            (false, false) => Bearer::Landlord,
        };

        let basic = lines.basic.map_or(0, |it| it.amount());
        let of_basic = bearer(
            choices.capacity == Some(true),
            Bearer::Capacities,
            has_demand_price,
        );
        let of_adjustments = bearer(choices.power_factor == Some(true), Bearer::Shares, false);
        let of_remainder = bearer(lines.bills_remainder, Bearer::Prices, false);
        let has_common = choices
            .common_areas
            .as_ref()
            .is_some_and(|it| !it.is_empty());
        let unmeasured = unmeasured_losses(hand_reading_day(lines.month, park), park.registry);
        let shares = unmeasured.map_or(Bearer::Shares, |_| Bearer::Landlord);
        let of_losses = bearer(self.shares_losses(), shares, has_uplift);

        // The charge for losses that no band includes is a part of the remainder, unless shared.
        let unlisted = lines.unlisted_losses(self.imported);
        let is_in_prices = unlisted > 0 && lines.bills_remainder && !self.shares_losses();
        let of_transformer = if is_in_prices {
            Bearer::Prices
        } else {
            of_losses
        };
        let remainder = lines
            .remainder(self.purchases)
            .map_or(0, |it| it - unlisted);

        let mut all = vec![
            (Cost::Basic(basic), of_basic),
            (Cost::TransformerLosses(lines.added_losses), of_transformer),
            (
                Cost::Adjustments(lines.adjustments.0.into()),
                of_adjustments,
            ),
            (Cost::Remainder(remainder), of_remainder),
            (Cost::LineLosses, of_losses),
        ];
        if !common_areas(lines.month, park).is_empty() {
            all.push((Cost::CommonAreas, bearer(has_common, Bearer::Shares, false)));
        }
        all.retain(|(cost, _)| !cost.is_negligible());
        all
    }

    /// The remainder per kWh that the tenants' prices include. `None` if it is unknown.
    pub(super) fn billed_remainder(&self) -> Option<Price> {
        self.lines
            .billed_remainder(self.purchases, self.imported, self.shares_losses())
    }

    fn shares_losses(&self) -> bool {
        self.choices.losses == Some(true)
    }
}

/// Whether the park has a demand price, and whether it has a fixed loss uplift.
fn own_terms(month: LocalMonth, park: Park<'_>) -> (bool, bool) {
    let registry = park.registry;
    let period = billed_period(month, park);
    let terms = park.month_terms(period.first);
    let uplift = park.billing_terms(period.last).loss_bp;
    let shared = registry.shared_energy_of(month);

    (
        terms.is_some_and(|it| it.prices.demand > 0),
        shared.map_or(uplift, |it| it.replaced_bp) > 0,
    )
}

impl Cost {
    /// A bill rounds each of its lines, which leaves less than a yuan.
    fn is_negligible(self) -> bool {
        match self {
            Cost::Basic(amount) | Cost::Adjustments(amount) | Cost::Remainder(amount) => {
                amount.abs() < wattle_market::units::Money::YUAN.0.into()
            }
            Cost::TransformerLosses(energy) => energy == WattHours::ZERO,
            Cost::CommonAreas | Cost::LineLosses => false,
        }
    }

    /// Its name and size, as a part of a sentence.
    pub(super) fn text(self) -> String {
        match self {
            Cost::Basic(amount) => tr!("the capacity or demand charge of {}", shown::money(amount)),
            Cost::TransformerLosses(energy) => {
                tr!("the transformer losses of {}", shown::energy(energy))
            }
            Cost::Adjustments(amount) => tr!("the adjustments of {}", shown::money(amount)),
            Cost::Remainder(amount) => tr!("the remainder of {}", shown::money(amount)),
            Cost::CommonAreas => tr!("the common areas"),
            Cost::LineLosses => tr!("the park's own losses"),
        }
    }
}

impl Bearer {
    /// The label of its costs in a preview.
    pub(super) fn label(self) -> String {
        match self {
            Bearer::Landlord => tr!("Borne by the landlord"),
            Bearer::Prices => tr!("In the tenants' prices"),
            Bearer::Capacities => tr!("Shared by kVA"),
            Bearer::Shares => tr!("Shared by kWh"),
            Bearer::Terms => tr!("Covered by the park's terms"),
        }
    }
}
