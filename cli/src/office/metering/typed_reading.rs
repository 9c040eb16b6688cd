//! `wattle metering read`: one typed register.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::{Reading, SignedEvent};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_market::units::WattHours;
use wattle_office::plan::Plan;
use wattle_office::plan::reading::{self, ReadingRequest};

use super::args::ReadArgs;
use crate::shared::changes::billing_rules::installed_meter;
use crate::shared::changes::review::Gate;
use crate::shared::client::park::Park;
use crate::shared::client::records::with_records;
use crate::shared::client::registry::is_denial;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

pub(super) fn read(
    args: &ReadArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = MeterId(args.meter);
    let now = park.office(registry).now;
    let time = args.at.map_or(Ok(now), |at| at.interval(park.clock()))?;
    // The true reading would later contradict one that was signed too early.
    if args.automatic && time > now {
        return Err(Failure::usage(
            tr!("{} is in the future", park.interval_text(time)),
            tr!("specify the time at which the meter was read"),
        ));
    }
    if !args.band.is_empty() {
        crate::shared::changes::billing_rules::rules(registry)?;
    }
    let key = park.reading_key(meter);
    if let Some(billing) = &registry.billing
        && let Err(unknown) = installed_meter(billing, args.meter)
    {
        // The registry also omits a meter that this key may not read.
        let asked = key.map(|it| park.private_client(it).reading(meter, time));
        return Err(match asked {
            Ok(Err(error)) if is_denial(&error) => error.into(),
            _ => unknown,
        });
    }
    let key = key?;
    if args.automatic || registry.billing.is_none() {
        let reading = Reading {
            interval: time.minus(1),
            register: args.register,
        };
        check_consistent(meter, reading, &key, park)?;
    }
    let mut request = ReadingRequest::new(meter, time, Some(args.register));
    request.is_automatic = args.automatic;
    for (band, register) in &args.band {
        request.bands[*band] = Some(*register);
    }
    let plan = plan(&request, args.register, &key, park, registry)?;
    Gate::with_key(park, registry, args.consent, key).run(plan, output)
}

/// Plans a reading even if it is recorded already, because the ledger accepts a repetition.
fn plan(
    request: &ReadingRequest,
    register: WattHours,
    key: &SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Plan, Failure> {
    let office = park.office(registry);
    let mut plan = with_records(park, registry, key, |records| {
        reading::enter(request, office, records)
    })??;
    if plan.actions.is_empty() {
        let own = reading::submission(&reading::as_recorded(request, office), register, office);
        plan.actions.push(own.entered_for(request.meter));
    }
    Ok(plan)
}

/// A meter's readings that are signed and still in the outbox.
pub(super) fn waiting(
    park: &Park<'_>,
    meter: MeterId,
    key: &SigningKey,
) -> Result<Vec<Reading>, Failure> {
    let events = park.outbox()?.waiting()?;
    let own = events
        .iter()
        .map(SignedEvent::body)
        .filter(|body| body.author == key.public());
    Ok(own
        .flat_map(|body| match body.action.as_submitted() {
            Some((other, _)) if other != meter => Vec::new(),
            Some((_, action)) => reading::registers_of(&action),
            None => reading::registers_of(&body.action),
        })
        .collect())
}

/// Fails if another value is recorded or pending for the time of this reading.
fn check_consistent(
    meter: MeterId,
    reading: Reading,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    let pending = waiting(park, meter, key)?
        .into_iter()
        .rfind(|it| it.interval == reading.interval);
    let known = match pending {
        Some(pending) => Some(pending.register),
        None => {
            park.private_client(key.clone())
                .reading(meter, reading.interval)?
                .register
        }
    };
    match known {
        Some(register) if register != reading.register => {
            Err(contradiction(meter, register, reading, park))
        }
        _ => Ok(()),
    }
}

/// The failure for a second, different register for the same time. Signing it would freeze the
/// meter's key for double-signing, which a typo must not cause.
fn contradiction(meter: MeterId, given: WattHours, reading: Reading, park: &Park<'_>) -> Failure {
    let at = park.interval_text(reading.interval.next());
    Failure::new(
        Exit::Failure,
        tr!(
            "meter {meter} has already reported {given} at {at}",
            meter,
            given,
            at
        ),
        tr!(
            "read the meter again, or ask the registrar: wattle correct reading --meter \
             {meter} --at {0} --register {1}Wh --reason …",
            wattle_words::shown::value(&at),
            reading.register.0,
            meter
        ),
    )
}
