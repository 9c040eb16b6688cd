//! `wattle registrar capacity|grid|green …`, including yearly declarations.

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::trace::TraceTerms;
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::{GridTerms, PriceStep};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_words::amount::{self, percent};
use wattle_words::moment::of_month;
use wattle_words::shown;

use crate::shared::arguments::declaration::DeclareArgs;
use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::arguments::values::demand;
use crate::shared::changes::review::ReviewArgs;
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;

/// `wattle registrar capacity …`.
#[derive(Debug, Subcommand)]
pub(crate) enum CapacityCommand {
    /// Allocate a monthly capacity charge that does not depend on the park's peak
    ///
    /// Each point pays in proportion to its contracted capacity and its time in the park, and pays
    /// more if its demand exceeds 105% of the contract. Uncontracted capacity is not charged to
    /// tenants.
    Set(CapacitySetArgs),
    /// Return to individual demand charges for each point
    End(EndArgs),
    /// Set a point's contracted capacity
    ///
    /// Capacity can be raised monthly and lowered after twelve months. A point without a contract
    /// is charged for its full connection rating.
    Contract(ContractArgs),
}

/// `wattle registrar capacity set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CapacitySetArgs {
    /// Capacity of the public grid connection, such as 4MW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) connected: u32,

    /// Utility capacity or demand rate, in CNY per kW per month
    #[arg(long, value_name = "PRICE", value_parser = demand)]
    pub(crate) price: Price,

    /// Transmission and distribution rate of the voltage level, in CNY/kWh, if billed by capacity
    /// instead of energy
    #[arg(long, value_name = "PRICE", value_parser = amount::price, default_value = "0",
        requires = "load_factor")]
    pub(crate) grid_fee: Price,

    /// Provincial average load factor used to calculate that fee, such as 47.85%
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) load_factor: Option<u32>,

    /// Apply to billing months that start at or after this interval [default: the next open
    /// interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar capacity contract`.
#[derive(Debug, ClapArgs)]
pub(crate) struct ContractArgs {
    /// Metering point ID
    #[arg(long)]
    pub(crate) point: u32,

    /// Contracted capacity, such as 50kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) power: u32,

    /// Effective month [default: a new point's first month, otherwise next month]
    #[arg(long, value_name = "YYYY-MM")]
    pub(crate) month: Option<Month>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar grid …`.
#[derive(Debug, Subcommand)]
pub(crate) enum GridCommand {
    /// Set monthly consumption tiers and a cap on the park's resale markup
    ///
    /// Replaces the previous terms. While any terms are active, utility bill items can be allocated
    /// to tenants with `wattle treasurer bill lines`.
    Set(GridSetArgs),
    /// End these terms and charge only the tariff
    End(EndArgs),
}

/// `wattle registrar capacity end` and `grid end`.
#[derive(Debug, ClapArgs)]
pub(crate) struct EndArgs {
    /// Apply to billing months that start at or after this interval [default: the next open
    /// interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar grid set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct GridSetArgs {
    /// Tier threshold per point and its surcharge over the tier below, such as 50MWh=0.05;
    /// repeatable
    #[arg(long, value_name = "ENERGY=PRICE", value_parser = step)]
    pub(crate) step: Vec<PriceStep>,

    /// Maximum markup on the park's cost of grid power, such as 10%
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) resale_cap: Option<u32>,

    /// Apply to billing months that start at or after this interval [default: the next open
    /// interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// Parses a price tier, such as `50MWh=0.05`.
fn step(text: &str) -> Result<PriceStep, String> {
    let wrong = || {
        tr!(
            "invalid tier {}; use a format such as 50MWh=0.05",
            format!("{text:?}")
        )
    };
    let (above, more) = text.split_once('=').ok_or_else(wrong)?;
    let above: WattHours = amount::energy(above)?;
    let more = amount::price(more)?;
    Ok(PriceStep { above, more })
}

/// `wattle registrar green …`.
#[derive(Debug, Subcommand)]
pub(crate) enum GreenCommand {
    /// Set how green energy is allocated to consumers in future intervals
    ///
    /// Used by `wattle carbon green`. By default, all plants are shared by the park, each 15-minute
    /// interval is allocated separately, and batteries are treated as lossless.
    Set(GreenSetArgs),
    /// Declare an unmetered annual value for the park, such as curtailment
    Declare(DeclareArgs),
}

/// `wattle registrar green set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct GreenSetArgs {
    /// Allocate hourly, as the grid company does, instead of every 15 minutes
    #[arg(long)]
    pub(crate) hourly: bool,

    /// Battery round-trip efficiency, such as 0.9
    #[arg(long = "yield", value_name = "SHARE", value_parser = amount::share, default_value = "1",
        visible_alias = "efficiency",
        id = "green_yield")]
    pub(crate) storage_yield: u16,

    /// Point that owns its plant and has first use of the output; repeatable
    #[arg(long, value_name = "POINT")]
    pub(crate) own: Vec<u32>,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
}

