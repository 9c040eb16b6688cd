//! The one quantity and price of each line, for the printed bill, the phone and JSON alike.

use serde::Serialize;
use tr::tr;
use wattle_formats::bill::LineKind;
use wattle_market::units::Money;
use wattle_words::shown;

use super::explain::Basis;
use super::meters::days;
use super::{Bill, Item};

/// A percentage in millionths of a percent, which is how a share's price is kept.
const WHOLE: i128 = 100_000_000;

/// A line's amount as a quantity times a price.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(super) struct Measure {
    /// Thousandths of the unit.
    quantity: i128,
    unit: Unit,
    /// Millionths of a yuan per unit, or of a percent for a share.
    unit_price: i128,
    /// Whether that price gives the amount, and is not only an average.
    is_exact: bool,
    /// The occupied and total intervals, if the amount is also prorated.
    #[serde(skip_serializing_if = "Option::is_none")]
    prorated: Option<(u32, u32)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Unit {
    Kwh,
    Kw,
    Kva,
    Month,
    /// The amount of which the line is a share.
    Cny,
}

impl Measure {
    /// A quantity at a known price.
    fn at(quantity: i128, unit: Unit, unit_price: i128) -> Measure {
        Measure {
            quantity,
            unit,
            unit_price,
            is_exact: true,
            prorated: None,
        }
    }

    /// A quantity at the price that gives an amount of nano-yuan. `None` without any quantity.
    fn averaged(quantity: i128, unit: Unit, amount: i128) -> Option<Measure> {
        let unit_price = rounded(amount.checked_mul(quantity.signum())?, quantity.abs())?;
        Some(Measure {
            is_exact: amount % quantity == 0,
            ..Measure::at(quantity, unit, unit_price)
        })
    }

    /// An amount as a share of another, with two decimals if those give it to the fen.
    fn share(amount: i128, base: i128) -> Option<Measure> {
        let basis_points = rounded(amount * 10_000, base)?;
        let is_exact = (base * basis_points / 10_000 - amount).abs() <= Money::FEN.0.into();
        let unit_price = if is_exact {
            basis_points * (WHOLE / 10_000)
        } else {
            rounded(amount * WHOLE, base)?
        };
        Some(Measure {
            is_exact,
            ..Measure::at(base / 1_000_000, Unit::Cny, unit_price)
        })
    }

    /// What a line states by itself, as that of a note does.
    pub(super) fn of_item(item: &Item) -> Option<Measure> {
        let sign = if item.is_sale { -1 } else { 1 };
        let price = item.price.map(|price| i128::from(price.0));
        let energy = item.shared_energy.map_or(item.energy, |it| it.0.into());

        let measure = match (item.kind, item.demand_w, price) {
            (LineKind::Demand, Some(watts), Some(price)) => Measure::at(watts, Unit::Kw, price),
            (LineKind::Demand, Some(watts), None) => {
                return Measure::averaged(watts, Unit::Kw, item.amount);
            }
            (_, _, Some(price)) if energy != 0 => Measure::at(energy, Unit::Kwh, price),
            (_, _, Some(price)) => Measure::at(item.deducted_energy()?, Unit::Kwh, price),
            _ => return Measure::averaged(energy, Unit::Kwh, sign * item.posted),
        };
        Some(Measure {
            prorated: item.prorated,
            ..measure
        })
    }

    /// The quantity with its unit, and with any proration.
    pub(super) fn quantity_text(self) -> String {
        match self.prorated {
            Some((part, all)) => format!("{} × {}/{}", self.units(), days(part), days(all)),
            None => self.units(),
        }
    }

    fn units(self) -> String {
        let number = shown::kwh(self.quantity);
        match self.unit {
            Unit::Kwh => format!("{number} kWh"),
            Unit::Kw => format!("{number} kW"),
            Unit::Kva => format!("{number} kVA"),
            Unit::Month => tr!("1 month"),
            Unit::Cny => shown::money(self.quantity * 1_000_000),
        }
    }

    /// The price without its unit. `≈` marks an average.
    pub(super) fn price_text(self) -> String {
        let mark = if self.is_exact { "" } else { "≈" };
        let decimals = |count| shown::decimal(self.unit_price, 1_000_000, count);
        match self.unit {
            Unit::Cny if self.is_exact => shown::percent(self.unit_price / (WHOLE / 10_000)),
            Unit::Cny => format!("{mark}{} %", decimals(4)),
            Unit::Month => shown::yuan(self.unit_price * 1_000),
            _ if self.is_exact && self.unit_price % 100 != 0 => decimals(6),
            _ => format!("{mark}{}", decimals(4)),
        }
    }

