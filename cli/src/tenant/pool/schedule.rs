//! `wattle pool schedule`: how a point takes part in the pool by weekday and time of day.

use wattle_formats::event::Action;
use wattle_office::plan::Plan;

use super::args::PoolScheduleArgs;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, TENANT_KEY};
use crate::client::point::own_point;
use crate::client::review::Gate;
use crate::client::schedule;
use crate::client::settings::Settings;

pub(crate) fn run(
    args: &PoolScheduleArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let entries = match &args.file {
        Some(path) => schedule::read(path)?,
        None => args.entries.clone(),
    };
    if !output.is_json() {
        schedule::check(&entries)?;
    }
    let park = Park::open(settings)?;
    let action = Action::SetSchedule {
        point: own_point(args.point, settings)?,
        entries,
    };
    Gate::new((&park, &park.registry()?), args.consent, TENANT_KEY)?.run(Plan::of([action]), output)
}
