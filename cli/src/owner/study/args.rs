//! Arguments of `wattle study`.

use std::path::PathBuf;

use crate::shared::arguments::typed_tariff::TypedTariff;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::Failure;
use clap::{ArgGroup, Args as ClapArgs};
use tr::tr;
use wattle_agent::site::UsableRange;
use wattle_defaults::hours::Hours;
use wattle_defaults::park;
use wattle_defaults::province::Province;
use wattle_formats::metering::LoadProfile;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::values::profile;
use wattle_study::{InvestmentRequest, NamedTariff, Recorded, Request};
use wattle_words::amount;

use crate::shared::arguments::values;

/// `wattle study`.
#[derive(Debug, Clone, ClapArgs)]
#[command(group = ArgGroup::new("tariff"))]
pub(crate) struct StudyArgs {
    /// Files of curves, monthly totals or readings, or a running park's export
    #[arg(value_name = "FILE", required = true)]
    pub(crate) files: Vec<PathBuf>,
    /// File format hint, such as kWh or end, or a role such as main=NAME; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,
    /// Participant in the file whose meters are the landlord's own [default: park-operator]
    #[arg(long, value_name = "NAME")]
    pub(crate) landlord: Option<String>,
    /// The park's province, such as shandong or 山东. Sets the defaults of the emission factor, the
    /// feed-in price and, where they are built in, the tariff's hours
    #[arg(long, value_parser = Province::named)]
    pub(crate) province: Option<&'static Province>,
    #[command(flatten)]
    pub(crate) typed: TypedTariff,
    /// Published tariff, such as shanghai-2026-10/10kV [default: that of a new park]
    #[arg(long, value_name = "NAME", group = "prices")]
    pub(crate) published: Option<String>,
    /// TOML file of newer tariff tables; a table without `class` is treated as two-part
    #[arg(long, value_name = "FILE", requires = "published")]
    pub(crate) tables: Option<PathBuf>,
    /// TOML file of prices by month, day type and time of day
    #[arg(long, value_name = "FILE", group = "prices")]
    pub(crate) days: Option<PathBuf>,
    /// Single price for all hours
    #[arg(long, value_name = "PRICE", value_parser = amount::printed_price, group = "prices")]
    pub(crate) uniform: Option<Price>,
    /// The utility's demand price, in CNY per kW of the monthly 15-minute peak; use 0 if it bills
    /// by capacity [default: the published tariff's, or 0]
    #[arg(long, value_name = "PRICE", value_parser = values::demand)]
    pub(crate) demand: Option<Price>,
    /// Demand price that tenants pay the landlord for their own peaks [default: the utility's]
    #[arg(long, value_name = "PRICE", value_parser = values::demand)]
    pub(crate) tenant_demand: Option<Price>,
    /// Transformer capacity in kVA, to compare capacity billing with demand billing
    #[arg(long, value_name = "KVA", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) transformer: Option<u32>,
    /// The utility's monthly price per kVA of transformer [default: the published tariff's]
    #[arg(long, value_name = "PRICE", value_parser = values::demand)]
    pub(crate) capacity_price: Option<Price>,
    /// Feed-in price for on-site generation [default: 0.4155 CNY/kWh, Shanghai's coal benchmark
    /// price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) feed_in: Option<Price>,
    /// Wheeling charge paid by buyers of park energy [default: 0.05 CNY/kWh]
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) wheeling: Option<Price>,
    /// Park time zone, in minutes ahead of UTC [default: 480, Shanghai]
    #[arg(long, value_name = "MINUTES", allow_hyphen_values = true,
        value_parser = clap::value_parser!(i16).range(-720..=840))]
    pub(super) utc_offset_minutes: Option<i16>,
    /// Load profile for monthly figures without the main meter's curve: flat, day-shift or
    /// night-shift
    #[arg(long, value_name = "PROFILE", default_value = "day-shift", value_parser = profile)]
    pub(crate) profile: LoadProfile,
    /// Grid emission factor, in kg of CO2 per kWh [default: 0.42, Shanghai's]
    #[arg(long, value_name = "KG", value_parser = carbon_factor)]
    pub(crate) carbon_factor: Option<u32>,
    /// Extra cost of purchased green power, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price, default_value = "0.03")]
    pub(crate) green_premium: Price,
    #[command(flatten)]
    pub(crate) investment: InvestmentArgs,
    /// File for the report; an earlier report is replaced
    #[arg(long, value_name = "FILE", default_value = "study.html")]
    pub(crate) out: PathBuf,
    /// Write only this tenant's page to the report file
    #[arg(long, value_name = "NAME")]
    pub(crate) tenant: Option<String>,
    #[command(flatten)]
    pub(crate) yes: Yes,
    /// An export's tariff and holidays, unless an option gives another tariff.
    #[arg(skip)]
    pub(super) recorded_tariff: Option<NamedTariff>,
}

