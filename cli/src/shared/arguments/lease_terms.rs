//! The options that state a lease's terms.

use clap::Args as ClapArgs;
use wattle_formats::registration::TariffId;
use wattle_market::units::{Money, Price};
use wattle_office::plan::lease::{LeaseChange, LeasePricing};
use wattle_words::amount;

use crate::shared::arguments::values;

#[derive(Debug, Default, ClapArgs)]
#[group(required = true, multiple = true)]
pub(crate) struct LeaseTerms {
    /// Retail tariff ID
    #[arg(long, value_name = "ID", conflicts_with_all = ["fixed_price", "average_uplift"])]
    pub(crate) tariff: Option<u16>,
    /// One price for all hours, in CNY/kWh; it includes demand and losses unless they are given
    #[arg(long, value_name = "PRICE", value_parser = amount::price,
        conflicts_with = "average_uplift")]
    pub(crate) fixed_price: Option<Price>,
    /// Bill at the utility's average price plus this uplift, such as 4%
    #[arg(long, value_name = "PERCENT", value_parser = amount::percent)]
    pub(crate) average_uplift: Option<u32>,
    /// Connection rating, such as 250kW; limits purchases
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) connection: Option<u32>,
    /// Demand charge, in CNY per kW of the point's peak
    #[arg(long, value_name = "PRICE", value_parser = values::demand)]
    pub(crate) demand: Option<Price>,
    /// Fixed monthly fee, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) fee: Option<Money>,
    /// Uplift on grid energy for distribution losses, such as 4%; "shared" makes a fixed or average
    /// price bear shared energy
    #[arg(long, value_name = "PERCENT", value_parser = loss_uplift)]
    pub(crate) loss_uplift: Option<LossUplift>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum LossUplift {
    BasisPoints(u32),
    Shared,
}

fn loss_uplift(text: &str) -> Result<LossUplift, String> {
    match text {
        "shared" => Ok(LossUplift::Shared),
        _ => amount::percent(text).map(LossUplift::BasisPoints),
    }
}

impl LeaseTerms {
    pub(crate) fn change(&self) -> LeaseChange {
        let mut change = LeaseChange::default();
        change.pricing = self
            .tariff
            .map(|id| LeasePricing::Tariff(TariffId(id)))
            .or(self.fixed_price.map(LeasePricing::Fixed))
            .or(self.average_uplift.map(LeasePricing::Average));
        change.connection_w = self.connection;
        change.demand_price = self.demand.map(|price| price.0);
        change.fee = self.fee;
        match self.loss_uplift {
            Some(LossUplift::BasisPoints(uplift)) => change.loss_bp = Some(uplift),
            Some(LossUplift::Shared) => change.bears_share = true,
            None => {}
        }
        change
    }
}
