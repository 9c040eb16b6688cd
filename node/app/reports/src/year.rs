//! The park's year: the landlord's money, the solar energy and the CO₂, month by month.

use std::ops::Add;

use tr::tr;
use wattle_client::api::GreenPark;
use wattle_formats::books::{Observed, ParkFigures, Reconciliation, SolarFlows};
use wattle_formats::record::BasicCharge;
use wattle_formats::registration::ParticipantId;
use wattle_formats::yearly::Purchases;
use wattle_market::green::ParkUse;
use wattle_market::interval::LocalMonth;

use crate::park::Ratio;
use crate::sheet::{Cell, Sheet};
use crate::usage::month_name;
pub use crate::zero_carbon::ZeroCarbonGap;

/// The months of one calendar year that have begun.
#[derive(Debug, Clone, Default)]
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
pub struct YearMonth {
    /// The month.
    pub month: LocalMonth,
    /// Its energy and CO₂.
    pub figures: ParkFigures,
    /// Those figures with the battery's flows, unless its green energy is unknown.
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
    /// What the landlord's plants earned in a closed month, if the energy and prices are known.
    pub roof: Option<i128>,
}

/// The energy that the park used saves the utility's charges per kWh, but not its basic charge. The
/// rest earns the feed-in price.
fn roof_earnings(closed: &Reconciliation, landlord: ParticipantId) -> Option<i128> {
    let solar = closed.solar.as_ref()?;
    let verdict = closed.overcharge.as_ref()?;
    let imported = i128::from(closed.utility_bill.as_ref()?.imported.0);
    let basic = verdict.basic_charge.map_or(0, BasicCharge::amount);
    let saved = i128::from(verdict.utility_price?.0) - basic.checked_div(imported)?;

    let plants = solar
        .plants
        .iter()
        .filter(|plant| plant.participant == landlord);
    let mut earnings = plants.map(|plant| {
        let generated = i128::from(plant.energy.generated.value()?.0);
        let exported = i128::from(plant.energy.exported.value()?.0);
        let feed_in = i128::from(plant.feed_in.or(solar.feed_in)?.0);
        Some((generated - exported) * saved + exported * feed_in)
    });
    earnings.try_fold(0, |sum, earned| Some(sum + earned?))
}

impl YearMonth {
    /// A month without its money.
    pub fn of(month: LocalMonth, figures: ParkFigures, traced: ParkUse) -> YearMonth {
        let totals = figures.divide(traced, []).map(GreenPark::from);
        YearMonth {
            month,
            figures,
            green: Observed::new(totals, figures.green.is_measured()),
            co2_ug: figures.co2_ug,
            solar: None,
            billed: None,
            sellers: None,
            utility: None,
            margin: None,
            lacks_export_payment: false,
            roof: None,
        }
    }

    /// The solar generation.
    pub fn generated(&self) -> Observed<i128> {
        self.figures.generated
    }

    /// The solar energy that left the park.
    pub fn exported(&self) -> Observed<i128> {
        self.figures.exported
    }

    /// The solar energy that the park used, directly or through a battery.
    pub fn solar_used(&self) -> Observed<i128> {
        self.figures.green
    }

