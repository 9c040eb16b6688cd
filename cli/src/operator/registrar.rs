//! `wattle registrar …`: maintains the park's participants, points, meters, keys and prices.

mod activate;
pub(crate) mod args;
mod capacity;
mod factor;
mod identifiers;
mod import;
mod lease;
mod meter_change;
mod plant;
mod plant_set;
mod rules;
mod spot;
mod start;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::certificate::ExternalLink;
use wattle_formats::event::Action;
use wattle_formats::registration::{NodeId, Participant, ParticipantId, Point, Role, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_office::plan::prices::{Prices, name_bands};
use wattle_office::plan::{Plan, plant_terms};
use wattle_words::shown;

use crate::operator::registrar::rules::args::ReadingCommand;
use crate::shared::arguments::declaration;
use crate::shared::arguments::participant;
use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::changes::export_price;
use crate::shared::changes::meter_setup::{self};
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::{self, Gate, ReviewArgs};
use crate::shared::client::park::{self, Park, REGISTRAR_KEY};
use crate::shared::files::published;
use crate::shared::files::settings::Settings;
use crate::shared::files::tariff_file::{NewTariff, tariff_prices};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::{
    CalendarArgs, KeyRegistryCommand, ParticipantArgs, PointArgs, RegistrarCommand, RoleArg,
    TariffCommand, TariffSetArgs, TermsCommand,
};
use capacity::GreenCommand;
use rules::args::{RegistrarCertificateCommand, RegistrarRulesCommand, RulesCommand};

pub(crate) fn run(
    command: &RegistrarCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry_as(REGISTRAR_KEY)?;
    let action = match command {
        RegistrarCommand::Start(args) => {
            return start::run(args, &park, &registry, output);
        }
        RegistrarCommand::Import(args) => {
            return import::run(args, settings, &park, &registry, output);
        }
        RegistrarCommand::Identifier(command) => {
            return identifiers::run(command, &park, &registry, output);
        }
        RegistrarCommand::Spot(command) => {
            return spot::run(command, &park, &registry, output);
        }
        RegistrarCommand::Participant(args) => {
            participant::check_new(&registry.participants, &args.name)
                .map_err(|(what, next)| Failure::usage(what, next))?;
            Action::RegisterParticipant(participant(args, &registry))
        }
        RegistrarCommand::Point(args) => {
            Action::RegisterPoint(point(args, park.next_open(args.from)?, &registry)?)
        }
        RegistrarCommand::Key(KeyRegistryCommand::Add {
            public,
            tenant,
            role,
            node,
        }) => {
            let role = match node {
                Some(node) => Role::Node(NodeId(*node)),
                None => role_of(tenant.as_deref(), *role, &registry)?,
            };
            Action::AddKey { key: *public, role }
        }
        RegistrarCommand::Key(KeyRegistryCommand::Revoke { public }) => {
            Action::RevokeKey { key: *public }
        }
        RegistrarCommand::Key(KeyRegistryCommand::LiftFreeze { public }) => {
            Action::LiftFreeze { key: *public }
        }
        RegistrarCommand::Calendar(args) => calendar(
            args,
            wattle_office::province::of_holidays(&registry, park.status.next_open()),
        )?,
        RegistrarCommand::Tariff(TariffCommand::Set(args)) => {
            let plan = set_tariff(args, &park, &registry)?;
            return review::submit_plan(plan, &args.review, &park, &registry, output);
        }
        RegistrarCommand::Terms(TermsCommand::Set(args)) => {
            let from = park.next_open(args.from)?;
            let lowest = export_price::lowest(&registry.tariffs, park.status.next_gate);
            let lowest = export_price::bound(lowest, from, registry.fair_from);
            export_price::check(args.export, lowest, args.allowed)?;
            Prices::Terms(ParkTerms {
                feed_in: args.feed_in,
                export: args.export,
                wheeling: args.wheeling,
            })
            .action(from)
        }
        RegistrarCommand::Factor(command) => return factor::run(command, &park, &registry, output),
        RegistrarCommand::Rules(RegistrarRulesCommand::Rules(RulesCommand::Activate {
            rules: RulesArg::Billing,
            from,
        })) => {
            return activate::run(*from, &park, &registry, output);
        }
        RegistrarCommand::Plant(args) => return plant::run(args, &park, &registry, output),
        RegistrarCommand::PlantSet(args) => return plant_set::run(args, &park, &registry, output),
        RegistrarCommand::Lease(command) => return lease::run(command, &park, &registry, output),
        RegistrarCommand::Rules(RegistrarRulesCommand::MeterReplace(args)) => {
            return meter_change::run(args, &park, &registry, output);
        }
        RegistrarCommand::Rules(RegistrarRulesCommand::MeterRatio(args)) => {
            return meter_setup::ratio(args, &park, &registry, output);
        }
        RegistrarCommand::Rules(RegistrarRulesCommand::Green(GreenCommand::Declare(args))) => {
            return declaration::declare(args, &park.key(REGISTRAR_KEY)?, &park, output);
        }
        RegistrarCommand::Rules(command) => rules::action(command, &park, &registry)?,
    };
    if let Some(why) = rules::redundancy_reason(&action, &park, &registry) {
        return output.print(&serde_json::json!({ "items": [] }), |writer| {
            writeln!(writer, "{why}")
        });
    }
    let named = describe_registration(&action, &park);
    let none = ReviewArgs::from(consent(command));
    let args = review_args(command).unwrap_or(&none);
    if let Action::LinkCertificates(link) = action {
        return link_certificates(link, args.consent, &park, &registry, output);
    }
    review::submit(action, args, &park, &registry, output)?;
    if let Some(named) = named.filter(|_| !args.consent.dry_run) {
        inform!("{named}");
    }
    Ok(())
}

fn link_certificates(
    link: ExternalLink,
    consent: Consent,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(REGISTRAR_KEY)?;
    let client = park.private_client(key.clone());
    let month = client.reconciliation(link.month)?;

    Gate::with_key(park, registry, consent, key)
        .run(plant_terms::link(link, month.as_ref()), output)
}

/// The options of a command that cannot be backdated.
fn consent(command: &RegistrarCommand) -> Consent {
    use RegistrarRulesCommand::{Certificate, MeterReset, Reading};
    match command {
        RegistrarCommand::Rules(Reading(ReadingCommand::Excuse(args))) => args.consent,
        RegistrarCommand::Rules(MeterReset(args)) => args.consent,
        RegistrarCommand::Rules(Certificate(RegistrarCertificateCommand::Link {
            consent, ..
        })) => *consent,
        _ => Consent::default(),
    }
}

fn review_args(command: &RegistrarCommand) -> Option<&ReviewArgs> {
    Some(match command {
        RegistrarCommand::Point(args) => &args.review,
        RegistrarCommand::Calendar(args) => &args.review,
        RegistrarCommand::Terms(TermsCommand::Set(args)) => &args.review,
        RegistrarCommand::Rules(command) => rules::review_args(command)?,
        _ => return None,
    })
}

/// Describes what was registered, including the ID that later commands need.
fn describe_registration(action: &Action, park: &Park<'_>) -> Option<String> {
    match action {
        Action::RegisterParticipant(participant) => Some(tr!(
            "participant {0}: {1}",
            participant.id,
            participant.name
        )),
        Action::RegisterPoint(point) => Some(tr!(
            "point {0} of participant {1}",
            point.id.0,
            point.participant
        )),
        Action::RegisterBoundaryMeter(meter) => Some(tr!("main meter {}", meter.id)),
        Action::SetContract { point, from, watts } => Some(tr!(
            "point {0}: contracted capacity {1} kW, effective {2}",
            point.0,
            shown::kwh((*watts).into()),
            park.interval_text(*from)
        )),
        _ => None,
    }
}

fn participant(args: &ParticipantArgs, registry: &Registry) -> Participant {
    let used = registry.participants.iter().map(|known| known.id.0);
    Participant {
        id: ParticipantId(park::free_id(args.id, used)),
        name: args.name.clone(),
    }
}

fn point(args: &PointArgs, from: DeliveryInterval, registry: &Registry) -> Result<Point, Failure> {
    let used = registry.points.iter().map(|known| known.point.id.0);
    Ok(Point {
        id: PointId(park::free_id(args.id, used)),
        participant: participant::find(registry, &args.participant)?,
        building: BuildingId(args.building),
        tariff: TariffId(args.tariff),
        generation_w: args.generation,
        connection_w: args.connection,
        metering: args.metering.into(),
        from,
    })
}

fn role_of(
    tenant: Option<&str>,
    office: Option<RoleArg>,
    registry: &Registry,
) -> Result<Role, Failure> {
    match (tenant, office) {
        (Some(tenant), _) => Ok(Role::Tenant(participant::find(registry, tenant)?)),
        (None, Some(RoleArg::Registrar)) => Ok(Role::Registrar),
        (None, Some(RoleArg::Treasurer)) => Ok(Role::Treasurer),
        (None, Some(RoleArg::Regulator)) => Ok(Role::Regulator),
        (None, None) => Err(Failure::usage(
            tr!("no role was specified"),
            tr!("specify --tenant, --role or --node"),
        )),
    }
}

/// The tariff, preceded by any built-in holiday calendar that its prices depend on.
fn set_tariff(args: &TariffSetArgs, park: &Park<'_>, registry: &Registry) -> Result<Plan, Failure> {
    let from = park.next_open(args.from)?;
    let NewTariff {
        lowest,
        prices,
        bands,
    } = tariff_prices(&args.source, from, park, registry)?;
    let lowest = export_price::bound(lowest, from, registry.fair_from);
    let terms = registry.price_schedule(&park.genesis).uncapped_terms(from);
    export_price::check(terms.export, lowest, args.allowed)?;
    let calendars = match &prices {
        Prices::CalendarTariff(_, prices) => {
            published::missing_calendars(prices, &registry.calendars, from, park.offset())
        }
        _ => Vec::new(),
    };
    // The names come first, so that the prices never apply without them.
    let mut plan = match (&prices, &bands) {
        (Prices::CalendarTariff(id, prices), Some(bands)) => {
            name_bands(*id, prices, bands, from, park.office(registry))
        }
        _ => Plan::default(),
    };
    plan.actions
        .extend(calendars.into_iter().map(Action::SetCalendar));
    plan.actions.push(prices.action(from));
    Ok(plan)
}

/// `needed` is the province whose holidays the park's tariffs follow.
fn calendar(args: &CalendarArgs, needed: Option<&str>) -> Result<Action, Failure> {
    let province = args.province.as_deref().or(needed);
    let (calendar, source) = published::calendar(args.year, province, args.file.as_deref())?;
    let days = calendar.holidays.len();
    inform!(
        "{}",
        tr!(
            "{days} holidays in {0}, source: {source}",
            args.year,
            days,
            source
        )
    );
    Ok(Action::SetCalendar(calendar))
}
