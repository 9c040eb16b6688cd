//! `wattle metering`: meters, reads and corrections under the billing rules.

pub(super) mod file;
mod reports;

use super::typed_reading;
use tr::tr;
use wattle_client::api::{InstalledMeter, RegisteredBilling, Registry};
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::point::PointId;
use wattle_office::plan::demand;
use wattle_verdict::corrections::ratio_text;

use super::billing::rules;
use crate::args::billing::ReviewArgs;
use crate::args::metering::{AmendArgs, MeteringCommand, ReadingMode, SetupArgs};
use crate::args::{MeterArgs, MeterRatioArgs};
use crate::failure::Failure;
use crate::output::Output;
use crate::park::Park;
use crate::review;
use crate::settings::Settings;

pub(super) fn run(
    command: &MeteringCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.client.registry()?;
    if let MeteringCommand::Read(args) = command {
        return typed_reading::read(args, (&park, &registry), output);
    }
    let billing = rules(&registry)?;
    let action = match command {
        MeteringCommand::Install(args) => return install(args, &park, &registry, output),
        MeteringCommand::Amend(args) => amend(args, installed(billing, args.meter)?, &park)?,
        MeteringCommand::Demand(args) => {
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
        MeteringCommand::Read(_) => unreachable!("it also works without the billing rules"),
        MeteringCommand::Revise(args) => {
            return file::revise(args, (&park, &registry), output);
        }
        MeteringCommand::List => return reports::list(billing, output),
        MeteringCommand::Corrections(who) => return reports::corrections(who, &park, output),
        MeteringCommand::Losses { month } => {
            return reports::losses(*month, (&registry, billing), &park, output);
        }
    };
    review::submit(action, &ReviewArgs::default(), (&park, &registry), output)
}

/// `registrar meter` and `metering install`.
pub(super) fn install(
    args: &MeterArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = super::registrar::meter(args, park.next_open(args.from)?, registry);
    let named = format!("meter {} at {}", meter.id, meter.point);
    let action = if *args.setup == SetupArgs::default() {
        Action::RegisterMeter(meter)
    } else {
        rules(registry)?;
        let setup = Box::new(changed(MeterSetup::default(), &args.setup)?);
        Action::InstallMeter {
            meter,
            ratio: args.setup.ratio.unwrap_or(Ratio::ONE),
            setup,
        }
    };
    review::submit(action, &args.review, (park, registry), output)?;
    eprintln!("{named}");
    Ok(())
}

/// `registrar meter-ratio`: a new transformer at a known register, or else a correction.
pub(super) fn ratio(
    args: &MeterRatioArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Action, Failure> {
    let MeterRatioArgs {
        meter, from, ratio, ..
    } = *args;
    if let Some(register) = args.register {
        return Ok(Action::SetRatio {
            meter: MeterId(meter),
            from: from.interval(park.clock())?,
            register,
            ratio,
        });
    }
    let setup = SetupArgs {
        ratio: Some(ratio),
        ..SetupArgs::default()
    };
    let reason = args.reason.clone().unwrap_or_default();
    let args = AmendArgs {
        meter,
        from,
        rated: None,
        setup,
        no_parent: false,
        reason,
    };
    amend(&args, installed(rules(registry)?, meter)?, park)
}

pub(super) fn installed(billing: &RegisteredBilling, id: u32) -> Result<&InstalledMeter, Failure> {
    let unknown = Rejection::UnknownMeter;
    let found = billing.meters.iter().find(|meter| meter.meter.0 == id);
    found.ok_or_else(|| Failure::refusal(unknown.code(), unknown.name(), unknown.sentence()))
}

/// Applies the flags that were given and keeps the other attributes.
fn changed(old: MeterSetup, args: &SetupArgs) -> Result<MeterSetup, Failure> {
    let setup = MeterSetup {
        asset: args.asset.clone().or(old.asset),
        plant: args.plant.clone().or(old.plant),
        parent: args.parent.map(MeterId).or(old.parent),
        periodic: args
            .mode
            .map_or(old.periodic, |mode| mode == ReadingMode::Periodic),
        profile: args.profile.clone().or(old.profile),
        windows: if args.window.is_empty() {
            old.windows
        } else {
            args.window.clone()
        },
    };
    if setup.periodic && setup.profile.is_none() {
        return Err(Failure::usage(
            tr!("a periodic meter needs a load profile, which affects its time-of-use charges"),
            tr!("add --profile flat, day-shift, night-shift or daylight"),
        ));
    }
    if setup.periodic && setup.parent.is_some() {
        review::warn(&tr!(
            "the parent of a periodic sub-meter gets no park certificates"
        ));
    }
    Ok(setup)
}

fn amend(args: &AmendArgs, meter: &InstalledMeter, park: &Park<'_>) -> Result<Action, Failure> {
    let from = args.from.interval(park.clock())?;
    let mut old = meter.setup(from);
    old.parent = old.parent.filter(|_| !args.no_parent);
    let ratio = args.setup.ratio.unwrap_or(meter.ratio(from));
    eprintln!(
        "{}",
        tr!(
            "ratio {0} → {1}",
            ratio_text(meter.ratio(from)),
            ratio_text(ratio)
        )
    );
    for (later, _) in meter.setups.iter().filter(|(later, _)| *later > from) {
        review::warn(&tr!(
            "this replaces the setup of {}",
            park.interval_text(*later)
        ));
    }
    Ok(Action::AmendMeter(Box::new(Amendment {
        meter: meter.meter,
        from,
        ratio,
        rated_w: args.rated.unwrap_or(meter.rated_w),
        setup: changed(old, &args.setup)?,
        reason: args.reason.clone(),
    })))
}
