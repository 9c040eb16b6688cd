//! Installs and amends meters, for `wattle metering` and `wattle registrar`.

pub(crate) mod args;

use tr::tr;
use wattle_client::api::{InstalledMeter, Registry};
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, MeterSetup};
use wattle_formats::registration::{Meter, MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_office::plan::demand::after_amendment;
use wattle_office::plan::pool::landlords_battery_warning;
use wattle_office::plan::{Plan, adoption};

use crate::shared::changes::billing_rules::{installed_meter, rules};
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::{self};
use crate::shared::client::park::{self, Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{AmendArgs, MeterArgs, MeterRatioArgs, ReadingMode, SetupArgs};

/// `metering install`.
pub(crate) fn install(
    args: &MeterArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = meter(args, park.next_open(args.from)?, registry);
    let named = tr!("meter {0} at point {1}", meter.id, meter.point.0);
    let point = meter.point;
    let kind = meter.kind;
    let setup = apply_flags(MeterSetup::default(), &args.setup)?;
    let twin = adoption::second_meter(&meter, &setup, park.office(registry));
    let action = if *args.setup == SetupArgs::default() {
        Action::RegisterMeter(meter)
    } else {
        rules(registry)?;
        Action::InstallMeter {
            meter,
            ratio: args.setup.ratio.unwrap_or(Ratio::ONE),
            setup: Box::new(setup),
        }
    };

    let mut plan = Plan::of([action]);
    plan.doubts.extend(twin);
    review::submit_plan(plan, &args.review, park, registry, output)?;
    if !args.review.consent.dry_run {
        inform!("{named}");
        if matches!(kind, MeterKind::Charge | MeterKind::Discharge)
            && is_landlords_in_pool(point, &park.registry()?)
        {
            inform!("{}", tr!("warning: {}", landlords_battery_warning(point)));
        }
    }
    Ok(())
}

fn is_landlords_in_pool(point: PointId, registry: &Registry) -> bool {
    let landlord = registry.month_terms.last().map(|it| it.terms.residue_owner);
    let row = registry.points.iter().find(|it| it.point.id == point);
    row.is_some_and(|it| it.enrolled && Some(it.point.participant) == landlord)
}

/// `registrar meter-ratio`: a new transformer at a known register, or else a correction.
pub(crate) fn ratio(
    args: &MeterRatioArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let MeterRatioArgs {
        meter, from, ratio, ..
    } = *args;
    if let Some(register) = args.register {
        let action = Action::SetRatio {
            meter: MeterId(meter),
            from: from.interval(park.clock())?,
            register,
            ratio,
        };
        return review::submit(action, &args.consent.into(), park, registry, output);
    }
    let setup = SetupArgs {
        ratio: Some(ratio),
        ..SetupArgs::default()
    };
    let reason = args.reason.clone().unwrap_or_default();
    let args = AmendArgs {
        meter,
        from: Some(from),
        rated: None,
        setup,
        no_parent: false,
        keep_demand: false,
        reason,
        consent: args.consent,
    };
    amend(&args, park, registry, output)
}

/// Applies the flags that were given and keeps the other attributes.
fn apply_flags(old: MeterSetup, args: &SetupArgs) -> Result<MeterSetup, Failure> {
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
    Ok(setup)
}

/// `metering amend`, with the entered demands that depend on the ratio.
pub(crate) fn amend(
    args: &AmendArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = installed_meter(rules(registry)?, args.meter)?;
    let key = park.key(REGISTRAR_KEY)?;
    let from = match args.from {
        Some(from) => from.interval(park.clock())?,
        None => {
            let status = park.private_client(key.clone()).billing(None)?;
            wattle_office::plan::meter_change::ratio_start(
                meter.meter,
                &status,
                park.office(registry),
            )
        }
    };
    let amendment = amendment(args, meter, from)?;
    let demands = with_records(park, registry, &key, |records| {
        if args.keep_demand {
            Plan::default()
        } else {
            after_amendment(&amendment, park.office(registry), records)
        }
    })?;
    let mut plan = Plan::of([Action::AmendMeter(Box::new(amendment))]);
    plan.append(demands);
    let gate = Gate::with_key(park, registry, args.consent, key.clone());
    let Some(mut actions) = gate.confirm(plan, output)? else {
        return review::print_unsigned(output);
    };
    review::print(&actions.remove(0).sign(&key, park)?, park, registry, output)?;
    review::sign_all(actions, &key, park)?.map_or(Ok(()), |last| last.check())
}

fn amendment(
    args: &AmendArgs,
    meter: &InstalledMeter,
    from: DeliveryInterval,
) -> Result<Amendment, Failure> {
    let mut old = meter.setup(from);
    old.parent = old.parent.filter(|_| !args.no_parent);
    let ratio = args.setup.ratio.unwrap_or(meter.ratio(from));
    Ok(Amendment {
        meter: meter.meter,
        from,
        ratio,
        rated_w: args.rated.unwrap_or(meter.rated_w),
        setup: apply_flags(old, &args.setup)?,
        reason: args.reason.clone(),
    })
}

pub(crate) fn meter(args: &MeterArgs, from: DeliveryInterval, registry: &Registry) -> Meter {
    let used = registry.meters.iter().map(|known| known.id.0);
    let used = used.chain(registry.boundary.iter().map(|known| known.id.0));
    Meter {
        id: MeterId(park::free_id(args.id, used)),
        point: PointId(args.point),
        kind: args.kind.into(),
        key: args.meter_key,
        from,
        register: args.register.unwrap_or_default(),
        rated_w: args.rated,
    }
}
