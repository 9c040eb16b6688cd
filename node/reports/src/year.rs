//! The park's year: the landlord's money, the solar energy and the CO₂, month by month.

use std::ops::Add;

use tr::tr;
use wattle_client::api::GreenPark;
use wattle_formats::books::{Observed, Reconciliation, SolarFlows};
use wattle_formats::yearly::Purchases;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;

use crate::park::Ratio;
use crate::sheet::{Cell, Sheet};
use crate::usage::month_name;
pub use crate::zero_carbon::ZeroCarbonGap;

/// The months of one calendar year that have begun.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Year {
    /// The year.
    pub year: u32,
    /// Its months, oldest first.
    pub months: Vec<YearMonth>,
    /// The green power that is declared as bought. It never lowers the CO₂ of the months.
    pub purchases: Purchases,
}

/// One month. Energy is in Wh, and money is in nano-yuan and includes VAT.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct YearMonth {
    /// The month.
    pub month: LocalMonth,
    /// Its green energy, unless it awaits its readings.
    pub green: Observed<GreenPark>,
    /// The CO₂ of the park's import, in micrograms.
    pub co2_ug: Observed<i128>,
    /// Its solar account, once the month is over.
    pub solar: Option<SolarFlows>,
    /// What the tenants owe for it, once the month is closed.
    pub billed: Option<i128>,
    /// What the landlord owes to sellers.
    pub sellers: Option<i128>,
    /// The utility bill of a closed month, if it is recorded.
    pub utility: Option<i128>,
    /// What the landlord keeps of the bills after those two.
    pub margin: Option<i128>,
    /// Whether that lacks the utility's payment for exports, and so is only a minimum.
    pub lacks_export_payment: bool,
}

impl YearMonth {
    /// A month without its money. Unless the grid connection has measured the `import`, it is the
    /// consumption that green energy did not cover. The emission `factor` is in mg/kWh.
    pub fn new(
        month: LocalMonth,
        green: Observed<GreenPark>,
        import: Observed<WattHours>,
        factor: i128,
    ) -> YearMonth {
        let uncovered = green.value().map(|it| (it.used.0 - it.green.0).max(0));
        let import = match import {
            Observed::Measured(energy) => Observed::Measured(energy.0),
            _ => Observed::new(uncovered, false),
        };

        YearMonth {
            month,
            green,
            co2_ug: import.map(|it| i128::from(it) * factor),
            solar: None,
            billed: None,
            sellers: None,
            utility: None,
            margin: None,
            lacks_export_payment: false,
        }
    }

    /// The solar generation.
    pub fn generated(&self) -> Observed<i128> {
        self.with_basis(|it| it.generated, |it| it.generated)
    }

    /// The solar energy that left the park.
    pub fn exported(&self) -> Observed<i128> {
        self.with_basis(|it| it.exported, |it| it.exported)
    }

    /// A total can be measured although its hours are not.
    fn with_basis(
        &self,
        traced: fn(GreenPark) -> WattHours,
        account: fn(SolarFlows) -> Observed<WattHours>,
    ) -> Observed<i128> {
        let is_measured = self.solar.is_some_and(|it| account(it).is_measured());
        let value = self.green.value().map(|it| traced(it).0.into());
        Observed::new(value, is_measured || self.green.is_measured())
    }

    /// The solar energy that the park used, directly or through a battery.
    pub fn solar_used(&self) -> Observed<i128> {
        self.green.map(|it| it.green.0.into())
    }

    /// The consumption.
    pub fn used(&self) -> Observed<i128> {
        self.green.map(|it| it.used.0.into())
    }
}

impl Year {
    /// A year with these months.
    pub fn new(year: u32, months: Vec<YearMonth>) -> Year {
        Year {
            year,
            months,
            purchases: Purchases::default(),
        }
    }

    /// Adds the money of a closed month.
    pub fn add_money(&mut self, closed: &Reconciliation) {
        let money = &closed.money;
        for own in self.months.iter_mut().filter(|it| it.month == closed.month) {
            own.billed = money.owed_by_tenants.map(|it| it.0.into());
            own.sellers = money.owed_to_sellers.map(|it| it.0.into());
            own.utility = closed.utility_bill.as_ref().map(|it| it.amount.0.into());
            own.margin = money.kept().map(|it| it.0.into());
            own.lacks_export_payment = money.lacks_export_payment;
        }
    }

    /// The sum of an amount over the closed months. `None` if there are none, or if one lacks it.
    pub fn money(&self, of: fn(&YearMonth) -> Option<i128>) -> Option<i128> {
        let closed = self.months.iter().filter(|it| it.billed.is_some());
        closed.map(of).reduce(|sum, it| Some(sum? + it?))?
    }

