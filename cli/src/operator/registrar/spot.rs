//! `wattle registrar spot …`: prices that are linked to the spot market.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_client::api::Registry;
use wattle_files::{PriceOptions, PriceTable};
use wattle_formats::event::Action;
use wattle_formats::registration::TariffId;
use wattle_formats::spot::{SPOT_PRICES_MAX, SpotTerms};
use wattle_market::interval::DeliveryInterval;
use wattle_market::spot::SpotFormula;
use wattle_market::units::Price;
use wattle_office::plan::Plan;
use wattle_words::{amount, shown};

use crate::shared::arguments::formula;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::{self, ReviewArgs};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::{folder, meter_file};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// `wattle registrar spot …`.
#[derive(Debug, Subcommand)]
pub(crate) enum SpotCommand {
    /// Index retail, feed-in and export prices to the spot price, which is known after delivery
    ///
    /// A formula is a multiple of the spot price m plus an offset, such as m+0.08 or 0.95m-0.01.
    /// Feed-in and export prices must stay below every tenant's retail price.
    Set(SpotSetArgs),
    /// Return to fixed tariffs and prices
    End {
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
        #[command(flatten)]
        review: ReviewArgs,
    },
    /// Import and sign spot prices from a table
    ///
    /// Accepts a CSV file or workbook with one price or one day per row, at 15-minute or hourly
    /// resolution. Prices are in CNY/kWh unless the header specifies CNY/MWh.
    Prices(SpotPricesArgs),
}

/// `wattle registrar spot set`.
#[derive(Debug, ClapArgs)]
pub(crate) struct SpotSetArgs {
    /// Retail price formula
    #[arg(long, value_name = "FORMULA", value_parser = formula::parse)]
    pub(crate) retail: SpotFormula,

    /// Retail price formula for one tariff, such as 2=m+0.06; repeatable
    #[arg(long, value_name = "ID=FORMULA", value_parser = formula::parse_of_tariff)]
    pub(crate) tariff: Vec<(TariffId, SpotFormula)>,

    /// Feed-in price formula for on-site generation
    #[arg(long, value_name = "FORMULA", value_parser = formula::parse)]
    pub(crate) feed_in: SpotFormula,

    /// Price formula for all other exports [default: the feed-in formula]
    #[arg(long, value_name = "FORMULA", value_parser = formula::parse)]
    pub(crate) export: Option<SpotFormula>,

    /// Price floor under the spot market's rules
    #[arg(long, value_name = "PRICE", value_parser = amount::price, allow_hyphen_values = true)]
    pub(crate) floor: Price,

    /// Price cap under the spot market's rules
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) cap: Price,

    /// Effective from this interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// `wattle registrar spot prices`.
#[derive(Debug, ClapArgs)]
pub(crate) struct SpotPricesArgs {
    /// CSV file or workbook
    pub(crate) file: PathBuf,

    /// Source of the prices; for a correction, include the reason
    #[arg(long, value_name = "TEXT")]
    pub(crate) source: String,

    /// Record the prices as forecasts, such as day-ahead prices, before gate closure
    #[arg(long)]
    pub(crate) estimate: bool,

    /// Part of the price column's header, if the table has several
    #[arg(long, value_name = "TEXT")]
    pub(crate) column: Option<String>,

    /// Whether timestamps mark the start or end of an interval [default: detected from the table]
    #[arg(long, value_name = "END", value_parser = ["start", "end"])]
    pub(crate) times: Option<String>,

    /// How to read the table, such as MWh, sheet=NAME or only:COLUMN=VALUE; repeatable
    #[arg(long = "as", value_name = "OPTION")]
    pub(crate) words: Vec<String>,

    #[command(flatten)]
    pub(crate) consent: Consent,
}

pub(super) fn run(
    command: &SpotCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let (action, args) = match command {
        SpotCommand::Set(args) => (set(args, park, registry)?, &args.review),
        SpotCommand::End { from, review } => {
            let from = park.next_open(*from)?;
            (Action::SetSpotTerms { from, terms: None }, review)
        }
        SpotCommand::Prices(args) => return prices(args, park, registry, output),
    };
    review::submit(action, args, park, registry, output)
}