/// More solar, a battery or both, at one metering point.
#[derive(Debug, Clone, ClapArgs)]
#[command(group = ArgGroup::new("equipment").multiple(true).requires("cost"))]
#[command(group = ArgGroup::new("storage").args(["battery", "goal"]))]
#[command(group = ArgGroup::new("building").args(["solar", "battery", "goal"]).multiple(true))]
pub(crate) struct InvestmentArgs {
    /// Recommend the cheapest plan for this share of clean energy, such as 90
    #[arg(long, value_name = "PERCENT", value_parser = goal,
        conflicts_with_all = ["equipment", "at", "cost", "power", "life", "tenant"])]
    pub(crate) goal: Option<u32>,
    /// The most new solar that the free roofs can take, such as 2MW; 1,000 m² take about 100kW
    /// [default: no limit]
    #[arg(long, value_name = "POWER", value_parser = amount::power, requires = "goal")]
    pub(crate) roof: Option<u32>,
    /// Installed price of solar without a quote, in CNY per kW
    #[arg(long, value_name = "CNY", value_parser = unit_price, default_value = "3000")]
    pub(crate) solar_price: u32,
    /// Installed price of a battery without a quote, in CNY per kWh
    #[arg(long, value_name = "CNY", value_parser = unit_price, default_value = "900")]
    pub(crate) battery_price: u32,
    /// Add a solar plant of this peak power, such as 300kW
    #[arg(long, value_name = "POWER", value_parser = amount::power, group = "equipment")]
    pub(crate) solar: Option<u32>,
    /// Annual output of new solar, in kWh per kW [default: 1050, Shanghai's]
    #[arg(long, value_name = "KWH", value_parser = solar_yield)]
    pub(crate) solar_yield: Option<u16>,
    /// Add a battery of this capacity, such as 400kWh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, group = "equipment",
        requires = "power")]
    pub(crate) battery: Option<WattHours>,
    /// Maximum charge and discharge power, such as 500kW
    #[arg(long, value_name = "POWER", value_parser = amount::power, requires = "battery")]
    pub(crate) power: Option<u32>,
    /// Lowest and highest state of charge, such as 10%-95% [default: 10%-100%]
    #[arg(long, value_name = "RANGE", requires = "storage")]
    pub(crate) usable: Option<UsableRange>,
    /// Power limit of the owner's grid connection, such as 2MW; solar exports above it are
    /// curtailed [default for charging: today's peak]
    #[arg(long, value_name = "POWER", value_parser = amount::power, requires = "building")]
    pub(crate) connection: Option<u32>,
    /// Round-trip efficiency
    #[arg(long, value_name = "SHARE", value_parser = amount::share, default_value = "0.9",
        requires = "storage")]
    pub(crate) efficiency: u16,
    /// Owner of the new equipment: NAME, or NAME/BUILDING if they have several metering points
    /// [default: the landlord]
    #[arg(long, value_name = "POINT", requires = "equipment")]
    pub(crate) at: Option<String>,
    /// Installed cost of the new equipment, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money, requires = "equipment")]
    pub(crate) cost: Option<Money>,
    /// Service life of the new equipment, in years [default: 20, or 10 for a battery]
    #[arg(long, value_name = "YEARS", requires = "equipment",
        value_parser = clap::value_parser!(u8).range(1..=50))]
    pub(crate) life: Option<u8>,
    /// Annual interest at which future gains are discounted
    #[arg(long, value_name = "PERCENT", value_parser = rate, default_value = "6%")]
    pub(crate) discount_rate: u32,
    /// Annual upkeep, as a share of the cost [default: 1% for solar, 2% for a battery]
    #[arg(long, value_name = "PERCENT", value_parser = rate)]
    pub(crate) upkeep: Option<u32>,
    /// Annual fall in the gain [default: 0.5% for solar, 2% for a battery]
    #[arg(long, value_name = "PERCENT", value_parser = rate)]
    pub(crate) aging: Option<u32>,
    /// Load that must continue in an outage, such as 100kW [default: a fifth of the mean load]
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) critical_load: Option<u32>,
}

