//! `wattle correct`: issues the notes for closed months, and corrects the open ones.

pub(crate) mod args;
mod check;
pub(super) mod inputs;
mod range;
mod request;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_formats::registration::Role;
use wattle_market::interval::DeliveryInterval;
use wattle_office::plan::reading::{self, ReadingRequest};

use super::note::{self, Office};
use crate::shared::changes::billing_rules::rules;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::missing_key;
use crate::shared::changes::{replacement, review};
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::records::{if_available, with_records};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use args::CorrectCommand;

pub(crate) fn run(
    command: &CorrectCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if let CorrectCommand::Check(args) = command {
        return check::run(args, settings, output);
    }
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    if let CorrectCommand::Readings(args) = command
        && (args.from.is_some() || args.until.is_some())
    {
        return range::replace(args, &park, &registry, output);
    }
    if let CorrectCommand::Reading {
        meter,
        at,
        register,
        band,
        options,
    } = command
        && let time = at.interval(park.clock())?
        && let Some(key) = key_without_notes(MeterId(*meter), time, &park, &registry)?
    {
        let mut request = ReadingRequest::new(MeterId(*meter), time, Some(*register));
        request.is_correction = true;
        request.reason = Some(options.reason.clone());
        for (band, register) in band {
            request.bands[*band] = Some(*register);
        }

        let office = park.office(&registry);
        let plan = with_records(&park, &registry, &key, |it| {
            reading::enter(&request, office, it)
        })??;
        return Gate::with_key(&park, &registry, options.consent, key).run(plan, output);
    }

    rules(&registry)?;
    correct(command, &park, &registry, output)
}

/// The key, if it can only replace a reading of an open month. That holds for a reading that the
/// billing rules do not cover, and for a meter reader, who may not see the bills.
fn key_without_notes(
    meter: MeterId,
    time: DeliveryInterval,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Option<SigningKey>, Failure> {
    // A reading that is not after the meter's start stands for its opening register.
    let meters = registry.meters.iter().map(|meter| (meter.id, meter.from));
    let main = registry.boundary.iter().map(|meter| (meter.id, meter.from));
    let has_started = meters
        .chain(main)
        .any(|(id, from)| id == meter && from < time);
    let billing = registry.billing.as_ref();
    if billing.is_none_or(|billing| has_started && time < billing.from) {
        return park.key(REGISTRAR_KEY).map(Some);
    }

    let key = park.first_key(&[TREASURER_KEY, REGISTRAR_KEY, TREASURER_KEY])?;
    let is_reader = park.role_of(&key.public())? == Role::Clerk
        && if_available(park.private_client(key.clone()).months())?.is_none();
    Ok(is_reader.then_some(key))
}

fn correct(
    command: &CorrectCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.first_key(&[TREASURER_KEY, REGISTRAR_KEY, TREASURER_KEY])?;
    let is_registrar = park.role_of(&key.public())? == Role::Registrar;
    let mut office = Office::with_key(key.clone(), park, registry)?;
    office.registrar = office.registrar.or(is_registrar.then_some(key));
    let (new, mut plan, args) = request::parse(command, &office.client, park, registry)?;
    let months = office.client.months()?.months;
    let has_closed = months.iter().any(|it| new.concerns(it.month, it.last));
    let dry_run = args.consent.dry_run;
    check_keys(command, has_closed, is_registrar, &office, dry_run)?;

    let calculated = with_records(park, registry, &office.treasurer, |records| {
        records.correction(&new, &args.reason)
    })?;
    let calculated = calculated.ok_or_else(|| {
        missing_key(
            tr!("this key may not read the closed months"),
            TREASURER_KEY,
        )
    })??;
    plan.append(calculated.plan.clone());
    let notes = &calculated.notes;
    let from = calculated.open_from.map(|from| park.interval_text(from));
    let is_open = |action: &Action| !matches!(action, Action::IssueNote(_));
    match &from {
        Some(from) if office.registrar.is_none() && has_closed => {
            plan.actions.retain(|it| !is_open(it));
            plan.obstacle = None;
            plan.notes.push(tr!(
                "the registrar must also correct the open months, from {}",
                from
            ));
        }
        Some(from) if has_closed => plan.notes.push(tr!(
            "the error continues in the open months, which are corrected from {}",
            from
        )),
        _ => {}
    }
    // Notes without the matching change of the open months would leave the correction half done.
    if let Some(obstacle) = plan.obstacle.take() {
        return Err(obstacle.into());
    }
    let question = match from.as_ref().filter(|_| notes.is_empty()) {
        Some(from) => tr!("Correct the open months from {}?", from),
        None => tr!("Sign these notes?"),
    };
    let Some(actions) = office.confirm(notes, plan, args.consent, question, output)? else {
        let outcome = if has_closed || from.is_some() {
            tr!("nothing was signed")
        } else {
            tr!("the ledger already has these values")
        };
        return note::print(notes, None, &outcome, output);
    };
    let (open, issued): (Vec<_>, Vec<_>) = actions.into_iter().partition(|it| is_open(it.action()));
    if has_closed {
        inputs::import_directory(&office.client, &office.treasurer, park)?;
    }
    replacement::record(&calculated, &office.treasurer, park)?;
    if let Some(key) = &office.registrar {
        review::sign_all(open, key, park)?.map_or(Ok(()), |last| last.check())?;
    }
    let outcome = match from {
        _ if has_closed => {
            return office.issue(notes, issued, Some(sha256(&[&calculated.evidence])), output);
        }
        Some(from) => tr!("The open months are corrected from {}.", from),
        None => tr!("the ledger already has these values"),
    };
    note::print(&[], Some(&[]), &outcome, output)
}

fn check_keys(
    command: &CorrectCommand,
    has_closed: bool,
    is_registrar: bool,
    office: &Office<'_>,
    dry_run: bool,
) -> Result<(), Failure> {
    let (what, key) = match has_closed {
        false if matches!(command, CorrectCommand::UtilityBill { hours: false, .. }) => {
            return Err(Failure::usage(
                tr!("the correction affects no closed month"),
                tr!("correct open months at the source, as in docs/guides/operator/month-close.md"),
            ));
        }
        _ if dry_run => return Ok(()),
        true if is_registrar => (
            tr!("notes for closed months need the treasurer's key"),
            TREASURER_KEY,
        ),
        false if office.registrar.is_none() => {
            (tr!("open months need the registrar's key"), REGISTRAR_KEY)
        }
        _ => return Ok(()),
    };
    Err(missing_key(what, key))
}
