//! `wattle metering`: meters, reads and corrections under the billing rules.

pub(crate) mod args;
pub(crate) mod file;
pub(crate) mod reading;
mod reports;
mod typed_reading;

use wattle_market::point::PointId;
use wattle_office::plan::demand;

use crate::client::billing_rules::rules;
use crate::client::failure::Failure;
use crate::client::meter_setup::{amend, install};
use crate::client::output::Output;
use crate::client::park::Park;
use crate::client::review::{self, ReviewArgs};
use crate::client::settings::Settings;
use args::MeteringCommand;

pub(crate) fn run(
    command: &MeteringCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let billing = || rules(&registry);
    let action = match command {
        MeteringCommand::Install(args) => return install(args, &park, &registry, output),
        MeteringCommand::Amend(args) => return amend(args, (&park, &registry), output),
        MeteringCommand::Demand(args) => {
            billing()?;
            let mut plan = demand::plan(
                PointId(args.point),
                args.month,
                args.power,
                &args.reason,
                park.office(&registry),
            );
            review::plan(&plan, &park, false, output)?;
            plan.actions.remove(0)
        }
        MeteringCommand::Read(args) => {
            return typed_reading::read(args, (&park, &registry), output);
        }
        MeteringCommand::Revise(args) => {
            return file::revise(args, (&park, &registry), output);
        }
        MeteringCommand::List { sheet: Some(path) } => {
            return file::write_sheet(path, (&park, &registry), output);
        }
        MeteringCommand::List { sheet: None } => return reports::list(billing()?, output),
        MeteringCommand::Corrections(who) => {
            return billing().and_then(|_| reports::corrections(who, &park, output));
        }
        MeteringCommand::Losses { month } => {
            return reports::losses(*month, (&registry, billing()?), &park, output);
        }
    };
    review::submit(action, &ReviewArgs::default(), (&park, &registry), output)
}