    /// The consumption.
    pub fn used(&self) -> Observed<i128> {
        self.figures.used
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

    /// Adds what the landlord's plants earned in a closed month.
    pub fn add_roof(&mut self, closed: &Reconciliation, landlord: ParticipantId) {
        for own in self
            .months
            .iter_mut()
            .filter(|own| own.month == closed.month)
        {
            own.roof = roof_earnings(closed, landlord);
        }
    }

    /// The sum of an amount over the closed months. `None` if there are none, or if one lacks it.
    pub fn money(&self, of: fn(&YearMonth) -> Option<i128>) -> Option<i128> {
        let closed = self.months.iter().filter(|it| it.billed.is_some());
        closed.map(of).reduce(|sum, it| Some(sum? + it?))?
    }

    /// The sum of a figure over the months that have their readings. It is an estimate if some of
    /// them lack that figure.
    pub fn energy(&self, of: fn(&YearMonth) -> Observed<i128>) -> Observed<i128> {
        let known = self.read().filter_map(|it| of(it).value());
        Observed::new(
            known.reduce(Add::add),
            self.read().all(|it| of(it).is_measured()),
        )
    }

    /// The months that have their readings, and whose green energy is still unknown.
    pub fn unknown_months(&self) -> Vec<LocalMonth> {
        let unknown = self.read().filter(|it| it.green.value().is_none());
        unknown.map(|it| it.month).collect()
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
        let used = self
            .energy(|month| month.green.map(|it| it.used.0.into()))
            .value()?;
        let green = self.energy(YearMonth::solar_used).value()?;
        ZeroCarbonGap::new(used, green, self.purchases.counted())
    }

    /// One row for each month. An empty cell is unknown.
    pub fn sheet(&self) -> Sheet {
        let money = |it: Option<i128>| it.map_or(Cell::text(""), Cell::yuan);
        let basis = |figure: Observed<i128>| match figure {
            Observed::Measured(_) => tr!("measured"),
            Observed::Estimated(_) => tr!("estimated"),
            _ => tr!("unknown"),
        };
        let row = |month: &YearMonth| {
            vec![
                Cell::text(month.month),
                money(month.billed),
                money(month.utility),
                money(month.margin.filter(|_| !month.lacks_export_payment)),
                Cell::optional(month.used().value(), 3),
                Cell::optional(month.generated().value(), 3),
                Cell::optional(month.solar_used().value(), 3),
                Cell::Text(basis(month.solar_used())),
                Cell::optional(month.co2_ug.value().map(|it| it / 1_000_000), 3),
                Cell::Text(basis(month.co2_ug)),
                money(month.sellers),
                Cell::optional(month.figures.imported.value(), 3),
                Cell::optional(month.exported().value(), 3),
                Cell::optional(month.figures.green_share_bp().value(), 2),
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
                tr!(">Import, kWh"),
                tr!(">Solar exported, kWh"),
                tr!(">Green share, %"),
            ],
            rows: self.months.iter().map(row).collect(),
        }
    }

    fn read(&self) -> impl Iterator<Item = &YearMonth> {
        let months = self.months.iter();
        months.filter(|it| it.figures.imported.value().is_some())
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

    /// A month with its consumption, its green energy and any measured import, in kWh.
    fn month(index: u32, kwh: Option<[i128; 2]>, imported: Option<i128>) -> YearMonth {
        let traced = kwh.map(|[used, green]| {
            let mut park = ParkUse::default();
            (park.used, park.green) = (used * 1_000, green * 1_000);
            park
        });
        let mut figures = ParkFigures::of_month(None, Observed::new(traced, true), None);
        if let Some(kwh) = imported {
            figures.imported = Observed::Measured(kwh * 1_000);
        }
        let figures = figures.at_factor(Some(420_000));
        YearMonth::of(LocalMonth(2027 * 12 + index), figures, ParkUse::default())
    }

    #[test]
    fn a_month_without_its_generation_adds_its_co2_and_no_share() {
        let known = month(0, Some([1_000, 300]), Some(700));
        let year = Year::new(2027, vec![known, month(1, None, Some(300))]);

        assert_eq!(
            year.energy(|it| it.co2_ug),
            Observed::Measured(420_000_000_000)
        );
        assert_eq!(
            year.energy(YearMonth::solar_used),
            Observed::Estimated(300_000)
        );
        assert_eq!(year.zero_carbon_gap().unwrap().clean_bp, 3_000);
        assert_eq!(year.unknown_months(), [LocalMonth(2027 * 12 + 1)]);
    }

    #[test]
    fn a_year_counts_only_the_months_with_readings_and_marks_estimates() {
        let mut year = Year::new(
            2027,
            vec![
                month(0, Some([1_000, 300]), Some(720)),
                month(1, Some([1_000, 500]), None),
                month(2, None, None),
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