impl StudyArgs {
    pub(super) fn request(&self) -> Request {
        let name = |path: &PathBuf| path.file_name().unwrap_or_default().display().to_string();
        let investment = &self.investment;
        Request {
            files: self.files.iter().map(name).collect(),
            landlord: self.landlord.clone(),
            profile: self.profile.clone(),
            green_premium: self.green_premium,
            transformer: self.transformer,
            accepts_risks: self.yes.is_bare(),
            investment: InvestmentRequest {
                goal: investment.goal,
                roof: investment.roof,
                solar_price: investment.solar_price,
                battery_price: investment.battery_price,
                solar: investment.solar,
                battery: investment.battery,
                power: investment.power,
                usable: investment.usable,
                efficiency: investment.efficiency,
                connection: investment.connection,
                at: investment.at.clone(),
                cost: investment.cost,
                life: investment.life,
                discount_rate: investment.discount_rate,
                upkeep: investment.upkeep,
                aging: investment.aging,
                critical_load: investment.critical_load,
            },
        }
    }

    /// The arguments, with an exported park's own values where they state none.
    pub(super) fn completed(&self, recorded: &Recorded) -> StudyArgs {
        let terms = recorded.terms(!self.has_prices());
        StudyArgs {
            feed_in: self.feed_in.or(Some(terms.park.feed_in)),
            wheeling: self.wheeling.or(Some(terms.park.wheeling)),
            demand: self.demand.or(terms.demand),
            tenant_demand: self.tenant_demand.or(terms.tenant_demand),
            carbon_factor: self.carbon_factor.or(Some(terms.carbon_mg_per_kwh)),
            utc_offset_minutes: Some(terms.utc_offset_minutes),
            recorded_tariff: terms.tariff,
            ..self.clone()
        }
    }

    /// Whether any option gives the tariff's prices.
    pub(super) fn has_prices(&self) -> bool {
        self.published.is_some()
            || self.days.is_some()
            || self.uniform.is_some()
            || self.typed.price.is_some()
            || self.recorded_tariff.is_some()
    }

    /// The typed hours, or those of the province if no other option gives the tariff.
    pub(super) fn hours(&self) -> Result<Option<Hours>, Failure> {
        let is_used = |it: &&Province| {
            self.typed.price.is_some() || !self.has_prices() && it.table().is_none()
        };
        self.typed.hours(self.province.filter(is_used))
    }

    pub(super) fn offset(&self) -> i16 {
        self.utc_offset_minutes.unwrap_or(park::UTC_OFFSET_MINUTES)
    }
}

pub(super) fn solar_yield(text: &str) -> Result<u16, String> {
    let value = text.parse().ok().filter(|it| (300..=2_200).contains(it));
    value.ok_or_else(|| tr!("expected {0} to {1}", 300, 2_200))
}

pub(super) fn carbon_factor(text: &str) -> Result<u32, String> {
    let value = Some(amount::carbon(text)?).filter(|it| *it <= 1_500_000);
    value.ok_or_else(|| tr!("expected {0} to {1}", 0, 1.5))
}

/// In basis points. A number up to one would be a fraction, which is refused as a likely mistake.
fn goal(text: &str) -> Result<u32, String> {
    let value = Some(amount::percent(text)?).filter(|it| (101..=10_000).contains(it));
    value.ok_or_else(|| tr!("expected {0} to {1}", "2%", "100%"))
}

/// Whole CNY. The bounds refuse a price per W or Wh.
fn unit_price(text: &str) -> Result<u32, String> {
    let yuan = amount::money(text)?.0 / Money::YUAN.0;
    let value = u32::try_from(yuan)
        .ok()
        .filter(|it| (50..=50_000).contains(it));
    value.ok_or_else(|| tr!("expected {0} to {1}", 50, "50,000"))
}

/// In basis points. A number below one needs its percent sign, because 0.06 may mean 6%.
fn rate(text: &str) -> Result<u32, String> {
    let is_clear =
        |it: &u32| *it <= 5_000 && (text.ends_with(['%', '％']) || !(1..100).contains(it));
    Some(amount::percent(text)?)
        .filter(is_clear)
        .ok_or_else(|| tr!("expected {0} to {1}", "0%", "50%"))
}
