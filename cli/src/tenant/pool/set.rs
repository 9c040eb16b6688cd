//! `wattle pool set`: a point's standing instruction.

use wattle_formats::event::Action;
use wattle_office::plan::Plan;

use super::args::PoolSetArgs;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, TENANT_KEY};
use crate::client::point::own_point;
use crate::client::review::Gate;
use crate::client::settings::Settings;

pub(crate) fn run(
    args: &PoolSetArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let point = own_point(args.point, settings)?;
    let action = Action::SetStandingInstruction {
        point,
        enrolled: args.enroll,
        ask_limit: args.ask_limit,
        bid_limit: args.bid_limit,
    };
    Gate::new((&park, &park.registry()?), args.consent, TENANT_KEY)?.run(Plan::of([action]), output)
}
