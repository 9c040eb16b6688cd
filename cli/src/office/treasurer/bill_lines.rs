//! The options of `wattle treasurer bill record` for the bill's lines and for what tenants pay.

use clap::{Args as ClapArgs, ValueEnum};
use wattle_defaults::hours::{BandPrices, SeasonHours};
use wattle_formats::record::{BasicCharge, UtilityLines};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Price, WattHours};
use wattle_office::plan::pass_on::{self, PassOn};
use wattle_office::plan::utility_lines;
use wattle_office::{Park, values};
use wattle_words::amount;

/// An omitted option keeps the month's recorded value, or the previous month's choice.
#[derive(Debug, ClapArgs)]
pub(crate) struct BillLinesOptions {
    /// The bill's energy in one band, such as valley=81240kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = values::band_register)]
    band: Vec<(usize, WattHours)>,

    /// The bill's price of each band, such as peak=1.05,flat=0.68,valley=0.30
    #[arg(long, value_name = "PRICES")]
    price: Option<BandPrices>,

    /// The utility's hours, as its bill prints them [default: those of the last bill or the tariff]
    #[arg(long, value_name = "HOURS")]
    hours: Option<SeasonHours>,

    /// The maximum demand that the bill charges for, such as 520kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    #[arg(group = "basic", requires = "basic_price")]
    demand: Option<u32>,

    /// Instead, the capacity that it charges for, such as 1000kVA
    #[arg(long, value_name = "CAPACITY", value_parser = values::rating)]
    #[arg(group = "basic", requires = "basic_price")]
    capacity: Option<u32>,

    /// The price of that demand or capacity, in CNY per kW or kVA
    #[arg(long, value_name = "CNY", value_parser = amount::price, requires = "basic")]
    basic_price: Option<Price>,

    /// Transformer losses that the utility added, which --imported includes
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    added_losses: Option<WattHours>,

    /// State that the park exported nothing in this month
    #[arg(long)]
    no_export: bool,

    /// Why the lines leave more than 1% of the purchases unexplained
    #[arg(long, value_name = "TEXT")]
    remainder_reason: Option<String>,

    /// Amount per kWh that tenants pay on top of the bill's prices, with --pass-on prices
    #[arg(long, value_name = "CNY", value_parser = amount::price)]
    surcharge: Option<Price>,

    /// What tenants pay of the bill, from this month on
    #[arg(long, value_name = "ITEMS", value_delimiter = ',')]
    pass_on: Vec<Item>,

    /// What they no longer pay, from this month on
    #[arg(long, value_name = "ITEMS", value_delimiter = ',')]
    stop_passing_on: Vec<Item>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Item {
    Prices,
    Remainder,
    Capacity,
    CommonAreas,
    Losses,
    PowerFactor,
}

impl BillLinesOptions {
    /// The month's lines with these options, unless they state none.
    pub(super) fn lines(&self, month: LocalMonth, park: Park<'_>) -> Option<UtilityLines> {
        let recorded = utility_lines::recorded(month, park);
        let mut lines = recorded.clone();
        lines.energies = values::all_bands(&self.band).or(lines.energies);
        lines.prices = self.price.map_or(lines.prices, Into::into);
        if lines.energies.is_some() || lines.has_prices() {
            let proposed = || utility_lines::proposed_hours(month, park);
            if let Some(hours) = self.hours.clone().or_else(proposed) {
                utility_lines::set_hours(&mut lines, &hours, park);
            }
        }

        if let Some(price) = self.basic_price {
            let demand = self.demand.map(|it| BasicCharge::demand(it, price));
            lines.basic = demand.or(self.capacity.map(|it| BasicCharge::capacity(it, price)));
        }
        lines.added_losses = self.added_losses.unwrap_or(lines.added_losses);
        lines.has_no_export |= self.no_export;
        if let Some(reason) = &self.remainder_reason {
            lines.remainder_reason.clone_from(reason);
        }
        (lines != recorded).then_some(lines)
    }

    /// The choices that these options change.
    pub(super) fn pass_on(&self, month: LocalMonth, park: Park<'_>) -> PassOn {
        let choice = |item| {
            let is_on = self.pass_on.contains(&item).then_some(true);
            is_on.or(self.stop_passing_on.contains(&item).then_some(false))
        };
        let current = PassOn::of(month, park).prices.flatten();
        let surcharge = self.surcharge.or(current).unwrap_or_default();
        let bills_at_prices = choice(Item::Prices).or(self.surcharge.map(|_| true));
        let areas = pass_on::common_areas(month, park).into_iter();

        let mut choices = PassOn::default();
        choices.prices = bills_at_prices.map(|is_on| is_on.then_some(surcharge));
        choices.remainder = choice(Item::Remainder);
        choices.capacity = choice(Item::Capacity);
        choices.common_areas = choice(Item::CommonAreas)
            .map(|is_on| areas.filter(|_| is_on).map(|it| it.id).collect());
        choices.losses = choice(Item::Losses);
        choices.power_factor = choice(Item::PowerFactor);
        choices
    }
}
