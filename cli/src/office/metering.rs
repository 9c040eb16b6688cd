//! `wattle metering`: meters, reads and corrections under the billing rules.

pub(crate) mod args;
pub(crate) mod file;
pub(crate) mod reading;
mod reports;
mod typed_reading;

use wattle_client::api::Registry;
use wattle_market::point::PointId;
use wattle_office::plan::demand;

use crate::shared::changes::adoption;
use crate::shared::changes::billing_rules::rules;
use crate::shared::changes::meter_setup::{amend, install};
use crate::shared::changes::replacement::{AvailableKeys, enter_again};
use crate::shared::changes::review;
use crate::shared::client::park::Park;
use crate::shared::client::records::with_records;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{DemandArgs, MeteringCommand};

pub(crate) fn run(
    command: &MeteringCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let billing = || rules(&registry);
    match command {
        MeteringCommand::Install(args) => install(args, &park, &registry, output),
        MeteringCommand::Adopt {
            file,
            answers,
            consent,
        } => adoption::adopt(
            &adoption::read_offer(file)?,
            answers,
            *consent,
            &park,
            output,
        ),
        MeteringCommand::Amend(args) => amend(args, &park, &registry, output),
        MeteringCommand::Demand(args) => {
            billing().and_then(|_| enter_demand(args, &park, &registry, output))
        }
        MeteringCommand::Read(args) => typed_reading::read(args, &park, &registry, output),
        MeteringCommand::List { sheet: Some(path) } => {
            file::write_sheet(path, &park, &registry, output)
        }
        MeteringCommand::List { sheet: None } => reports::list(billing()?, output),
        MeteringCommand::Losses { month } => {
            reports::losses(*month, &registry, billing()?, &park, output)
        }
    }
}

fn enter_demand(
    args: &DemandArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let point = PointId(args.point);
    let office = park.office(registry);
    let plan = demand::plan(point, args.month, args.power, &args.reason, office);
    let is_registered = registry.points.iter().any(|it| it.point.id == point);
    let correction = match AvailableKeys::at_hand(park)
        .reader()
        .filter(|_| is_registered)
    {
        Some(key) => with_records(park, registry, key, |records| {
            demand::correction(point, args.month, args.power, records)
        })?,
        None => None,
    };
    match correction {
        Some(it) => enter_again(
            &it,
            plan,
            &args.reason,
            args.consent,
            park,
            registry,
            output,
        ),
        None => review::submit_plan(plan, &args.consent.into(), park, registry, output),
    }
}