/// The action for a `capacity` subcommand.
pub(super) fn capacity(
    command: &CapacityCommand,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Action, Failure> {
    Ok(match command {
        CapacityCommand::Set(args) => Action::SetCapacity {
            from: park.next_open(args.from)?,
            prices: Some(prices(args)?),
        },
        CapacityCommand::End(args) => Action::SetCapacity {
            from: park.next_open(args.from)?,
            prices: None,
        },
        CapacityCommand::Contract(args) => contract(args, park, registry)?,
    })
}

/// The action that sets or ends the price tiers and the resale cap.
pub(super) fn grid(command: &GridCommand, park: &Park<'_>) -> Result<Action, Failure> {
    let (from, terms) = match command {
        GridCommand::Set(args) => {
            let mut steps = args.step.clone();
            steps.sort_unstable_by_key(|step| step.above);
            let resale_cap_bp = args.resale_cap;
            let terms = GridTerms {
                steps,
                resale_cap_bp,
            };
            (args.from, Some(terms))
        }
        GridCommand::End(args) => (args.from, None),
    };
    let from = park.next_open(from)?;
    Ok(Action::SetGridTerms { from, terms })
}

/// The action that sets how green energy is allocated.
pub(super) fn green(command: &GreenCommand, park: &Park<'_>) -> Result<Action, Failure> {
    let args = match command {
        GreenCommand::Set(args) => args,
        GreenCommand::Declare(_) => unreachable!("a declaration is signed before this"),
    };
    let mut own: Vec<PointId> = args.own.iter().copied().map(PointId).collect();
    own.sort_unstable();
    own.dedup();
    Ok(Action::SetTrace {
        from: park.next_open(args.from)?,
        terms: TraceTerms {
            is_hourly: args.hourly,
            yield_bp: args.storage_yield.into(),
            own,
        },
    })
}

fn prices(args: &CapacitySetArgs) -> Result<CapacityPrices, Failure> {
    let prices = CapacityPrices {
        connected_w: args.connected,
        capacity: args.price.0,
        grid_fee: args.grid_fee,
        load_factor_bp: args.load_factor.unwrap_or_default(),
    };
    let bill = prices.bill().filter(|_| prices.is_valid());
    let bill = bill.ok_or_else(|| {
        let what = tr!("the capacity charge parameters are out of range");
        Failure::usage(what, tr!("check the capacity, prices and load factor"))
    })?;
    inform!(
        "{}",
        tr!(
            "monthly capacity charge: {0} ({1} per kW)",
            shown::amount(bill),
            shown::money(i128::from(prices.rate()) * 1_000)
        )
    );
    Ok(prices)
}

fn contract(args: &ContractArgs, park: &Park<'_>, registry: &Registry) -> Result<Action, Failure> {
    let id = PointId(args.point);
    let known = registry.points.iter().find(|known| known.point.id == id);
    let begins = known.map(|known| known.point.from).ok_or_else(|| {
        Failure::usage(
            tr!("point {} is not registered", id.0),
            "wattle park list points",
        )
    })?;
    let from = match args.month {
        Some(month) => {
            let (first, last) = month.intervals(park.offset())?;
            // A point that begins within the month has its contract from then on.
            if begins <= last {
                first.max(begins)
            } else {
                first
            }
        }
        None => next_month(park, begins)?,
    };
    Ok(Action::SetContract {
        point: id,
        from,
        watts: args.power,
    })
}

/// The point's first interval if it has not started yet, or else the start of the next month.
fn next_month(park: &Park<'_>, begins: DeliveryInterval) -> Result<DeliveryInterval, Failure> {
    let open = park.next_open(None)?;
    if begins >= open {
        return Ok(begins);
    }
    let this = of_month(LocalMonth::of(open, park.offset()), park.offset());
    let (_, last) = this.ok_or_else(|| {
        Failure::usage(
            tr!("cannot determine the next month"),
            tr!("specify --month"),
        )
    })?;
    Ok(last.next())
}
