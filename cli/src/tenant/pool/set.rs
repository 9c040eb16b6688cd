//! `wattle pool set`: a point's standing instruction.

use wattle_checks::{order, price};
use wattle_formats::event::Action;

use super::args::PoolSetArgs;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, TENANT_KEY};
use crate::client::point::own_point;
use crate::client::settings::Settings;

pub(crate) fn run(
    args: &PoolSetArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let (point, next) = (own_point(args.point, settings)?, park.status.next_open());
    let registry = park.registry()?;
    let grid = price::dearest_grid_price(point, next, (&registry, &park.genesis));
    if let Some(text) = order::unsaleable(args.ask_limit, grid) {
        eprintln!("{text}");
    }
    let action = Action::SetStandingInstruction {
        point,
        enrolled: args.enroll,
        ask_limit: args.ask_limit,
        bid_limit: args.bid_limit,
    };
    park.submit(&park.key(TENANT_KEY)?, action)?.print(output)
}
