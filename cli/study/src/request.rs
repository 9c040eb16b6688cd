//! What a study is asked.

use wattle_agent::site::UsableRange;
use wattle_formats::metering::LoadProfile;
use wattle_market::units::{Money, Price, WattHours};

/// The questions of a study, and what its files do not say.
#[derive(Debug, Clone)]
pub struct Request {
    /// The names of its files.
    pub files: Vec<String>,
    /// The participant whose meters are the landlord's own.
    pub landlord: Option<String>,
    /// The shape of monthly figures, unless the main meter has a curve.
    pub profile: LoadProfile,
    /// The extra cost of purchased green power.
    pub green_premium: Price,
    /// The transformer's capacity, in kVA.
    pub transformer: Option<u32>,
    /// Whether to accept files that are implausible or very large.
    pub accepts_risks: bool,
    /// The new equipment.
    pub investment: InvestmentRequest,
}

/// More solar, a battery or both, at one metering point.
#[derive(Debug, Clone)]
pub struct InvestmentRequest {
    /// The share of clean energy to plan for, in basis points, instead of a given equipment.
    pub goal: Option<u32>,
    /// The most new solar that the roofs can take, in watts.
    pub roof: Option<u32>,
    /// The price of solar without a quote, in CNY per kW.
    pub solar_price: u32,
    /// The price of a battery without a quote, in CNY per kWh.
    pub battery_price: u32,
    /// The peak power of a new plant, in watts.
    pub solar: Option<u32>,
    /// The capacity of a new battery.
    pub battery: Option<WattHours>,
    /// Its power, in watts.
    pub power: Option<u32>,
    /// Its lowest and highest state of charge.
    pub usable: Option<UsableRange>,
    /// Its round-trip efficiency, in basis points.
    pub efficiency: u16,
    /// The limit of the owner's grid connection, in watts.
    pub connection: Option<u32>,
    /// The owner's name or point. The default is the landlord.
    pub at: Option<String>,
    /// The quote for the equipment.
    pub cost: Option<Money>,
    /// Its service life, in years.
    pub life: Option<u8>,
    /// The yearly interest, in basis points.
    pub discount_rate: u32,
    /// The yearly upkeep, in basis points of the cost.
    pub upkeep: Option<u32>,
    /// The yearly fall in the gain, in basis points.
    pub aging: Option<u32>,
    /// The load that must continue in an outage, in watts.
    pub critical_load: Option<u32>,
}