    /// Both in one expression.
    pub(super) fn formula(self) -> String {
        let quantity = shown::kwh(self.quantity);
        let price = self.price_text();
        let product = match self.unit {
            Unit::Kwh => tr!("{0} kWh × {1} CNY/kWh", quantity, price),
            Unit::Kw => tr!("{0} kW × {1} CNY/kW", quantity, price),
            Unit::Kva => tr!("{0} kVA × {1} CNY/kVA", quantity, price),
            Unit::Month => tr!("1 month × {}", shown::money(self.unit_price * 1_000)),
            Unit::Cny => format!("{} × {price}", self.units()),
        };
        match self.prorated {
            Some((part, all)) => tr!("{0} × {1}/{2} days", product, days(part), days(all)),
            None => product,
        }
    }

    /// The same if it gives an amount to the fen, which each point's part is rounded to.
    fn giving(self, amount: i128) -> Option<Measure> {
        let (part, all) = self.prorated.unwrap_or((1, 1));
        let product = self.quantity * self.unit_price * i128::from(part) / i128::from(all);
        ((product - amount).abs() <= Money::FEN.0.into()).then_some(self)
    }
}

/// `None` unless the divisor is positive.
fn rounded(dividend: i128, divisor: i128) -> Option<i128> {
    (divisor > 0).then(|| (dividend + divisor / 2).div_euclid(divisor))
}

impl Bill {
    /// A line's quantity and price, if anything but its amount is known.
    pub(super) fn measure(&self, item: &Item) -> Option<Measure> {
        let mut points = self.invoice.points.iter();
        let point = points.find(|it| Some(it.point) == item.point);
        let contracted = || Some(i128::from(*self.formulas.contracted_w.get(&item.point?)?));

        let mut shares = self.invoice.billing.iter().flat_map(|it| &it.occupancy);
        let share = shares.find(|it| Some(it.point) == item.point && it.occupied < it.intervals);
        let prorated = |measure| Measure {
            prorated: share.map(|it| (it.occupied, it.intervals)),
            ..measure
        };

        match (item.kind, self.basis(item)) {
            // More kVA than the park has, or a demand above them, make a point's price a share.
            (LineKind::Capacity, _) => {
                let prices = self.capacity?;
                let at_price = Measure::at(contracted()?, Unit::Kva, prices.rate().into());
                let as_share = || Measure::share(item.amount, prices.bill()?.0.into());
                prorated(at_price).giving(item.amount).or_else(as_share)
            }
            (LineKind::Overrun, _) => {
                let excess_w = 4 * i128::from(point?.need.0) - contracted()? * 105 / 100;
                Measure::averaged(excess_w, Unit::Kw, item.amount)
            }
            (LineKind::PowerFactor, _) => {
                Measure::averaged(point?.grid?.energy.0.into(), Unit::Kwh, item.amount)
            }
            (LineKind::Fee, _) => {
                let fee = self.formulas.fees.get(&point?.point)?;
                Some(prorated(Measure::at(
                    1_000,
                    Unit::Month,
                    i128::from(fee.0) / 1_000,
                )))
            }
            (LineKind::Losses | LineKind::CapRefund, Basis::Lines(kinds)) => {
                Measure::share(item.amount, self.sum_of(kinds))
            }
            _ => Measure::of_item(item),
        }
    }

    /// Gives each line its quantity and price, once its amounts are final.
    pub(super) fn measure_items(&mut self) {
        let measures = Vec::from_iter(self.items.iter().map(|item| self.measure(item)));
        for (item, measure) in self.items.iter_mut().zip(measures) {
            item.measure = measure;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const YUAN: i128 = 1_000_000_000;

    #[test]
    fn only_rounded_prices_and_percentages_are_marked_as_approximate() {
        let price = |amount, energy| Measure::averaged(energy, Unit::Kwh, amount).unwrap();
        assert_eq!(price(6 * YUAN, 10_000).price_text(), "0.6000");
        assert_eq!(price(-675_685 * 7, -7).price_text(), "0.675685");
        assert_eq!(price(2 * YUAN, 3_000).price_text(), "≈0.6667");

        let share = |amount, base| Measure::share(amount * YUAN, base * YUAN).map(Measure::formula);
        assert_eq!(share(9, 300).unwrap(), "300.00 CNY × 3.00 %");
        assert_eq!(share(-200, 3_000).unwrap(), "3,000.00 CNY × ≈-6.6667 %");
        assert_eq!(share(1, 0), None);
    }
}