fn set(args: &SpotSetArgs, park: &Park<'_>, registry: &Registry) -> Result<Action, Failure> {
    let mut tariffs = args.tariff.clone();
    tariffs.sort_by_key(|(id, _)| *id);
    let terms = SpotTerms {
        floor: args.floor,
        cap: args.cap,
        feed_in: args.feed_in,
        export: args.export.unwrap_or(args.feed_in),
        retail: args.retail,
        tariffs,
    };

    let from = park.next_open(args.from)?;
    let has_deduction =
        registry.shares_solar(from) && registry.boundary.iter().any(|it| it.from <= from);
    let checked = if has_deduction {
        terms.check_with_deduction()
    } else {
        terms.check()
    };
    checked.map_err(|error| {
        let remedy = if has_deduction && terms.feed_in.factor == 0 {
            tr!("with a fixed feed-in price, keep --export below it and below every retail price")
        } else {
            tr!("correct the formulas or the bounds")
        };
        Failure::of(Exit::Usage, &error, remedy)
    })?;

    Ok(Action::SetSpotTerms {
        from,
        terms: Some(terms),
    })
}

/// Signs a table's prices, with one event for each run of consecutive intervals.
fn prices(
    args: &SpotPricesArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let limit = wattle_files::limits::LIST_BYTES_MAX as u64 + 1;
    let bytes = folder::read_at_most(&args.file, limit)?;
    let options = PriceOptions {
        utc_offset_minutes: park.offset(),
        ends: args.times.as_ref().map(|times| times == "end"),
        column: args.column.as_deref(),
    };
    let table = wattle_files::prices(&bytes, options, &meter_file::options(&args.words)?)
        .map_err(|error| Failure::of(Exit::Usage, &error, tr!("correct the table")))?;
    meter_file::show(&table.how);
    check(&table, registry, park)?;
    inform!("{}", describe_table(&table, park));
    let actions = runs(&table)
        .into_iter()
        .map(|(first, prices)| Action::SetSpotPrices {
            first,
            prices,
            is_estimate: args.estimate,
            source: args.source.clone(),
        });
    Gate::new(park, registry, args.consent, REGISTRAR_KEY)?.run(Plan::of(actions), output)
}

/// Describes how the table was interpreted.
fn describe_table(table: &PriceTable, park: &Park<'_>) -> String {
    let ends = table.prices.keys();
    let ends = ends.clone().next().zip(ends.last());
    let period = ends.map_or_else(String::new, |(first, last)| {
        let text = |interval: DeliveryInterval| park.interval_text(interval);
        tr!("{0} to {1}", text(*first), text(last.next()))
    });
    let values = || table.prices.values().copied();
    let [least, most] = [values().min(), values().max()].map(Option::unwrap_or_default);
    let names = if table.ends {
        tr!("of intervals" => "ends")
    } else {
        tr!("of intervals" => "starts")
    };
    let unit = if table.per_mwh { "MWh" } else { "kWh" };
    tr!(
        "{period}: {0} intervals priced from {1} to {2}; read as {3}-minute prices in CNY/{unit}, \
         with times marking interval {names}",
        table.prices.len(),
        shown::price(least),
        shown::unit_price(most),
        table.minutes,
        period,
        unit,
        names
    )
}

/// Checks for prices that the ledger would reject, in order to name the interval in the error.
fn check(table: &PriceTable, registry: &Registry, park: &Park<'_>) -> Result<(), Failure> {
    for (interval, price) in &table.prices {
        let at = park.interval_text(*interval);
        let terms = registry.spot.as_ref().and_then(|spot| spot.at(*interval));
        let Some((terms, _)) = terms else {
            return Err(Failure::usage(
                tr!("spot pricing is not active at {at}", at),
                tr!(
                    "activate it with: wattle registrar spot set --retail FORMULA --feed-in \
                     FORMULA --floor PRICE --cap PRICE"
                ),
            ));
        };
        if !(terms.floor..=terms.cap).contains(price) {
            return Err(Failure::usage(
                tr!(
                    "{price} at {at} is outside the spot price limits of {0} to {1}",
                    terms.floor,
                    terms.cap,
                    price,
                    at
                ),
                tr!("check the unit, and use --as MWh for prices in CNY/MWh"),
            ));
        }
    }
    Ok(())
}

/// Splits the prices into runs of consecutive intervals, each at most `SPOT_PRICES_MAX` long.
fn runs(table: &PriceTable) -> Vec<(DeliveryInterval, Vec<Price>)> {
    let mut runs: Vec<(DeliveryInterval, Vec<Price>)> = Vec::new();
    for (interval, price) in &table.prices {
        match runs.last_mut() {
            Some((first, prices))
                if first.plus(prices.len() as u64) == *interval
                    && prices.len() < SPOT_PRICES_MAX =>
            {
                prices.push(*price);
            }
            _ => runs.push((*interval, vec![*price])),
        }
    }
    runs
}