    /// The sum of a figure over the months that have their readings.
    pub fn energy(&self, of: fn(&YearMonth) -> Observed<i128>) -> Observed<i128> {
        self.read().map(of).reduce(Add::add).unwrap_or_default()
    }

    /// Names the months that [`Year::money`] covers.
    pub fn closed_period(&self) -> Option<String> {
        period(self.months.iter().filter(|it| it.billed.is_some()))
    }

    /// Names the months that [`Year::energy`] covers.
    pub fn read_period(&self) -> Option<String> {
        period(self.read())
    }

    /// The ratios of a direct green connection.
    pub fn ratios(&self) -> Option<[Ratio; 3]> {
        let months = self.months.iter().filter_map(|it| it.green.value());
        Ratio::of_year(self.year, &Vec::from_iter(months))
    }

    /// `None` without any consumption.
    pub fn zero_carbon_gap(&self) -> Option<ZeroCarbonGap> {
        let used = self.energy(YearMonth::used).value()?;
        let green = self.energy(YearMonth::solar_used).value()?;
        ZeroCarbonGap::new(used, green, self.purchases.counted())
    }

    /// One row for each month. An empty cell is unknown.
    pub fn sheet(&self) -> Sheet {
        let money = |it: Option<i128>| it.map_or(Cell::text(""), Cell::yuan);
        let basis = |it: Observed<i128>| match it {
            Observed::Measured(_) => tr!("measured"),
            Observed::Estimated(_) => tr!("estimated"),
            _ => tr!("unknown"),
        };
        let row = |it: &YearMonth| {
            vec![
                Cell::text(it.month),
                money(it.billed),
                money(it.utility),
                money(it.margin.filter(|_| !it.lacks_export_payment)),
                Cell::optional(it.used().value(), 3),
                Cell::optional(it.generated().value(), 3),
                Cell::optional(it.solar_used().value(), 3),
                Cell::Text(basis(it.solar_used())),
                Cell::optional(it.co2_ug.value().map(|it| it / 1_000_000), 3),
                Cell::Text(basis(it.co2_ug)),
                money(it.sellers),
            ]
        };

        Sheet {
            title: tr!("The year {}", self.year),
            header: vec![
                tr!("Month"),
                tr!(">Billed, CNY"),
                tr!(">Utility bills, CNY"),
                tr!(">Margin, CNY"),
                tr!(">Consumption, kWh"),
                tr!(">Solar generation, kWh"),
                tr!(">Solar used in the park, kWh"),
                tr!("Basis of the solar energy"),
                tr!(">CO₂, kg"),
                tr!("Basis of the CO₂"),
                tr!(">Owed to sellers, CNY"),
            ],
            rows: self.months.iter().map(row).collect(),
        }
    }

    fn read(&self) -> impl Iterator<Item = &YearMonth> {
        self.months.iter().filter(|it| it.green.value().is_some())
    }
}

fn period<'a>(mut months: impl Iterator<Item = &'a YearMonth>) -> Option<String> {
    let first = month_name(months.next()?.month);
    Some(match months.last() {
        Some(last) => tr!("{0} to {1}", first, month_name(last.month)),
        None => first,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn month(index: u32, kwh: Option<[i64; 2]>, import: Observed<WattHours>) -> YearMonth {
        let green = kwh.map(|[used, green]| {
            let mut park = GreenPark::default();
            (park.used.0, park.green.0) = (used * 1_000, green * 1_000);
            park
        });
        let month = LocalMonth(2027 * 12 + index);
        YearMonth::new(month, Observed::new(green, true), import, 420_000)
    }

    #[test]
    fn a_year_counts_only_the_months_with_readings_and_marks_estimates() {
        let mut year = Year::new(
            2027,
            vec![
                month(
                    0,
                    Some([1_000, 300]),
                    Observed::Measured(WattHours(720_000)),
                ),
                month(1, Some([1_000, 500]), Observed::Unknown),
                month(2, None, Observed::Unknown),
            ],
        );

        // 720 and 500 kWh at 0.42 kg/kWh are 512.4 kg.
        let co2 = year.energy(|it| it.co2_ug);
        assert_eq!(co2, Observed::Estimated(512_400_000_000));
        assert_eq!(year.read_period().unwrap(), "January 2027 to February 2027");

        // 1,200 kWh at 0.8325 kg/kWh, over 2,000 kWh at 0.2856 kgce/kWh.
        let gap = year.zero_carbon_gap().unwrap();
        assert_eq!((gap.clean_bp, gap.carbon_per_energy), (4_000, 17_489));
        assert_eq!(gap.missing_wh, 1_000_000);

        assert_eq!(year.money(|it| it.margin), None);
        (year.months[0].billed, year.months[0].margin) = (Some(9), Some(2));
        assert_eq!(year.money(|it| it.margin), Some(2));
        year.months[1].billed = Some(9);
        assert_eq!(year.money(|it| it.margin), None);
    }
}
