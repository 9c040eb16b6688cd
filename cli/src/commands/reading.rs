//! `wattle reading …`: registers that a person has read, and files of them.

mod demand;
mod import;
mod meters;
mod profile;
mod remedy;
mod watch;

use serde::Serialize;
use wattle_client::api::EventOutcome;
use wattle_formats::event::{Action, Reading, SignedEvent};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::args::{MeterReadingCommand, SubmitArgs};
use crate::failure::{Exit, Failure};
use crate::output::Output;
use crate::park::{Park, meter_key};
use crate::settings::Settings;

pub(super) fn run(
    command: &MeterReadingCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        MeterReadingCommand::Submit(args) => submit(args, &Park::open(settings)?, output),
        MeterReadingCommand::Import(args) => import::run(args, &Park::open(settings)?, output),
        MeterReadingCommand::Watch(args) => watch::run(args, settings),
    }
}

/// A register, and what became of it; no outcome if it was given before.
#[derive(Debug, Serialize)]
struct Submitted<'a> {
    meter: MeterId,
    #[serde(flatten)]
    reading: Reading,
    #[serde(flatten)]
    outcome: Option<&'a EventOutcome>,
}

fn submit(args: &SubmitArgs, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let meter = MeterId(args.meter);
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let shown_at = args
        .at
        .map_or(Ok(now), |moment| moment.interval(park.clock()))?;
    if shown_at > now {
        return Err(Failure::usage(
            format!("{} is in the future", park.interval_text(shown_at)),
            "specify the time at which the meter was read",
        ));
    }
    let reading = Reading {
        interval: shown_at.minus(1),
        register: args.register,
    };
    let registry = park.client.registry()?;
    // A program gets the ledger's own outcome, refused or not.
    let mut meters = registry.meters.iter().filter(|_| !output.is_json());
    let counted = meters.find(|known| known.id == meter);
    if let Some(from) = counted
        .map(|known| known.from)
        .filter(|from| reading.interval < *from)
    {
        let (from, first) = (park.interval_text(from), park.interval_text(from.next()));
        return Err(Failure::new(
            Exit::Refused,
            format!(
                "meter {meter} starts at {from}, and its opening reading is already \
                 registered"
            ),
            format!("submit a reading taken at {first} or later"),
        ));
    }
    let key = park.key(&meter_key(meter))?;
    let mut waiting = waiting(park, &key)?.into_iter();
    let known = match waiting.rfind(|waiting| waiting.interval == reading.interval) {
        Some(waiting) => Some(waiting.register),
        None => {
            let client = park.private_client(key.clone())?;
            client.reading(meter, reading.interval)?.register
        }
    };
    let text = format!(
        "meter {meter} at {}: {}",
        park.interval_text(shown_at),
        reading.register
    );
    let mut submitted = Submitted {
        meter,
        reading,
        outcome: None,
    };
    match known {
        // What waits is sent again with the rest of the outbox.
        Some(register) if register == reading.register => {
            return output.print(&submitted, |writer| {
                writeln!(
                    writer,
                    "{text}\nalready submitted; if it is still pending, run: wattle outbox resend"
                )
            });
        }
        Some(register) => return Err(contradiction(meter, (register, reading), park)),
        None => {}
    }
    let recorded = park.submit(&key, Action::SubmitReadings(vec![reading]))?;
    submitted.outcome = Some(&recorded.outcome);
    output.print(&submitted, |writer| {
        writeln!(writer, "{text}\n{}", recorded.staged_text())
    })?;
    recorded.check()
}

/// The registers that are signed and wait for the park to record them.
fn waiting(park: &Park<'_>, key: &SigningKey) -> Result<Vec<Reading>, Failure> {
    let events = park.outbox()?.waiting()?;
    let own = events
        .iter()
        .map(SignedEvent::body)
        .filter(|body| body.author == key.public());
    let readings = own.flat_map(|body| match &body.action {
        Action::SubmitReadings(readings) => readings.as_slice(),
        _ => &[],
    });
    Ok(readings.copied().collect())
}

/// A meter that signs two registers for the same time contradicts itself, and its key is frozen. A
/// typo must not come to that.
fn contradiction(
    meter: MeterId,
    (given, reading): (WattHours, Reading),
    park: &Park<'_>,
) -> Failure {
    let at = park.interval_text(reading.interval.next());
    Failure::new(
        Exit::Failure,
        format!("meter {meter} has already reported {given} at {at}"),
        format!(
            "read the meter again, or ask the registrar: wattle registrar reading correct \
             --meter {meter} --interval '{}' --register {}Wh --reason …",
            park.interval_text(reading.interval),
            reading.register.0
        ),
    )
}
