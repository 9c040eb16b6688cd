//! The options of `wattle treasurer bill record` for the bill's lines and for what tenants pay.

use std::collections::BTreeMap;

use clap::{Args as ClapArgs, ValueEnum};
use wattle_defaults::hours::{BandPrices, SeasonHours};
use wattle_formats::metering::BANDS;
use wattle_market::units::{Price, WattHours};
use wattle_office::entry::utility_bill::band_fields;
use wattle_office::values;
use wattle_words::{amount, shown};

/// An omitted option keeps the month's recorded value, or the previous month's choice.
#[derive(Debug, ClapArgs)]
pub(crate) struct BillLinesOptions {
    /// The bill's energy in one band, such as valley=81240kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = values::band_register)]
    band: Vec<(usize, WattHours)>,

    /// The bill's price of each band, or its sum, such as peak=0.92+0.13,flat=0.68,valley=0.30
    #[arg(long, value_name = "PRICES")]
    price: Option<BandPrices>,

    /// The utility's hours, as its bill prints them, and then any such as "holidays: deep-valley
    /// 11:00-15:00" [default: those of the last bill or the tariff]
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
    #[value(alias = "demand")]
    Capacity,
    CommonAreas,
    Losses,
    PowerFactor,
}

impl Item {
    /// The form's checkbox.
    fn field(self) -> &'static str {
        match self {
            Item::Prices => "bill_at",
            Item::Remainder => "remainder",
            Item::Capacity => "pass_capacity",
            Item::CommonAreas => "common",
            Item::Losses => "losses",
            Item::PowerFactor => "pass_power_factor",
        }
    }
}

impl BillLinesOptions {
    /// The fields of the utility bill's form that these options fill in. An empty one is cleared.
    pub(super) fn fields(&self) -> BTreeMap<String, String> {
        let mut fields = self.band_fields();
        let mut fill = |name: &str, value: Option<String>| {
            fields.extend(value.map(|value| (name.to_owned(), value)));
        };
        let kilo = |value: Option<u32>| value.map(|it| shown::fixed(it, 3));
        let tick = |is_ticked: bool| is_ticked.then(|| "on".to_owned());

        fill("hours", self.hours.as_ref().map(SeasonHours::to_string));
        if self.basic_price.is_some() {
            fill("demand", Some(kilo(self.demand).unwrap_or_default()));
            fill("capacity", Some(kilo(self.capacity).unwrap_or_default()));
        }
        fill("basic_price", self.basic_price.map(price_text));
        fill("added_losses", self.added_losses.map(energy_text));
        fill("no_export", tick(self.no_export));
        fill("remainder_reason", self.remainder_reason.clone());

        // A surcharge implies the bill's prices, and ends with them.
        fill("surcharge", self.surcharge.map(price_text));
        fill(Item::Prices.field(), tick(self.surcharge.is_some()));
        for item in &self.stop_passing_on {
            fill(item.field(), Some(String::new()));
            if *item == Item::Prices && !self.pass_on.contains(item) {
                fill("surcharge", Some(String::new()));
            }
        }
        for item in &self.pass_on {
            fill(item.field(), tick(true));
        }
        fields
    }

    /// `--band` and `--price` each replace all bands.
    fn band_fields(&self) -> BTreeMap<String, String> {
        let energies = values::all_bands(&self.band);
        let prices: Option<[Option<Price>; BANDS]> = self.price.map(Into::into);

        let mut fields = BTreeMap::new();
        for band in 0..BANDS {
            let [energy_field, price_field] = band_fields(band);
            let price = prices.map(|all| all[band].map(price_text).unwrap_or_default());
            fields.extend(energies.map(|all| (energy_field, energy_text(all[band]))));
            fields.extend(price.map(|text| (price_field, text)));
        }
        fields
    }
}

fn price_text(price: Price) -> String {
    shown::fixed(price.0, 6)
}

fn energy_text(energy: WattHours) -> String {
    shown::fixed(energy.0, 3)
}
