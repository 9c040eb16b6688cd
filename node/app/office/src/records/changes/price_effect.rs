//! What a changed price does to a bill, apart from any change in consumption.

use wattle_client::api::{BrowserChange, ChangedField as Field};
use wattle_formats::bill::{Bill, LineKind};

/// The park's tariff follows the utility's every month, and usually by less than this fraction.
const USUAL_TARIFF_CHANGE_DIVISOR: i128 = 20;

/// The parts of a bill that depend on its prices, in Wh and nano-yuan.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Charges {
    energy: i128,
    energy_cost: i128,
    demand: i128,
    fees: i128,
}

impl Charges {
    pub(super) fn of(bill: &Bill) -> Charges {
        let mut sums = Charges::default();
        for line in &bill.lines {
            let amount = i128::from(line.amount.0);
            match line.kind {
                LineKind::GridEnergy => {
                    sums.energy += i128::from(line.energy.0);
                    sums.energy_cost += amount;
                }
                LineKind::Demand | LineKind::Capacity => sums.demand += amount,
                LineKind::Fee => sums.fees += amount,
                _ => {}
            }
        }
        sums
    }

    /// The monthly charges for `new` intervals of a tenancy instead of `old` ones.
    pub(super) fn prorated(self, new: u64, old: u64) -> Charges {
        let scaled = |amount: i128| amount * i128::from(new) / i128::from(old.max(1));
        Charges {
            demand: scaled(self.demand),
            fees: scaled(self.fees),
            ..self
        }
    }

    /// The difference from the `earlier` charges, in the parts whose prices the changes concern.
    pub(super) fn effect(self, earlier: Charges, changes: &[BrowserChange]) -> Option<i128> {
        let has = |field| changes.iter().any(|it| it.field == field);
        let replaces = |field| {
            changes
                .iter()
                .any(|it| it.field == field && it.is_replacement)
        };

        let at_earlier_price = earlier.energy_cost.saturating_mul(self.energy);
        let at_earlier_price = at_earlier_price.checked_div(earlier.energy);
        let energy = at_earlier_price.and_then(|usual| {
            let difference = self.energy_cost - usual;
            let is_large = difference.abs() > usual / USUAL_TARIFF_CHANGE_DIVISOR;
            let is_repriced = replaces(Field::LeasePrice) || replaces(Field::Prices);
            (is_repriced || has(Field::Prices) && is_large).then_some(difference)
        });

        // A demand falls after an estimate, and one that is typed too low is doubted on entry.
        let demand = self.demand - earlier.demand;
        let is_misread = has(Field::Demand) && demand > earlier.demand / 2;
        let is_repriced = replaces(Field::DemandPrice) || replaces(Field::Connection);
        let demand = (is_repriced || is_misread).then_some(demand);
        let fees = replaces(Field::Fee).then_some(self.fees - earlier.fees);

        let parts = [energy, demand, fees].into_iter().flatten();
        parts.reduce(|sum, it| sum + it)
    }
}

/// Whether [`Charges::effect`] covers a change.
pub(super) fn is_price(field: Field) -> bool {
    matches!(
        field,
        Field::LeasePrice | Field::Prices | Field::DemandPrice | Field::Connection | Field::Fee
    )
}

#[cfg(test)]
mod tests {
    use wattle_formats::keys::SigningKey;

    use super::*;

    fn effect(field: Field, is_replacement: bool, now: [i128; 4]) -> Option<i128> {
        let charges = |[energy, energy_cost, demand, fees]: [i128; 4]| Charges {
            energy,
            energy_cost,
            demand,
            fees,
        };
        let key = SigningKey::from_seed(&[1; 32]).public();
        let mut change = BrowserChange::new(1, key, field);
        change.is_replacement = is_replacement;
        charges(now).effect(charges([1_000, 800, 8_400, 300]), &[change])
    }

    #[test]
    fn only_the_changed_price_counts_and_a_change_in_consumption_does_not() {
        assert_eq!(
            effect(Field::LeasePrice, true, [500, 280, 0, 0]),
            Some(-120)
        );
        assert_eq!(effect(Field::Fee, true, [500, 400, 0, 30]), Some(-270));
        assert_eq!(effect(Field::Reading, false, [500, 400, 0, 0]), None);
    }

    #[test]
    fn a_new_tariff_or_demand_counts_only_beyond_its_usual_change() {
        assert_eq!(effect(Field::Prices, false, [1_000, 770, 8_400, 300]), None);
        assert_eq!(
            effect(Field::Prices, false, [1_000, 580, 8_400, 300]),
            Some(-220)
        );
        assert_eq!(effect(Field::Demand, false, [1_000, 800, 6_000, 300]), None);
        assert_eq!(
            effect(Field::Demand, false, [1_000, 800, 84_000, 300]),
            Some(75_600)
        );
    }
}
