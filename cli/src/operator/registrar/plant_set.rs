//! `wattle registrar plant-set`.

use clap::{ArgGroup, Args};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::record::FeedInPrice;
use wattle_formats::registration::Point;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;
use wattle_office::plan::{Plan, plant_terms};
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::{Gate, ReviewArgs, backdate_if_past};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// `wattle registrar plant-set`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("change").required(true).multiple(true))]
pub(crate) struct PlantSetArgs {
    /// The plant's metering point
    #[arg(long)]
    point: u32,

    /// The true peak power of its panels, such as 270kW; applies to all months
    #[arg(long, value_name = "POWER", value_parser = amount::power, group = "change", requires = "reason")]
    power: Option<u32>,

    /// Its own feed-in price, which must not exceed the park's
    #[arg(long, value_name = "PRICE", value_parser = amount::printed_price, group = "change")]
    feed_in: Option<Price>,

    /// Return it to the park's feed-in price
    #[arg(long, group = "change", conflicts_with = "feed_in")]
    park_feed_in: bool,

    /// The start of the price's first month [default: that of the next month]
    #[arg(long, value_name = "TIME")]
    from: Option<Moment>,

    #[command(flatten)]
    review: ReviewArgs,
}

pub(super) fn run(
    args: &PlantSetArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = park.office(registry);
    let point = args.plant(registry)?;
    let reason = args
        .review
        .reason
        .clone()
        .unwrap_or_else(plant_terms::default_reason);

    let mut plan = Plan::default();
    if let Some(watts) = args.power {
        plan.append(plant_terms::rating(point, watts, &reason, office)?);
    }
    if args.feed_in.is_some() || args.park_feed_in {
        plan.append(plant_terms::feed_in(
            &[args.price(point, &reason, park)?],
            office,
        )?);
    }

    let actions = plan.actions.into_iter();
    plan.actions = actions
        .map(|it| backdate_if_past(it, &reason, park))
        .collect();
    let gate = Gate::new(park, registry, args.review.consent, REGISTRAR_KEY)?;
    gate.run_saying(plan, &tr!("the change is recorded"), output)
}

impl PlantSetArgs {
    fn plant<'a>(&self, registry: &'a Registry) -> Result<&'a Point, Failure> {
        let mut points = registry.points.iter().map(|it| &it.point);
        points.find(|it| it.id.0 == self.point).ok_or_else(|| {
            Failure::usage(
                tr!("the park has no point {}", self.point),
                tr!("see wattle park list points"),
            )
        })
    }

    fn price(&self, point: &Point, reason: &str, park: &Park<'_>) -> Result<FeedInPrice, Failure> {
        let next_open = park.status.next_open();
        let month_start = |at: DeliveryInterval| at.minus(1).last_of_month(park.offset()).next();
        let from = match self.from {
            Some(moment) => moment.interval(park.clock())?,
            None if point.from >= next_open => point.from,
            None => month_start(next_open),
        };

        let from = from.max(point.from);
        if from != point.from && from != month_start(from) {
            let what = tr!("a plant's feed-in price starts with a month, or with its point");
            return Err(Failure::usage(what, tr!("choose the first day of a month")));
        }
        if from < next_open && self.review.reason.is_none() {
            let hint = tr!("add --reason TEXT to backdate it");
            return Err(Failure::usage(tr!("the start date has passed"), hint));
        }
        Ok(FeedInPrice::new(
            point.id,
            from,
            self.feed_in,
            reason.to_owned(),
        ))
    }
}
